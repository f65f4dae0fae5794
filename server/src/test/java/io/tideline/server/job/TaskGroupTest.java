package io.tideline.server.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
final class TaskGroupTest {

  private final Set<Integer> ended = ConcurrentHashMap.newKeySet();

  @Test
  void allItemsAreDoneOnReturn() throws Exception {
    TaskGroup.forEach(Thread.ofVirtual(), 2, List.of(1, 2, 3, 4, 5), ended::add);

    assertThat(ended).containsExactlyInAnyOrder(1, 2, 3, 4, 5);
  }

  @Test
  void aFailureEndsTheRunningTasksAndStartsNoneBeyondTheBound() {
    IOException failure = new IOException("full");
    CountDownLatch firstRuns = new CountDownLatch(1);
    TaskGroup.ItemTask<Integer> task =
        item -> {
          try {
            if (item == 2) {
              firstRuns.await();
              throw failure;
            }
            firstRuns.countDown();
            new CountDownLatch(1).await();
          } finally {
            ended.add(item);
          }
        };

    assertThatThrownBy(() -> TaskGroup.forEach(Thread.ofVirtual(), 2, List.of(1, 2, 3), task))
        .isSameAs(failure);

    assertThat(ended).containsExactlyInAnyOrder(1, 2);
  }
}
