package io.tideline.server.heat;

import io.tideline.manager.CatalogImage;
import io.tideline.proto.internal.v1.HeatCounts;
import io.tideline.proto.internal.v1.ReadHeatRequest;
import io.tideline.proto.internal.v1.ReadHeatResponse;
import io.tideline.proto.v1.GetHeatMapResponse;
import io.tideline.proto.v1.HeatRow;
import io.tideline.proto.v1.HeatStep;
import io.tideline.proto.v1.HotRange;
import io.tideline.server.heat.PartitionOrder.Slice;
import io.tideline.server.identifier.IdentifierCodec;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * Lays the records of all nodes over today's partitions. What was recorded for a range that several
 * partitions share today is divided evenly among them.
 */
public final class HeatMap {

  /** Nodes look once a second, each at its own moment. */
  private static final long JITTER_MILLIS = 2_500;

  private interface CountVisitor {
    void visit(int step, Slice partitions, double count);
  }

  private final PartitionOrder order;
  private final ReadHeatRequest request;
  private final List<ReadHeatResponse> nodes;
  private final Slice shown;

  /** For each node, the partitions of each of its buckets. */
  private final List<List<Slice>> slices;

  private HeatMap(CatalogImage image, ReadHeatRequest request, List<ReadHeatResponse> nodes) {
    this.order = new PartitionOrder(image);
    this.request = request;
    this.nodes = nodes;
    this.shown = order.ofStore(request.getStoreId());
    this.slices =
        nodes.stream().map(node -> node.getBucketsList().stream().map(order::of).toList()).toList();
  }

  /**
   * @param nodes their answers to the request
   * @param loadMax as {@link HeatRecorder#loadMax}
   */
  public static GetHeatMapResponse.Builder of(
      CatalogImage image,
      ReadHeatRequest request,
      List<ReadHeatResponse> nodes,
      int rowsMax,
      long loadMax) {
    return new HeatMap(image, request, nodes).make(rowsMax, loadMax);
  }

  private GetHeatMapResponse.Builder make(int rowsMax, long loadMax) {
    Map<Integer, HotRange> hot = new HotRanges(order, nodes, loadMax).within(shown);
    GetHeatMapResponse.Builder map = GetHeatMapResponse.newBuilder().addAllHotRanges(hot.values());
    if (request.getSteps() == 0) {
      return map;
    }
    map.setStartTimeMs(request.getStartTimeMs()).setStepMs(request.getStepMs());
    long[] recordedMillis = new long[request.getSteps()];
    for (int step = 0; step < recordedMillis.length; step++) {
      int at = step;
      long[] each = nodes.stream().mapToLong(node -> node.getSteps(at).getRecordedMs()).toArray();
      long longest = Arrays.stream(each).max().orElse(0);
      long enough = Math.max(1, longest - longest / 20 - JITTER_MILLIS);
      recordedMillis[step] = longest;
      map.addSteps(
          HeatStep.newBuilder()
              .setRecordedNodes((int) Arrays.stream(each).filter(one -> one >= enough).count()));
    }
    double[] totals = totals();
    addRows(
        map,
        RowLayout.borders(order, shown, totals, hot.keySet(), rowsMax),
        totals,
        recordedMillis);
    return map;
  }

  /** Of each partition, over all steps. */
  private double[] totals() {
    // First the differences between neighbours, so that a wide bucket costs no more than another.
    double[] totals = new double[order.ofStore(0).size() + 1];
    forEachCount(
        (step, partitions, count) -> {
          totals[partitions.from()] += count / partitions.size();
          totals[partitions.to()] -= count / partitions.size();
        });
    for (int i = 1; i < totals.length; i++) {
      totals[i] += totals[i - 1];
    }
    return totals;
  }

  private void addRows(
      GetHeatMapResponse.Builder map, int[] borders, double[] totals, long[] recordedMillis) {
    int rows = borders.length - 1;
    double[][] counts = new double[rows][recordedMillis.length];
    int[] apportionedSteps = new int[rows];
    forEachCount(
        (step, partitions, count) -> {
          int found = Arrays.binarySearch(borders, Math.max(partitions.from(), shown.from()));
          for (int row = found >= 0 ? found : -found - 2;
              row < rows && borders[row] < partitions.to();
              row++) {
            int inRow = partitions.within(new Slice(borders[row], borders[row + 1])).size();
            counts[row][step] += count * inRow / partitions.size();
            if (inRow < partitions.size()) {
              apportionedSteps[row] = Math.max(apportionedSteps[row], step + 1);
            }
          }
        });
    for (int row = 0; row < rows; row++) {
      HeatRow.Builder built = row(new Slice(borders[row], borders[row + 1]), totals);
      if (Arrays.stream(counts[row]).anyMatch(count -> count > 0)) {
        for (int step = 0; step < recordedMillis.length; step++) {
          built.addValues((float) (1_000 * counts[row][step] / Math.max(1, recordedMillis[step])));
        }
      }
      map.addRows(built.setApportionedSteps(apportionedSteps[row]));
    }
  }

  private HeatRow.Builder row(Slice partitions, double[] totals) {
    int busiest = partitions.from();
    for (int i = busiest; i < partitions.to(); i++) {
      busiest = totals[i] > totals[busiest] ? i : busiest;
    }
    HeatRow.Builder row =
        HeatRow.newBuilder()
            .setStore(order.storeName(partitions.from()))
            .setPartitionCount(partitions.size())
            .setPartitionId(order.get(busiest).partitionId());
    IdentifierCodec.border(order.get(partitions.from()).start()).ifPresent(row::setStart);
    String lastStore = order.storeName(partitions.to() - 1);
    return lastStore.equals(row.getStore()) ? row : row.setLastStore(lastStore);
  }

  private void forEachCount(CountVisitor visitor) {
    for (int node = 0; node < nodes.size(); node++) {
      for (int step = 0; step < request.getSteps(); step++) {
        HeatCounts counts = nodes.get(node).getSteps(step);
        for (int i = 0; i < counts.getBucketsCount(); i++) {
          Slice partitions = slices.get(node).get(counts.getBuckets(i));
          if (partitions.size() > 0) {
            visitor.visit(step, partitions, counts.getCounts(i));
          }
        }
      }
    }
  }
}
