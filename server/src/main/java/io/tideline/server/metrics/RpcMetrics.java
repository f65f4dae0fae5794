package io.tideline.server.metrics;

import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;

/**
 * Counts and times of calls by method and status code.
 *
 * <p>Threading: safe for many threads.
 */
public final class RpcMetrics {

  /**
   * Upper bounds, from a read in memory to an election or two. Buckets, because quantiles cannot be
   * added up over nodes; few, because each is a series for every method and status code.
   */
  private static final Duration[] BUCKETS =
      LongStream.of(1, 2, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 10_000)
          .mapToObj(Duration::ofMillis)
          .toArray(Duration[]::new);

  private final MeterRegistry registry;

  /** By method, then by status code. */
  private final Map<String, Map<String, Timer>> timers = new ConcurrentHashMap<>();

  private final DistributionSummary requestBytes;
  private final DistributionSummary replyBytes;

  public RpcMetrics(MeterRegistry registry) {
    this.registry = registry;
    this.requestBytes =
        DistributionSummary.builder("tideline.rpc.request.size")
            .description("Size of requests")
            .baseUnit("bytes")
            .register(registry);
    this.replyBytes =
        DistributionSummary.builder("tideline.rpc.reply.size")
            .description("Size of replies")
            .baseUnit("bytes")
            .register(registry);
  }

  /** A running call. */
  public final class Call {
    private final String method;
    private final long startNanos = nanos();

    private Call(String method) {
      this.method = method;
    }

    /**
     * Ends the call.
     *
     * @param code gRPC status code by name
     */
    public void finish(String code, long receivedBytes, long sentBytes) {
      timers
          .computeIfAbsent(method, m -> new ConcurrentHashMap<>())
          .computeIfAbsent(code, c -> newTimer(method, c))
          .record(nanos() - startNanos, java.util.concurrent.TimeUnit.NANOSECONDS);
      requestBytes.record(receivedBytes);
      replyBytes.record(sentBytes);
    }
  }

  /**
   * Begins a call.
   *
   * @param method for example "TimelineService/Append"
   */
  public Call start(String method) {
    return new Call(method);
  }

  private long nanos() {
    return registry.config().clock().monotonicTime();
  }

  private Timer newTimer(String method, String code) {
    return Timer.builder("tideline.rpc.duration")
        .description("Calls by method and status code, from arrival to the answer")
        .tag("method", method)
        .tag("code", code)
        .serviceLevelObjectives(BUCKETS)
        .register(registry);
  }
}
