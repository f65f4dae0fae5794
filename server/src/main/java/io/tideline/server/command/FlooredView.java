package io.tideline.server.command;

import io.tideline.lsm.Direction;
import io.tideline.lsm.EngineState;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineCursor;
import io.tideline.lsm.TimelineHead;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A view that carries its partition's floor, so that no poll has to look that record up. */
record FlooredView(ReadView view, IdFloor floor) implements ReadView {

  @Override
  public EngineState state() {
    return view.state();
  }

  @Override
  public Optional<TimelineHead> head(byte[] timeline) throws IOException {
    return view.head(timeline);
  }

  @Override
  public Optional<Long> firstRetainedSequenceId(byte[] timeline) throws IOException {
    return view.firstRetainedSequenceId(timeline);
  }

  @Override
  public RowCursor scan(byte[] timeline, long low, long high, Direction direction)
      throws IOException {
    return view.scan(timeline, low, high, direction);
  }

  @Override
  public Optional<byte[]> record(int table, byte[] key) throws IOException {
    return view.record(table, key);
  }

  @Override
  public TimelineCursor timelines(byte @Nullable [] start, byte @Nullable [] end)
      throws IOException {
    return view.timelines(start, end);
  }

  @Override
  public RecordCursor records(int table, byte @Nullable [] start, byte @Nullable [] end)
      throws IOException {
    return view.records(table, start, end);
  }

  @Override
  public void close() {
    view.close();
  }
}
