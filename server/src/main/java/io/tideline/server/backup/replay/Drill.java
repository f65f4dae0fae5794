package io.tideline.server.backup.replay;

import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.KeyRange;
import io.tideline.lsm.RangeHash;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.manager.StoreDescriptor;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.repository.Verification;
import io.tideline.server.partition.PartitionDisks;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * Rehearses a restore without a cluster: replays every live store to the newest time, and reads all
 * of it. Each partition is deleted once it is read.
 */
public final class Drill {

  private static final long MEMTABLE_BYTES = 128 << 20;
  private static final long CACHE_BYTES = 32 << 20;

  /** No node's work is disturbed, so reading needs no limit. */
  private static final long READ_BYTES_PER_SECOND = 1L << 40;

  /** What one store had. */
  public record Store(String name, long timelines, long entries) {}

  public record Result(long timeMillis, List<Store> stores, List<String> warnings) {}

  private Drill() {}

  /**
   * @param workDirectory is created, and deleted with all that is in it
   */
  public static Result run(Repository repository, FileSystem files, Path workDirectory)
      throws IOException {
    return with(
        repository,
        files,
        workDirectory,
        (replays, resources) -> {
          List<String> warnings = new ArrayList<>();
          try (RestorePoint point =
              RestorePoint.newest(repository, RestorePoint.Wanted.ALL, replays, warnings::add)) {
            List<Store> stores = new ArrayList<>();
            for (StoreDescriptor store : point.stores()) {
              stores.add(read(store, point.replay(), resources));
            }
            return new Result(point.replay().timeMillis(), stores, warnings);
          }
        });
  }

  /**
   * Names the listed times that cannot be restored. It replays only the catalog.
   *
   * @param workDirectory is created, and deleted with all that is in it
   */
  public static List<Verification.Problem> checkListedTimes(
      Repository repository, FileSystem files, Path workDirectory) throws IOException {
    return with(
        repository,
        files,
        workDirectory,
        (replays, _) -> new ListedTimes(repository, replays).problems());
  }

  private interface Work<T> {
    T run(RestorePoint.Replays replays, EngineResources resources) throws IOException;
  }

  private static <T> T with(
      Repository repository, FileSystem files, Path workDirectory, Work<T> work)
      throws IOException {
    files.createDirectories(workDirectory);
    try (Closeable _ = () -> PartitionDisks.deleteTree(files, workDirectory);
        EngineResources resources = EngineResources.create(files, MEMTABLE_BYTES, CACHE_BYTES, 1)) {
      resources.setBackgroundReadBytesPerSecond(READ_BYTES_PER_SECOND);
      Path directory = workDirectory.resolve("replay");
      return work.run(
          time ->
              Replay.open(
                  repository, OptionalLong.of(time), directory, resources, EngineOptions.DEFAULTS),
          resources);
    }
  }

  private static Store read(StoreDescriptor store, Replay replay, EngineResources resources)
      throws IOException {
    long timelines = 0;
    long entries = 0;
    for (Replay.Part part : replay.plan(store.storeId()).parts()) {
      Path made = replay.make(part);
      try (Engine engine = Engine.open(made, EngineOptions.DEFAULTS, resources)) {
        RangeHash content = engine.rangeHash(KeyRange.ALL);
        timelines += content.timelines();
        entries += content.rows();
      }
      PartitionDisks.deleteTree(resources.fileSystem(), made);
    }
    return new Store(store.name(), timelines, entries);
  }
}
