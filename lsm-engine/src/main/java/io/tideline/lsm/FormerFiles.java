package io.tideline.lsm;

import io.tideline.lsm.file.DurabilityException;
import io.tideline.lsm.file.FileNames;
import io.tideline.lsm.file.Syncs;
import io.tideline.lsm.fs.FileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** The files in an engine's directory that are no longer part of it. */
final class FormerFiles {

  /** Most views are open for less than a millisecond. */
  private static final long PAUSE_MILLIS_MIN = 1;

  private static final long PAUSE_MILLIS_MAX = 256;

  private FormerFiles() {}

  /**
   * Waits until the tables that have left the engine are deleted, which each is when its last view
   * is closed. Deletes what the quarantine has kept of them. All of that is durable on return.
   */
  static void awaitGone(
      FileSystem fileSystem,
      Path directory,
      VersionSet versions,
      DeadTables dead,
      FaultHandler faults)
      throws IOException, InterruptedException {
    Set<String> former = new HashSet<>(fileSystem.list(directory));
    former.removeIf(name -> FileNames.tableId(name).isEmpty());
    for (long pause = PAUSE_MILLIS_MIN; ; pause = Math.min(2 * pause, PAUSE_MILLIS_MAX)) {
      dead.deleteLeftovers();
      // A table that was being written comes to the engine, or is deleted.
      former.removeAll(tables(versions));
      former.removeIf(name -> !fileSystem.exists(directory.resolve(name)));
      if (former.isEmpty()) {
        break;
      }
      if (faults.isOver()) {
        throw faults.reason();
      }
      TimeUnit.MILLISECONDS.sleep(pause);
    }
    new Quarantine(fileSystem, directory).retain(name -> tables(versions).contains(name));
    try {
      Syncs.directory(fileSystem, directory);
    } catch (DurabilityException e) {
      faults.stop(e);
      throw e;
    }
  }

  private static Set<String> tables(VersionSet versions) {
    Set<String> names = new HashSet<>();
    versions
        .published()
        .version()
        .runs()
        .forEach(run -> run.meta().tables().forEach(t -> names.add(FileNames.table(t.fileId()))));
    return names;
  }
}
