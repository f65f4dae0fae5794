package io.tideline.lsm.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.testing.Await;
import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandleProxies;
import java.lang.invoke.MethodHandles;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A virtual thread keeps its carrier while it, or a thread that it waits for, sets up a class. */
class CarrierWatchTest {
  private static final VirtualThreadSchedulerMXBean SCHEDULER =
      ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);

  /** Stands for the lock of a jar. */
  static final Object MONITOR = new Object();

  /** The tests define this class anew for each initialisation. */
  static final class Loaded {
    static {
      synchronized (MONITOR) {
        MONITOR.notifyAll();
      }
    }

    private Loaded() {}
  }

  private final int carriers = SCHEDULER.getParallelism();
  private final List<Future<?>> holders = new ArrayList<>();

  @AfterEach
  void endHolders() throws Exception {
    for (Future<?> holder : holders) {
      Await.until("a thread that held a carrier has ended", holder::isDone);
      holder.get();
    }
  }

  @Test
  void aThreadRunsAlthoughAllCarriersWaitForAMonitor() throws Exception {
    byte[] bytes = loadedClass();
    try (CarrierWatch watch = new CarrierWatch()) {
      synchronized (MONITOR) {
        // The two further threads hold the first spare carriers.
        holdCarriers(carriers + 2, () -> MethodHandles.lookup().defineHiddenClass(bytes, true));
        awaitQueuedThread(watch::tick);
      }
      endHolders();
      Await.until(
          "the spare carriers are given back",
          () -> {
            watch.tick();
            return SCHEDULER.getParallelism() == carriers;
          });
    }
  }

  /** Such carriers count as runnable. The watch of a node ticks by itself. */
  @Test
  void aThreadRunsAlthoughAllCarriersWaitForAnInitialiser() throws Exception {
    var lookup = MethodHandles.lookup().defineHiddenClass(loadedClass(), false);
    Callable<?> initialise = () -> lookup.ensureInitialized(lookup.lookupClass());
    try (DiskWatch watch = DiskWatch.over(List.of())) {
      watch.start();
      synchronized (MONITOR) {
        holdCarriers(carriers, initialise);
        awaitQueuedThread(() -> {});
      }
    }
    assertThat(SCHEDULER.getParallelism()).isEqualTo(carriers);
  }

  @Test
  void noClassIsReadFromAJarWhileCarriersAreStuck() throws Exception {
    byte[] bytes = loadedClass();
    try (OwnEngine engine = new OwnEngine()) {
      Class<?> type = engine.loadClass(CarrierWatch.class.getName());
      Constructor<?> constructor = type.getDeclaredConstructor();
      Method method = type.getDeclaredMethod("tick");
      constructor.setAccessible(true);
      method.setAccessible(true);
      try (AutoCloseable watch = (AutoCloseable) constructor.newInstance()) {
        Runnable tick =
            MethodHandleProxies.asInterfaceInstance(
                Runnable.class, MethodHandles.lookup().unreflect(method).bindTo(watch));
        tick.run();
        engine.read.clear();
        synchronized (MONITOR) {
          holdCarriers(carriers, () -> MethodHandles.lookup().defineHiddenClass(bytes, true));
          awaitQueuedThread(tick);
        }
      }
      assertThat(engine.read).isEmpty();
    }
  }

  /** Returns when each carrier has one of the threads. */
  private void holdCarriers(int threads, Callable<?> stuck) {
    Semaphore begun = new Semaphore(0);
    for (int i = 0; i < threads; i++) {
      var holder =
          new FutureTask<>(
              () -> {
                begun.release();
                return stuck.call();
              });
      Thread.startVirtualThread(holder);
      holders.add(holder);
    }
    Await.until("all carriers are held", () -> begun.availablePermits() >= carriers);
  }

  private static void awaitQueuedThread(Runnable tick) {
    Thread queued = Thread.startVirtualThread(() -> {});
    Await.until(
        "the queued thread has run",
        () -> {
          tick.run();
          return !queued.isAlive();
        });
  }

  private byte[] loadedClass() throws IOException {
    try (InputStream in = getClass().getResourceAsStream("CarrierWatchTest$Loaded.class")) {
      return in.readAllBytes();
    }
  }

  /** Reads the engine's classes again, as a process that has just started does. */
  private static final class OwnEngine extends URLClassLoader {
    final List<String> read = new CopyOnWriteArrayList<>();

    OwnEngine() {
      super(
          new URL[] {location(CarrierWatch.class), location(org.slf4j.Logger.class)},
          getPlatformClassLoader());
    }

    private static URL location(Class<?> type) {
      return type.getProtectionDomain().getCodeSource().getLocation();
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
      read.add(name);
      return super.findClass(name);
    }
  }
}
