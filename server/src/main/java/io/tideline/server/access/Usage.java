package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_RATE_LIMITED;

import io.tideline.proto.v1.Account;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * What each account takes of this node, against its limits. An account without limits costs nothing
 * here but the count of its tails.
 *
 * <p>Threading: safe for many threads.
 */
final class Usage {
  private static final double NANOS_PER_SECOND = 1e9;
  private static final double MILLIS_PER_SECOND = 1e3;

  /** Nobody knows when a tail will end. */
  private static final long TAIL_RETRY_MILLIS = 1_000;

  private final LongSupplier monotonicNanos;
  private final LongAdder refusals = new LongAdder();

  // By the account's name. Only who has the right secure can add names.
  private final Map<String, Bucket> calls = new ConcurrentHashMap<>();
  private final Map<String, Bucket> bytes = new ConcurrentHashMap<>();

  /** Guarded by itself. */
  private final Map<String, Integer> tails = new HashMap<>();

  Usage(LongSupplier monotonicNanos) {
    this.monotonicNanos = monotonicNanos;
  }

  long refusals() {
    return refusals.sum();
  }

  /** Counts a call, or refuses it. */
  void takeCall(Account account) {
    requireBytes(account);
    long rate = account.getLimits().getCallsPerSecond();
    if (rate > 0) {
      long waitMillis = bucket(calls, account).takeOne(rate);
      if (waitMillis > 0) {
        throw refusal(account, rate + " calls a second", waitMillis);
      }
    }
  }

  /** Refuses an account that has yet to make up for the bytes that it took. */
  void requireBytes(Account account) {
    long rate = account.getLimits().getBytesPerSecond();
    if (rate > 0) {
      long waitMillis = bucket(bytes, account).millisUntil(0, rate);
      if (waitMillis > 0) {
        throw refusal(account, rate + " bytes a second", waitMillis);
      }
    }
  }

  /** Counts bytes, also beyond the limit: else a large call would be refused for ever. */
  void takeBytes(Account account, long taken) {
    long rate = account.getLimits().getBytesPerSecond();
    if (rate > 0) {
      bucket(bytes, account).take(taken, rate);
    }
  }

  /** Counts a tail, or refuses it; what is returned gives it back. */
  Runnable takeTail(Account account) {
    String name = account.getName();
    int most = account.getLimits().getTails();
    synchronized (tails) {
      if (most > 0 && tails.getOrDefault(name, 0) >= most) {
        throw refusal(account, most + " open tails", TAIL_RETRY_MILLIS);
      }
      tails.merge(name, 1, Integer::sum);
    }
    return () -> {
      synchronized (tails) {
        tails.computeIfPresent(name, (_, open) -> open == 1 ? null : open - 1);
      }
    };
  }

  private Bucket bucket(Map<String, Bucket> buckets, Account account) {
    return buckets.computeIfAbsent(account.getName(), name -> new Bucket());
  }

  private AccessRefusal refusal(Account account, String limit, long waitMillis) {
    refusals.increment();
    return new AccessRefusal(
        ERROR_REASON_RATE_LIMITED,
        "account "
            + account.getName()
            + " has reached its limit of "
            + limit
            + " on this node; nothing was done. Retry later; `tideline account limit` sets limits",
        "",
        limit,
        waitMillis);
  }

  /** Fills at the rate that it is asked with, up to what a second brings. */
  private final class Bucket {
    // Guarded by this.
    private double level = Double.MAX_VALUE;
    private long filledAtNanos = monotonicNanos.getAsLong();

    /** 0 if there was one; else how long it takes until there is. */
    synchronized long takeOne(long rate) {
      long waitMillis = millisUntil(1, rate);
      level -= waitMillis == 0 ? 1 : 0;
      return waitMillis;
    }

    synchronized void take(long amount, long rate) {
      fill(rate);
      level -= (double) amount;
    }

    synchronized long millisUntil(int wanted, long rate) {
      fill(rate);
      return level >= wanted
          ? 0
          : (long) Math.ceil((wanted - level) * MILLIS_PER_SECOND / (double) rate);
    }

    private void fill(long rate) {
      long now = monotonicNanos.getAsLong();
      double perSecond = (double) rate;
      double seconds = (double) (now - filledAtNanos) / NANOS_PER_SECOND;
      level = Math.min(perSecond, level + seconds * perSecond);
      filledAtNanos = now;
    }
  }
}
