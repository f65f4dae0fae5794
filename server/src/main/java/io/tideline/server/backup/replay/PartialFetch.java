package io.tideline.server.backup.replay;

import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.EngineSnapshot;
import io.tideline.lsm.KeyRange;
import io.tideline.lsm.Narrowing;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.proto.internal.v1.PartitionBackup;
import io.tideline.proto.internal.v1.SnapshotFile;
import io.tideline.server.backup.repository.Tables;
import io.tideline.server.command.format.RecordTables;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Fetches some timelines of a snapshot. It narrows the snapshot's manifest to them, opens the
 * engine on tables that are still at the target, and compacts it. That reads the tables' indexes
 * and the blocks of these timelines, and leaves local tables.
 */
final class PartialFetch {

  /** The engine takes no writes, so this is the least that it can have. */
  private static final long MEMTABLE_BYTES = 2 << 20;

  private static final long CACHE_BYTES = 8 << 20;

  private final EngineMaker.Setting setting;
  private final Tables tables;
  private final FileSystem local;
  private final PartitionBackup snapshot;
  private final Path directory;

  PartialFetch(EngineMaker.Setting setting, PartitionBackup snapshot, Path directory) {
    this.setting = setting;
    this.tables = setting.repository().tables();
    this.local = setting.resources().fileSystem();
    this.snapshot = snapshot;
    this.directory = directory;
  }

  void run(List<KeyRange> only) throws IOException, InterruptedException {
    get(snapshot.getFilesList().getLast());
    Narrowing.narrow(local, directory, only, RecordTables.COPIED);
    RemoteTables remote = new RemoteTables(local, tables, directory, absentTables());
    try (EngineResources resources =
            EngineResources.create(remote, MEMTABLE_BYTES, CACHE_BYTES, 1);
        Engine engine = Engine.open(directory, setting.options(), resources)) {
      // An engine would try an unreadable table again and again.
      EngineMaker.await(CompletableFuture.anyOf(engine.compactAll(), remote.failure()));
    } catch (IOException e) {
      remote.throwIfFailed();
      throw e;
    }
    // A compaction keeps a table as it is where that is cheaper than merging it.
    for (SnapshotFile table : absentTables()) {
      get(table);
    }
  }

  private List<SnapshotFile> absentTables() throws IOException {
    Set<String> named =
        EngineSnapshot.read(local, directory).files().stream()
            .map(EngineSnapshot.FileInfo::name)
            .collect(Collectors.toSet());
    List<SnapshotFile> absent = new ArrayList<>(snapshot.getFilesList());
    absent.removeIf(
        file -> !named.contains(file.getName()) || local.exists(directory.resolve(file.getName())));
    return absent;
  }

  private void get(SnapshotFile file) throws IOException {
    tables.get(file, directory.resolve(file.getName()));
  }
}
