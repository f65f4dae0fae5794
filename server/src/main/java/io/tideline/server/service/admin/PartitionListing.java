package io.tideline.server.service.admin;

import io.tideline.lsm.Damage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.ListPartitionsRequest;
import io.tideline.proto.v1.ListPartitionsResponse;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.ScrubStatus;
import io.tideline.proto.v1.TableDamage;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerAdmin;
import io.tideline.server.replica.PartitionStatus.Role;
import io.tideline.server.replica.Replica;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import io.tideline.server.service.routing.StoreProtos;
import io.tideline.server.service.routing.Stores;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Lists the replicas of partitions for operators: those of this node, or of all. */
public final class PartitionListing {

  /** Partitions that a request may name. */
  public static final int IDS_MAX = 100;

  /** Damaged tables named of one partition: enough to act on, and a reply of bounded size. */
  private static final int DAMAGES_LISTED_MAX = 100;

  private final Catalog catalog;
  private final LocalReplicas localReplicas;
  private final Members members;
  private final PeerAdmin peers;
  private final Stores stores;
  private final StoreProtos protos;
  private final ClusterNodes cluster;

  public PartitionListing(
      Catalog catalog,
      LocalReplicas localReplicas,
      Members members,
      PeerAdmin peers,
      Stores stores,
      StoreProtos protos,
      ClusterNodes cluster) {
    this.catalog = catalog;
    this.localReplicas = localReplicas;
    this.members = members;
    this.peers = peers;
    this.stores = stores;
    this.protos = protos;
    this.cluster = cluster;
  }

  public Reply listPartitions(ListPartitionsRequest request, CallContext context)
      throws InterruptedException {
    return Reply.of(list(request, context));
  }

  public ListPartitionsResponse list(ListPartitionsRequest request, CallContext context)
      throws InterruptedException {
    Check.countAtMost(
        FieldPath.of("partition_ids"),
        request.getPartitionIdsCount(),
        IDS_MAX,
        "name none to list all");
    Broadcast<List<PartitionStatus>> asked =
        Broadcast.ask(
            request.getAllNodes() ? members.others() : List.of(),
            member -> peers.replicas(member, request));
    List<PartitionStatus> all = new ArrayList<>(ownReplicas(request, context));
    Broadcast.Outcomes<List<PartitionStatus>> others = asked.await();
    others.answers().values().forEach(all::addAll);
    ListPartitionsResponse.Builder reply =
        ListPartitionsResponse.newBuilder().addAllSilentNodeIds(others.failedIds());
    if (request.getAllNodes()) {
      all.addAll(untold(partitionsOf(request, context), all, reply.getSilentNodeIdsList()));
    }
    // The catalog is always told.
    all.removeIf(status -> !isAsked(request, status.getPartition().getPartitionId()));
    all.sort(
        Comparator.comparingLong((PartitionStatus s) -> s.getPartition().getPartitionId())
            .thenComparing(PartitionStatus::getNodeId));
    return reply.addAllPartitions(all).build();
  }

  private static boolean isAsked(ListPartitionsRequest request, long partitionId) {
    return request.getPartitionIdsCount() == 0
        || request.getPartitionIdsList().contains(partitionId);
  }

  /**
   * Replicas that no node told of. Without them a partition whose nodes are all silent would be
   * missing from the list, and everything would look well.
   */
  private List<PartitionStatus> untold(
      List<PartitionDescriptor> partitions,
      List<PartitionStatus> told,
      List<String> silentNodeIds) {
    Map<Long, Set<String>> toldBy = new HashMap<>();
    for (PartitionStatus status : told) {
      toldBy
          .computeIfAbsent(status.getPartition().getPartitionId(), id -> new HashSet<>())
          .add(status.getNodeId());
    }
    List<PartitionStatus> untold = new ArrayList<>();
    for (PartitionDescriptor partition : partitions) {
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

  private List<PartitionDescriptor> partitionsOf(
      ListPartitionsRequest request, CallContext context) {
    String store = request.getStore();
    List<PartitionDescriptor> partitions = new ArrayList<>();
    List<StoreDescriptor> named;
    if (store.isEmpty()) {
      partitions.add(protos.catalogPartition());
      named = catalog.list(false);
    } else {
      named = List.of(stores.require(store, context));
    }
    for (StoreDescriptor each : named) {
      each.partitions().stream()
          .filter(p -> isAsked(request, p.partitionId()))
          .forEach(p -> partitions.add(protos.partition(each.name(), p)));
    }
    return partitions;
  }

  private List<PartitionStatus> ownReplicas(ListPartitionsRequest request, CallContext context) {
    String store = request.getStore();
    ListPartitionsResponse.Builder own = ListPartitionsResponse.newBuilder();
    if (store.isEmpty()) {
      PartitionDescriptor ofCatalog = protos.catalogPartition();
      own.addPartitions(
          localReplicas
              .partition(ofCatalog.getPartitionId())
              .map(partition -> status(ofCatalog, partition))
              .orElseGet(() -> notRunning(ofCatalog)));
      catalog.list(false).forEach(each -> addPartitions(own, each, request));
    } else {
      addPartitions(own, stores.require(store, context), request);
    }
    return own.getPartitionsList();
  }

  private void addPartitions(
      ListPartitionsResponse.Builder reply, StoreDescriptor store, ListPartitionsRequest request) {
    for (var descriptor : store.partitions()) {
      if (!isAsked(request, descriptor.partitionId())
          || !descriptor.members().isPlacedOn(cluster.self())) {
        continue;
      }
      PartitionDescriptor proto = protos.partition(store.name(), descriptor);
      reply.addPartitions(
          localReplicas
              .partition(descriptor.partitionId())
              .map(partition -> status(proto, partition))
              .orElseGet(() -> notRunning(proto)));
    }
  }

  private PartitionStatus notRunning(PartitionDescriptor descriptor) {
    PartitionStatus.Builder status =
        PartitionStatus.newBuilder().setPartition(descriptor).setNodeId(cluster.self());
    return localReplicas
        .failure(descriptor.getPartitionId())
        .map(failure -> status.setRole("FAILED").setFailure(failure.message()))
        .orElseGet(() -> status.setRole("STARTING"))
        .build();
  }

  private PartitionStatus status(PartitionDescriptor descriptor, Replica partition) {
    var status = partition.status();
    boolean isCatchingUp = status.role() == Role.FOLLOWER && partition.isCatchingUp();
    PartitionStatus.Builder reply =
        PartitionStatus.newBuilder()
            .setPartition(descriptor)
            .setNodeId(cluster.self())
            .setRole(isCatchingUp ? "CATCHING_UP" : status.role().name())
            .setTerm(status.term())
            .setAppliedIndex(status.appliedIndex())
            .setFlushedIndex(status.durable().position().index())
            .setMemtableBytes(status.stats().memtableBytes())
            .setTableBytes(status.stats().tableBytes())
            .setFiles(partition.fileSizes())
            .setTableFiles(status.stats().tables())
            .setDamagedTableCount(status.damage().size())
            .setMedium(
                NodeCalls.type(localReplicas.disks().of(descriptor.getPartitionId()).medium()))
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
}
