package io.tideline.lsm;

import io.tideline.lsm.file.FileNames;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.manifest.Manifest;
import io.tideline.lsm.manifest.ManifestReader;
import io.tideline.lsm.manifest.ManifestState;
import io.tideline.lsm.manifest.RunMeta;
import io.tideline.lsm.row.KeyRanges;
import io.tideline.lsm.table.TableMeta;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * Makes an engine that is not open see only some timelines. It rewrites the manifest and reads no
 * table, so the tables need not be there yet.
 */
public final class Narrowing {

  private Narrowing() {}

  /**
   * Tables that the manifest no longer names are deleted when the engine is opened.
   *
   * @param ranges do not overlap; records count as in {@link Engine#split}
   * @param wholeTables record tables that stay whole
   */
  public static void narrow(
      FileSystem fileSystem, Path directory, List<KeyRange> ranges, Set<Integer> wholeTables)
      throws IOException {
    PartRanges.checkTables(wholeTables);
    KeyRanges keys = keysOf(ranges, wholeTables);
    ManifestReader.Content content =
        ManifestReader.read(fileSystem, directory.resolve(FileNames.MANIFEST));
    ManifestState whole = content.state();
    List<RunMeta> runs = new ArrayList<>();
    for (RunMeta run : whole.runs()) {
      List<TableMeta> tables = new ArrayList<>();
      for (TableMeta table : run.tables()) {
        KeyRanges bounds = table.bounds().intersect(keys);
        if (bounds != null
            && bounds.overlaps(table.properties().minKey(), table.properties().maxKey())) {
          tables.add(table.as(table.fileId(), bounds, table.liveBytes()));
        }
      }
      if (!tables.isEmpty()) {
        runs.add(new RunMeta(run.generation(), tables));
      }
    }
    ManifestState narrow =
        new ManifestState(whole.state(), whole.nextFileId(), whole.nextGeneration(), runs);
    Manifest.create(fileSystem, directory, content.engineId(), narrow).close();
  }

  private static KeyRanges keysOf(List<KeyRange> ranges, Set<Integer> wholeTables) {
    List<KeyRanges.Range> all = new ArrayList<>();
    ranges.forEach(range -> all.addAll(PartRanges.of(range, wholeTables).list()));
    all.sort(Comparator.comparing(KeyRanges.Range::low, Arrays::compareUnsigned));
    List<KeyRanges.Range> joined = new ArrayList<>();
    for (KeyRanges.Range next : all) {
      if (joined.isEmpty() || Arrays.compareUnsigned(joined.getLast().high(), next.low()) < 0) {
        joined.add(next);
      } else {
        KeyRanges.Range last = joined.removeLast();
        joined.add(new KeyRanges.Range(last.low(), KeyRanges.larger(last.high(), next.high())));
      }
    }
    return KeyRanges.union(joined);
  }
}
