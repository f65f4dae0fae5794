package io.tideline.server.backup.repository;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Moves several objects to or from a target at once, because each spends its time waiting. */
public final class Transfers {

  private static final int PARALLEL = 8;

  /** Moves one object, and returns its bytes. */
  public interface Transfer<T> {
    long run(T object) throws IOException;
  }

  private Transfers() {}

  /** Returns the bytes of all. When it returns or throws, no transfer is running. */
  public static <T> long run(List<T> objects, Transfer<T> transfer)
      throws IOException, InterruptedException {
    List<Future<Long>> running = new ArrayList<>();
    try (ExecutorService threads =
        Executors.newFixedThreadPool(
            PARALLEL, Thread.ofVirtual().name("backup-transfer").factory())) {
      objects.forEach(object -> running.add(threads.submit(() -> transfer.run(object))));
      try {
        long bytes = 0;
        for (Future<Long> one : running) {
          bytes += one.get();
        }
        return bytes;
      } catch (ExecutionException e) {
        if (e.getCause() instanceof IOException failure) {
          throw failure;
        }
        throw new IllegalStateException("a defect in a transfer", e.getCause());
      } finally {
        threads.shutdownNow();
      }
    }
  }
}
