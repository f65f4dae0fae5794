package io.tideline.server.command;

import io.tideline.lsm.Engine;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.WriteBatch;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.SealRecord;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Turns the content of a backed-up partition into that of a new store's partition. Revisions of
 * options and ids of merges count anew there, perhaps in another cluster.
 */
public final class RestoredPartition {

  private RestoredPartition() {}

  /**
   * Gives an engine that no replica uses the new store's options and an {@link IdFloor}. The
   * engine's time stays, so nothing expires before the partition runs.
   *
   * @param nowMillis later than any write that the backup lacks
   */
  public static void complete(Engine engine, PartitionOptions options, long nowMillis)
      throws IOException {
    long then = engine.appliedState().timeMillis();
    LogPosition reset = next(engine);
    WriteBatch batch = new WriteBatch().clear(reset).time(then);
    try (ReadView view = engine.view()) {
      Optional<byte[]> stored = view.record(RecordTables.PARTITION, PartitionState.RECORD_KEY);
      PartitionState state =
          stored.isPresent()
              ? restored(PartitionState.decode(stored.get()), options, then, nowMillis, reset)
              : PartitionState.initial(options, reset.index());
      put(batch, PartitionState.RECORD_KEY, state.encode());
      put(batch, SealRecord.RECORD_KEY, SealRecord.NONE.encode());
    }
    engine.apply(batch);
    CommandBatch floor = new CommandBatch(then, List.of(new Command.RaiseIdFloor(nowMillis)));
    var _ = TimelineStateMachine.open(engine).apply(next(engine), floor, null);
  }

  /** Rows may bear later times than the engine's, but none is as late as the restore. */
  private static PartitionState restored(
      PartitionState old, PartitionOptions options, long then, long nowMillis, LogPosition reset) {
    return old.with(options, then, then, reset.index())
        .with(old.changeIndexing().after(old.options(), options, Math.max(then, nowMillis)));
  }

  /** A group that the log knows has a term of at least 1. */
  private static LogPosition next(Engine engine) {
    LogPosition last = engine.appliedState().position();
    return new LogPosition(last.index() + 1, Math.max(1, last.term()));
  }

  private static void put(WriteBatch batch, byte[] key, byte[] value) {
    batch.putRecord(RecordTables.PARTITION, key, value, WriteBatch.NEVER);
  }
}
