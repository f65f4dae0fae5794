package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_RATE_LIMITED;

import io.tideline.proto.v1.UserLimits;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * What one end user takes of this node, against the limits of his issuer.
 *
 * <p>Lifetime: while one of his tokens is known, or one of his calls lasts.
 *
 * <p>Threading: safe for many threads.
 */
final class UserUsage {
  private final Allowance calls;
  private final LongAdder refusals;

  /** Guarded by this. */
  private int tails;

  UserUsage(LongSupplier monotonicNanos, LongAdder refusals) {
    this.calls = new Allowance(monotonicNanos);
    this.refusals = refusals;
  }

  /** Counts a call, or refuses it. */
  void takeCall(UserLimits limits) {
    long waitMillis = calls.takeOne(limits.getCallsPerSecond(), limits.getBurst());
    if (waitMillis > 0) {
      throw refusal(limits.getCallsPerSecond() + " calls a second", waitMillis);
    }
  }

  /** Counts what is done already, also beyond the limit: his next call waits for longer. */
  void chargeCall(UserLimits limits) {
    calls.take(1, limits.getCallsPerSecond(), limits.getBurst());
  }

  /** Counts a tail, or refuses it; what is returned gives it back. */
  synchronized Runnable takeTail(UserLimits limits) {
    if (tails >= limits.getTails()) {
      throw refusal(limits.getTails() + " open tails", Usage.TAIL_RETRY_MILLIS);
    }
    tails++;
    return this::endTail;
  }

  private synchronized void endTail() {
    tails--;
  }

  private AccessRefusal refusal(String limit, long waitMillis) {
    refusals.increment();
    return new AccessRefusal(
        ERROR_REASON_RATE_LIMITED,
        "the user has reached his limit of "
            + limit
            + " on this node; nothing was done. Retry later; the limits are those of his issuer",
        "",
        limit,
        waitMillis);
  }
}
