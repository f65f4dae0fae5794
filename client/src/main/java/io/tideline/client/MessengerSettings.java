package io.tideline.client;

import io.tideline.client.search.IndexSchema;
import java.time.Duration;
import java.util.Optional;

/** What {@link Messenger#createStores} gives to new stores. Immutable. */
public final class MessengerSettings {

  final Duration inboxTtl;
  final Optional<IndexSchema> index;
  final int fanOutMembersMax;
  final int backlogEntriesMax;

  private MessengerSettings(
      Duration inboxTtl, Optional<IndexSchema> index, int fanOutMembersMax, int backlogEntriesMax) {
    this.inboxTtl = inboxTtl;
    this.index = index;
    this.fanOutMembersMax = fanOutMembersMax;
    this.backlogEntriesMax = backlogEntriesMax;
  }

  /** Inboxes of 14 days, an index on "sender" and "text", and the server's limits. */
  public static MessengerSettings defaults() {
    IndexSchema index = IndexSchema.builder().keyword("sender").text(Messenger.TEXT).build();
    return new MessengerSettings(Duration.ofDays(14), Optional.of(index), 0, 0);
  }

  /** A device that stays away for longer is served from the conversations, which costs more. */
  public MessengerSettings withInboxTtl(Duration ttl) {
    return new MessengerSettings(
        Limits.notNegative("inbox ttl", ttl), index, fanOutMembersMax, backlogEntriesMax);
  }

  /** What of the messages can be searched. */
  public MessengerSettings withIndex(IndexSchema schema) {
    return new MessengerSettings(
        inboxTtl, Optional.of(schema), fanOutMembersMax, backlogEntriesMax);
  }

  /** For a messenger without search. */
  public MessengerSettings withoutIndex() {
    return new MessengerSettings(inboxTtl, Optional.empty(), fanOutMembersMax, backlogEntriesMax);
  }

  /** See {@link DeliverySettings#withFanOutMembersMax}. */
  public MessengerSettings withFanOutMembersMax(int members) {
    return new MessengerSettings(inboxTtl, index, members, backlogEntriesMax);
  }

  /** See {@link DeliverySettings#withBacklogEntriesMax}. */
  public MessengerSettings withBacklogEntriesMax(int entries) {
    return new MessengerSettings(inboxTtl, index, fanOutMembersMax, entries);
  }
}
