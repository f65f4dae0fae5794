package io.tideline.server.search.index;

import java.io.IOException;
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

  /**
   * @param roomBytes what may still be written to the disk
   */
  IndexMergePolicy(LongSupplier roomBytes) {
    super(tiers());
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
}
