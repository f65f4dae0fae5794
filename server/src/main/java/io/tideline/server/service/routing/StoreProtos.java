package io.tideline.server.service.routing;

import com.google.protobuf.UnsafeByteOperations;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.PartitionMembers;
import io.tideline.manager.ReplicaMove;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.MoveStage;
import io.tideline.proto.v1.ReplicaDescriptor;
import io.tideline.proto.v1.Store;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.replica.Replica;
import io.tideline.server.service.validate.Foldings;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Stores and partitions between the catalog's records and the contract's messages. */
public final class StoreProtos {

  private final Catalog catalog;
  private final LocalReplicas localReplicas;
  private final Members members;
  private final Supplier<NodeInfo> node;

  public StoreProtos(
      Catalog catalog, LocalReplicas localReplicas, Members members, Supplier<NodeInfo> node) {
    this.catalog = catalog;
    this.localReplicas = localReplicas;
    this.members = members;
    this.node = node;
  }

  public static Store store(StoreDescriptor store) {
    return Store.newBuilder()
        .setName(store.name())
        .setStoreId(store.storeId())
        .addAllIdentifierSchema(store.schema())
        .setOptions(Foldings.described(store.options()))
        .setCreateTimeMs(store.createTimeMillis())
        .setDropTimeMs(store.dropTimeMillis())
        .setRestored(store.facts().hasRestore() || store.facts().getConversationRestores() > 0)
        .build();
  }

  public List<io.tideline.proto.v1.PartitionDescriptor> partitions(StoreDescriptor store) {
    return store.partitions().stream().map(p -> partition(store.name(), p)).toList();
  }

  public io.tideline.proto.v1.PartitionDescriptor partition(
      String storeName, PartitionDescriptor descriptor) {
    return io.tideline.proto.v1.PartitionDescriptor.newBuilder()
        .setPartitionId(descriptor.partitionId())
        .setStore(storeName)
        .setStartKey(UnsafeByteOperations.unsafeWrap(descriptor.start()))
        .setEndKey(UnsafeByteOperations.unsafeWrap(descriptor.end()))
        .setMembershipVersion(descriptor.membershipVersion())
        .setRangeVersion(descriptor.rangeVersion())
        .addAllReplicas(replicas(descriptor.members()))
        .setLeaderNodeId(leader(descriptor.partitionId()))
        .setReplicasWanted(
            catalog
                .find(descriptor.storeId())
                .map(store -> store.options().getReplicas())
                .orElse(0))
        .build();
  }

  /** Partition 0 belongs to no store and holds no timelines. */
  public io.tideline.proto.v1.PartitionDescriptor catalogPartition() {
    List<String> voters = localReplicas.partition(0).map(Replica::voters).orElse(List.of());
    return io.tideline.proto.v1.PartitionDescriptor.newBuilder()
        .setPartitionId(0)
        .addAllReplicas(
            members.all().stream()
                .map(
                    member ->
                        replica(member)
                            .setLearner(!voters.isEmpty() && !voters.contains(member.nodeId()))
                            .build())
                .toList())
        .setLeaderNodeId(leader(0))
        .build();
  }

  /** Those that serve, and one that is still copied or is leaving. */
  private List<ReplicaDescriptor> replicas(PartitionMembers holders) {
    List<ReplicaDescriptor> all = new ArrayList<>(replicas(members.of(holders.nodes())));
    ReplicaMove move = holders.move();
    if (move != null) {
      boolean isServing = move.stage() == MoveStage.SERVING;
      members
          .byId(isServing ? move.from() : move.to())
          .ifPresent(member -> all.add(replica(member).setLearner(!isServing).build()));
    }
    return all;
  }

  private List<ReplicaDescriptor> replicas(List<Member> holders) {
    return holders.stream().map(member -> replica(member).build()).toList();
  }

  private ReplicaDescriptor.Builder replica(Member member) {
    return ReplicaDescriptor.newBuilder()
        .setNodeId(member.nodeId())
        .setGrpcAddress(
            member.equals(members.self())
                ? node.get().address().grpcAddress()
                : member.grpcAddress());
  }

  private String leader(long partitionId) {
    return localReplicas.partition(partitionId).flatMap(Replica::leader).orElse("");
  }
}
