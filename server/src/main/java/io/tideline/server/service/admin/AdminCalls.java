package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.FlushPartitionsResponse;
import io.tideline.proto.v1.GetNodeStatusRequest;
import io.tideline.proto.v1.GetNodeStatusResponse;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.replica.Replica;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.NodeInfo;
import io.tideline.server.service.routing.Stores;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** The methods of AdminService that are about one node or replica. */
public final class AdminCalls {

  private final Catalog catalog;
  private final Forwarding forwarding;
  private final LocalReplicas localReplicas;
  private final Supplier<NodeInfo> node;
  private final int messageBytesMax;
  private final LongSupplier logBytes;
  private final LongSupplier replayedEntries;

  public AdminCalls(
      Catalog catalog,
      Forwarding forwarding,
      LocalReplicas localReplicas,
      Supplier<NodeInfo> node,
      int messageBytesMax,
      LongSupplier logBytes,
      LongSupplier replayedEntries) {
    this.catalog = catalog;
    this.forwarding = forwarding;
    this.localReplicas = localReplicas;
    this.node = node;
    this.messageBytesMax = messageBytesMax;
    this.logBytes = logBytes;
    this.replayedEntries = replayedEntries;
  }

  public Reply nodeStatus(GetNodeStatusRequest request, CallContext context) {
    NodeInfo info = node.get();
    List<Replica> partitions = localReplicas.partitions();
    long tableBytes = 0;
    int damagedTables = 0;
    for (Replica partition : partitions) {
      var status = partition.status();
      tableBytes += status.stats().tableBytes();
      damagedTables += status.damage().size();
    }
    return Reply.of(
        GetNodeStatusResponse.newBuilder()
            .setNodeId(info.address().nodeId())
            .setClusterId(info.clusterId())
            .setVersion(info.version())
            .setStartTimeMs(info.startTimeMillis())
            .setStartupMs(info.startupMillis())
            .setHeapLimitBytes(info.heapLimitBytes())
            .setMemtableBudgetBytes(info.memtableBudgetBytes())
            .setBlockCacheBudgetBytes(info.blockCacheBudgetBytes())
            .setOtherOffHeapBudgetBytes(info.otherOffHeapBudgetBytes())
            .setPartitionCount(partitions.size() + localReplicas.failures().size())
            .setFailedPartitionCount(failedPartitions(partitions))
            .setTableBytes(tableBytes)
            .setLogBytes(logBytes.getAsLong())
            .setReplayedEntries(replayedEntries.getAsLong())
            .setDamagedTableCount(damagedTables)
            .setMessageBytesMax(messageBytesMax)
            .build());
  }

  private int failedPartitions(List<Replica> running) {
    long failed =
        running.stream()
            .filter(
                partition ->
                    partition.status().role()
                        == io.tideline.server.replica.PartitionStatus.Role.FAILED)
            .count();
    return Math.toIntExact(failed) + localReplicas.failures().size();
  }

  public Reply flush(FlushPartitionsRequest request, CallContext context) throws Exception {
    long id = request.getPartitionId();
    Check.range(
        FieldPath.of("partition_id"), id, 0, Long.MAX_VALUE, "0 stands for all of this node");
    Optional<PartitionDescriptor> placed = catalog.image().partition(id);
    if (placed.isPresent() && forwarding.isElsewhere(placed.get(), context)) {
      return forwarding.write(
          placed.get(), AdminServiceGrpc.getFlushPartitionsMethod(), request, context);
    }
    List<Replica> partitions =
        id == 0
            ? localReplicas.partitions()
            : List.of(localReplicas.partition(id).orElseThrow(() -> notHere(id).toException()));
    List<CompletableFuture<?>> flushes = new ArrayList<>();
    for (Replica partition : partitions) {
      // Who asks for it wants a short log, too.
      flushes.add(partition.flushAndCutLog());
    }
    for (CompletableFuture<?> flush : flushes) {
      context.awaitRead(flush);
    }
    return Reply.of(
        FlushPartitionsResponse.newBuilder().setFlushedPartitions(partitions.size()).build());
  }

  private Failure notHere(long partitionId) {
    return localReplicas
        .failure(partitionId)
        .map(Stores::failed)
        .orElseGet(() -> notFound(partitionId));
  }

  private static Failure notFound(long partitionId) {
    return Failure.of(
            ERROR_REASON_PARTITION_NOT_FOUND,
            "there is no partition "
                + partitionId
                + " on this node; list the partitions to find its id")
        .withField("partition_id")
        .withValue(Long.toString(partitionId));
  }
}
