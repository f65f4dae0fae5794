package io.tideline.lsm;

import io.tideline.lsm.manifest.Manifest;
import io.tideline.lsm.manifest.RunMeta;
import io.tideline.lsm.manifest.VersionEdit;
import io.tideline.lsm.manifest.VersionEdit.Added;
import io.tideline.lsm.manifest.VersionEdit.Kept;
import io.tideline.lsm.manifest.VersionEdit.Removed;
import io.tideline.lsm.memtable.Memtable;
import io.tideline.lsm.table.TableMeta;
import io.tideline.lsm.version.RecordFilter;
import io.tideline.lsm.version.Run;
import io.tideline.lsm.version.Table;
import io.tideline.lsm.version.Version;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The present version of an engine and the only way to change it.
 *
 * <p>Threading: {@link #acquire} is lock-free. Changes of the durable part hold {@link
 * #manifestLock} while they write; the short switch of {@link #published} is under this object's
 * monitor, so the apply thread never waits for a disk.
 *
 * <p>Invariant: a version is published only after the manifest that describes its runs is durable,
 * and its runs are made from what that manifest says.
 */
final class VersionSet {

  /** Guards {@link #manifest} and orders durable changes. Taken before the monitor, never after. */
  private final ReentrantLock manifestLock = new ReentrantLock();

  private final Manifest manifest;
  private final AtomicLong nextFileId;

  /** Written under the monitor. */
  private volatile Published published;

  private volatile EngineState durable;

  /** Set before the last version is given up. */
  private volatile boolean closed;

  VersionSet(Manifest manifest, long nextFileId, Memtable active, List<Run> runs) {
    this.manifest = manifest;
    this.nextFileId = new AtomicLong(nextFileId);
    durable = manifest.state().state();
    published =
        new Published(new Version(active, List.of(), runs, 0, null), active.limit(), durable);
  }

  EngineState durableState() {
    return durable;
  }

  Published published() {
    return published;
  }

  /** Smallest file id not given out yet. */
  long nextFileId() {
    return nextFileId.get();
  }

  long newFileId() {
    return nextFileId.getAndIncrement();
  }

  /**
   * The present moment, with a reference on its version that the caller gives back.
   *
   * @throws IllegalStateException if the engine was closed meanwhile
   */
  Published acquire() {
    while (true) {
      Published now = published;
      if (now.version().tryRetain()) {
        return now;
      }
      if (closed) {
        throw new IllegalStateException("the engine is closed");
      }
    }
  }

  /** Makes what was written to the active memtable up to {@code limit} visible. */
  synchronized void publish(int limit, EngineState state) {
    published = new Published(published.version(), limit, state);
  }

  /** Puts a new memtable in front; the old active one becomes immutable. */
  synchronized void rotate(Memtable active) {
    Published now = published;
    List<Memtable> immutables = new ArrayList<>(now.version().immutables().size() + 1);
    immutables.add(now.version().active());
    immutables.addAll(now.version().immutables());
    Version last = now.version();
    Version next =
        new Version(active, immutables, last.runs(), last.mixedGeneration(), last.recordFilter());
    published = new Published(next, active.limit(), now.state());
    now.version().release();
  }

  /**
   * Makes a flush durable and visible.
   *
   * @param tables what the memtable became, none if nothing of it was left
   */
  void installFlush(FrozenMemtable frozen, List<Table> tables) throws IOException {
    manifestLock.lock();
    try {
      long generation = frozen.memtable().generation();
      List<Run> runs =
          append(
              frozen.state(), generation + 1, List.of(new Change(generation, List.of(), tables)));
      RecordFilter filter = filterWith(frozen.memtable());
      synchronized (this) {
        Published now = published;
        List<Memtable> immutables = new ArrayList<>(now.version().immutables());
        immutables.remove(frozen.memtable());
        long mixed = now.version().mixedGeneration();
        switchTo(new Version(now.version().active(), immutables, runs, mixed, filter), now);
      }
      durable = frozen.state();
    } finally {
      manifestLock.unlock();
    }
  }

  /**
   * The record filter of a version in which a memtable has become a run; null if there is none, or
   * if it is full. Needs {@link #manifestLock}, without which the filter does not change.
   */
  private @Nullable RecordFilter filterWith(Memtable flushed) {
    RecordFilter filter = published.version().recordFilter();
    if (filter == null) {
      return null;
    }
    filter.addAll(flushed);
    return filter.isFull() ? null : filter;
  }

  /**
   * Gives the version an empty record filter, to which flushes add from now on.
   *
   * @return the runs that the caller has to add
   */
  Durable installFilter(RecordFilter filter) {
    manifestLock.lock();
    try {
      switchFilter(filter);
      return acquireDurable();
    } finally {
      manifestLock.unlock();
    }
  }

  /** Goes on without a record filter. */
  void dropFilter() {
    manifestLock.lock();
    try {
      switchFilter(null);
    } finally {
      manifestLock.unlock();
    }
  }

  private synchronized void switchFilter(@Nullable RecordFilter filter) {
    Published now = published;
    Version last = now.version();
    switchTo(
        new Version(last.active(), last.immutables(), last.runs(), last.mixedGeneration(), filter),
        now);
  }

  /**
   * What becomes of a run, which is made if it is not there.
   *
   * @param generation names the run
   * @param gone tables that leave it; one that comes as well, here or to another run, keeps its
   *     file
   */
  record Change(long generation, List<Table> gone, List<Table> come) {}

  /**
   * Changes runs durably and visibly, and has the files that are in no run any more deleted when
   * their last reader is gone.
   *
   * @param changes newest first; content moves to the last
   * @throws CancellationException if an erasure has narrowed a table that leaves: what was made of
   *     it would bring the erased keys back. Nothing has changed then
   */
  void installCompaction(List<Change> changes) throws IOException {
    manifestLock.lock();
    try {
      requirePresent(changes);
      List<Run> runs = append(durable, manifest.state().nextGeneration(), changes);
      makeObsolete(changes);
      synchronized (this) {
        Published now = published;
        long mixed = now.version().mixedGeneration();
        if (changes.size() > 1) {
          mixed = Math.max(mixed, newestIn(now.version(), changes.getFirst().generation));
        }
        Version last = now.version();
        switchTo(
            new Version(last.active(), last.immutables(), runs, mixed, last.recordFilter()), now);
      }
    } finally {
      manifestLock.unlock();
    }
  }

  private void requirePresent(List<Change> changes) {
    Set<Table> present = new HashSet<>();
    published.version().runs().forEach(run -> present.addAll(run.tables()));
    if (!changes.stream().allMatch(change -> present.containsAll(change.gone))) {
      throw new CancellationException("keys of its input were erased meanwhile");
    }
  }

  private static void makeObsolete(List<Change> changes) {
    Set<Long> kept = new HashSet<>();
    changes.forEach(change -> change.come.forEach(table -> kept.add(table.meta().fileId())));
    changes.stream()
        .flatMap(change -> change.gone.stream())
        .filter(table -> !kept.contains(table.meta().fileId()))
        .forEach(Table::makeObsolete);
  }

  /**
   * Makes a batch with erasures durable and visible in one step. All before it is flushed.
   *
   * @param rest has its other changes
   * @param tables what these became, in the generation of the empty active memtable
   * @param active takes the place of that memtable
   * @param told runs just before views show the batch
   */
  void installErasure(
      Excision excision, FrozenMemtable rest, List<Table> tables, Memtable active, Runnable told)
      throws IOException {
    EngineState state = rest.state();
    manifestLock.lock();
    try {
      Version before = published.version();
      long generation = before.active().generation();
      List<Change> changes = new ArrayList<>(excision.changes(before.runs()));
      changes.add(new Change(generation, List.of(), tables));
      List<Run> runs = append(state, generation + 1, changes);
      makeObsolete(changes);
      RecordFilter filter = filterWith(rest.memtable());
      told.run();
      synchronized (this) {
        // Mixed up to here: no remembered head is trusted any more.
        Version next = new Version(active, List.of(), runs, generation, filter);
        published = new Published(next, active.limit(), state);
        before.release();
      }
      durable = state;
    } finally {
      manifestLock.unlock();
    }
  }

  /** The newest generation whose content may have been flushed or merged into a run. */
  private static long newestIn(Version version, long generation) {
    long newest = version.flushedGeneration();
    for (Run run : version.runs()) {
      if (run.generation() <= generation) {
        return newest;
      }
      newest = run.generation() - 1;
    }
    return newest;
  }

  /** Makes changes durable; returns the runs as they are after it, yet to be published. */
  @SuppressWarnings("ReferenceEquality") // A run that no edit touched is the same object.
  private List<Run> append(EngineState state, long nextGeneration, List<Change> changes)
      throws IOException {
    // By file: the run that a table leaves.
    Map<Long, Long> gone = new TreeMap<>();
    changes.forEach(
        change -> change.gone.forEach(t -> gone.put(t.meta().fileId(), change.generation)));
    List<Kept> kept = new ArrayList<>();
    List<Added> added = new ArrayList<>();
    Map<Long, List<Table>> come = new HashMap<>();
    for (Change change : changes) {
      long run = change.generation;
      for (Table table : change.come) {
        TableMeta meta = table.meta();
        Long from = gone.remove(meta.fileId());
        if (from == null) {
          added.add(new Added(run, meta));
        } else {
          kept.add(new Kept(from, run, meta.fileId(), meta.bounds(), meta.liveBytes()));
        }
      }
      come.put(run, change.come);
    }
    List<Removed> removed = new ArrayList<>();
    gone.forEach((fileId, run) -> removed.add(new Removed(run, fileId)));
    manifest.append(new VersionEdit(state, nextFileId.get(), nextGeneration, removed, kept, added));
    Map<Long, Run> before = new HashMap<>();
    published.version().runs().forEach(run -> before.put(run.generation(), run));
    List<Run> runs = new ArrayList<>();
    for (RunMeta meta : manifest.state().runs()) {
      Run known = before.get(meta.generation());
      runs.add(
          known != null && known.meta() == meta
              ? known
              : run(meta, known, come.getOrDefault(meta.generation(), List.of())));
    }
    return runs;
  }

  private static Run run(RunMeta meta, @Nullable Run before, List<Table> come) {
    Map<Long, Table> tables = new HashMap<>();
    if (before != null) {
      before.tables().forEach(table -> tables.put(table.meta().fileId(), table));
    }
    come.forEach(table -> tables.put(table.meta().fileId(), table));
    return new Run(
        meta,
        meta.tables().stream().map(t -> Objects.requireNonNull(tables.get(t.fileId()))).toList());
  }

  private void switchTo(Version next, Published now) {
    published = new Published(next, now.limit(), now.state());
    now.version().release();
  }

  /**
   * The durable state and its runs, whose files stay until this is closed. It holds no memtable: it
   * is for work that takes long, and the memory is for writers.
   *
   * @param runs newest first
   * @param mixedGeneration see {@link Version#mixedGeneration}
   */
  record Durable(
      EngineState state, List<Run> runs, long mixedGeneration, long nextFileId, long nextGeneration)
      implements AutoCloseable {

    @Override
    public void close() {
      runs.forEach(Run::release);
    }
  }

  /**
   * The present durable state.
   *
   * @throws IllegalStateException if the engine was closed meanwhile
   */
  Durable acquireDurable() {
    manifestLock.lock();
    try {
      Version version = acquire().version();
      try {
        version.runs().forEach(Run::retain);
        return new Durable(
            durable,
            version.runs(),
            version.mixedGeneration(),
            nextFileId.get(),
            manifest.state().nextGeneration());
      } finally {
        version.release();
      }
    } finally {
      manifestLock.unlock();
    }
  }

  /** Verifies the manifest's file and writes it anew if it is damaged; true if it was. */
  boolean repairManifest() throws IOException {
    manifestLock.lock();
    try {
      return manifest.repairIfDamaged();
    } finally {
      manifestLock.unlock();
    }
  }

  /** As {@link Manifest#forgetHistory}. */
  void rewriteManifest() throws IOException {
    manifestLock.lock();
    try {
      manifest.forgetHistory();
    } finally {
      manifestLock.unlock();
    }
  }

  /** Gives up the present version and closes the manifest. */
  void close() throws IOException {
    manifestLock.lock();
    try {
      closed = true;
      published.version().release();
      manifest.close();
    } finally {
      manifestLock.unlock();
    }
  }
}
