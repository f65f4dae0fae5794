package io.tideline.server.service.tail;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.catalog.Router;
import io.tideline.server.replica.Freshness;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.replica.Refusal;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.routing.Forwarding;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Ends the tails of partitions that were moved to another node, and of those that stand still on
 * this node while another one serves them. The replica here is cut off from the others, say, or its
 * disk hangs: it tells of no news, which its readers could have elsewhere.
 *
 * <p>A partition that nobody serves ends no tail: its own timelines wait, and the others go on. But
 * a node that reaches no majority of the members cannot know who serves what, so it ends these
 * tails, and then new ones at once: their readers may reach more.
 *
 * <p>Threading: safe for many threads; nothing blocks. One look at a time, under the lock of this;
 * answers come without it, for those who answer may hold locks of their own.
 */
public final class TailedReplicas {

  /** What is to be known of a partition. Answers may come late, or never. */
  public interface Questions {

    /** Whether this node still serves the partition; known at once. */
    boolean isHere(PartitionDescriptor partition);

    /** Whether other nodes have copies; known at once. */
    boolean isElsewhere(PartitionDescriptor partition);

    /** Whether the replica here can be read, and is hardly behind the others. */
    CompletableFuture<Boolean> isFresh(PartitionDescriptor partition);

    /** Log index up to which the replica here has applied; known at once. */
    long appliedIndex(PartitionDescriptor partition);

    /**
     * Whether another node reads the partition.
     *
     * @param read of one of its timelines
     */
    CompletableFuture<Boolean> isServedElsewhere(PartitionDescriptor partition, HeadsRequest read);

    /** Whether this node reaches a majority of the members. */
    CompletableFuture<Boolean> isInMajority();
  }

  private static final long LOOK_MILLIS = 2_000;

  /** A replica that stands still for more looks than that is no election's: ten seconds. */
  static final int STALE_LOOKS_MAX = 5;

  /** After so many it asks for the majority, and without one it waits no longer. */
  static final int EARLY_LOOK = 2;

  /** For so many, a minute, a node that has missed the majority doubts new tails at once. */
  private static final int CUT_OFF_LOOKS = 30;

  private static final long ANSWER_MILLIS_MAX = 10_000;

  /** Peers that are silent refuse nothing. */
  private static final long MAJORITY_MILLIS_MAX = 2_000;

  private final Questions questions;
  private final Tails.Threads threads;

  private final Map<Long, Tailed> partitions = new ConcurrentHashMap<>();

  /** The same of partitions without a replica here. */
  private final Map<Long, Tailed> remote = new ConcurrentHashMap<>();

  private final AtomicInteger cutOffLooksLeft = new AtomicInteger();

  private static final class Tailed {
    final PartitionDescriptor partition;
    final HeadsRequest read;
    final Set<Consumer<Failure>> tails = ConcurrentHashMap.newKeySet();

    /** Looks since the replica was fresh or went on, or since tails were ended for it. */
    final AtomicInteger staleLooks = new AtomicInteger();

    // Of the one who looks.
    long appliedIndex;

    // One question of a kind at a time: a replica that stands still may answer when it goes on.
    CompletableFuture<?> askedHere = CompletableFuture.completedFuture(true);
    CompletableFuture<?> askedElsewhere = CompletableFuture.completedFuture(true);

    Tailed(PartitionDescriptor partition, HeadsRequest read) {
      this.partition = partition;
      this.read = read;
    }
  }

  public TailedReplicas(Questions questions, Tails.Threads threads) {
    this.questions = questions;
    this.threads = threads;
  }

  /** Asks this node's replicas, and the other nodes. */
  public static Questions questions(
      Catalog catalog, Router router, LocalReplicas localReplicas, Forwarding forwarding) {
    return new Questions() {
      @Override
      public boolean isHere(PartitionDescriptor partition) {
        // The parts of one that was split may have been moved one by one.
        return catalog
            .find(partition.storeId())
            .map(
                store ->
                    store.partitions().stream()
                        .filter(
                            part ->
                                part.contains(partition.start())
                                    || partition.contains(part.start()))
                        .allMatch(forwarding::hasReplica))
            .orElseGet(() -> forwarding.hasReplica(partition));
      }

      @Override
      public boolean isElsewhere(PartitionDescriptor partition) {
        return !forwarding.holders(present(partition)).isEmpty();
      }

      @Override
      public CompletableFuture<Boolean> isFresh(PartitionDescriptor partition) {
        return router
            .route(present(partition))
            .map(here -> ReadOutcome.closeView(here.read(new Freshness.Applied(0))))
            .map(read -> read.thenApply(TailedReplicas::isReady))
            .orElseGet(() -> CompletableFuture.completedFuture(false));
      }

      @Override
      public long appliedIndex(PartitionDescriptor partition) {
        return localReplicas
            .partition(present(partition).partitionId())
            .map(replica -> replica.status().appliedIndex())
            .orElse(0L);
      }

      @Override
      public CompletableFuture<Boolean> isServedElsewhere(
          PartitionDescriptor partition, HeadsRequest read) {
        // A new store of the same name would answer, too.
        return catalog
                .storeOf(present(partition).partitionId())
                .filter(store -> store.state() == StoreState.LIVE)
                .isPresent()
            ? forwarding.isServedElsewhere(present(partition), read)
            : CompletableFuture.completedFuture(false);
      }

      @Override
      public CompletableFuture<Boolean> isInMajority() {
        return catalog
            .current()
            .completeOnTimeout(false, MAJORITY_MILLIS_MAX, TimeUnit.MILLISECONDS);
      }

      /** In place of one that was split, its first successor, which is on the same nodes. */
      private PartitionDescriptor present(PartitionDescriptor partition) {
        return catalog
            .find(partition.storeId())
            .map(store -> store.partitionOf(partition.start()))
            .orElse(partition);
      }
    };
  }

  private static boolean isReady(Optional<Refusal> refusal) {
    // The successors of a partition that was split tell of news in its stead.
    return refusal.isEmpty() || refusal.get().reason() == Refusal.Reason.SPLIT;
  }

  /** Looks after the replicas from now on. */
  public void begin() {
    var _ =
        threads
            .timer()
            .scheduleWithFixedDelay(
                () -> threads.workers().execute(this::look),
                LOOK_MILLIS,
                LOOK_MILLIS,
                TimeUnit.MILLISECONDS);
  }

  /**
   * Has a tail ended when a partition of it is moved away, or stands still here alone.
   *
   * @param partition with a replica here
   * @param read of one of its timelines
   * @param tail ends it
   * @return for when the tail has ended, however that came
   */
  Runnable watch(PartitionDescriptor partition, HeadsRequest read, Consumer<Failure> tail) {
    return watch(partitions, partition, read, tail);
  }

  /** As above, of a partition on other nodes: when this node has lost them and the majority. */
  Runnable watchRemote(PartitionDescriptor partition, HeadsRequest read, Consumer<Failure> tail) {
    return watch(remote, partition, read, tail);
  }

  private static Runnable watch(
      Map<Long, Tailed> partitions,
      PartitionDescriptor partition,
      HeadsRequest read,
      Consumer<Failure> tail) {
    partitions.compute(
        partition.partitionId(),
        (id, known) -> {
          Tailed tailed = known == null ? new Tailed(partition, read) : known;
          tailed.tails.add(tail);
          return tailed;
        });
    return () ->
        partitions.computeIfPresent(
            partition.partitionId(),
            (id, tailed) -> {
              tailed.tails.remove(tail);
              return tailed.tails.isEmpty() ? null : tailed;
            });
  }

  /** Called by {@link #begin}. */
  synchronized void look() {
    cutOffLooksLeft.updateAndGet(left -> Math.max(0, left - 1));
    partitions.values().forEach(this::look);
    remote.values().forEach(this::lookAtRemote);
  }

  private void look(Tailed tailed) {
    if (!questions.isHere(tailed.partition)) {
      // Opened again, the tail hears of news from the nodes that have it now.
      end(tailed, "was moved away from this node; tail again, from the last ids");
      return;
    }
    if (!questions.isElsewhere(tailed.partition)) {
      // Its readers can go nowhere else, and an only copy at rest need not be woken.
      return;
    }
    tailed.staleLooks.incrementAndGet();
    if (tailed.askedHere.isDone()) {
      tailed.askedHere =
          questions.isFresh(tailed.partition).thenAccept(isFresh -> noteHere(tailed, isFresh));
    }
    if (tailed.staleLooks.get() > 0) {
      // One that is late but goes on brings its tails the news.
      long appliedIndex = questions.appliedIndex(tailed.partition);
      if (appliedIndex != tailed.appliedIndex) {
        tailed.appliedIndex = appliedIndex;
        tailed.staleLooks.set(0);
      }
    }
    if (tailed.staleLooks.get() == EARLY_LOOK) {
      var _ = isCutOff();
    }
    if (tailed.staleLooks.get() > patience() && tailed.askedElsewhere.isDone()) {
      // Either answer is enough, and either may take long.
      tailed.askedElsewhere =
          CompletableFuture.allOf(
                  questions
                      .isServedElsewhere(tailed.partition, tailed.read)
                      .thenAccept(isServed -> noteElsewhere(tailed, isServed)),
                  isCutOff().thenAccept(isCutOff -> noteElsewhere(tailed, isCutOff)))
              .orTimeout(ANSWER_MILLIS_MAX, TimeUnit.MILLISECONDS);
    }
  }

  private void lookAtRemote(Tailed tailed) {
    if (tailed.staleLooks.incrementAndGet() > patience() && tailed.askedElsewhere.isDone()) {
      tailed.askedElsewhere =
          isCutOff()
              .thenCompose(
                  isCutOff ->
                      isCutOff
                          ? questions.isServedElsewhere(tailed.partition, tailed.read)
                          : CompletableFuture.completedFuture(true))
              .orTimeout(ANSWER_MILLIS_MAX, TimeUnit.MILLISECONDS)
              .thenAccept(
                  isServed -> {
                    noteElsewhere(tailed, !isServed);
                    tailed.staleLooks.set(0);
                  });
    }
  }

  /** The looks for which a replica may stand still. */
  private int patience() {
    return cutOffLooksLeft.get() > 0 ? 0 : STALE_LOOKS_MAX;
  }

  private CompletableFuture<Boolean> isCutOff() {
    return questions
        .isInMajority()
        .thenApply(
            isInMajority -> {
              cutOffLooksLeft.set(isInMajority ? 0 : CUT_OFF_LOOKS);
              return !isInMajority;
            });
  }

  private static void noteHere(Tailed tailed, boolean isFresh) {
    if (isFresh) {
      tailed.staleLooks.set(0);
    }
  }

  private void noteElsewhere(Tailed tailed, boolean isBetter) {
    if (!isBetter || tailed.staleLooks.getAndSet(0) <= patience()) {
      return;
    }
    end(tailed, "is stuck on this node; tail on another node, from the last ids");
  }

  private void end(Tailed tailed, String why) {
    Failure failure =
        Failure.of(
            ERROR_REASON_PARTITION_UNAVAILABLE,
            "partition " + tailed.partition.partitionId() + " " + why);
    tailed.tails.forEach(tail -> threads.workers().execute(() -> tail.accept(failure)));
  }
}
