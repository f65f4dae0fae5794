package io.tideline.tools.dump;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/**
 * Runs reads side by side and gives their results in order, so that small timelines do not cost a
 * round trip each. Not thread-safe.
 */
public final class OrderedReads<T> implements AutoCloseable {
  /** As many calls as {@link ClusterSource} makes at once. */
  private static final int RESULTS_MAX = 100;

  /** Small beside the command's heap. */
  private static final long BYTES_MAX = 4 << 20;

  private record Pending<T>(CompletableFuture<T> result, long bytes) {}

  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("ordered-reads").factory());
  private final Deque<Pending<T>> pending = new ArrayDeque<>();
  private long heldBytes;

  /**
   * @param bytes about what the read and its result hold in memory
   */
  public void add(Supplier<T> read, long bytes) {
    pending.addLast(new Pending<>(CompletableFuture.supplyAsync(read, threads), bytes));
    heldBytes += bytes;
  }

  /** If so, take a result before adding more. */
  public boolean isFull() {
    return pending.size() >= RESULTS_MAX || heldBytes >= BYTES_MAX;
  }

  public boolean isEmpty() {
    return pending.isEmpty();
  }

  /** Waits for the oldest result, or throws what its read has thrown. */
  public T take() {
    Pending<T> oldest = pending.removeFirst();
    heldBytes -= oldest.bytes();
    return TimelineReader.await(oldest.result());
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
