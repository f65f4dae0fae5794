package io.tideline.server.service.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MockClock;
import io.micrometer.core.instrument.simple.SimpleConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tideline.proto.v1.ErrorCount;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.NodeResources;
import io.tideline.proto.v1.TrafficStep;
import io.tideline.server.access.MethodRule;
import io.tideline.server.access.PublicMethods;
import io.tideline.server.metrics.RpcMetrics;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TrafficHistoryTest {

  private static final String APPEND = "TimelineService/Append";

  private final MockClock stopwatch = new MockClock();
  private final RpcMetrics metrics =
      new RpcMetrics(new SimpleMeterRegistry(SimpleConfig.DEFAULT, stopwatch));
  private long nowMillis = 1_003_000;
  private long entries;
  private final TrafficHistory history =
      new TrafficHistory(
          () -> Instant.ofEpochMilli(nowMillis),
          PublicMethods.all().stream().map(MethodRule::of).toList(),
          metrics::totals,
          () -> entries,
          () -> NodeResources.newBuilder().setCpuMs(nowMillis / 2).build());

  @Test
  void aStepHasOnlyItsOwnCallsByKindAndDuration() {
    call(APPEND, "OK", 1);
    entries = 5;
    pass(10_000);
    call(APPEND, "OK", 2);
    call("MetaService/PutMeta", "UNAVAILABLE", 3);
    call("SearchService/SearchMessages", "INVALID_ARGUMENT", 11_000);
    entries = 7;
    pass(10_000);

    TrafficStep step = history.steps().getLast();
    assertThat(step.getStartMs()).isEqualTo(1_010_000);
    assertThat(step.getWrites().getBucketsList()).containsExactly(0L, 1L, 1L);
    assertThat(step.getReads().getBucketsList()).hasSize(13).endsWith(0L, 1L);
    assertThat(step.getEntriesWritten()).isEqualTo(2);
    assertThat(step.getServerErrors()).isEqualTo(1);
    assertThat(step.getClientErrors()).isEqualTo(1);
  }

  @Test
  void forwardedCallsStreamsAndMonitoringDoNotCount() {
    call(APPEND, "OK", 2);
    RpcMetrics.Call forwarded = metrics.start(APPEND, true);
    stopwatch.add(Duration.ofMillis(5));
    forwarded.finish("OK", 0, 0);
    call("TimelineService/Tail", "CANCELLED", 11_000);
    call("AdminService/GetHealth", "OK", 1);
    call("SearchService/DescribeIndexes", "OK", 1);
    pass(10_000);

    TrafficStep step = history.steps().getLast();
    assertThat(step.getWrites().getBucketsList()).containsExactly(0L, 1L);
    assertThat(step.getReads().getBucketsList()).isEmpty();
    assertThat(step.getClientErrors()).isZero();
  }

  @Test
  void aPauseLeavesAGapAndAClockThatFallsRepeatsNoStep() {
    pass(10_000);
    call(APPEND, "OK", 1);
    pass(30_000);
    pass(10_000);
    assertThat(history.steps())
        .extracting(TrafficStep::getStartMs)
        .containsExactly(1_000_000L, 1_040_000L);
    assertThat(history.steps().getLast().getWrites().getBucketsList()).isEmpty();

    pass(-10_000);
    pass(10_000);
    assertThat(history.steps()).hasSize(2);
  }

  @Test
  void aStepHasItsOwnProcessorTimeAndErrorsByReason() {
    fail(ErrorReason.ERROR_REASON_TOO_LARGE, false);
    fail(ErrorReason.ERROR_REASON_INVALID_NAME, false);
    pass(10_000);
    fail(ErrorReason.ERROR_REASON_TOO_LARGE, false);
    fail(ErrorReason.ERROR_REASON_TOO_LARGE, true);
    pass(10_000);

    assertThat(history.steps().getLast().getResources().getCpuMs()).isEqualTo(5_000);
    List<TrafficStep> merged =
        TrafficCalls.merge(Map.of("a", history.steps(), "b", history.steps()), nowMillis);
    assertThat(merged.getFirst().getErrorsList()).hasSize(2);
    assertThat(merged.getLast().getErrorsList())
        .containsExactly(
            ErrorCount.newBuilder()
                .setReason(ErrorReason.ERROR_REASON_TOO_LARGE)
                .setCalls(2)
                .build());
  }

  @Test
  void anHourIsKept() {
    for (int i = 0; i < 400; i++) {
      pass(10_000);
    }

    assertThat(history.steps()).hasSize(360);
  }

  @Test
  void aMergedStepNamesTheNodesThatLackItAndTheNewestWaitsForAll() {
    entries = 1;
    pass(10_000);
    entries = 3;
    pass(10_000);
    Map<String, List<TrafficStep>> told =
        Map.of("old", history.steps(), "new", List.of(history.steps().getLast()));

    List<TrafficStep> merged = TrafficCalls.merge(told, 1_022_000);

    assertThat(merged).extracting(TrafficStep::getEntriesWritten).containsExactly(1L, 4L);
    assertThat(merged.getFirst().getMissingNodeIdsList()).containsExactly("new");
    assertThat(merged.getLast().getMissingNodeIdsList()).isEmpty();
    assertThat(TrafficCalls.merge(told, 1_021_000)).hasSize(1);
  }

  private void call(String method, String code, long millis) {
    RpcMetrics.Call call = metrics.start(method);
    stopwatch.add(Duration.ofMillis(millis));
    call.finish(code, 0, 0);
  }

  private void fail(ErrorReason reason, boolean isForwarded) {
    RpcMetrics.Call call = metrics.start(APPEND, isForwarded);
    call.fail(reason);
    call.finish("INVALID_ARGUMENT", 0, 0);
  }

  private void pass(long millis) {
    nowMillis += millis;
    history.look();
  }
}
