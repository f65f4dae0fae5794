package io.tideline.lab.bench.tablestore;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

/** Threads that each make one call after another. Each has a connection to the gateway. */
final class Callers {

  /** A kind of call. */
  interface Call {
    void make(GatewayConnection connection, int number) throws IOException;
  }

  private final int count;
  private final int gatewayPort;
  private final Duration timeout;
  private final InstantSource clock;

  Callers(int count, int gatewayPort, Duration timeout, InstantSource clock) {
    this.count = count;
    this.gatewayPort = gatewayPort;
    this.timeout = timeout;
    this.clock = clock;
  }

  /** Makes so many calls in all, numbered from 0. The first failure ends them. */
  void run(Call call, int calls) throws IOException, InterruptedException {
    AtomicInteger next = new AtomicInteger();
    Callable<Integer> caller =
        () -> {
          // Also for native calls, so that both ways pay for opening it.
          try (GatewayConnection connection = new GatewayConnection(gatewayPort, timeout, clock)) {
            int number;
            while ((number = next.getAndIncrement()) < calls) {
              call.make(connection, number);
            }
            return number;
          } finally {
            next.set(calls);
          }
        };
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("caller-", 0).factory())) {
      List<Future<Integer>> running = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        running.add(threads.submit(caller));
      }
      for (Future<Integer> one : running) {
        var _ = one.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("a caller has ended with " + e.getCause(), e);
    }
  }
}
