package io.tideline.server.search.index;

import io.tideline.lsm.Engine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.lucene.index.CodecReader;
import org.apache.lucene.index.FilterMergePolicy;
import org.apache.lucene.index.MergePolicy;
import org.apache.lucene.index.MergeTrigger;
import org.apache.lucene.index.SegmentCommitInfo;
import org.apache.lucene.index.SegmentInfos;
import org.apache.lucene.index.TieredMergePolicy;
import org.jspecify.annotations.Nullable;

/**
 * Which segments become one: tiers of similar size, as far as the disk has room, and segments that
 * are mostly of trimmed rows. Each merge leaves those out.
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

  private final Engine engine;
  private final LongSupplier roomBytes;
  private final BooleanSupplier trims;

  /** Names of the segments that are to be written anew. */
  private final Set<String> thin = ConcurrentHashMap.newKeySet();

  /**
   * @param roomBytes what may still be written to the disk
   * @param trims whether any document may be of a trimmed row
   */
  IndexMergePolicy(Engine engine, LongSupplier roomBytes, BooleanSupplier trims) {
    super(tiers());
    this.engine = engine;
    this.roomBytes = roomBytes;
    this.trims = trims;
  }

  private static MergePolicy tiers() {
    TieredMergePolicy tiers =
        new TieredMergePolicy()
            .setMaxMergedSegmentMB(SEGMENT_MEBIBYTES_MAX)
            .setFloorSegmentMB(SEGMENT_MEBIBYTES_FLOOR);
    tiers.setNoCFSRatio(1); // One map for each segment, not nine: Linux allows 65,530.
    return tiers;
  }

  /** Has a segment written anew with the next merges. The tiers do not see what is trimmed. */
  void thinOut(String segment) {
    thin.add(segment);
  }

  @Override
  public MergePolicy.@Nullable MergeSpecification findMerges(
      MergeTrigger trigger, SegmentInfos segments, MergePolicy.MergeContext context)
      throws IOException {
    MergePolicy.MergeSpecification ofTiers = in.findMerges(trigger, segments, context);
    List<List<SegmentCommitInfo>> due = new ArrayList<>();
    if (ofTiers != null) {
      ofTiers.merges.forEach(merge -> due.add(merge.segments));
    }
    thin.retainAll(
        segments.asList().stream().map(segment -> segment.info.name).collect(Collectors.toSet()));
    for (SegmentCommitInfo segment : segments) {
      // The writer passes it over if it is being merged already.
      if (thin.contains(segment.info.name)) {
        due.add(List.of(segment));
      }
    }
    if (due.isEmpty()) {
      return null;
    }
    MergePolicy.MergeSpecification fitting = new MergePolicy.MergeSpecification();
    long room = roomBytes.getAsLong();
    for (List<SegmentCommitInfo> merged : due) {
      long bytes = 0;
      for (SegmentCommitInfo segment : merged) {
        bytes += DISK_BYTES_PER_BYTE * segment.sizeInBytes();
      }
      // Small ones always: without them each refresh would leave a segment for good.
      if (bytes <= Math.max(room, NodeIndexes.SMALL_MERGE_BYTES)) {
        fitting.add(leavingOutTrimmed(merged));
      }
    }
    return fitting.merges.isEmpty() ? null : fitting;
  }

  private MergePolicy.OneMerge leavingOutTrimmed(List<SegmentCommitInfo> segments) {
    return new MergePolicy.OneMerge(segments) {
      @Override
      public CodecReader wrapForMerge(CodecReader segment) throws IOException {
        return trims.getAsBoolean() ? TrimmedRows.without(segment, engine, this) : segment;
      }
    };
  }
}
