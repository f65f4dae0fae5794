package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IDENTIFIER_ARITY;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IDENTIFIER_TYPE;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.CheckDeliveryRequest;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Rules for CheckDelivery. */
public final class DeliveryValidator {

  private static final int USER_FIELDS_MAX = 4;

  private static final FieldPath USER = FieldPath.of("user");
  private static final FieldPath MEMBERSHIP_STORE = FieldPath.of("membership_store");
  private static final FieldPath CONVERSATION_FIELDS = FieldPath.of("conversation_fields");
  private static final FieldPath SEQUENCE_ID_FIELD = FieldPath.of("sequence_id_field");

  private DeliveryValidator() {}

  /** What holds whatever the stores. */
  public static void validate(CheckDeliveryRequest request) {
    if (!request.getReader().isEmpty()) {
      CursorValidator.validateNewReader(FieldPath.of("reader"), request.getReader());
    }
    if (!request.getMembershipStore().isEmpty()) {
      StoreValidator.validateName(MEMBERSHIP_STORE, request.getMembershipStore());
    }
    if (!request.getInboxStore().isEmpty()) {
      StoreValidator.validateName(FieldPath.of("inbox_store"), request.getInboxStore());
    }
  }

  /** Refuses identifiers and fields that do not fit the stores; null for one that is not named. */
  public static void validate(
      CheckDeliveryRequest request,
      StoreDescriptor store,
      @Nullable StoreDescriptor memberships,
      @Nullable StoreDescriptor inboxes) {
    var _ =
        Identifiers.encode(
            FieldPath.of("timeline"), request.hasTimeline(), request.getTimeline(), store.schema());
    if (request.hasSequenceId()) {
      TimelineValidator.validateEntryId(
          FieldPath.of("sequence_id"), request.getSequenceId(), store.options().getSequenceMode());
    }
    validateUser(request.getUser());
    if (memberships != null) {
      validateMemberships(request, store.schema(), memberships.schema());
    }
    if (inboxes != null) {
      var _ = Identifiers.encode(USER, true, request.getUser(), inboxes.schema());
      validateReference(request, store.schema().size());
    }
  }

  /** The identifier of the user's membership record. */
  public static TimelineId membershipOf(CheckDeliveryRequest request) {
    return request.getUser().toBuilder()
        .addAllFields(request.getTimeline().getFieldsList())
        .build();
  }

  private static void validateUser(TimelineId user) {
    Check.count(USER, user.getFieldsCount(), USER_FIELDS_MAX, "give the fields that name the user");
    Check.bytes(
        USER,
        user.getSerializedSize(),
        2L * Limits.IDENTIFIER_BYTES_MAX,
        "use a shorter identifier");
    for (int i = 0; i < user.getFieldsCount(); i++) {
      IdentifierValue field = user.getFields(i);
      Check.required(
          field.hasInt64Value()
              || !field.getStringValue().isEmpty()
              || !field.getBytesValue().isEmpty(),
          USER.field("fields").index(i),
          "give a text, an integer or bytes");
    }
  }

  private static void validateMemberships(
      CheckDeliveryRequest request,
      List<IdentifierField> conversation,
      List<IdentifierField> membership) {
    int userFields = membership.size() - conversation.size();
    if (userFields < 1
        || !types(membership.subList(userFields, membership.size())).equals(types(conversation))) {
      throw Check.refuse(
          userFields < 1 ? ERROR_REASON_IDENTIFIER_ARITY : ERROR_REASON_IDENTIFIER_TYPE,
          MEMBERSHIP_STORE,
          request.getMembershipStore(),
          "the user's fields, then " + types(conversation),
          "has identifiers of the types "
              + types(membership)
              + "; name a store whose identifiers have the user's fields, then "
              + types(conversation));
    }
    Identifiers.validate(USER, true, request.getUser(), membership.subList(0, userFields));
    var _ = Identifiers.encode(USER, true, membershipOf(request), membership);
  }

  private static List<String> types(List<IdentifierField> schema) {
    return schema.stream().map(field -> Texts.of(field.getType())).toList();
  }

  private static void validateReference(CheckDeliveryRequest request, int identifierFields) {
    int named = request.getConversationFieldsCount();
    if (named != identifierFields) {
      throw Check.refuse(
          ERROR_REASON_IDENTIFIER_ARITY,
          CONVERSATION_FIELDS,
          named + " fields",
          identifierFields + " fields",
          "has "
              + named
              + " names, but a conversation's identifier has "
              + identifierFields
              + " fields; name the inbox entries' field for each");
    }
    request.getConversationFieldsList().forEach(name -> Check.fieldName(CONVERSATION_FIELDS, name));
    Check.required(
        !request.getSequenceIdField().isEmpty(),
        SEQUENCE_ID_FIELD,
        "name the inbox entries' field with the original's id");
    Check.fieldName(SEQUENCE_ID_FIELD, request.getSequenceIdField());
  }
}
