package io.tideline.lsm;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One frozen state of the engine: later batches do not show. Cheap to make and to close; holds
 * files and memory until closed, so close it soon.
 *
 * <p>Threading: safe for many threads; cursors are not.
 */
public interface ReadView extends AutoCloseable {

  /** The state this view shows. */
  EngineState state();

  /** The head of a timeline, empty if it never had a row. */
  Optional<TimelineHead> head(byte[] timeline) throws IOException;

  /**
   * Smallest id that is still readable, or {@code lastSequenceId + 1} if no row is, or empty if the
   * timeline never had a row.
   */
  Optional<Long> firstRetainedSequenceId(byte[] timeline) throws IOException;

  /**
   * {@link #head} and {@link #firstRetainedSequenceId} together, which an engine finds by one
   * look-up; empty if the timeline never had a row.
   */
  default Optional<TimelineBounds> bounds(byte[] timeline) throws IOException {
    Optional<TimelineHead> head = head(timeline);
    return head.isEmpty()
        ? Optional.empty()
        : firstRetainedSequenceId(timeline).map(first -> new TimelineBounds(head.get(), first));
  }

  /**
   * Rows of one timeline with ids in {@code [low, high)}.
   *
   * @param low {@link Long#MIN_VALUE} for "from the first"
   * @param high {@link Long#MAX_VALUE} for "to the last"; an empty range gives an empty cursor
   */
  RowCursor scan(byte[] timeline, long low, long high, Direction direction) throws IOException;

  /** Empty if it is not known, as when the timeline was edited after this view. Reads no file. */
  default Optional<EditMark> editMark(byte[] timeline) {
    return Optional.empty();
  }

  /**
   * No row below the returned id was put, deleted or erased since an earlier {@link #editMark}. It
   * is {@link Long#MIN_VALUE} if that is not known. Reads no file.
   */
  default long lowestEditedSince(byte[] timeline, EditMark mark) {
    return Long.MIN_VALUE;
  }

  /** The value of a record, empty if absent, deleted or expired. */
  Optional<byte[]> record(int table, byte[] key) throws IOException;

  /**
   * A hint that the heads of some timelines are about to be read. The processor then fetches their
   * memory side by side, instead of once for each {@link #head}. Reads no file and changes no
   * answer.
   *
   * @param timelines a few dozen at most, or the first leave the processor's cache again
   */
  default void prefetchHeads(List<byte[]> timelines) {}

  /** The same for {@link #record}. */
  default void prefetchRecords(int table, List<byte[]> keys) {}

  /**
   * Timelines with keys in {@code [start, end)}.
   *
   * @param start null for the first
   * @param end null for past the last
   */
  TimelineCursor timelines(byte @Nullable [] start, byte @Nullable [] end, Direction direction)
      throws IOException;

  default TimelineCursor timelines(byte @Nullable [] start, byte @Nullable [] end)
      throws IOException {
    return timelines(start, end, Direction.FORWARD);
  }

  /** Records of a table with keys in {@code [start, end)}; null bounds as in {@link #timelines}. */
  RecordCursor records(
      int table, byte @Nullable [] start, byte @Nullable [] end, Direction direction)
      throws IOException;

  default RecordCursor records(int table, byte @Nullable [] start, byte @Nullable [] end)
      throws IOException {
    return records(table, start, end, Direction.FORWARD);
  }

  @Override
  void close();
}
