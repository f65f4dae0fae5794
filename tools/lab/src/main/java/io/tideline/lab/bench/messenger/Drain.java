package io.tideline.lab.bench.messenger;

import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Times the wait at the end of a turn, until all is delivered. Work that a system has put off must
 * count. A timer that it waits for must not, because a steady load would fill that time. So the
 * wait counts for no longer than the CPU time that the client and all servers use in it.
 */
final class Drain {
  interface Wait {
    void run() throws InterruptedException;
  }

  private final LongSupplier nanoClock;
  private final LongSupplier cpuNanos;

  Drain(LongSupplier nanoClock, LongSupplier cpuNanos) {
    this.nanoClock = nanoClock;
    this.cpuNanos = cpuNanos;
  }

  /** Call it before the turn, since finding the servers' processes takes milliseconds. */
  static Drain ofAllProcesses(LongSupplier nanoClock) {
    ProcessHandle client = ProcessHandle.current();
    List<ProcessHandle> all = Stream.concat(Stream.of(client), client.descendants()).toList();
    return new Drain(
        nanoClock,
        () ->
            all.stream()
                .flatMap(process -> process.info().totalCpuDuration().stream())
                .mapToLong(Duration::toNanos)
                .sum());
  }

  long nanos(Wait wait) throws InterruptedException {
    long start = nanoClock.getAsLong();
    long cpuBefore = cpuNanos.getAsLong();
    wait.run();
    long elapsed = nanoClock.getAsLong() - start;
    long busy = cpuNanos.getAsLong() - cpuBefore;
    // A process that has ended takes its time out of the sum.
    return busy < 0 ? elapsed : Math.min(elapsed, busy);
  }
}
