package io.tideline.lab.bench.fanout;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** Threads that each have one call under way. */
final class Callers {
  private Callers() {}

  /** Allows the first call in any case, since no figure follows from none. */
  static IntPredicate during(LongSupplier nanoClock, Duration length) {
    long end = nanoClock.getAsLong() + length.toNanos();
    return number -> number == 0 || nanoClock.getAsLong() < end;
  }

  /** Has callers make numbered calls while those are allowed, and returns how many they made. */
  static long call(int callers, IntPredicate allowed, IntConsumer call) {
    AtomicInteger next = new AtomicInteger();
    Runnable caller =
        () -> {
          for (int i = next.getAndIncrement(); allowed.test(i); i = next.getAndIncrement()) {
            call.accept(i);
          }
        };
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Stream.generate(() -> CompletableFuture.runAsync(caller, threads))
          .limit(callers)
          .toList()
          .forEach(CompletableFuture::join);
    }
    return next.get() - (long) callers; // Each caller's last number was refused.
  }
}
