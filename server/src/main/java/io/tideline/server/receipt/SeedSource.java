package io.tideline.server.receipt;

import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.function.LongSupplier;

/**
 * Makes the seeds of one leader. It estimates how long the cache keeps an unused secret from the
 * pace at which the node has lately read others from tables.
 *
 * <p>Threading: one thread at a time.
 */
public final class SeedSource {

  private static final SecureRandom RANDOM = new SecureRandom();

  private record Mark(long millis, long misses) {}

  private final LongSupplier misses;
  private final int missesSurvived;

  // The pace is measured since the older mark.
  private Mark older;
  private Mark newer;

  public SeedSource(long nowMillis) {
    this(nowMillis, Secrets::misses, Secrets.MISSES_SURVIVED);
  }

  SeedSource(long nowMillis, LongSupplier misses, int missesSurvived) {
    this.misses = misses;
    this.missesSurvived = missesSurvived;
    this.older = new Mark(nowMillis, misses.getAsLong());
    this.newer = older;
  }

  public Seed next(long nowMillis) {
    ByteBuffer bits = ByteBuffer.allocate(2 * Long.BYTES);
    RANDOM.nextBytes(bits.array());
    return new Seed(bits.getLong(), bits.getLong(), cachedMillis(nowMillis));
  }

  private long cachedMillis(long nowMillis) {
    long count = misses.getAsLong();
    if (count - newer.misses >= missesSurvived) {
      older = newer;
      newer = new Mark(nowMillis, count);
    }
    long recent = count - older.misses;
    return recent < missesSurvived
        ? Long.MAX_VALUE
        : Math.max(0, nowMillis - older.millis) * missesSurvived / recent;
  }
}
