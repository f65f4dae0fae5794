package io.tideline.server.service.write;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.ref.WeakReference;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

/** Whose updates wait for whose. */
final class UpdateLocksTest {

  @Test
  void updatesOfOnePartitionNeverWaitForThoseOfAnother() {
    UpdateLocks locks = new UpdateLocks();
    Set<Semaphore> held = new HashSet<>();
    for (int i = 0; i < 10_000; i++) {
      held.add(locks.of(1, timeline(i)));
    }
    for (int i = 0; i < 10_000; i++) {
      assertThat(held.contains(locks.of(2, timeline(i)))).isFalse();
      assertThat(held.contains(locks.of(1, timeline(i)))).isTrue();
    }
  }

  @Test
  void aLockThatNobodyUsesLeavesTheHeap() {
    UpdateLocks locks = new UpdateLocks();
    Semaphore held = locks.of(1, timeline(0));
    WeakReference<Semaphore> unused = new WeakReference<>(locks.of(2, timeline(0)));

    System.gc();

    assertThat(unused.get()).isNull();
    assertThat(locks.of(1, timeline(0))).isSameAs(held);
  }

  private static byte[] timeline(int number) {
    return Integer.toString(number).getBytes(java.nio.charset.StandardCharsets.UTF_8);
  }
}
