package io.tideline.lsm.cache;

import java.util.BitSet;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Names the blocks of a table, or of a part of one, in the {@link BlockCache}. It may have a place
 * for each, where a cached block is found with one access to memory instead of half a dozen.
 *
 * <p>Threading: safe for many threads. A place may be empty though its block is cached, or have one
 * that has just left the cache.
 */
public final class Shelf {

  /** Heap bytes of a place: a compressed reference. */
  private static final int PLACE_BYTES = 4;

  private final int blocks;
  private final AtomicReferenceArray<@Nullable PinnedBlock> places;

  // Guarded by this.
  private final BitSet loaded = new BitSet(0);
  private final BitSet reloaded = new BitSet(0);
  private long reloadedBytes;

  /**
   * @param withPlaces false where memory is short
   */
  public Shelf(int blocks, boolean withPlaces) {
    this.blocks = blocks;
    places = new AtomicReferenceArray<>(withPlaces ? blocks : 0);
  }

  /** Heap it takes for good. */
  public long bytes() {
    return (long) PLACE_BYTES * places.length();
  }

  int blocks() {
    return blocks;
  }

  @Nullable PinnedBlock get(int number) {
    return number < places.length() ? places.getAcquire(number) : null;
  }

  void put(int number, PinnedBlock block) {
    if (number < places.length()) {
      places.setRelease(number, block);
    }
  }

  /** Whether the block has ever been in the cache. Always false without places. */
  public synchronized boolean wasLoaded(int number) {
    return loaded.get(number);
  }

  /** Whether this is the block's second load. Without places it keeps no track, and each counts. */
  synchronized boolean noteLoad(int number, long bytes) {
    if (number < places.length()) {
      if (!loaded.get(number) || reloaded.get(number)) {
        loaded.set(number);
        return false;
      }
      reloaded.set(number);
    }
    reloadedBytes += bytes;
    return true;
  }

  /** Forgets the bytes of the loads that have counted, and returns them. */
  synchronized long takeReloadedBytes() {
    long bytes = reloadedBytes;
    reloadedBytes = 0;
    return bytes;
  }

  void remove(int number, PinnedBlock block) {
    if (number < places.length()) {
      places.compareAndSet(number, block, null);
    }
  }
}
