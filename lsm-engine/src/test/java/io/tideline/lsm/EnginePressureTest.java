package io.tideline.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.compaction.CompactionPicker.Urgency;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.lsm.testing.Await;
import io.tideline.lsm.testing.CrashFileSystem;
import io.tideline.lsm.testing.CrashFileSystem.Order;
import io.tideline.lsm.testing.DelegatingFileSystem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Back-pressure, and whose work goes first. Threads are held by tasks that wait for a latch. */
class EnginePressureTest {

  private static final byte[] T = "timeline".getBytes(StandardCharsets.US_ASCII);
  private static final EngineOptions OPTIONS =
      EngineOptions.DEFAULTS.withMemtableBytes(1 << 20).withRunsPerTier(4);

  private final CrashFileSystem disk = new CrashFileSystem(Order.ORDERED);
  private final CountDownLatch held = new CountDownLatch(1);
  private EngineResources resources;
  private Engine engine;
  private long index;

  @BeforeEach
  void open() throws Exception {
    resources = EngineResources.create(disk, 64 << 20, 1 << 20, 1);
    engine = Engine.open(Path.of("/engine"), OPTIONS, resources);
  }

  @AfterEach
  void close() throws Exception {
    held.countDown();
    engine.close();
    assertThat(resources.memtableBytesUsed()).isZero();
    resources.close();
    assertThat(disk.openHandles()).isZero();
  }

  private void await() {
    try {
      held.await();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private void append(int bytes) throws Exception {
    index++;
    engine.apply(
        new WriteBatch()
            .clear(new LogPosition(index, 1))
            .append(T, index, index, 0, new byte[bytes]));
  }

  @Test
  void runsThatCompactionHasNotMergedDelayAndThenRefuseWriters() throws Exception {
    resources.compactionThreads().submit(Urgency.TOO_MANY_RUNS, this::await);
    List<Pressure> seen = new ArrayList<>();
    for (int run = 1; run <= 40; run++) {
      append(10);
      engine.flush().get();
      int runs = run;
      Await.until("the run is counted", () -> isCounted(runs));
      seen.add(engine.pressure());
      assertThat(engine.isCompactionBehind()).isEqualTo(run >= 16);
    }
    assertThat(engine.pressure())
        .isEqualTo(new Pressure(Pressure.Level.REFUSE, Pressure.Reason.RUN_COUNT, 1.0));
    assertThat(seen.getFirst()).isEqualTo(Pressure.NONE);
    assertThat(seen)
        .contains(new Pressure(Pressure.Level.DELAY, Pressure.Reason.RUN_COUNT, 20 / 40.0));
    held.countDown();
    engine.awaitQuiescence();
    assertThat(engine.pressure()).isEqualTo(Pressure.NONE);
  }

  private boolean isCounted(int runs) {
    return engine.pressure().fill() == (runs < 16 ? 0.0 : runs / 40.0);
  }

  @Test
  void memtablesThatAreNotFlushedDelayAndThenRefuseWriters() throws Exception {
    resources.flushThreads().execute(this::await);
    resources.flushThreads().execute(this::await);
    Pressure.Level highest = Pressure.Level.NONE;
    for (int i = 0; i < 200 && highest != Pressure.Level.REFUSE; i++) {
      append(500 << 10);
      Pressure now = engine.pressure();
      if (now.level() != Pressure.Level.NONE) {
        assertThat(now.reason()).isEqualTo(Pressure.Reason.MEMTABLE_POOL);
        assertThat(now.level()).isGreaterThanOrEqualTo(highest);
        assertThat(now.fill()).isBetween(0.70, 1.0);
        assertThat(now.level() == Pressure.Level.REFUSE).isEqualTo(now.fill() >= 0.90);
        highest = now.level();
      }
    }
    assertThat(highest).isEqualTo(Pressure.Level.REFUSE);
    held.countDown();
    engine.flush().get();
    Await.until("memory is free again", () -> engine.pressure().equals(Pressure.NONE));
  }

  /**
   * Writers that wait for memory do not flush what little they have: each flush would be smaller
   * than the last, though it costs the same syncs, and the engines would never catch up.
   */
  @Test
  void flushesStayLargeWhileManyEnginesWaitForMemory() throws Exception {
    int count = 16;
    int batches = 1_000;
    List<Engine> engines = new ArrayList<>();
    try (EngineResources slow = EngineResources.create(slowFlushes(), 2 << 20, 1 << 20, 1);
        ExecutorService writers = Executors.newFixedThreadPool(count)) {
      slow.flushThreads().execute(this::await);
      slow.flushThreads().execute(this::await);
      List<Future<?>> all = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        Engine one = Engine.open(Path.of("/engine-" + i), OPTIONS, slow);
        engines.add(one);
        all.add(writers.submit(() -> write(one, batches)));
      }
      Await.until("no memory is left", () -> engines.getFirst().pressure().fill() > 0.98);
      held.countDown();
      for (Future<?> one : all) {
        one.get();
      }
      long flushes = engines.stream().mapToLong(one -> one.stats().flushes()).sum();
      for (Engine one : engines) {
        one.close();
      }
      assertThat(flushes).as("some 32 MiB through 2 MiB of memory").isLessThan(200);
    }
  }

  private DelegatingFileSystem slowFlushes() {
    return new DelegatingFileSystem() {
      @Override
      protected FileSystem delegate() {
        return disk;
      }

      @Override
      public StorageFile open(Path path, Mode mode) throws IOException {
        if (mode == Mode.CREATE_NEW && path.toString().endsWith(".sst")) {
          LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(4));
        }
        return super.open(path, mode);
      }
    };
  }

  private static Void write(Engine engine, int batches) throws IOException {
    for (int i = 1; i <= batches; i++) {
      engine.apply(
          new WriteBatch().clear(new LogPosition(i, 1)).append(T, i, i, 0, new byte[2 << 10]));
    }
    return null;
  }

  /** Else what has expired fills the disk of a node that is always behind. */
  @Test
  void whatHasExpiredIsDroppedThoughOthersAlwaysHaveRunsToMerge() throws Exception {
    append(10);
    engine.flush().get();
    mergeForOthers();
    engine.apply(new WriteBatch().clear(new LogPosition(++index, 1)).expireBefore(index));
    engine.flush().get();
    Await.until("rows are dropped", () -> engine.stats().tablesDroppedWhole() == 1);
  }

  /** A merge that is due already waits for the others' and must not keep it waiting. */
  @Test
  void whatHasExpiredIsDroppedBeforeAMergeThatWaits() throws Exception {
    mergeForOthers();
    flushRuns(OPTIONS.runsPerTier());
    long expired = index;
    flushRuns(OPTIONS.runsPerTier()); // These stay, and could be merged as well.
    engine.apply(new WriteBatch().clear(new LogPosition(++index, 1)).expireBefore(expired + 1));
    engine.flush().get();
    Await.until(
        "rows are dropped", () -> engine.stats().tablesDroppedWhole() == OPTIONS.runsPerTier());
  }

  /** They came while the first of them waited for a turn: nobody knew then that it is urgent. */
  @Test
  void manyRunsAreGatheredBeforeOthersMerge() throws Exception {
    resources.compactionThreads().submit(Urgency.TOO_MANY_RUNS, this::await);
    AtomicLong gathered = new AtomicLong();
    resources
        .compactionThreads()
        .submit(Urgency.MERGE, () -> gathered.set(engine.stats().compactions()));
    flushRuns(30);
    held.countDown();
    engine.awaitQuiescence();
    assertThat(gathered).hasPositiveValue();
  }

  private void flushRuns(int count) throws Exception {
    for (int run = 0; run < count; run++) {
      append(10);
      engine.flush().get();
    }
  }

  private void mergeForOthers() {
    if (held.getCount() > 0) {
      resources.compactionThreads().submit(Urgency.TOO_MANY_RUNS, this::mergeForOthers);
    }
  }

  @Test
  void theMostUrgentJobGoesFirstAndEqualOnesInTurn() throws Exception {
    List<String> order = new ArrayList<>();
    CompactionThreads threads = resources.compactionThreads();
    threads.submit(Urgency.TOO_MANY_RUNS, this::await);
    CountDownLatch done = new CountDownLatch(4);
    for (Urgency urgency : List.of(Urgency.COLD, Urgency.MERGE, Urgency.SPACE)) {
      threads.submit(
          urgency,
          () -> {
            order.add(urgency.name());
            done.countDown();
          });
    }
    threads.submit(
        Urgency.MERGE,
        () -> {
          order.add("MERGE too");
          done.countDown();
        });
    CompactionThreads.Ticket withdrawn =
        threads.submit(Urgency.TOO_MANY_RUNS, () -> order.add("withdrawn"));
    assertThat(threads.withdraw(withdrawn)).isTrue();
    held.countDown();
    done.await();
    assertThat(order).containsExactly("MERGE", "MERGE too", "SPACE", "COLD");
  }
}
