package io.tideline.server.service.rpc;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES;

import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.error.Failure;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What streams have sent and their callers have not taken: it waits in Netty's memory.
 *
 * <p>Threading: safe for many threads.
 */
final class UntakenBytes {

  /** Their share of Netty's memory. */
  private static final int STREAMS_SHARE = 4;

  private static final long UNTAKEN_RETRY_MILLIS = 100;

  private final long bytesMax;
  private final AtomicLong count = new AtomicLong();

  UntakenBytes(long networkBytes) {
    this.bytesMax = networkBytes / STREAMS_SHARE;
  }

  long get() {
    return count.get();
  }

  void add(long bytes) {
    count.addAndGet(bytes);
  }

  /** Refuses to send so many more while too much is untaken. */
  void requireRoom(long bytes) {
    long untakenByAll = count.get();
    long limit = CallMemory.isSmall(bytes) ? 2 * bytesMax : bytesMax;
    if (untakenByAll >= limit) {
      throw Failure.of(
              ERROR_REASON_IN_FLIGHT_BYTES,
              "the callers of this node's streams have not read "
                  + untakenByAll
                  + " bytes that were sent to them; more follows when they do")
          .withValue(untakenByAll + " bytes")
          .withLimit(limit + " bytes")
          .withRetryAfterMillis(UNTAKEN_RETRY_MILLIS)
          .toException();
    }
  }
}
