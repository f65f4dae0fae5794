package io.tideline.server.service;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;

import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tideline.lsm.Damage;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.NodePlace;
import io.tideline.manager.PartitionSplit;
import io.tideline.manager.ReplicaMove;
import io.tideline.manager.StoreDescriptor;
import io.tideline.manager.balance.Emptying;
import io.tideline.manager.balance.Plan;
import io.tideline.proto.internal.v1.BeginMove;
import io.tideline.proto.internal.v1.BeginSplit;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.Medium;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.CancelMoveRequest;
import io.tideline.proto.v1.CancelMoveResponse;
import io.tideline.proto.v1.DrainNodeRequest;
import io.tideline.proto.v1.DrainNodeResponse;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.proto.v1.ListNodesResponse;
import io.tideline.proto.v1.ListPartitionsRequest;
import io.tideline.proto.v1.ListPartitionsResponse;
import io.tideline.proto.v1.MoveReplicaRequest;
import io.tideline.proto.v1.MoveReplicaResponse;
import io.tideline.proto.v1.NodeDescriptor;
import io.tideline.proto.v1.NodeDisk;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.PlanClusterRequest;
import io.tideline.proto.v1.PlanClusterResponse;
import io.tideline.proto.v1.PlannedMove;
import io.tideline.proto.v1.PlannedMove.State;
import io.tideline.proto.v1.RemoveNodeRequest;
import io.tideline.proto.v1.RemoveNodeResponse;
import io.tideline.proto.v1.ScrubStatus;
import io.tideline.proto.v1.SetBalanceRequest;
import io.tideline.proto.v1.SetBalanceResponse;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.SplitPartitionResponse;
import io.tideline.proto.v1.StorageType;
import io.tideline.proto.v1.TableDamage;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TransferLeaderRequest;
import io.tideline.proto.v1.TransferLeaderResponse;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.PeerAdmin;
import io.tideline.server.partition.PartitionDisks;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.Replica;
import io.tideline.server.service.Marshallers.Reply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The calls of AdminService that are about several nodes. */
final class ClusterCalls {

  /** Damaged tables named of one partition: enough to act on, and a reply of bounded size. */
  private static final int DAMAGES_LISTED_MAX = 100;

  /** A new leader tells the old one with its first message, within a heartbeat. */
  private static final int NEW_LEADER_POLLS = 200;

  private static final long NEW_LEADER_POLL_MILLIS = 10;
  private static final long RETRY_AFTER_MILLIS = 200;
  private static final Plan NOTHING = new Plan(List.of(), List.of(), List.of(), Map.of());
  private static final FieldPath SPLIT_POINT = FieldPath.of("split_point");
  private static final Logger LOG = LoggerFactory.getLogger(ClusterCalls.class);

  private final Catalog catalog;
  private final PeerAdmin peers;
  private final Stores stores;
  private final StoreProtos protos;
  private final Supplier<NodeInfo> node;
  private final Supplier<List<String>> warnings;

  ClusterCalls(
      Catalog catalog,
      PeerAdmin peers,
      Stores stores,
      StoreProtos protos,
      Supplier<NodeInfo> node,
      Supplier<List<String>> warnings) {
    this.catalog = catalog;
    this.peers = peers;
    this.stores = stores;
    this.protos = protos;
    this.node = node;
    this.warnings = warnings;
  }

  // --- Nodes ---

  Reply listNodes(ListNodesRequest request, CallContext context) throws InterruptedException {
    ListNodesResponse.Builder reply = ListNodesResponse.newBuilder();
    if (request.getSelfOnly()) {
      return Reply.of(reply.addNodes(thisNode()).build());
    }
    Map<Member, CompletableFuture<NodeDescriptor>> asked = new LinkedHashMap<>();
    catalog.members().others().forEach(member -> asked.put(member, peers.describe(member)));
    CatalogImage image = catalog.image();
    Map<String, NodePlace> places = NodePlace.of(image.nodes());
    for (Member member : catalog.members().all()) {
      NodePlace place = places.getOrDefault(member.nodeId(), NodePlace.UNKNOWN);
      CompletableFuture<NodeDescriptor> answer = asked.get(member);
      NodeDescriptor described =
          answer == null
              ? thisNode()
              : answer(answer)
                  .map(told -> told.toBuilder().setAlive(true).build())
                  .orElseGet(() -> silent(member));
      reply.addNodes(
          described.toBuilder()
              .setDrained(image.drained().contains(member.nodeId()))
              .setZone(place.zone())
              .setRack(place.rack())
              .setReplicaCount(Emptying.left(image, member.nodeId()).size()));
    }
    return Reply.of(reply.build());
  }

  private NodeDescriptor thisNode() {
    NodeAddress address = node.get().address();
    NodeDescriptor.Builder described = NodeDescriptor.newBuilder();
    for (PartitionDisks.Space space : spaces()) {
      described
          .setDiskBytes(described.getDiskBytes() + space.bytes())
          .setFreeBytes(described.getFreeBytes() + space.freeBytes())
          .addDisks(
              NodeDisk.newBuilder()
                  .setDirectory(space.disk().directory().toString())
                  .setMedium(type(space.disk().medium()))
                  .setBytes(space.bytes())
                  .setFreeBytes(space.freeBytes()));
    }
    return described
        .setNodeId(address.nodeId())
        .setGrpcAddress(address.grpcAddress())
        .setRaftAddress(address.raftAddress())
        .setHttpAddress(address.httpAddress())
        .setAlive(true)
        .addAllWarnings(warnings.get())
        .build();
  }

  private List<PartitionDisks.Space> spaces() {
    try {
      return catalog.disks().spaces();
    } catch (IOException e) {
      LOG.warn("cannot read the size of the partitions' disks", e);
      return List.of();
    }
  }

  private static StorageType type(Medium medium) {
    return medium == Medium.HDD ? StorageType.STORAGE_TYPE_HDD : StorageType.STORAGE_TYPE_SSD;
  }

  private static NodeDescriptor silent(Member member) {
    return NodeDescriptor.newBuilder()
        .setNodeId(member.nodeId())
        .setGrpcAddress(member.grpcAddress())
        .setRaftAddress(member.raftAddress())
        .build();
  }

  /** What a node answered; empty if it did not. The calls have deadlines of their own. */
  static <T> Optional<T> answer(CompletableFuture<T> call) throws InterruptedException {
    try {
      return Optional.of(call.get());
    } catch (ExecutionException silent) {
      return Optional.empty();
    }
  }

  // --- Partitions ---

  Reply listPartitions(ListPartitionsRequest request, CallContext context)
      throws InterruptedException {
    Map<Member, CompletableFuture<List<PartitionStatus>>> asked = new LinkedHashMap<>();
    if (request.getAllNodes()) {
      catalog
          .members()
          .others()
          .forEach(member -> asked.put(member, peers.replicas(member, request.getStore())));
    }
    List<PartitionStatus> all = new ArrayList<>(ownReplicas(request.getStore()));
    ListPartitionsResponse.Builder reply = ListPartitionsResponse.newBuilder();
    for (Map.Entry<Member, CompletableFuture<List<PartitionStatus>>> one : asked.entrySet()) {
      answer(one.getValue())
          .ifPresentOrElse(all::addAll, () -> reply.addSilentNodeIds(one.getKey().nodeId()));
    }
    if (request.getAllNodes()) {
      all.addAll(untold(request.getStore(), all, reply.getSilentNodeIdsList()));
    }
    all.sort(
        Comparator.comparingLong((PartitionStatus s) -> s.getPartition().getPartitionId())
            .thenComparing(PartitionStatus::getNodeId));
    return Reply.of(reply.addAllPartitions(all).build());
  }

  /**
   * Replicas that no node told of. Without them a partition whose nodes are all silent would be
   * missing from the list, and everything would look well.
   */
  private List<PartitionStatus> untold(
      String store, List<PartitionStatus> told, List<String> silentNodeIds) {
    Map<Long, Set<String>> toldBy = new HashMap<>();
    for (PartitionStatus status : told) {
      toldBy
          .computeIfAbsent(status.getPartition().getPartitionId(), id -> new HashSet<>())
          .add(status.getNodeId());
    }
    List<PartitionStatus> untold = new ArrayList<>();
    for (PartitionDescriptor partition : partitionsOf(store)) {
      Set<String> tellers = toldBy.getOrDefault(partition.getPartitionId(), Set.of());
      for (var replica : partition.getReplicasList()) {
        if (!tellers.contains(replica.getNodeId())) {
          boolean silent = silentNodeIds.contains(replica.getNodeId());
          untold.add(
              PartitionStatus.newBuilder()
                  .setPartition(partition)
                  .setNodeId(replica.getNodeId())
                  .setRole(silent ? "UNREACHABLE" : "STARTING")
                  .build());
        }
      }
    }
    return untold;
  }

  private List<PartitionDescriptor> partitionsOf(String store) {
    List<PartitionDescriptor> partitions = new ArrayList<>();
    List<StoreDescriptor> named;
    if (store.isEmpty()) {
      partitions.add(protos.catalogPartition());
      named = catalog.list(false);
    } else {
      named = List.of(stores.require(store));
    }
    for (StoreDescriptor each : named) {
      each.partitions().forEach(p -> partitions.add(protos.partition(each.name(), p)));
    }
    return partitions;
  }

  private List<PartitionStatus> ownReplicas(String store) {
    ListPartitionsResponse.Builder own = ListPartitionsResponse.newBuilder();
    if (store.isEmpty()) {
      PartitionDescriptor ofCatalog = protos.catalogPartition();
      own.addPartitions(
          catalog
              .partition(ofCatalog.getPartitionId())
              .map(partition -> status(ofCatalog, partition))
              .orElseGet(() -> notRunning(ofCatalog)));
      catalog.list(false).forEach(each -> addPartitions(own, each));
    } else {
      addPartitions(own, stores.require(store));
    }
    return own.getPartitionsList();
  }

  private String self() {
    return catalog.members().self().nodeId();
  }

  private void addPartitions(ListPartitionsResponse.Builder reply, StoreDescriptor store) {
    for (var descriptor : store.partitions()) {
      if (!descriptor.members().isPlacedOn(self())) {
        continue;
      }
      PartitionDescriptor proto = protos.partition(store.name(), descriptor);
      reply.addPartitions(
          catalog
              .partition(descriptor.partitionId())
              .map(partition -> status(proto, partition))
              .orElseGet(() -> notRunning(proto)));
    }
  }

  private PartitionStatus notRunning(PartitionDescriptor descriptor) {
    PartitionStatus.Builder status =
        PartitionStatus.newBuilder().setPartition(descriptor).setNodeId(self());
    return catalog
        .failure(descriptor.getPartitionId())
        .map(failure -> status.setRole("FAILED").setFailure(failure.message()))
        .orElseGet(() -> status.setRole("STARTING"))
        .build();
  }

  private PartitionStatus status(PartitionDescriptor descriptor, Replica partition) {
    var status = partition.status();
    PartitionStatus.Builder reply =
        PartitionStatus.newBuilder()
            .setPartition(descriptor)
            .setNodeId(self())
            .setRole(status.role().name())
            .setTerm(status.term())
            .setAppliedIndex(status.appliedIndex())
            .setFlushedIndex(status.durable().position().index())
            .setMemtableBytes(status.stats().memtableBytes())
            .setTableBytes(status.stats().tableBytes())
            .setTableFiles(status.stats().tables())
            .setDamagedTableCount(status.damage().size())
            .setMedium(type(catalog.disks().of(descriptor.getPartitionId()).medium()))
            .setLoad(status.load());
    status.damage().stream()
        .limit(DAMAGES_LISTED_MAX)
        .forEach(damage -> reply.addDamage(toProto(damage)));
    partition.scrubStatus().ifPresent(scrub -> reply.setScrub(toProto(scrub)));
    return reply.build();
  }

  private static TableDamage toProto(Damage damage) {
    return TableDamage.newBuilder()
        .setFile(damage.file().toString())
        .setOffset(damage.offset())
        .setProblem("expected " + damage.expected() + ", found " + damage.found())
        .setFirstKey(Texts.shorten(damage.firstKey(), Limits.ERROR_VALUE_CHARS_MAX))
        .setLastKey(Texts.shorten(damage.lastKey(), Limits.ERROR_VALUE_CHARS_MAX))
        .build();
  }

  private static ScrubStatus toProto(io.tideline.lsm.ScrubStatus scrub) {
    return ScrubStatus.newBuilder()
        .setRunning(scrub.running())
        .setLastFinishedMs(scrub.lastFinishedMillis())
        .setFilesVerified(scrub.filesVerified())
        .setBytesVerified(scrub.bytesVerified())
        .setFilesLeft(scrub.filesLeft())
        .build();
  }

  // --- Splits ---

  Reply splitPartition(SplitPartitionRequest request, CallContext context) throws Exception {
    long id = request.getPartitionId();
    Check.range(FieldPath.of("partition_id"), id, 1, Long.MAX_VALUE, "the catalog cannot be split");
    if (catalog.storeOf(id).flatMap(known -> known.partition(id)).isEmpty()) {
      // Another node may have made it a moment ago, by a split.
      stores.awaitCurrent();
    }
    StoreDescriptor store =
        catalog
            .storeOf(id)
            .filter(known -> known.state() == StoreState.LIVE)
            .orElseThrow(() -> notFound(id).toException());
    if (store.partition(id).filter(part -> !part.isOn(self())).isPresent()) {
      // Who has a replica sees when it is flushed. Split before, it would keep writers waiting.
      return passOn(holders(id), id, member -> peers.splitPartition(member, request), context);
    }
    Optional<io.tideline.manager.PartitionDescriptor> former =
        store.formerPartition(id).filter(part -> part.split() != null);
    if (former.isPresent()) {
      requireSplitThere(store, former.get(), request);
      return parts(store, former.get().successors());
    }
    Optional<PartitionSplit> planned =
        store.partition(id).flatMap(part -> Optional.ofNullable(part.split()));
    byte[] point;
    if (request.hasSplitPoint()) {
      point = Identifiers.encode(SPLIT_POINT, true, request.getSplitPoint(), store.schema());
    } else if (planned.isPresent()) {
      // The call is repeated: the files have changed since, and would suggest another point.
      point = planned.get().splitPoints().getFirst();
    } else {
      Optional<Replica> replica = catalog.partition(id);
      if (replica.isEmpty()) {
        return passOn(holders(id), id, member -> peers.splitPartition(member, request), context);
      }
      // The middle is looked for in files.
      context.awaitRead(replica.get().flush());
      point =
          replica
              .get()
              .suggestSplitPoint()
              .orElseThrow(
                  () ->
                      Check.refuse(
                          ERROR_REASON_OUT_OF_RANGE,
                          FieldPath.of("partition_id"),
                          id,
                          "a partition with enough data to find its middle",
                          "names a partition with too little data, or with a single timeline, which is"
                              + " never divided; name a split point"));
    }
    requireInside(store, id, request, point);
    byte[] start = store.partition(id).orElseThrow().start();
    StoreDescriptor split =
        StoreCalls.change(
            catalog.splitPartition(
                BeginSplit.newBuilder()
                    .setPartitionId(id)
                    .addSplitPoints(UnsafeByteOperations.unsafeWrap(point))
                    .build()),
            context);
    // It may be forgotten already.
    return parts(
        split,
        split
            .formerPartition(id)
            .map(io.tideline.manager.PartitionDescriptor::successors)
            .orElseGet(() -> List.of(split.partitionOf(start), split.partitionOf(point))));
  }

  private Reply parts(
      StoreDescriptor store, List<io.tideline.manager.PartitionDescriptor> successors) {
    List<PartitionDescriptor> parts =
        successors.stream().map(part -> protos.partition(store.name(), part)).toList();
    return Reply.of(
        SplitPartitionResponse.newBuilder()
            .setLeft(parts.getFirst())
            .setRight(parts.getLast())
            .build());
  }

  /** Refuses to repeat a split at another point: that would be another split. */
  private static void requireSplitThere(
      StoreDescriptor store,
      io.tideline.manager.PartitionDescriptor former,
      SplitPartitionRequest request) {
    if (!request.hasSplitPoint()) {
      return;
    }
    byte[] point = Identifiers.encode(SPLIT_POINT, true, request.getSplitPoint(), store.schema());
    PartitionSplit split = Objects.requireNonNull(former.split());
    if (split.splitPoints().stream().noneMatch(there -> Arrays.equals(there, point))) {
      throw Check.refuse(
          ERROR_REASON_OUT_OF_RANGE,
          SPLIT_POINT,
          told(request.getSplitPoint()),
          "the point at which partition " + former.partitionId() + " was split",
          "is not where partition "
              + former.partitionId()
              + " was split; list the partitions to find the one that has it now");
    }
  }

  private static String told(TimelineId point) {
    return Texts.shorten(point.toString().replace('\n', ' '), 64);
  }

  private static void requireInside(
      StoreDescriptor store, long id, SplitPartitionRequest request, byte[] point) {
    store
        .partition(id)
        .filter(part -> !part.contains(point) || Arrays.equals(part.start(), point))
        .ifPresent(
            part -> {
              throw Check.refuse(
                  ERROR_REASON_OUT_OF_RANGE,
                  SPLIT_POINT,
                  told(request.getSplitPoint()),
                  "a timeline after the first one that partition " + id + " may have",
                  "is not inside partition " + id + "; list the partitions to find the right one");
            });
  }

  // --- Moves ---

  Reply moveReplica(MoveReplicaRequest request, CallContext context) throws Exception {
    long id = request.getPartitionId();
    Check.range(FieldPath.of("partition_id"), id, 1, Long.MAX_VALUE, "the catalog is on all nodes");
    requireNode("from_node_id", request.getFromNodeId());
    Member target = requireNode("to_node_id", request.getToNodeId());
    NodeDescriptor described =
        target.equals(catalog.members().self())
            ? thisNode()
            : answer(peers.describe(target))
                .orElseThrow(
                    () ->
                        unavailable(
                            id,
                            "stays where it is: node "
                                + target.nodeId()
                                + " does not answer; start it, or name another one"));
    requireRoom(id, described);
    StoreDescriptor store =
        StoreCalls.change(
            catalog.moveReplica(
                BeginMove.newBuilder()
                    .setPartitionId(id)
                    .setFrom(request.getFromNodeId())
                    .setTo(request.getToNodeId())
                    .build()),
            context);
    return Reply.of(MoveReplicaResponse.newBuilder().setPartition(described(store, id)).build());
  }

  /**
   * Refuses a copy that does not fit: it would be tried for minutes. If the call is repeated, the
   * copy may be there by now, and need no more room.
   */
  private void requireRoom(long id, NodeDescriptor target) throws InterruptedException {
    Optional<StoreDescriptor> store = catalog.storeOf(id);
    Optional<io.tideline.manager.PartitionDescriptor> moved =
        store
            .flatMap(known -> known.partition(id))
            .filter(partition -> !partition.members().mayBeOn(target.getNodeId()));
    if (moved.isEmpty()) {
      return;
    }
    StorageType type = store.get().options().getStorageType();
    long free =
        target.getDisksList().stream()
            .filter(disk -> type == StorageType.STORAGE_TYPE_ANY || disk.getMedium() == type)
            .mapToLong(NodeDisk::getFreeBytes)
            .max()
            .orElse(Long.MAX_VALUE); // Not told, or the catalog says that it has no such disk.
    long needed = tableBytes(store.get(), moved.get()) + catalog.disks().reserveBytes();
    if (free < needed) {
      throw Check.refuse(
          ERROR_REASON_OUT_OF_RANGE,
          FieldPath.of("to_node_id"),
          target.getNodeId(),
          needed + " bytes",
          "names a node with %d bytes free on its disk, and the copy needs %d with disk.reserve_bytes; free space there, or name another node"
              .formatted(free, needed));
    }
  }

  /** Of any copy; 0 if nobody tells. */
  long tableBytes(StoreDescriptor store, io.tideline.manager.PartitionDescriptor partition)
      throws InterruptedException {
    long id = partition.partitionId();
    Optional<Replica> here = catalog.partition(id);
    if (here.isPresent()) {
      return here.get().status().stats().tableBytes();
    }
    for (Member holder : catalog.members().of(partition.replicas())) {
      Optional<Long> bytes =
          answer(peers.replicas(holder, store.name()))
              .flatMap(
                  all ->
                      all.stream()
                          .filter(status -> status.getPartition().getPartitionId() == id)
                          .map(PartitionStatus::getTableBytes)
                          .findFirst());
      if (bytes.isPresent()) {
        return bytes.get();
      }
    }
    return 0;
  }

  Reply cancelMove(CancelMoveRequest request, CallContext context) throws Exception {
    long id = request.getPartitionId();
    Check.range(FieldPath.of("partition_id"), id, 1, Long.MAX_VALUE, "the catalog is on all nodes");
    stores.awaitCurrent();
    Optional<io.tideline.manager.PartitionDescriptor> partition =
        catalog.storeOf(id).flatMap(store -> store.partition(id));
    if (partition.isEmpty()) {
      throw notFound(id).toException();
    }
    if (partition.get().members().move() == null) {
      throw Check.refuse(
          ERROR_REASON_OUT_OF_RANGE,
          FieldPath.of("partition_id"),
          id,
          "a partition with a replica on its way",
          "names partition " + id + ", of which no replica is being moved");
    }
    StoreDescriptor store = StoreCalls.change(catalog.cancelMove(partition.get()), context);
    return Reply.of(CancelMoveResponse.newBuilder().setPartition(described(store, id)).build());
  }

  Reply drainNode(DrainNodeRequest request, CallContext context) throws Exception {
    String nodeId = requireNode("node_id", request.getNodeId()).nodeId();
    // What this node knows may be a heartbeat old.
    stores.awaitCurrent();
    if (catalog.image().drained().contains(nodeId) == request.getUndo()) {
      var unused = StoreCalls.outcome(catalog.drain(nodeId, !request.getUndo()), context);
    }
    CatalogImage image = catalog.image();
    List<String> blocked = request.getUndo() ? List.of() : blocked(image, nodeId);
    return Reply.of(
        DrainNodeResponse.newBuilder()
            .setReplicasLeft(Emptying.left(image, nodeId).size())
            .addAllBlocked(blocked)
            .build());
  }

  /** As the leader of the catalog says, which has tried; else what this node can tell. */
  private List<String> blocked(CatalogImage image, String nodeId) throws InterruptedException {
    Map<Long, String> blocked = new TreeMap<>(Emptying.blocked(image, nodeId, answering()));
    Optional<Member> leader = leader();
    List<PlannedMove> planned = List.of();
    if (leader.isPresent() && !leader.get().equals(catalog.members().self())) {
      planned =
          answer(peers.plan(leader.get())).map(PlanClusterResponse::getMovesList).orElse(planned);
    } else if (leader.isPresent()) {
      planned = ownPlan(image).getMovesList();
    }
    for (PlannedMove move : planned) {
      if (move.getState() == State.STATE_BLOCKED
          && move.getPartitionId() > 0
          && move.getFromNodeId().equals(nodeId)) {
        blocked.put(move.getPartitionId(), "stays: " + move.getReason());
      }
    }
    return blocked.entrySet().stream()
        .map(one -> "partition " + one.getKey() + " " + one.getValue())
        .toList();
  }

  private Optional<Member> leader() {
    return catalog
        .partition(PartitionHost.CATALOG_PARTITION)
        .flatMap(Replica::leader)
        .flatMap(catalog.members()::byId);
  }

  Reply removeNode(RemoveNodeRequest request, CallContext context) throws Exception {
    Check.required(
        !request.getNodeId().isEmpty(), FieldPath.of("node_id"), "name the node to remove");
    List<Member> others = catalog.members().others();
    if (request.getNodeId().equals(self()) && !others.isEmpty()) {
      // This one does not hear of the end.
      return passOn(others, 0, member -> peers.removeNode(member, request), context);
    }
    List<String> left =
        StoreCalls.outcome(catalog.removeNode(request.getNodeId()), context)
            .outcome()
            .getNodes()
            .getNodesList()
            .stream()
            .filter(node -> !node.getLeaving())
            .map(ClusterNode::getNodeId)
            .toList();
    return Reply.of(RemoveNodeResponse.newBuilder().addAllNodeIds(left).build());
  }

  Reply setBalance(SetBalanceRequest request, CallContext context) throws Exception {
    long millis = request.getOffForMs();
    Check.range(
        FieldPath.of("off_for_ms"),
        millis,
        0,
        request.getEnabled() ? 0 : Limits.BALANCE_PAUSE_MILLIS_MAX,
        "give a time only to switch balance off, and none to leave it off");
    var unused =
        StoreCalls.outcome(
            millis > 0 ? catalog.pauseBalance(millis) : catalog.balance(request.getEnabled()),
            context);
    return Reply.of(SetBalanceResponse.getDefaultInstance());
  }

  Reply plan(PlanClusterRequest request, CallContext context) throws Exception {
    stores.awaitCurrent();
    Optional<Member> leader = leader();
    if (!request.getSelfOnly()
        && leader.isPresent()
        && !leader.get().equals(catalog.members().self())) {
      return passOn(leader.get(), 0, peers.plan(leader.get()), context);
    }
    return Reply.of(ownPlan(catalog.image()));
  }

  private PlanClusterResponse ownPlan(CatalogImage image) {
    // Nothing is decided where there is one node.
    Plan plan = catalog.members().isAlone() ? NOTHING : catalog.plan();
    PlanClusterResponse.Builder reply =
        PlanClusterResponse.newBuilder()
            .setBalance(image.isBalanced())
            .setBalanceOffUntilMs(image.nodes().getBalanceOffUntilMs())
            .addAllNotes(plan.notes());
    for (var partition : image.changing()) {
      ReplicaMove move = partition.members().move();
      if (move != null) {
        reply.addMoves(
            planned(State.STATE_MOVING, partition.partitionId(), move.from(), move.to())
                .setReason(
                    plan.reasons().getOrDefault(partition.partitionId(), reason(image, move))));
      }
    }
    for (Plan.Waiting waiting : plan.waiting()) {
      reply.addMoves(
          planned(
                  waiting.isBlocked() ? State.STATE_BLOCKED : State.STATE_NEXT,
                  waiting.partitionId(),
                  waiting.from(),
                  "")
              .setReason(waiting.reason()));
    }
    return reply.build();
  }

  /** Of a move that somebody asked for, or that was decided before this node led the catalog. */
  private static String reason(CatalogImage image, ReplicaMove move) {
    if (image.drained().contains(move.from())) {
      return move.from() + " is drained";
    }
    return move.from().isEmpty() || move.to().isEmpty()
        ? "its store asks for another number of copies"
        : "was asked for";
  }

  private static PlannedMove.Builder planned(State state, long id, String from, String to) {
    return PlannedMove.newBuilder()
        .setState(state)
        .setPartitionId(id)
        .setFromNodeId(from)
        .setToNodeId(to);
  }

  /** Ids of the nodes that answer, this one included. */
  List<String> answering() throws InterruptedException {
    Map<String, CompletableFuture<NodeDescriptor>> asked = new LinkedHashMap<>();
    catalog.members().others().forEach(m -> asked.put(m.nodeId(), peers.describe(m)));
    List<String> answering = new ArrayList<>(List.of(self()));
    for (Map.Entry<String, CompletableFuture<NodeDescriptor>> one : asked.entrySet()) {
      if (answer(one.getValue()).isPresent()) {
        answering.add(one.getKey());
      }
    }
    return answering;
  }

  private PartitionDescriptor described(StoreDescriptor store, long id) {
    return protos.partition(store.name(), store.partition(id).orElseThrow());
  }

  private Member requireNode(String field, String nodeId) {
    return catalog
        .members()
        .byId(nodeId)
        .orElseThrow(
            () ->
                Check.refuse(
                    ERROR_REASON_OUT_OF_RANGE,
                    FieldPath.of(field),
                    nodeId,
                    catalog.members().ids().toString(),
                    "is no node of this cluster"));
  }

  // --- Leaders ---

  Reply transferLeader(TransferLeaderRequest request, CallContext context) throws Exception {
    long id = request.getPartitionId();
    Check.range(FieldPath.of("partition_id"), id, 0, Long.MAX_VALUE, "0 is the catalog");
    Optional<Member> target = target(id, request.getTargetNodeId());
    if (holders(id).size() == 1) {
      throw Check.refuse(
          ERROR_REASON_OUT_OF_RANGE,
          FieldPath.of("partition_id"),
          id,
          "a partition with several replicas",
          "names partition " + id + ", which has no other replica that could lead");
    }
    Replica replica = catalog.partition(id).orElse(null);
    if (replica == null) {
      return passOn(holders(id), id, member -> peers.transferLeader(member, request), context);
    }
    Optional<Member> leader = replica.leader().flatMap(catalog.members()::byId);
    if (leader.isEmpty()) {
      throw unavailable(id, "has no leader at the moment");
    }
    if (target.equals(leader)) {
      return transferred(leader.get());
    }
    if (!leader.get().equals(catalog.members().self())) {
      return passOn(leader.get(), id, peers.transferLeader(leader.get(), request), context);
    }
    try {
      context.awaitRead(replica.transferLeader(target.map(Member::nodeId)));
    } catch (ExecutionException e) {
      throw unavailable(id, "keeps its leader: " + e.getCause());
    }
    return transferred(newLeader(id, replica));
  }

  /** What another node answers about a partition. */
  private static Reply passOn(
      Member member,
      long partitionId,
      CompletableFuture<? extends Message> call,
      CallContext context)
      throws Exception {
    try {
      return Reply.of(context.awaitRead(call));
    } catch (ExecutionException e) {
      if (e.getCause() instanceof StatusRuntimeException told) {
        throw ErrorMapper.fromStatus(told)
            .map(Failure::toException)
            .orElseGet(
                () ->
                    unavailable(
                        partitionId,
                        "is on node "
                            + member.nodeId()
                            + ", which does not answer: "
                            + told.getStatus()));
      }
      throw e;
    }
  }

  /** Asks nodes with a replica in turn: any that is up can answer. */
  Reply passOn(
      List<Member> holders,
      long partitionId,
      Function<Member, CompletableFuture<? extends Message>> call,
      CallContext context)
      throws Exception {
    FailureException last = unavailable(partitionId, "has no replica");
    for (Member holder : holders) {
      if (holder.equals(catalog.members().self())) {
        continue;
      }
      try {
        return passOn(holder, partitionId, call.apply(holder), context);
      } catch (FailureException e) {
        if (ErrorMapper.code(e.failure().reason()) != Status.Code.UNAVAILABLE) {
          throw e;
        }
        last = e;
      }
    }
    throw last;
  }

  private Member newLeader(long partitionId, Replica replica) throws InterruptedException {
    for (int i = 0; i < NEW_LEADER_POLLS; i++) {
      Optional<Member> now = replica.leader().flatMap(catalog.members()::byId);
      if (now.isPresent()) {
        return now.get();
      }
      TimeUnit.MILLISECONDS.sleep(NEW_LEADER_POLL_MILLIS);
    }
    throw unavailable(partitionId, "has no new leader yet");
  }

  private static Reply transferred(Member leader) {
    return Reply.of(TransferLeaderResponse.newBuilder().setLeaderNodeId(leader.nodeId()).build());
  }

  private Optional<Member> target(long partitionId, String nodeId) {
    List<Member> holders = holders(partitionId);
    if (nodeId.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        holders.stream()
            .filter(member -> member.nodeId().equals(nodeId))
            .findFirst()
            .orElseThrow(
                () ->
                    Check.refuse(
                        ERROR_REASON_OUT_OF_RANGE,
                        FieldPath.of("target_node_id"),
                        nodeId,
                        holders.stream().map(Member::nodeId).toList().toString(),
                        "has no replica of partition " + partitionId)));
  }

  private List<Member> holders(long partitionId) {
    if (partitionId == 0) {
      return catalog.members().all();
    }
    return catalog
        .storeOf(partitionId)
        .flatMap(
            store ->
                store.partitions().stream()
                    .filter(partition -> partition.partitionId() == partitionId)
                    .findFirst())
        .map(partition -> catalog.members().of(partition.replicas()))
        .orElseThrow(() -> notFound(partitionId).toException());
  }

  static Failure notFound(long partitionId) {
    return Failure.of(
            ERROR_REASON_PARTITION_NOT_FOUND,
            "there is no partition " + partitionId + "; list the partitions to find its id")
        .withField("partition_id")
        .withValue(Long.toString(partitionId));
  }

  static FailureException unavailable(long partitionId, String what) {
    return Failure.of(ERROR_REASON_PARTITION_UNAVAILABLE, "partition " + partitionId + " " + what)
        .withRetryAfterMillis(RETRY_AFTER_MILLIS)
        .toException();
  }
}
