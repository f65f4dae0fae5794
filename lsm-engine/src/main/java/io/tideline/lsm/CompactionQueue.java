package io.tideline.lsm;

import io.tideline.lsm.compaction.CompactionPicker.Urgency;
import io.tideline.lsm.compaction.CompactionPicker.Work;
import io.tideline.lsm.compaction.CompactionPlan;
import io.tideline.lsm.disk.WatchedDisk;
import io.tideline.lsm.file.FileNames;
import io.tideline.lsm.version.Run;
import io.tideline.lsm.version.Table;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one compaction job of an engine in the queue that all engines share, for as long as one is
 * due, and the most urgent one.
 *
 * <p>A damaged table must not be read as if it were sound, nor left out: its run is merged with no
 * other for as long as the engine has it, and the runs on either side are merged among themselves.
 * Its sound tables are rewritten when half of them has expired.
 *
 * <p>While somebody waits for removed data to be reclaimed, every other job is a step of that.
 *
 * <p>Threading: safe for many threads; state is guarded by {@link #lock}.
 */
final class CompactionQueue {

  private final CompactionThreads threads;
  private final WatchedDisk disk;
  private final FaultHandler faults;
  private final PressureGauge pressure;
  private final VersionSet versions;
  private final Compactor compactor;
  private final ReclaimQueue reclaims;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  /** Of the last compaction, while one is due. Written under the lock. */
  private volatile @Nullable IOException failure;

  // All guarded by lock.
  private final CompactionPlanner planner;
  private final Retries retries = new Retries();
  private final RestCheck rest = new RestCheck();
  private final List<CompletableFuture<Void>> mergeAllWanted = new ArrayList<>();
  private final List<CompletableFuture<Void>> mergeAllRunning = new ArrayList<>();
  private CompactionThreads.@Nullable Ticket ticket;
  private boolean running;
  private boolean reclaimedLast;
  private long walkLoadsSeen;

  /** Damaged tables by file id. Some may have been merged before their damage was known. */
  private final Map<Long, CorruptionException> damage = new HashMap<>();

  CompactionQueue(
      CompactionThreads threads,
      WatchedDisk disk,
      EngineOptions options,
      FaultHandler faults,
      PressureGauge pressure,
      VersionSet versions,
      Compactor compactor,
      ReclaimQueue reclaims) {
    this.reclaims = reclaims;
    this.threads = threads;
    this.disk = disk;
    this.faults = faults;
    this.pressure = pressure;
    this.versions = versions;
    this.compactor = compactor;
    planner = new CompactionPlanner(options, compactor.tier(), compactor::candidate);
  }

  /** See {@link Engine#coolAfter}. */
  void coolAfter(long millis) {
    lock.lock();
    try {
      if (!faults.isOver() && compactor.tier().coolAfter(millis)) {
        planner.forgetCooling();
        rest.reset();
        schedule();
      }
    } finally {
      lock.unlock();
    }
  }

  /** As {@link Engine#compactionFailure}. */
  Optional<IOException> failure() {
    return faults.isOver() ? Optional.empty() : Optional.ofNullable(failure);
  }

  /** Queues a job if one is due. */
  void scheduleIfDue() {
    lock.lock();
    try {
      schedule();
    } finally {
      lock.unlock();
    }
  }

  /** Needs the lock. */
  private void schedule() {
    List<Run> runs = runs();
    EngineState durable = versions.durableState();
    pressure.waitingRuns(planner.waitingRuns(runs, durable));
    if (running || retries.isWaiting() || faults.isOver()) {
      return;
    }
    if (!mergeAllWanted.isEmpty() && mergeAllRunning.isEmpty()) {
      startMergeAll(Run.hot(runs));
    }
    Optional<Urgency> due =
        Stream.concat(
                next(runs, durable).map(CompactionPlan::urgency).stream(),
                reclaims.isWanted() ? Stream.of(Urgency.MERGE) : Stream.empty())
            .min(Comparator.naturalOrder());
    if (due.isEmpty()) {
      failure = null;
    }
    CompactionThreads.Ticket waits = ticket;
    if (due.isEmpty() || (waits != null && waits.urgency().compareTo(due.get()) <= 0)) {
      return;
    }
    if (waits == null || threads.withdraw(waits)) {
      ticket = threads.submit(due.get(), disk, this::run);
    }
  }

  /** Needs the lock. */
  private Optional<CompactionPlan> next(List<Run> runs, EngineState durable) {
    if (rest.isBroken(durable)) {
      return Optional.empty();
    }
    return planner.next(
        runs,
        run -> damageOf(run) != null,
        run -> compactor.isReclaimable(run, damage.keySet(), durable),
        durable,
        versions.nextFileId());
  }

  private List<Run> runs() {
    return versions.published().version().runs();
  }

  /** Null if none of its tables is damaged. Needs the lock. */
  private @Nullable CorruptionException damageOf(Run run) {
    if (!damage.isEmpty()) {
      for (Table table : run.tables()) {
        CorruptionException cause = damage.get(table.meta().fileId());
        if (cause != null) {
          return cause;
        }
      }
    }
    return null;
  }

  private void startMergeAll(List<Run> runs) {
    if (runs.isEmpty()) {
      mergeAllWanted.forEach(waiter -> waiter.complete(null));
    } else {
      rest.reset();
      planner.wantAll(runs, versions.nextFileId());
      mergeAllRunning.addAll(mergeAllWanted);
    }
    mergeAllWanted.clear();
  }

  private void run() {
    CompactionPlan plan;
    Set<Long> damaged;
    lock.lock();
    try {
      ticket = null;
      plan = next(runs(), versions.durableState()).orElse(null);
      reclaimedLast = reclaims.isWanted() && (plan == null || !reclaimedLast);
      if ((plan == null && !reclaimedLast) || faults.isOver()) {
        changed.signalAll();
        return;
      }
      plan = reclaimedLast ? null : plan;
      damaged = Set.copyOf(damage.keySet());
      running = true;
    } finally {
      lock.unlock();
    }
    if (plan == null) {
      reclaimStep();
    } else {
      compact(plan, damaged);
    }
  }

  private void reclaimStep() {
    reclaims.step();
    lock.lock();
    try {
      running = false;
      schedule();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  private void compact(CompactionPlan plan, Set<Long> damaged) {
    List<Run> runs = runs();
    EngineState durable = versions.durableState();
    long readBefore = compactor.bytesRead();
    AtomicBoolean more = new AtomicBoolean();
    AtomicReference<@Nullable IOException> thrown = new AtomicReference<>();
    FaultHandler.Outcome outcome =
        faults.compact(
            () -> {
              try {
                more.set(compactor.run(plan, damaged));
              } catch (IOException e) {
                thrown.set(e);
                throw e;
              }
            });
    boolean finished = outcome == FaultHandler.Outcome.DONE && !more.get();
    List<CompletableFuture<Void>> merged = List.of();
    boolean isRestless;
    lock.lock();
    try {
      // Cooling has a pause of its own, during which other plans go on.
      boolean hasCoolingFailed = plan.changesMedium() && outcome != FaultHandler.Outcome.DONE;
      if (hasCoolingFailed) {
        planner.forgetCooling();
      } else {
        retries.note(outcome);
        failure = thrown.get();
      }
      long bytes = runs.stream().mapToLong(run -> run.meta().size()).sum();
      rest.count(durable, runs.size(), bytes, compactor.bytesRead() - readBefore);
      isRestless = rest.isBroken(durable);
      if (finished) {
        planner.done(plan);
        if (plan.work() == Work.ALL) {
          merged = List.copyOf(mergeAllRunning);
          mergeAllRunning.clear();
        }
      } else if (outcome == FaultHandler.Outcome.DISK_FULL) {
        planner.doesNotFit(plan);
      } else if (outcome == FaultHandler.Outcome.DONE) {
        planner.goesOn(plan);
      }
      running = false;
      schedule();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
    merged.forEach(waiter -> waiter.complete(null));
    if (isRestless) {
      faults.restless(plan);
      giveUpMergeAll(new IOException("compaction does not come to an end; see the log"));
    }
  }

  /**
   * Merges all runs into one, after the compaction that may be running; fails if one is damaged.
   */
  CompletableFuture<Void> mergeAll() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    IOException refused;
    lock.lock();
    try {
      refused = refusal();
      if (refused == null) {
        mergeAllWanted.add(done);
        schedule();
      }
    } finally {
      lock.unlock();
    }
    if (refused != null) {
      done.completeExceptionally(refused);
    }
    return done;
  }

  /** Why not all tables can be rewritten; null if they can. Needs the lock. */
  private @Nullable IOException refusal() {
    return faults.isOver()
        ? faults.reason()
        : runs().stream().map(this::damageOf).filter(Objects::nonNull).findFirst().orElse(null);
  }

  /** Has a {@link ReclaimPass} begin after the call; fails if a table is damaged. */
  CompletableFuture<Reclaimed> reclaim(ReclaimScope scope) {
    lock.lock();
    try {
      IOException refused = refusal();
      if (refused != null) {
        return CompletableFuture.failedFuture(refused);
      }
      CompletableFuture<Reclaimed> done = reclaims.request(scope);
      schedule();
      return done;
    } finally {
      lock.unlock();
    }
  }

  /** Has a damaged table stay as it is. */
  void leaveOut(CorruptionException cause) {
    long fileId = FileNames.tableId(String.valueOf(cause.file().getFileName())).orElseThrow();
    lock.lock();
    try {
      damage.put(fileId, cause);
      planner.forgetAll();
    } finally {
      lock.unlock();
    }
    giveUpMergeAll(cause);
  }

  /** Counts time, tries again what failed if it is time, and looks at what reads have cost. */
  void tick() {
    lock.lock();
    try {
      boolean mayCoolAgain = compactor.tier().tick();
      long walkLoads = runs().stream().mapToLong(run -> run.rows().walkLoads()).sum();
      boolean haveWalksLoaded = walkLoads > walkLoadsSeen;
      walkLoadsSeen = walkLoads;
      if (retries.tick() || mayCoolAgain || haveWalksLoaded) {
        schedule();
        changed.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Waits until no job is due, or none will be done any more. */
  void awaitIdle() throws InterruptedException {
    lock.lock();
    try {
      schedule();
      while (!faults.isOver() && (running || ticket != null || retries.isWaiting())) {
        changed.await();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Tells all who wait that compaction has ended. After {@link FaultHandler#isOver}. */
  void giveUp() {
    giveUpMergeAll(faults.reason());
    reclaims.giveUp();
  }

  private void giveUpMergeAll(IOException cause) {
    List<CompletableFuture<Void>> victims;
    lock.lock();
    try {
      victims = new ArrayList<>(mergeAllWanted);
      victims.addAll(mergeAllRunning);
      mergeAllWanted.clear();
      mergeAllRunning.clear();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
    victims.forEach(victim -> victim.completeExceptionally(cause));
  }

  /** Waits for the job under way; no other begins. After {@link FaultHandler#close}. */
  void close() {
    lock.lock();
    try {
      if (ticket != null && threads.withdraw(ticket)) {
        ticket = null;
      }
      while (running || ticket != null) {
        changed.awaitUninterruptibly();
      }
    } finally {
      lock.unlock();
    }
    giveUp();
  }
}
