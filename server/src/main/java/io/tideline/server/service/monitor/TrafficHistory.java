package io.tideline.server.service.monitor;

import static java.util.stream.Collectors.toUnmodifiableMap;

import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.NodeResources;
import io.tideline.proto.v1.TrafficStep;
import io.tideline.server.access.MethodRule;
import io.tideline.server.metrics.CallTotals;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * A node's traffic and resources of the last hour, in memory. Steps begin at multiples of their
 * length, so those of several nodes can be added.
 *
 * <p>Threading: safe for many threads.
 */
public final class TrafficHistory {

  static final int STEP_MILLIS = 10_000;

  /** A step is closed at most this long after its end. */
  static final long LOOK_MILLIS = 1_000;

  static final long KEPT_MILLIS = TimeUnit.HOURS.toMillis(1);

  private final InstantSource clock;
  private final Supplier<List<CallTotals>> calls;
  private final Map<String, Need> counted;
  private final LongSupplier entriesWritten;
  private final Supplier<NodeResources> resources;
  private final Deque<TrafficStep> steps = new ArrayDeque<>();

  /** Of the step that is open. */
  private long startMillis;

  private TrafficStep totalsAtStart = TrafficStep.getDefaultInstance();
  private long cpuMillisAtStart;

  /**
   * @param methods that the node serves
   */
  public TrafficHistory(
      InstantSource clock,
      List<MethodRule> methods,
      Supplier<List<CallTotals>> calls,
      LongSupplier entriesWritten,
      Supplier<NodeResources> resources) {
    this.clock = clock;
    this.calls = calls;
    this.counted =
        methods.stream()
            .filter(MethodRule::countsAsTraffic)
            .collect(toUnmodifiableMap(MethodRule::name, MethodRule::need));
    this.entriesWritten = entriesWritten;
    this.resources = resources;
    this.cpuMillisAtStart = resources.get().getCpuMs();
    this.startMillis = startOfStep();
  }

  /** Records until the timer is shut down. */
  public TrafficHistory recordBy(ScheduledExecutorService timer) {
    var _ = timer.scheduleAtFixedRate(this::look, LOOK_MILLIS, LOOK_MILLIS, TimeUnit.MILLISECONDS);
    return this;
  }

  synchronized void look() {
    long now = startOfStep();
    if (now == startMillis) {
      return;
    }
    // A total that is read while calls end can be a few too high, and then seems to fall.
    TrafficStep totals =
        TrafficTotals.combine(
            TrafficTotals.of(calls.get(), counted, entriesWritten.getAsLong()),
            totalsAtStart,
            Math::max);
    NodeResources used = resources.get();
    // After a pause or a jump of the clock, it is unknown when these calls ended.
    if (now == startMillis + STEP_MILLIS) {
      TrafficStep counts = TrafficTotals.combine(totals, totalsAtStart, Math::subtractExact);
      steps.add(
          counts.toBuilder()
              .setStartMs(startMillis)
              .setResources(used.toBuilder().setCpuMs(used.getCpuMs() - cpuMillisAtStart))
              .build());
    }
    steps.removeIf(step -> step.getStartMs() >= now || step.getStartMs() < now - KEPT_MILLIS);
    startMillis = now;
    totalsAtStart = totals;
    cpuMillisAtStart = used.getCpuMs();
  }

  /** The closed ones, oldest first. */
  synchronized List<TrafficStep> steps() {
    return List.copyOf(steps);
  }

  long nowMillis() {
    return clock.millis();
  }

  private long startOfStep() {
    return Math.floorDiv(clock.millis(), STEP_MILLIS) * STEP_MILLIS;
  }
}
