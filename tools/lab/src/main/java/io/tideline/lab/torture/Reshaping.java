package io.tideline.lab.torture;

import io.tideline.client.Identifier;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Splits, merges and moves partitions one after the other, whatever else happens, until as many
 * were done as asked for.
 *
 * <p>Lifetime: begins with the constructor; {@link #stop} or {@link #close} ends it.
 */
final class Reshaping implements AutoCloseable {

  enum Change {
    SPLIT,
    MERGE,
    MOVE
  }

  /** Pause after one that was refused: two wait for each other, or a node is away. */
  private static final long REFUSED_MILLIS = 300;

  /** Whatever the faults, something can be changed within this time. */
  private static final long IDLE_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);

  private final PartitionChanges changes;
  private final Function<Random, Identifier> anyTimeline;
  private final int wanted;
  private final boolean canMove;
  private final Random random;
  private final LongSupplier nanoClock;
  private final Thread thread;

  /** Guarded by this. */
  private final Map<Change, Integer> done = new EnumMap<>(Change.class);

  /** When. Guarded by this. */
  private long lastDone;

  private volatile boolean closed;

  /**
   * @param anyTimeline draws a timeline at which a partition is split
   * @param wanted how many changes are to be done
   * @param canMove whether there are nodes without a copy
   */
  Reshaping(
      PartitionChanges changes,
      Function<Random, Identifier> anyTimeline,
      int wanted,
      boolean canMove,
      long seed,
      LongSupplier nanoClock) {
    this.changes = changes;
    this.anyTimeline = anyTimeline;
    this.wanted = wanted;
    this.canMove = canMove;
    this.random = new Random(seed);
    this.nanoClock = nanoClock;
    this.lastDone = nanoClock.getAsLong();
    this.thread = Thread.ofVirtual().name("reshaping").start(this::run);
  }

  private void run() {
    List<Change> possible = new ArrayList<>(List.of(Change.values()));
    if (!canMove) {
      possible.remove(Change.MOVE);
    }
    try {
      while (!closed && goesOn()) {
        Change change = possible.get(random.nextInt(possible.size()));
        if (carryOut(change)) {
          synchronized (this) {
            done.merge(change, 1, Integer::sum);
            lastDone = nanoClock.getAsLong();
          }
        } else {
          Thread.sleep(REFUSED_MILLIS);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean carryOut(Change change) throws InterruptedException {
    return switch (change) {
      case SPLIT -> changes.split(anyTimeline.apply(random));
      case MERGE -> changes.merge(random.nextInt());
      case MOVE -> changes.move(random.nextInt());
    };
  }

  /** How many of each were done. */
  synchronized Map<Change, Integer> done() {
    return Map.copyOf(done);
  }

  /** Whether more is to be done, and something was done in the last minutes. */
  synchronized boolean goesOn() {
    return fractionDone() < 1 && nanoClock.getAsLong() - lastDone < IDLE_NANOS_MAX;
  }

  /** Of the changes that are wanted, 0 to 1; 1 if none is. */
  synchronized double fractionDone() {
    int doneInAll = done.values().stream().mapToInt(Integer::intValue).sum();
    return doneInAll >= wanted ? 1 : (double) doneInAll / wanted;
  }

  /** Waits for the change under way. */
  void stop() throws InterruptedException {
    closed = true;
    thread.join();
  }

  @Override
  public void close() {
    try {
      stop();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
