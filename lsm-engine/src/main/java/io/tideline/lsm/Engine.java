package io.tideline.lsm;

import io.tideline.lsm.disk.WatchedDisk;
import io.tideline.lsm.memtable.Memtable;
import io.tideline.lsm.version.Run;
import io.tideline.lsm.version.Version;
import io.tideline.lsm.view.EditMarks;
import io.tideline.lsm.view.EngineView;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * A log-structured merge engine for timelines on one directory.
 *
 * <p>Writes go to a memtable in memory; full memtables are flushed to sorted tables; tables are
 * merged in the background. There is no write-ahead log here: what was applied after {@link
 * #durableState} is lost in a crash and must be applied again from the caller's log, in the same
 * order.
 *
 * <p>Threading: {@link #apply} is called by one thread at a time; everything else by any thread.
 *
 * <p>Lifetime: {@link #open} takes the directory's lock, {@link #close} gives it back. Views and
 * cursors are closed before the engine.
 *
 * <p>Invariants: (1) positions of applied batches rise strictly; (2) a batch is visible whole or
 * not at all; (3) what a flush made durable is exactly the content at {@link #durableState}; (4)
 * after a failed sync or manifest write the engine refuses all further writes ({@link #failure}).
 */
public final class Engine implements Closeable {

  private static final long NO_GENERATION = -1;

  /** From this {@link Follower#backlog} on writers are slowed down. */
  private static final double BACKLOG_DELAYS = 0.5;

  /** From this on they are refused, so that there is room for what is in the log already. */
  private static final double BACKLOG_REFUSES = 0.9;

  private final Path directory;
  private final WatchedDisk disk;
  private final long memtableBytes;
  private final long flushAgeMillis;
  private final EngineResources resources;
  private final Closeable directoryLock;
  private final DeadTables deadTables;
  private final VersionSet versions;
  private final EngineJobs jobs;
  private final Maintenance maintenance;
  private final PressureGauge pressure;
  private final Scrubber scrubber;
  private final EngineView.Shared shared;
  private final WritePath writes;

  /** Time the active memtable has had rows, at the last tick. The ticker's. */
  private long activeMillis;

  /** Which memtable {@link #activeMillis} is of. The ticker's. */
  private long agedGeneration;

  /**
   * The memtable whose flush time asks for, whatever its size: one that comes after it is not meant
   * any more. Written by the ticker only.
   */
  private volatile long dueGeneration = NO_GENERATION;

  private volatile @Nullable Follower follower;
  private volatile boolean closed;

  private Engine(
      Path directory,
      EngineOptions options,
      EngineResources resources,
      Closeable directoryLock,
      DeadTables deadTables,
      EngineOpener.Opened opened) {
    this.directory = directory;
    disk = resources.diskWatch().of(directory);
    this.memtableBytes = options.memtableBytes();
    this.flushAgeMillis = options.flushAgeMillis();
    this.resources = resources;
    this.directoryLock = directoryLock;
    this.deadTables = deadTables;
    long hashSeed = opened.manifest().engineId().getLeastSignificantBits();
    Memtable active =
        new Memtable(
            resources.memtablePool(), opened.manifest().state().nextGeneration(), hashSeed);
    versions = new VersionSet(opened.manifest(), opened.nextFileId(), active, opened.runs());
    active.release(); // The version holds it from here on.
    jobs =
        new EngineJobs(
            directory, options, resources, opened.manifest().engineId(), versions, deadTables);
    pressure = new PressureGauge(resources, directory, options);
    maintenance =
        new Maintenance(
            resources,
            disk,
            options,
            versions,
            jobs,
            pressure,
            directory.toString(),
            this::suspectFile);
    jobs.cancelWhen(maintenance.faults()::isOver);
    scrubber =
        new Scrubber(
            directory,
            jobs.engineId(),
            versions,
            resources,
            damage -> maintenance.compactions().leaveOut(damage.asException()));
    shared =
        new EngineView.Shared(
            resources.headCache(),
            new EditMarks(hashSeed),
            jobs.engineNumber(),
            hashSeed,
            jobs.filterCounters(),
            this::suspect,
            options.filteredTable(),
            maintenance.filters()::noteProbes);
    writes =
        new WritePath(
            memtableBytes,
            resources,
            versions,
            maintenance,
            jobs,
            this::viewOfApplied,
            this::checkOpen,
            shared.edits(),
            hashSeed);
  }

  /**
   * Opens the engine in {@code directory}, creating both if absent.
   *
   * @throws CorruptionException if a file is damaged; nothing is changed then
   * @throws IOException if the directory cannot be used, is locked, or holds a newer format
   */
  public static Engine open(Path directory, EngineOptions options, EngineResources resources)
      throws IOException {
    EngineOpener.makeDirectory(resources.fileSystem(), directory);
    Closeable lock = resources.fileSystem().lock(directory);
    DeadTables deadTables =
        new DeadTables(
            resources.fileSystem(),
            resources.diskWatch().of(directory).share(resources.flushThreads()));
    try {
      EngineOpener.Opened opened = new EngineOpener(directory, resources, deadTables).open();
      Engine engine = new Engine(directory, options, resources, lock, deadTables, opened);
      try {
        engine.scrubber.verifyQuarantined();
      } catch (Throwable e) {
        engine.scrubber.close();
        engine.versions.close();
        deadTables.close();
        throw e;
      }
      resources.register(engine);
      engine.pressure.refresh(new FreeSpace(resources.fileSystem()));
      engine.maintenance.compactions().scheduleIfDue();
      return engine;
    } catch (Throwable e) {
      try {
        lock.close();
      } catch (IOException suppressed) {
        e.addSuppressed(suppressed);
      }
      throw e;
    }
  }

  /** What survives a crash at this moment: replay the log from the entry after its position. */
  public EngineState durableState() {
    return versions.durableState();
  }

  /** What has been applied, durable or not. */
  public EngineState appliedState() {
    return versions.published().state();
  }

  /**
   * Applies a batch. On return it is visible to new views.
   *
   * <p>Waits only if the memory of all memtables together is exhausted, and before the batch, never
   * in it. A batch may be larger than a memtable, and than that memory: up to 128 MiB always fit. A
   * failure to apply is final: the log entry cannot be skipped, so the engine stops.
   *
   * @throws IllegalArgumentException if its position is not after the last applied one, if it is
   *     too large, or if an append does not come after the rows of its timeline
   * @throws UnreadableException if a table could not be read this time: the only failure after
   *     which the same batch can be applied again
   * @throws IOException if the engine has failed; nothing of the batch is visible then
   */
  public void apply(WriteBatch batch) throws IOException {
    writes.apply(batch);
  }

  /**
   * From now on {@link #apply} fails where it would wait for memory, also if it waits already;
   * nothing of the batch is applied then. For an owner who waits for the applying thread before
   * {@link #close}: the memory may need a flush, and that a disk with room.
   */
  public void stopWaiting() {
    writes.stopWaiting();
  }

  /** Has it told of all batches that are applied from now on; called before the first. */
  public void followedBy(Follower newFollower) {
    follower = newFollower;
    jobs.gateBy(newFollower::awaitDurable);
    writes.tell(newFollower::applied);
  }

  /**
   * Has compaction move rows of this age to cold tables, and younger ones back as room allows. Age
   * is measured by {@link EngineState#timeMillis}. The value is not stored: until the first call,
   * rows stay where they are. Does nothing on a closed engine.
   *
   * @param millis 0 for never
   */
  public void coolAfter(long millis) {
    if (millis < 0) {
      throw new IllegalArgumentException("coolAfter " + millis + " ms is below 0");
    }
    maintenance.compactions().coolAfter(millis);
  }

  /** Freezes the present state for reading. */
  public ReadView view() {
    checkOpen();
    return viewOfApplied();
  }

  private EngineView viewOfApplied() {
    Published now = versions.acquire();
    return new EngineView(now.version(), now.limit(), now.state(), shared);
  }

  /**
   * Whether the owner should call {@link #flush} soon: the memtable has reached its size or its
   * age, it holds back much of the log, memory is short, or files go as soon as what has expired is
   * durable. Cheap.
   */
  public boolean flushAdvised() {
    Memtable active = versions.published().version().active();
    return active.bytes() >= memtableBytes
        || active.generation() == dueGeneration
        || pressure.asksFor(active);
  }

  /**
   * Tells how much of the owner's log cannot be deleted because this engine has not flushed what is
   * in it. Too much of it advises a flush, then delays and refuses writers ({@link
   * Pressure.Reason#LOG_BACKLOG}). Called by any thread, as often as the figure changes much.
   *
   * @param bytes of log entries after {@link #durableState}, 0 at first
   */
  public void unflushedLogBytes(long bytes) {
    pressure.unflushedLogBytes(bytes);
  }

  /**
   * Freezes the memtable at the present position and writes it out in the background. Called by the
   * thread that calls {@link #apply}.
   *
   * @return completes with the durable state, whose position is at least the applied one at the
   *     call; fails with the IOException that stopped the engine
   */
  public CompletableFuture<EngineState> flush() {
    return writes.flush();
  }

  /** Rotates if no apply is under way; another engine needs the memory. */
  boolean tryRotate() {
    return writes.tryRotate();
  }

  long activeBytes() {
    return versions.published().version().active().reservedBytes();
  }

  /** What all its memtables have taken from the pool. */
  long reservedBytes() {
    Version version = versions.published().version();
    return version.active().reservedBytes()
        + version.immutables().stream().mapToLong(Memtable::reservedBytes).sum();
  }

  /** Counts how long the active memtable has had rows, in ticks: nothing depends on it exactly. */
  private void age() {
    Version version = versions.published().version();
    Memtable active = version.active();
    boolean same = active.generation() == agedGeneration && !active.isEmpty();
    agedGeneration = active.generation();
    activeMillis = same ? activeMillis + resources.tickMillis() : 0;
    long ageMax = Math.min(flushAgeMillis, jobs.compactor().tier().flushAgeMillis());
    boolean isDue =
        active.isEmpty()
            ? holdsExpired(version) || holdsUpCooling(version)
            : activeMillis >= ageMax;
    dueGeneration = isDue ? active.generation() : NO_GENERATION;
  }

  /**
   * Whether files have expired that stay for want of a flush: they go by the durable watermark, and
   * an engine that nobody writes to, perhaps because the disk is full, has no rows to flush.
   */
  private boolean holdsExpired(Version version) {
    long durable = versions.durableState().expireBeforeMillis();
    long applied = appliedState().expireBeforeMillis();
    return applied > durable
        && version.immutables().isEmpty()
        && version.runs().stream().anyMatch(run -> run.isFreedBetween(durable, applied));
  }

  /** The same for cooling, which goes by the durable time. */
  private boolean holdsUpCooling(Version version) {
    return version.immutables().isEmpty()
        && jobs.compactor()
            .tier()
            .becomesDue(version.runs(), durableState().timeMillis(), appliedState().timeMillis());
  }

  /**
   * Called once a second by the resources.
   *
   * @param space as it is now
   */
  void tick(FreeSpace space) {
    try {
      pressure.refresh(space);
      maintenance.tick();
      age();
      scrubber.startIfDue();
    } catch (Throwable e) {
      // The one ticker serves all engines: it must not end with one of them.
      maintenance.faults().stop(e);
    }
  }

  /** Waits until no flush and no compaction is due or running. For tests, tools and benchmarks. */
  public void awaitQuiescence() throws IOException, InterruptedException {
    maintenance.awaitQuiescence();
  }

  /** Merges all hot runs into one. For tests, tools and operators. */
  public CompletableFuture<Void> compactAll() {
    checkOpen();
    return maintenance.compactions().mergeAll();
  }

  /**
   * Takes data off the disk that the durable state no longer shows. It rewrites the tables that
   * hold such data, and the manifest. Heads and the tombstones of rows stay. Blocks until the old
   * files are deleted, which open views delay; writers go on.
   *
   * @throws IOException if a table is damaged, the disk is full, or the engine is closed or stops.
   *     What was done until then stays done
   */
  public Reclaimed reclaim(ReclaimScope scope) throws IOException, InterruptedException {
    Reclaimed reclaimed;
    try {
      reclaimed = maintenance.compactions().reclaim(scope).get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e);
    }
    FormerFiles.awaitGone(
        resources.fileSystem(), directory, versions, deadTables, maintenance.faults());
    return reclaimed;
  }

  /** The disk of its directory. */
  public WatchedDisk disk() {
    return disk;
  }

  /** Its own disk if that hangs; else, if it has cold tables, a disk with cold files that does. */
  public Optional<WatchedDisk> hangingDisk() {
    return disk.hangs()
        ? Optional.of(disk)
        : resources.diskWatch().disks().stream()
            .filter(other -> other.hangs() && other.hasColdFiles() && stats().coldBytes() > 0)
            .findFirst();
  }

  /** Where its files are. */
  public Path directory() {
    return directory;
  }

  /**
   * Links the durable state into {@code target}, which must not exist. The target is durable on
   * return and can be opened as an engine, or streamed to one ({@link SnapshotReceiver}).
   *
   * @throws CorruptionException if a table is known to be damaged: no copy of it is made
   */
  public EngineSnapshot snapshot(Path target) throws IOException {
    checkOpen();
    maintenance.faults().checkWorking();
    List<Damage> damaged = damage();
    if (!damaged.isEmpty()) {
      throw damaged.getFirst().asException();
    }
    try (VersionSet.Durable durable = versions.acquireDurable()) {
      new SplitJob(resources.fileSystem(), directory, durable, Set.of())
          .copy(target, jobs.engineId());
    }
    return EngineSnapshot.read(resources.fileSystem(), target);
  }

  /**
   * Makes an engine of each part, by hard links: no row is copied. Called by the thread that calls
   * {@link #apply}, at the position where the owner's log says to split; first flushes what that
   * position holds, so an owner that calls {@link #flush} some time before waits for little. This
   * engine is not changed; the owner closes it and removes its directory once its own log says that
   * the parts have taken over.
   *
   * <p>A part's directory appears complete and durable, or not at all. After a crash the owner,
   * coming to the same log entry again, calls this again: parts that are there stay as they are,
   * with whatever was applied to them since.
   *
   * <p>A record belongs to the part whose range has its key, as if that were a timeline's key.
   *
   * @param parts ranges that do not overlap
   * @param copiedTables record tables that every part gets whole
   * @throws IOException if a part could not be made; others may have been
   */
  public void split(List<EnginePart> parts, Set<Integer> copiedTables) throws IOException {
    PartRanges.checkTables(copiedTables);
    try (VersionSet.Durable durable = flushedNow()) {
      new SplitJob(resources.fileSystem(), directory, durable, copiedTables).run(parts);
    }
  }

  /**
   * Makes one engine of this one and its neighbour to the right, by hard links. Called when nothing
   * is applied to either. Neither is changed; the new directory appears complete or not at all, and
   * stays as it is if it is there already.
   *
   * <p>Heads, rows and records stay what they were. The new engine's time and expiry watermark are
   * the larger ones of the two.
   *
   * @param right has the timelines from {@code boundary} on
   * @param boundary all keys of this engine are below, all of the other at or above
   * @param target what the new engine is; its range must be both ranges together
   * @param tablesOfLeft record tables of which only this engine's count: those that {@link #split}
   *     copied. What the owner needs of the other's it applies to the new engine afterwards
   * @throws IllegalArgumentException if a key is on the wrong side of the boundary
   */
  public void merge(Engine right, byte[] boundary, EnginePart target, Set<Integer> tablesOfLeft)
      throws IOException {
    merge(right, boundary, target, tablesOfLeft, Set.of());
  }

  /**
   * As above.
   *
   * @param tablesOfBoth copied record tables of which the new engine gets the records of both. Such
   *     a record is never changed or deleted, and its key determines its value and its expiry
   */
  public void merge(
      Engine right,
      byte[] boundary,
      EnginePart target,
      Set<Integer> tablesOfLeft,
      Set<Integer> tablesOfBoth)
      throws IOException {
    PartRanges.checkTables(tablesOfLeft);
    PartRanges.checkTables(tablesOfBoth);
    try (VersionSet.Durable mine = flushedNow();
        VersionSet.Durable theirs = right.flushedNow()) {
      new MergeJob(resources.fileSystem(), tablesOfLeft, tablesOfBoth)
          .run(
              new MergeJob.Side(directory, mine),
              new MergeJob.Side(right.directory, theirs),
              boundary,
              target);
    }
  }

  /** Flushes what has been applied and holds the runs that have it. */
  private VersionSet.Durable flushedNow() throws IOException {
    VersionSet.Durable durable = flushed();
    if (!durable.state().equals(appliedState())) {
      durable.close();
      throw new IllegalStateException(
          directory + ": a batch was applied while the engine was split or merged");
    }
    return durable;
  }

  /** Flushes what has been applied and holds the runs that have it, and perhaps more. */
  private VersionSet.Durable flushed() throws IOException {
    try {
      flush().get();
    } catch (ExecutionException e) {
      throw new IOException(directory + ": not flushed: " + e.getCause(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new java.io.InterruptedIOException("interrupted while waiting for a flush");
    }
    return versions.acquireDurable();
  }

  /**
   * Hashes what is applied now, for comparing with another replica at the same position. Flushes it
   * first, then holds files while it runs, and no memory that writers need. Reads all of the range,
   * past the caches and not faster than {@link EngineResources#setBackgroundReadBytesPerSecond}
   * lets it: takes long, and meant for a thread of low priority.
   *
   * @param range timelines, and records with such keys
   * @throws java.util.concurrent.CancellationException if the engine is closed meanwhile
   */
  public RangeHash rangeHash(KeyRange range) throws IOException {
    checkOpen();
    try (EngineView view = viewOfFlushed()) {
      return view.hash(
          range, bytes -> resources.paceBackgroundRead(bytes, maintenance.faults()::isOver));
    }
  }

  /** Shows the durable state, with an empty memtable. */
  private EngineView viewOfFlushed() throws IOException {
    try (VersionSet.Durable durable = flushed()) {
      Memtable none =
          new Memtable(resources.memtablePool(), durable.nextGeneration(), shared.hashSeed());
      Version tables =
          new Version(none, List.of(), durable.runs(), durable.mixedGeneration(), null);
      none.release(); // The version holds it from here on.
      return new EngineView(tables, none.limit(), durable.state(), shared);
    }
  }

  /**
   * The key of a timeline at which a split would give halves of about equal size: the median over
   * the blocks of all tables by their bytes. Looks at tables only, and at a block's last timeline
   * only; meant for engines of many blocks.
   *
   * @return empty if no such key leaves a timeline on either side
   */
  public Optional<byte[]> suggestSplitKey() throws IOException {
    checkOpen();
    try (VersionSet.Durable durable = versions.acquireDurable()) {
      return SplitKeys.suggest(durable.runs());
    }
  }

  /**
   * Tables that were found damaged, by scrubbing, by a compaction or because {@link #suspect}
   * asked. Their runs are merged with no others; what can be read is right, reads of damaged blocks
   * fail. The owner repairs the engine by installing another replica's snapshot ({@link
   * SnapshotReceiver}), for which the sound files need not be sent.
   */
  public List<Damage> damage() {
    return scrubber.damage();
  }

  /** Whether {@link #damage} has anything; cheap enough for each write. */
  public boolean isDamaged() {
    return scrubber.hasFoundDamage();
  }

  /**
   * Has a file verified soon in which damage was met. Reads of views do so by themselves; this is
   * for all else.
   */
  public void suspect(CorruptionException cause) {
    suspectFile(cause.file());
  }

  private void suspectFile(Path file) {
    scrubber.suspect(file);
  }

  /**
   * Verifies all checksums now, not faster than {@link
   * EngineResources#setBackgroundReadBytesPerSecond} lets it. Happens by itself once a period
   * ({@link EngineResources#setScrubPeriodMillis}); goes on where it stopped when the engine was
   * closed.
   *
   * @return completes when every file has been read; {@link #damage} tells what was found
   */
  public CompletableFuture<Void> scrub() {
    checkOpen();
    return scrubber.start();
  }

  boolean isScrubBehind() {
    return scrubber.isBehind();
  }

  public ScrubStatus scrubStatus() {
    checkOpen();
    return scrubber.status();
  }

  /** How full the engine is. Cheap; meant to be asked before every proposal. */
  public Pressure pressure() {
    Pressure own = pressure.measure();
    Follower following = follower;
    double backlog = following == null ? 0 : following.backlog();
    Pressure.Level level =
        backlog >= BACKLOG_REFUSES
            ? Pressure.Level.REFUSE
            : backlog >= BACKLOG_DELAYS ? Pressure.Level.DELAY : Pressure.Level.NONE;
    return level.compareTo(own.level()) > 0
        ? new Pressure(level, Pressure.Reason.FOLLOWER, backlog)
        : own;
  }

  /** Whether so many runs wait for compaction that writers are slowed down. Cheap. */
  public boolean isCompactionBehind() {
    return pressure.isCompactionBehind();
  }

  /** What stopped the engine, null while it works. */
  public @Nullable Throwable failure() {
    return maintenance.faults().failure();
  }

  /** Why the last compaction has failed, as long as it is tried again. Takes no lock. */
  public Optional<IOException> compactionFailure() {
    return maintenance.compactions().failure();
  }

  public EngineStats stats() {
    return jobs.stats(versions.published().version());
  }

  /** Bytes of live tables; of files that are shared with other engines, what this one sees. */
  public long liveBytes() {
    return versions.published().version().runs().stream().mapToLong(Run::liveBytes).sum();
  }

  /** The part of {@link #liveBytes} that a record table takes. Reads the indexes of its files. */
  public long recordBytes(int table) throws IOException {
    checkOpen();
    try (VersionSet.Durable durable = versions.acquireDurable()) {
      return SplitJob.liveBytes(durable.runs(), PartRanges.only(table));
    }
  }

  private void checkOpen() {
    if (closed) {
      throw new IllegalStateException("the engine in " + directory + " is closed");
    }
  }

  /**
   * Stops background work of this engine and releases everything; does not flush. What open views
   * hold is released with them.
   */
  @Override
  public void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    resources.unregister(this);
    scrubber.close();
    maintenance.close();
    try {
      writes.close();
    } finally {
      deadTables.close();
      directoryLock.close();
    }
  }
}
