package io.tideline.client;

import io.grpc.Status;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.proto.v1.Store;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TextFolding;

/** Refuses a messenger's existing stores if they lack what a program has asked for. */
final class AskedSettings {

  private AskedSettings() {}

  static void requireOfInboxes(MessengerSettings asked, Store store) {
    long ttlMillis = store.getOptions().getTtlMs();
    if (asked.inboxTtl.isPresent() && asked.inboxTtl.get().toMillis() != ttlMillis) {
      throw refusal(store, "ttl_ms", asked.inboxTtl.get().toMillis(), ttlMillis);
    }
  }

  /** A delivery or a change stream that the store lacks is still to be switched on, as asked. */
  static void requireOfConversations(MessengerSettings asked, Store store) {
    StoreOptions options = store.getOptions();
    if (asked.isWithoutIndex && options.hasMessageIndex()) {
      throw refusal(store, "message_index", "none", "an index");
    }
    asked.index.ifPresent(
        schema ->
            requireFields(
                store, "message_index", WireIndexes.toWire(schema), options.getMessageIndex()));
    asked.metaIndex.ifPresent(
        schema ->
            requireFields(store, "meta_index", WireIndexes.toWire(schema), options.getMetaIndex()));
    if (options.hasDelivery()) {
      DeliveryOptions delivery = options.getDelivery();
      requireLimit(
          store, "fan_out_members_max", asked.fanOutMembersMax, delivery.getFanOutMembersMax());
      requireLimit(
          store, "backlog_entries_max", asked.backlogEntriesMax, delivery.getBacklogEntriesMax());
    }
    if (options.hasChanges() && asked.changeRetention.isPresent()) {
      long askedMillis = asked.changeRetention.get().toMillis();
      long presentMillis = options.getChanges().getRetentionMs();
      if (presentMillis < askedMillis) {
        throw refusal(store, "changes.retention_ms", askedMillis, presentMillis);
      }
    }
  }

  private static void requireLimit(Store store, String option, int asked, int present) {
    if (asked != 0 && asked != present) {
      throw refusal(store, "delivery." + option, asked, present);
    }
  }

  private static void requireFields(
      Store store, String option, IndexSchema asked, IndexSchema index) {
    for (IndexField field : asked.getFieldsList()) {
      if (index.getFieldsList().stream().noneMatch(present -> isAsAsked(present, field))) {
        throw refusal(
            store,
            option,
            "the field " + field.getName(),
            "no such field, or one with other options");
      }
    }
  }

  /** The cluster fills in a folding that was left open. */
  private static boolean isAsAsked(IndexField present, IndexField asked) {
    return asked.getFolding() == TextFolding.TEXT_FOLDING_UNSPECIFIED
        ? present.toBuilder().clearFolding().build().equals(asked)
        : present.equals(asked);
  }

  private static TidelineException refusal(
      Store store, String option, Object asked, Object present) {
    return Failure.local(
            ErrorCode.STORE_ALREADY_EXISTS,
            Status.Code.ALREADY_EXISTS,
            ("store %s exists with other options: its %s has %s, but the call asks for %s; change"
                    + " the store with `tideline store alter`, or leave the setting out")
                .formatted(store.getName(), option, present, asked))
        .withField(option)
        .toException();
  }
}
