package io.tideline.server.replica;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.grpc.Context;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandFormat;
import io.tideline.server.command.format.ByteKey;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.pacing.ApplyShares;
import io.tideline.server.pacing.ApplyWork;
import io.tideline.server.pacing.TurnQueue;
import io.tideline.server.slowlog.CallWatch;
import io.tideline.server.slowlog.Phase;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Paces the writes of a partition whose {@linkplain ApplyWork apply may take long}, by the time
 * that such writes have really taken. Reads and other writes wait for apply, so these get only
 * {@linkplain ApplyShares a share} of it.
 *
 * <p>The simple case: a costly write turns out cheap, nothing is charged, and the next one starts
 * at once. If one takes 50 ms and the share is a fifth, it costs 250 ms of a token bucket. While
 * that is empty, costly writes wait, and their timelines take turns. One that finds no turn is
 * refused, and clients send it again. All other writes pass them, also those of the same timeline.
 *
 * <p>This happens on the leader, before admission and the log. So results do not depend on it,
 * followers are relieved as much, and what waits takes none of the memory for log entries.
 *
 * <p>Threading: safe for many threads. No lock is held while a write starts or is answered. A
 * thread of its own runs for as long as writes wait.
 */
final class CostlyWrites {

  /** What each command of an entry may take without a charge; ordinary ones take a fraction. */
  static final long FREE_NANOS = 50_000;

  /** After an entry with such a charge, costly writes go one at a time. */
  private static final long SLOW_NANOS = MILLISECONDS.toNanos(10);

  /** The estimates of the writes in flight together: as much as the filters of one step. */
  private static final long IN_FLIGHT_BYTES_MAX = 4 << 20;

  /** The size of the bucket: an occasional slow write, or a pause of the JVM, delays nobody. */
  private static final long BURST_NANOS = MILLISECONDS.toNanos(1_000);

  /** Below {@link #WAIT_MILLIS_MAX}, so that a write which waits alone is never refused. */
  private static final long PAUSE_NANOS_MAX = MILLISECONDS.toNanos(4_000);

  /** A call mostly has ten seconds. */
  static final long WAIT_MILLIS_MAX = 5_000;

  /** Forwarded writes share a connection of a thousand calls with those that must not wait. */
  static final int WAITING_MAX = 256;

  /** Waiting writes hold the memory of their calls. Two of the largest fit. */
  private static final long WAITING_BYTES_MAX = 32 << 20;

  private static final long RETRY_AFTER_MILLIS = 500;

  private record Write(
      Command command,
      ApplyWork work,
      long dueMillis,
      Supplier<CompletableFuture<WriteOutcome<List<CommandResult>>>> start,
      Context call,
      CallWatch watch,
      CompletableFuture<WriteOutcome<List<CommandResult>>> outcome) {
    /** The command, and the values of its result with a copy. */
    int callBytes() {
      return Math.toIntExact(CommandFormat.encodedBound(command) + 2 * work.roomBytes());
    }
  }

  private final long partitionId;
  private final ApplyShares shares;
  private final Scheduler scheduler;

  // Guarded by this.
  private final TurnQueue<ByteKey, Write> waiting = new TurnQueue<>(Write::callBytes);
  private final Set<Command> inFlight = Collections.newSetFromMap(new IdentityHashMap<>());
  private long inFlightBytes;
  private boolean wasSlow;

  /** When all that was charged has been earned. The bucket is empty until then. */
  private long earnedNanos;

  /** Wakes the thread that hands out turns; null while none runs. */
  private @Nullable CountDownLatch news;

  CostlyWrites(long partitionId, ApplyShares shares, Scheduler scheduler) {
    this.partitionId = partitionId;
    this.shares = shares;
    this.scheduler = scheduler;
    this.earnedNanos = scheduler.nanos() - BURST_NANOS;
  }

  /**
   * Starts a client's write now, on this thread, or in its turn.
   *
   * <p>The present context must be that of its call, or it could start after its caller has gone
   * on.
   *
   * @param first of its commands; a step or an update has no other
   */
  CompletableFuture<WriteOutcome<List<CommandResult>>> inTurn(
      Command first,
      CallWatch watch,
      Supplier<CompletableFuture<WriteOutcome<List<CommandResult>>>> start) {
    ApplyWork work = ApplyWork.of(first);
    if (!work.isCostly() || shares.isUnlimited() || !(first instanceof Command.OfTimeline<?> one)) {
      return start.get();
    }
    long dueMillis = scheduler.millis() + WAIT_MILLIS_MAX;
    Write write =
        new Write(
            first, work, dueMillis, start, Context.current(), watch, new CompletableFuture<>());
    watch.begin(Phase.QUEUE);
    List<Write> displaced = new ArrayList<>();
    boolean startsNow;
    synchronized (this) {
      startsNow = waiting.isEmpty() && takeTurn(write);
      if (!startsNow) {
        waiting.add(new ByteKey(one.timeline()), write);
        while (isQueueFull()) {
          displaced.add(waiting.removeFromLongest());
        }
        if (news == null) {
          news = new CountDownLatch(1);
          Thread.ofVirtual().name("costly-writes").start(this::handOutTurns);
        }
      }
    }
    if (startsNow) {
      start(write);
    }
    displaced.forEach(this::refuse);
    return write.outcome();
  }

  /** Writes that turn out cheap only queue for the log, so any number may. With the lock held. */
  private boolean isQueueFull() {
    return (wasSlow || earnedNanos > scheduler.nanos())
        && (waiting.count() > WAITING_MAX || waiting.bytes() > WAITING_BYTES_MAX);
  }

  /** Charges the time of a log entry that has costly writes. Called before they are answered. */
  synchronized void applied(List<Command> entry, long nanos) {
    if (inFlight.isEmpty() || entry.stream().noneMatch(inFlight::contains)) {
      return;
    }
    long charge = nanos - FREE_NANOS * entry.size();
    wasSlow = charge >= SLOW_NANOS;
    if (wasSlow) {
      shares.noteSlow(partitionId);
    }
    if (charge > 0) {
      long now = scheduler.nanos();
      long from = Math.max(earnedNanos, now - BURST_NANOS);
      earnedNanos = Math.min(from + shares.nanosToEarn(charge), now + PAUSE_NANOS_MAX);
    }
  }

  /** Called with the lock held. If it returns true, the caller must {@link #start} the write. */
  private boolean takeTurn(Write write) {
    boolean fits =
        inFlight.isEmpty()
            || (!wasSlow && inFlightBytes + write.work().bytes() <= IN_FLIGHT_BYTES_MAX);
    if (!fits || earnedNanos > scheduler.nanos()) {
      return false;
    }
    inFlight.add(write.command());
    inFlightBytes += write.work().bytes();
    return true;
  }

  private void start(Write write) {
    write.watch().end(Phase.QUEUE);
    CompletableFuture<WriteOutcome<List<CommandResult>>> started;
    try {
      started = write.start().get();
    } catch (RuntimeException defect) {
      started = CompletableFuture.failedFuture(defect);
    }
    var _ =
        started.whenComplete(
            (outcome, defect) -> {
              ended(write);
              if (defect == null) {
                write.outcome().complete(outcome);
              } else {
                write.outcome().completeExceptionally(defect);
              }
            });
  }

  private synchronized void ended(Write write) {
    inFlight.remove(write.command());
    inFlightBytes -= write.work().bytes();
    if (news != null) {
      news.countDown();
    }
  }

  /** Ends when nothing waits, so within {@link #WAIT_MILLIS_MAX} of the last write. */
  private void handOutTurns() {
    boolean goesOn = true;
    while (goesOn) {
      List<Write> started = new ArrayList<>();
      List<Write> refused;
      CountDownLatch woken = new CountDownLatch(1);
      long wakeMillis;
      synchronized (this) {
        // A caller who has given up may have gone on with writes that this one would undo.
        refused = waiting.removeIf(write -> write.call().isCancelled());
        while (!waiting.isEmpty() && takeTurn(waiting.next())) {
          started.add(waiting.removeNext());
        }
        long now = scheduler.millis();
        refused.addAll(waiting.removeIf(write -> write.dueMillis() <= now));
        wakeMillis = waiting.oldest().mapToLong(Write::dueMillis).min().orElse(now);
        // A pause that has ended just now must not be slept through.
        if (inFlight.isEmpty() || earnedNanos > scheduler.nanos()) {
          wakeMillis = Math.min(wakeMillis, Math.ceilDiv(earnedNanos, MILLISECONDS.toNanos(1)));
        }
        goesOn = !waiting.isEmpty();
        news = goesOn ? woken : null;
      }
      started.forEach(this::start);
      refused.forEach(this::refuse);
      try {
        var _ = scheduler.await(woken, Math.max(0, wakeMillis - scheduler.millis()));
      } catch (InterruptedException e) {
        throw new AssertionError("nobody knows this thread, but it was interrupted", e);
      }
    }
  }

  private void refuse(Write write) {
    write.watch().end(Phase.QUEUE);
    String detail =
        ("writes with wide guards, JSON paths or large values may take %d%% of the time of partition"
                + " %d (partition.costly_writes_percent), and too many wait; nothing was written:"
                + " retry, send fewer, or use fewer conditions and smaller values")
            .formatted(shares.percent(), partitionId);
    write
        .outcome()
        .complete(
            new WriteOutcome.Refused<>(
                Refusal.of(Refusal.Reason.COSTLY_WRITES, detail, RETRY_AFTER_MILLIS)));
  }
}
