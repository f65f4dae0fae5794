package io.tideline.server.service.search;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.OwnIndexesRequest;
import io.tideline.proto.internal.v1.PartitionSearchServiceGrpc;
import io.tideline.proto.v1.DescribeIndexesRequest;
import io.tideline.proto.v1.DescribeIndexesResponse;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.IndexReplica;
import io.tideline.proto.v1.IndexState;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.search.index.Fields;
import io.tideline.server.search.index.PartitionIndexes;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.StoreValidator;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** SearchService.DescribeIndexes: asks each node that has a replica of the store. */
public final class IndexDescriptions {

  /** A node answers from its memory; one that takes longer hangs. */
  private static final long ANSWER_MILLIS = 2_000;

  private record Place(long partitionId, String nodeId, IndexKind kind) {}

  private final Members members;
  private final Stores stores;
  private final PartitionSearches here;
  private final PeerCalls peers;

  public IndexDescriptions(
      Members members, Stores stores, PartitionSearches here, PeerCalls peers) {
    this.members = members;
    this.stores = stores;
    this.here = here;
    this.peers = peers;
  }

  public Reply describe(DescribeIndexesRequest request, CallContext context) throws Exception {
    StoreValidator.validateName(FieldPath.of("store"), request.getStore());
    StoreDescriptor store = stores.requireCurrent(request.getStore(), context);
    return Reply.of(
        DescribeIndexesResponse.newBuilder().addAllReplicas(replicasOf(store, context)).build(),
        context);
  }

  /** Each index of each replica, as its node tells. */
  public List<IndexReplica> replicasOf(StoreDescriptor store, CallContext context)
      throws Exception {
    List<Place> places = new ArrayList<>();
    for (PartitionDescriptor partition : store.partitions()) {
      for (IndexKind kind : PartitionIndexes.KINDS) {
        if (Fields.schema(store.options(), kind).isPresent()) {
          partition
              .replicas()
              .forEach(node -> places.add(new Place(partition.partitionId(), node, kind)));
        }
      }
    }
    Map<String, String> silent = new HashMap<>();
    Map<Place, IndexReplica> told = ask(store, places, silent, context);
    return places.stream()
        .map(
            place ->
                Objects.requireNonNullElseGet(told.get(place), () -> unreachable(place, silent)))
        .toList();
  }

  /**
   * @param silent gets why nodes do not answer, by their id
   */
  private Map<Place, IndexReplica> ask(
      StoreDescriptor store, List<Place> places, Map<String, String> silent, CallContext context)
      throws Exception {
    OwnIndexesRequest request =
        OwnIndexesRequest.newBuilder()
            .setStore(store.name())
            .setOptionsRevision(store.optionsRevision())
            .build();
    long millis = Math.clamp(context.millisLeft() / 2, 1, ANSWER_MILLIS);
    List<Member> holders =
        members.of(places.stream().map(Place::nodeId).distinct().toList()).stream()
            .filter(node -> !node.equals(members.self()))
            .toList();
    Broadcast<byte[]> asked =
        Broadcast.call(
            holders,
            peers,
            PartitionSearchServiceGrpc.getDescribeOwnIndexesMethod(),
            request,
            millis);
    List<IndexReplica> replicas = new ArrayList<>(here.describe(store).getReplicasList());
    Broadcast.Outcomes<DescribeIndexesResponse> others =
        context.awaitRead(asked.whenDone()).parse(DescribeIndexesResponse::parseFrom);
    others.answers().values().forEach(answer -> replicas.addAll(answer.getReplicasList()));
    for (Broadcast.Failed<?> failed : others.failures()) {
      silent.put(
          failed.node().nodeId(), String.valueOf(failed.status().asException().getMessage()));
    }
    Map<Place, IndexReplica> told = new HashMap<>();
    replicas.forEach(
        one -> told.put(new Place(one.getPartitionId(), one.getNodeId(), one.getKind()), one));
    return told;
  }

  private static IndexReplica unreachable(Place place, Map<String, String> silent) {
    String why = silent.getOrDefault(place.nodeId(), "the partition does not run there");
    return IndexReplica.newBuilder()
        .setPartitionId(place.partitionId())
        .setNodeId(place.nodeId())
        .setKind(place.kind())
        .setState(IndexState.INDEX_STATE_UNREACHABLE)
        .setDetail(Texts.shorten(why, Limits.ERROR_VALUE_CHARS_MAX))
        .build();
  }
}
