package io.tideline.server.service.local;

import static io.tideline.server.service.local.LocalCalls.CONCURRENT_CALLS_MAX;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class WorkersTest {
  private static final List<Integer> ITEMS = IntStream.range(0, 200).boxed().toList();

  private final Workers workers = new Workers();

  @Test
  void workUsesAllThreadsOfTheRequestAndNoMoreEvenIfNested() {
    for (int again = 0; again < 2; again++) {
      CountDownLatch all = new CountDownLatch(CONCURRENT_CALLS_MAX);
      Set<Thread> threads = ConcurrentHashMap.newKeySet();

      List<List<Integer>> results =
          workers.map(
              ITEMS,
              item -> {
                all.countDown();
                Uninterruptibles.awaitUninterruptibly(all);
                return workers.map(
                    List.of(item, -item),
                    inner -> {
                      threads.add(Thread.currentThread());
                      return inner;
                    });
              });

      assertThat(results).isEqualTo(ITEMS.stream().map(item -> List.of(item, -item)).toList());
      assertThat(threads).hasSize(CONCURRENT_CALLS_MAX);
    }
  }

  @Test
  void failureIsThrownOnceAllWorkHasEndedAndNoMoreBegins() {
    CountDownLatch all = new CountDownLatch(CONCURRENT_CALLS_MAX);
    AtomicInteger ended = new AtomicInteger();

    assertThatThrownBy(
            () ->
                workers.map(
                    ITEMS,
                    item -> {
                      all.countDown();
                      Uninterruptibles.awaitUninterruptibly(all);
                      ended.incrementAndGet();
                      throw new IllegalStateException("item " + item);
                    }))
        .hasMessageStartingWith("item ");
    assertThat(ended).hasValue(CONCURRENT_CALLS_MAX);
  }
}
