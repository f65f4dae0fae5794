package io.tideline.server.pacing;

import io.tideline.server.clock.MonotonicClock;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Divides a node's time into intervals. In each, a partition starts at most one log entry for
 * deliveries that may wait. The first leaves at once, and later ones at the end of the interval.
 *
 * <p>An entry costs the same syncs and messages however few deliveries it has. No source can merge
 * those of other nodes, but the inbox's leader can. All partitions share the intervals, so their
 * entries also share wake-ups, writes to sockets and syncs.
 *
 * <p>The length follows the number of partitions alone, never the load of the machine.
 *
 * <p>Threading: safe for many threads. No lock is held while calling back.
 */
public final class DeliveryIntervals {
  static final long MILLIS_MIN = 20;
  static final long MILLIS_MAX = 200;

  /** With more, the intervals grow. So a node starts at most 200 entries a second for each. */
  private static final int PARTITIONS_PER_PROCESSOR = 4;

  private final int processors;
  private final ScheduledExecutorService timer;
  private final Executor threads;
  private final MonotonicClock monotonic;

  // Guarded by this.
  private final Set<Gate> gates = new HashSet<>();
  private final Set<Gate> waiting = new LinkedHashSet<>();
  private long number;
  private long endMillis = Long.MIN_VALUE;
  private boolean isTimerSet;

  public DeliveryIntervals(
      int processors, ScheduledExecutorService timer, Executor threads, MonotonicClock monotonic) {
    this.processors = processors;
    this.timer = timer;
    this.threads = threads;
    this.monotonic = monotonic;
  }

  /**
   * @param opened told on another thread when a gate that was asked in vain has opened
   */
  public Gate newGate(Runnable opened) {
    return new Gate(opened);
  }

  /** One partition's part. */
  public final class Gate {
    private final Runnable opened;

    /** The interval in which it has last proposed deliveries; 0 for none. */
    private long used;

    private Gate(Runnable opened) {
      this.opened = opened;
    }

    /** Whether deliveries may start an entry now. If not, it tells when they may. */
    public boolean isOpen() {
      synchronized (DeliveryIntervals.this) {
        if (used != present()) {
          return true;
        }
        waiting.add(this);
        setTimer();
        return false;
      }
    }

    /** An entry with deliveries leaves. */
    public void pass() {
      synchronized (DeliveryIntervals.this) {
        gates.add(this);
        waiting.remove(this);
        used = present();
      }
    }

    /** Lets one further entry pass in this interval. */
    public void open() {
      synchronized (DeliveryIntervals.this) {
        used = 0;
      }
    }

    /** The node no longer leads the partition, which counts again once it has passed. */
    public void retire() {
      synchronized (DeliveryIntervals.this) {
        gates.remove(this);
        waiting.remove(this);
        used = 0;
      }
    }
  }

  /** The number of the present interval. After a quiet time, one begins now. */
  private long present() {
    long now = monotonic.millis();
    if (now >= endMillis) {
      number++;
      endMillis = now + lengthMillis();
    }
    return number;
  }

  synchronized long lengthMillis() {
    return Math.clamp(
        MILLIS_MIN * gates.size() / ((long) PARTITIONS_PER_PROCESSOR * processors),
        MILLIS_MIN,
        MILLIS_MAX);
  }

  private void setTimer() {
    if (!isTimerSet) {
      isTimerSet = true;
      var _ = timer.schedule(this::release, endMillis - monotonic.millis(), TimeUnit.MILLISECONDS);
    }
  }

  private void release() {
    List<Gate> released;
    synchronized (this) {
      isTimerSet = false;
      released = List.copyOf(waiting);
      waiting.clear();
    }
    if (!released.isEmpty()) {
      threads.execute(() -> released.forEach(gate -> gate.opened.run()));
    }
  }
}
