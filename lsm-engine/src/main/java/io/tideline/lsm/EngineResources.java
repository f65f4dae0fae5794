package io.tideline.lsm;

import com.sun.management.UnixOperatingSystemMXBean;
import io.tideline.lsm.cache.BlockCache;
import io.tideline.lsm.cache.DiskReads;
import io.tideline.lsm.cache.FileCache;
import io.tideline.lsm.disk.DiskWatch;
import io.tideline.lsm.disk.WatchedDisk;
import io.tideline.lsm.fs.ColdLinks;
import io.tideline.lsm.fs.ColdStorage;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.memory.MemoryPool;
import io.tideline.lsm.view.HeadCache;
import java.io.Closeable;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * What all engines of a process share: the disk, the memory for memtables, the block cache and the
 * threads that flush and compact. Made once at start; closed after the last engine.
 *
 * <p>Threading: safe for many threads.
 */
public final class EngineResources implements Closeable {

  /** Two: one engine's slow disk should not hold up every other flush. */
  private static final int FLUSH_THREADS = 2;

  /**
   * Default limit: what a disk of a small server writes beside everything else, and more than one
   * core compresses.
   */
  public static final long COMPACTION_BYTES_PER_SECOND = 256L << 20;

  /**
   * Default limit: 16 MiB/s is a hundredth of a disk of today, and a terabyte is read once in
   * eighteen hours.
   */
  public static final long BACKGROUND_READ_BYTES_PER_SECOND = 16L << 20;

  /** Tables that may be open in any case. */
  private static final int OPEN_FILES_MIN = 64;

  /** More than this saves nothing: who has more tables reads few of them. */
  private static final int OPEN_FILES_MAX = 16 << 10;

  /** How often a compaction that lets flushes go first looks again. */
  private static final long YIELD_MILLIS = 10;

  /** A compaction goes on after this many looks: otherwise runs would pile up. */
  private static final int YIELDS_MAX = 50;

  /** How often free space is looked at, and what waited for it is tried again. */
  private static final long TICK_MILLIS = 1_000;

  /** Memtable memory goes back to the system when it was free for so many ticks, or twice that. */
  private static final int IDLE_MEMORY_TICKS = 15;

  /** A week: latent sector errors are found while the other replicas' copies are likely sound. */
  private static final long SCRUB_PERIOD_MILLIS = TimeUnit.DAYS.toMillis(7);

  /** Some milliseconds of probing runs: an engine that spends less needs no record filter. */
  private static final long FILTER_PROBES_MIN = 50_000;

  private final FileSystem fileSystem;
  private volatile ColdStorage coldStorage = ColdStorage.NONE;
  private final DiskReads diskReads;
  private final FileCache files;
  private final MemoryPool memtablePool;
  private final BlockCache blockCache;
  private volatile HeadCache headCache = new HeadCache();
  private final EngineClock clock;
  private volatile DiskWatch diskWatch = DiskWatch.NONE;
  private final ScrubLanes scrubLanes;
  private volatile long scrubPeriodMillis = SCRUB_PERIOD_MILLIS;
  private final ThreadPoolExecutor filterThread = pool(1, "tideline-filter-");
  private volatile long filterProbesMin = FILTER_PROBES_MIN;
  private final ThreadPoolExecutor flushThreads;
  private final CompactionThreads compactionThreads;
  private final ByteRateLimiter compactionRate;

  /** Of reads that nobody waits for: scrubbing and range hashes. */
  private final ByteRateLimiter backgroundReadRate;

  /** Flushes that the threads have: at most one of each engine. */
  private final Map<WatchedDisk, Integer> flushing = new ConcurrentHashMap<>();

  private final ScheduledExecutorService ticker;
  private final long tickMillis;
  private final ScheduledFuture<?> tick;
  private final List<Engine> engines = new CopyOnWriteArrayList<>();
  private final AtomicBoolean closed = new AtomicBoolean();

  /** Confined to the ticker's thread. */
  private long ticks;

  private EngineResources(
      FileSystem fileSystem,
      MemoryPool memtablePool,
      BlockCache blockCache,
      int compactionThreads,
      long tickMillis,
      EngineClock clock) {
    this.fileSystem = fileSystem;
    this.clock = clock;
    compactionRate = new ByteRateLimiter(clock::nanos, COMPACTION_BYTES_PER_SECOND);
    backgroundReadRate = new ByteRateLimiter(clock::nanos, BACKGROUND_READ_BYTES_PER_SECOND);
    diskReads = new DiskReads(this::coldDirectory, clock::nanos);
    files = new FileCache(fileSystem, diskReads, defaultOpenFilesMax());
    this.memtablePool = memtablePool;
    this.blockCache = blockCache;
    this.tickMillis = tickMillis;
    flushThreads = pool(FLUSH_THREADS, "tideline-flush-");
    scrubLanes = new ScrubLanes(fileSystem, clock, named("tideline-scrub-"), backgroundReadRate);
    this.compactionThreads =
        new CompactionThreads(compactionThreads, named("tideline-compaction-"), new EngineClock());
    ticker = Executors.newSingleThreadScheduledExecutor(named("tideline-engine-tick-"));
    tick = ticker.scheduleWithFixedDelay(this::tick, tickMillis, tickMillis, TimeUnit.MILLISECONDS);
  }

  private Optional<Path> coldDirectory(Path table) {
    return coldStorage.holds(table)
        ? Optional.of(ColdLinks.target(table).orElse(table).resolveSibling(""))
        : Optional.empty();
  }

  private void tick() {
    FreeSpace space = new FreeSpace(fileSystem);
    for (Engine engine : engines) {
      if (!engine.disk().isStalled()) {
        engine.tick(space);
      }
    }
    memtablePool.setStrandedBytes(strandedBytes());
    if (++ticks % IDLE_MEMORY_TICKS == 0) {
      memtablePool.releaseIdlePages();
    }
  }

  /** Memtables of stalled disks, and flushed ones that readers hold while they wait for one. */
  private long strandedBytes() {
    if (diskWatch.disks().stream().noneMatch(WatchedDisk::isStalled)) {
      return 0;
    }
    long flushable =
        engines.stream()
            .filter(engine -> !engine.disk().isStalled())
            .mapToLong(Engine::reservedBytes)
            .sum();
    return Math.max(0, memtablePool.usedBytes() - flushable);
  }

  /** A quarter of the handles this process may have: connections, logs and new tables need some. */
  private static int defaultOpenFilesMax() {
    long allowed =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
            ? system.getMaxFileDescriptorCount()
            : OPEN_FILES_MAX;
    return Math.clamp(allowed / 4, OPEN_FILES_MIN, OPEN_FILES_MAX);
  }

  private static ThreadPoolExecutor pool(int threads, String prefix) {
    return new ThreadPoolExecutor(
        threads, threads, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), named(prefix));
  }

  private static ThreadFactory named(String prefix) {
    AtomicInteger number = new AtomicInteger();
    return task -> {
      Thread thread = new Thread(task, prefix + number.incrementAndGet());
      thread.setDaemon(true);
      return thread;
    };
  }

  /**
   * Reserves the memory and starts the threads.
   *
   * @param fileSystem the disk
   * @param memtablePoolBytes off-heap bytes for the memtables of all engines together, at least 2
   *     MiB
   * @param blockCacheBytes off-heap bytes for decompressed blocks of all engines together, and for
   *     the indexes and filters of their tables
   * @param compactionThreads threads for compaction, at least 1; flushes have their own
   */
  public static EngineResources create(
      FileSystem fileSystem, long memtablePoolBytes, long blockCacheBytes, int compactionThreads) {
    return create(fileSystem, memtablePoolBytes, blockCacheBytes, compactionThreads, TICK_MILLIS);
  }

  /** With another tick than the usual, for tests of what waits for it. */
  static EngineResources create(
      FileSystem fileSystem,
      long memtablePoolBytes,
      long blockCacheBytes,
      int compactionThreads,
      long tickMillis) {
    return create(
        fileSystem,
        memtablePoolBytes,
        blockCacheBytes,
        compactionThreads,
        tickMillis,
        new EngineClock());
  }

  /** With other clocks, too. */
  static EngineResources create(
      FileSystem fileSystem,
      long memtablePoolBytes,
      long blockCacheBytes,
      int compactionThreads,
      long tickMillis,
      EngineClock clock) {
    if (blockCacheBytes < 0) {
      throw new IllegalArgumentException("blockCacheBytes " + blockCacheBytes + " is negative");
    }
    if (compactionThreads < 1) {
      throw new IllegalArgumentException("compactionThreads " + compactionThreads + " is below 1");
    }
    return new EngineResources(
        fileSystem,
        new MemoryPool(memtablePoolBytes),
        new BlockCache(blockCacheBytes),
        compactionThreads,
        tickMillis,
        clock);
  }

  public FileSystem fileSystem() {
    return fileSystem;
  }

  /** Where cold files lie; {@link ColdStorage#NONE} at first. */
  public ColdStorage coldStorage() {
    return coldStorage;
  }

  /** Sets where cold files lie, before any engine is opened. */
  public void setColdStorage(ColdStorage storage) {
    coldStorage = storage;
  }

  /** Tells which disks hang; {@link DiskWatch#NONE} at first. */
  public DiskWatch diskWatch() {
    return diskWatch;
  }

  /** Sets the watch that has made {@link #fileSystem}, before any engine is opened. */
  public void setDiskWatch(DiskWatch watch) {
    diskWatch = watch;
  }

  /** Table files of all engines, of which a limited number is open. */
  FileCache files() {
    return files;
  }

  /**
   * Limits how many table files are open at a time, beside those being read; others are opened when
   * they are read. Takes effect as files are opened.
   *
   * @param count at least 1; at first a quarter of the file handles the system allows this process,
   *     64 to 16,384
   */
  public void setOpenFilesMax(int count) {
    files.setOpenMax(count);
  }

  /** Table files open now. */
  public int openFiles() {
    return files.openCount();
  }

  /** Off-heap bytes in memtables now. */
  public long memtableBytesUsed() {
    return memtablePool.usedBytes();
  }

  /** Off-heap bytes in cached and pinned blocks and in record filters now. */
  public long blockCacheBytesUsed() {
    return blockCache.usedBytes();
  }

  /** Off-heap bytes in indexes and filters that open tables keep, within the cache's budget. */
  public long tableBytesUsed() {
    return blockCache.tableBytes();
  }

  /** Blocks that were in the cache when asked for, since the start. */
  public long blockCacheHits() {
    return blockCache.hits();
  }

  /** Blocks that had to be read from a file, since the start. */
  public long blockCacheMisses() {
    return blockCache.misses();
  }

  /** Sets the heap for remembered heads, before any engine is opened; 16 MiB at first. */
  public void setHeadCacheBytes(long bytes) {
    if (!engines.isEmpty()) {
      throw new IllegalStateException(engines.size() + " engines use the head cache already");
    }
    headCache = new HeadCache(bytes);
  }

  /** Heap bytes in remembered heads now. */
  public long headCacheBytesUsed() {
    return headCache.usedBytes();
  }

  /** Heads that were remembered when asked for, since the start. */
  public long headCacheHits() {
    return headCache.hits();
  }

  /** Heads that had to be read from tables, since the start. */
  public long headCacheMisses() {
    return headCache.misses();
  }

  /**
   * Limits the bytes a second that all compactions together write. Takes effect at once. Flushes
   * are never limited.
   *
   * @param rate bytes a second, 0 for no limit; {@link #COMPACTION_BYTES_PER_SECOND} at first
   */
  public void setCompactionBytesPerSecond(long rate) {
    compactionRate.setBytesPerSecond(rate);
  }

  /** The limit in force, 0 if there is none. */
  public long compactionBytesPerSecond() {
    return compactionRate.bytesPerSecond();
  }

  /** Milliseconds that compactions have waited for the limit. */
  public long compactionWaitMillis() {
    return TimeUnit.NANOSECONDS.toMillis(compactionRate.waitedNanos());
  }

  long tickMillis() {
    return tickMillis;
  }

  /** Says that a flush is given to the threads (1) or has ended (-1). */
  void countFlushing(WatchedDisk disk, int change) {
    flushing.merge(disk, change, Integer::sum);
  }

  /** Flushes that will free memory soon. */
  private int flushesUnderWay() {
    return flushing.entrySet().stream()
        .filter(disk -> !disk.getKey().isStalled())
        .mapToInt(Map.Entry::getValue)
        .sum();
  }

  /**
   * Whether another memtable should be flushed to get memory. Not while all threads have one: their
   * memory is on its way, and each further one would be smaller than the last.
   */
  boolean hasIdleFlushThread() {
    return flushesUnderWay() < FLUSH_THREADS;
  }

  /**
   * Holds a compaction that has written bytes back as long as it must: by the limit, and while
   * flushes are under way and writers short of the memory these will free.
   */
  void paceCompaction(long bytes, BooleanSupplier cancelled) {
    compactionRate.take(bytes, cancelled);
    for (int i = 0; i < YIELDS_MAX && mustYield() && !cancelled.getAsBoolean(); i++) {
      try {
        memtablePool.awaitRelease(YIELD_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new CancellationException("interrupted while a flush went first");
      }
    }
  }

  private boolean mustYield() {
    return isMemoryShort() && flushesUnderWay() > 0;
  }

  /** Whether memtables have so much of their memory that writers are slowed down. */
  public boolean isMemoryShort() {
    return memtablePool.fill() >= PressureGauge.POOL_DELAY;
  }

  /** Whether a disk's engines get no more memtable memory, because they cannot give it back. */
  boolean deniesMemory(WatchedDisk disk) {
    return disk.isStalled()
        && (disk.hangs() || memtablePool.strandedBytes() >= memtablePool.capacityBytes() / 2);
  }

  MemoryPool memtablePool() {
    return memtablePool;
  }

  BlockCache blockCache() {
    return blockCache;
  }

  /**
   * Limits what scrubbing and range hashes of all engines together read. Takes effect at once.
   *
   * @param rate bytes a second, 0 for no limit; {@link #BACKGROUND_READ_BYTES_PER_SECOND} at first
   */
  public void setBackgroundReadBytesPerSecond(long rate) {
    backgroundReadRate.setBytesPerSecond(rate);
    scrubLanes.deriveRates(false);
  }

  /**
   * Scrubs each disk as fast as its content and the period need, until a limit is set again. Range
   * hashes get the default limit.
   */
  public void deriveScrubRates() {
    backgroundReadRate.setBytesPerSecond(BACKGROUND_READ_BYTES_PER_SECOND);
    scrubLanes.deriveRates(true);
  }

  /** How many engines have been in one pass of scrubbing for longer than its period. */
  public long scrubsBehind() {
    return engines.stream().filter(Engine::isScrubBehind).count();
  }

  /** The limit in force, 0 if there is none. */
  public long backgroundReadBytesPerSecond() {
    return scrubLanes.bytesPerSecond();
  }

  /**
   * Sets how long after the start of a pass over an engine's files the next begins. Takes effect
   * within seconds.
   *
   * @param millis 0 to scrub only when asked to; default a week
   */
  public void setScrubPeriodMillis(long millis) {
    if (millis < 0) {
      throw new IllegalArgumentException("scrub period " + millis + " ms is negative");
    }
    scrubPeriodMillis = millis;
  }

  /** The period in force, 0 if engines are scrubbed only when asked to. */
  public long scrubPeriodMillis() {
    return scrubPeriodMillis;
  }

  ScrubLanes scrubLanes() {
    return scrubLanes;
  }

  /** Builds record filters. */
  ThreadPoolExecutor filterThread() {
    return filterThread;
  }

  /** Probes of runs before which no record filter is built. */
  long filterProbesMin() {
    return filterProbesMin;
  }

  /** For tests of small engines, before these are opened. */
  void setFilterProbesMin(long probes) {
    filterProbesMin = probes;
  }

  EngineClock clock() {
    return clock;
  }

  /** Holds a background read of so many bytes back as long as the limit says. */
  void paceBackgroundRead(long bytes, BooleanSupplier cancelled) {
    backgroundReadRate.take(bytes, cancelled);
  }

  HeadCache headCache() {
    return headCache;
  }

  ThreadPoolExecutor flushThreads() {
    return flushThreads;
  }

  /**
   * Has no compaction of any engine begin for a moment, in which the owner needs disk and
   * processors for something that callers wait for. Those under way go on, and so do those that
   * drop what has expired. An engine that is closed meanwhile may wait for the end of it. Does
   * nothing until the last pause has been over for as long as it lasted: compaction keeps half of
   * the time, however often this is called.
   */
  public void pauseCompactions(long millis) {
    compactionThreads.pause(millis);
  }

  CompactionThreads compactionThreads() {
    return compactionThreads;
  }

  void register(Engine engine) {
    engines.add(engine);
  }

  void unregister(Engine engine) {
    engines.remove(engine);
  }

  int engineCount() {
    return engines.size();
  }

  /** Asks the engine with the largest memtable that can be rotated now to flush it. */
  void freeMemory() {
    // Sizes change meanwhile, and a sort that notices throws: each is read once.
    record Sized(Engine engine, long bytes) {}
    List<Sized> largestFirst =
        engines.stream()
            .filter(engine -> !engine.disk().isStalled())
            .map(engine -> new Sized(engine, engine.activeBytes()))
            .sorted(Comparator.comparingLong(Sized::bytes).reversed())
            .toList();
    for (Sized sized : largestFirst) {
      if (sized.engine().tryRotate()) {
        return;
      }
    }
  }

  /** Stops the threads and releases the memory. Every engine must be closed before. */
  @Override
  public void close() {
    if (!engines.isEmpty()) {
      throw new IllegalStateException(engines.size() + " engines are still open");
    }
    if (closed.getAndSet(true)) {
      return; // The memory is given back once: it may be somebody else's by now.
    }
    tick.cancel(false);
    ticker.close();
    scrubLanes.close();
    filterThread.close();
    flushThreads.close();
    compactionThreads.close();
    diskReads.close();
    blockCache.close();
    memtablePool.close();
  }
}
