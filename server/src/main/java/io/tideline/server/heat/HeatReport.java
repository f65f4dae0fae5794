package io.tideline.server.heat;

import io.tideline.proto.internal.v1.HeatCounts;
import io.tideline.proto.internal.v1.ReadHeatRequest;
import io.tideline.proto.internal.v1.ReadHeatResponse;
import io.tideline.proto.internal.v1.RecentTraffic;
import io.tideline.server.replica.Traffic;
import java.util.HashMap;
import java.util.Map;

/** Puts a part of a node's history into the form in which it travels. */
final class HeatReport {

  private final ReadHeatRequest request;
  private final ReadHeatResponse.Builder report = ReadHeatResponse.newBuilder();
  private final Map<Bucket, Integer> indexes = new HashMap<>();

  private HeatReport(ReadHeatRequest request) {
    this.request = request;
  }

  static ReadHeatResponse.Builder of(HeatHistory history, ReadHeatRequest request) {
    HeatReport made = new HeatReport(request);
    for (int i = 0; i < request.getSteps(); i++) {
      long start = request.getStartTimeMs() + i * request.getStepMs();
      made.addStep(history.read(start, request.getStepMs()));
    }
    made.addRecent(history.recent());
    return made.report;
  }

  private void addStep(HeatColumn column) {
    HeatCounts.Builder step = HeatCounts.newBuilder().setRecordedMs(column.recordedMillis());
    column.forEach(
        (bucket, traffic) -> {
          double count = measured(traffic);
          if (count > 0 && bucket.touches(request.getStoreId())) {
            step.addBuckets(indexOf(bucket)).addCounts((float) count);
          }
        });
    report.addSteps(step);
  }

  private void addRecent(HeatColumn column) {
    column.forEach(
        (bucket, traffic) -> {
          if (bucket.touches(request.getStoreId())) {
            Traffic rate = traffic.times(1_000.0 / column.recordedMillis());
            report.addRecent(
                RecentTraffic.newBuilder()
                    .setBucket(indexOf(bucket))
                    .setWritesPerSecond(rate.writes())
                    .setReadsPerSecond(rate.reads())
                    .setBytesPerSecond(rate.bytes()));
          }
        });
  }

  private double measured(Traffic traffic) {
    return switch (request.getMeasure()) {
      case HEAT_MEASURE_READS -> traffic.reads();
      case HEAT_MEASURE_BYTES -> traffic.bytes();
      case HEAT_MEASURE_WRITES, HEAT_MEASURE_UNSPECIFIED, UNRECOGNIZED -> traffic.writes();
    };
  }

  private int indexOf(Bucket bucket) {
    return indexes.computeIfAbsent(
        bucket, added -> report.addBuckets(added.toProto()).getBucketsCount() - 1);
  }
}
