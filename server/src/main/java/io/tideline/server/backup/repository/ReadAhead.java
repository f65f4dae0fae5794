package io.tideline.server.backup.repository;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.ToLongFunction;

/**
 * Reads many objects at once, and hands them out in order. A failure shows only when its object's
 * turn has come, so it does no harm to a caller that stops earlier.
 *
 * <p>Threading: confined. Lifetime: no read outlives {@link #close}.
 */
public final class ReadAhead<K, V> implements AutoCloseable {

  /** Of the objects that are being read or wait. A larger one is read alone. */
  static final long BYTES_MAX = 16 << 20;

  /** Reads one object. It is called by many threads. */
  public interface Reader<K, V> {
    V read(K key) throws IOException;
  }

  private final List<K> keys;
  private final ToLongFunction<K> size;
  private final Reader<K, V> reader;
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("backup-read").factory());
  private final Queue<Future<V>> ahead = new ArrayDeque<>();
  private long aheadBytes;
  private int taken;

  /**
   * @param size the bytes that an object takes in memory
   */
  public ReadAhead(List<K> keys, ToLongFunction<K> size, Reader<K, V> reader) {
    this.keys = keys;
    this.size = size;
    this.reader = reader;
  }

  /** For objects of unknown size, of which only a few are read at once. */
  public ReadAhead(List<K> keys, Reader<K, V> reader) {
    this(keys, _ -> BYTES_MAX / Transfers.PARALLEL, reader);
  }

  /** Reads objects that all fit in memory. */
  static <K, V> List<V> all(List<K> keys, Reader<K, V> reader) throws IOException {
    List<V> all = new ArrayList<>();
    try (ReadAhead<K, V> objects = new ReadAhead<>(keys, _ -> 0, reader)) {
      while (objects.hasNext()) {
        all.add(objects.next());
      }
    }
    return all;
  }

  public boolean hasNext() {
    return taken < keys.size();
  }

  /** The object of the next key. After a failure, the next call goes on with the key after it. */
  public V next() throws IOException {
    startReads();
    Future<V> first = ahead.remove();
    aheadBytes -= size.applyAsLong(keys.get(taken++));
    try {
      return first.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while a backup target was read");
    } catch (ExecutionException e) {
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      Throwables.throwIfInstanceOf(cause, IOException.class);
      Throwables.throwIfUnchecked(cause);
      throw new IllegalStateException("a defect in a read", cause);
    }
  }

  private void startReads() {
    int end = Math.min(keys.size(), taken + Transfers.SMALL_PARALLEL);
    for (K key : keys.subList(taken + ahead.size(), end)) {
      long bytes = size.applyAsLong(key);
      if (!ahead.isEmpty() && aheadBytes + bytes > BYTES_MAX) {
        return;
      }
      aheadBytes += bytes;
      ahead.add(threads.submit(() -> reader.read(key)));
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
    threads.close();
  }
}
