package io.tideline.server.service.call;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES;

import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.service.error.Failure;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Bytes of requests and replies that calls hold between arrival and the last byte of the answer.
 * Full means RESOURCE_EXHAUSTED for the next call, instead of no memory for all of them.
 *
 * <p>Who comes while there is room gets what he needs, if it is more than there is: what is larger
 * than the limit is served alone instead of never. And a share is only for what is small, so that
 * those who send and read much do not shut out all others.
 *
 * <p>Threading: safe for many threads.
 */
public final class CallMemory {

  /** A call costs objects and buffers even if its bytes are few. */
  public static final long CALL_BYTES_MIN = 1 << 10;

  /** What ordinary calls take at once. */
  public static final long SMALL_BYTES_MAX = 32 << 10;

  /** One part in so many is for what is small. */
  public static final int SMALL_SHARE = 4;

  /** Long enough for calls in flight to end, short enough not to idle. */
  static final long RETRY_AFTER_MILLIS = 50;

  private final long limitBytes;
  private final AccountShares shares;
  private final AtomicLong smallBytes = new AtomicLong();
  private final AtomicLong largeBytes = new AtomicLong();

  public CallMemory(long limitBytes, MonotonicClock monotonic) {
    this.shares = new AccountShares(limitBytes / 2, monotonic);
    this.limitBytes = limitBytes;
  }

  /**
   * Takes bytes, or refuses with IN_FLIGHT_BYTES. They are given back by {@link #release}, all that
   * were taken as small and as large ones at once or in parts.
   *
   * @param held what the same call has already
   * @param account who calls; null for a node, and where nobody is asked
   */
  void reserve(long bytes, long held, @Nullable String account) {
    if (account != null) {
      shares.reserve(account, bytes, held);
    }
    boolean small = isSmall(bytes);
    AtomicLong kind = small ? smallBytes : largeBytes;
    long ofKind = kind.addAndGet(bytes);
    long others = (small ? largeBytes : smallBytes).get() + ofKind - bytes - held;
    if (others < limitBytes || (small && ofKind <= limitBytes / SMALL_SHARE)) {
      return;
    }
    release(small ? bytes : 0, small ? 0 : bytes, account);
    throw Failure.of(
            ERROR_REASON_IN_FLIGHT_BYTES,
            "other calls in flight on this node hold "
                + others
                + " of "
                + limitBytes
                + " bytes and this one needs "
                + bytes
                + " more; retry later, with fewer calls at once or smaller pages")
        .withValue(others + " bytes")
        .withLimit(limitBytes + " bytes")
        .withRetryAfterMillis(RETRY_AFTER_MILLIS)
        .toException();
  }

  /** Takes bytes whether there is room or not. */
  void take(long bytes, @Nullable String account) {
    long small = isSmall(bytes) ? bytes : 0;
    if (account != null) {
      shares.take(account, small, bytes - small);
    }
    smallBytes.addAndGet(small);
    largeBytes.addAndGet(bytes - small);
  }

  public static boolean isSmall(long bytes) {
    return bytes <= SMALL_BYTES_MAX;
  }

  void release(long small, long large, @Nullable String account) {
    if (account != null) {
      shares.release(account, small, large);
    }
    if (small != 0) {
      smallBytes.addAndGet(-small);
    }
    if (large != 0) {
      largeBytes.addAndGet(-large);
    }
  }

  public long usedBytes() {
    return smallBytes.get() + largeBytes.get();
  }

  public long limitBytes() {
    return limitBytes;
  }

  /** Registers what is used, and the limit. */
  public void bindTo(NodeMetrics metrics) {
    metrics.gauge("tideline.calls.in.flight", "Bytes of calls in flight", "bytes", this::usedBytes);
    metrics.gauge("tideline.calls.in.flight.limit", "Byte limit", "bytes", this::limitBytes);
  }
}
