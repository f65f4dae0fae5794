package io.tideline.lab.bench.messenger;

import io.tideline.lab.bench.peers.Callers;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import org.HdrHistogram.Histogram;

/**
 * The devices that hold a tail. Each must get its user's messages once and in order, and their
 * arrivals are timed. Thread-safe.
 */
final class Tails {
  private static final int EVERY = 3;

  /** They are all in the client's heap. */
  private static final int COUNT_MAX = 10_000;

  private static final Duration WAIT_MAX = Duration.ofMinutes(1);

  private record Copy(int user, int conversation, long id) {}

  private final Ledger ledger;
  private final LongSupplier nanoClock;

  /** By user, what closes the tail. */
  private final Map<Integer, Runnable> open = new ConcurrentHashMap<>();

  /** A message may arrive before its send is answered. */
  private final Map<Copy, CompletableFuture<Long>> arrivedNanos = new ConcurrentHashMap<>();

  private final Map<Copy, Long> sentNanos = new ConcurrentHashMap<>();
  private final CompletableFuture<Long> failure = new CompletableFuture<>();

  Tails(Ledger ledger, LongSupplier nanoClock) {
    this.ledger = ledger;
    this.nanoClock = nanoClock;
  }

  /** For a third of the users, evenly spread. No send may be under way. */
  void open(Backend backend, Callers callers) throws InterruptedException {
    int users = ledger.people().users();
    int every = Math.max(EVERY, Math.ceilDiv(users, COUNT_MAX));
    callers.forEach(
        Math.ceilDiv(users, every),
        i -> open.put(i * every, backend.tail(i * every, follower(i * every))));
  }

  private Backend.Follower follower(int user) {
    long[] lastIds = ledger.lastIds(user);
    return new Backend.Follower() {
      @Override
      public void arrived(Line line) {
        long nanos = nanoClock.getAsLong();
        long expected = ++lastIds[ledger.witness(user, line)];
        if (line.id() != expected) {
          throw new WrongAnswerException(
              "the tail of user %d got %s instead of id %d", user, line, expected);
        }
        arrival(new Copy(user, line.conversation(), line.id())).complete(nanos);
      }

      @Override
      public void failed(RuntimeException cause) {
        failure.completeExceptionally(cause);
      }
    };
  }

  /** Every member's tail must get it, also the sender's. */
  void expect(Line line, long startNanos) {
    for (int member : ledger.people().members(line.conversation())) {
      if (open.containsKey(member)) {
        sentNanos.put(new Copy(member, line.conversation(), line.id()), startNanos);
      }
    }
  }

  private CompletableFuture<Long> arrival(Copy copy) {
    return arrivedNanos.computeIfAbsent(copy, _ -> new CompletableFuture<>());
  }

  /** Waits for all that is expected, and records its times. No send may be under way. */
  void await(Histogram micros) throws InterruptedException {
    for (Map.Entry<Copy, Long> sent : sentNanos.entrySet()) {
      try {
        long nanos =
            failure
                .applyToEither(arrival(sent.getKey()), arrived -> arrived)
                .get(WAIT_MAX.toSeconds(), TimeUnit.SECONDS);
        micros.recordValue(TimeUnit.NANOSECONDS.toMicros(nanos - sent.getValue()));
      } catch (ExecutionException e) {
        throw new IllegalStateException("a tail failed: " + e.getCause(), e);
      } catch (TimeoutException _) {
        throw new WrongAnswerException("no tail has got %s", sent.getKey());
      }
    }
    sentNanos.clear();
    arrivedNanos.clear();
  }

  void close() {
    open.values().forEach(Runnable::run);
    open.clear();
  }
}
