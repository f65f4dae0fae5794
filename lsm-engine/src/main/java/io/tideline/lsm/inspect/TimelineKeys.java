package io.tideline.lsm.inspect;

import io.tideline.lsm.cache.BlockCache;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.lsm.row.GroupSource;
import io.tideline.lsm.row.InternalKey;
import io.tideline.lsm.table.TableReader;
import io.tideline.lsm.table.TableRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The keys of the timelines in some tables, ascending, each once. It needs no manifest, so it does
 * not know the bounds of virtual tables and gives all of their keys.
 *
 * <p>Threading: confined.
 */
public final class TimelineKeys implements AutoCloseable {

  /** For filters and indexes; blocks do not enter the cache. */
  private static final long CACHE_BYTES = 64 << 20;

  private record Position(byte[] internalKey, GroupSource groups) {}

  private final byte[] prefix;
  private final BlockCache cache = new BlockCache(CACHE_BYTES);
  private final List<TableReader> tables = new ArrayList<>();
  private final List<GroupSource> sources = new ArrayList<>();
  private final PriorityQueue<Position> positions =
      new PriorityQueue<>(Comparator.comparing(Position::internalKey, Arrays::compareUnsigned));

  /**
   * @param prefix of the keys that are wanted; may be empty
   */
  public TimelineKeys(byte[] prefix) {
    this.prefix = InternalKey.of(InternalKey.TIMELINES, prefix);
  }

  /**
   * Adds a table, before the first key is taken, and takes over its file.
   *
   * @param path for error messages
   * @param engineId of the engine that wrote the table
   * @param fileId that it had there
   */
  public void add(StorageFile file, Path path, UUID engineId, long fileId) throws IOException {
    TableReader table = TableReader.open(file, path, engineId, fileId, null, cache);
    tables.add(table);
    GroupSource groups = new TableRun(List.of(table)).groups(false);
    sources.add(groups);
    if (groups.seek(prefix)) {
      offer(groups);
    }
  }

  /** Returns null after the last key. */
  public byte @Nullable [] next() throws IOException {
    if (positions.isEmpty()) {
      return null;
    }
    byte[] key = positions.element().internalKey();
    while (!positions.isEmpty() && Arrays.equals(positions.element().internalKey(), key)) {
      GroupSource groups = positions.remove().groups();
      if (groups.next()) {
        offer(groups);
      }
    }
    return InternalKey.userKey(key);
  }

  private void offer(GroupSource groups) {
    byte[] key = groups.key();
    if (key.length >= prefix.length
        && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length)) {
      positions.add(new Position(key, groups));
    }
  }

  @Override
  public void close() throws IOException {
    try (cache) {
      sources.forEach(GroupSource::close);
      for (TableReader table : tables) {
        table.close();
      }
    }
  }
}
