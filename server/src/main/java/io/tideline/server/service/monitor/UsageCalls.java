package io.tideline.server.service.monitor;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.FileSizes;
import io.tideline.proto.v1.GetUsageRequest;
import io.tideline.proto.v1.GetUsageResponse;
import io.tideline.proto.v1.NodeUsage;
import io.tideline.proto.v1.PartitionSums;
import io.tideline.proto.v1.RangeUsage;
import io.tideline.proto.v1.StoreUsage;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerAdmin;
import io.tideline.server.replica.PartitionStatus;
import io.tideline.server.replica.Replica;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.routing.Stores;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** AdminService.GetUsage. Each node adds up its own replicas, so only sums cross the network. */
public final class UsageCalls {

  private static final int GROUPS_MAX = 64;

  private final Catalog catalog;
  private final LocalReplicas localReplicas;
  private final Members members;
  private final PeerAdmin peers;
  private final Stores stores;

  public UsageCalls(
      Catalog catalog,
      LocalReplicas localReplicas,
      Members members,
      PeerAdmin peers,
      Stores stores) {
    this.catalog = catalog;
    this.localReplicas = localReplicas;
    this.members = members;
    this.peers = peers;
    this.stores = stores;
  }

  public Reply get(GetUsageRequest request, CallContext context) throws InterruptedException {
    GetUsageResponse.Builder reply = own(request.getStore(), context);
    Broadcast.Outcomes<GetUsageResponse> others =
        Broadcast.ask(
                request.getSelfOnly() ? List.of() : members.others(),
                member -> peers.usage(member, request.getStore()))
            .await();
    List<NodeUsage> nodes = new ArrayList<>(reply.getNodesList());
    for (GetUsageResponse told : others.answers().values()) {
      nodes.addAll(told.getNodesList());
      addSums(reply, told);
    }
    reply.addAllSilentNodeIds(others.failedIds()).addAllTooOldNodeIds(others.tooOldIds());
    nodes.sort(Comparator.comparing(NodeUsage::getNodeId));
    return Reply.of(reply.clearNodes().addAllNodes(nodes).build());
  }

  private GetUsageResponse.Builder own(String name, CallContext context) {
    List<StoreDescriptor> named =
        name.isEmpty() ? catalog.list(false) : List.of(stores.require(name, context));
    GetUsageResponse.Builder reply = GetUsageResponse.newBuilder();
    NodeUsage.Builder node = NodeUsage.newBuilder().setNodeId(members.self().nodeId());
    for (StoreDescriptor store : named) {
      List<PartitionDescriptor> all = List.copyOf(store.partitions());
      StoreUsage.Builder usage =
          reply.addStoresBuilder().setStore(store.name()).setPartitionCount(all.size());
      int step = Math.ceilDiv(all.size(), GROUPS_MAX);
      for (int first = 0; first < all.size(); first += step) {
        List<PartitionDescriptor> group = all.subList(first, Math.min(all.size(), first + step));
        PartitionSums sums = count(group, node);
        add(usage.getSumsBuilder(), sums);
        add(node.getLedBuilder(), sums);
        if (!name.isEmpty()) {
          reply
              .addRangesBuilder()
              .setFirstPartitionId(group.getFirst().partitionId())
              .setPartitionCount(group.size())
              .setSums(sums);
        }
      }
    }
    return reply.addNodes(node);
  }

  /** Adds this node's replicas to its usage, and returns the sums of those that lead. */
  private PartitionSums count(List<PartitionDescriptor> partitions, NodeUsage.Builder node) {
    PartitionSums.Builder led = PartitionSums.newBuilder();
    for (PartitionDescriptor partition : partitions) {
      if (!partition.members().isPlacedOn(node.getNodeId())) {
        continue;
      }
      Optional<Replica> replica = localReplicas.partition(partition.partitionId());
      Optional<PartitionStatus> status = replica.map(Replica::status);
      long bytes = status.map(s -> s.stats().tableBytes() + s.stats().memtableBytes()).orElse(0L);
      node.setReplicaCount(node.getReplicaCount() + 1).setBytes(node.getBytes() + bytes);
      if (status.isPresent() && status.get().role() == PartitionStatus.Role.LEADER) {
        add(
            led,
            PartitionSums.newBuilder()
                .setLeaderCount(1)
                .setBytes(bytes)
                .setLoad(status.get().load())
                .setFiles(replica.orElseThrow().fileSizes())
                .build());
      }
    }
    return led.build();
  }

  /**
   * Just after a split, another node may form other groups. Those are left out, which the counts of
   * leaders show.
   */
  private static void addSums(GetUsageResponse.Builder reply, GetUsageResponse told) {
    Map<String, PartitionSums> byStore = new HashMap<>();
    told.getStoresList().forEach(store -> byStore.put(store.getStore(), store.getSums()));
    for (StoreUsage.Builder store : reply.getStoresBuilderList()) {
      add(
          store.getSumsBuilder(),
          byStore.getOrDefault(store.getStore(), PartitionSums.getDefaultInstance()));
    }
    for (RangeUsage.Builder group : reply.getRangesBuilderList()) {
      told.getRangesList().stream()
          .filter(other -> other.getFirstPartitionId() == group.getFirstPartitionId())
          .filter(other -> other.getPartitionCount() == group.getPartitionCount())
          .forEach(other -> add(group.getSumsBuilder(), other.getSums()));
    }
  }

  private static void add(PartitionSums.Builder total, PartitionSums part) {
    if (part.getLeaderCount() == 0) {
      return;
    }
    add(total.getFilesBuilder(), part.getFiles());
    total
        .setLeaderCount(total.getLeaderCount() + part.getLeaderCount())
        .setBytes(total.getBytes() + part.getBytes())
        .setLoad(total.getLoad() + part.getLoad());
  }

  private static void add(FileSizes.Builder total, FileSizes part) {
    total
        .setHotTableBytes(total.getHotTableBytes() + part.getHotTableBytes())
        .setColdTableBytes(total.getColdTableBytes() + part.getColdTableBytes())
        .setHotIndexBytes(total.getHotIndexBytes() + part.getHotIndexBytes())
        .setColdIndexBytes(total.getColdIndexBytes() + part.getColdIndexBytes());
  }
}
