package io.tideline.lsm.cache;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class BlockCacheTest {

  private static final int BLOCKS = 4_000;
  private static final int BLOCK_BYTES = 1 << 10;

  @Test
  void recordFiltersShareAQuarterOfTheBudget() {
    try (BlockCache shared = new BlockCache(4_000)) {
      assertThat(shared.takeFilterBytes(100, 700)).isEqualTo(700);
      assertThat(shared.takeFilterBytes(301, 700)).isZero();
      assertThat(shared.takeFilterBytes(100, 700)).isEqualTo(300);

      shared.giveBackFilterBytes(700);

      assertThat(shared.takeFilterBytes(100, 2_000)).isEqualTo(700);
    }
  }

  @Test
  void itGrowsOnlyForBlocksThatAreReadAgainAndShrinksWithTheirTable() {
    long initial = 100 * BLOCK_BYTES;
    try (BlockCache cache = new BlockCache(2L * BLOCKS * BLOCK_BYTES, initial)) {
      Shelf shelf = new Shelf(BLOCKS, true);
      readAll(cache, shelf);
      assertThat(cache.usedBytes()).isLessThanOrEqualTo(initial);

      readAll(cache, shelf);
      long misses = cache.misses();
      readAll(cache, shelf);
      assertThat(cache.misses()).isEqualTo(misses);

      cache.invalidate(shelf);
      readAll(cache, new Shelf(BLOCKS, true));
      assertThat(cache.usedBytes()).isLessThanOrEqualTo(initial);
    }
  }

  @Test
  void aShelfRemembersWhichBlocksWereLoadedAfterTheyHaveLeft() {
    try (BlockCache cache = new BlockCache(100L * BLOCK_BYTES)) {
      Shelf shelf = new Shelf(3, true);
      read(cache, shelf, 1);
      cache.invalidate(shelf);

      assertThat(cache.getIfPresent(shelf, 0)).isNull();
      assertThat(cache.getIfPresent(shelf, 1)).isNull();
      assertThat(shelf.wasLoaded(0)).isFalse();
      assertThat(shelf.wasLoaded(1)).isTrue();
    }
  }

  private static void readAll(BlockCache cache, Shelf shelf) {
    for (int number = 0; number < BLOCKS; number++) {
      read(cache, shelf, number);
    }
  }

  private static void read(BlockCache cache, Shelf shelf, int number) {
    PinnedBlock block = cache.getIfPresent(shelf, number);
    if (block == null) {
      block = cache.put(shelf, number, new PinnedBlock(cache.memory(), BLOCK_BYTES));
    }
    block.release();
  }

  /** Caffeine is told of only some uses of blocks that have a place on their shelf. */
  @Test
  void placesOnAShelfCostHardlyAnyHits() {
    assertThat(hits(true)).isGreaterThan(hits(false) * 95 / 100);
  }

  /** Of a cache for a tenth of the blocks; those that are hot change now and then. */
  private static long hits(boolean withPlaces) {
    SplittableRandom random = new SplittableRandom(1);
    try (BlockCache cache = new BlockCache(BLOCKS / 10 * BLOCK_BYTES)) {
      Shelf shelf = new Shelf(BLOCKS, withPlaces);
      for (int use = 0; use < 60_000; use++) {
        int rank = (int) Math.pow(BLOCKS, random.nextDouble());
        int number = (rank + use / 20_000 * 1_000) % BLOCKS;
        read(cache, shelf, number);
      }
      return cache.hits();
    }
  }
}
