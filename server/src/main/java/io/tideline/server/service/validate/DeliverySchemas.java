package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Texts;
import java.util.ArrayList;
import java.util.List;

/** What the inbox and membership stores of a conversation store must be like. */
public final class DeliverySchemas {

  public static final FieldPath DELIVERY = FieldPath.of("options").field("delivery");
  public static final FieldPath INBOX_STORE = DELIVERY.field("inbox_store");
  public static final FieldPath MEMBERSHIP_STORE = DELIVERY.field("membership_store");

  /** The annotation of a store that was loaded or copied from one with delivery. */
  public static final String HAD_DELIVERY = "tideline.had_delivery";

  private DeliverySchemas() {}

  /** Refuses stores whose identifiers or ids do not fit conversations with these fields. */
  public static void requireFit(
      List<IdentifierField> conversation, StoreDescriptor inboxes, StoreDescriptor memberships) {
    if (inboxes.schema().size() != 1) {
      throw unfit(INBOX_STORE, inboxes, "one identifier field, the user");
    }
    if (inboxes.options().getSequenceMode() == SequenceMode.SEQUENCE_MODE_MANUAL) {
      throw unfit(INBOX_STORE, inboxes, "DENSE or MONOTONIC ids");
    }
    List<IdentifierField> found = memberships.schema();
    if (found.size() != 1 + conversation.size()
        || found.getFirst().getType() != inboxes.schema().getFirst().getType()
        || !endsWith(found, conversation)) {
      List<IdentifierType> wanted = types(inboxes.schema());
      wanted.addAll(types(conversation));
      throw unfit(
          MEMBERSHIP_STORE,
          memberships,
          "the identifier fields %s: the user, then those of the conversation"
              .formatted(wanted.stream().map(Texts::of).toList()));
    }
  }

  /** Whether the last fields of a schema have the types of a shorter one. */
  public static boolean endsWith(List<IdentifierField> schema, List<IdentifierField> end) {
    for (int i = 0; i < end.size(); i++) {
      if (schema.get(schema.size() - end.size() + i).getType() != end.get(i).getType()) {
        return false;
      }
    }
    return true;
  }

  private static List<IdentifierType> types(List<IdentifierField> schema) {
    List<IdentifierType> types = new ArrayList<>();
    schema.forEach(field -> types.add(field.getType()));
    return types;
  }

  private static FailureException unfit(FieldPath path, StoreDescriptor store, String needed) {
    return Check.refuse(
        ERROR_REASON_CONDITION_FAILED,
        path,
        store.name(),
        needed,
        "is " + store.name() + ", but must be a store with " + needed);
  }
}
