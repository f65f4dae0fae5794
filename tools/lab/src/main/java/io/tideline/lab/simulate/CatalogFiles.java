package io.tideline.lab.simulate;

import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.WriteBatch;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.manager.AccessDelta;
import io.tideline.manager.CatalogDelta;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.ErasureDelta;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.NextIds;
import io.tideline.proto.internal.v1.PartitionRecord;
import io.tideline.proto.internal.v1.StoreRecord;
import io.tideline.server.catalog.CatalogReplica;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * A catalog in the files that a node keeps it in, and what they cost on this machine.
 *
 * @param bytes that they take
 * @param snapshotMillis to write what has changed and to link the files, as for a node that is far
 *     behind
 * @param startMillis to read them and to have the image in memory, as a node does when it starts
 */
record CatalogFiles(long bytes, long snapshotMillis, long startMillis) {

  /** Partitions that were changed since the snapshot before. */
  static final int CHANGED = 10_000;

  private static final long TERM = 1;
  private static final long MEMTABLES_BYTES = 4 * EngineOptions.DEFAULTS.memtableBytes();
  private static final long CACHE_BYTES = 32L << 20;

  /**
   * @param directory that is there and empty
   */
  static CatalogFiles of(CatalogImage image, Path directory)
      throws IOException, InterruptedException {
    try (EngineResources resources =
        EngineResources.create(new RealFileSystem(), MEMTABLES_BYTES, CACHE_BYTES, 1)) {
      Path files = directory.resolve("catalog");
      long snapshotMillis;
      long bytes;
      try (Engine engine = Engine.open(files, EngineOptions.DEFAULTS, resources)) {
        WriteBatch batch = new WriteBatch();
        long index = 1;
        CatalogReplica.write(
            records(List.of(), List.of(), image), batch.clear(new LogPosition(index, TERM)));
        apply(engine, batch);
        for (StoreDescriptor store : image.stores()) {
          CatalogReplica.write(records(store), batch.clear(new LogPosition(++index, TERM)));
          apply(engine, batch);
        }
        flush(engine);
        int changed = 0;
        for (StoreDescriptor store : image.stores()) {
          if (changed < CHANGED) {
            CatalogReplica.write(records(store), batch.clear(new LogPosition(++index, TERM)));
            apply(engine, batch);
            changed += store.partitions().size();
          }
        }
        long begin = System.nanoTime();
        flush(engine);
        var _ = engine.snapshot(directory.resolve("snapshot"));
        snapshotMillis = millisSince(begin);
        engine.awaitQuiescence();
        bytes = engine.liveBytes();
      }
      long begin = System.nanoTime();
      try (Engine engine = Engine.open(files, EngineOptions.DEFAULTS, resources)) {
        CatalogImage read = CatalogReplica.stored(engine);
        long startMillis = millisSince(begin);
        if (!List.copyOf(read.stores()).equals(List.copyOf(image.stores()))) {
          throw new IllegalStateException("the files hold another catalog than was written");
        }
        return new CatalogFiles(bytes, snapshotMillis, startMillis);
      }
    }
  }

  private static CatalogDelta records(StoreDescriptor store) {
    return records(
        List.of(store.facts()),
        store.partitions().stream().map(partition -> partition.toRecord(false)).toList(),
        null);
  }

  /**
   * @param other of which all but the stores is written; null for nothing
   */
  private static CatalogDelta records(
      List<StoreRecord> stores, List<PartitionRecord> partitions, @Nullable CatalogImage other) {
    return new CatalogDelta(
        stores,
        List.of(),
        partitions,
        List.of(),
        other == null
            ? null
            : NextIds.newBuilder()
                .setStoreId(other.nextStoreId())
                .setPartitionId(other.nextPartitionId())
                .build(),
        other == null ? null : other.drained(),
        other == null ? null : other.nodes(),
        AccessDelta.NONE,
        ErasureDelta.NONE);
  }

  private static void apply(Engine engine, WriteBatch batch)
      throws IOException, InterruptedException {
    engine.apply(batch);
    if (engine.flushAdvised()) {
      flush(engine);
    }
  }

  private static void flush(Engine engine) throws IOException, InterruptedException {
    try {
      engine.flush().get();
    } catch (ExecutionException failed) {
      throw new IOException("the catalog cannot be written", failed.getCause());
    }
  }

  private static long millisSince(long nanos) {
    return (System.nanoTime() - nanos) / 1_000_000;
  }
}
