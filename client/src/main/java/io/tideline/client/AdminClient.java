package io.tideline.client;

import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.CancelMoveRequest;
import io.tideline.proto.v1.DrainNodeRequest;
import io.tideline.proto.v1.DrainNodeResponse;
import io.tideline.proto.v1.FinalizeUpgradeRequest;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.GetHealthRequest;
import io.tideline.proto.v1.GetNodeStatusRequest;
import io.tideline.proto.v1.GetUsageRequest;
import io.tideline.proto.v1.ListHotTimelinesRequest;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.proto.v1.ListNodesResponse;
import io.tideline.proto.v1.ListOperatorsRequest;
import io.tideline.proto.v1.ListPartitionsRequest;
import io.tideline.proto.v1.ListPartitionsResponse;
import io.tideline.proto.v1.MergePartitionsRequest;
import io.tideline.proto.v1.MergePartitionsResponse;
import io.tideline.proto.v1.MoveReplicaRequest;
import io.tideline.proto.v1.NodeDescriptor;
import io.tideline.proto.v1.PlanClusterRequest;
import io.tideline.proto.v1.PlanClusterResponse;
import io.tideline.proto.v1.ReloadConfigRequest;
import io.tideline.proto.v1.RemoveNodeRequest;
import io.tideline.proto.v1.SetBalanceRequest;
import io.tideline.proto.v1.SetHomeRequest;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.SplitPartitionResponse;
import io.tideline.proto.v1.TransferLeaderRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Looks at nodes and partitions. Get it from {@link TidelineClient#admin()}.
 *
 * <p>Thread-safe. Every method blocks and throws {@link TidelineException}.
 */
public final class AdminClient {

  /** On the wire: every partition of the node. */
  private static final long ALL_PARTITIONS = 0;

  private final Caller caller;
  private final CallSettings settings;

  AdminClient(Caller caller, CallSettings settings) {
    this.caller = caller;
    this.settings = settings;
  }

  /** What the answering node is and uses. */
  public NodeStatus nodeStatus() {
    return WireStores.fromWire(
        Caller.await(
            caller.call(
                AdminServiceGrpc.getGetNodeStatusMethod(),
                GetNodeStatusRequest.getDefaultInstance(),
                WriteKind.READ,
                "",
                settings),
            false));
  }

  /**
   * Whether the cluster is well, and if not, what to do.
   *
   * @param lagMax log entries that a follower may be behind
   */
  public ClusterHealth health(long lagMax) {
    return healthReport(lagMax).health();
  }

  /** As {@link #health}, with all else that the check has found. */
  public HealthReport healthReport(long lagMax) {
    return new HealthReport(
        Caller.await(
            caller.call(
                AdminServiceGrpc.getGetHealthMethod(),
                GetHealthRequest.newBuilder().setLagMax(lagMax).build(),
                WriteKind.READ,
                "",
                settings),
            false));
  }

  /** The names of the stores that the cluster's last backup lacks. Empty if there is no backup. */
  public List<String> storesNotInBackup() {
    return List.copyOf(
        Caller.await(
                caller.call(
                    AdminServiceGrpc.getGetHealthMethod(),
                    GetHealthRequest.newBuilder().setSelfOnly(true).build(),
                    WriteKind.READ,
                    "",
                    settings),
                false)
            .getStoresNotInBackupList());
  }

  /** All nodes of the cluster. */
  public List<NodeInfo> nodes() {
    return listNodes().getNodesList().stream().map(WireStores::fromWire).toList();
  }

  /** The active cluster version, and which one each node supports. */
  public ClusterVersions versions() {
    return ClusterVersions.fromWire(listNodes());
  }

  /** Size of the files that dropped stores keep, on all nodes that answer. */
  public long droppedBytes() {
    return listNodes().getNodesList().stream().mapToLong(NodeDescriptor::getDroppedBytes).sum();
  }

  private ListNodesResponse listNodes() {
    return Caller.await(
        caller.call(
            AdminServiceGrpc.getListNodesMethod(),
            ListNodesRequest.getDefaultInstance(),
            WriteKind.READ,
            "",
            settings),
        false);
  }

  /**
   * Ends a rolling upgrade: switches on the features and formats of the new version. No node can go
   * back afterwards. May be repeated. Errors: CONDITION_FAILED, naming the nodes that do not answer
   * or are not upgraded.
   *
   * @return the cluster version that is active now
   */
  public String finalizeUpgrade() {
    return Caller.await(
            caller.call(
                AdminServiceGrpc.getFinalizeUpgradeMethod(),
                FinalizeUpgradeRequest.getDefaultInstance(),
                WriteKind.REPEATABLE,
                "",
                settings),
            true)
        .getClusterVersion();
  }

  /**
   * Has nodes read their configuration files and certificates again, and apply the settings that
   * can change while they run. A node that does not answer has an error in the result. Errors:
   * CONDITION_FAILED if a configuration is wrong; no node has changed anything then.
   *
   * @param nodeId empty for all nodes
   * @param dryRun only checks, and tells what would change
   */
  public List<NodeReload> reloadConfig(String nodeId, boolean dryRun) {
    return Caller.await(
            caller.call(
                AdminServiceGrpc.getReloadConfigMethod(),
                ReloadConfigRequest.newBuilder().setNodeId(nodeId).setDryRun(dryRun).build(),
                WriteKind.REPEATABLE,
                "",
                settings),
            true)
        .getNodesList()
        .stream()
        .map(NodeReload::fromWire)
        .toList();
  }

  /** All partitions as the answering node sees them. */
  public List<PartitionStatus> partitions() {
    return partitions("");
  }

  /** The partitions of one store as the answering node sees them; of all stores for "". */
  public List<PartitionStatus> partitions(String store) {
    return Caller.await(
            caller.call(
                AdminServiceGrpc.getListPartitionsMethod(),
                ListPartitionsRequest.newBuilder().setStore(store).build(),
                WriteKind.READ,
                store,
                settings),
            false)
        .getPartitionsList()
        .stream()
        .map(WireStores::fromWire)
        .toList();
  }

  /**
   * Every replica of the partitions of one store, as its own node sees it; of all stores and the
   * catalog for "". Nodes that do not answer within two seconds are named, not waited for.
   */
  public ReplicaListing replicas(String store) {
    return replicaSizes(store).listing();
  }

  /** The same replicas, with their hot and cold bytes. */
  public ReplicaSizes replicaSizes(String store) {
    ListPartitionsResponse reply =
        Caller.await(
            caller.call(
                AdminServiceGrpc.getListPartitionsMethod(),
                ListPartitionsRequest.newBuilder().setStore(store).setAllNodes(true).build(),
                WriteKind.READ,
                store,
                settings),
            false);
    return new ReplicaSizes(reply);
  }

  /**
   * Hot and cold bytes of a store, of one replica of each partition. Empty unless every partition
   * has a leader that answers.
   */
  public Optional<FileSizes> storeSize(String store) {
    return Caller.await(
            caller.call(
                AdminServiceGrpc.getGetUsageMethod(),
                GetUsageRequest.newBuilder().setStore(store).build(),
                WriteKind.READ,
                store,
                settings),
            false)
        .getStoresList()
        .stream()
        .filter(usage -> usage.getStore().equals(store) && usage.getSums().hasFiles())
        .filter(usage -> usage.getSums().getLeaderCount() == usage.getPartitionCount())
        .map(usage -> FileSizes.fromWire(usage.getSums().getFiles()))
        .findAny();
  }

  /** What is being changed in the cluster, by itself or by operators. */
  public List<Operator> operators() {
    return Caller.await(
            caller.call(
                AdminServiceGrpc.getListOperatorsMethod(),
                ListOperatorsRequest.getDefaultInstance(),
                WriteKind.READ,
                "",
                settings),
            false)
        .getOperatorsList()
        .stream()
        .map(WireStores::fromWire)
        .toList();
  }

  /**
   * Ends a change, and undoes what it has done: {@link #cancelMove} or {@link #undrainNode}.
   * Errors: OUT_OF_RANGE if it is over.
   *
   * @throws IllegalArgumentException if it is not {@link Operator#cancellable}
   */
  public void cancel(Operator operator) {
    if (operator.kind() == Operator.Kind.MOVE && operator.cancellable()) {
      cancelMove(operator.partitionId());
    } else if (operator.kind() == Operator.Kind.DRAIN && operator.cancellable()) {
      undrainNode(operator.fromNodeId());
    } else {
      throw new IllegalArgumentException(operator.id() + " " + operator.cancel());
    }
  }

  /**
   * The busiest timelines of the cluster, the first most. Takes a second if nobody has asked
   * lately. Nodes that do not answer are left out. Errors: PARTITION_NOT_FOUND.
   *
   * @param partitionId of one partition; 0 for all
   * @param limit how many, 1 to 100
   */
  public List<HotTimeline> hotTimelines(long partitionId, int limit) {
    return Caller.await(
            caller.call(
                AdminServiceGrpc.getListHotTimelinesMethod(),
                ListHotTimelinesRequest.newBuilder()
                    .setPartitionId(partitionId)
                    .setLimit(limit)
                    .setAllNodes(true)
                    .build(),
                WriteKind.READ,
                "",
                settings),
            false)
        .getTimelinesList()
        .stream()
        .map(WireStores::fromWire)
        .toList();
  }

  /** The last events of all nodes, such as crashes, elections and splits. They survive restarts. */
  public ClusterEvents events(ClusterEventQuery query) {
    return ClusterEvents.fromWire(
        Caller.await(
            caller.call(
                AdminServiceGrpc.getListEventsMethod(),
                query.toWire(),
                WriteKind.READ,
                "",
                settings),
            false));
  }

  /** The last slow calls of all nodes, with where their time went. Each node keeps 1,000. */
  public SlowCalls slowCalls(SlowCallQuery query) {
    return SlowCalls.fromWire(
        Caller.await(
            caller.call(
                AdminServiceGrpc.getListSlowCallsMethod(),
                query.toWire(),
                WriteKind.READ,
                "",
                settings),
            false));
  }

  /**
   * Has every node take the store's recalled, replaced, deleted, trimmed and expired data off its
   * disks now. Returns when each node is done or was not reached, however long that takes. The
   * nodes go on if this thread is interrupted. Errors: STORE_NOT_FOUND.
   *
   * @param progress told about twice a second, on this thread
   * @return by node id
   */
  public List<NodeCompaction> compact(String store, Consumer<List<NodeCompaction>> progress) {
    return StoreCompaction.run(caller, settings, store, progress);
  }

  /** The same without progress. */
  public List<NodeCompaction> compact(String store) {
    return compact(store, nodes -> {});
  }

  /**
   * Hands the leadership of a partition to another replica; writes wait some tens of milliseconds.
   * Errors: PARTITION_NOT_FOUND, PARTITION_UNAVAILABLE if nobody leads or the target does not take
   * over, OUT_OF_RANGE if the target has no replica.
   *
   * @param targetNodeId the node that shall lead; empty for any other replica
   * @return id of the node that leads now
   */
  public String transferLeader(long partitionId, String targetNodeId) {
    return Caller.await(
            caller.call(
                AdminServiceGrpc.getTransferLeaderMethod(),
                TransferLeaderRequest.newBuilder()
                    .setPartitionId(partitionId)
                    .setTargetNodeId(targetNodeId)
                    .build(),
                WriteKind.REPEATABLE,
                "",
                settings),
            true)
        .getLeaderNodeId();
  }

  /**
   * Splits a partition in two while it serves; writers wait for about a second at most. Errors:
   * PARTITION_NOT_FOUND, OUT_OF_RANGE if the point is not inside the partition, QUOTA_EXCEEDED if a
   * node would have too many partitions, PARTITION_UNAVAILABLE.
   *
   * @param splitPoint first timeline of the right part, which need not exist; null for halves of
   *     about equal size
   * @return the two partitions that have taken its place, in key order
   */
  public List<PartitionInfo> splitPartition(long partitionId, @Nullable Identifier splitPoint) {
    SplitPartitionRequest.Builder request =
        SplitPartitionRequest.newBuilder().setPartitionId(partitionId);
    if (splitPoint != null) {
      request.setSplitPoint(WireValues.toWire(splitPoint));
    }
    SplitPartitionResponse reply =
        Caller.await(
            caller.call(
                AdminServiceGrpc.getSplitPartitionMethod(),
                request.build(),
                WriteKind.REPEATABLE,
                "",
                settings),
            true);
    return List.of(WireStores.fromWire(reply.getLeft()), WireStores.fromWire(reply.getRight()));
  }

  /**
   * Merges two neighbouring partitions into one while they serve; writers wait for about a second
   * at most. If their copies are on different nodes, they move first, and the answer says so: call
   * {@link #mergePartitions(long, long, long)} until it has the merged partition, at least every
   * two seconds. Errors: PARTITION_NOT_FOUND, OUT_OF_RANGE if they are no neighbours,
   * PARTITION_UNAVAILABLE if a copy does not answer: then both stay as they are.
   *
   * @param leftPartitionId the one whose timelines come first
   */
  public MergeState mergePartitions(long leftPartitionId, long rightPartitionId) {
    return mergePartitions(leftPartitionId, rightPartitionId, 0);
  }

  /**
   * Asks how far a merge is, and begins no other one. Errors: those of {@link
   * #mergePartitions(long, long)}, and OUT_OF_RANGE if the merge was cancelled or given up.
   *
   * @param mergeId {@link MergeState#mergeId} of the last answer; with 0 a merge is begun, unless
   *     one is under way
   */
  public MergeState mergePartitions(long leftPartitionId, long rightPartitionId, long mergeId) {
    MergePartitionsResponse reply =
        Caller.await(
            caller.call(
                AdminServiceGrpc.getMergePartitionsMethod(),
                MergePartitionsRequest.newBuilder()
                    .setLeftPartitionId(leftPartitionId)
                    .setRightPartitionId(rightPartitionId)
                    .setMergeId(mergeId)
                    .build(),
                WriteKind.REPEATABLE,
                "",
                settings),
            true);
    return new MergeState(
        reply.hasMerged() ? WireStores.fromWire(reply.getMerged()) : null,
        reply.getWaitsFor(),
        reply.getMergeId());
  }

  /**
   * Moves a copy of a partition to another node while it serves. Returns when the move is planned:
   * the new copy is a learner until it has everything, and the move is over when {@link
   * PartitionInfo#replicas} no longer has the old one. Errors: PARTITION_NOT_FOUND, OUT_OF_RANGE if
   * the copy cannot be moved so (with {@link TidelineException#retryAfter} in the seconds after a
   * split or a merge), QUOTA_EXCEEDED if the node would have too many partitions,
   * PARTITION_UNAVAILABLE if it does not answer.
   *
   * @param fromNodeId the node whose copy goes
   * @param toNodeId the node that gets one
   */
  public PartitionInfo moveReplica(long partitionId, String fromNodeId, String toNodeId) {
    return WireStores.fromWire(
        Caller.await(
                caller.call(
                    AdminServiceGrpc.getMoveReplicaMethod(),
                    MoveReplicaRequest.newBuilder()
                        .setPartitionId(partitionId)
                        .setFromNodeId(fromNodeId)
                        .setToNodeId(toNodeId)
                        .build(),
                    WriteKind.REPEATABLE,
                    "",
                    settings),
                true)
            .getPartition());
  }

  /**
   * Gives up the move of a copy, unless the new one has taken its place by now. Errors:
   * PARTITION_NOT_FOUND, OUT_OF_RANGE if no copy is on its way.
   */
  public PartitionInfo cancelMove(long partitionId) {
    return WireStores.fromWire(
        Caller.await(
                caller.call(
                    AdminServiceGrpc.getCancelMoveMethod(),
                    CancelMoveRequest.newBuilder().setPartitionId(partitionId).build(),
                    WriteKind.REPEATABLE,
                    "",
                    settings),
                true)
            .getPartition());
  }

  /**
   * Has all copies moved away from a node while it serves, and gives it no new ones. Returns how
   * far that is: call again until it has none. Errors: OUT_OF_RANGE if there is no such node, or a
   * store has more copies than nodes would be left.
   */
  public DrainState drainNode(String nodeId) {
    return drainNode(nodeId, false);
  }

  /** Lets a node have copies again. It gets its share by itself, unless balancing is off. */
  public DrainState undrainNode(String nodeId) {
    return drainNode(nodeId, true);
  }

  private DrainState drainNode(String nodeId, boolean undo) {
    DrainNodeResponse reply =
        Caller.await(
            caller.call(
                AdminServiceGrpc.getDrainNodeMethod(),
                DrainNodeRequest.newBuilder().setNodeId(nodeId).setUndo(undo).build(),
                WriteKind.REPEATABLE,
                "",
                settings),
            true);
    return new DrainState(reply.getReplicasLeft(), reply.getBlockedList());
  }

  /**
   * Takes a node out of the cluster that has no copies any more; it then stops by itself. Returns
   * the ids of those that are left. A node that is not there is no error. Errors: OUT_OF_RANGE if
   * it has copies, or is the last one.
   */
  public List<String> removeNode(String nodeId) {
    return Caller.await(
            caller.call(
                AdminServiceGrpc.getRemoveNodeMethod(),
                RemoveNodeRequest.newBuilder().setNodeId(nodeId).build(),
                WriteKind.REPEATABLE,
                "",
                settings),
            true)
        .getNodeIdsList();
  }

  /** What the cluster does by itself with copies of partitions, and why. */
  public ClusterPlan plan() {
    PlanClusterResponse reply =
        Caller.await(
            caller.call(
                AdminServiceGrpc.getPlanClusterMethod(),
                PlanClusterRequest.getDefaultInstance(),
                WriteKind.READ,
                "",
                settings),
            false);
    return new ClusterPlan(
        reply.getBalance(),
        reply.getBalanceOffUntilMs() == 0
            ? Optional.empty()
            : Optional.of(Instant.ofEpochMilli(reply.getBalanceOffUntilMs())),
        reply.getMovesList().stream()
            .map(
                move ->
                    new ClusterPlan.Move(
                        WireStores.state(move.getState()),
                        move.getPartitionId(),
                        move.getFromNodeId(),
                        move.getToNodeId(),
                        move.getReason()))
            .toList(),
        reply.getNotesList());
  }

  /**
   * Has copies and leaders spread over the nodes by themselves, which is the default, or not. Off,
   * copies still leave nodes that are drained or silent.
   */
  public void setBalance(boolean enabled) {
    sendBalance(SetBalanceRequest.newBuilder().setEnabled(enabled).build());
  }

  /**
   * Switches balance off, as {@link #setBalance} does. The cluster switches it on again after a
   * while, unless it was told something else meanwhile.
   *
   * @param duration from a millisecond to a year; a longer one is refused as OUT_OF_RANGE
   * @throws IllegalArgumentException if it is shorter
   */
  public void pauseBalance(Duration duration) {
    if (duration.toMillis() <= 0) {
      throw new IllegalArgumentException("duration is " + duration + ", allowed is 1 ms or more");
    }
    sendBalance(SetBalanceRequest.newBuilder().setOffForMs(duration.toMillis()).build());
  }

  /**
   * Gives the cluster a home. Leaders live in the first listed zone that answers, and spare
   * replicas go there. {@link #regions} tells the list.
   *
   * @param zones at most 8 values of {@code node.zone}; empty for no home
   */
  public void setHome(List<String> zones) {
    SetHomeRequest request = SetHomeRequest.newBuilder().addAllZones(zones).build();
    var unused =
        Caller.await(
            caller.call(
                AdminServiceGrpc.getSetHomeMethod(), request, WriteKind.REPEATABLE, "", settings),
            true);
  }

  /** The cluster's home, and what the loss of each zone would cost. It asks all nodes. */
  public Regions regions() {
    return Regions.fromWire(
        Caller.await(
            caller.call(
                AdminServiceGrpc.getGetHealthMethod(),
                GetHealthRequest.getDefaultInstance(),
                WriteKind.READ,
                "",
                settings),
            false));
  }

  private void sendBalance(SetBalanceRequest request) {
    var unused =
        Caller.await(
            caller.call(
                AdminServiceGrpc.getSetBalanceMethod(),
                request,
                WriteKind.REPEATABLE,
                "",
                settings),
            true);
  }

  /**
   * Writes the memtables of every partition on the answering node to disk; returns their number.
   */
  public int flushPartitions() {
    return flushPartition(ALL_PARTITIONS);
  }

  /** Writes one partition's memtable to disk. Errors: PARTITION_NOT_FOUND. */
  public int flushPartition(long partitionId) {
    return Caller.await(
            caller.call(
                AdminServiceGrpc.getFlushPartitionsMethod(),
                FlushPartitionsRequest.newBuilder().setPartitionId(partitionId).build(),
                WriteKind.REPEATABLE,
                "",
                settings),
            true)
        .getFlushedPartitions();
  }
}
