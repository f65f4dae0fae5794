package io.tideline.lsm;

import io.tideline.lsm.row.GroupSource;
import io.tideline.lsm.row.InternalKey;
import io.tideline.lsm.row.KeyRanges;
import io.tideline.lsm.table.TableMeta;
import io.tideline.lsm.table.TableRun;
import io.tideline.lsm.version.Run;
import io.tideline.lsm.version.Table;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * What the erasures of a batch do to runs: each table that has an erased key gets a hole in its
 * bounds, and one that has no other key is dropped. No row is written. Tables without such a key
 * stay whole, so nobody has to rewrite them.
 */
final class Excision {
  /** Ascending and disjoint. */
  private final List<KeyRanges.Range> erased = new ArrayList<>();

  Excision(WriteBatch batch) {
    List<byte[]> prefixes =
        IntStream.range(0, batch.erasures())
            .mapToObj(batch::key)
            .sorted(Arrays::compareUnsigned)
            .toList();
    for (int space = 0; space <= InternalKey.TIMELINES; space++) {
      for (byte[] prefix : prefixes) {
        byte[] low = InternalKey.of(space, prefix);
        // Else an earlier prefix is a prefix of this one.
        if (erased.isEmpty() || Arrays.compareUnsigned(erased.getLast().high(), low) <= 0) {
          erased.add(new KeyRanges.Range(low, endOf(low)));
        }
      }
    }
  }

  /** The first key after all that begin with an internal key, whose space is never 0xff. */
  private static byte[] endOf(byte[] prefix) {
    int last = prefix.length - 1;
    while (prefix[last] == (byte) 0xff) {
      last--;
    }
    byte[] end = Arrays.copyOf(prefix, last + 1);
    end[last]++;
    return end;
  }

  /** What becomes of those runs that have an erased key. */
  List<VersionSet.Change> changes(List<Run> runs) throws IOException {
    List<VersionSet.Change> changes = new ArrayList<>();
    for (Run run : runs) {
      List<Table> gone = new ArrayList<>();
      List<Table> come = new ArrayList<>();
      for (Table table : run.tables()) {
        List<KeyRanges.Range> holes = holesOf(table);
        if (!holes.isEmpty()) {
          gone.add(table);
          TableMeta rest = SplitJob.through(KeyRanges.allBut(holes), table);
          if (rest != null) {
            come.add(table.as(rest));
          }
        }
      }
      if (!gone.isEmpty()) {
        changes.add(new VersionSet.Change(run.generation(), gone, come));
      }
    }
    return changes;
  }

  /** The erased ranges in which a table has a key that counts. */
  private List<KeyRanges.Range> holesOf(Table table) throws IOException {
    TableMeta meta = table.meta();
    byte[] min = meta.properties().minKey();
    byte[] max = meta.properties().maxKey();
    TableRun alone = new TableRun(List.of(table.reader()), List.of(meta.bounds()));
    List<KeyRanges.Range> holes = new ArrayList<>();
    // The table has no key from the last range that was looked into up to this one.
    byte[] next = min;
    for (KeyRanges.Range range : erased) {
      if (Arrays.compareUnsigned(range.low(), max) > 0) {
        break;
      }
      if (Arrays.compareUnsigned(next, range.high()) < 0) {
        try (GroupSource groups = alone.groups(true)) {
          if (!groups.seek(range.low())) {
            break;
          }
          next = groups.key();
        } catch (CorruptionException _) {
          // A hole does no harm where nothing is, and whoever rewrites the table meets the damage.
          next = range.low();
        }
        if (Arrays.compareUnsigned(next, range.high()) < 0) {
          holes.add(range);
        }
      }
    }
    return holes;
  }
}
