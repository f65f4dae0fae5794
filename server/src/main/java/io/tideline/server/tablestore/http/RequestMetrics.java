package io.tideline.server.tablestore.http;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.tideline.server.metrics.RpcMetrics;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Counts and times of requests. No label is a caller's text.
 *
 * <p>Threading: safe for many threads.
 */
final class RequestMetrics {

  static final String NO_ACTION = "none";
  static final String OK = "OK";

  private record Series(String action, String code) {}

  private final MeterRegistry registry;
  private final Map<Series, Timer> timers = new ConcurrentHashMap<>();

  RequestMetrics(MeterRegistry registry) {
    this.registry = registry;
  }

  void record(String action, String code, long nanos) {
    timers
        .computeIfAbsent(new Series(action, code), this::newTimer)
        .record(nanos, TimeUnit.NANOSECONDS);
  }

  private Timer newTimer(Series series) {
    return Timer.builder("tideline.tablestore.duration")
        .description("Requests to the Tablestore port by action and error code")
        .tag("action", series.action())
        .tag("code", series.code())
        .serviceLevelObjectives(
            RpcMetrics.BUCKET_MILLIS.stream().map(Duration::ofMillis).toArray(Duration[]::new))
        .register(registry);
  }
}
