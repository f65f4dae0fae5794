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
  final Optional<Duration> changeRetention;

  private MessengerSettings(
      Duration inboxTtl,
      Optional<IndexSchema> index,
      int fanOutMembersMax,
      int backlogEntriesMax,
      Optional<Duration> changeRetention) {
    this.inboxTtl = inboxTtl;
    this.index = index;
    this.fanOutMembersMax = fanOutMembersMax;
    this.backlogEntriesMax = backlogEntriesMax;
    this.changeRetention = changeRetention;
  }

  /** Inboxes of 14 days, an index on "sender" and "text", and the server's limits. */
  public static MessengerSettings defaults() {
    IndexSchema index = IndexSchema.builder().keyword("sender").text(Messenger.TEXT).build();
    return new MessengerSettings(Duration.ofDays(14), Optional.of(index), 0, 0, Optional.empty());
  }

  /** A device that stays away for longer is served from the conversations, which costs more. */
  public MessengerSettings withInboxTtl(Duration ttl) {
    return new MessengerSettings(
        Limits.notNegative("inbox ttl", ttl),
        index,
        fanOutMembersMax,
        backlogEntriesMax,
        changeRetention);
  }

  /** What of the messages can be searched. */
  public MessengerSettings withIndex(IndexSchema schema) {
    return new MessengerSettings(
        inboxTtl, Optional.of(schema), fanOutMembersMax, backlogEntriesMax, changeRetention);
  }

  /** For a messenger without search. */
  public MessengerSettings withoutIndex() {
    return new MessengerSettings(
        inboxTtl, Optional.empty(), fanOutMembersMax, backlogEntriesMax, changeRetention);
  }

  /** See {@link DeliverySettings#withFanOutMembersMax}. */
  public MessengerSettings withFanOutMembersMax(int members) {
    return new MessengerSettings(inboxTtl, index, members, backlogEntriesMax, changeRetention);
  }

  /** See {@link DeliverySettings#withBacklogEntriesMax}. */
  public MessengerSettings withBacklogEntriesMax(int entries) {
    return new MessengerSettings(inboxTtl, index, fanOutMembersMax, entries, changeRetention);
  }

  /**
   * Switches on the {@linkplain TidelineClient#changes change stream} of the conversations, also if
   * the stores exist. A stream that is on keeps its retention.
   *
   * @param retention how far a reader may fall behind, 1 second to 30 days
   */
  public MessengerSettings withChangeRetention(Duration retention) {
    return new MessengerSettings(
        inboxTtl,
        index,
        fanOutMembersMax,
        backlogEntriesMax,
        Optional.of(Limits.positive("change retention", retention)));
  }
}
