package io.tideline.server.search.index;

import com.google.common.cache.Cache;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.health.FailingWork;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.ToLongFunction;

/**
 * What all indexes of a node share: threads, and memory for what waits and what is buffered. A node
 * without indexes starts none of the threads.
 *
 * <p>Threading: safe for many threads. None of its own is ever interrupted: that would close the
 * writer it works for.
 *
 * <p>Lifetime: closed after the replicas.
 */
public final class NodeIndexes implements AutoCloseable {

  /**
   * Limits of a node's indexes.
   *
   * @param feedBytes heap for changes that wait to be indexed
   * @param bufferBytes heap for what is indexed but not in files yet
   * @param diskReserveBytes no index is built, and no large merge begun, where less is free
   * @param idleMillis an index that nobody has used for so long is closed
   * @param gateMillis longest wait of a flush for an index's commit
   */
  public record Budget(
      long feedBytes, long bufferBytes, long diskReserveBytes, long idleMillis, long gateMillis) {

    /** Some 100,000 messages: seconds of work. More would only make searches wait. */
    private static final long FEED_BYTES_MAX = 32L << 20;

    /** A writer that has anything buffered takes 256 KiB; this is for 250 at once. */
    private static final long BUFFER_BYTES_MIN = 64L << 20;

    /** Opening it again takes some milliseconds. */
    private static final long IDLE_MILLIS = 20_000;

    /** Many times what backlog and commit take. The threads that flush serve all partitions. */
    private static final long GATE_MILLIS = 2_000;

    /**
     * A twentieth of a large heap; of a small one at most three sixteenths.
     *
     * @param diskReserveBytes below which writes are refused: indexes stop at twice that
     */
    public static Budget of(long heapBytes, long diskReserveBytes) {
      return new Budget(
          Math.min(FEED_BYTES_MAX, heapBytes / 16),
          Math.min(Math.max(BUFFER_BYTES_MIN, heapBytes / 20), heapBytes / 8),
          2 * diskReserveBytes,
          IDLE_MILLIS,
          GATE_MILLIS);
    }
  }

  /** What the indexes of a node count. */
  public enum Event {
    /** A document was added or replaced, also by a rebuild. */
    INDEXED,
    DIRTY_VALUE,
    REFRESH,
    COMMIT,
    /** A flush went on without the index's commit. */
    LATE_COMMIT,
    /** An index was built from rows that were there before it. */
    REBUILD,
    FAILURE
  }

  private static final long TICK_MILLIS = 1_000;

  /** Below this, merges take a fraction of a second, and must not wait for larger ones. */
  static final long SMALL_MERGE_BYTES = 16L << 20;

  /** Each takes room on SSD until it ends, so few indexes have one under way. */
  static final int TIERING_STEPS = 4;

  private final Budget budget;
  private final MonotonicClock monotonic;
  private final ToLongFunction<Path> usableBytes;
  private final IndexDisks disks;
  private final IndexThreads ssdThreads = IndexThreads.named("");
  private final IndexThreads hddThreads = IndexThreads.named("hdd-");
  private final Cache<HddFile.Key, PagedInput.Page> hddPages;
  private final Semaphore tieringSteps = new Semaphore(TIERING_STEPS);
  private final Semaphore reserveMerges = new Semaphore(1);
  private final BuildQueue builds;
  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().daemon().name("index-tick").factory());
  private final AtomicBoolean ticking = new AtomicBoolean();
  private final Set<PartitionIndex> indexes = ConcurrentHashMap.newKeySet();
  private final AtomicLong feedBytes = new AtomicLong();
  private final AtomicLong bufferBytes = new AtomicLong();
  private final AtomicLongArray events = new AtomicLongArray(Event.values().length);

  /** The part of {@link #feedBytes} that waits for stalled disks, at the last tick. */
  private volatile long strandedBytes;

  /** Set as the node starts. */
  private volatile FailingWork failing = new FailingWork(this::nowMillis);

  /** That all feeds were offered. */
  final AtomicLong batchesSinceTick = new AtomicLong();

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition room = lock.newCondition();

  /** Of a node without HDD. */
  public NodeIndexes(Budget budget, MonotonicClock monotonic) {
    this(budget, monotonic, IndexDisks.SSD_ONLY);
  }

  public NodeIndexes(Budget budget, MonotonicClock monotonic, IndexDisks disks) {
    this(budget, monotonic, disks, directory -> directory.toFile().getUsableSpace());
  }

  /**
   * @param usableBytes of the disk of a directory
   */
  NodeIndexes(
      Budget budget, MonotonicClock monotonic, IndexDisks disks, ToLongFunction<Path> usableBytes) {
    this.usableBytes = usableBytes;
    this.budget = budget;
    this.monotonic = monotonic;
    this.disks = disks;
    this.hddPages = HddFile.newCache(budget.bufferBytes() / 4);
    this.builds = new BuildQueue(ssdThreads.indexers().getCorePoolSize() / 2);
  }

  /** Has the failures of builds told to the node's health. Called before an index is opened. */
  public void reportTo(FailingWork ofNode) {
    failing = ofNode;
  }

  FailingWork failing() {
    return failing;
  }

  Budget budget() {
    return budget;
  }

  long nowMillis() {
    return monotonic.millis();
  }

  IndexThreads threads(boolean mayWaitForHdd) {
    return mayWaitForHdd ? hddThreads : ssdThreads;
  }

  BuildQueue builds() {
    return builds;
  }

  IndexDisks disks() {
    return disks;
  }

  Cache<HddFile.Key, PagedInput.Page> hddPages() {
    return hddPages;
  }

  /** One merge at a time may use the reserve, because each may take half of what is free. */
  Semaphore reserveMerges() {
    return reserveMerges;
  }

  Semaphore tieringSteps() {
    return tieringSteps;
  }

  /** What indexes may still write to the disk of a directory; may be negative. */
  long roomBytes(Path directory) {
    return usableBytes(directory) - budget.diskReserveBytes();
  }

  /** What is free on the disk of a directory, the reserve included. */
  long usableBytes(Path directory) {
    return usableBytes.applyAsLong(directory);
  }

  void add(PartitionIndex index) {
    indexes.add(index);
    if (ticking.compareAndSet(false, true)) {
      var _ =
          timer.scheduleWithFixedDelay(this::tick, TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  void remove(PartitionIndex index) {
    indexes.remove(index);
  }

  /** Has each index do what time has made due. Happens by itself every second. */
  void tick() {
    batchesSinceTick.set(0);
    indexes.forEach(PartitionIndex::tick);
    strandedBytes =
        Math.min(
            budget.feedBytes(), indexes.stream().mapToLong(PartitionIndex::strandedBytes).sum());
    signalRoom();
    ssdThreads.endAbortedMerges();
    hddThreads.endAbortedMerges();
  }

  void count(Event event) {
    events.incrementAndGet(event.ordinal());
  }

  /** How often it has happened since the start. */
  public long counted(Event event) {
    return events.get(event.ordinal());
  }

  /** Takes note of bytes that wait to be indexed, or no longer do. */
  void queued(long bytes) {
    feedBytes.addAndGet(bytes);
    if (bytes < 0) {
      signalRoom();
    }
  }

  private void signalRoom() {
    lock.lock();
    try {
      room.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** What waits for a stalled disk does not count for the others. */
  double backlog(boolean isStranded) {
    return (double) (feedBytes.get() - (isStranded ? 0 : strandedBytes)) / budget.feedBytes();
  }

  /** Indexers wait for nobody but the disk, so this ends. */
  void awaitRoom(IndexFeed feed) {
    if (feed.backlog() < 1) {
      return;
    }
    lock.lock();
    try {
      while (feed.backlog() >= 1) {
        room.awaitUninterruptibly();
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Takes note that buffers have grown or shrunk; has the largest written out if all are too much.
   */
  void buffered(long moreBytes) {
    if (bufferBytes.addAndGet(moreBytes) <= budget.bufferBytes() || moreBytes <= 0) {
      return;
    }
    record Buffer(PartitionIndex index, long bytes) {}
    List<Buffer> staying =
        indexes.stream()
            .map(index -> new Buffer(index, index.stayingBytes()))
            .sorted(Comparator.comparingLong(Buffer::bytes).reversed())
            .toList();
    long bytes = staying.stream().mapToLong(Buffer::bytes).sum();
    for (int i = 0; bytes > budget.bufferBytes() * 3 / 4; i++) {
      staying.get(i).index().askToWriteOut();
      bytes -= staying.get(i).bytes();
    }
  }

  /**
   * Whether each turn must write out its own buffer. Those that were asked to wait behind all turns
   * that are queued, each of which may add many times what it takes from the feed.
   */
  boolean areBuffersOverrun() {
    return bufferBytes.get() > budget.bufferBytes() * 5 / 4;
  }

  /** Heap of changes that wait to be indexed. */
  public long feedBytes() {
    return feedBytes.get();
  }

  /** Heap of what is indexed but not in files yet. */
  public long bufferBytes() {
    return bufferBytes.get();
  }

  /** Merges that wait for a thread. */
  public long mergesWaiting() {
    return ssdThreads.mergesWaiting() + hddThreads.mergesWaiting();
  }

  /** The sum of a figure over all indexes. */
  public long sum(ToLongFunction<IndexStatus> figure) {
    return indexes.stream().map(PartitionIndex::status).mapToLong(figure).sum();
  }

  @Override
  public void close() {
    timer.shutdown();
    ssdThreads.shutdown();
    hddThreads.shutdown();
  }
}
