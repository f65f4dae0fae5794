package io.tideline.server.service.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.search.query.NeedsHddException;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.call.RightOfWay;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class SearchThreadsTest {

  private final AtomicLong millis = new AtomicLong();
  private final MonotonicClock clock = millis::get;
  private final SearchThreads threads = new SearchThreads(new RightOfWay(2, clock, _ -> {}), clock);
  private final CompletableFuture<Void> never = new CompletableFuture<>();

  @AfterEach
  void close() {
    threads.close();
  }

  private CallContext call() {
    return new CallContext(null, 600_000, new CallMemory(1 << 20, clock)).part(600_000).context();
  }

  @Test
  void aShortSearchWhoseThreadIsPausedGoesOnThere() throws Exception {
    assertThat(threadsOfASearch(3, 1_000)).containsExactly(Thread.currentThread());
  }

  @Test
  void aShortSearchThatTurnsOutLongBeginsAgainInALane() throws Exception {
    assertThat(threadsOfASearch(20, 6))
        .map(Thread::getName)
        .containsExactly(Thread.currentThread().getName(), "search-0");
  }

  /** Returns the thread of each attempt. Only the first attempt takes time. */
  private List<Thread> threadsOfASearch(int steps, long stepMillis) throws Exception {
    List<Thread> tried = new CopyOnWriteArrayList<>();
    SearchThreads.Search<List<Thread>> search =
        (isOver, _) -> {
          tried.add(Thread.currentThread());
          for (int i = 0; i < steps && tried.size() == 1; i++) {
            millis.addAndGet(stepMillis);
            if (isOver.getAsBoolean()) {
              throw new TimeoutException();
            }
          }
          return tried;
        };
    return threads.runShort(search, call(), never).get();
  }

  @Test
  void searchesThatWaitForAnHddHoldUpNoOthers() throws Exception {
    CountDownLatch reading = new CountDownLatch(SearchThreads.HDD_THREADS);
    CountDownLatch read = new CountDownLatch(1);
    SearchThreads.Search<Thread> hot = (_, _) -> Thread.currentThread();
    SearchThreads.Search<Thread> cold =
        (_, mayReadHdd) -> {
          if (!mayReadHdd) {
            throw new NeedsHddException();
          }
          reading.countDown();
          read.await();
          return Thread.currentThread();
        };
    List<CompletableFuture<Thread>> waiting = new ArrayList<>();
    try {
      for (int i = 0; i < SearchThreads.HDD_THREADS; i++) {
        waiting.add(threads.runShort(cold, call(), never));
        waiting.add(threads.run(cold, call(), never));
      }
      reading.await();

      assertThat(threads.runShort(hot, call(), never)).isCompletedWithValue(Thread.currentThread());
      assertThat(threads.run(hot, call(), never).get().getName()).matches("search-\\d+");
    } finally {
      read.countDown();
    }
    assertThat(waiting)
        .map(CompletableFuture::join)
        .allMatch(thread -> !thread.isVirtual() && thread.getName().startsWith("search-hdd-"));
  }
}
