package io.tideline.server.command;

import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.lsm.Direction;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.Entry;
import io.tideline.server.command.format.ChangePage.Stretch;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.failpoint.SmallLimit;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Deletes the announcements of updates whose target has a later CHANGE entry. A reader at any
 * position still learns of every message that has changed since.
 *
 * <p>The sweep stays {@link #KEPT} CHANGE entries behind the end. Otherwise a device that follows
 * notices would always come too late for an answer that is streamed by edits.
 *
 * <p>Both ends of a stretch stay. The first keeps tombstones away from a cap's trim mark. The last
 * tells a load that the missing ids before it were no messages.
 *
 * <p>Threading: confined to the apply thread. Lifetime: one entry of the log.
 */
final class SupersededChanges {

  /** The newest CHANGE entries of a timeline, which all stay: many seconds of a streamed answer. */
  static final int KEPT = 500;

  /** What one entry of the log may sweep, beside twice the keys that it writes. */
  private static final long SWEPT_BYTES = 256L << 10;

  /** What a tombstone or a record takes besides the timeline's key. */
  private static final int ROW_BYTES = 64;

  /** A swept entry stays for good if the sweep meets no other of its target within this time. */
  private static final long REMEMBERED_MILLIS = Duration.ofDays(30).toMillis();

  private static final long NO_ID = 0;

  /**
   * How far a timeline is swept.
   *
   * @param mark the id up to which the next sweep goes
   * @param sinceMark how many CHANGE entries have come after that
   */
  record Progress(long sweptThrough, long mark, long sinceMark) {
    static final Progress NONE = new Progress(0, 0, 0);

    Progress withOneMore() {
      return new Progress(sweptThrough, mark, sinceMark + 1);
    }
  }

  private final ApplyContext context;

  /** By target, the CHANGE entry that the next one supersedes; of the timeline that is swept. */
  private final Map<Long, Long> candidates = new LinkedHashMap<>();

  private long bytesLeft;

  SupersededChanges(ApplyContext context) {
    this.context = context;
    this.bytesLeft =
        SWEPT_BYTES + 2 * (context.out.keyBytes() + (long) ROW_BYTES * context.out.size());
  }

  /** Sweeps a timeline if it is due. */
  void sweep(ChangeIndex index) throws IOException {
    Progress progress = index.sweep;
    if (progress.sinceMark < SmallLimit.KEPT_CHANGES.or(KEPT)
        || progress.mark > context.conversations().removableThrough(index.timeline)) {
      return;
    }
    long swept = Math.max(progress.sweptThrough, context.head(index.timeline).trimmedThrough());
    while (swept < progress.mark && bytesLeft > 0) {
      Stretch stretch = index.atOrAfter(swept + 1);
      bytesLeft -= ROW_BYTES;
      swept =
          stretch == null || stretch.after() >= progress.mark
              ? progress.mark
              : sweepStretch(index, stretch, Math.max(swept, stretch.after()));
    }
    rememberCandidates(index);
    index.sweep =
        swept < progress.mark
            ? new Progress(swept, progress.mark, progress.sinceMark)
            : new Progress(swept, index.through(), 0);
  }

  /** Returns the id up to which it has come. */
  private long sweepStretch(ChangeIndex index, Stretch stretch, long after) throws IOException {
    long through = Math.min(stretch.through(), index.sweep.mark);
    boolean isFirst = after == stretch.after();
    try (RowCursor rows =
        context.view.scan(index.timeline, after + 1, through + 1, Direction.FORWARD)) {
      while (rows.next()) {
        take(index, rows, isFirst || rows.sequenceId() == stretch.through());
        isFirst = false;
        bytesLeft -= (long) ROW_BYTES + index.timeline.length;
        if (bytesLeft <= 0) {
          return rows.sequenceId();
        }
      }
    }
    return through;
  }

  private void take(ChangeIndex index, RowCursor row, boolean isEnd) throws IOException {
    Entry change;
    try {
      change = Entry.parseFrom(row.value());
    } catch (InvalidProtocolBufferException _) {
      return; // It must not stop every replica. The row stays, and its readers report it.
    }
    long target = change.getTargetSequenceId();
    long superseded = candidate(index, target);
    if (superseded != NO_ID && superseded > context.head(index.timeline).trimmedThrough()) {
      context.out.delete(index.timeline, superseded);
    }
    if (!isEnd && change.getChangeType() == ChangeType.CHANGE_TYPE_UPDATED) {
      candidates.put(target, row.sequenceId());
    } else if (superseded != NO_ID) {
      candidates.put(target, NO_ID);
    }
  }

  private long candidate(ChangeIndex index, long target) throws IOException {
    Long known = candidates.get(target);
    if (known != null) {
      return known;
    }
    Optional<byte[]> stored = context.view.record(RecordTables.CHANGES, index.targetKey(target));
    return stored.isPresent() ? ChangeIndex.reader(stored.get()).readLong() : NO_ID;
  }

  private void rememberCandidates(ChangeIndex index) {
    long ttl = context.state().options().store().getTtlMs();
    long expiresAt =
        context.stamp + (ttl == 0 ? REMEMBERED_MILLIS : Math.min(ttl, REMEMBERED_MILLIS));
    candidates.forEach(
        (target, id) -> {
          byte[] key = index.targetKey(target);
          if (id == NO_ID) {
            context.out.deleteRecord(RecordTables.CHANGES, key);
          } else {
            byte[] value = ChangeIndex.writer().putLong(id).toByteArray();
            context.out.putRecord(RecordTables.CHANGES, key, value, expiresAt);
          }
        });
    candidates.clear();
  }
}
