package io.tideline.server.cluster;

import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.CompactStoreRequest;
import io.tideline.proto.v1.GetHealthRequest;
import io.tideline.proto.v1.GetHealthResponse;
import io.tideline.proto.v1.GetTrafficRequest;
import io.tideline.proto.v1.GetUsageRequest;
import io.tideline.proto.v1.GetUsageResponse;
import io.tideline.proto.v1.HotTimeline;
import io.tideline.proto.v1.ListHotTimelinesRequest;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.proto.v1.ListPartitionsRequest;
import io.tideline.proto.v1.MergePartitionsRequest;
import io.tideline.proto.v1.MergePartitionsResponse;
import io.tideline.proto.v1.NodeCompaction;
import io.tideline.proto.v1.NodeDescriptor;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.PlanClusterRequest;
import io.tideline.proto.v1.PlanClusterResponse;
import io.tideline.proto.v1.RemoveNodeRequest;
import io.tideline.proto.v1.RemoveNodeResponse;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.SplitPartitionResponse;
import io.tideline.proto.v1.TrafficStep;
import io.tideline.proto.v1.TransferLeaderRequest;
import io.tideline.proto.v1.TransferLeaderResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Asks other nodes what only they know, by the calls an operator would make.
 *
 * <p>Threading: safe for many threads. Futures fail with what gRPC says.
 */
public final class PeerAdmin {

  /** A node that is well answers within milliseconds; an operator waits for one that is not. */
  private static final long ALIVE_MILLIS = 1_000;

  private static final long LIST_MILLIS = 2_000;

  /** The asked node may have to gather samples for a second. */
  private static final long HOT_MILLIS = 3_000;

  /** The asked node waits for its peers for as long as {@link #LIST_MILLIS}. */
  private static final long LIST_ALL_MILLIS = 5_000;

  /** The asked node waits for half a second, and its disks are busy. */
  private static final long COMPACT_MILLIS = 4_000;

  /** An election timeout and what follows it. */
  private static final long TRANSFER_MILLIS = 15_000;

  /** As long as a node goes on by itself. */
  private static final long SPLIT_MILLIS = 60_000;

  /** As long as a node waits for the end of it. */
  private static final long REMOVE_MILLIS = 25_000;

  private final PeerChannels channels;

  PeerAdmin(PeerChannels channels) {
    this.channels = channels;
  }

  /** A node as it describes itself. */
  public CompletableFuture<NodeDescriptor> describe(Member member) {
    return Answers.of(
        stub(member, ALIVE_MILLIS)
            .listNodes(ListNodesRequest.newBuilder().setSelfOnly(true).build()),
        reply -> reply.getNodes(0));
  }

  /** What a node reports of itself and its replicas, without a verdict. */
  public CompletableFuture<GetHealthResponse> health(Member member) {
    return Answers.of(
        stub(member, LIST_MILLIS)
            .getHealth(GetHealthRequest.newBuilder().setSelfOnly(true).build()),
        reply -> reply);
  }

  /** The calls that a node has counted. */
  public CompletableFuture<List<TrafficStep>> traffic(Member member) {
    return Answers.of(
        stub(member, LIST_MILLIS)
            .getTraffic(GetTrafficRequest.newBuilder().setSelfOnly(true).build()),
        reply -> reply.getStepsList());
  }

  /** A node's own replicas. */
  public CompletableFuture<List<PartitionStatus>> replicas(Member member, String store) {
    return replicas(member, ListPartitionsRequest.newBuilder().setStore(store).build());
  }

  /** Those of them that a request asks for. */
  public CompletableFuture<List<PartitionStatus>> replicas(
      Member member, ListPartitionsRequest request) {
    return Answers.of(
        stub(member, LIST_MILLIS).listPartitions(request.toBuilder().clearAllNodes().build()),
        reply -> new ArrayList<>(reply.getPartitionsList()));
  }

  /** The sums over a node's own replicas. */
  public CompletableFuture<GetUsageResponse> usage(Member member, String store) {
    GetUsageRequest own = GetUsageRequest.newBuilder().setStore(store).setSelfOnly(true).build();
    return Answers.of(stub(member, LIST_MILLIS).getUsage(own), reply -> reply);
  }

  /** All replicas of all partitions, the catalog's included, each as its own node tells. */
  public CompletableFuture<List<PartitionStatus>> allReplicas(Member member) {
    return Answers.of(
        stub(member, LIST_ALL_MILLIS)
            .listPartitions(ListPartitionsRequest.newBuilder().setAllNodes(true).build()),
        reply -> new ArrayList<>(reply.getPartitionsList()));
  }

  /** The busiest timelines of the partitions that a node leads. */
  public CompletableFuture<List<HotTimeline>> hotTimelines(
      Member member, long partitionId, int limit) {
    return Answers.of(
        stub(member, HOT_MILLIS)
            .listHotTimelines(
                ListHotTimelinesRequest.newBuilder()
                    .setPartitionId(partitionId)
                    .setLimit(limit)
                    .build()),
        reply -> new ArrayList<>(reply.getTimelinesList()));
  }

  /** Has a node compact its own files, and tell how far it has come. */
  public CompletableFuture<NodeCompaction> compactStore(Member member, CompactStoreRequest own) {
    return Answers.of(stub(member, COMPACT_MILLIS).compactStore(own), reply -> reply.getNodes(0));
  }

  /** Passes a transfer of leadership on. */
  public CompletableFuture<TransferLeaderResponse> transferLeader(
      Member leader, TransferLeaderRequest request) {
    return Answers.of(stub(leader, TRANSFER_MILLIS).transferLeader(request), reply -> reply);
  }

  /** Passes the split of a partition on. */
  public CompletableFuture<SplitPartitionResponse> splitPartition(
      Member member, SplitPartitionRequest request) {
    return Answers.of(stub(member, SPLIT_MILLIS).splitPartition(request), reply -> reply);
  }

  /** Passes the merge of two partitions on. */
  public CompletableFuture<MergePartitionsResponse> mergePartitions(
      Member member, MergePartitionsRequest request) {
    return Answers.of(stub(member, SPLIT_MILLIS).mergePartitions(request), reply -> reply);
  }

  /** What the leader of the catalog says. */
  public CompletableFuture<PlanClusterResponse> plan(Member leader) {
    return Answers.of(
        stub(leader, LIST_ALL_MILLIS)
            .planCluster(PlanClusterRequest.newBuilder().setSelfOnly(true).build()),
        reply -> reply);
  }

  /** The moves between a node's own disks. */
  public CompletableFuture<PlanClusterResponse> diskMoves(Member member) {
    PlanClusterRequest request =
        PlanClusterRequest.newBuilder().setSelfOnly(true).setOwnDisksOnly(true).build();
    return Answers.of(stub(member, LIST_MILLIS).planCluster(request), reply -> reply);
  }

  /** Passes the removal of a node on. */
  public CompletableFuture<RemoveNodeResponse> removeNode(
      Member member, RemoveNodeRequest request) {
    return Answers.of(stub(member, REMOVE_MILLIS).removeNode(request), reply -> reply);
  }

  private AdminServiceGrpc.AdminServiceFutureStub stub(Member member, long millis) {
    return AdminServiceGrpc.newFutureStub(channels.to(member))
        .withDeadlineAfter(millis, TimeUnit.MILLISECONDS);
  }
}
