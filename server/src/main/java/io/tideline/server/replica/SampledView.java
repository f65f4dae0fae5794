package io.tideline.server.replica;

import io.tideline.lsm.Direction;
import io.tideline.lsm.EditMark;
import io.tideline.lsm.EngineState;
import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineBounds;
import io.tideline.lsm.TimelineCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.server.command.format.RecordTables;
import java.io.IOException;
import java.util.Optional;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A view that tells at its end what was read through it: one of its timelines, drawn by lot, with
 * the cost of all. Reads that look at no timeline (lists of meta) are not told of.
 *
 * <p>Threading: as any view.
 */
final class SampledView implements ReadView {

  private final ReadView view;
  private final LoadSampler sampler;
  private final int standsFor;

  // Guarded by this.
  private final SplittableRandom random;
  private byte @Nullable [] drawn;
  private int timelines;
  private long bytes;

  /**
   * @param sampler told at the end
   * @param standsFor for how many such reads this one stands
   * @param seed for drawing lots
   */
  SampledView(ReadView view, LoadSampler sampler, int standsFor, long seed) {
    this.view = view;
    this.sampler = sampler;
    this.standsFor = standsFor;
    this.random = new SplittableRandom(seed);
  }

  private synchronized void lookedAt(byte[] timeline) {
    timelines++;
    if (random.nextInt(timelines) == 0) {
      drawn = timeline;
    }
  }

  private synchronized void read(int valueBytes) {
    bytes += valueBytes;
  }

  @Override
  public EngineState state() {
    return view.state();
  }

  @Override
  public Optional<TimelineHead> head(byte[] timeline) throws IOException {
    lookedAt(timeline);
    return view.head(timeline);
  }

  @Override
  public Optional<Long> firstRetainedSequenceId(byte[] timeline) throws IOException {
    return view.firstRetainedSequenceId(timeline);
  }

  @Override
  public Optional<TimelineBounds> bounds(byte[] timeline) throws IOException {
    lookedAt(timeline);
    return view.bounds(timeline);
  }

  @Override
  public RowCursor scan(byte[] timeline, long low, long high, Direction direction)
      throws IOException {
    lookedAt(timeline);
    return new SampledRows(view.scan(timeline, low, high, direction));
  }

  @Override
  public Optional<EditMark> editMark(byte[] timeline) {
    return view.editMark(timeline);
  }

  @Override
  public long lowestEditedSince(byte[] timeline, EditMark mark) {
    return view.lowestEditedSince(timeline, mark);
  }

  @Override
  public Optional<byte[]> record(int table, byte[] key) throws IOException {
    if (table == RecordTables.META) {
      lookedAt(key);
    }
    return view.record(table, key);
  }

  @Override
  public TimelineCursor timelines(
      byte @Nullable [] start, byte @Nullable [] end, Direction direction) throws IOException {
    return view.timelines(start, end, direction);
  }

  @Override
  public RecordCursor records(
      int table, byte @Nullable [] start, byte @Nullable [] end, Direction direction)
      throws IOException {
    return view.records(table, start, end, direction);
  }

  @Override
  public void close() {
    tell();
    view.close();
  }

  private synchronized void tell() {
    byte[] timeline = drawn;
    if (timeline != null && !MemoryOnly.isGivenUp()) {
      long cost =
          PartitionLoad.READ_COST
              + (timelines - 1) / PartitionLoad.TIMELINES_PER_COST
              + bytes / PartitionLoad.BYTES_PER_COST;
      sampler.add(timeline, standsFor, cost, bytes);
      drawn = null;
    }
  }

  /** Rows whose bytes count. */
  private final class SampledRows implements RowCursor {

    private final RowCursor rows;

    SampledRows(RowCursor rows) {
      this.rows = rows;
    }

    @Override
    public void expect(int count) {
      rows.expect(count);
    }

    @Override
    public boolean next() throws IOException {
      boolean found = rows.next();
      if (found) {
        read(rows.valueSize());
      }
      return found;
    }

    @Override
    public long sequenceId() {
      return rows.sequenceId();
    }

    @Override
    public long timestampMillis() {
      return rows.timestampMillis();
    }

    @Override
    public int kind() {
      return rows.kind();
    }

    @Override
    public int valueSize() {
      return rows.valueSize();
    }

    @Override
    public void copyValue(byte[] dst, int offset) {
      rows.copyValue(dst, offset);
    }

    @Override
    public void close() {
      rows.close();
    }
  }
}
