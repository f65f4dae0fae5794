package io.tideline.lsm.memory;

import java.lang.foreign.MemorySegment;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The memory of all memtables of a process: equal slabs of one segment under one budget. The
 * segment is address space only; a slab becomes resident when it is first written, with its
 * neighbours of the same page. {@link #releaseIdlePages} returns pages to the system.
 *
 * <p>The budget says when a batch may begin, not whether it may end: a writer asks for what it
 * expects to need ({@link #tryTake}), waits while that is not to be had, and gets what it needs
 * beyond that in any case ({@link #takeAnyway}). So nothing stops half way because somebody
 * predicted too little.
 *
 * <p>Slabs are numbered; number {@code n} holds bytes {@code [n * SLAB_BYTES, (n + 1) *
 * SLAB_BYTES)} of {@link #memory}.
 *
 * <p>Threading: safe for many threads; a slab belongs to who took it until it is given back.
 *
 * <p>Lifetime: {@link #close} after every slab has come back.
 */
public final class MemoryPool implements AutoCloseable {

  /** Binary logarithm of {@link #SLAB_BYTES}. */
  public static final int SLAB_SHIFT = 14;

  /**
   * 16 KiB: small enough that a thousand memtables of a few rows cost 16 MiB, large enough that the
   * table of a full memtable's slabs stays in the processor's nearest cache.
   */
  public static final int SLAB_BYTES = 1 << SLAB_SHIFT;

  /** Smallest budget in bytes: room for a few batches of a few engines. */
  public static final long BYTES_MIN = 2L << 20;

  /**
   * Address space behind the budget, for {@link #takeAnyway}; costs nothing until it is written. A
   * batch of the largest size that is accepted ({@link #batchBytesMax}) finds room in half of it,
   * and no more than two such batches begin before memory has come back: each asks for half of the
   * budget first.
   */
  private static final long BEYOND_BYTES = 256L << 20;

  /** What freed slabs are filled with where assertions are enabled, to catch late readers. */
  static final byte POISON = (byte) 0xDB;

  private final NativeMemory system = new NativeMemory();
  private final MemorySegment memory;

  /** The budget. */
  private final int slabsMax;

  private final ReentrantLock lock = new ReentrantLock();

  /** Signalled when slabs come back. */
  private final Condition released = lock.newCondition();

  /** Guarded by {@link #lock}. */
  private final SlabMap map = new SlabMap();

  /** Guarded by {@link #lock}: how often slabs came back. */
  private long releases;

  /** Slabs handed out. Changed under {@link #lock}, read by gauges without. */
  private final AtomicInteger used = new AtomicInteger();

  /** Slabs that cannot come back for now, at most the budget. */
  private volatile int stranded;

  /**
   * @param bytes budget; rounded down to whole slabs, at least {@link #BYTES_MIN}
   */
  public MemoryPool(long bytes) {
    long slabs = bytes >>> SLAB_SHIFT;
    if (bytes < BYTES_MIN || slabs > Integer.MAX_VALUE) {
      throw new IllegalArgumentException(
          "memory pool of " + bytes + " bytes is outside " + BYTES_MIN + "..32 TiB");
    }
    slabsMax = (int) slabs;
    // With room for the page that is being discarded.
    memory =
        system.allocateLarge(
            ((slabs + slabs / 2 + SlabMap.SLABS_PER_PAGE) << SLAB_SHIFT) + BEYOND_BYTES);
  }

  /** All slabs. */
  MemorySegment memory() {
    return memory;
  }

  /** Largest batch that can be written, in bytes expected. */
  public long batchBytesMax() {
    return capacityBytes() / 2 + BEYOND_BYTES / 2;
  }

  /**
   * Takes {@code count} slabs, at most half of the budget, into {@code to} from {@code at} on, or
   * none at all if the budget has no room for them.
   */
  boolean tryTake(int count, int[] to, int at) {
    lock.lock();
    try {
      int held = stranded;
      if (used.get() - held + count > Math.max(count, slabsBeside(held))) {
        return false;
      }
      for (int i = at; i < at + count; i++) {
        to[i] = map.take();
      }
      used.addAndGet(count);
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** Takes a slab for what has begun and must end, within the budget or not. */
  int takeAnyway() {
    lock.lock();
    try {
      if ((long) (map.lowestFree() + 1) << SLAB_SHIFT > memory.byteSize()) {
        throw new AssertionError(
            "memory pool of " + capacityBytes() + " bytes: " + usedBytes() + " are in use");
      }
      used.incrementAndGet();
      return map.take();
    } finally {
      lock.unlock();
    }
  }

  /** Waits until slabs come back or the time is over; the caller tries again in either case. */
  public void awaitRelease(long timeoutMillis) throws InterruptedException {
    lock.lock();
    try {
      long seen = releases;
      long nanos = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
      while (releases == seen && nanos > 0) {
        nanos = released.awaitNanos(nanos);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Gives back the slabs in {@code [from, to)} of {@code slabs}. */
  void giveBack(int[] slabs, int from, int to) {
    int count = to - from;
    assert poison(slabs, from, to);
    lock.lock();
    try {
      for (int i = from; i < to; i++) {
        map.giveBack(slabs[i]);
      }
      used.addAndGet(-count);
      releases++;
      released.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns the pages to the system that have been free since the previous call. Called by one
   * thread, and seldom, because a page that is needed again costs a fault.
   */
  public void releaseIdlePages() {
    // Writers go on meanwhile, because a page counts as taken while it is discarded.
    for (int page = takeIdlePage(0); page >= 0; page = takeIdlePage(page + 1)) {
      long start = page * NativeMemory.HUGE_PAGE_BYTES;
      NativeMemory.discard(
          memory.asSlice(start, Math.min(NativeMemory.HUGE_PAGE_BYTES, memory.byteSize() - start)));
      lock.lock();
      try {
        map.giveBackDiscarded(page);
      } finally {
        lock.unlock();
      }
    }
  }

  /** Returns -1, and begins the next period, if there is no further one. */
  private int takeIdlePage(int firstPage) {
    lock.lock();
    try {
      int page = map.takeIdlePage(firstPage);
      if (page < 0) {
        map.beginPeriod();
      }
      return page;
    } finally {
      lock.unlock();
    }
  }

  private boolean poison(int[] slabs, int from, int to) {
    for (int i = from; i < to; i++) {
      memory.asSlice((long) slabs[i] << SLAB_SHIFT, SLAB_BYTES).fill(POISON);
    }
    return true;
  }

  /**
   * Tells how much waits for a stalled disk. The other disks always get a quarter of the budget, or
   * one batch, beyond the budget if need be.
   */
  public void setStrandedBytes(long bytes) {
    stranded = (int) Math.min(slabsMax, bytes >>> SLAB_SHIFT);
  }

  public long strandedBytes() {
    return (long) stranded << SLAB_SHIFT;
  }

  /** The share in use of the memory that is not stranded. */
  public double fill() {
    int held = stranded;
    return (double) Math.max(0, used.get() - held) / slabsBeside(held);
  }

  private int slabsBeside(int held) {
    return Math.max(slabsMax - held, slabsMax / 4);
  }

  public long usedBytes() {
    return (long) used.get() << SLAB_SHIFT;
  }

  /** The budget; {@link #usedBytes} may exceed it for as long as a batch that did is in memory. */
  public long capacityBytes() {
    return (long) slabsMax << SLAB_SHIFT;
  }

  @Override
  public void close() {
    if (used.get() != 0) {
      throw new IllegalStateException(
          "memory pool closed with " + used + " slabs in use: an engine or a view is still open");
    }
    system.freeLarge(memory);
  }
}
