package io.tideline.server.service;

/**
 * Memory of a call for things that it holds one at a time: as much as the largest of them takes.
 *
 * <p>Threading: confined to one thread.
 */
final class ReusedMemory {

  private final CallContext context;
  private long bytes;

  ReusedMemory(CallContext context) {
    this.context = context;
  }

  /** What it has reserved so far. */
  long bytes() {
    return bytes;
  }

  /** Reserves what is missing for so many bytes. */
  void fit(long needed) {
    if (needed > bytes) {
      context.reserve(needed - bytes);
      bytes = needed;
    }
  }
}
