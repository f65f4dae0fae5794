package io.tideline.server.command.delivery;

import io.tideline.proto.v1.DeliveryOptions;

/** What unset options of delivery stand for. The catalog keeps them filled in. */
public final class DeliveryDefaults {
  private static final String SENDER_FIELD = "sender";
  private static final int FAN_OUT_MEMBERS_MAX = 1_000;
  private static final int BACKLOG_ENTRIES_MAX = 10_000;

  private DeliveryDefaults() {}

  /** With the defaults, and without what a newer client may have set. */
  public static DeliveryOptions filled(DeliveryOptions asked) {
    return DeliveryOptions.newBuilder()
        .setInboxStore(asked.getInboxStore())
        .setMembershipStore(asked.getMembershipStore())
        .setSenderField(asked.getSenderField().isEmpty() ? SENDER_FIELD : asked.getSenderField())
        .setFanOutMembersMax(fanOutMembersMax(asked))
        .setBacklogEntriesMax(backlogEntriesMax(asked))
        .build();
  }

  public static int fanOutMembersMax(DeliveryOptions options) {
    return options.getFanOutMembersMax() == 0 ? FAN_OUT_MEMBERS_MAX : options.getFanOutMembersMax();
  }

  public static int backlogEntriesMax(DeliveryOptions options) {
    return options.getBacklogEntriesMax() == 0
        ? BACKLOG_ENTRIES_MAX
        : options.getBacklogEntriesMax();
  }
}
