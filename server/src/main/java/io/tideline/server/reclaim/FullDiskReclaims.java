package io.tideline.server.reclaim;

import io.tideline.lsm.ReclaimScope;
import io.tideline.manager.CatalogImage;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Timeout;
import io.tideline.server.replica.PartitionReplica;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Reclaims removed data at once where a disk is at its reserve. No write comes there that would
 * start a flush or a compaction, and the next round may be days away.
 *
 * <p>Threading: confined to one thread.
 */
final class FullDiskReclaims {

  /** Large writes are refused this far above the reserve already. */
  private static final long MARGIN_BYTES = 16L << 20;

  /** Between two starts, so that a series of removals shares its rewrites. */
  private static final long PAUSE_SECONDS = 5;

  /**
   * @param throughIndexes by partition
   */
  private record Started(ReclaimJob job, Map<Long, Long> throughIndexes) {}

  private final Reclaimer reclaimer;
  private final NodeFiles node;
  private final MonotonicClock monotonic;

  /** The last job of each store, by its id. */
  private final Map<Long, Started> started = new HashMap<>();

  private Timeout pause;

  FullDiskReclaims(Reclaimer reclaimer, NodeFiles node, MonotonicClock monotonic) {
    this.reclaimer = reclaimer;
    this.node = node;
    this.monotonic = monotonic;
    this.pause = monotonic.after(0, TimeUnit.SECONDS);
  }

  /** Called every second or so. */
  void poll() {
    if (!pause.isExpired()) {
      return;
    }
    CatalogImage image = node.image();
    started.keySet().removeIf(storeId -> image.find(storeId).isEmpty());
    Map<Long, Map<Long, Long>> removals = new HashMap<>();
    for (PartitionReplica replica : node.partitions().replicas()) {
      long index = replica.lastRemovalIndex();
      if (index > 0 && replica.roomBytes() < MARGIN_BYTES) {
        long id = replica.partitionId();
        image
            .storeOf(id)
            .ifPresent(
                store ->
                    removals.computeIfAbsent(store.storeId(), _ -> new HashMap<>()).put(id, index));
      }
    }
    removals.forEach(this::startIfDue);
  }

  /** A job that is stuck gives way, since the newer removals may make room for it. */
  private void startIfDue(long storeId, Map<Long, Long> throughIndexes) {
    Started last = started.get(storeId);
    if (last != null) {
      boolean isCovered =
          last.throughIndexes.equals(throughIndexes) && !last.job.isCompletedExceptionally();
      if (isCovered || (!last.job.isDone() && last.job.progress().waitsFor().isEmpty())) {
        return;
      }
      last.job.cancel(false);
    }
    ReclaimJob job = reclaimer.reclaimStore(storeId, throughIndexes, ReclaimScope.ALL);
    started.put(storeId, new Started(job, throughIndexes));
    pause = monotonic.after(PAUSE_SECONDS, TimeUnit.SECONDS);
  }
}
