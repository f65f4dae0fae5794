package io.tideline.server.controller;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.MergePlanner;
import io.tideline.manager.NodePlace;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.PartitionMerge;
import io.tideline.manager.Storage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.manager.balance.ClusterLoad;
import io.tideline.proto.internal.v1.BeginMerge;
import io.tideline.proto.internal.v1.BeginMove;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.InvalidField;
import io.tideline.proto.internal.v1.PlannedMerge;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.CatalogLog;
import io.tideline.server.catalog.Changed;
import io.tideline.server.catalog.PartitionRouter;
import io.tideline.server.clock.Backoff;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.clock.Timeout;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Peers;
import io.tideline.server.cluster.ReplicaSeal;
import io.tideline.server.command.Command;
import io.tideline.server.command.format.SealRecord;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.health.FailingWork;
import io.tideline.server.health.Work;
import io.tideline.server.partition.CatalogFollower;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out merges of neighbouring partitions. Each step is in the catalog or in the partitions'
 * own logs, so any node can go on where another one has stopped:
 *
 * <ol>
 *   <li>The catalog plans the merge and gives it an id, that of the partition to come. From now on
 *       copies of the two move only to come together; whoever leads the catalog sees to that.
 *   <li>The logs of both partitions seal them: they take nothing more. Every replica has to say
 *       that it is sealed, for one that is not would go on answering from what it has.
 *   <li>The catalog puts the merged partition in the place of both. Or it gives the merge up, and
 *       the logs let both take writes again. The first of the two that is recorded decides.
 *   <li>Each node makes the merged partition of its files.
 *   <li>When every node has it, the catalog forgets the two, and their data is deleted.
 * </ol>
 *
 * <p>Threading: safe for many threads, which it blocks.
 */
final class PartitionMerges {

  /** For all replicas to be sealed, which takes milliseconds. Writers wait meanwhile. */
  private static final long SEAL_MILLIS = 2_000;

  /** A merge that is not decided after so long was left by a node that stopped. */
  static final long ABANDONED_MILLIS = 2 * SEAL_MILLIS;

  /** A partition may be without a leader for some elections. */
  private static final long UNSEAL_SECONDS = 30;

  private static final long LOOK_MILLIS = 10;

  /** For a node to answer before it is named as the cause of a failure. Writers still wait. */
  private static final long BLAME_MILLIS = 200;

  /** Whoever asks for a merge again is told that it is done for so long. */
  private static final long TOLD_MILLIS = 3_000;

  /** Whoever stood in the way of a merge may be back then. */
  private static final long RETRY_MILLIS = 1_000;

  private static final Logger LOG = LoggerFactory.getLogger(PartitionMerges.class);

  private final Catalog catalog;
  private final CatalogLog log;
  private final PartitionRouter router;
  private final OptionsDelivery options;
  private final PartitionSplits splits;
  private final ClusterLoad load;
  private final PartitionHost partitions;
  private final Peers peers;
  private final Supplier<Thresholds> thresholds;

  private final FailingWork failing;
  private final Scheduler scheduler;

  /** Merges that this node works on. */
  private final Set<Long> busy = ConcurrentHashMap.newKeySet();

  /** When merges that are not decided were first seen here. The thread's of {@link #lookAfter}. */
  private final Map<Long, Long> undecided = new HashMap<>();

  /** The same of merges that have ended. */
  private final Map<Long, Long> ended = new HashMap<>();

  /** Merges that this node could not carry out at the last look, for the log. */
  private final Set<Long> late = ConcurrentHashMap.newKeySet();

  PartitionMerges(
      Catalog catalog,
      CatalogLog log,
      PartitionRouter router,
      OptionsDelivery options,
      PartitionSplits splits,
      ClusterLoad load,
      PartitionHost partitions,
      Peers peers,
      Supplier<Thresholds> thresholds,
      FailingWork failing,
      Scheduler scheduler) {
    this.failing = failing;
    this.catalog = catalog;
    this.log = log;
    this.router = router;
    this.options = options;
    this.splits = splits;
    this.load = load;
    this.scheduler = scheduler;
    this.partitions = partitions;
    this.peers = peers;
    this.thresholds = thresholds;
  }

  /** As {@link Controller#mergePartitions}. */
  WriteOutcome<Changed> merge(BeginMerge request) throws InterruptedException {
    List<Long> ids = List.of(request.getLeftPartitionId(), request.getRightPartitionId());
    CatalogImage image = catalog.image();
    List<PartitionDescriptor> both =
        ids.stream()
            .flatMap(id -> image.storeOf(id).flatMap(s -> s.partition(id)).stream())
            .filter(partition -> partition.merge() == null)
            .toList();
    // Of all others the catalog says what to do, or what is wrong.
    if (both.size() == 2 && MergePlanner.isAligned(both.getFirst(), both.getLast())) {
      String unfit = prepare(both);
      if (!unfit.isEmpty()) {
        return refused(ids, unfit);
      }
    }
    WriteOutcome<Changed> begun = log.change(CatalogChange.newBuilder().setBeginMerge(request));
    Optional<StoreDescriptor> store = Changed.storeOf(begun);
    Optional<PartitionMerge> planned =
        store
            .flatMap(s -> s.partition(request.getLeftPartitionId()))
            .map(PartitionDescriptor::merge);
    Failpoint.MERGE_PLANNED.pass();
    return planned.isPresent() && isAligned(store.get(), planned.get())
        ? carryOut(store.get(), planned.get())
        : begun;
  }

  private static boolean isAligned(StoreDescriptor store, PartitionMerge merge) {
    return MergePlanner.isAligned(
        store.partition(merge.leftPartitionId()).orElseThrow(),
        store.partition(merge.rightPartitionId()).orElseThrow());
  }

  /**
   * Asks all replicas of both partitions, and has them flush, which shortens the pause of writers.
   *
   * @return why they cannot be merged now, for people; empty text if nothing is known
   */
  private String prepare(List<PartitionDescriptor> both) throws InterruptedException {
    boolean isSealed = false;
    Map<Member, ReplicaSeal> others = new HashMap<>();
    for (PartitionDescriptor partition : both) {
      long id = partition.partitionId();
      Timeout end = scheduler.after(SEAL_MILLIS, TimeUnit.MILLISECONDS);
      for (Member holder : peers.members().of(partition.replicas())) {
        ReplicaSeal seal = seal(holder, id, end);
        if (seal == null || !seal.unfit().isEmpty()) {
          return "the copy of partition %d on %s %s"
              .formatted(id, holder.nodeId(), seal == null ? "does not answer" : seal.unfit());
        }
        ReplicaSeal other = others.putIfAbsent(holder, seal);
        if (other != null && !other.canBeWith(seal)) {
          return "their copies on %s are on different disks, and neither has room for both"
              .formatted(holder.nodeId());
        }
        isSealed |= seal.mergeId() != 0;
      }
    }
    Optional<StoreDescriptor> store = catalog.image().find(both.getFirst().storeId());
    if (store.isEmpty()) {
      return "their store was dropped";
    }
    try {
      // What has expired under one's options would be gone for the other, too. A sealed one takes
      // no options.
      if (!isSealed) {
        options.await(store.get(), both);
      }
    } catch (IOException e) {
      return "one of them does not take the store's options: " + e.getMessage();
    }
    for (PartitionDescriptor partition : both) {
      splits.prepare(partition);
    }
    return "";
  }

  private static WriteOutcome<Changed> refused(List<Long> partitionIds, String why) {
    return new WriteOutcome.Refused<>(
        Refusal.of(
            Refusal.Reason.UNAVAILABLE,
            "partitions "
                + partitionIds
                + " stay as they are: "
                + why
                + ". A merge needs all copies; try again when they are well",
            RETRY_MILLIS));
  }

  private WriteOutcome<Changed> carryOut(StoreDescriptor store, PartitionMerge merge)
      throws InterruptedException {
    busy.add(merge.id());
    try {
      WriteOutcome<Changed> obstacle = sealAll(store, merge);
      if (obstacle != null) {
        return giveUp(merge, obstacle);
      }
      Failpoint.MERGE_SEALED.pass();
      WriteOutcome<Changed> ended =
          log.change(CatalogChange.newBuilder().setEndMerge(planned(merge)));
      return isMerged(ended, merge)
          ? finish(store, merge, ended)
          : giveUp(merge, refused(merge, "the catalog did not record the merge in time"));
    } finally {
      busy.remove(merge.id());
    }
  }

  private static WriteOutcome<Changed> refused(PartitionMerge merge, String why) {
    return refused(merge.partitionIds(), why);
  }

  /** It would take hours to try again until that is over. */
  private static WriteOutcome<Changed> ahead(
      PartitionMerge merge, long partitionId, long dueMillis) {
    return new WriteOutcome.Applied<>(
        new Changed(
            CatalogOutcome.newBuilder()
                .setInvalid(
                    InvalidField.newBuilder()
                        .setField(
                            partitionId == merge.leftPartitionId()
                                ? "left_partition_id"
                                : "right_partition_id")
                        .setProblem(
                            "names a partition whose time is ahead of the clock, which was wrong"
                                + " once; merge it after "
                                + Instant.ofEpochMilli(dueMillis)))
                .build(),
            Optional.empty()),
        0);
  }

  private static PlannedMerge planned(PartitionMerge merge) {
    return PlannedMerge.newBuilder()
        .setPartitionId(merge.leftPartitionId())
        .setMergedPartitionId(merge.id())
        .build();
  }

  /** Whether the store that a change has answered with has the merged partition. */
  private static boolean isMerged(WriteOutcome<Changed> outcome, PartitionMerge merge) {
    return Changed.storeOf(outcome)
        .flatMap(store -> store.formerPartition(merge.leftPartitionId()))
        .map(PartitionDescriptor::merge)
        .filter(of -> of.id() == merge.id())
        .isPresent();
  }

  /**
   * @return how the merge ends instead, if not all replicas are sealed; null if they are
   */
  private @Nullable WriteOutcome<Changed> sealAll(StoreDescriptor store, PartitionMerge merge)
      throws InterruptedException {
    Timeout end = scheduler.after(SEAL_MILLIS, TimeUnit.MILLISECONDS);
    for (long id : merge.partitionIds()) {
      PartitionDescriptor partition = store.partition(id).orElseThrow();
      Optional<CommandResult> sealed = write(partition, new Command.Seal(merge.id()), end);
      if (sealed.isEmpty()) {
        return refused(merge, "partition " + id + " takes no writes" + silence(partition));
      }
      if (sealed.get() instanceof CommandResult.NotSealed(long dueMillis)) {
        return dueMillis == 0
            ? refused(merge, "it took too long, and another node gave the merge up")
            : ahead(merge, id, dueMillis);
      }
    }
    for (long id : merge.partitionIds()) {
      for (Member holder : peers.members().of(store.partition(id).orElseThrow().replicas())) {
        if (!Backoff.fixed(scheduler, LOOK_MILLIS)
            .until(end, () -> isSealed(holder, id, merge.id(), end))) {
          return refused(
              merge,
              "the copy of partition "
                  + id
                  + " on "
                  + holder.nodeId()
                  + " did not confirm in time that it has stopped taking writes");
        }
      }
    }
    return null;
  }

  /** Names the nodes whose copies do not answer, as the end of a sentence. */
  private String silence(PartitionDescriptor partition) throws InterruptedException {
    List<String> silent = new ArrayList<>();
    for (Member holder : peers.members().of(partition.replicas())) {
      Timeout end = scheduler.after(BLAME_MILLIS, TimeUnit.MILLISECONDS);
      if (seal(holder, partition.partitionId(), end) == null) {
        silent.add(holder.nodeId());
      }
    }
    return silent.isEmpty() ? "" : ", and " + noAnswerFrom(silent);
  }

  private static String noAnswerFrom(List<String> nodes) {
    return "there is no answer from " + String.join(" and ", nodes);
  }

  private boolean isSealed(Member holder, long partitionId, long mergeId, Timeout end)
      throws InterruptedException {
    ReplicaSeal seal = seal(holder, partitionId, end);
    // One that has become full or damaged meanwhile could not make the merged partition.
    return seal != null && seal.mergeId() == mergeId && seal.unfit().isEmpty();
  }

  /** How far a node's replica is; null if it does not tell. */
  private @Nullable ReplicaSeal seal(Member holder, long partitionId, Timeout end)
      throws InterruptedException {
    return holder.equals(peers.members().self())
        ? partitions.find(partitionId).map(ReplicaSeal::of).orElse(null)
        : await(peers.merges().seal(holder, partitionId), end);
  }

  /** What a node or a partition answers; null if it does not, or not in time. */
  private static <T> @Nullable T await(CompletableFuture<T> asked, Timeout end)
      throws InterruptedException {
    try {
      return asked.get(
          Math.max(1, end.timeRemaining(TimeUnit.MILLISECONDS)), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("no answer about a merge", e);
      return null;
    }
  }

  /**
   * Writes through a partition's log, again and again until it is done. Doing it twice does no
   * harm.
   *
   * @return empty if there was no time left
   */
  private Optional<CommandResult> write(PartitionDescriptor partition, Command command, Timeout end)
      throws InterruptedException {
    while (true) {
      if (await(router.routed(partition).execute(command), end)
          instanceof WriteOutcome.Applied<CommandResult> applied) {
        return Optional.of(applied.result());
      }
      if (end.isExpired()) {
        return Optional.empty();
      }
      scheduler.sleep(LOOK_MILLIS);
    }
  }

  /** Has all nodes make the merged partition; returns when it takes writes. */
  private WriteOutcome<Changed> finish(
      StoreDescriptor store, PartitionMerge merge, WriteOutcome<Changed> ended)
      throws InterruptedException {
    Failpoint.MERGE_DECIDED.pass();
    LOG.info(
        "partitions {} of store {} are merged into {}",
        merge.partitionIds(),
        store.name(),
        merge.id());
    for (Member holder : peers.members().of(merge.merged().replicas())) {
      if (!holder.equals(peers.members().self())) {
        // One that does not answer hears of the merge from the catalog.
        var _ = peers.merges().make(holder, merge.id());
      }
    }
    try {
      makeHere(merge.id());
      options.await(store, List.of(merge.merged()));
      return ended;
    } catch (IOException e) {
      LOG.warn("partition {} does not take writes yet", merge.id(), e);
      return new WriteOutcome.Unknown<>(
          "the partitions are merged, but it takes long: " + e.getMessage());
    }
  }

  /**
   * The catalog may have recorded the merge nevertheless: then it is carried out.
   *
   * @param instead how the merge ends if it did not
   */
  private WriteOutcome<Changed> giveUp(PartitionMerge merge, WriteOutcome<Changed> instead)
      throws InterruptedException {
    WriteOutcome<Changed> outcome =
        log.change(CatalogChange.newBuilder().setGiveUpMerge(planned(merge)));
    Optional<StoreDescriptor> store = Changed.storeOf(outcome);
    if (store.isEmpty()) {
      return new WriteOutcome.Unknown<>(
          "the result of the merge is not known yet; the cluster finishes or cancels it by itself");
    }
    if (isMerged(outcome, merge)) {
      return finish(store.get(), merge, outcome);
    }
    LOG.info("partitions {} are not merged: {}", merge.partitionIds(), instead);
    undo(store.get(), merge);
    return instead;
  }

  /** Lets both take writes again. What cannot be reached is left to {@link #lookAfter}. */
  private void undo(StoreDescriptor store, PartitionMerge merge) throws InterruptedException {
    Timeout end = scheduler.after(UNSEAL_SECONDS, TimeUnit.SECONDS);
    List<Thread> threads = new ArrayList<>();
    for (long id : merge.partitionIds()) {
      Optional<PartitionDescriptor> sealed =
          store.partition(id).filter(partition -> isOf(partition, merge.id()));
      if (sealed.isPresent()) {
        threads.add(
            Thread.ofVirtual()
                .name("unseal-" + id)
                .start(() -> ControllerThreads.runLogged(() -> unseal(sealed.get(), merge, end))));
      }
    }
    for (Thread thread : threads) {
      thread.join();
    }
  }

  private static boolean isOf(PartitionDescriptor partition, long mergeId) {
    PartitionMerge merge = partition.merge();
    return merge != null && merge.id() == mergeId;
  }

  private void unseal(PartitionDescriptor partition, PartitionMerge merge, Timeout end)
      throws InterruptedException {
    if (write(partition, new Command.Unseal(merge.id()), end).isPresent()) {
      log.change(
          CatalogChange.newBuilder()
              .setUnsealed(planned(merge).toBuilder().setPartitionId(partition.partitionId())));
    }
  }

  /**
   * Makes a merged partition on this node if the catalog says that it has taken the place of the
   * two.
   *
   * @return whether it runs here
   * @throws IOException if it cannot be made yet; it is tried again by {@link #lookAfter}
   */
  boolean makeHere(long mergedId) throws IOException, InterruptedException {
    Optional<StoreDescriptor> store = log.stored().storeOf(mergedId);
    Optional<PartitionMerge> decided =
        store.stream()
            .flatMap(s -> s.formerPartitions().stream())
            .flatMap(former -> Optional.ofNullable(former.merge()).stream())
            .filter(merge -> merge.id() == mergedId && isHere(merge))
            .findFirst();
    if (decided.isPresent() && !partitions.isMerged(decided.get())) {
      PartitionMerge merge = decided.get();
      byte[] boundary = store.get().formerPartition(merge.rightPartitionId()).orElseThrow().start();
      for (long id : merge.partitionIds()) {
        sealAgain(store.get().formerPartition(id).orElseThrow(), merge);
      }
      partitions.merge(merge, boundary, CatalogFollower.optionsOf(store.get()));
    }
    return partitions.find(mergedId).isPresent();
  }

  private boolean isHere(PartitionMerge merge) {
    return merge.merged().isOn(peers.members().self().nodeId());
  }

  /**
   * A node on its own may have lost its log, and the seal with it. The catalog has decided, so the
   * partition is sealed again with what it has.
   */
  private void sealAgain(PartitionDescriptor partition, PartitionMerge merge)
      throws InterruptedException {
    Optional<PartitionReplica> here =
        partitions
            .find(partition.partitionId())
            .filter(replica -> replica.leads() && !replica.seal().isOf(merge.id()));
    if (here.isPresent() && !partitions.find(merge.id()).isPresent()) {
      Timeout end = scheduler.after(SEAL_MILLIS, TimeUnit.MILLISECONDS);
      SealRecord other = here.get().seal();
      if (other.isInForce()) {
        var _ = write(partition, new Command.Unseal(other.mergeId()), end);
      }
      var _ = write(partition, new Command.Seal(merge.id()), end);
    }
  }

  /**
   * What is to be done on this node for merges that another one has begun, or that could not be
   * carried out before. Called every second or so; cheap.
   *
   * @param awake partitions here that may have been sealed since the last call
   * @param leads whether this node leads the catalog
   * @param alive asked then for the ids of the nodes that answer
   */
  List<Step> lookAfter(
      CatalogImage image,
      Collection<PartitionReplica> awake,
      boolean leads,
      Supplier<List<String>> alive) {
    List<Step> due = new ArrayList<>();
    Set<Long> planned = new HashSet<>();
    for (PartitionDescriptor partition : image.changing()) {
      PartitionMerge merge = partition.merge();
      if (merge == null || !planned.add(merge.id()) || busy.contains(merge.id())) {
        continue;
      }
      StoreDescriptor store = image.find(partition.storeId()).orElseThrow();
      if (image.isFormer(partition)) {
        if (isHere(merge) && !partitions.isMerged(merge)) {
          due.add(() -> alone(merge, () -> makeLate(merge)));
        }
      } else if (leads && merge.isGivenUp()) {
        due.add(() -> alone(merge, () -> undo(store, merge)));
      } else if (leads && !isAligned(store, merge)) {
        // Nobody else goes on when they are together.
        undecided.put(merge.id(), scheduler.millis() - abandonedMillis());
        due.add(() -> alone(merge, () -> bringTogether(store, merge, alive.get())));
      } else if (leads && isAbandoned(merge)) {
        due.add(() -> alone(merge, () -> goOn(store, merge)));
      }
    }
    undecided.keySet().retainAll(planned);
    ended.keySet().retainAll(planned);
    for (PartitionReplica replica : awake) {
      if (replica.leads() && !replica.isSplit() && isForgotten(image, replica)) {
        due.add(() -> unsealForgotten(replica));
      }
    }
    return due;
  }

  /** Whether the two partitions of a merge that has ended need not be kept for its callers. */
  boolean mayForget(PartitionMerge merge) {
    long now = scheduler.millis();
    return now - ended.computeIfAbsent(merge.id(), first -> now) >= TOLD_MILLIS;
  }

  /** Has the next copy moved, if none is on its way. */
  private void bringTogether(StoreDescriptor store, PartitionMerge merge, List<String> alive)
      throws InterruptedException {
    PartitionDescriptor left = store.partition(merge.leftPartitionId()).orElseThrow();
    PartitionDescriptor right = store.partition(merge.rightPartitionId()).orElseThrow();
    if (left.members().move() != null || right.members().move() != null || alive.isEmpty()) {
      return;
    }
    List<String> holders =
        Stream.concat(left.replicas().stream(), right.replicas().stream()).toList();
    List<String> silent =
        holders.stream().distinct().filter(node -> !alive.contains(node)).toList();
    if (!silent.isEmpty()) {
      var _ = giveUp(merge, refused(merge, noAnswerFrom(silent)));
      return;
    }
    if (holders.stream().anyMatch(node -> load.node(node).isEmpty())) {
      return; // This node has just begun to lead: they tell of their disks in a second.
    }
    Storage storage = Storage.of(store.options());
    Optional<BeginMove> move =
        MergePlanner.nextMove(
            merge.leftMoves() ? left : right,
            merge.leftMoves() ? right : left,
            catalog.placeable(storage).stream().filter(alive::contains).toList(),
            (partition, node) -> load.hasRoom(node, partition.partitionId(), storage),
            NodePlace.of(catalog.image().nodes()));
    if (move.isEmpty()) {
      var _ =
          giveUp(
              merge,
              refused(
                  merge,
                  "their copies cannot come together on nodes that may have them and have room"));
    } else {
      LOG.info(
          "a copy of partition {} moves for merge {}: {}",
          move.get().getPartitionId(),
          merge.id(),
          move.get());
      WriteOutcome<Changed> begun = log.change(CatalogChange.newBuilder().setBeginMove(move.get()));
      if (begun instanceof WriteOutcome.Applied<Changed> applied
          && applied.result().outcome().hasTooManyPartitions()) {
        // That may last, and until then neither of the two could be split or moved.
        var _ =
            giveUp(
                merge,
                refused(merge, move.get().getTo() + " has as many partitions as a node may have"));
      }
    }
  }

  private void goOn(StoreDescriptor store, PartitionMerge merge) throws InterruptedException {
    String unfit =
        prepare(
            merge.partitionIds().stream().map(id -> store.partition(id).orElseThrow()).toList());
    var _ = unfit.isEmpty() ? carryOut(store, merge) : giveUp(merge, refused(merge, unfit));
  }

  private boolean isAbandoned(PartitionMerge merge) {
    long now = scheduler.millis();
    return now - undecided.computeIfAbsent(merge.id(), first -> now) >= abandonedMillis();
  }

  private long abandonedMillis() {
    return thresholds.get().mergeAbandonedAfter().toMillis();
  }

  /** As {@link #makeHere}, unless this node is already at it. */
  boolean makeAlone(long mergedId) throws IOException, InterruptedException {
    if (!busy.add(mergedId)) {
      return false;
    }
    try {
      return makeHere(mergedId);
    } finally {
      busy.remove(mergedId);
    }
  }

  private void alone(PartitionMerge merge, Step task) throws InterruptedException {
    if (busy.add(merge.id())) {
      try {
        task.run();
      } finally {
        busy.remove(merge.id());
      }
    }
  }

  private void makeLate(PartitionMerge merge) throws InterruptedException {
    try {
      makeHere(merge.id());
      late.remove(merge.id());
    } catch (IOException e) {
      failing.failed(
          Work.MERGE.ofPartition(merge.id()),
          String.valueOf(e.getMessage()),
          () -> isMissingHere(merge.id()));
      if (late.add(merge.id())) {
        LOG.warn(
            "partition {} is not yet built from {} on this node; retrying: {}",
            merge.id(),
            merge.partitionIds(),
            e.getMessage());
      }
      LOG.debug("not made yet", e);
    }
  }

  private boolean isMissingHere(long partitionId) {
    return partitions.find(partitionId).isEmpty()
        && catalog
            .storeOf(partitionId)
            .filter(store -> store.state() == StoreState.LIVE)
            .flatMap(store -> store.partition(partitionId))
            .filter(partition -> partition.isOn(peers.members().self().nodeId()))
            .isPresent();
  }

  /** Whether a partition is sealed for a merge of which the catalog knows nothing. */
  private static boolean isForgotten(CatalogImage image, PartitionReplica replica) {
    SealRecord seal = replica.seal();
    return seal.isInForce()
        && image
            .storeOf(replica.partitionId())
            .flatMap(store -> store.partition(replica.partitionId()))
            .filter(partition -> !isOf(partition, seal.mergeId()))
            .isPresent();
  }

  /** As of a node on its own that has lost its log, and with it that the merge was given up. */
  private void unsealForgotten(PartitionReplica replica) throws InterruptedException {
    long id = replica.partitionId();
    // Read once: until the entry is written another merge may have sealed it.
    long forgotten = replica.seal().mergeId();
    if (Boolean.TRUE.equals(
            await(log.current(), scheduler.after(SEAL_MILLIS, TimeUnit.MILLISECONDS)))
        && isForgotten(log.stored(), replica)) {
      LOG.warn("partition {} was sealed for an unknown merge and is opened again", id);
      PartitionDescriptor partition = log.stored().partition(id).orElseThrow();
      var _ =
          write(
              partition,
              new Command.Unseal(forgotten),
              scheduler.after(SEAL_MILLIS, TimeUnit.MILLISECONDS));
    }
  }
}
