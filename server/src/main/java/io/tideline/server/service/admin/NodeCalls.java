package io.tideline.server.service.admin;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.NodePlace;
import io.tideline.manager.balance.Emptying;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.Medium;
import io.tideline.proto.v1.DrainNodeRequest;
import io.tideline.proto.v1.DrainNodeResponse;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.proto.v1.ListNodesResponse;
import io.tideline.proto.v1.NodeDescriptor;
import io.tideline.proto.v1.NodeDisk;
import io.tideline.proto.v1.PlanClusterResponse;
import io.tideline.proto.v1.PlannedMove;
import io.tideline.proto.v1.PlannedMove.State;
import io.tideline.proto.v1.RemoveNodeRequest;
import io.tideline.proto.v1.RemoveNodeResponse;
import io.tideline.proto.v1.StorageType;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerAdmin;
import io.tideline.server.controller.Controller;
import io.tideline.server.partition.DroppedBytes;
import io.tideline.server.partition.PartitionDisks;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.NodeAddress;
import io.tideline.server.service.routing.NodeInfo;
import io.tideline.server.service.routing.Stores;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lists, drains and removes nodes for operators. */
public final class NodeCalls {

  private static final Logger LOG = LoggerFactory.getLogger(NodeCalls.class);

  private final Catalog catalog;
  private final LocalReplicas localReplicas;
  private final Controller controller;
  private final Members members;
  private final PeerAdmin peers;
  private final Stores stores;
  private final Supplier<NodeInfo> node;
  private final Supplier<List<String>> warnings;
  private final ClusterNodes cluster;
  private final BalanceCalls balance;
  private final RevocationCopies revocations;
  private final DroppedBytes dropped;

  public NodeCalls(
      Catalog catalog,
      LocalReplicas localReplicas,
      Controller controller,
      Members members,
      PeerAdmin peers,
      Stores stores,
      Supplier<NodeInfo> node,
      Supplier<List<String>> warnings,
      ClusterNodes cluster,
      BalanceCalls balance,
      RevocationCopies revocations) {
    this.catalog = catalog;
    this.localReplicas = localReplicas;
    this.controller = controller;
    this.members = members;
    this.peers = peers;
    this.stores = stores;
    this.node = node;
    this.warnings = warnings;
    this.cluster = cluster;
    this.balance = balance;
    this.revocations = revocations;
    this.dropped = new DroppedBytes(localReplicas.disks());
  }

  public Reply listNodes(ListNodesRequest request, CallContext context)
      throws InterruptedException {
    ListNodesResponse.Builder reply =
        ListNodesResponse.newBuilder()
            .setClusterVersion(catalog.image().activeVersion().toString());
    if (request.getSelfOnly()) {
      return Reply.of(reply.addNodes(thisNode()).build());
    }
    List<Member> all = members.all();
    Broadcast<NodeDescriptor> asked = Broadcast.ask(members.others(), peers::describe);
    CatalogImage image = catalog.image();
    Map<String, NodePlace> places = NodePlace.of(image.nodes());
    Map<String, NodeDescriptor> answers = asked.await().answers();
    for (Member member : all) {
      NodePlace place = places.getOrDefault(member.nodeId(), NodePlace.UNKNOWN);
      NodeDescriptor described =
          member.equals(members.self())
              ? thisNode()
              : Optional.ofNullable(answers.get(member.nodeId()))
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

  public NodeDescriptor thisNode() {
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
        .setSupportedClusterVersion(ClusterVersion.NEWEST.toString())
        .setDroppedBytes(dropped.bytes(catalog.image()))
        .addAllWarnings(warnings.get())
        .build();
  }

  private List<PartitionDisks.Space> spaces() {
    try {
      return localReplicas.disks().spaces();
    } catch (IOException e) {
      LOG.warn("cannot read the size of the partitions' disks", e);
      return List.of();
    }
  }

  static StorageType type(Medium medium) {
    return medium == Medium.HDD ? StorageType.STORAGE_TYPE_HDD : StorageType.STORAGE_TYPE_SSD;
  }

  private static NodeDescriptor silent(Member member) {
    return NodeDescriptor.newBuilder()
        .setNodeId(member.nodeId())
        .setGrpcAddress(member.grpcAddress())
        .setRaftAddress(member.raftAddress())
        .build();
  }

  public Reply drainNode(DrainNodeRequest request, CallContext context) throws Exception {
    String nodeId = cluster.requireNode("node_id", request.getNodeId()).nodeId();
    // What this node knows may be a heartbeat old.
    stores.awaitCurrent();
    if (catalog.image().drained().contains(nodeId) == request.getUndo()) {
      var unused =
          StoreCalls.outcome(controller.drain(nodeId, !request.getUndo()), request, context);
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
    Map<Long, String> blocked = new TreeMap<>(Emptying.blocked(image, nodeId, cluster.answering()));
    Optional<Member> leader = cluster.catalogLeader();
    List<PlannedMove> planned = List.of();
    if (leader.isPresent() && !leader.get().equals(members.self())) {
      planned =
          ClusterNodes.answer(peers.plan(leader.get()))
              .map(PlanClusterResponse::getMovesList)
              .orElse(planned);
    } else if (leader.isPresent()) {
      planned = balance.ownPlan(image).getMovesList();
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

  public Reply removeNode(RemoveNodeRequest request, CallContext context) throws Exception {
    Check.required(
        !request.getNodeId().isEmpty(), FieldPath.of("node_id"), "name the node to remove");
    List<Member> others = members.others();
    if (request.getNodeId().equals(cluster.self()) && !others.isEmpty()) {
      // This one does not hear of the end.
      return cluster.passOn(others, 0, member -> peers.removeNode(member, request), context);
    }
    List<String> left =
        StoreCalls.outcome(controller.removeNode(request.getNodeId()), request, context)
            .outcome()
            .getNodes()
            .getNodesList()
            .stream()
            .filter(node -> !node.getLeaving())
            .map(ClusterNode::getNodeId)
            .toList();
    if (left.isEmpty()) {
      // The catalog lists no nodes while they are those with which the cluster began.
      left = members.ids();
    }
    if (members.transport().tls().isPresent()) {
      revocations.require(context); // The removal has revoked the node's certificate.
    }
    return Reply.of(RemoveNodeResponse.newBuilder().addAllNodeIds(left).build());
  }
}
