package io.tideline.server.service.conversation;

import io.tideline.server.service.call.CallContext;

/**
 * Takes memory of a call for many small things, some kilobytes at a time: each reservation changes
 * counters that all threads share.
 *
 * <p>Threading: confined to one thread.
 */
public final class SmallReservations {

  /** For twenty usual conversations. */
  private static final int STEP_BYTES = 4 << 10;

  private final CallContext context;
  private long bytesLeft;

  public SmallReservations(CallContext context) {
    this.context = context;
  }

  public void take(long bytes) {
    if (bytes > bytesLeft) {
      context.reserve(bytes + STEP_BYTES);
      bytesLeft += STEP_BYTES;
    } else {
      bytesLeft -= bytes;
    }
  }
}
