package io.tideline.lsm.testing;

import io.tideline.lsm.EngineState;
import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.cache.BlockCache;
import io.tideline.lsm.file.FileNames;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.manifest.ManifestReader;
import io.tideline.lsm.manifest.RunMeta;
import io.tideline.lsm.row.GroupSource;
import io.tideline.lsm.row.InternalKey;
import io.tideline.lsm.row.RowSource;
import io.tideline.lsm.row.RowType;
import io.tideline.lsm.table.TableMeta;
import io.tideline.lsm.table.TableReader;
import io.tideline.lsm.table.TableRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Reads every row of an engine's files, and names what no reader can see any more. */
public final class RemovedData {

  private final EngineState state;
  private final Map<String, Long> trimMarks = new HashMap<>();
  private final Map<String, Set<Long>> newer = new HashMap<>();
  private final Map<String, String> found = new HashMap<>();

  private RemovedData(EngineState state) {
    this.state = state;
  }

  /** By the name of each table that has removed data, an example of it. Nothing may compact. */
  public static Map<String, String> in(FileSystem disk, Path directory) throws IOException {
    ManifestReader.Content manifest =
        ManifestReader.read(disk, directory.resolve(FileNames.MANIFEST));
    RemovedData removed = new RemovedData(manifest.state().state());
    List<String> former = new ArrayList<>(disk.list(directory));
    former.removeIf(name -> FileNames.tableId(name).isEmpty());
    for (RunMeta run : manifest.state().runs()) {
      for (TableMeta table : run.tables()) {
        String name = FileNames.table(table.fileId());
        former.remove(name);
        Path path = directory.resolve(name);
        try (TableReader reader =
                TableReader.open(
                    disk.open(path, FileSystem.Mode.READ),
                    path,
                    manifest.engineId(),
                    table.fileId(),
                    table,
                    new BlockCache(0));
            GroupSource groups = new TableRun(List.of(reader)).groups(false)) {
          removed.read(name, table, groups);
        }
      }
    }
    former.forEach(name -> removed.found.put(name, "not in the manifest"));
    return removed.found;
  }

  private void read(String name, TableMeta table, GroupSource groups) throws IOException {
    for (boolean more = groups.seek(null); more; more = groups.next()) {
      String key = InternalKey.toText(groups.key());
      if (!table.bounds().contains(groups.key())) {
        found.put(name, key + " is out of bounds");
        continue;
      }
      boolean isRecord = !InternalKey.isTimeline(groups.key());
      long mark =
          isRecord
              ? TimelineHead.NOTHING_TRIMMED
              : trimMarks.merge(key, groups.head().trimmedThrough(), Math::max);
      Set<Long> ids = newer.computeIfAbsent(key, _ -> new HashSet<>());
      for (RowSource rows = groups.rows(); rows.isValid(); rows.next()) {
        boolean isTombstone = RowType.type(rows.meta()) == RowType.DELETE;
        boolean isHidden = !ids.add(rows.sequenceId()) || rows.sequenceId() <= mark;
        boolean isDead =
            isRecord
                ? isTombstone || rows.timestampMillis() <= state.timeMillis()
                : !isTombstone && rows.timestampMillis() < state.expireBeforeMillis();
        if (isHidden || isDead) {
          found.put(
              name, key + ", id " + rows.sequenceId() + (isHidden ? " is hidden" : " is dead"));
        }
      }
    }
  }
}
