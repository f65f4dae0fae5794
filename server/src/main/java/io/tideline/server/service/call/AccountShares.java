package io.tideline.server.service.call;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES;

import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.service.error.Failure;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Keeps each account to half of {@link CallMemory}, by the same rules, while others call too. It
 * does not wait until one of them is refused: what a caller holds by not taking his replies cannot
 * be had back.
 *
 * <p>Threading: safe for many threads.
 */
final class AccountShares {

  /** So long after another account's call, that one is expected back. Outlasts retries. */
  static final long OTHERS_MILLIS = 10_000;

  private record Held(AtomicLong small, AtomicLong large) {}

  /** The account that has called last, and until when it is not alone. */
  private record Last(String account, long sharesUntilMillis) {}

  private final long limitBytes;
  private final MonotonicClock monotonic;

  /** By account or issuer. Only who has the right secure can add names. */
  private final Map<String, Held> held = new ConcurrentHashMap<>();

  private volatile @Nullable Last last;

  /**
   * @param limitBytes of one account
   */
  AccountShares(long limitBytes, MonotonicClock monotonic) {
    this.limitBytes = limitBytes;
    this.monotonic = monotonic;
  }

  /** As {@link CallMemory#reserve}. */
  void reserve(String account, long bytes, long ofCall) {
    boolean isSmall = CallMemory.isSmall(bytes);
    long small = isSmall ? bytes : 0;
    Held has = heldBy(account);
    long smallNow = isSmall ? has.small().addAndGet(bytes) : has.small().get();
    long largeNow = isSmall ? has.large().get() : has.large().addAndGet(bytes);
    long others = smallNow + largeNow - bytes - ofCall;
    long sharesUntil = noteCall(account);
    if (others < limitBytes
        || (isSmall && smallNow <= limitBytes / CallMemory.SMALL_SHARE)
        || monotonic.millis() >= sharesUntil) {
      return;
    }
    release(account, small, bytes - small);
    throw Failure.of(
            ERROR_REASON_IN_FLIGHT_BYTES,
            ("other calls of %s on this node hold %d bytes, and one account may have %d, half of"
                    + " memory.call_bytes, while others call; retry later, with fewer calls at once"
                    + " or smaller pages")
                .formatted(account, others, limitBytes))
        .withValue(others + " bytes")
        .withLimit(limitBytes + " bytes")
        .withRetryAfterMillis(CallMemory.RETRY_AFTER_MILLIS)
        .toException();
  }

  private long noteCall(String account) {
    Last known = last;
    if (known == null || !known.account().equals(account)) {
      known = new Last(account, monotonic.millis() + (known == null ? 0 : OTHERS_MILLIS));
      last = known;
    }
    return known.sharesUntilMillis();
  }

  void take(String account, long small, long large) {
    Held has = heldBy(account);
    has.small().addAndGet(small);
    has.large().addAndGet(large);
  }

  void release(String account, long small, long large) {
    if (small + large > 0) {
      Held has = heldBy(account);
      has.small().addAndGet(-small);
      has.large().addAndGet(-large);
    }
  }

  private Held heldBy(String account) {
    Held known = held.get(account);
    return known != null
        ? known
        : held.computeIfAbsent(account, _ -> new Held(new AtomicLong(), new AtomicLong()));
  }
}
