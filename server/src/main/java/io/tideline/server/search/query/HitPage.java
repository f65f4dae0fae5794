package io.tideline.server.search.query;

import io.tideline.proto.internal.v1.PartitionHit;
import io.tideline.proto.internal.v1.PartitionResult;
import io.tideline.proto.internal.v1.SortValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Joins the hits of partitions into one page, in whatever order they answer. It never holds more
 * than a page.
 *
 * <p>Threading: confined.
 */
public final class HitPage {

  private final HitOrder order;
  private final int limit;
  private final long bytesMax;
  private final List<PartitionHit> hits = new ArrayList<>();

  /** There are hits after these sort values that are not known here. Empty while there are none. */
  private List<SortValue> horizon = List.of();

  private long total;

  HitPage(HitOrder order, int limit, long bytesMax) {
    this.order = order;
    this.limit = limit;
    this.bytesMax = bytesMax;
  }

  public void add(PartitionResult result) {
    total += result.getTotal();
    if (result.getHitsCount() == 0) {
      return;
    }
    hits.addAll(result.getHitsList());
    hits.sort(Comparator.comparing(PartitionHit::getSortList, order));
    if (result.getMore()) {
      endAt(result.getHitsList().getLast().getSortList());
    }
    int kept = 0;
    for (long bytes = 0; kept < Math.min(limit, hits.size()); kept++) {
      PartitionHit hit = hits.get(kept);
      bytes += hit.getSerializedSize();
      if (isBeyond(hit.getSortList()) || (kept > 0 && bytes > bytesMax)) {
        break;
      }
    }
    if (kept < hits.size()) {
      hits.subList(kept, hits.size()).clear();
      endAt(hits.getLast().getSortList());
    }
  }

  private void endAt(List<SortValue> last) {
    if (!isBeyond(last)) {
      horizon = last;
    }
  }

  private boolean isBeyond(List<SortValue> values) {
    return !horizon.isEmpty() && order.compare(values, horizon) > 0;
  }

  /**
   * The sort values of the last hit if there are more; else empty. Further partitions need not
   * return what comes after it.
   */
  public List<SortValue> horizon() {
    return horizon;
  }

  /** In their order. */
  public List<PartitionHit> hits() {
    return hits;
  }

  public long total() {
    return total;
  }
}
