package io.tideline.server.backup.replay;

import io.tideline.proto.internal.v1.ArchivedEntry;
import io.tideline.proto.internal.v1.LogChunk;
import io.tideline.server.backup.repository.ChunkInfo;
import io.tideline.server.backup.repository.ReadAhead;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.storage.TargetException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads a stretch of one partition's log from its chunks, each entry once. It reads ahead, because
 * a quiet partition has a chunk for every few entries.
 *
 * <p>Threading: confined.
 */
final class LogReader implements AutoCloseable {
  private final Repository repository;
  private final long partitionId;
  private final long endIndex;
  private final ReadAhead<ChunkInfo, LogChunk> chunks;
  private Iterator<ArchivedEntry> entries = Collections.emptyIterator();

  /** Every entry up to this one was returned, or is in {@link #entries}. */
  private long loadedIndex;

  /**
   * Reads the entries in {@code (afterIndex, endIndex]}.
   *
   * @param sinceMillis when the backup began that the log continues
   */
  LogReader(
      Repository repository, long partitionId, long afterIndex, long endIndex, long sinceMillis)
      throws IOException {
    this.repository = repository;
    this.partitionId = partitionId;
    this.loadedIndex = afterIndex;
    this.endIndex = endIndex;
    List<ChunkInfo> all = afterIndex < endIndex ? repository.log().chunks(partitionId) : List.of();
    // A partition that was put back to an earlier state has used some indexes twice. The entries
    // that continue a backup are the first ones since it began.
    Comparator<ChunkInfo> preference =
        Comparator.comparing((ChunkInfo chunk) -> chunk.lastTimeMillis() < sinceMillis)
            .thenComparingLong(chunk -> Math.abs(chunk.firstTimeMillis() - sinceMillis));
    this.chunks =
        new ReadAhead<>(
            chain(all, afterIndex, endIndex, preference),
            ChunkInfo::storedBytes,
            repository.log()::get);
  }

  /** The next entry that has commands; null at the end. */
  @Nullable ArchivedEntry next() throws IOException {
    while (!entries.hasNext()) {
      if (loadedIndex >= endIndex) {
        return null;
      }
      long after = loadedIndex;
      if (!chunks.hasNext()) {
        throw new TargetException(
            TargetException.Kind.MISSING,
            repository.location()
                + (" lacks entry " + (after + 1) + " of the log of partition " + partitionId)
                + "; `tideline backup verify` shows what is affected");
      }
      LogChunk chunk = chunks.next();
      entries =
          chunk.getEntriesList().stream()
              .filter(entry -> entry.getIndex() > after && entry.getIndex() <= endIndex)
              .iterator();
      loadedIndex = chunk.getLastIndex();
    }
    return entries.next();
  }

  @Override
  public void close() {
    chunks.close();
  }

  /**
   * The chunks to read, up to the end or the first hole.
   *
   * @param all by first index
   */
  private static List<ChunkInfo> chain(
      List<ChunkInfo> all, long afterIndex, long endIndex, Comparator<ChunkInfo> preference) {
    List<ChunkInfo> chain = new ArrayList<>();
    List<ChunkInfo> candidates = new ArrayList<>();
    int next = 0;
    for (long reached = afterIndex; reached < endIndex; reached = chain.getLast().lastIndex()) {
      long index = reached + 1;
      while (next < all.size() && all.get(next).firstIndex() <= index) {
        candidates.add(all.get(next++));
      }
      candidates.removeIf(chunk -> chunk.lastIndex() < index);
      if (candidates.isEmpty()) {
        break;
      }
      chain.add(Collections.min(candidates, preference));
    }
    return chain;
  }
}
