package io.tideline.lsm.memory;

import java.util.BitSet;

/**
 * Which slabs of a {@link MemoryPool} are taken, and which of its huge pages are resident. The
 * lowest free slab is taken first, so the pages that a burst has needed fall idle after it.
 *
 * <p>Threading: guarded by the pool's lock.
 */
final class SlabMap {
  static final int SLABS_PER_PAGE = (int) (NativeMemory.HUGE_PAGE_BYTES / MemoryPool.SLAB_BYTES);

  private final BitSet taken = new BitSet();
  private final BitSet residentPages = new BitSet();

  /** The pages of which a slab was taken or given back in this period. */
  private final BitSet activePages = new BitSet();

  /** No slab below this one is free. */
  private int searchFrom;

  int lowestFree() {
    searchFrom = taken.nextClearBit(searchFrom);
    return searchFrom;
  }

  int take() {
    int slab = lowestFree();
    taken.set(slab);
    residentPages.set(slab / SLABS_PER_PAGE);
    activePages.set(slab / SLABS_PER_PAGE);
    return slab;
  }

  void giveBack(int slab) {
    if (!taken.get(slab)) {
      throw new AssertionError("pool: slab " + slab + " is given back, but was not taken");
    }
    taken.clear(slab);
    activePages.set(slab / SLABS_PER_PAGE);
    searchFrom = Math.min(searchFrom, slab);
  }

  /**
   * Takes all slabs of a resident page that has been wholly free throughout this period.
   *
   * @return the first such page from {@code firstPage} on; -1 if there is none
   */
  int takeIdlePage(int firstPage) {
    for (int page = residentPages.nextSetBit(firstPage);
        page >= 0;
        page = residentPages.nextSetBit(page + 1)) {
      if (!activePages.get(page)
          && taken.get(page * SLABS_PER_PAGE, (page + 1) * SLABS_PER_PAGE).isEmpty()) {
        taken.set(page * SLABS_PER_PAGE, (page + 1) * SLABS_PER_PAGE);
        return page;
      }
    }
    return -1;
  }

  void giveBackDiscarded(int page) {
    taken.clear(page * SLABS_PER_PAGE, (page + 1) * SLABS_PER_PAGE);
    residentPages.clear(page);
    searchFrom = Math.min(searchFrom, page * SLABS_PER_PAGE);
  }

  void beginPeriod() {
    activePages.clear();
  }
}
