package io.tideline.server.search.index;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineCursor;
import io.tideline.proto.v1.IndexKind;
import io.tideline.server.command.format.RecordTables;
import java.io.IOException;
import java.util.Arrays;
import java.util.function.Supplier;
import org.apache.lucene.util.IOBooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds an index from the rows of a partition while that takes writes.
 *
 * <p>A scan goes through the rows in key order, a slice at a time, each from a new view at exactly
 * the position that the index has come to. Changes behind the scan are applied, those ahead of it
 * are left out, for the scan will find what they have done. So no view is held for long, and no
 * changes pile up.
 *
 * <p>Threading: confined to the turns of its {@link PartitionIndex}.
 */
final class IndexBuild {

  /** Rows of a slice: some tens of milliseconds, for which searches and other indexes wait. */
  private static final int SLICE_ROWS = 2_000;

  /** The first slice waits for no other build: enough for an index that is nearly empty. */
  private static final int FIRST_SLICE_ROWS = 200;

  /** A row of so many bytes counts twice. */
  private static final int ROW_BYTES = 256;

  /** Timelines that are counted in the time of one row. */
  private static final int COUNTED_PER_ROW = 16;

  private final IndexKind kind;
  private final OpenIndex index;

  /** Timelines before this key are counted, for the progress; null when all are. */
  private byte @Nullable [] countedTo = {};

  /** The scan has read all timelines before this key, and of this one the ids below the next. */
  private byte[] timeline = {};

  private long nextId = Long.MIN_VALUE;
  private long timelinesBuilt;
  private long timelinesTotal;

  /** What is left of the present slice, in rows. */
  private long left;

  private boolean hasBegun;

  IndexBuild(IndexKind kind, OpenIndex index) {
    this.kind = kind;
    this.index = index;
  }

  OpenIndex index() {
    return index;
  }

  /**
   * Whether its next slice must not wait for other builds: it is the first, or writers gain on it.
   */
  boolean isUrgent() {
    return !hasBegun || left >= SLICE_ROWS;
  }

  long timelinesBuilt() {
    return timelinesBuilt;
  }

  long timelinesTotal() {
    return Math.max(timelinesTotal, timelinesBuilt);
  }

  void apply(Change change) throws IOException {
    int order = Arrays.compareUnsigned(change.timeline(), timeline);
    boolean isBehind =
        order < 0
            || (order == 0
                && (change.sequenceId() < nextId
                    || change.action() == Change.Action.TRIM
                    || change.action() == Change.Action.REMOVE_TIMELINE));
    if (isBehind || change.action() == Change.Action.ERASE) {
      index.apply(change);
    }
    left += 1 + (change.value().length / ROW_BYTES); // The scan must be faster than the writers.
  }

  /**
   * Reads the next slice.
   *
   * @param view shows the changes that were given to {@link #apply}, and no others
   * @return whether the index is complete
   */
  boolean advance(ReadView view) throws IOException {
    left += hasBegun ? SLICE_ROWS : FIRST_SLICE_ROWS;
    hasBegun = true;
    boolean isComplete =
        count(view) && (kind == IndexKind.INDEX_KIND_META ? scanMeta(view) : scanMessages(view));
    left = 0;
    return isComplete;
  }

  private boolean count(ReadView view) throws IOException {
    byte[] from = countedTo;
    if (from == null) {
      return true;
    }
    if (kind == IndexKind.INDEX_KIND_META) {
      try (RecordCursor metas = view.records(RecordTables.META, bound(from), null)) {
        return count(metas::next, metas::key);
      }
    }
    try (TimelineCursor timelines = view.timelines(bound(from), null)) {
      return count(timelines::next, timelines::key);
    }
  }

  private boolean count(IOBooleanSupplier next, Supplier<byte[]> key) throws IOException {
    for (long counted = 0; next.get(); counted++, timelinesTotal++) {
      if (counted == left * COUNTED_PER_ROW) {
        countedTo = key.get();
        return false;
      }
    }
    countedTo = null;
    return true;
  }

  private boolean scanMeta(ReadView view) throws IOException {
    try (RecordCursor metas = view.records(RecordTables.META, bound(timeline), null)) {
      while (metas.next()) {
        timeline = metas.key();
        if (left <= 0) {
          return false;
        }
        add(0, 0, metas.value());
        timelinesBuilt++;
      }
    }
    return true;
  }

  private boolean scanMessages(ReadView view) throws IOException {
    try (TimelineCursor timelines = view.timelines(bound(timeline), null)) {
      while (timelines.next()) {
        byte[] key = timelines.key();
        if (!Arrays.equals(key, timeline)) {
          timeline = key;
          nextId = Long.MIN_VALUE;
        }
        if (left-- <= 0 || !scanTimeline(view)) {
          return false;
        }
        timelinesBuilt++;
      }
    }
    return true;
  }

  private boolean scanTimeline(ReadView view) throws IOException {
    try (RowCursor rows = view.scan(timeline, nextId, Long.MAX_VALUE, Direction.FORWARD)) {
      while (rows.next()) {
        nextId = rows.sequenceId();
        if (left <= 0) {
          return false;
        }
        if (Change.isMessage(rows.kind())) {
          add(nextId, rows.timestampMillis(), rows.value());
        } else {
          left--;
        }
      }
    }
    return true;
  }

  private void add(long sequenceId, long timeMillis, byte[] value) throws IOException {
    index.apply(new Change(Change.Action.ADD, timeline, sequenceId, 0, timeMillis, value));
    left -= 1 + (value.length / ROW_BYTES);
  }

  private static byte @Nullable [] bound(byte[] key) {
    return key.length == 0 ? null : key;
  }
}
