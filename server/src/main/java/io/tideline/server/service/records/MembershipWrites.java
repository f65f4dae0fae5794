package io.tideline.server.service.records;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationFacts;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.UpdateMetaRequest;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.MemberStatus;
import io.tideline.server.command.delivery.MembershipRecords;
import io.tideline.server.fields.UpdateModes;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.repair.Inspections;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Keeps an application's meta writes from the ranges in a membership store. A guarded write changes
 * only the application's fields, which the partition sees to. A write that asks for other ranges is
 * refused here, because it would succeed without that effect.
 *
 * <p>Holds no state.
 */
public final class MembershipWrites {

  private final Stores stores;
  private final Inspections inspections;

  public MembershipWrites(Stores stores, Inspections inspections) {
    this.stores = stores;
    this.inspections = inspections;
  }

  /** Whether a put is to be guarded. */
  boolean guards(StoreDescriptor store, byte[] key, Message fields, CallContext context)
      throws Exception {
    StoreDescriptor conversations = stores.guardOf(store).orElse(null);
    return conversations != null
        && guards(conversations, key, fields.getFieldsMap(), List.of(), context);
  }

  /** Whether an update is to be guarded. */
  boolean guards(StoreDescriptor store, byte[] key, UpdateMetaRequest update, CallContext context)
      throws Exception {
    StoreDescriptor conversations = stores.guardOf(store).orElse(null);
    if (conversations == null) {
      return false;
    }
    if (UpdateModes.deletes(update.getMode())) {
      return stores.guardsDeletes(store);
    }
    Map<String, Value> set = new HashMap<>(update.getSetFieldsMap());
    List<String> removed = new ArrayList<>(update.getRemoveFieldsList());
    update
        .getOperationsMap()
        .forEach(
            (name, operation) -> {
              if (operation.hasRemove()) {
                removed.add(name);
              } else {
                // Other operations give a value without a kind, which equals no range.
                set.put(
                    name,
                    operation.hasSetIfAbsent() ? operation.getSetIfAbsent() : operation.getSet());
              }
            });
    return guards(conversations, key, set, removed, context);
  }

  private boolean guards(
      StoreDescriptor conversations,
      byte[] key,
      Map<String, Value> set,
      List<String> removed,
      CallContext context)
      throws Exception {
    if (!MembershipRecords.namesRanges(set.keySet()) && !MembershipRecords.namesRanges(removed)) {
      return true;
    }
    if (!conversations.options().hasDelivery()) {
      return false; // Nothing else can change members then.
    }
    ConversationFacts facts = inspections.member(conversations, key, context);
    Value version = set.get(MemberIds.VERSION_FIELD);
    boolean mayAwaitAdoption =
        !MemberStatus.of(facts).hasRoster() || facts.getState().getAdoptedThrough() != 0;
    if (!facts.hasMember() && version == null && mayAwaitAdoption) {
      return false;
    }
    MemberState member = facts.hasMember() ? facts.getMember() : MembershipRecords.STRANGER;
    if (version != null && version.getInt64Value() < member.getVersion()) {
      return true; // It writes back what was read before a join or a leave.
    }
    Map<String, Value> ranges = MemberIds.fields(member, 0);
    if (!MemberIds.isPresent(member) && set.containsKey("after") && !set.containsKey("through")) {
      throw refusal(conversations, key, "through"); // It asks for an open range.
    }
    for (String name : Sight.FIELDS) {
      if ((set.containsKey(name) || removed.contains(name))
          && !Objects.equals(set.get(name), ranges.get(name))) {
        throw refusal(conversations, key, name);
      }
    }
    return true;
  }

  private static FailureException refusal(StoreDescriptor conversations, byte[] key, String name) {
    return Failure.of(
            ERROR_REASON_CONDITION_FAILED,
            "the write would change the field %s of a membership record, which only joining and leaving do; leave the field out, and call ChangeMembers on %s"
                .formatted(name, conversations.name()))
        .withStore(conversations.options().getDelivery().getMembershipStore())
        .withTimeline(Identifiers.decode(key))
        .withField("fields")
        .withValue(name)
        .withLimit("no change of " + String.join(", ", Sight.FIELDS))
        .toException();
  }
}
