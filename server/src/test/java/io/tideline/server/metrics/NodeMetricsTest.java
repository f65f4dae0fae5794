package io.tideline.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class NodeMetricsTest {

  @Test
  void aCounterGoesOnAfterAGarbageCollection() {
    AtomicLong events = new AtomicLong();
    try (NodeMetrics metrics = new NodeMetrics()) {
      metrics.counter("tideline.events", "Events", events::get);
      System.gc();
      events.set(3);

      assertThat(metrics.scrape().lines()).contains("tideline_events_total 3.0");
    }
  }
}
