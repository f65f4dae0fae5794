package io.tideline.server.replica;

import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.ReadView;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Timeout;
import io.tideline.server.handoff.HandOffs;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Gives views of one replica, as fresh as asked for.
 *
 * <p>Threading: safe for many threads; nothing blocks.
 */
final class ReplicaReads {

  static final long RETRY_MILLIS = 100;

  /** So short that the node waits out a hand-over or a split itself. */
  private static final long PASSING_MILLIS = 20;

  /** A partition that refuses for longer is down, and waiting would only delay its callers. */
  private static final long PASSES_WITHIN_MILLIS = 2_000;

  /**
   * How long a session waits for what it has seen to be applied here, before the leader is asked. A
   * commit notice usually brings it within milliseconds.
   */
  static final long SESSION_WAIT_MILLIS = 20;

  /** As long as a short lease, so that a tail shows removed text no longer than a sync may. */
  static final long RECENT_MILLIS = 300;

  private final long partitionId;
  private final RaftGroup group;
  private final EngineSlot engine;
  private final long stalenessMillisMax;
  private final ScheduledExecutorService timer;
  private final Executor answers;
  private final Supplier<@Nullable Refusal> stopped;
  private final BooleanSupplier established;
  private final UnaryOperator<ReadView> counted;
  private final ReadGate linearizable;
  private final ReadGate leased;
  private final AppliedWaiters waiters;
  private final MonotonicClock monotonic;

  /** Begins with the first refusal after a successful read. A race only changes a hint. */
  private volatile @Nullable Timeout passing;

  /**
   * @param waiters told by the apply thread of each entry
   * @param stopped why the replica cannot be read at all, null if it can
   * @param established whether this replica leads or follows
   * @param counted takes note of a view that is read, and returns what the reader gets
   */
  ReplicaReads(
      long partitionId,
      RaftGroup group,
      EngineSlot engine,
      ReadSettings settings,
      ScheduledExecutorService timer,
      Executor answers,
      AppliedWaiters waiters,
      Supplier<@Nullable Refusal> stopped,
      BooleanSupplier established,
      UnaryOperator<ReadView> counted,
      MonotonicClock monotonic) {
    this.monotonic = monotonic;
    this.partitionId = partitionId;
    this.group = group;
    this.engine = engine;
    this.stalenessMillisMax = settings.sessionStalenessMax().toMillis();
    this.timer = timer;
    this.answers = answers;
    this.waiters = waiters;
    this.stopped = stopped;
    this.established = established;
    this.counted = counted;
    this.linearizable = new ReadGate(group::readIndex);
    this.leased = new ReadGate(group::readIndexByLease);
  }

  /** As {@link Partition#read(Freshness, Executor)}. */
  CompletableFuture<ReadOutcome> read(Freshness freshness, Executor reader) {
    Refusal refusal = stopped.get();
    if (refusal != null) {
      return refused(refusal);
    }
    return switch (freshness) {
      case Freshness.Linearizable(long index) -> readIndexed(linearizable, index, reader);
      case Freshness.Lease _ -> readIndexed(leased, 0, reader);
      case Freshness.ShortLease _ ->
          established.getAsBoolean() && group.isCurrentByShortLease()
              ? CompletableFuture.completedFuture(view(0))
              : readIndexed(linearizable, 0, reader);
      case Freshness.Recent _ ->
          group.behindMillis() <= RECENT_MILLIS
              ? CompletableFuture.completedFuture(view(0))
              : readIndexed(linearizable, 0, reader);
      case Freshness.Applied(long index) -> readApplied(index, reader);
    };
  }

  /**
   * Asks nobody, and waits not even for a lock.
   *
   * @throws MemoryOnly.Miss also in place of a refusal, for what follows those may wait
   */
  ReadView readAtOnce(Freshness freshness) {
    boolean isFresh =
        switch (freshness) {
          case Freshness.Linearizable(long index) ->
              established.getAsBoolean() && engineIndex() >= index && group.isCurrentAtOnce(false);
          case Freshness.Lease _ -> established.getAsBoolean() && group.isCurrentAtOnce(true);
          case Freshness.ShortLease _ ->
              established.getAsBoolean() && group.isCurrentByShortLease();
          case Freshness.Recent _ -> group.behindMillisAtOnce() <= RECENT_MILLIS;
          case Freshness.Applied(long index) ->
              engineIndex() >= index && group.behindMillisAtOnce() <= stalenessMillisMax;
        };
    if (isFresh && view(0) instanceof ReadOutcome.Ready(ReadView view)) {
      return view;
    }
    throw MemoryOnly.giveUp();
  }

  private CompletableFuture<ReadOutcome> readApplied(long index, Executor reader) {
    if (group.behindMillis() > stalenessMillisMax) {
      return readIndexed(linearizable, index, reader);
    }
    if (appliedIndex() >= index) {
      return CompletableFuture.completedFuture(view(index));
    }
    CompletableFuture<Boolean> reached = waiters.await(index);
    // Applied between the look and the registration: nobody would tell.
    if (appliedIndex() >= index) {
      reached.complete(true);
    } else {
      var _ =
          timer.schedule(
              () -> answers.execute(() -> reached.complete(false)),
              SESSION_WAIT_MILLIS,
              TimeUnit.MILLISECONDS);
    }
    return reached.thenCompose(
        inTime ->
            inTime
                ? CompletableFuture.completedFuture(view(index))
                : readIndexed(linearizable, index, reader));
  }

  /**
   * The read index of a group of one is its commit index, which is known late after a start: before
   * {@link ReplicatedState#leaderStarted}, entries that were acknowledged in an earlier life may
   * not be applied yet. So nothing is read before. One that follows asks its leader, which answers
   * once it has committed an entry of its own.
   */
  private CompletableFuture<ReadOutcome> readIndexed(
      ReadGate gate, long dueIndex, Executor reader) {
    if (!established.getAsBoolean()) {
      return refused(
          Refusal.of(
              Refusal.Reason.UNAVAILABLE,
              "partition " + partitionId + " is starting or electing",
              passingHint()));
    }
    if (group.isAloneAndCurrent()) {
      return CompletableFuture.completedFuture(view(dueIndex));
    }
    CompletableFuture<ReadOutcome> result = new CompletableFuture<>();
    gate.enter(problem -> HandOffs.execute(reader, () -> answer(result, dueIndex, problem)));
    return result;
  }

  private void answer(
      CompletableFuture<ReadOutcome> result, long dueIndex, @Nullable String problem) {
    if (problem == null) {
      passing = null;
    }
    try {
      result.complete(
          problem == null ? view(dueIndex) : new ReadOutcome.Refused(noReadIndex(problem)));
    } catch (RuntimeException | AssertionError e) {
      result.completeExceptionally(e);
    }
  }

  /**
   * A view of what is applied.
   *
   * @param dueIndex what it must show at least
   */
  private ReadOutcome view(long dueIndex) {
    Refusal refusal = stopped.get();
    // The engine first, because the group may have to wait for its lock.
    if (refusal == null && dueIndex > 0 && engineIndex() < dueIndex && appliedIndex() < dueIndex) {
      refusal = behindSession(dueIndex);
    }
    if (refusal != null) {
      return new ReadOutcome.Refused(refusal);
    }
    try {
      return engine
          .view()
          .<ReadOutcome>map(view -> new ReadOutcome.Ready(counted.apply(view)))
          .orElseGet(() -> new ReadOutcome.Refused(beingReplaced()));
    } catch (IllegalStateException e) {
      Refusal closed = stopped.get();
      if (closed != null) {
        return new ReadOutcome.Refused(closed);
      }
      throw e;
    }
  }

  /** The group also counts entries without a command, the engine what it has from other members. */
  long appliedIndex() {
    return Math.max(engineIndex(), group.appliedIndex());
  }

  private long engineIndex() {
    return engine.get().appliedState().position().index();
  }

  private static CompletableFuture<ReadOutcome> refused(Refusal refusal) {
    return CompletableFuture.completedFuture(new ReadOutcome.Refused(refusal));
  }

  private long passingHint() {
    Timeout end = passing;
    if (end == null) {
      end = monotonic.after(PASSES_WITHIN_MILLIS, TimeUnit.MILLISECONDS);
      passing = end;
    }
    return end.isExpired() ? RETRY_MILLIS : PASSING_MILLIS;
  }

  private Refusal noReadIndex(String problem) {
    return Refusal.of(
        Refusal.Reason.UNAVAILABLE,
        "no read index: " + problem,
        problem.startsWith(RaftGroup.PASSING) ? passingHint() : RETRY_MILLIS);
  }

  private Refusal behindSession(long dueIndex) {
    return Refusal.of(
        Refusal.Reason.UNAVAILABLE,
        "this replica has applied log index "
            + appliedIndex()
            + " of partition "
            + partitionId
            + ", but the session has seen "
            + dueIndex
            + "; retry, or read without the token if the data was restored from a copy",
        RETRY_MILLIS);
  }

  private Refusal beingReplaced() {
    return Refusal.of(
        Refusal.Reason.UNAVAILABLE,
        "partition " + partitionId + " is taking over another replica's content",
        RETRY_MILLIS);
  }
}
