package io.tideline.server.search.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.apache.lucene.index.FilterMergePolicy;
import org.apache.lucene.index.MergePolicy;
import org.apache.lucene.index.MergeTrigger;
import org.apache.lucene.index.SegmentCommitInfo;
import org.apache.lucene.index.SegmentInfos;
import org.apache.lucene.index.TieredMergePolicy;
import org.jspecify.annotations.Nullable;

/**
 * Which segments become one: tiers of similar size, as far as the disk has room. Hot and cold
 * segments have separate tiers, and {@link SmallSegments} their own rule.
 *
 * <p>Threading: safe for many threads.
 */
final class IndexMergePolicy extends FilterMergePolicy {

  /** A merge of this size takes about a minute. */
  private static final double SEGMENT_MEBIBYTES_MAX = 1_024;

  /** Segments below this are merged as if they had this size. */
  private static final double SEGMENT_MEBIBYTES_FLOOR = 1;

  /** A merged segment is on the disk twice for a moment: as its files, and as their compound. */
  private static final int DISK_BYTES_PER_BYTE = 2;

  /** Space on an HDD is cheap, and its time is not. A split deletes about half. */
  private static final double COLD_DELETED_PERCENT_MAX = 33;

  /** A merge for deleted documents may take this part of what is free, the reserve included. */
  private static final int EXPUNGING_PART = 2;

  private final LongSupplier roomBytes;
  private final LongSupplier usableBytes;
  private final Semaphore reserveMerges;
  private final LongSupplier coldRoomBytes;
  private final Runnable ended;
  private final MergePolicy coldTiers = tiers().setDeletesPctAllowed(COLD_DELETED_PERCENT_MAX);

  /** A merge that {@link Tiering} has asked for. */
  private record Order(Set<String> segments, boolean isCold) {}

  private volatile @Nullable Order order;
  private volatile boolean isRewriting;
  private volatile boolean isPaused;
  private volatile boolean wantsOneSmall;
  private volatile boolean hasWrittenCold;
  private volatile boolean expungesCold;

  /** Segments with a lower number lose their deleted documents when the writer asks. */
  private volatile long expungeBelow;

  /** Whether a merge for that has yet to end. There is one at a time, for the disk's sake. */
  private volatile boolean isExpunging;

  /** The size of a segment that the last search for such a merge had no room for; else 0. */
  private volatile long bytesWithoutRoom;

  private final AtomicLong bytesExpunging = new AtomicLong();

  /**
   * @param roomBytes what may still be written to the disk
   * @param usableBytes the same with the disk's reserve
   * @param reserveMerges permits for merges that need the reserve, shared with other indexes
   * @param coldRoomBytes what may still be written to cold storage
   * @param ended told, by any thread, when a merge that was asked for has ended
   */
  IndexMergePolicy(
      LongSupplier roomBytes,
      LongSupplier usableBytes,
      Semaphore reserveMerges,
      LongSupplier coldRoomBytes,
      Runnable ended) {
    super(tiers());
    this.ended = ended;
    this.coldRoomBytes = coldRoomBytes;
    this.roomBytes = roomBytes;
    this.usableBytes = usableBytes;
    this.reserveMerges = reserveMerges;
  }

  private static TieredMergePolicy tiers() {
    TieredMergePolicy tiers =
        new TieredMergePolicy()
            .setMaxMergedSegmentMB(SEGMENT_MEBIBYTES_MAX)
            .setFloorSegmentMB(SEGMENT_MEBIBYTES_FLOOR);
    tiers.setNoCFSRatio(1); // One map for each segment, not nine: Linux allows 65,530.
    return tiers;
  }

  @Override
  public MergePolicy.@Nullable MergeSpecification findMerges(
      MergeTrigger trigger, SegmentInfos segments, MergePolicy.MergeContext context)
      throws IOException {
    if (isPaused) {
      return null;
    }
    Order asked = order;
    order = null;
    List<SegmentCommitInfo> ordered = new ArrayList<>();
    SegmentInfos hot = new SegmentInfos(segments.getIndexCreatedVersionMajor());
    SegmentInfos cold = new SegmentInfos(segments.getIndexCreatedVersionMajor());
    Map<SegmentCommitInfo, Long> small = new LinkedHashMap<>();
    for (SegmentCommitInfo segment : segments) {
      if (asked != null && asked.segments.contains(segment.info.name)) {
        ordered.add(segment);
      } else if (Segments.isCold(segment.info)
          || segment.sizeInBytes() >= SmallSegments.BYTES_MAX) {
        (Segments.isCold(segment.info) ? cold : hot).add(segment);
      } else if (!context.getMergingSegments().contains(segment)) {
        small.put(segment, segment.sizeInBytes());
      }
    }
    MergePolicy.MergeSpecification merges = new MergePolicy.MergeSpecification();
    if (asked != null && !ordered.isEmpty()) {
      isRewriting = true;
      merges.add(
          new Merge(ordered, asked.isCold) {
            @Override
            public void mergeFinished(boolean success, boolean segmentDropped) {
              isRewriting = false;
              ended.run();
            }
          });
    }
    addFitting(in.findMerges(trigger, hot, context), false, merges);
    addFitting(
        mergeOf(
            haveManyDeletions(small.keySet(), context)
                ? List.copyOf(small.keySet())
                : SmallSegments.toMerge(small, wantsOneSmall)),
        false,
        merges);
    wantsOneSmall = false;
    if (cold.size() > 0) {
      addFitting(coldTiers.findMerges(trigger, cold, context), true, merges);
    }
    return merges.merges.isEmpty() ? null : merges;
  }

  /** More than a fifth, as Lucene's tiers allow. */
  private static boolean haveManyDeletions(
      Set<SegmentCommitInfo> segments, MergePolicy.MergeContext context) throws IOException {
    long documents = 0;
    long deleted = 0;
    for (SegmentCommitInfo segment : segments) {
      documents += segment.info.maxDoc();
      deleted += context.numDeletesToMerge(segment);
    }
    return 5 * deleted > documents;
  }

  private static MergePolicy.@Nullable MergeSpecification mergeOf(
      List<SegmentCommitInfo> segments) {
    if (segments.isEmpty()) {
      return null;
    }
    MergePolicy.MergeSpecification one = new MergePolicy.MergeSpecification();
    one.add(new MergePolicy.OneMerge(segments));
    return one;
  }

  /** Has all small segments become one, when the writer next asks. */
  void mergeSmall() {
    wantsOneSmall = true;
  }

  private void addFitting(
      MergePolicy.@Nullable MergeSpecification due,
      boolean areCold,
      MergePolicy.MergeSpecification merges)
      throws IOException {
    if (due == null) {
      return;
    }
    long room = Math.min(mergeableBytes(), areCold ? coldRoomBytes.getAsLong() : Long.MAX_VALUE);
    for (MergePolicy.OneMerge merge : due.merges) {
      long bytes = 0;
      for (SegmentCommitInfo segment : merge.segments) {
        bytes += segment.sizeInBytes();
      }
      if (bytes <= room) {
        merges.add(new Merge(merge.segments, areCold));
      }
    }
  }

  /** The largest merge that has room. Without small ones, each refresh would leave a segment. */
  long mergeableBytes() {
    return Math.max(roomBytes.getAsLong(), NodeIndexes.SMALL_MERGE_BYTES) / DISK_BYTES_PER_BYTE;
  }

  /** The largest merge that leaves so much room. */
  long mergeableBytesLeaving(long headroomBytes) {
    return (roomBytes.getAsLong() - headroomBytes) / DISK_BYTES_PER_BYTE;
  }

  /** As many as make one segment, and have room. */
  static List<SegmentCommitInfo> fitting(List<SegmentCommitInfo> segments, long roomBytes)
      throws IOException {
    List<SegmentCommitInfo> chosen = new ArrayList<>();
    long bytes = 0;
    for (SegmentCommitInfo segment : segments) {
      long together = bytes + segment.sizeInBytes();
      if (together <= roomBytes
          && (chosen.isEmpty() || together <= SEGMENT_MEBIBYTES_MAX * (1 << 20))) {
        chosen.add(segment);
        bytes = together;
      }
    }
    return chosen;
  }

  /** A merge that makes a hot or a cold segment. */
  private class Merge extends MergePolicy.OneMerge {
    private final boolean isCold;

    Merge(List<SegmentCommitInfo> segments, boolean isCold) {
      super(segments);
      this.isCold = isCold;
    }

    @Override
    public void setMergeInfo(SegmentCommitInfo merged) {
      if (isCold) {
        Segments.markCold(merged.info);
        hasWrittenCold = true;
      }
      super.setMergeInfo(merged);
    }
  }

  /** Whether a merge reads or writes a cold segment. */
  static boolean touchesCold(MergePolicy.OneMerge merge) {
    return (merge instanceof Merge own && own.isCold)
        || Segments.isCold(merge.segments.getFirst().info);
  }

  boolean hasWrittenCold() {
    return hasWrittenCold;
  }

  /** Chooses no merges until {@link #resume}. */
  void pause() {
    isPaused = true;
  }

  void resume() {
    isPaused = false;
  }

  /** During a pause: has segments that no merge has become one, when the writer next asks. */
  void rewrite(Set<String> segments, boolean isCold) {
    order = new Order(segments, isCold);
  }

  boolean isRewriting() {
    return isRewriting;
  }

  /** What a segment's name counts: segments are named in the order in which they are begun. */
  static long number(String segment) {
    return Long.parseLong(segment.substring(1), Character.MAX_RADIX);
  }

  void expungeBelow(long segment, boolean alsoCold) {
    expungesCold = alsoCold;
    expungeBelow = segment;
  }

  boolean isExpunging() {
    return isExpunging;
  }

  long bytesWithoutRoom() {
    return bytesWithoutRoom;
  }

  /** Written by the merges for deleted documents. */
  long bytesExpunging() {
    return bytesExpunging.get();
  }

  /** Only segments with deletions, and as many as make one segment and fit on the disk. */
  @Override
  public MergePolicy.@Nullable MergeSpecification findForcedDeletesMerges(
      SegmentInfos segments, MergePolicy.MergeContext context) throws IOException {
    List<SegmentCommitInfo> hot = new ArrayList<>();
    List<SegmentCommitInfo> cold = new ArrayList<>();
    for (SegmentCommitInfo segment : segments) {
      if (number(segment.info.name) < expungeBelow
          && context.numDeletedDocs(segment) > 0
          && !context.getMergingSegments().contains(segment)) {
        (Segments.isCold(segment.info) ? cold : hot).add(segment);
      }
    }
    boolean areCold = expungesCold && hot.isEmpty();
    List<SegmentCommitInfo> due = areCold ? cold : hot;
    long withReserve = usableBytes.getAsLong() / EXPUNGING_PART / DISK_BYTES_PER_BYTE;
    List<SegmentCommitInfo> chosen = fitting(due, mergeableBytes());
    boolean needsReserve = chosen.isEmpty() && !due.isEmpty();
    if (needsReserve) {
      chosen = fitting(due, withReserve);
    }
    // While another index's merge has the reserve, what is free says nothing yet.
    bytesWithoutRoom =
        needsReserve && chosen.isEmpty() && reserveMerges.availablePermits() > 0
            ? due.getFirst().sizeInBytes()
            : 0;
    if (chosen.isEmpty() || (needsReserve && !reserveMerges.tryAcquire())) {
      return null;
    }
    isExpunging = true;
    MergePolicy.MergeSpecification one = new MergePolicy.MergeSpecification();
    one.add(
        new Merge(chosen, areCold) {
          @Override
          public void mergeFinished(boolean success, boolean segmentDropped) throws IOException {
            if (needsReserve) {
              reserveMerges.release();
            }
            if (success && !segmentDropped) {
              bytesExpunging.addAndGet(getMergeInfo().sizeInBytes());
            }
            isExpunging = false;
            ended.run();
          }
        });
    return one;
  }
}
