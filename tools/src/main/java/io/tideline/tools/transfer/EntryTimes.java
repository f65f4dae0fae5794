package io.tideline.tools.transfer;

import io.tideline.client.Entry;
import io.tideline.tools.chat.ChatMessage;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;

/**
 * Which time the entries of an import bear, and which messages a TTL would drop at once. Those are
 * not written: a later run could not find them, and would write them again.
 *
 * @param isDated whether the messages have times
 * @param areOwn whether entries bear the times of their messages, and not that of the import
 * @param conversationsFromMillis older messages have expired in the conversations
 * @param clock tells which messages lie in the future
 */
record EntryTimes(
    boolean isDated, boolean areOwn, long conversationsFromMillis, InstantSource clock) {

  /** Entries bear the time at which they are written. */
  static EntryTimes ofTheImport(boolean isDated) {
    return new EntryTimes(isDated, false, 0, InstantSource.fixed(Instant.EPOCH));
  }

  /** Entries bear the times of their messages. */
  static EntryTimes own(Optional<Duration> conversationTtl, InstantSource clock) {
    long now = clock.millis();
    return new EntryTimes(
        true, true, conversationTtl.map(ttl -> now - ttl.toMillis()).orElse(0L), clock);
  }

  /** Empty if the cluster is to give the entry its time. An entry's time is never 0. */
  Optional<Instant> appendTime(ChatMessage message) {
    return areOwn && !isInFuture(message.timeMillis())
        ? Optional.of(Instant.ofEpochMilli(Math.max(1, message.timeMillis())))
        : Optional.empty();
  }

  boolean isInFuture(long timeMillis) {
    return areOwn && timeMillis > clock.millis();
  }

  boolean hasExpired(long timeMillis) {
    return timeMillis < conversationsFromMillis;
  }

  /** The time by which an entry without the field {@code ts_ms} is compared with the messages. */
  Instant standIn(Entry entry) {
    return isDated ? entry.appendTime() : Instant.EPOCH;
  }
}
