package io.tideline.lsm;

import io.tideline.lsm.memory.MemoryPool;
import io.tideline.lsm.memtable.Memtable;
import io.tideline.lsm.seeded.SeededBug;
import io.tideline.lsm.view.EngineView;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The way of a batch into the active memtable, and of a full memtable out of the way.
 *
 * <p>Threading: {@link #apply} is called by one thread at a time, the rest by any thread; {@link
 * #lock} guards the active memtable and orders all of it.
 */
final class WritePath {

  /**
   * How long a full memory pool is waited for before looking again whether the engine still runs.
   */
  private static final long MEMORY_WAIT_MILLIS = 100;

  private static final boolean PUBLISHES_BEFORE_WRITING =
      SeededBug.PUBLISHED_BEFORE_WRITTEN.isPlanted();

  private final long memtableBytes;
  private final EngineResources resources;
  private final MemoryPool pool;
  private final VersionSet versions;
  private final FlushQueue flushes;
  private final FaultHandler faults;
  private final Supplier<EngineView> view;
  private final Runnable checkOpen;
  private final long hashSeed;
  private final ReentrantLock lock = new ReentrantLock();

  /** Whether a batch that finds no memory fails instead of waiting. */
  private volatile boolean impatient;

  private volatile Consumer<WriteBatch> follower = batch -> {};

  /** Guarded by {@link #lock}: log index of the state before the active memtable. */
  private long rotatedLogIndex;

  /** Guarded by {@link #lock}: the state the last queued flush will make durable. */
  private EngineState frozenState;

  /**
   * @param memtableBytes as in {@link EngineOptions}
   * @param view makes a view of what is applied
   * @param checkOpen throws if the engine is closed
   */
  WritePath(
      long memtableBytes,
      EngineResources resources,
      VersionSet versions,
      Maintenance maintenance,
      Supplier<EngineView> view,
      Runnable checkOpen,
      long hashSeed) {
    this.memtableBytes = memtableBytes;
    this.resources = resources;
    this.pool = resources.memtablePool();
    this.versions = versions;
    this.flushes = maintenance.flushes();
    this.faults = maintenance.faults();
    this.view = view;
    this.checkOpen = checkOpen;
    this.hashSeed = hashSeed;
    frozenState = versions.durableState();
    rotatedLogIndex = frozenState.position().index();
  }

  private Memtable active() {
    return versions.published().version().active();
  }

  /** See {@link Engine#apply}. */
  void apply(WriteBatch batch) throws IOException {
    lock.lock();
    try {
      checkWorking();
      EngineState before = versions.published().state();
      if (batch.position().index() <= before.position().index()) {
        throw new IllegalArgumentException(
            "batch at log index "
                + batch.position().index()
                + " after index "
                + before.position().index()
                + " was applied");
      }
      reserve(batch);
      EngineState after = next(before, batch);
      if (PUBLISHES_BEFORE_WRITING) {
        versions.publish(versions.published().limit(), after);
      }
      Memtable active = active();
      try {
        Map<Integer, TimelineHead> bases = readBases(batch, active);
        active.apply(batch, bases::get);
      } catch (UnreadableException e) {
        throw e; // Nothing was written yet: the batch can be applied again.
      } catch (Throwable e) {
        faults.stop(e);
        throw e;
      }
      follower.accept(batch);
      versions.publish(active.limit(), after);
      if (active.bytes() >= 2 * memtableBytes) {
        rotate();
      }
    } finally {
      lock.unlock();
    }
  }

  private void checkWorking() throws IOException {
    checkOpen.run();
    faults.checkWorking();
  }

  private static EngineState next(EngineState before, WriteBatch batch) {
    byte[] configuration = batch.configuration();
    return new EngineState(
        batch.position(),
        configuration == null ? before.configuration() : configuration,
        Math.max(before.timeMillis(), batch.timeMillis()),
        Math.max(before.expireBeforeMillis(), batch.expireBeforeMillis()));
  }

  /** Takes memory for a batch, making room by flushing if there is none. */
  private void reserve(WriteBatch batch) throws IOException {
    long expected = active().expectedBytes(batch);
    long max = pool.batchBytesMax();
    if (expected > max) {
      throw new IllegalArgumentException(
          "batch of "
              + batch.size()
              + " changes at log index "
              + batch.position().index()
              + " needs up to "
              + expected
              + " bytes of memory, more than the limit of "
              + max);
    }
    while (!active().reserve(batch)) {
      if (impatient) {
        throw new IOException("no memory for a batch, and the engine is about to be closed");
      }
      if (resources.hasIdleFlushThread() && !rotate()) {
        resources.freeMemory();
      }
      try {
        pool.awaitRelease(MEMORY_WAIT_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while waiting for memtable memory");
      }
      checkWorking();
    }
  }

  /** As {@link Follower#applied}. */
  void tell(Consumer<WriteBatch> applied) {
    follower = applied;
  }

  /** See {@link Engine#stopWaiting}. */
  void stopWaiting() {
    impatient = true;
  }

  /** Reads what a batch needs of older layers, before anything of it is written. */
  private Map<Integer, TimelineHead> readBases(WriteBatch batch, Memtable active)
      throws IOException {
    if (!batch.hasDependentChanges()) {
      return Map.of();
    }
    Map<Integer, TimelineHead> bases = new HashMap<>();
    for (int i = 0; i < batch.size(); i++) {
      if (Memtable.needsBase(batch.type(i)) && !active.knowsLastId(batch.key(i))) {
        try (EngineView now = view.get()) {
          bases.put(i, now.fullHead(batch.key(i)));
        }
      }
    }
    return bases;
  }

  /** See {@link Engine#flush}. */
  CompletableFuture<EngineState> flush() {
    CompletableFuture<EngineState> done = new CompletableFuture<>();
    lock.lock();
    try {
      checkWorking();
      if (frozenState.equals(versions.published().state())) {
        flushes.whenFlushed(done, versions::durableState);
      } else {
        rotateNow(done);
      }
    } catch (IOException e) {
      done.completeExceptionally(e);
    } finally {
      lock.unlock();
    }
    return done;
  }

  /** Rotates if no apply is under way; another engine needs the memory. */
  boolean tryRotate() {
    if (!lock.tryLock()) {
      return false;
    }
    try {
      return !faults.isOver() && rotate();
    } finally {
      lock.unlock();
    }
  }

  /** Freezes the active memtable unless it is empty. Needs the lock. */
  private boolean rotate() {
    if (active().isEmpty()) {
      return false;
    }
    rotateNow(null);
    return true;
  }

  private void rotateNow(@Nullable CompletableFuture<EngineState> done) {
    Published now = versions.published();
    Memtable frozen = now.version().active();
    frozen.freeze();
    Memtable next = new Memtable(pool, frozen.generation() + 1, hashSeed);
    FrozenMemtable waiting = new FrozenMemtable(frozen, now.state(), rotatedLogIndex);
    frozenState = now.state();
    rotatedLogIndex = now.state().position().index();
    versions.rotate(next);
    next.release(); // The version holds it from here on.
    flushes.add(waiting, done);
  }

  /** Waits for the batch under way and gives up all layers. After {@link Maintenance#close}. */
  void close() throws IOException {
    lock.lock();
    try {
      versions.close();
    } finally {
      lock.unlock();
    }
  }
}
