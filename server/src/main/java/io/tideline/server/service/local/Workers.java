package io.tideline.server.service.local;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The virtual threads that work for one request, beside its own.
 *
 * <p>Threading: safe for many threads. Work that is nested shares the same limit.
 */
final class Workers {

  private static final ThreadFactory THREADS = Thread.ofVirtual().name("local-call").factory();

  private final Semaphore free = new Semaphore(LocalCalls.CONCURRENT_CALLS_MAX - 1);

  /** As {@link LocalCalls#mapConcurrently}. */
  <T, R> List<R> map(List<T> items, Function<? super T, ? extends R> work) {
    AtomicReferenceArray<R> results = new AtomicReferenceArray<>(items.size());
    AtomicInteger next = new AtomicInteger();
    AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    Runnable loop =
        () -> {
          try {
            int index;
            while (failure.get() == null && (index = next.getAndIncrement()) < items.size()) {
              results.set(index, work.apply(items.get(index)));
            }
          } catch (RuntimeException | Error e) {
            failure.compareAndSet(null, e);
          }
        };
    List<Thread> started = new ArrayList<>();
    while (started.size() + 1 < items.size() && free.tryAcquire()) {
      Thread thread = THREADS.newThread(loop);
      thread.start();
      started.add(thread);
    }
    loop.run();
    // No write may go on after the adapter has answered. Each call ends by the deadline.
    started.forEach(Uninterruptibles::joinUninterruptibly);
    free.release(started.size());
    Throwable first = failure.get();
    if (first != null) {
      Throwables.throwIfUnchecked(first);
    }
    return IntStream.range(0, items.size()).mapToObj(results::get).toList();
  }
}
