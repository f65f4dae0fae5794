package io.tideline.server.receipt;

import io.tideline.lsm.ReadView;
import io.tideline.lsm.WriteBatch;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * The record table that has a {@link Secret} for each timeline that is in a receipt. An erasure
 * removes it with the timeline. Then no receipt tells the timeline or its messages, in whichever
 * part of a split it lies.
 *
 * <p>A stored secret never changes, so it is cached. The owner takes a new instance when secrets
 * may have gone: after an erasure, and for another engine.
 *
 * <p>Threading: safe for many threads.
 */
public final class Secrets {

  /** On disk, never renumbered. */
  public static final int TABLE = 12;

  private static final int SET_BITS = 15;

  /** Longer identifiers are not cached, which keeps the cache below 12 MiB. */
  private static final int TIMELINE_BYTES_MAX = 128;

  /** Sets of two slots, the newer entry first. All partitions share it, however many there are. */
  private static final AtomicReferenceArray<@Nullable Cached> CACHE =
      new AtomicReferenceArray<>(2 << SET_BITS);

  /**
   * Nearly every cached secret outlasts the arrival of so many others. With more, more timelines
   * count as busy whose secrets were never cached.
   */
  static final int MISSES_SURVIVED = CACHE.length() / 16;

  private static final AtomicLong MISSES = new AtomicLong();

  private static final AtomicLong OWNERS = new AtomicLong();

  private static final class Cached {
    final long owner;
    final byte[] timeline;
    final long k0;
    final long k1;

    Cached(long owner, byte[] timeline, Secret secret) {
      this.owner = owner;
      this.timeline = timeline.clone();
      this.k0 = secret.k0();
      this.k1 = secret.k1();
    }
  }

  private final long owner = OWNERS.incrementAndGet();

  /** Keeps reads ahead from being optimised away. Any thread writes it. */
  @SuppressWarnings("UnusedVariable")
  private int touched;

  /** How many secrets this process has read from record tables. */
  static long misses() {
    return MISSES.get();
  }

  /** Has the processor fetch side by side what {@link #read} would fetch one after the other. */
  void prefetch(List<byte[]> timelines) {
    int[] sets = new int[timelines.size()];
    for (int i = 0; i < sets.length; i++) {
      sets[i] = firstSlot(timelines.get(i));
    }
    int sum = 0;
    for (int first : sets) {
      Cached known = CACHE.getAcquire(first);
      sum += known == null ? 0 : known.timeline.length;
    }
    touched = sum;
  }

  private int firstSlot(byte[] timeline) {
    long hash = ((owner << Integer.SIZE) + Arrays.hashCode(timeline)) * 0x9E3779B97F4A7C15L;
    return 2 * (int) (hash >>> (Long.SIZE - SET_BITS));
  }

  /** Null if the timeline has none. */
  @Nullable Secret read(ReadView view, byte[] timeline) throws IOException {
    int first = firstSlot(timeline);
    for (int slot = first; slot < first + 2; slot++) {
      Cached known = CACHE.getAcquire(slot);
      if (known != null && known.owner == owner && Arrays.equals(known.timeline, timeline)) {
        return new Secret(known.k0, known.k1);
      }
    }
    Optional<byte[]> stored = view.record(TABLE, timeline);
    if (stored.isEmpty()) {
      return null;
    }
    Secret secret = ReceiptFormat.decodeSecret(stored.get());
    MISSES.incrementAndGet();
    if (timeline.length <= TIMELINE_BYTES_MAX) {
      CACHE.setRelease(first + 1, CACHE.getAcquire(first));
      CACHE.setRelease(first, new Cached(owner, timeline, secret));
    }
    return secret;
  }

  static void put(WriteBatch out, byte[] timeline, Secret secret) {
    out.putRecord(TABLE, timeline, ReceiptFormat.encodeSecret(secret), WriteBatch.NEVER);
  }
}
