package io.tideline.lsm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.lsm.testing.Await;
import io.tideline.lsm.testing.CrashFileSystem;
import io.tideline.lsm.testing.DelegatingFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The one filter over a record table of all runs: what it saves, and that it hides nothing. */
class EngineRecordFilterTest {

  private static final Path DIRECTORY = Path.of("/engine");
  private static final int TABLE = 1;
  private static final int RUNS = 12;
  private static final int RUN_KEYS = 200;
  private static final int LOOK_UPS = 2_000;
  private static final long CACHE_BYTES = 1 << 20;

  /** A probe for each look-up, and one of each run for up to 6 % of them. */
  private static final long FILTERED_PROBES_MAX = LOOK_UPS + LOOK_UPS * RUNS * 6 / 100;

  /** Few keys lie outside the key range of a run. */
  private static final long UNFILTERED_PROBES_MIN = LOOK_UPS * (RUNS - 1);

  private static final EngineOptions OPTIONS =
      EngineOptions.DEFAULTS.withRunsPerTier(32).withFilteredTable(TABLE);

  private final Disk disk = new Disk();
  private EngineResources resources;
  private Engine engine;
  private long index;

  /** The keys from 0 to below this number are written. */
  private int keys;

  /** Closing the resources fails if a filter's memory was not freed. */
  @AfterEach
  void close() throws IOException {
    disk.mayRead.complete(null);
    engine.close();
    resources.close();
  }

  @Test
  void anAbsentKeyCostsOneProbeHoweverManyRunsThereAre() throws Exception {
    open(CACHE_BYTES);
    try (ReadView before = engine.view()) {
      buildFilter();

      assertThat(probesForAbsentKeys(before)).isGreaterThan(UNFILTERED_PROBES_MIN);
    }
    assertThat(probesForAbsentKeys()).isBetween((long) LOOK_UPS, FILTERED_PROBES_MAX);
    assertAllKeysAreFound();
  }

  @Test
  void keysThatComeLaterAreFoundInEveryLayer() throws Exception {
    open(CACHE_BYTES);
    buildFilter();

    write(RUN_KEYS);
    assertAllKeysAreFound();
    engine.flush().get();
    assertAllKeysAreFound();
    engine.apply(withNewKeys(batch().erase(key(-1)), RUN_KEYS));
    assertAllKeysAreFound();
    engine.compactAll().get();
    assertAllKeysAreFound();
  }

  @Test
  void aFullFilterIsReplacedByALargerOne() throws Exception {
    open(CACHE_BYTES);
    buildFilter();

    write(9 * keys);
    engine.flush().get();
    buildFilter();

    assertThat(probesForAbsentKeys()).isLessThan(FILTERED_PROBES_MAX);
    assertAllKeysAreFound();
  }

  @Test
  void anOlderViewStillShowsWhatTheFilterLeavesOut() throws Exception {
    open(CACHE_BYTES);
    byte[] expiring = "expiring".getBytes(UTF_8);
    engine.apply(batch().putRecord(TABLE, expiring, expiring, 1_000));
    engine.flush().get();
    try (ReadView older = engine.view()) {
      engine.apply(batch().time(1_000));
      engine.flush().get();
      buildFilter();

      assertThat(older.record(TABLE, expiring)).contains(expiring);
    }
    try (ReadView view = engine.view()) {
      assertThat(view.record(TABLE, expiring)).isEmpty();
    }
  }

  @Test
  void flushesAndCompactionsGoOnDuringABuildAndLoseNoKey() throws Exception {
    open(CACHE_BYTES);
    beginBuildAndHoldIt();

    assertAllKeysAreFound();
    write(RUN_KEYS);
    engine.flush().get();
    engine.compactAll().get();
    disk.mayRead.complete(null);
    engine.awaitQuiescence();

    assertAllKeysAreFound();
    long misses = engine.stats().filterMisses();
    assertThat(probesForAbsentKeys()).isLessThan(FILTERED_PROBES_MAX);
    assertThat(engine.stats().filterMisses() - misses).isGreaterThan(LOOK_UPS * 9L / 10);
  }

  @Test
  void closingWaitsForABuildToLetGoOfItsTables() throws Exception {
    open(CACHE_BYTES);
    beginBuildAndHoldIt();
    FutureTask<Long> closed =
        new FutureTask<>(
            () -> {
              engine.close();
              return resources.blockCacheBytesUsed();
            });
    Thread closing = Thread.ofPlatform().name("closing").start(closed);

    Await.until(
        "closing waits", () -> closing.getState() == Thread.State.WAITING || closed.isDone());
    assertThat(closed).isNotDone();
    disk.mayRead.complete(null);

    assertThat(closed.get()).as("bytes held after closing").isZero();
  }

  @Test
  void aBuildThatCannotReadIsTriedAgain() throws Exception {
    open(CACHE_BYTES);
    disk.failuresLeft.set(1);
    buildFilter();

    assertThat(disk.failuresLeft.get()).isZero();
    assertThat(engine.failure()).isNull();
    assertAllKeysAreFound();
    buildFilter();
    assertThat(probesForAbsentKeys()).isLessThan(FILTERED_PROBES_MAX);
    assertAllKeysAreFound();
  }

  @Test
  void withoutRoomInTheCacheTheRunsAreAsked() throws Exception {
    open(4 << 10);
    buildFilter();

    assertThat(probesForAbsentKeys()).isGreaterThan(UNFILTERED_PROBES_MIN);
    assertThat(disk.buildReads.get()).isZero();
    assertAllKeysAreFound();
  }

  @Test
  void presentKeysAndOtherTablesCauseNoBuild() throws Exception {
    open(CACHE_BYTES);
    assertAllKeysAreFound();
    try (ReadView view = engine.view()) {
      for (int i = 0; i < keys; i++) {
        assertThat(view.record(TABLE + 1, key(i))).isEmpty();
      }
    }
    engine.awaitQuiescence();

    assertThat(disk.buildReads.get()).isZero();
  }

  /** Opens an engine that has many runs, and no filter yet. */
  private void open(long cacheBytes) throws Exception {
    resources = EngineResources.create(disk, 16 << 20, cacheBytes, 1);
    resources.setFilterProbesMin(LOOK_UPS);
    engine = Engine.open(DIRECTORY, OPTIONS, resources);
    for (int run = 0; run < RUNS; run++) {
      write(RUN_KEYS);
      engine.flush().get();
    }
    engine.close();
    engine = Engine.open(DIRECTORY, OPTIONS, resources);
    assertThat(engine.stats().runs()).isEqualTo(RUNS);
  }

  /** One look-up at a time, until they have paid for exactly one attempt. */
  private void buildFilter() throws Exception {
    int readsBefore = disk.buildReads.get();
    for (int i = 1; i <= LOOK_UPS && disk.buildReads.get() == readsBefore; i++) {
      try (ReadView view = engine.view()) {
        assertThat(view.record(TABLE, key(-i))).isEmpty();
      }
      engine.awaitQuiescence();
    }
  }

  private void beginBuildAndHoldIt() throws IOException {
    disk.mayRead = new CompletableFuture<>();
    var _ = probesForAbsentKeys();
    Await.until("the build reads", () -> disk.buildReads.get() > 0);
  }

  private long probesForAbsentKeys() throws IOException {
    try (ReadView view = engine.view()) {
      return probesForAbsentKeys(view);
    }
  }

  private long probesForAbsentKeys(ReadView view) throws IOException {
    long before = engine.stats().filterProbes();
    for (int i = 1; i <= LOOK_UPS; i++) {
      assertThat(view.record(TABLE, key(-i))).isEmpty();
    }
    return engine.stats().filterProbes() - before;
  }

  private void assertAllKeysAreFound() throws IOException {
    try (ReadView view = engine.view()) {
      for (int i = 0; i < keys; i++) {
        assertThat(view.record(TABLE, key(i))).contains(key(i));
      }
    }
  }

  private void write(int count) throws IOException {
    engine.apply(withNewKeys(batch(), count));
  }

  private WriteBatch withNewKeys(WriteBatch batch, int count) {
    for (int end = keys + count; keys < end; keys++) {
      batch.putRecord(TABLE, key(keys), key(keys), WriteBatch.NEVER);
    }
    return batch;
  }

  private WriteBatch batch() {
    return new WriteBatch().clear(new LogPosition(++index, 1));
  }

  /** Scattered, so that all runs cover the same range. */
  private static byte[] key(int number) {
    return ByteBuffer.allocate(Long.BYTES).putLong(number * 0x9E3779B97F4A7C15L).array();
  }

  /** Counts, holds and fails the reads of builds. */
  private static final class Disk extends DelegatingFileSystem {
    final AtomicInteger buildReads = new AtomicInteger();
    final AtomicInteger failuresLeft = new AtomicInteger();
    volatile CompletableFuture<Void> mayRead = CompletableFuture.completedFuture(null);

    private final FileSystem delegate = new CrashFileSystem(CrashFileSystem.Order.ORDERED);

    @Override
    protected FileSystem delegate() {
      return delegate;
    }

    @Override
    public StorageFile open(Path path, Mode mode) throws IOException {
      return new DelegatingFile(super.open(path, mode)) {
        @Override
        public int read(ByteBuffer dst, long position) throws IOException {
          if (Thread.currentThread().getName().startsWith("tideline-filter-")) {
            beforeBuildReads();
          }
          return super.read(dst, position);
        }
      };
    }

    private void beforeBuildReads() throws IOException {
      buildReads.incrementAndGet();
      mayRead.join();
      if (failuresLeft.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
        throw new IOException("the disk fails once");
      }
    }
  }
}
