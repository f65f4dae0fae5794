package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;

import com.google.protobuf.UnsafeByteOperations;
import io.tideline.manager.PartitionSplit;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BeginSplit;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.SplitPartitionResponse;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.cluster.PeerAdmin;
import io.tideline.server.controller.Controller;
import io.tideline.server.identifier.PartitionKeys;
import io.tideline.server.replica.Replica;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.PartitionFailures;
import io.tideline.server.service.error.Texts;
import io.tideline.server.service.routing.StoreProtos;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Splits partitions for operators. */
public final class SplitCalls {

  private static final FieldPath SPLIT_POINT = FieldPath.of("split_point");

  private final Catalog catalog;
  private final LocalReplicas localReplicas;
  private final Controller controller;
  private final PeerAdmin peers;
  private final Stores stores;
  private final StoreProtos protos;
  private final ClusterNodes cluster;

  public SplitCalls(
      Catalog catalog,
      LocalReplicas localReplicas,
      Controller controller,
      PeerAdmin peers,
      Stores stores,
      StoreProtos protos,
      ClusterNodes cluster) {
    this.catalog = catalog;
    this.localReplicas = localReplicas;
    this.controller = controller;
    this.peers = peers;
    this.stores = stores;
    this.protos = protos;
    this.cluster = cluster;
  }

  public Reply splitPartition(SplitPartitionRequest request, CallContext context) throws Exception {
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
            .orElseThrow(() -> PartitionFailures.notFound(id).toException());
    if (store.partition(id).filter(part -> !part.isOn(cluster.self())).isPresent()) {
      // Who has a replica sees when it is flushed. Split before, it would keep writers waiting.
      return cluster.passOn(
          cluster.holders(id), id, member -> peers.splitPartition(member, request), context);
    }
    Optional<io.tideline.manager.PartitionDescriptor> former =
        store.formerPartition(id).filter(part -> part.split() != null);
    if (former.isPresent()) {
      requireSplitThere(store, former.get(), request);
      return parts(store, former.get().successors());
    }
    // The store also keeps merged partitions for a while.
    io.tideline.manager.PartitionDescriptor whole =
        store.partition(id).orElseThrow(() -> PartitionFailures.notFound(id).toException());
    Optional<PartitionSplit> planned = Optional.ofNullable(whole.split());
    if (planned.isEmpty()) {
      cluster.requireNoFailedOnlyCopy(store, id, "partition_id", "split");
      requireNoDamagedOnlyCopy(store, id);
    }
    byte[] point;
    if (request.hasSplitPoint()) {
      point = Identifiers.encode(SPLIT_POINT, true, request.getSplitPoint(), store.schema());
    } else if (planned.isPresent()) {
      // The call is repeated: the files have changed since, and would suggest another point.
      point = planned.get().splitPoints().getFirst();
    } else {
      Optional<Replica> replica = localReplicas.partition(id);
      if (replica.isEmpty()) {
        return cluster.passOn(
            cluster.holders(id), id, member -> peers.splitPartition(member, request), context);
      }
      // The middle is looked for in files.
      context.awaitRead(replica.get().flush());
      point =
          replica
              .get()
              .suggestSplitPoint(PartitionKeys.stayWhole(store.options()))
              .orElseThrow(
                  () ->
                      Check.refuse(
                          ERROR_REASON_OUT_OF_RANGE,
                          FieldPath.of("partition_id"),
                          id,
                          "a partition with enough data to find its middle",
                          "names a partition with too little data, a table's single partition key, or"
                              + " a single timeline, which is never divided; name a split point"));
    }
    requireInside(whole, request, point);
    StoreDescriptor split =
        StoreCalls.change(
            controller.splitPartition(
                BeginSplit.newBuilder()
                    .setPartitionId(id)
                    .addSplitPoints(UnsafeByteOperations.unsafeWrap(point))
                    .build()),
            request,
            context);
    // It may be forgotten already.
    return parts(
        split,
        split
            .formerPartition(id)
            .map(io.tideline.manager.PartitionDescriptor::successors)
            .orElseGet(() -> List.of(split.partitionOf(whole.start()), split.partitionOf(point))));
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

  /** Its parts would open the files anew, and could fail for what is still read from memory. */
  private void requireNoDamagedOnlyCopy(StoreDescriptor store, long id) {
    if (store.partition(id).filter(part -> part.replicas().size() == 1).isPresent()
        && localReplicas
            .partition(id)
            .filter(copy -> !copy.status().damage().isEmpty())
            .isPresent()) {
      throw Failure.of(
              ERROR_REASON_OUT_OF_RANGE,
              "partition "
                  + id
                  + " cannot be split while its only copy is damaged: its parts might not open."
                  + " 'tideline cluster health' says what to do")
          .withField("partition_id")
          .toException();
    }
  }

  private static void requireInside(
      io.tideline.manager.PartitionDescriptor whole, SplitPartitionRequest request, byte[] point) {
    if (!whole.contains(point) || Arrays.equals(whole.start(), point)) {
      long id = whole.partitionId();
      throw Check.refuse(
          ERROR_REASON_OUT_OF_RANGE,
          SPLIT_POINT,
          told(request.getSplitPoint()),
          "a timeline after the first one that partition " + id + " may have",
          "is not inside partition " + id + "; list the partitions to find the right one");
    }
  }
}
