package io.tideline.server.service.tail;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY_TAILS;

import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Counts what the open tails of a node hold, in all and for each account.
 *
 * <p>An account gets a tail only if it then has at most some times as much as is still free. So one
 * that is alone gets most of the room, and each further one most of what the others have left. It
 * does not wait until they come, as {@code AccountShares} does: a tail may stay for days.
 *
 * <p>Threading: safe for many threads.
 */
final class TailRoom {

  /** Open tails: a stream of an HTTP/2 connection, a few objects and a timer each. */
  static final int TAILS_MAX = 100_000;

  /** Timelines in all tails together. The watchers also have what other nodes follow here. */
  static final int TIMELINES_MAX = 500_000;

  /** Seven eighths for one account: most clusters have one application, or one issuer. */
  private static final int TIMES_FREE_MAX = 7;

  /** Three quarters with large tails: else a few users would shut out the rest of their issuer. */
  private static final int TIMES_FREE_OF_LARGE_MAX = 3;

  /** A tail of an inbox and a few conversations holds less. */
  private static final long SMALL_BYTES_MAX = 8 << 10;

  private static final long RETRY_AFTER_MILLIS = 1_000;

  private record Amount(long tails, long timelines, long bytes) {
    static final Amount NOTHING = new Amount(0, 0, 0);

    Amount plus(Amount other) {
      return new Amount(tails + other.tails, timelines + other.timelines, bytes + other.bytes);
    }

    Amount minus(Amount other) {
      return new Amount(tails - other.tails, timelines - other.timelines, bytes - other.bytes);
    }
  }

  private enum Measure {
    TAILS("open tails", "tail on another node, or later"),
    TIMELINES("timelines in tails", "tail fewer timelines, or on another node"),
    BYTES(
        "bytes for tails", "tail fewer timelines, or on another node, or give the node more heap");

    private final String unit;
    private final String advice;

    Measure(String unit, String advice) {
      this.unit = unit;
      this.advice = advice;
    }

    long of(Amount amount) {
      return switch (this) {
        case TAILS -> amount.tails();
        case TIMELINES -> amount.timelines();
        case BYTES -> amount.bytes();
      };
    }
  }

  private final Amount room;

  // Guarded by this.
  private Amount used = Amount.NOTHING;
  private final Map<String, Amount> byAccount = new HashMap<>();

  /**
   * @param bytesMax heap that open tails may hold
   */
  TailRoom(long bytesMax) {
    this.room = new Amount(TAILS_MAX, TIMELINES_MAX, bytesMax);
  }

  /** How many are open. */
  synchronized int tails() {
    return Math.toIntExact(used.tails());
  }

  /**
   * Counts a tail, or refuses it. What is returned gives it back, and must run once.
   *
   * @param account or issuer; null where nobody is asked who he is: then all the room is his
   */
  Runnable take(@Nullable String account, int timelines, long bytes) {
    int times = bytes <= SMALL_BYTES_MAX ? TIMES_FREE_MAX : TIMES_FREE_OF_LARGE_MAX;
    return count(account, new Amount(1, timelines, bytes), times);
  }

  /** As {@link #take}, for an open tail that grows. It may become large in small steps. */
  Runnable takeMore(@Nullable String account, int timelines, long bytes) {
    return count(account, new Amount(0, timelines, bytes), TIMES_FREE_OF_LARGE_MAX);
  }

  private synchronized Runnable count(@Nullable String account, Amount tail, int times) {
    Amount all = used.plus(tail);
    for (Measure measure : Measure.values()) {
      if (measure.of(all) > measure.of(room)) {
        throw refusal("this node has room for at most", measure, measure.of(all), measure.of(room));
      }
    }
    if (account != null) {
      Amount own = byAccount.getOrDefault(account, Amount.NOTHING).plus(tail);
      requireShare(account, own, room.minus(all.minus(own)), times);
      byAccount.put(account, own);
    }
    used = all;
    return () -> giveBack(account, tail);
  }

  private static void requireShare(String account, Amount own, Amount leftByOthers, int times) {
    for (Measure measure : Measure.values()) {
      long share = measure.of(leftByOthers) * times / (times + 1);
      if (measure.of(own) > share) {
        throw refusal(
            "this node keeps room for others, and gives " + account + " at most",
            measure,
            measure.of(own),
            share);
      }
    }
  }

  private synchronized void giveBack(@Nullable String account, Amount tail) {
    used = used.minus(tail);
    if (account != null) {
      Amount own = Objects.requireNonNull(byAccount.remove(account)).minus(tail);
      if (!own.equals(Amount.NOTHING)) {
        byAccount.put(account, own);
      }
    }
  }

  private static FailureException refusal(String why, Measure measure, long value, long limit) {
    return Failure.of(
            ERROR_REASON_TOO_MANY_TAILS,
            why + " " + limit + " " + measure.unit + "; " + measure.advice)
        .withValue(value + " " + measure.unit)
        .withLimit(limit + " " + measure.unit)
        .withRetryAfterMillis(RETRY_AFTER_MILLIS)
        .toException();
  }
}
