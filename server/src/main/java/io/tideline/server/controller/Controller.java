package io.tideline.server.controller;

import io.grpc.Context;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.NodePlace;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.PartitionMembers;
import io.tideline.manager.ReplicaMove;
import io.tideline.manager.Storage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.manager.balance.ClusterLoad;
import io.tideline.manager.balance.Plan;
import io.tideline.proto.internal.v1.AccessChange;
import io.tideline.proto.internal.v1.AlterStore;
import io.tideline.proto.internal.v1.BackupMade;
import io.tideline.proto.internal.v1.BeginMerge;
import io.tideline.proto.internal.v1.BeginMove;
import io.tideline.proto.internal.v1.BeginSplit;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.CreateStore;
import io.tideline.proto.internal.v1.DrainNode;
import io.tideline.proto.internal.v1.DropStore;
import io.tideline.proto.internal.v1.ErasureChange;
import io.tideline.proto.internal.v1.HomeZones;
import io.tideline.proto.internal.v1.MoveStage;
import io.tideline.proto.internal.v1.RecoverStore;
import io.tideline.proto.v1.PlannedMove;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.CatalogLog;
import io.tideline.server.catalog.Changed;
import io.tideline.server.cluster.Members;
import io.tideline.server.heat.HeatRecorder;
import io.tideline.server.partition.DiskMoves;
import io.tideline.server.replica.Admission;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

/**
 * Changes of the cluster that a caller asks for, and the balancer's plan. Only the admin calls and
 * the wiring may use it.
 *
 * <p>Changes go through partition 0's log. Their futures complete normally with a value, as {@link
 * Partition}'s do, on one of the {@link ControllerThreads}.
 *
 * <p>Threading: safe for many threads; nothing waits for another node.
 */
public final class Controller {

  private final Catalog catalog;
  private final CatalogLog log;
  private final Members members;
  private final Admission admission;
  private final ControllerThreads threads;
  private final StoreLifecycle stores;
  private final PartitionSplits splits;
  private final PartitionMerges merges;
  private final NodeJoins joins;
  private final NodeLabels labels;
  private final MoveScheduler scheduler;
  private final DiskMoves diskMoves;
  private final ClusterLoad load;
  private final HeatRecorder heat;
  private final VersionActivation versions;

  Controller(
      Catalog catalog,
      CatalogLog log,
      Members members,
      Admission admission,
      ControllerThreads threads,
      Workflows workflows) {
    this.catalog = catalog;
    this.log = log;
    this.members = members;
    this.admission = admission;
    this.threads = threads;
    this.stores = workflows.stores();
    this.splits = workflows.splits();
    this.merges = workflows.merges();
    this.joins = workflows.joins();
    this.labels = workflows.labels();
    this.scheduler = workflows.scheduler();
    this.diskMoves = workflows.diskMoves();
    this.versions = workflows.versions();
    this.load = workflows.reports().load();
    this.heat = workflows.heat();
  }

  /**
   * Creates a store. Completes when every partition accepts writes; the outcome carries the live
   * store. A request with an id may be repeated, through any node and while an earlier attempt is
   * still under way: all of them are about one store.
   */
  public CompletableFuture<WriteOutcome<Changed>> createStore(CreateStore request) {
    CreateStore placed =
        request.getNodesCount() == 0
            ? request.toBuilder()
                .addAllNodes(catalog.placeable(Storage.of(request.getOptions())))
                .build()
            : request;
    return threads.submitInOrder(() -> stores.create(placed));
  }

  /** Changes options. Completes when every partition has applied them. */
  public CompletableFuture<WriteOutcome<Changed>> alterStore(AlterStore request) {
    return submitWhileWanted(() -> stores.alter(request));
  }

  /**
   * Drops a store: it is gone from {@link Catalog#find} on completion. The outcome carries the
   * dropped store; its data is deleted after {@link #dataKeptUntilMillis}. A request with an id may
   * be repeated until then.
   */
  public CompletableFuture<WriteOutcome<Changed>> dropStore(DropStore request) {
    return submitWhileWanted(() -> stores.drop(request));
  }

  /** Brings a dropped store back. Completes when its partitions accept writes. May be repeated. */
  public CompletableFuture<WriteOutcome<Changed>> recoverStore(RecoverStore request) {
    return submitWhileWanted(() -> stores.recover(request));
  }

  /** Deletes a dropped store now. Completes when this node has deleted its files. */
  public CompletableFuture<WriteOutcome<Changed>> purgeStore(long storeId) {
    return submitWhileWanted(() -> stores.purge(storeId));
  }

  /** Until when a dropped store keeps its data, milliseconds since the epoch. */
  public long dataKeptUntilMillis(StoreDescriptor dropped) {
    return stores.dataKeptUntilMillis(dropped);
  }

  /**
   * Splits a partition. Completes when the partitions that take its place accept writes; the
   * outcome carries the store. May be repeated, through any node.
   */
  public CompletableFuture<WriteOutcome<Changed>> splitPartition(BeginSplit request) {
    return threads.submit(
        () -> {
          Refusal refusal = admission.nodeRefusal();
          return refusal == null ? splits.split(request) : new WriteOutcome.Refused<>(refusal);
        });
  }

  /**
   * Merges two neighbouring partitions. Completes when the one that takes their place accepts
   * writes; the outcome carries the store. Refused if not all copies answer: then both stay as they
   * are. May be repeated, through any node.
   */
  public CompletableFuture<WriteOutcome<Changed>> mergePartitions(BeginMerge request) {
    return threads.submit(
        () -> {
          Refusal refusal = admission.nodeRefusal();
          return refusal == null ? merges.merge(request) : new WriteOutcome.Refused<>(refusal);
        });
  }

  /**
   * Plans the move of a copy to another node, which is then carried out by the nodes of the
   * partition. Completes when it is planned; the outcome carries the store. May be repeated,
   * through any node.
   */
  public CompletableFuture<WriteOutcome<Changed>> moveReplica(BeginMove request) {
    return change(CatalogChange.newBuilder().setBeginMove(request));
  }

  /**
   * Gives up the move of a copy, unless the new one votes already: that the partition's group
   * decides. Completes when it is planned; nothing happens if the move is over.
   */
  public CompletableFuture<WriteOutcome<Changed>> cancelMove(PartitionDescriptor partition) {
    PartitionMembers members = partition.members();
    ReplicaMove move = Objects.requireNonNull(members.move());
    return change(
        ReplicaMoves.step(
            partition.partitionId(), move, members.incarnation(move), MoveStage.CANCELLED));
  }

  /**
   * Has all copies moved away from a node, or lets it have some again. Completes when that is
   * planned; the outcome tells all nodes that are drained. May be repeated.
   */
  public CompletableFuture<WriteOutcome<Changed>> drain(String nodeId, boolean drain) {
    return threads.submit(
        () ->
            log.change(
                CatalogChange.newBuilder()
                    .setDrainNode(
                        DrainNode.newBuilder()
                            .setNodeId(nodeId)
                            .setDrain(drain)
                            .addAllNodes(members.ids()))));
  }

  /**
   * Takes a node without copies out of the cluster. Completes when it can be stopped; the outcome
   * tells all nodes that are left. May be repeated.
   */
  public CompletableFuture<WriteOutcome<Changed>> removeNode(String nodeId) {
    return threads.submit(() -> joins.remove(nodeId));
  }

  /** Has copies and leaders spread over the nodes by themselves, or not. May be repeated. */
  public CompletableFuture<WriteOutcome<Changed>> balance(boolean enabled) {
    return change(CatalogChange.newBuilder().setBalance(enabled));
  }

  /** Takes the place of the list of home zones. May be repeated. */
  public CompletableFuture<WriteOutcome<Changed>> home(List<String> zones) {
    return change(CatalogChange.newBuilder().setHome(HomeZones.newBuilder().addAllZones(zones)));
  }

  /** Switches that off, and on again after so many milliseconds. May be repeated. */
  public CompletableFuture<WriteOutcome<Changed>> pauseBalance(long millis) {
    return change(CatalogChange.newBuilder().setPauseBalanceMs(millis));
  }

  /**
   * Activates the newest cluster version. Completes when every partition has applied it; the
   * outcome tells all nodes, or as invalid those that stand in the way. May be repeated.
   */
  public CompletableFuture<WriteOutcome<Changed>> finalizeVersion() {
    return submitWhileWanted(versions::activate);
  }

  /**
   * Lets a single node and a new cluster rise to the newest version. Before {@link #raiseVersion}.
   */
  public void autoFinalize() {
    versions.autoFinalize();
  }

  /**
   * Raises the version as far as that needs no operator. Called as the node starts, so that the
   * first callers of a new cluster find it done.
   */
  public CompletableFuture<?> raiseVersion() {
    return threads.submitInOrder(versions::look);
  }

  void raiseVersionIfDue() {
    if (versions.takeTurn()) {
      var _ = raiseVersion();
    }
  }

  /** Begins, advances or ends erasures. Completes when this node's image shows it. */
  public CompletableFuture<WriteOutcome<Changed>> changeErasures(ErasureChange.Builder change) {
    return change(CatalogChange.newBuilder().setErasure(change));
  }

  /** Tells all nodes of a backup that was made. May be repeated. */
  public CompletableFuture<WriteOutcome<Changed>> noteBackup(BackupMade backup) {
    return change(CatalogChange.newBuilder().setBackupMade(backup));
  }

  /** Has all devices of a store look for conversations that were restored in place. */
  public CompletableFuture<WriteOutcome<Changed>> noteConversationRestored(long storeId) {
    return change(CatalogChange.newBuilder().setConversationRestored(storeId));
  }

  /** Changes accounts. Completes when this node's image shows it. */
  public CompletableFuture<WriteOutcome<Changed>> changeAccess(AccessChange change) {
    AccessChange timed = change.toBuilder().setByEntryTime(true).build();
    return change(CatalogChange.newBuilder().setAccess(timed));
  }

  /**
   * Says where this node stands; the others know of it as soon as the catalog takes changes, if
   * there are any.
   */
  public void standsAt(NodePlace place) {
    labels.set(place);
  }

  /**
   * What the balancer has decided last, and what waits; nothing unless this node leads the catalog.
   */
  public Plan plan() {
    return scheduler.last();
  }

  /** As {@link DiskMoves#plan}; asks the disks how full they are. */
  public List<PlannedMove> diskMoves(CatalogImage image) {
    return diskMoves.plan(image);
  }

  /** What all nodes have told of their load; nothing where the catalog is not led. */
  public ClusterLoad load() {
    return load;
  }

  /** What this node has served. */
  public HeatRecorder heat() {
    return heat;
  }

  /** Records a change that needs no workflow. */
  CompletableFuture<WriteOutcome<Changed>> change(CatalogChange.Builder change) {
    return threads.submit(() -> log.change(change));
  }

  /**
   * Leaves a change out if the present call has ended when it is its turn: its caller has gone on,
   * perhaps with changes that this one would undo.
   */
  private CompletableFuture<WriteOutcome<Changed>> submitWhileWanted(
      Callable<WriteOutcome<Changed>> task) {
    Context call = Context.current();
    return threads.submitInOrder(
        () ->
            call.isCancelled()
                ? new WriteOutcome.Refused<>(
                    Refusal.of(Refusal.Reason.UNAVAILABLE, "the call ended before its turn", 0))
                : task.call());
  }
}
