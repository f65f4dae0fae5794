package io.tideline.server.backup.replay;

import io.tideline.proto.internal.v1.ArchivedEntry;
import io.tideline.server.backup.repository.ChunkInfo;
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
 * Reads a stretch of one partition's log from its chunks, each entry once. One chunk is in memory
 * at a time.
 *
 * <p>Threading: confined.
 */
final class LogReader {
  private final Repository repository;
  private final long partitionId;
  private final long endIndex;
  private final Comparator<ChunkInfo> preference;

  /** By first index. */
  private final List<ChunkInfo> chunks;

  /** Those before {@link #nextChunk} that may have entries still to be read. */
  private final List<ChunkInfo> reached = new ArrayList<>();

  private int nextChunk;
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
    this.chunks = afterIndex < endIndex ? repository.log().chunks(partitionId) : List.of();
    // A partition that was put back to an earlier state has used some indexes twice. The entries
    // that continue a backup are the first ones since it began.
    this.preference =
        Comparator.comparing((ChunkInfo chunk) -> chunk.lastTimeMillis() < sinceMillis)
            .thenComparingLong(chunk -> Math.abs(chunk.firstTimeMillis() - sinceMillis));
  }

  /** The next entry that has commands; null at the end. */
  @Nullable ArchivedEntry next() throws IOException {
    while (!entries.hasNext()) {
      if (loadedIndex >= endIndex) {
        return null;
      }
      long after = loadedIndex;
      ChunkInfo chunk = chunkWith(after + 1);
      entries =
          repository.log().get(chunk).getEntriesList().stream()
              .filter(entry -> entry.getIndex() > after && entry.getIndex() <= endIndex)
              .iterator();
      loadedIndex = chunk.lastIndex();
    }
    return entries.next();
  }

  private ChunkInfo chunkWith(long index) throws TargetException {
    while (nextChunk < chunks.size() && chunks.get(nextChunk).firstIndex() <= index) {
      reached.add(chunks.get(nextChunk++));
    }
    reached.removeIf(chunk -> chunk.lastIndex() < index);
    if (reached.isEmpty()) {
      throw new TargetException(
          TargetException.Kind.MISSING,
          repository.location()
              + (" lacks entry " + index + " of the log of partition " + partitionId)
              + "; `tideline backup verify` shows what is affected");
    }
    return Collections.min(reached, preference);
  }
}
