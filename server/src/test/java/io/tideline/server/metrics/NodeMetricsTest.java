package io.tideline.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class NodeMetricsTest {

  @Test
  void aCounterGoesOnAfterGarbageWasCollected() {
    AtomicLong events = new AtomicLong();
    try (NodeMetrics metrics = new NodeMetrics()) {
      metrics.counter("events", "Events", events::get);
      System.gc();
      events.set(7);

      assertThat(metrics.scrape()).contains("events_total 7.0");
    }
  }
}
