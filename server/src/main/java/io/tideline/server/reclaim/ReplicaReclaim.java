package io.tideline.server.reclaim;

import io.tideline.lsm.Engine;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.ReclaimScope;
import io.tideline.lsm.Reclaimed;
import io.tideline.server.clock.Backoff;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.health.Work;
import io.tideline.server.replica.Freshness;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.replica.Refusal;
import io.tideline.server.search.index.PartitionIndexes;
import java.io.IOException;
import java.util.Collections;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes removed data out of one replica's tables, indexes and snapshots, and cuts its log. It tries
 * until that is done, or nobody wants it any more.
 *
 * <p>Threading: {@link #run} on a thread of its own; the rest by any.
 */
final class ReplicaReclaim {

  /** Stands for a log index: the replica's own removals do not matter, only inherited files. */
  static final long INHERITED = -1;

  /** Stands for a log index: that of the last write that was acknowledged anywhere. */
  static final long ACKNOWLEDGED = -2;

  /**
   * Between the two cuts of a leader's log. A follower that keeps up has the entries by then, and
   * needs no snapshot.
   */
  private static final long FOLLOWER_MILLIS = 1_000;

  private static final long RETRY_MILLIS_MIN = 100;
  private static final long RETRY_MILLIS_MAX = 30_000;

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaReclaim.class);

  private final NodeFiles node;
  private final PartitionReplica replica;
  private final Engine engine;
  private final ReclaimScope scope;
  private final Semaphore turns;
  private final Scheduler scheduler;
  private final BooleanSupplier isAbandoned;

  private long throughIndex;

  private volatile Reclaimed reclaimed = Reclaimed.NOTHING;
  private volatile String waitsFor = "";
  private volatile boolean isDone;

  /**
   * @param throughIndex what was removed up to this entry is to go; or {@link #INHERITED} or {@link
   *     #ACKNOWLEDGED}
   * @param turns held while files are rewritten
   */
  ReplicaReclaim(
      NodeFiles node,
      PartitionReplica replica,
      long throughIndex,
      ReclaimScope scope,
      Semaphore turns,
      Scheduler scheduler,
      BooleanSupplier isAbandoned) {
    this.node = node;
    this.replica = replica;
    this.engine = replica.engine();
    this.throughIndex = throughIndex;
    this.scope = scope;
    this.turns = turns;
    this.scheduler = scheduler;
    this.isAbandoned = isAbandoned;
  }

  /** For a condition that is cheap to ask for, and often true within milliseconds. */
  static Backoff polling(Scheduler scheduler) {
    return Backoff.exponential(scheduler, 2, 500);
  }

  Engine engine() {
    return engine;
  }

  /** Whether the partition still has the files that this is about. */
  boolean isCurrent() {
    return node.replica(replica.partitionId()).filter(now -> now.engine() == engine).isPresent();
  }

  boolean isDone() {
    return isDone;
  }

  Reclaimed reclaimed() {
    return reclaimed;
  }

  /** Empty while it works. */
  String waitsFor() {
    return waitsFor;
  }

  void run() {
    Backoff retry = Backoff.exponential(scheduler, RETRY_MILLIS_MIN, RETRY_MILLIS_MAX);
    try {
      while (!isDone && isWanted()) {
        try {
          attempt();
          isDone = true;
        } catch (IOException | ExecutionException | RuntimeException e) {
          failed(e instanceof ExecutionException && e.getCause() != null ? e.getCause() : e);
          retry.pause();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      node.failing().ended(task());
    }
  }

  private Work.Task task() {
    return Work.RECLAIM.of("partition " + replica.partitionId(), this);
  }

  private boolean isWanted() {
    return !isAbandoned.getAsBoolean() && isCurrent();
  }

  private void failed(Throwable cause) {
    String before = waitsFor;
    waitsFor = "cannot be rewritten now: " + cause.getMessage();
    node.failing().failed(task(), cause.toString(), this::isWanted);
    if (isWanted() && !waitsFor.equals(before)) {
      LOG.warn("partition {}: removed data stays for now", replica.partitionId(), cause);
    }
  }

  private void attempt() throws IOException, ExecutionException, InterruptedException {
    if (throughIndex == ACKNOWLEDGED) {
      throughIndex = acknowledgedIndex();
    }
    await("has yet to catch up", () -> replica.status().appliedIndex() >= throughIndex);
    turns.acquire();
    try {
      rewriteFiles();
    } finally {
      turns.release();
    }
    Set<String> offers = offers();
    await("is being copied from here", () -> Collections.disjoint(offers, offers()));
    cutLog();
  }

  private long acknowledgedIndex() throws IOException, ExecutionException, InterruptedException {
    switch (replica.read(Freshness.LINEARIZABLE).get()) {
      case ReadOutcome.Ready(ReadView view) -> {
        try (view) {
          return view.state().position().index();
        }
      }
      case ReadOutcome.Refused(Refusal refusal) -> throw new IOException(refusal.detail());
    }
  }

  private void rewriteFiles() throws IOException, ExecutionException, InterruptedException {
    requireWanted();
    if (hasLog() || !isFlushed()) {
      replica.flushAndCutLog().get();
    }
    if (!isFlushed()) {
      throw new IOException("it is being merged or split");
    }
    reclaimed = engine.reclaim(scope).plus(reclaimed);
    Optional<PartitionIndexes> indexes = replica.indexes();
    if (indexes.isPresent()) {
      PartitionIndexes its = indexes.get();
      reclaimed =
          (scope == ReclaimScope.HOT ? its.expungeHot() : its.expunge()).get().plus(reclaimed);
    }
  }

  private boolean isFlushed() {
    return engine.durableState().position().index() >= throughIndex;
  }

  private boolean hasLog() {
    return node.hasLogThrough(replica.partitionId(), throughIndex);
  }

  /** They have links to the files of their time. */
  private Set<String> offers() throws IOException {
    Set<String> names = new HashSet<>();
    node.transfers()
        .offers()
        .forEach(
            (name, partitionId) -> {
              if (partitionId == replica.partitionId()) {
                names.add(name);
              }
            });
    return names;
  }

  /** Each cut gives up the entries that were flushed at the one before. */
  private void cutLog() throws ExecutionException, InterruptedException {
    if (hasLog() && replica.leads() && replica.voters().size() > 1) {
      scheduler.sleep(FOLLOWER_MILLIS);
    }
    Backoff poll = Backoff.exponential(scheduler, 10, RETRY_MILLIS_MAX);
    while (hasLog()) {
      requireWanted();
      replica.flushAndCutLog().get();
      poll.pause();
    }
  }

  private interface Condition {
    boolean holds() throws IOException;
  }

  private void await(String otherwise, Condition condition)
      throws IOException, InterruptedException {
    Backoff poll = polling(scheduler);
    while (!condition.holds()) {
      requireWanted();
      waitsFor = otherwise;
      poll.pause();
    }
    if (waitsFor.equals(otherwise)) {
      waitsFor = "";
    }
  }

  private void requireWanted() {
    if (!isWanted()) {
      throw new CancellationException("nobody waits for these files any more");
    }
  }
}
