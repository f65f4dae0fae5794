package io.tideline.server.controller;

import com.google.protobuf.ByteString;
import io.tideline.manager.LoadSplit;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.PartitionMerge;
import io.tideline.manager.PartitionSplit;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BeginSplit;
import io.tideline.proto.internal.v1.CatalogChange;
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
import io.tideline.server.command.Command;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.health.FailingWork;
import io.tideline.server.health.Work;
import io.tideline.server.identifier.PartitionKeys;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out splits of partitions. Each step is in the catalog or in the partition's own log, so
 * any node can go on where another one has stopped:
 *
 * <ol>
 *   <li>The catalog gives the partition successors. From now on only their making can follow.
 *   <li>The partition's log tells all replicas to flush, and then to split.
 *   <li>Each replica makes the successors from its files. They elect leaders and take writes.
 *   <li>The catalog puts the successors in the partition's place.
 *   <li>When every node that has the partition has split it, the catalog forgets it, and its data
 *       is deleted.
 * </ol>
 *
 * <p>Threading: safe for many threads, which it blocks.
 */
final class PartitionSplits {

  /** A step of a split takes some tens of milliseconds; an election may come in between. */
  private static final long STEP_SECONDS = 30;

  /** How long a flush before the split is waited for. It shortens the pause of writers. */
  private static final long FLUSH_SECONDS = 5;

  private static final long RETRY_MILLIS = 20;

  /** Looks at the sizes of partitions come once in so many calls, which are a second apart. */
  private static final int LOOKS_BETWEEN_SIZES = 10;

  /** A crowded node stays so for hours; the log need not say it each second. */
  private static final long CROWDED_QUIET_MILLIS = 600_000;

  private static final Logger LOG = LoggerFactory.getLogger(PartitionSplits.class);

  private final Catalog catalog;
  private final CatalogLog log;
  private final PartitionRouter router;
  private final OptionsDelivery options;
  private final PartitionHost partitions;
  private final Peers peers;
  private final Supplier<Thresholds> thresholds;
  private final FailingWork failing;
  private final Scheduler scheduler;

  private final HotPartitions hot;
  private final SplitPace pace;

  /** Size of partitions when no split point was found: for now they are as small as can be. */
  private final Map<Long, Long> indivisible = new HashMap<>();

  private int looks;

  /** Until when the log says no more of crowded nodes. Guarded by this. */
  private long quietUntilMillis = Long.MIN_VALUE;

  /** Partitions that this node is splitting, or asking others about. */
  private final Set<Long> busy = ConcurrentHashMap.newKeySet();

  PartitionSplits(
      Catalog catalog,
      CatalogLog log,
      PartitionRouter router,
      OptionsDelivery options,
      PartitionHost partitions,
      Peers peers,
      Supplier<Thresholds> thresholds,
      FailingWork failing,
      Scheduler scheduler) {
    this.failing = failing;
    this.scheduler = scheduler;
    this.pace = new SplitPace(scheduler);
    this.thresholds = thresholds;
    this.hot =
        new HotPartitions(() -> thresholds.get().splitLoad(), this::keepsPartitionKeys, scheduler);
    this.catalog = catalog;
    this.log = log;
    this.router = router;
    this.options = options;
    this.partitions = partitions;
    this.peers = peers;
  }

  /** As {@link Controller#splitPartition}. */
  WriteOutcome<Changed> split(BeginSplit request) throws InterruptedException {
    WriteOutcome<Changed> begun = log.change(CatalogChange.newBuilder().setBeginSplit(request));
    Optional<PartitionDescriptor> planned =
        Changed.storeOf(begun).flatMap(store -> store.partition(request.getPartitionId()));
    return planned.isPresent() ? carryOut(planned.get()) : begun;
  }

  /** Carries out a planned split; also if another node is at it. */
  WriteOutcome<Changed> carryOut(PartitionDescriptor partition) throws InterruptedException {
    long partitionId = partition.partitionId();
    busy.add(partitionId);
    Optional<StoreDescriptor> store = catalog.find(partition.storeId());
    Failpoint.SPLIT_PLANNED.pass();
    try {
      prepare(partition);
      // A log that needs room is cut at a flush, up to the one before; after the split never again.
      prepare(partition);
      Failpoint.SPLIT_PREPARED.pass();
      cut(partition);
      if (store.isPresent()) {
        options.await(store.get(), partition.successors());
      }
      Failpoint.SPLIT_SERVING.pass();
      WriteOutcome<Changed> ended = log.change(CatalogChange.newBuilder().setEndSplit(partitionId));
      Failpoint.SPLIT_ENDED.pass();
      LOG.info(
          "partition {} of store {} was split into {}",
          partitionId,
          store.map(StoreDescriptor::name).orElse("?"),
          partition.successors().stream().map(PartitionDescriptor::partitionId).toList());
      return ended;
    } catch (IOException e) {
      LOG.warn("partition {} is not split yet; this goes on later", partitionId, e);
      failing.failed(
          Work.SPLIT.ofPartition(partitionId),
          String.valueOf(e.getMessage()),
          () -> log.leads() && isUnsplit(partitionId));
      return new WriteOutcome.Unknown<>(
          "the split is planned and will be carried out, but took too long: " + e.getMessage());
    } finally {
      busy.remove(partitionId);
    }
  }

  private boolean isUnsplit(long partitionId) {
    return catalog
        .storeOf(partitionId)
        .filter(store -> store.state() == StoreState.LIVE)
        .flatMap(store -> store.partition(partitionId))
        .isPresent();
  }

  /** Has the replicas flush, and waits for the one here, if there is one: it is like the others. */
  void prepare(PartitionDescriptor partition) throws InterruptedException {
    Optional<PartitionReplica> here = partitions.find(partition.partitionId());
    try {
      WriteOutcome<CommandResult> asked =
          router.routed(partition).execute(new Command.Flush()).get();
      if (asked instanceof WriteOutcome.Applied<CommandResult> applied && here.isPresent()) {
        Timeout end = scheduler.after(FLUSH_SECONDS, TimeUnit.SECONDS);
        Backoff.fixed(scheduler, RETRY_MILLIS)
            .until(
                end, () -> here.get().status().durable().position().index() >= applied.position());
      }
    } catch (ExecutionException e) {
      throw new IllegalStateException("a defect while asking for a flush", e.getCause());
    }
  }

  /** Returns when the partition's log has the split, whoever put it there. */
  private void cut(PartitionDescriptor partition) throws IOException, InterruptedException {
    PartitionSplit split = Objects.requireNonNull(partition.split());
    Command command = new Command.Split(split.splitPoints(), split.firstPartitionId());
    Timeout end = scheduler.after(STEP_SECONDS, TimeUnit.SECONDS);
    while (true) {
      WriteOutcome<CommandResult> outcome;
      try {
        outcome = router.routed(partition).execute(command).get();
      } catch (ExecutionException e) {
        throw new IllegalStateException("a defect while splitting", e.getCause());
      }
      if (outcome instanceof WriteOutcome.Applied
          || (outcome instanceof WriteOutcome.Refused<CommandResult>(Refusal refusal)
              && refusal.reason() == Refusal.Reason.SPLIT)) {
        router.noteSplit(partition.partitionId());
        return;
      }
      if (end.isExpired()) {
        throw new IOException(
            "partition " + partition.partitionId() + " takes no writes: " + outcome);
      }
      scheduler.sleep(RETRY_MILLIS);
    }
  }

  /**
   * Finds a partition led here that has so much load, or is so large, that it should be split.
   * Called every second or so; a call waits for the one before.
   *
   * @param awake all partitions that were used since the last call
   * @return the split to ask for; empty if there is none, or this node is splitting already
   */
  synchronized Optional<BeginSplit> due(Collection<PartitionReplica> awake) {
    boolean isAllowed = pace.allows(awake.stream().anyMatch(PartitionReplica::isCompactionBehind));
    Optional<BeginSplit> due =
        hot.look(
                awake,
                catalog.placeable().size(),
                replica -> isAllowed ? relief(replica) : HotPartitions.Relief.NONE)
            .or(() -> isAllowed ? dueBySize() : Optional.empty());
    if (due.isPresent()) {
      pace.begun();
    }
    return due;
  }

  private Optional<BeginSplit> dueBySize() {
    looks = (looks + 1) % LOOKS_BETWEEN_SIZES;
    long splitBytes = thresholds.get().splitBytes();
    if (splitBytes == 0 || looks != 0 || !busy.isEmpty()) {
      return Optional.empty();
    }
    for (PartitionReplica replica : partitions.replicas()) {
      long id = replica.partitionId();
      long bytes = replica.tableBytes();
      // One that could not be divided is looked at again when it is an eighth larger.
      if (bytes > splitBytes
          && bytes > indivisible.getOrDefault(id, 0L) / 8 * 9
          && replica.leads()
          && !replica.isSplit()
          && replica.damage().isEmpty()
          && !isWaiting(replica)) {
        try {
          // Else parts that inherit mostly receipts would be split again and again.
          boolean wouldShrink = bytes - replica.receiptBytes() > splitBytes / 2;
          Optional<byte[]> point =
              wouldShrink ? replica.suggestSplitPoint(keepsPartitionKeys(id)) : Optional.empty();
          if (point.isPresent()) {
            LOG.info("partition {} has {} bytes in files and is split", id, bytes);
            return Optional.of(
                BeginSplit.newBuilder()
                    .setPartitionId(id)
                    .addSplitPoints(ByteString.copyFrom(point.get()))
                    .build());
          }
        } catch (IOException e) {
          LOG.warn("no split point found for partition {}", id, e);
        }
        indivisible.put(id, bytes);
      }
    }
    return Optional.empty();
  }

  private boolean keepsPartitionKeys(long partitionId) {
    return catalog
        .storeOf(partitionId)
        .filter(store -> PartitionKeys.stayWhole(store.options()))
        .isPresent();
  }

  /**
   * Which load of a partition its parts would take to other nodes. Each is led by another one,
   * which is also the first to be asked by nodes without a copy. A node with a copy answers its own
   * clients, before the split and after it.
   */
  private HotPartitions.Relief relief(PartitionReplica replica) {
    int nodes = peers.members().all().size();
    int copies =
        log.membersOf(replica.partitionId()).map(members -> members.nodes().size()).orElse(1);
    if (copies == 1
        || !catalog.image().isBalanced()
        || !busy.isEmpty()
        || replica.isSplit()
        || isWaiting(replica)
        || isCrowded(replica)) {
      return HotPartitions.Relief.NONE;
    }
    return copies < nodes
        ? HotPartitions.Relief.OF_WRITES_AND_READS
        : HotPartitions.Relief.OF_WRITES;
  }

  /** Whether a node with a copy has too many partitions for a split by load; says so at times. */
  private boolean isCrowded(PartitionReplica replica) {
    Optional<String> node = LoadSplit.crowdedNode(catalog.image(), replica.partitionId());
    long now = scheduler.millis();
    if (node.isPresent() && now >= quietUntilMillis) {
      quietUntilMillis = now + CROWDED_QUIET_MILLIS;
      LOG.warn(
          "partition {} has too much load and is not split: {} has {} partitions or more. Merge"
              + " idle ones, or add nodes",
          replica.partitionId(),
          node.get(),
          LoadSplit.NODE_PARTITIONS_MAX);
    }
    return node.isPresent();
  }

  /**
   * Whether a copy is on its way, for the catalog refuses then, or a node with a copy is silent:
   * copies of the parts can be made elsewhere only when all nodes have split the partition.
   */
  private boolean isWaiting(PartitionReplica replica) {
    return log.stored()
            .storeOf(replica.partitionId())
            .filter(store -> store.state() == StoreState.RESTORING)
            .isPresent()
        || log.membersOf(replica.partitionId())
            .filter(
                members ->
                    members.move() != null
                        || !members.renewing().isEmpty()
                        || !replica.aliveMembers().containsAll(members.nodes()))
            .isPresent();
  }

  /** Whether this node is at work on a partition. */
  boolean isBusy(long partitionId) {
    return busy.contains(partitionId);
  }

  /**
   * Forgets a partition that was split, or two that were merged, if each node that has them says
   * that it has the successors. Nodes that are away are waited for: they need the partition's log.
   * Those that are lost are not, if a majority has the successors, or these could never leave them.
   * One that returns after all copies the successors, as if it had lost its disk.
   *
   * @param lost ids of nodes
   * @return whether it was forgotten
   */
  boolean forget(PartitionDescriptor former, Set<String> lost) throws InterruptedException {
    if (!busy.add(former.partitionId())) {
      return false;
    }
    try {
      List<Member> holders = peers.members().of(former.replicas());
      List<Member> kept = holders.stream().filter(one -> !lost.contains(one.nodeId())).toList();
      if (2 * kept.size() <= holders.size() || !haveAll(kept, former.successors())) {
        return false;
      }
      log.change(CatalogChange.newBuilder().setForgetPartition(former.partitionId()));
      Failpoint.SPLIT_FORGOTTEN.pass();
      PartitionMerge merge = former.merge();
      List<Long> forgotten = merge == null ? List.of(former.partitionId()) : merge.partitionIds();
      LOG.info("partitions {} have successors on all their nodes and are deleted", forgotten);
      if (peers.members().isAlone()) {
        for (long id : forgotten) {
          partitions.destroy(id);
        }
      }
      return true;
    } catch (IOException e) {
      LOG.warn("partition {} is deleted at the next start", former.partitionId(), e);
      return true;
    } finally {
      busy.remove(former.partitionId());
    }
  }

  /** All are asked at once: until they have answered, no copy of a hot part can move. */
  private boolean haveAll(List<Member> holders, List<PartitionDescriptor> successors)
      throws InterruptedException {
    List<CompletableFuture<String>> asked = new ArrayList<>();
    for (Member holder : holders) {
      for (PartitionDescriptor successor : successors) {
        if (!holder.equals(peers.members().self())) {
          asked.add(peers.offers().unfitToLead(holder, successor.partitionId()));
        } else if (partitions.find(successor.partitionId()).isEmpty()) {
          return false;
        }
      }
    }
    try {
      CompletableFuture.allOf(asked.toArray(CompletableFuture<?>[]::new)).get();
      return true;
    } catch (ExecutionException notThere) {
      LOG.debug("one of {} lacks a successor so far", holders, notThere);
      return false;
    }
  }
}
