package io.tideline.client;

import java.util.concurrent.TimeUnit;

/**
 * Paces the new connections by which a client leaves a node behind a load balancer. Thread-safe.
 */
final class Reconnects {

  /** An election is over by then, and calls that fail together reconnect once. */
  static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final ClientClock clock;
  private long lastNanoTime;

  Reconnects(ClientClock clock) {
    this.clock = clock;
    this.lastNanoTime = clock.nanoTime() - PAUSE_NANOS;
  }

  /** If so, the next one is not for a while. */
  synchronized boolean isDue() {
    long now = clock.nanoTime();
    boolean isDue = now - lastNanoTime >= PAUSE_NANOS;
    lastNanoTime = isDue ? now : lastNanoTime;
    return isDue;
  }
}
