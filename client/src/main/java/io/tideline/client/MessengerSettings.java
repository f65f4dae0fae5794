package io.tideline.client;

import io.tideline.client.search.IndexSchema;
import java.time.Duration;
import java.util.Optional;

/**
 * What {@link Messenger#createStores} gives to new stores. Existing stores must have what a {@code
 * with} method has asked for, or the call fails with STORE_ALREADY_EXISTS. In all else they may
 * differ. Immutable.
 */
public final class MessengerSettings {

  private static final Duration INBOX_TTL_DEFAULT = Duration.ofDays(14);

  // Empty, false or 0 where nothing was asked for.
  final Optional<Duration> inboxTtl;
  final Optional<IndexSchema> index;
  final boolean isWithoutIndex;
  final int fanOutMembersMax;
  final int backlogEntriesMax;
  final Optional<Duration> changeRetention;
  final Optional<IndexSchema> metaIndex;

  private MessengerSettings(
      Optional<Duration> inboxTtl,
      Optional<IndexSchema> index,
      boolean isWithoutIndex,
      int fanOutMembersMax,
      int backlogEntriesMax,
      Optional<Duration> changeRetention,
      Optional<IndexSchema> metaIndex) {
    this.inboxTtl = inboxTtl;
    this.index = index;
    this.isWithoutIndex = isWithoutIndex;
    this.fanOutMembersMax = fanOutMembersMax;
    this.backlogEntriesMax = backlogEntriesMax;
    this.changeRetention = changeRetention;
    this.metaIndex = metaIndex;
  }

  /** Inboxes of 14 days, an index on "sender" and "text", and the server's limits. */
  public static MessengerSettings defaults() {
    return new MessengerSettings(
        Optional.empty(), Optional.empty(), false, 0, 0, Optional.empty(), Optional.empty());
  }

  /** A device that stays away for longer is served from the conversations, which costs more. */
  public MessengerSettings withInboxTtl(Duration ttl) {
    return new MessengerSettings(
        Optional.of(Limits.notNegative("inbox ttl", ttl)),
        index,
        isWithoutIndex,
        fanOutMembersMax,
        backlogEntriesMax,
        changeRetention,
        metaIndex);
  }

  /** What of the messages can be searched. An existing index may have further fields. */
  public MessengerSettings withIndex(IndexSchema schema) {
    return new MessengerSettings(
        inboxTtl,
        Optional.of(schema),
        false,
        fanOutMembersMax,
        backlogEntriesMax,
        changeRetention,
        metaIndex);
  }

  /** For a messenger without search. */
  public MessengerSettings withoutIndex() {
    return new MessengerSettings(
        inboxTtl,
        Optional.empty(),
        true,
        fanOutMembersMax,
        backlogEntriesMax,
        changeRetention,
        metaIndex);
  }

  /** What of a conversation's meta can be searched. An existing index may have further fields. */
  public MessengerSettings withMetaIndex(IndexSchema schema) {
    return new MessengerSettings(
        inboxTtl,
        index,
        isWithoutIndex,
        fanOutMembersMax,
        backlogEntriesMax,
        changeRetention,
        Optional.of(schema));
  }

  /** See {@link DeliverySettings#withFanOutMembersMax}. */
  public MessengerSettings withFanOutMembersMax(int members) {
    return new MessengerSettings(
        inboxTtl, index, isWithoutIndex, members, backlogEntriesMax, changeRetention, metaIndex);
  }

  /** See {@link DeliverySettings#withBacklogEntriesMax}. */
  public MessengerSettings withBacklogEntriesMax(int entries) {
    return new MessengerSettings(
        inboxTtl, index, isWithoutIndex, fanOutMembersMax, entries, changeRetention, metaIndex);
  }

  /**
   * Switches on the {@linkplain TidelineClient#changes change stream} of the conversations, also if
   * the stores exist. A stream that is on may have a longer retention, and keeps it.
   *
   * @param retention how far a reader may fall behind, 1 second to 30 days
   */
  public MessengerSettings withChangeRetention(Duration retention) {
    return new MessengerSettings(
        inboxTtl,
        index,
        isWithoutIndex,
        fanOutMembersMax,
        backlogEntriesMax,
        Optional.of(Limits.positive("change retention", retention)),
        metaIndex);
  }

  Duration newInboxTtl() {
    return inboxTtl.orElse(INBOX_TTL_DEFAULT);
  }

  Optional<IndexSchema> newIndex() {
    return index.isPresent() || isWithoutIndex
        ? index
        : Optional.of(IndexSchema.builder().keyword("sender").text(Messenger.TEXT).build());
  }
}
