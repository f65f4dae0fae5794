package io.tideline.server.backup.restore;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TIMELINE_NOT_FOUND;

import io.tideline.lsm.Engine;
import io.tideline.lsm.EnginePart;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.ReclaimScope;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.server.backup.restore.PlannedStore.Piece;
import io.tideline.server.command.RestoredPartition;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.partition.CatalogFollower;
import io.tideline.server.partition.SeededPartitions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/**
 * Makes the files that the replicas of a restored partition begin with, of a replayed engine. They
 * have the new store's options, its members and an id floor, and nothing that was erased.
 *
 * <p>Threading: safe for many threads.
 */
final class PartitionPreparation {

  private final SeededPartitions engines;
  private final PlannedStore planned;
  private final StoreDescriptor store;
  private final StoreErasures erasures;
  private final long floorMillis;

  /**
   * @param store as it is registered
   * @param floorMillis the same for all partitions, so that their timelines have one epoch
   */
  PartitionPreparation(
      SeededPartitions engines,
      PlannedStore planned,
      StoreDescriptor store,
      StoreErasures erasures,
      long floorMillis) {
    this.erasures = erasures;
    this.engines = engines;
    this.planned = planned;
    this.store = store;
    this.floorMillis = floorMillis;
  }

  /**
   * @param replayed a closed engine, which is changed
   * @param seed where the result goes, on the same disk
   */
  void prepare(Piece piece, PartitionDescriptor partition, Path replayed, Path seed)
      throws IOException, InterruptedException {
    try (Engine engine = engines.openEngine(replayed, store)) {
      RestoredPartition.complete(engine, CatalogFollower.optionsOf(store), floorMillis);
      erasures.applyTo(engine);
      if (piece.isOneTimeline()) {
        requireTimeline(engine, Objects.requireNonNull(piece.range().start()));
      }
      // A part has an identity of its own: its future tables are not taken for the original's.
      EnginePart part =
          new EnginePart(
              seed,
              piece.range(),
              engine.appliedState().position(),
              engines.membershipOf(partition));
      engine.split(List.of(part), RecordTables.COPIED);
    }
    if (piece.isOneTimeline()) {
      // Its tables still have the bytes of what they hide.
      try (Engine engine = engines.openEngine(seed, store)) {
        var _ = engine.reclaim(ReclaimScope.OUT_OF_BOUNDS);
      }
    }
  }

  private void requireTimeline(Engine engine, byte[] timeline) throws IOException {
    try (ReadView view = engine.view()) {
      if (view.head(timeline).isEmpty() && view.record(RecordTables.META, timeline).isEmpty()) {
        throw new RestoreException(
            ERROR_REASON_TIMELINE_NOT_FOUND,
            planned.source().name(),
            "store \"%s\" had no timeline %s at that time, or it has been erased since"
                .formatted(planned.source().name(), IdentifierCodec.describe(timeline)));
      }
    }
  }
}
