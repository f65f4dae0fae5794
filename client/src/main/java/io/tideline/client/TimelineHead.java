package io.tideline.client;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The summary of a timeline; it outlives the timeline's entries.
 *
 * @param timeline the timeline
 * @param lastSequenceId largest id ever given, 0 if none
 * @param firstRetainedSequenceId smallest id still readable; last + 1 if nothing is retained
 * @param trimmedThroughSequenceId entries up to this one were trimmed on request, if any were
 * @param appendedCount entries ever appended, including those that are gone
 * @param epoch rises by one when the timeline is deleted, and by more when it is restored
 * @param lastAppendTime when the newest entry was accepted; the epoch of time if there is none
 * @param exists false if the timeline never had an entry
 * @param trimmedUntil no trimmed entry was appended after this time; empty if that is not known, or
 *     nothing was trimmed
 * @param skippedIds in rising order, one for each restore or recovery after which it went on
 */
public record TimelineHead(
    TimelineKey timeline,
    long lastSequenceId,
    long firstRetainedSequenceId,
    OptionalLong trimmedThroughSequenceId,
    long appendedCount,
    long epoch,
    Instant lastAppendTime,
    boolean exists,
    Optional<Instant> trimmedUntil,
    List<SkippedIds> skippedIds) {

  /** Copies the list. */
  public TimelineHead {
    skippedIds = List.copyOf(skippedIds);
  }

  /** Of a timeline without {@link #skippedIds}, whose {@link #trimmedUntil} is not known. */
  public TimelineHead(
      TimelineKey timeline,
      long lastSequenceId,
      long firstRetainedSequenceId,
      OptionalLong trimmedThroughSequenceId,
      long appendedCount,
      long epoch,
      Instant lastAppendTime,
      boolean exists) {
    this(
        timeline,
        lastSequenceId,
        firstRetainedSequenceId,
        trimmedThroughSequenceId,
        appendedCount,
        epoch,
        lastAppendTime,
        exists,
        Optional.empty(),
        List.of());
  }
}
