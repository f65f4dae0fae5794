package io.tideline.server.heat;

import java.time.Duration;

/** How finely the past is kept, and for how long. The finest is first. */
public enum Resolution {
  SECONDS(Duration.ofSeconds(5), Duration.ofMinutes(10)),
  MINUTES(Duration.ofMinutes(1), Duration.ofDays(1)),
  HOURS(Duration.ofHours(1), Duration.ofDays(14));

  /** Of a map. */
  public static final int STEPS_MAX = 120;

  private final Duration step;
  private final Duration kept;

  Resolution(Duration step, Duration kept) {
    this.step = step;
    this.kept = kept;
  }

  public long stepMillis() {
    return step.toMillis();
  }

  public long keptMillis() {
    return kept.toMillis();
  }

  /** The shortest step with which a map can show a span. */
  public static long stepFor(long spanMillis) {
    Resolution finest =
        spanMillis <= SECONDS.keptMillis()
            ? SECONDS
            : spanMillis <= MINUTES.keptMillis() ? MINUTES : HOURS;
    return Math.ceilDiv(spanMillis, STEPS_MAX * finest.stepMillis()) * finest.stepMillis();
  }

  /** The coarsest that a step can be made of. */
  static Resolution of(long stepMillis) {
    return stepMillis >= HOURS.stepMillis()
        ? HOURS
        : stepMillis >= MINUTES.stepMillis() ? MINUTES : SECONDS;
  }
}
