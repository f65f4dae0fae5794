package io.tideline.server.pacing;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.server.clock.ManualScheduler;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class DeliveryIntervalsTest {
  private final ManualScheduler clock = new ManualScheduler();
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final DeliveryIntervals intervals = new DeliveryIntervals(2, timer, Runnable::run, clock);

  @AfterEach
  void stop() {
    timer.shutdownNow();
  }

  @Test
  void partitionsThatPassedAtDifferentTimesOpenTogether() {
    DeliveryIntervals.Gate early = intervals.newGate(() -> {});
    DeliveryIntervals.Gate late = intervals.newGate(() -> {});
    early.pass();
    clock.advance(DeliveryIntervals.MILLIS_MIN - 1);
    assertThat(late.isOpen()).isTrue();
    late.pass();
    assertThat(List.of(early, late)).noneMatch(DeliveryIntervals.Gate::isOpen);

    clock.advance(1);

    assertThat(List.of(early, late)).allMatch(DeliveryIntervals.Gate::isOpen);
  }

  @Test
  void theLengthFollowsThePartitionsThatAreLed() {
    List<DeliveryIntervals.Gate> gates = new ArrayList<>();
    Map<Integer, Long> lengths = new HashMap<>();
    while (gates.size() < 100) {
      gates.add(intervals.newGate(() -> {}));
      gates.getLast().pass();
      lengths.put(gates.size(), intervals.lengthMillis());
    }
    assertThat(lengths).containsAllEntriesOf(Map.of(1, 20L, 8, 20L, 16, 40L, 80, 200L, 100, 200L));

    gates.forEach(DeliveryIntervals.Gate::retire);

    assertThat(intervals.lengthMillis()).isEqualTo(20);
  }
}
