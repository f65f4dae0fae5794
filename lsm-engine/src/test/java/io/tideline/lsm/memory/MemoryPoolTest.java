package io.tideline.lsm.memory;

import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.testing.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** A page that has gone back to the system reads as zeros; a slab that is only free does not. */
final class MemoryPoolTest {
  private static final int PAGE = SlabMap.SLABS_PER_PAGE;

  @Test
  @EnabledOnOs(OS.LINUX)
  void aPageGoesBackOnceItWasWhollyFreeForAPeriod() {
    try (MemoryPool pool = new MemoryPool(16L << 20)) {
      int[] slabs = take(pool, 3 * PAGE);
      pool.giveBack(slabs, PAGE + 1, 3 * PAGE);

      pool.releaseIdlePages();
      assertThat(firstLong(pool, 2 * PAGE)).as("free for less than a period").isNotZero();

      pool.releaseIdlePages();
      assertThat(firstLong(pool, 2 * PAGE)).as("free for a period").isZero();
      assertThat(firstLong(pool, PAGE + 1)).as("beside a slab in use").isNotZero();
      pool.giveBack(slabs, 0, PAGE + 1);
    }
  }

  @Test
  void slabsInUseKeepTheirContent() {
    long seed = Seeds.seedOr(1);
    Random random = new Random(seed);
    try (MemoryPool pool = new MemoryPool(64L << 20)) {
      List<int[]> held = new ArrayList<>();
      for (int step = 0; step < 500; step++) {
        if (held.size() < 8 && random.nextBoolean()) {
          held.add(take(pool, 1 + random.nextInt(2 * PAGE)));
        } else if (!held.isEmpty()) {
          int[] slabs = held.remove(random.nextInt(held.size()));
          pool.giveBack(slabs, 0, slabs.length);
        }
        pool.releaseIdlePages();
        for (int[] slabs : held) {
          for (int slab : slabs) {
            assertThat(firstLong(pool, slab)).as(Seeds.describe(seed)).isEqualTo(slab + 1);
          }
        }
      }
      held.forEach(slabs -> pool.giveBack(slabs, 0, slabs.length));
    }
  }

  private static int[] take(MemoryPool pool, int count) {
    int[] slabs = new int[count];
    assertThat(pool.tryTake(count, slabs, 0)).isTrue();
    for (int slab : slabs) {
      pool.memory().set(JAVA_LONG, (long) slab << MemoryPool.SLAB_SHIFT, slab + 1);
    }
    return slabs;
  }

  private static long firstLong(MemoryPool pool, int slab) {
    return pool.memory().get(JAVA_LONG, (long) slab << MemoryPool.SLAB_SHIFT);
  }
}
