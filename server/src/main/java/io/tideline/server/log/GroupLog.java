package io.tideline.server.log;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.Reclaimed;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.server.clock.MonotonicClock;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log that all groups of a node share: entries, terms and votes, made durable together.
 *
 * <p>Requests of all groups queue up; one writer thread takes what is waiting, writes it with one
 * write, syncs it with one sync, shows it and completes the futures. While it syncs, the next batch
 * gathers. So the number of syncs follows the disk's speed, not the number of groups.
 *
 * <p><em>Threading</em>: everything here and in {@link LogGroup} is safe for many threads.
 *
 * <p><em>Lifetime</em>: {@link #open} takes the directory's lock, {@link #close} gives it back. A
 * log that failed ({@link GroupLogListener#failed}) still serves reads of what was durable.
 *
 * <p><b>Invariants</b>
 *
 * <ol>
 *   <li>What was acknowledged is recovered; of each group's later requests any prefix may be.
 *   <li>An error of a write or sync ends all writing for the life of the process.
 *   <li>A full disk refuses entries before anything of them is written, and nothing else changes.
 * </ol>
 */
public final class GroupLog implements Closeable {

  /** An append may not be larger: it is staged in memory as a whole and never split. */
  static final int REQUEST_BYTES_MAX = 512 << 20;

  /**
   * The last entry of a group stays in memory up to this size, so that idle groups cost no reads.
   */
  static final int PINNED_ENTRY_BYTES_MAX = 16 << 10;

  private static final Logger LOG = LoggerFactory.getLogger(GroupLog.class);

  /** Reads of an entry before it counts as unreadable, with pauses that double: some 3 s. */
  private static final int READS_MAX = 6;

  private static final long FIRST_PAUSE_MILLIS = 100;

  /** How often groups are asked to let go of a full log while others try to write to it. */
  private static final long FULL_REPORT_MILLIS = 1_000;

  /**
   * More entries are not kept for slow followers: the place of each takes up to 24 bytes of memory,
   * and all together may have a sixteenth of the heap.
   */
  private static final long KEPT_ENTRIES_MAX = Runtime.getRuntime().maxMemory() / 16 / 24;

  private static final long NOT_BUSY = Long.MAX_VALUE;

  private final Path directory;
  private final int batchBytes;
  private final long idleNanos;
  private final long softLimitBytes;
  private final GroupLogListener listener;
  private final Closeable directoryLock;
  private final Segments segments;
  private final EntryCache cache;
  private final MonotonicClock monotonic;
  private final LogCounters counters = new LogCounters();
  private final ConcurrentMap<Long, LogGroup> groups = new ConcurrentHashMap<>();
  private final DestroyedGroups destroyed = new DestroyedGroups();
  private final LogHolds holds;
  private final RequestQueue queue;
  private final SegmentAllocator allocator;
  private final LogWriter writer;
  private final LogCollector collector;
  private final LogReclaim reclaim;
  private final Thread thread;
  private volatile boolean closed;
  private volatile boolean diskShort;

  /** When the writer thread took up what it is at now. */
  private volatile long busySinceMillis = NOT_BUSY;

  /** Writer thread only: when the collector was last told to report groups again. */
  private long reportedMillis;

  private GroupLog(
      FileSystem fileSystem,
      Path directory,
      GroupLogOptions options,
      GroupLogListener listener,
      Closeable directoryLock,
      LogRecovery recovered,
      UUID newLogId,
      MonotonicClock monotonic) {
    this.monotonic = monotonic;
    this.reportedMillis = monotonic.millis();
    this.directory = directory;
    this.batchBytes = options.batchBytes();
    this.idleNanos = options.idleMark().toNanos();
    this.softLimitBytes = options.softLimitBytes();
    this.listener = listener;
    this.directoryLock = directoryLock;
    this.segments = recovered.segments();
    this.holds = new LogHolds(segments, monotonic);
    this.cache = new EntryCache(options.cacheBytes());
    this.queue = new RequestQueue(options.queueBytes());
    recovered.groups().forEach((id, index) -> groups.put(id, new LogGroup(id, this, index)));
    this.allocator =
        new SegmentAllocator(
            fileSystem, directory, options.segmentBytes(), options.spareSegment(), listener);
    Tail tail = recovered.tail();
    this.writer =
        new LogWriter(
            fileSystem,
            directory,
            options,
            tail == null ? newLogId : segments.newest().id().log(),
            segments,
            allocator,
            cache,
            counters,
            groups,
            tail == null ? new Tail(0, 0, 0) : tail);
    this.collector =
        new LogCollector(
            fileSystem,
            directory,
            options,
            segments,
            cache,
            allocator,
            writer,
            counters,
            groups,
            destroyed,
            this::isHeld,
            listener);
    this.reclaim = new LogReclaim(segments, writer, holds, counters, groups);
    if (tail != null) {
      segments.mayHaveGarbage(segments.newest().number());
    }
    this.thread = Thread.ofPlatform().name("log-writer").daemon().unstarted(this::run);
  }

  /**
   * Opens the log of a directory, or makes a new one, and takes the directory's lock.
   *
   * @throws io.tideline.lsm.CorruptionException if bytes that were durable are damaged; nothing on
   *     disk has been changed then
   */
  public static GroupLog open(
      FileSystem fileSystem,
      Path directory,
      GroupLogOptions options,
      GroupLogListener listener,
      MonotonicClock monotonic)
      throws IOException {
    return open(fileSystem, directory, options, listener, monotonic, UUID.randomUUID());
  }

  /** As the public one, with the id a new log gets. */
  static GroupLog open(
      FileSystem fileSystem,
      Path directory,
      GroupLogOptions options,
      GroupLogListener listener,
      MonotonicClock monotonic,
      UUID newLogId)
      throws IOException {
    Path absolute = directory.toAbsolutePath();
    if (!fileSystem.exists(absolute)) {
      fileSystem.createDirectories(absolute);
      fileSystem.syncDirectory(absolute.resolveSibling(""));
    }
    Closeable lock = fileSystem.lock(absolute);
    LogRecovery recovery = new LogRecovery(fileSystem, absolute);
    GroupLog log = null;
    try {
      recovery.run();
      if (recovery.tail() != null) {
        sealTail(fileSystem, absolute, recovery.segments(), recovery.tail());
      }
      log =
          new GroupLog(
              fileSystem, absolute, options, listener, lock, recovery, newLogId, monotonic);
      log.start();
      return log;
    } catch (IOException | RuntimeException | Error e) {
      closeAfter(e, log == null ? () -> {} : log.allocator);
      recovery.segments().close();
      closeAfter(e, lock);
      throw e;
    }
  }

  /**
   * Makes what recovery found in the last segment durable and cuts off the rest; the log goes on in
   * a new segment. The last batch is written again, for the page cache may show bytes that a failed
   * sync of the run before has left clean and unwritten.
   */
  private static void sealTail(FileSystem fileSystem, Path directory, Segments segments, Tail tail)
      throws IOException {
    Segment last = segments.newest();
    try (StorageFile file = fileSystem.open(last.path(), FileSystem.Mode.READ_WRITE)) {
      long start = Math.max(tail.syncedEnd(), last.header().checkpointEnd());
      if (start < tail.offset()) {
        ByteBuffer batch = ByteBuffer.allocate((int) (tail.offset() - start));
        file.read(batch, start);
        file.write(batch.flip(), start);
      }
      file.force();
      if (last.size() > tail.offset()) {
        // A first note may need room, which only the cut makes; it comes with the next segment.
        if (NewestSegment.read(fileSystem, directory).isPresent()) {
          // The run before may have ended before the segment's name was durable.
          FileHandles.syncDirectory(fileSystem, directory);
          new NewestSegment(last.number(), tail.offset()).write(fileSystem, directory);
        }
        file.setSize(tail.offset());
        segments.resize(last, tail.offset());
      }
    }
  }

  private static void closeAfter(Throwable error, Closeable resource) {
    try {
      resource.close();
    } catch (IOException e) {
      error.addSuppressed(e);
    }
  }

  private void start() throws IOException {
    IOException full = writer.begin();
    if (full != null) {
      LOG.warn("log in {} takes no entries until there is space", directory, full);
    }
    allocator.start();
    thread.start();
  }

  /** The group of this id; an empty log that starts at 1 if nothing is known of it. */
  public LogGroup group(long id) {
    return groups.computeIfAbsent(id, newId -> new LogGroup(newId, this, new GroupIndex()));
  }

  /** The group, unless there is nothing of it; makes none. */
  public Optional<LogGroup> existing(long id) {
    return Optional.ofNullable(groups.get(id));
  }

  /** As {@link #existing}, or what a {@linkplain #holds hold} has kept of a destroyed group. */
  public Optional<LogGroup> readable(long id) {
    return existing(id).filter(group -> group.index().isKnown()).or(() -> destroyed.find(id));
  }

  /** Keep entries for those who copy the log. */
  public LogHolds holds() {
    return holds;
  }

  /** Holds may keep half of the soft limit, and an eighth while others need the disk. */
  private boolean isHeld(Segment segment) {
    long newerBytes = segments.bytesFrom(Segments.location(segment.number(), segment.size()));
    return newerBytes < softLimitBytes / (diskShort ? 8 : 2) && holds.keeps(segment.number());
  }

  void keepIfHeld(LogGroup group) {
    if (holds.isAnyTaken()) {
      destroyed.keep(group);
    }
  }

  /** Ids of all groups that have entries, meta or a position, ascending. */
  public List<Long> groups() {
    return groups.entrySet().stream()
        .filter(group -> group.getValue().index().isKnown())
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }

  /**
   * Takes all entries off the disk that were given up before the call: truncated ones, and those of
   * destroyed groups. It copies the live entries of their segments, between other requests.
   *
   * @return completes on the writer thread when the segments are durably deleted, which a
   *     {@linkplain #holds hold} delays; fails if the disk is full or an entry cannot be read
   */
  public CompletableFuture<Reclaimed> reclaim() {
    CompletableFuture<Reclaimed> done = reclaim.request();
    queue.wake();
    return done;
  }

  /** Where its files are. */
  public Path directory() {
    return directory;
  }

  /**
   * Tells of which groups nobody can have the entries flushed at the moment: their replicas were
   * dropped or have failed. What they hold is carried along instead of holding the log back.
   *
   * @param ids all of them; those of earlier calls are forgotten
   */
  public void setUnattended(Set<Long> ids) {
    groups.forEach((id, group) -> group.setUnattended(ids.contains(id)));
  }

  /**
   * How much of the log cannot be deleted because of one group, and which.
   *
   * @param bytes of all groups, from its first entry that is needed to the end
   */
  public record Holder(long groupId, long bytes) {}

  /** The group that holds the most back; empty if none has an entry. Costs a look at each group. */
  public Optional<Holder> longestHolder() {
    return groups.values().stream()
        .map(group -> new Holder(group.id(), group.bytesHeldFrom(1)))
        .filter(holder -> holder.bytes() > 0)
        .max(Comparator.comparingLong(Holder::bytes));
  }

  /** As {@link GroupLogOptions#softLimitBytes}. */
  public long softLimitBytes() {
    return softLimitBytes;
  }

  /** Notes whether its disk has less room than the log may come to need. */
  public void setDiskShort(boolean isShort) {
    diskShort = isShort;
  }

  /** Whether others need the space that is taken by what is only kept for slow followers. Cheap. */
  public boolean isDiskShort() {
    return diskShort;
  }

  /**
   * Whether groups should give up what they can, also what is only kept for others: the log is
   * above its soft limit, cannot grow, or has too many entries. Cheap.
   */
  public boolean needsRoom() {
    return segments.fileBytes() > softLimitBytes
        || allocator.isSpaceLow()
        || segments.liveEntries() > KEPT_ENTRIES_MAX;
  }

  /**
   * For how long the writer has been at one batch, 0 while it waits for requests. It grows without
   * end while the disk hangs; after a pause of the process it is large for a moment. Cheap.
   */
  public long busyMillis() {
    long since = busySinceMillis;
    return since == NOT_BUSY ? 0 : monotonic.millis() - since;
  }

  public GroupLogStats stats() {
    int known = 0;
    for (LogGroup group : groups.values()) {
      known += group.index().isKnown() ? 1 : 0;
    }
    return counters.toStats(segments, known, allocator.isSpaceLow());
  }

  /** Finishes what is queued and releases the directory. Later writes fail. */
  @Override
  public void close() throws IOException {
    closed = true;
    queue.close();
    SegmentAllocator.joinUninterruptibly(thread);
    try {
      allocator.close();
    } finally {
      segments.close();
      directoryLock.close();
    }
  }

  /**
   * Waits for a write and turns its failure into the exception it failed with; not ended by
   * interrupts, for what was submitted is going to happen anyway.
   */
  public static void await(CompletableFuture<Void> write) throws IOException {
    try {
      write.join();
    } catch (CompletionException e) {
      switch (e.getCause()) {
        case IOException io -> throw io;
        case RuntimeException runtime -> throw runtime;
        case null, default -> throw e;
      }
    }
  }

  CompletableFuture<Void> submit(LogRequest request) {
    queue.submit(request);
    return request.done();
  }

  /** Null if the queue is full. */
  @Nullable CompletableFuture<Void> trySubmit(LogRequest request) {
    return queue.submit(request, /* mayWait= */ false) ? request.done() : null;
  }

  long bytesFrom(long location) {
    return segments.bytesFrom(location);
  }

  /** The entry at an index, from memory or disk, null if there is none. */
  @Nullable LogEntry readEntry(LogGroup group, long index) throws IOException {
    while (true) {
      GroupIndex.Place place = group.index().locate(index);
      if (place == null) {
        return null;
      }
      LogEntry entry = cache.get(place.location());
      if (entry == null) {
        Segment segment = segments.acquire(place.location());
        if (segment == null && closed) {
          throw new IllegalStateException("the log is closed");
        }
        if (segment == null) {
          continue; // Deleted since; the index does not point there any more.
        }
        try {
          entry = readPatiently(segment, place, group.id(), index);
        } finally {
          segment.release();
        }
      }
      group.pinLast(index, place.location(), entry);
      return entry;
    }
  }

  /** Tries again for some seconds, for a replica whose log cannot be read ends its node. */
  private static LogEntry readPatiently(
      Segment segment, GroupIndex.Place place, long group, long index) throws IOException {
    long offset = Segments.offsetOf(place.location());
    for (int reads = 1; ; reads++) {
      try {
        return segment.readEntry(offset, place.payloadLength(), group, index);
      } catch (CorruptionException e) {
        throw e;
      } catch (IOException e) {
        if (reads == READS_MAX) {
          throw e;
        }
        LOG.warn("entry {} of group {} is read again: {}", index, group, e.toString());
        pause(FIRST_PAUSE_MILLIS << (reads - 1));
      }
    }
  }

  private static void pause(long millis) throws InterruptedIOException {
    try {
      TimeUnit.MILLISECONDS.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting to read the log again");
    }
  }

  // ---- writer thread ----

  private void run() {
    List<LogRequest> batch = List.of();
    try {
      while (true) {
        batch = queue.take(batchBytes, idleNanos());
        if (batch == null) {
          break;
        }
        busySinceMillis = monotonic.millis();
        for (LogRequest request : batch) {
          writer.stage(request);
        }
        writer.commit();
        if (batch.isEmpty()) {
          writer.idle();
        }
        if (batch.isEmpty() || isLongFull()) {
          collector.reportAgain();
          reportedMillis = monotonic.millis();
        }
        collector.collect();
        if (reclaim.step()) {
          queue.wake();
        }
        busySinceMillis = NOT_BUSY;
      }
      reclaim.end(new IOException("the log is closed"));
      writer.idle();
    } catch (Throwable t) {
      fail(t, batch == null ? List.of() : batch);
      busySinceMillis = NOT_BUSY;
    }
  }

  /** How long to wait for requests, 0 if there is nothing else to do. */
  private long idleNanos() {
    return writer.hasIdleWork() || collector.isStuck() || reclaim.isUnderWay() ? idleNanos : 0;
  }

  /** Those who wait for space try again and again, so a full log is never idle. */
  private boolean isLongFull() {
    return allocator.isSpaceLow() && monotonic.millis() - reportedMillis > FULL_REPORT_MILLIS;
  }

  private void fail(Throwable cause, List<LogRequest> batch) {
    LOG.error("the log in {} has failed and takes no more writes", directory, cause);
    LogFailedException failure =
        new LogFailedException(
            "the log in " + directory + " has failed; this write may be lost; restart the node",
            cause);
    List<LogRequest> stranded = queue.fail(cause);
    try {
      listener.failed(cause); // First, so that nobody acts on the failures of a node that goes on.
    } finally {
      batch.forEach(request -> request.done().completeExceptionally(failure));
      stranded.forEach(request -> request.done().completeExceptionally(failure));
      reclaim.end(failure);
    }
  }
}
