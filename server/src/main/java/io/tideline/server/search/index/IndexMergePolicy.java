package io.tideline.server.search.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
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
 * Which segments become one: tiers of similar size, as far as the disk has room.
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

  private final LongSupplier roomBytes;
  private final Runnable expunged;

  /** Segments with a lower number lose their deleted documents when the writer asks. */
  private volatile long expungeBelow;

  /** Whether a merge for that has yet to end. There is one at a time, for the disk's sake. */
  private volatile boolean isExpunging;

  private final AtomicLong bytesExpunging = new AtomicLong();

  /**
   * @param roomBytes what may still be written to the disk
   * @param expunged told, by any thread, when a merge for deleted documents has ended
   */
  IndexMergePolicy(LongSupplier roomBytes, Runnable expunged) {
    super(tiers());
    this.expunged = expunged;
    this.roomBytes = roomBytes;
  }

  private static MergePolicy tiers() {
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
    MergePolicy.MergeSpecification due = in.findMerges(trigger, segments, context);
    if (due == null) {
      return null;
    }
    MergePolicy.MergeSpecification fitting = new MergePolicy.MergeSpecification();
    long room = roomBytes.getAsLong();
    for (MergePolicy.OneMerge merge : due.merges) {
      long bytes = 0;
      for (SegmentCommitInfo segment : merge.segments) {
        bytes += DISK_BYTES_PER_BYTE * segment.sizeInBytes();
      }
      // Small ones always: without them each refresh would leave a segment for good.
      if (bytes <= Math.max(room, NodeIndexes.SMALL_MERGE_BYTES)) {
        fitting.add(merge);
      }
    }
    return fitting.merges.isEmpty() ? null : fitting;
  }

  /** What a segment's name counts: segments are named in the order in which they are begun. */
  static long number(String segment) {
    return Long.parseLong(segment.substring(1), Character.MAX_RADIX);
  }

  void expungeBelow(long segment) {
    expungeBelow = segment;
  }

  boolean isExpunging() {
    return isExpunging;
  }

  /** Written by the merges for deleted documents. */
  long bytesExpunging() {
    return bytesExpunging.get();
  }

  /** Only segments with deletions, and as many as make one segment and fit on the disk. */
  @Override
  public MergePolicy.@Nullable MergeSpecification findForcedDeletesMerges(
      SegmentInfos segments, MergePolicy.MergeContext context) throws IOException {
    long room = Math.max(roomBytes.getAsLong(), NodeIndexes.SMALL_MERGE_BYTES);
    List<SegmentCommitInfo> chosen = new ArrayList<>();
    long bytes = 0;
    for (SegmentCommitInfo segment : segments) {
      long together = bytes + segment.sizeInBytes();
      if (number(segment.info.name) < expungeBelow
          && context.numDeletedDocs(segment) > 0
          && !context.getMergingSegments().contains(segment)
          && DISK_BYTES_PER_BYTE * together <= room
          && (chosen.isEmpty() || together <= SEGMENT_MEBIBYTES_MAX * (1 << 20))) {
        chosen.add(segment);
        bytes = together;
      }
    }
    if (chosen.isEmpty()) {
      return null;
    }
    isExpunging = true;
    MergePolicy.MergeSpecification one = new MergePolicy.MergeSpecification();
    one.add(
        new MergePolicy.OneMerge(chosen) {
          @Override
          public void mergeFinished(boolean success, boolean segmentDropped) throws IOException {
            if (success && !segmentDropped) {
              bytesExpunging.addAndGet(getMergeInfo().sizeInBytes());
            }
            isExpunging = false;
            expunged.run();
          }
        });
    return one;
  }
}
