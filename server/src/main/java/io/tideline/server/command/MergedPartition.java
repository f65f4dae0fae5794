package io.tideline.server.command;

import io.tideline.lsm.Engine;
import io.tideline.lsm.EnginePart;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.WriteBatch;
import io.tideline.server.command.delivery.ExpiryRecords;
import io.tideline.server.command.delivery.RepairStamp;
import io.tideline.server.command.format.DeletedMetas;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.SealRecord;
import io.tideline.server.command.ids.TimeIds;
import io.tideline.server.receipt.Summaries;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;

/**
 * What a partition knows of itself that two neighbours have become. The engine has joined all else.
 *
 * <p>It begins above the logs of both. So ids of MONOTONIC stores and versions of metas, which are
 * made of places in the log, go on rising.
 */
public final class MergedPartition {

  private MergedPartition() {}

  /**
   * Where the joined content of two sealed partitions ends; the same on every node.
   *
   * @throws IllegalArgumentException if one is not sealed
   */
  public static LogPosition joinedAt(SealRecord left, SealRecord right) {
    if (!left.isInForce() || !right.isInForce()) {
      throw new IllegalArgumentException("not sealed: " + left + " or " + right);
    }
    return new LogPosition(
        Math.max(left.sealedAt().index(), right.sealedAt().index()),
        Math.max(left.sealedAt().term(), right.sealedAt().term()));
  }

  /** Links the tables of two sealed neighbours into an engine that has yet to be completed. */
  public static void join(Engine left, Engine right, byte[] boundary, EnginePart target)
      throws IOException {
    left.merge(
        right,
        boundary,
        target,
        Set.of(RecordTables.PARTITION, RecordTables.RECEIPT_SUMMARY),
        Set.of(RecordTables.RECEIPT));
  }

  /**
   * Completes a joined engine, unless it is complete. Its own log begins after that.
   *
   * @param merged made by {@link #join}, at {@link #joinedAt}
   */
  public static void complete(
      Engine merged, Engine left, Engine right, byte[] boundary, long mergeId) throws IOException {
    LogPosition joinedAt = merged.appliedState().position();
    LogPosition begin = new LogPosition(joinedAt.index() + 1, joinedAt.term());
    if (!isSealed(merged)) {
      return; // An earlier attempt has come so far.
    }
    long now = merged.appliedState().timeMillis();
    WriteBatch batch = new WriteBatch().clear(begin).time(now);
    try (ReadView ofLeft = left.view();
        ReadView ofRight = right.view()) {
      Summaries.merge(ofRight, merged);
      PartitionState state =
          PartitionState.merged(state(ofLeft), state(ofRight), now, begin.index());
      put(batch, PartitionState.RECORD_KEY, state.encode());
      long revision = Math.max(deletedMetas(ofLeft).revision(), deletedMetas(ofRight).revision());
      put(batch, DeletedMetas.RECORD_KEY, new DeletedMetas(revision).encode());
      IdFloor floor =
          IdFloor.read(ofLeft).merged(sealIndex(ofLeft), IdFloor.read(ofRight), sealIndex(ofRight));
      if (!floor.isNone()) {
        put(batch, IdFloor.RECORD_KEY, floor.encode());
      }
      TimeIds.merge(ofLeft, ofRight, batch);
      ErasureMarks.merge(ofLeft, ofRight, boundary, batch);
      RepairStamp.merge(ofLeft, ofRight, batch);
      ExpiryRecords.merge(ofRight, batch);
      put(batch, SealRecord.RECORD_KEY, new SealRecord(mergeId, LogPosition.START).encode());
    }
    merged.apply(batch);
  }

  private static boolean isSealed(Engine engine) throws IOException {
    try (ReadView view = engine.view()) {
      Optional<byte[]> seal = view.record(RecordTables.PARTITION, SealRecord.RECORD_KEY);
      return seal.isPresent() && SealRecord.decode(seal.get()).isInForce();
    }
  }

  private static PartitionState state(ReadView view) throws IOException {
    Optional<byte[]> stored = view.record(RecordTables.PARTITION, PartitionState.RECORD_KEY);
    if (stored.isEmpty()) {
      throw new IllegalStateException("a partition was sealed before it got its options");
    }
    return PartitionState.decode(stored.get());
  }

  private static long sealIndex(ReadView view) throws IOException {
    byte[] stored = view.record(RecordTables.PARTITION, SealRecord.RECORD_KEY).orElseThrow();
    return SealRecord.decode(stored).sealedAt().index();
  }

  private static DeletedMetas deletedMetas(ReadView view) throws IOException {
    Optional<byte[]> stored = view.record(RecordTables.PARTITION, DeletedMetas.RECORD_KEY);
    return stored.isPresent() ? DeletedMetas.decode(stored.get()) : DeletedMetas.NONE;
  }

  private static void put(WriteBatch batch, byte[] key, byte[] value) {
    batch.putRecord(RecordTables.PARTITION, key, value, WriteBatch.NEVER);
  }
}
