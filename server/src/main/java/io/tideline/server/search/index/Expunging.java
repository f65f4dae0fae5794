package io.tideline.server.search.index;

import io.tideline.lsm.Reclaimed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.lucene.index.IndexFileNames;
import org.apache.lucene.index.SegmentCommitInfo;
import org.apache.lucene.index.SegmentInfos;
import org.apache.lucene.store.Directory;
import org.apache.lucene.util.IOUtils;
import org.jspecify.annotations.Nullable;

/**
 * Takes the deleted documents of an index off the disk, for those who wait for that.
 *
 * <p>It begins with a commit. Segments that are named after it have no document that was deleted
 * before. Older segments are merged if they have deletions. It ends when a commit has no such
 * segment, and the files of those that were merged are gone.
 *
 * <p>Threading: confined to the turns of its {@link PartitionIndex}.
 */
final class Expunging {

  /**
   * @param alsoCold whether cold segments are rewritten too
   */
  record Request(boolean alsoCold, CompletableFuture<Reclaimed> done) {}

  private final IndexHome home;
  private final List<Request> next = new ArrayList<>();
  private final List<Request> present = new ArrayList<>();

  /** Which index the fields below are of; null before the first commit. */
  private @Nullable OpenIndex begun;

  private long firstNewSegment;
  private long bytesBefore;
  private long mergedBefore;

  Expunging(IndexHome home) {
    this.home = home;
  }

  /** Adds requests whose changes the next {@link #advance} finds indexed. */
  void add(List<Request> requests) {
    next.addAll(requests);
  }

  boolean isWanted() {
    return !next.isEmpty() || !present.isEmpty();
  }

  /** Goes on as far as it can without waiting. */
  void advance(OpenIndex index, long expireBeforeMillis) throws IOException {
    while (isWanted()) {
      if (present.isEmpty() || begun != index) {
        begin(index, expireBeforeMillis);
      }
      if (index.mergeDeletions(firstNewSegment, alsoCold())) {
        return;
      }
      if (index.bytesWithoutRoom() > 0) {
        // Whoever waits holds up the rewrites of other partitions, which may make the room.
        fail(
            new IOException(
                "its disk is too full to rewrite an index segment of %d bytes; free space on it"
                    .formatted(index.bytesWithoutRoom())));
        return;
      }
      if (!commitsClean(index)) {
        return;
      }
      IOUtils.fsync(index.directory(), true);
      long bytes = Objects.requireNonNull(home.stored()).bytes();
      Reclaimed reclaimed =
          new Reclaimed(Math.max(0, bytesBefore - bytes), index.bytesExpunging() - mergedBefore);
      present.forEach(waiter -> waiter.done.complete(reclaimed));
      present.clear();
      begun = null;
    }
  }

  private boolean alsoCold() {
    return present.stream().anyMatch(Request::alsoCold);
  }

  private void begin(OpenIndex index, long expireBeforeMillis) throws IOException {
    present.addAll(next);
    next.clear();
    begun = index;
    bytesBefore = Objects.requireNonNull(home.stored()).bytes();
    mergedBefore = index.bytesExpunging();
    if (index.oldestMillis() < expireBeforeMillis) {
      index.expire(expireBeforeMillis);
    }
    home.commit(index);
    firstNewSegment = lastCommit(index).counter;
  }

  /** Commits, and tells whether no file has a document that was deleted at the beginning. */
  private boolean commitsClean(OpenIndex index) throws IOException {
    if (index.hasUncommitted()) {
      home.commit(index);
    }
    Set<String> kept = new HashSet<>();
    for (SegmentCommitInfo segment : lastCommit(index)) {
      if (!segment.hasDeletions() || (!alsoCold() && Segments.isCold(segment.info))) {
        kept.add(segment.info.name);
      }
    }
    if (hasOldFiles(index, kept)) {
      index.releaseReader(); // Searches under way keep theirs for a moment.
    }
    return !hasOldFiles(index, kept);
  }

  private boolean hasOldFiles(OpenIndex index, Set<String> keptSegments) throws IOException {
    return IndexFiles.names(index.directory()).stream()
        .filter(name -> IndexFileNames.CODEC_FILE_PATTERN.matcher(name).matches())
        .map(IndexFileNames::parseSegmentName)
        .anyMatch(
            segment ->
                IndexMergePolicy.number(segment) < firstNewSegment
                    && !keptSegments.contains(segment));
  }

  private static SegmentInfos lastCommit(OpenIndex index) throws IOException {
    try (Directory files = IndexFiles.open(index.directory())) {
      return SegmentInfos.readLatestCommit(files);
    }
  }

  /** Tells all who wait that the index has no files. */
  void nothingStored() {
    takeAll().forEach(waiter -> waiter.done.complete(Reclaimed.NOTHING));
  }

  void fail(Throwable cause) {
    takeAll().forEach(waiter -> waiter.done.completeExceptionally(cause));
  }

  private List<Request> takeAll() {
    List<Request> all = new ArrayList<>(present);
    all.addAll(next);
    present.clear();
    next.clear();
    begun = null;
    return all;
  }
}
