package io.tideline.server.service;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SEARCH_BUSY;

import com.google.common.util.concurrent.Uninterruptibles;
import io.tideline.server.search.index.IndexView;
import io.tideline.server.search.query.SearchLimits;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads that search indexes. They are few, so that searches leave processors to reads and
 * writes; and they are platform threads, which are preempted and keep their analyzers.
 *
 * <p>Threading: safe for many threads.
 */
final class SearchThreads implements AutoCloseable {

  /** Each holds a view of an engine. With ordinary searches it is a fraction of a second's work. */
  private static final int WAITING_MAX = 1_000;

  private static final long RETRY_AFTER_MILLIS = 100;
  private static final long IDLE_SECONDS = 60;

  private final ThreadPoolExecutor pool;

  SearchThreads() {
    // Two at least, or one slow search would stop all others.
    int threads = Math.max(2, Runtime.getRuntime().availableProcessors() / 2);
    pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(WAITING_MAX),
            Thread.ofPlatform().daemon().name("search-", 0).factory());
    pool.allowCoreThreadTimeOut(true);
  }

  /** Runs a search of an index, and closes that in any case. Refuses with SEARCH_BUSY. */
  <T> CompletableFuture<T> run(IndexView index, Callable<T> search) {
    CompletableFuture<T> result = new CompletableFuture<>();
    try {
      pool.execute(
          () -> {
            try (index) {
              result.complete(search.call());
            } catch (Throwable e) {
              result.completeExceptionally(e);
            }
          });
    } catch (RejectedExecutionException e) {
      index.close();
      throw Failure.of(
              ERROR_REASON_SEARCH_BUSY,
              WAITING_MAX
                  + " searches of partitions wait on this node; retry later, with fewer at once")
          .withLimit(Integer.toString(WAITING_MAX))
          .withRetryAfterMillis(RETRY_AFTER_MILLIS)
          .toException();
    }
    return result;
  }

  int waiting() {
    return pool.getQueue().size();
  }

  /** After the calls have ended, which ends their searches; before the engines' memory is freed. */
  @Override
  public void close() {
    pool.shutdown();
    var _ =
        Uninterruptibles.awaitTerminationUninterruptibly(
            pool, SearchLimits.MILLIS_MAX, TimeUnit.MILLISECONDS);
  }
}
