package io.tideline.spring;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.tideline.client.TidelineClientBuilder;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The timer {@code tideline.client.requests}, by method and status. A binder, so that the client
 * does not have the registry made before it is configured. Thread-safe.
 */
final class RequestMetrics implements MeterBinder, TidelineClientCustomizer {

  private final List<MeterRegistry> registries = new CopyOnWriteArrayList<>();

  @Override
  public void bindTo(MeterRegistry registry) {
    registries.add(registry);
  }

  @Override
  public void customize(TidelineClientBuilder builder) {
    builder.requestListener(this::record);
  }

  private void record(String method, String status, Duration duration) {
    for (MeterRegistry registry : registries) {
      Timer.builder("tideline.client.requests")
          .description("Requests to Tideline; each attempt of a call is one")
          .tags("method", method, "status", status)
          .register(registry)
          .record(duration);
    }
  }
}
