package io.tideline.server.http;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES;

import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Heap that calls hold because they come by HTTP: their threads and streams, bodies that are
 * arriving, and messages that the readers of tails have not taken. The rest of a call is counted as
 * for gRPC.
 *
 * <p>Who comes while there is room gets what he needs, so that the largest request is served alone
 * instead of never. The last quarter is kept for what is small, and half of that for calls that
 * have begun: else a crowd would fill the memory with beginnings, and all of it would be refused.
 *
 * <p>Threading: safe for many threads.
 */
final class HttpMemory {

  /** What ordinary calls take at once. */
  private static final long SMALL_BYTES_MAX = 64 << 10;

  /** One part in so many is for them. */
  private static final int SMALL_SHARE = 4;

  /** About as long as a large request takes to arrive. */
  private static final long RETRY_AFTER_MILLIS = 100;

  private final long limitBytes;
  private final AtomicLong usedBytes = new AtomicLong();

  HttpMemory(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  long usedBytes() {
    return usedBytes.get();
  }

  long limitBytes() {
    return limitBytes;
  }

  /** What is left for calls that have yet to begin; it may be negative. */
  long roomForCalls() {
    return limitBytes - limitBytes / SMALL_SHARE / 2 - usedBytes();
  }

  /** What one call holds. */
  final class Share implements AutoCloseable {
    // Guarded by this.
    private long heldBytes;
    private boolean closed;

    /**
     * @throws FailureException IN_FLIGHT_BYTES
     */
    synchronized void reserve(long bytes) {
      if (closed) {
        return;
      }
      long others = usedBytes.getAndAdd(bytes) - heldBytes;
      if (others >= othersMax(bytes)) {
        usedBytes.addAndGet(-bytes);
        throw full(others).toException();
      }
      heldBytes += bytes;
    }

    private long othersMax(long bytes) {
      long kept = limitBytes / SMALL_SHARE;
      if (heldBytes + bytes > SMALL_BYTES_MAX) {
        return limitBytes - kept;
      }
      return heldBytes == 0 ? limitBytes - kept / 2 : limitBytes;
    }

    synchronized long heldBytes() {
      return heldBytes;
    }

    synchronized void release(long bytes) {
      long held = Math.min(bytes, heldBytes);
      heldBytes -= held;
      usedBytes.addAndGet(-held);
    }

    /** Gives back all; what is reserved later is not counted. */
    @Override
    public synchronized void close() {
      closed = true;
      release(heldBytes);
    }
  }

  private Failure full(long others) {
    return Failure.of(
            ERROR_REASON_IN_FLIGHT_BYTES,
            "other calls and tails by HTTP hold "
                + others
                + " of the "
                + limitBytes
                + " bytes this node has for them; retry later or on another node, or raise"
                + " memory.http_bytes")
        .withValue(others + " bytes")
        .withLimit(limitBytes + " bytes")
        .withRetryAfterMillis(RETRY_AFTER_MILLIS);
  }
}
