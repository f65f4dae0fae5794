package io.tideline.server.replica;

import io.tideline.lsm.Pressure;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.command.CommandFormat;
import io.tideline.server.handoff.HandOffs;
import io.tideline.server.prefetch.HeldWrites;
import io.tideline.server.receipt.Receipts;
import io.tideline.server.receipt.Seed;
import io.tideline.server.receipt.SeedSource;
import io.tideline.server.slowlog.Phase;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gathers a partition's waiting writes into log entries.
 *
 * <p>The simple case: nothing is in flight, so a write becomes an entry at once. While entries are
 * in flight, writes gather; the next entry is cut when one comes back, or earlier when {@link
 * #EAGER_COMMANDS} or {@link #EAGER_BYTES} are waiting and the pipeline has room. So load makes
 * entries larger by itself. Deliveries that may wait join any entry, but start one only after
 * {@link #GATHER_MILLIS}.
 *
 * <p>Invariants: (1) writes enter the log in the order in which they were submitted, unless {@link
 * HeldWrites} lets them pass: only one thread at a time cuts entries; (2) every write is answered
 * exactly once; (3) nothing is proposed outside a term in which this replica leads.
 *
 * <p>Threading: safe for many threads. No lock is held while encoding, proposing or answering.
 */
final class Proposer {

  /** Entries in flight at a time: while one is synced, the next is replicated and applied. */
  private static final int PIPELINE_DEPTH = 4;

  /** An entry costs some hundred microseconds of CPU: worth it early only for this many writes. */
  private static final int EAGER_COMMANDS = 256;

  private static final long EAGER_BYTES = 128L << 10;

  /** Bounds of one entry; a single larger write still is one entry. */
  static final int ENTRY_COMMANDS_MAX = 4_096;

  private static final long ENTRY_BYTES_MAX = 1L << 20;

  /**
   * Longest pause between entries under full pressure: slows writers to some 50 entries a second.
   */
  private static final long PAUSE_MILLIS_MAX = 20;

  /** A part of what a planned hand-over takes; callers wait longer each time they come back. */
  private static final long NOT_LEADER_RETRY_MILLIS = 20;

  /** A disk that fails or hangs is not well again at once. */
  private static final long COLD_RETRY_MILLIS = 1_000;

  /** Nodes deliver at the same time, as far as their clocks and loads agree. */
  private static final long GATHER_MILLIS = 20;

  private final Admission admission;
  private final Supplier<Pressure> pressure;
  private final BooleanSupplier takesSeeds;
  private final InstantSource clock;
  private final InstantSource passed;
  private final ScheduledExecutorService timer;
  private final Executor answers;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition idle = lock.newCondition();

  // Guarded by lock.
  private final ArrayDeque<PendingWrite<?>> waiting = new ArrayDeque<>();
  private final HeldWrites<PendingWrite<?>> held = new HeldWrites<>(this::enqueue);
  private final Set<EntryProposal> inFlight = new HashSet<>();
  private final SeedSource seeds;
  private int waitingCommands;
  private long waitingBytes;
  private long term;
  private boolean cutting;
  private boolean pausing;

  /** Whether all that waits may wait for more. */
  private boolean gathering;

  private @Nullable Refusal closedBy;
  private @Nullable RaftGroup group;

  /**
   * @param pressure how full the partition's engine is
   * @param takesSeeds whether entries may have a seed
   * @param clock stamps entries
   * @param passed as in {@link ReplicaContext}
   * @param timer for pauses under pressure, and for gathering
   * @param answers where callers' futures are completed, but for those of a {@link WriteRound}
   */
  Proposer(
      Admission admission,
      Supplier<Pressure> pressure,
      BooleanSupplier takesSeeds,
      InstantSource clock,
      InstantSource passed,
      ScheduledExecutorService timer,
      Executor answers) {
    this.admission = admission;
    this.pressure = pressure;
    this.takesSeeds = takesSeeds;
    this.clock = clock;
    this.passed = passed;
    this.timer = timer;
    this.answers = answers;
    this.seeds = new SeedSource(clock.millis());
  }

  /**
   * From now on entries go to {@code newGroup}, in {@code newTerm}.
   *
   * @param first admitted writes that precede all others of the term
   */
  void lead(RaftGroup newGroup, long newTerm, List<PendingWrite<?>> first) {
    lock.lock();
    try {
      first.forEach(write -> held.add(write, write.commands(), false));
      group = newGroup;
      term = newTerm;
    } finally {
      lock.unlock();
    }
    pump();
  }

  /** Refuses what waits; what is in flight is told by the group. */
  void stopLeading() {
    List<PendingWrite<?>> refused;
    lock.lock();
    try {
      term = 0;
      refused = takeWaiting();
    } finally {
      lock.unlock();
    }
    refuse(refused, notLeading());
  }

  /** Takes a write that was admitted; its bytes are released when it is answered. */
  void submit(PendingWrite<?> write) {
    write.enter(write.fetch() == null ? Phase.QUEUE : Phase.DISK);
    if (!WriteRound.takes(this, write)) {
      submitAll(List.of(write));
    }
  }

  /** No entry is cut before all of them wait. */
  void submitAll(List<PendingWrite<?>> writes) {
    Refusal refusal;
    lock.lock();
    try {
      refusal = closedBy != null ? closedBy : term == 0 ? notLeading() : null;
      if (refusal == null) {
        for (PendingWrite<?> write : writes) {
          held.add(write, write.commands(), write.fetch() != null);
        }
      }
    } finally {
      lock.unlock();
    }
    if (refusal != null) {
      refuse(writes, refusal);
      return;
    }
    for (PendingWrite<?> write : writes) {
      CompletableFuture<Optional<String>> fetch = write.fetch();
      if (fetch != null) {
        var _ = fetch.thenAccept(problem -> fetched(write, problem));
      }
    }
    pump();
  }

  /** Lets the deliveries that wait leave at once. */
  void releaseDeliveries() {
    lock.lock();
    try {
      gathering = false;
    } finally {
      lock.unlock();
    }
    pump();
  }

  private void fetched(PendingWrite<?> write, Optional<String> problem) {
    boolean isWithdrawn;
    lock.lock();
    try {
      isWithdrawn = problem.isPresent() && held.withdraw(write);
      held.fetched(write);
    } finally {
      lock.unlock();
    }
    pump();
    if (isWithdrawn) {
      String detail =
          "an old entry cannot be read: " + problem.orElseThrow() + "; nothing was written, retry";
      refuse(List.of(write), Refusal.of(Refusal.Reason.UNAVAILABLE, detail, COLD_RETRY_MILLIS));
    }
  }

  /** Called with the lock held. */
  private void enqueue(PendingWrite<?> write) {
    if (write.fetch() != null) {
      write.enter(Phase.QUEUE);
    }
    if (!write.mayWait()) {
      gathering = false;
    } else if (waiting.isEmpty()) {
      gathering = true;
      var _ =
          timer.schedule(
              () -> answers.execute(this::releaseDeliveries), GATHER_MILLIS, TimeUnit.MILLISECONDS);
    }
    waiting.add(write);
    waitingCommands += write.weight();
    waitingBytes += write.bytes();
  }

  /**
   * Takes no more writes and refuses those that wait.
   *
   * @param refusal what later callers are told
   */
  void close(Refusal refusal) {
    List<PendingWrite<?>> refused;
    lock.lock();
    try {
      if (closedBy != null) {
        return;
      }
      closedBy = refusal;
      refused = takeWaiting();
    } finally {
      lock.unlock();
    }
    refuse(refused, refusal);
  }

  /** Waits until nothing is in flight; false if that took longer. */
  boolean awaitIdle(long timeoutMillis) throws InterruptedException {
    long left = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    lock.lock();
    try {
      while (!inFlight.isEmpty() && left > 0) {
        left = idle.awaitNanos(left);
      }
      return inFlight.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /** Tells everybody in flight that nobody will know; for a group that will not answer any more. */
  void abandonInFlight(String why) {
    List<EntryProposal> abandoned;
    lock.lock();
    try {
      abandoned = List.copyOf(inFlight);
    } finally {
      lock.unlock();
    }
    abandoned.forEach(entry -> entry.unknown(why));
  }

  /** Cuts and proposes entries until there is nothing to cut or another thread is at it. */
  private void pump() {
    while (true) {
      EntryProposal entry;
      RaftGroup target;
      long entryTerm;
      lock.lock();
      try {
        target = group;
        entryTerm = term;
        if (cutting || target == null || !dueNow()) {
          return;
        }
        cutting = true;
        entry = cut();

      } finally {
        lock.unlock();
      }
      try {
        entry.proposing();
        target.propose(entry, CommandFormat.encode(entry.batch()), entryTerm);
      } catch (RuntimeException e) {
        // A defect; the callers must not wait for ever, and the next entry may still go through.
        entry.unknown("the entry could not be proposed: " + e);
      } finally {
        lock.lock();
        try {
          cutting = false;
        } finally {
          lock.unlock();
        }
      }
    }
  }

  /** Whether enough waits to be worth an entry at once. Called with the lock held. */
  private boolean isLarge() {
    return waitingCommands >= EAGER_COMMANDS || waitingBytes >= EAGER_BYTES;
  }

  /** Called with the lock held. */
  private boolean dueNow() {
    if (waiting.isEmpty() || term == 0 || pausing) {
      return false;
    }
    if (inFlight.isEmpty()) {
      return (!gathering || isLarge()) && !pauseUnderPressure();
    }
    return inFlight.size() < PIPELINE_DEPTH
        && isLarge()
        && pressure.get().level() == Pressure.Level.NONE;
  }

  /** Under pressure entries go one at a time with a pause between. Called with the lock held. */
  private boolean pauseUnderPressure() {
    Pressure now = pressure.get();
    if (now.level() == Pressure.Level.NONE || closedBy != null) {
      return false;
    }
    if (pausedFor == waiting.peek()) {
      pausedFor = null;
      return false;
    }
    pausedFor = waiting.peek();
    pausing = true;
    long millis = Math.max(1, Math.round(PAUSE_MILLIS_MAX * Math.min(1.0, now.fill())));
    var _ = timer.schedule(this::endPause, millis, TimeUnit.MILLISECONDS);
    return true;
  }

  /** The write for whose entry a pause was already made; guarded by lock. */
  private @Nullable PendingWrite<?> pausedFor;

  private void endPause() {
    lock.lock();
    try {
      pausing = false;
    } finally {
      lock.unlock();
    }
    pump();
  }

  /** Called with the lock held and something waiting. */
  private EntryProposal cut() {
    List<PendingWrite<?>> taken = new ArrayList<>();
    int commands = 0;
    long bytes = 0;
    while (!waiting.isEmpty()) {
      PendingWrite<?> next = waiting.getFirst();
      commands += next.weight();
      bytes += next.bytes();
      if (!taken.isEmpty() && (commands > ENTRY_COMMANDS_MAX || bytes > ENTRY_BYTES_MAX)) {
        break;
      }
      taken.add(waiting.removeFirst());
      waitingCommands -= next.weight();
      waitingBytes -= next.bytes();
    }
    long timeMillis = Math.max(0, clock.millis());
    // Read later, it is behind only if the clock has stepped.
    long lagMillis = Math.max(0, timeMillis - Math.max(0, passed.millis()));
    Seed seed = mayWriteReceipt(taken) && takesSeeds.getAsBoolean() ? seeds.next(timeMillis) : null;
    EntryProposal entry = new EntryProposal(taken, timeMillis, lagMillis, seed, this::ended);
    inFlight.add(entry);
    return entry;
  }

  private static boolean mayWriteReceipt(List<PendingWrite<?>> writes) {
    int appends = 0;
    for (PendingWrite<?> write : writes) {
      for (Command command : write.commands()) {
        appends += command instanceof Command.FanOut fanOut ? fanOut.timelines().size() : 1;
        if (appends >= Receipts.OUTCOMES_MIN) {
          return true;
        }
      }
    }
    return false;
  }

  private void ended(EntryProposal entry) {
    lock.lock();
    try {
      inFlight.remove(entry);
      if (inFlight.isEmpty()) {
        idle.signalAll();
      }
    } finally {
      lock.unlock();
    }
    if (entry.answersAtOnce()) {
      answer(entry);
    } else {
      HandOffs.execute(answers, () -> answer(entry));
    }
    pump();
  }

  private void answer(EntryProposal entry) {
    admission.release(entry.bytes());
    HandOffs.gather(entry::answer);
  }

  /** Called with the lock held. */
  private List<PendingWrite<?>> takeWaiting() {
    waiting.addAll(held.takeAll());
    List<PendingWrite<?>> taken = List.copyOf(waiting);
    waiting.clear();
    waitingCommands = 0;
    waitingBytes = 0;
    return taken;
  }

  private void refuse(List<PendingWrite<?>> writes, Refusal refusal) {
    for (PendingWrite<?> write : writes) {
      admission.release(write.bytes());
      write.refused(refusal);
    }
  }

  static Refusal notLeading() {
    return Refusal.of(
        Refusal.Reason.NOT_LEADER,
        "this replica of the partition does not lead",
        NOT_LEADER_RETRY_MILLIS);
  }

  static {
    if (ENTRY_COMMANDS_MAX > CommandBatch.COMMANDS_MAX) {
      throw new AssertionError("an entry may not hold more commands than its format");
    }
  }
}
