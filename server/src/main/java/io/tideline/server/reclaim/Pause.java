package io.tideline.server.reclaim;

import java.util.concurrent.TimeUnit;

/** Pauses that double up to a limit, between looks at something that may take long. Confined. */
final class Pause {

  private final long millisMax;
  private long millis;

  Pause(long firstMillis, long millisMax) {
    this.millis = firstMillis;
    this.millisMax = millisMax;
  }

  /** For a condition that is cheap to ask for, and often true within milliseconds. */
  static Pause polling() {
    return new Pause(2, 500);
  }

  void take() throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep(millis);
    millis = Math.min(2 * millis, millisMax);
  }
}
