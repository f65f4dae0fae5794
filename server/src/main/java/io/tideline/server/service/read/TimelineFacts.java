package io.tideline.server.service.read;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineBounds;
import io.tideline.lsm.TimelineHead;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.command.IdFloor;
import io.tideline.server.command.OldestTime;
import io.tideline.server.command.SkippedIds;
import io.tideline.server.command.TrimTime;
import io.tideline.server.command.format.InsertCount;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What coverage is computed from: which ids a timeline had, has, and lost.
 *
 * <p>An id is <i>gone</i> if an entry had it and was expired or trimmed; one that was deleted is
 * not missed. DENSE stores give every id from 1, so all below the first retained are gone, unless
 * they were deleted, which is certain only where nothing expires and nothing was trimmed. The other
 * modes leave ids unused; there the answer is "gone" whenever it cannot be ruled out: a reader that
 * is told too often looks at another place in vain, one that is told too seldom misses messages. In
 * MANUAL stores ids need not rise with time, so entries may expire above the first retained too.
 *
 * <p>Lifetime: what is asked of it may read the view that it was read from.
 *
 * @param lastSequenceId largest id ever given, 0 if the timeline never had an entry
 * @param firstRetained smallest readable id, {@code lastSequenceId + 1} if none is
 * @param trimmedThrough ids up to this one were trimmed; {@link TimelineHead#NOTHING_TRIMMED}
 * @param expireBeforeMillis entries that are older have expired
 * @param storeIsOlder whether entries that are as old as the store have expired by now
 * @param head null if the timeline never had an entry
 */
public record TimelineFacts(
    SequenceMode mode,
    long lastSequenceId,
    long firstRetained,
    long trimmedThrough,
    long expireBeforeMillis,
    boolean storeIsOlder,
    @Nullable TimelineHead head,
    ReadView view,
    byte[] timeline) {

  /**
   * Rows that are counted to rule out expiry in MONOTONIC stores; a larger timeline counts as one
   * that may have lost entries.
   */
  private static final int COUNTED_ROWS_MAX = 1_000;

  /** Bytes of such rows, likewise: a call may be about a thousand timelines. */
  private static final long COUNTED_BYTES_MAX = 1 << 20;

  public static TimelineFacts read(ReadView view, byte[] timeline, StoreDescriptor store)
      throws IOException {
    SequenceMode mode = store.options().getSequenceMode();
    Optional<TimelineBounds> found = view.bounds(timeline);
    if (found.isEmpty()) {
      return new TimelineFacts(
          mode, 0, 1, TimelineHead.NOTHING_TRIMMED, 0, false, null, view, timeline);
    }
    TimelineHead head = found.get().head();
    long expireBefore = view.state().expireBeforeMillis();
    return new TimelineFacts(
        mode,
        head.lastSequenceId(),
        found.get().firstRetainedSequenceId(),
        head.trimmedThrough(),
        expireBefore,
        expireBefore > store.oldestEntryTimeMillis(),
        head,
        view,
        timeline);
  }

  boolean exists() {
    return head != null;
  }

  /** Rises when the timeline is deleted, and when its partition may have lost writes. */
  long epoch() {
    return IdFloor.of(view).epoch(head == null ? 0 : head.epoch());
  }

  /** Whether a reader who has this id has it from a write that was lost. */
  boolean hasLost(long sequenceId) throws IOException {
    if (mode == SequenceMode.SEQUENCE_MODE_MANUAL || sequenceId >= lastSequenceId) {
      return false;
    }
    // A reader can stand just before the next entry without ever having seen that id.
    return skippedFrom(sequenceId).ceiling(sequenceId) - 1 > sequenceId;
  }

  private SkippedIds skippedFrom(long sequenceId) throws IOException {
    return SkippedIds.from(sequenceId, lastSequenceId, view, timeline);
  }

  /** Reads nothing where the head has counted every id. */
  private long appendedCount(TimelineHead known) throws IOException {
    long counted = known.appendedCount();
    return mode == SequenceMode.SEQUENCE_MODE_DENSE && counted == lastSequenceId
        ? counted
        : counted + InsertCount.read(view, timeline).entries();
  }

  /** Whether anything is readable. */
  public boolean isEmpty() {
    return firstRetained > lastSequenceId;
  }

  /** Whether some entry with an id in {@code [from, to)} is gone. */
  public boolean hasGone(long from, long to) throws IOException {
    if (head == null) {
      return false;
    }
    if (mode == SequenceMode.SEQUENCE_MODE_MANUAL && mayHaveExpired()) {
      return from < to && from <= lastSequenceId;
    }
    long start = mode == SequenceMode.SEQUENCE_MODE_MANUAL ? from : Math.max(from, 1);
    if (start >= Math.min(to, firstRetained)) {
      return false;
    }
    start = skippedFrom(start).ceiling(start);
    if (start >= Math.min(to, firstRetained)) {
      return false;
    }
    boolean trimmed = trimmedThrough != TimelineHead.NOTHING_TRIMMED && trimmedThrough >= start;
    return trimmed
        || switch (mode) {
          case SEQUENCE_MODE_DENSE -> expireBeforeMillis > 0;
          case SEQUENCE_MODE_MONOTONIC -> mayHaveExpired() && !isWhole(head);
          case SEQUENCE_MODE_MANUAL, SEQUENCE_MODE_UNSPECIFIED, UNRECOGNIZED -> false;
        };
  }

  private boolean mayHaveExpired() throws IOException {
    return storeIsOlder
        || (expireBeforeMillis > 0
            && expireBeforeMillis > OldestTime.read(view, timeline).millis());
  }

  /** Whether an entry that was appended at or after a time may be gone. Not in MANUAL stores. */
  boolean mayHaveLostSince(long timeMillis) throws IOException {
    if (head == null || timeMillis > head.lastAppendMillis()) {
      return false;
    }
    return timeMillis < expireBeforeMillis
        || timeMillis <= TrimTime.read(view, timeline, head).orElse(Long.MAX_VALUE);
  }

  /** Whether every entry ever appended is still there, as far as a short count shows. */
  private boolean isWhole(TimelineHead known) throws IOException {
    long appended = appendedCount(known);
    if (appended > COUNTED_ROWS_MAX) {
      return false;
    }
    long count = 0;
    long bytes = 0;
    try (RowCursor rows = view.scan(timeline, Long.MIN_VALUE, Long.MAX_VALUE, Direction.FORWARD)) {
      while (count < appended && bytes < COUNTED_BYTES_MAX && rows.next()) {
        count++;
        bytes += rows.valueSize();
      }
    }
    return count == appended;
  }

  io.tideline.proto.v1.TimelineHead toProto(TimelineId id) throws IOException {
    io.tideline.proto.v1.TimelineHead.Builder proto =
        io.tideline.proto.v1.TimelineHead.newBuilder().setTimeline(id).setEpoch(epoch());
    if (head == null) {
      return proto.build();
    }
    if (trimmedThrough != TimelineHead.NOTHING_TRIMMED) {
      proto.setTrimmedThroughSequenceId(trimmedThrough);
      TrimTime.read(view, timeline, head).ifPresent(proto::setTrimmedUntilTimeMs);
    }
    for (SkippedIds.Gap gap : skippedFrom(0).gaps()) {
      proto.addSkippedIdsBuilder().setAfter(gap.after()).setThrough(gap.through());
    }
    return proto
        .setExists(true)
        .setLastSequenceId(lastSequenceId)
        .setFirstRetainedSequenceId(firstRetained)
        .setAppendedCount(appendedCount(head))
        .setLastAppendTimeMs(head.lastAppendMillis())
        .build();
  }
}
