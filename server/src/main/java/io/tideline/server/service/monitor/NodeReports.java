package io.tideline.server.service.monitor;

import io.grpc.Context;
import io.tideline.proto.v1.InterruptedRestore;
import io.tideline.proto.v1.NodeDescriptor;
import io.tideline.proto.v1.NodeHealth;
import io.tideline.proto.v1.ReplicaState;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerAdmin;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.PartitionStatus;
import io.tideline.server.replica.Replica;
import io.tideline.server.service.routing.NodeInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Makes this node's report, and asks the others for theirs. It needs no majority. */
public final class NodeReports {

  private final Catalog catalog;
  private final LocalReplicas localReplicas;
  private final Members members;
  private final PeerAdmin peers;
  private final Supplier<NodeInfo> info;
  private final Supplier<NodeDescriptor> descriptor;
  private final Supplier<List<InterruptedRestore>> restores;

  public NodeReports(
      Catalog catalog,
      LocalReplicas localReplicas,
      Members members,
      PeerAdmin peers,
      Supplier<NodeInfo> info,
      Supplier<NodeDescriptor> descriptor,
      Supplier<List<InterruptedRestore>> restores) {
    this.catalog = catalog;
    this.localReplicas = localReplicas;
    this.members = members;
    this.peers = peers;
    this.info = info;
    this.descriptor = descriptor;
    this.restores = restores;
  }

  String selfId() {
    return members.self().nodeId();
  }

  /** One for each member. Each question has a deadline of its own. */
  List<NodeReport> all() throws InterruptedException {
    CompletableFuture<NodeReport> own = new CompletableFuture<>();
    Broadcast<NodeReport> asked;
    // Other calls share the result, so a caller who leaves must not make the nodes look silent.
    Context shared = Context.current().fork();
    Context caller = shared.attach();
    try {
      asked = Broadcast.ask(members.all(), node -> node.equals(members.self()) ? own : ask(node));
    } finally {
      shared.detach(caller);
    }
    own.complete(own());
    return asked.await().all().stream()
        .map(
            outcome ->
                outcome instanceof Broadcast.Answered<NodeReport> told
                    ? told.answer()
                    : NodeReport.silent(outcome.node()))
        .toList();
  }

  private CompletableFuture<NodeReport> ask(Member member) {
    return peers.health(member).thenApply(NodeReport::of);
  }

  NodeReport own() {
    NodeHealth.Builder node =
        NodeReport.health(descriptor.get())
            .setVersion(info.get().version())
            .setStartTimeMs(info.get().startTimeMillis());
    members
        .transport()
        .tls()
        .ifPresent(tls -> node.setCertificateExpiryMs(tls.expiry().end().toEpochMilli()));
    List<ReplicaState> replicas = new ArrayList<>(List.of(state(PartitionHost.CATALOG_PARTITION)));
    catalog.list(false).stream()
        .flatMap(store -> store.partitions().stream())
        .filter(partition -> partition.members().isPlacedOn(node.getNodeId()))
        .forEach(partition -> replicas.add(state(partition.partitionId())));
    return new NodeReport(node.build(), replicas, restores.get());
  }

  private ReplicaState state(long partitionId) {
    ReplicaState.Builder state =
        ReplicaState.newBuilder().setPartitionId(partitionId).setNodeId(members.self().nodeId());
    Optional<Replica> running = localReplicas.partition(partitionId);
    if (running.isEmpty()) {
      return localReplicas
          .failure(partitionId)
          .map(failure -> state.setRole("FAILED").setFailure(failure.message()))
          .orElseGet(() -> state.setRole("STARTING"))
          .build();
    }
    Replica replica = running.get();
    PartitionStatus status = replica.status();
    boolean isCatchingUp = status.role() == PartitionStatus.Role.FOLLOWER && replica.isCatchingUp();
    long behindMillis = replica.behindMillis();
    if (behindMillis != Long.MAX_VALUE) {
      state.setBehindMs(behindMillis);
    }
    return state
        .setRole(isCatchingUp ? "CATCHING_UP" : status.role().name())
        .setTerm(status.term())
        .setAppliedIndex(status.appliedIndex())
        .setKnowsLeader(replica.leader().isPresent())
        .setDamagedTableCount(status.damage().size())
        .build();
  }
}
