package io.tideline.lsm.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.junit.jupiter.api.Test;

/** A virtual thread that loads a class keeps its carrier while it waits for a monitor. */
class BlockedCarriersTest {
  static final Object MONITOR = new Object();

  /** The test defines this class once for each thread. */
  static final class Loaded {
    static {
      synchronized (MONITOR) {
        MONITOR.notifyAll();
      }
    }

    private Loaded() {}
  }

  @Test
  void theOwnerOfAMonitorThatBlocksAllCarriersCanAwaitAVirtualThread() throws Exception {
    var scheduler = ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);
    int carriers = scheduler.getParallelism();
    byte[] bytes;
    try (InputStream in = getClass().getResourceAsStream("BlockedCarriersTest$Loaded.class")) {
      bytes = in.readAllBytes();
    }
    List<Future<?>> loads = new ArrayList<>();
    try (DiskWatch watch = DiskWatch.over(List.of())) {
      synchronized (MONITOR) {
        // The two further loads block the first spare carriers.
        for (int i = 0; i < carriers + 2; i++) {
          var load = new FutureTask<>(() -> MethodHandles.lookup().defineHiddenClass(bytes, true));
          Thread.startVirtualThread(load);
          loads.add(load);
        }
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (!Carriers.areAllBlocked()) {
          assertThat(end - System.nanoTime()).as("time left for the loads to block").isPositive();
          Thread.yield();
        }
        Thread awaited = Thread.startVirtualThread(() -> {});
        while (!awaited.join(Duration.ofMillis(DiskWatch.TICK_MILLIS))) {
          assertThat(end - System.nanoTime()).as("time left for a carrier").isPositive();
          watch.tick();
        }
      }
      for (Future<?> load : loads) {
        load.get(60, TimeUnit.SECONDS);
      }
      watch.tick();
      assertThat(scheduler.getParallelism()).isEqualTo(carriers);
    }
  }
}
