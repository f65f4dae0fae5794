package io.tideline.server.service.admin;

import com.google.common.base.Utf8;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.cache.RemovalNotification;
import io.grpc.Status;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.CompactStoreRequest;
import io.tideline.proto.v1.CompactStoreResponse;
import io.tideline.proto.v1.NodeCompaction;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerAdmin;
import io.tideline.server.reclaim.ReclaimJob;
import io.tideline.server.reclaim.Reclaimer;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.routing.Stores;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * AdminService.CompactStore. Each node keeps its own job for a request, and the called node only
 * gathers their progress. So any node can take the next call, and one that has restarted begins
 * again.
 */
public final class CompactCalls {

  /** How long a call waits for its job to end, so that callers need no pause of their own. */
  private static final long WAIT_MILLIS = 500;

  /** Beyond so many requests, the one that nobody has asked about for longest is given up. */
  private static final int JOBS_MAX = 256;

  private record Request(long storeId, String id) {}

  private final Reclaimer reclaimer;
  private final Members members;
  private final PeerAdmin peers;
  private final Stores stores;
  private final Cache<Request, ReclaimJob> jobs =
      CacheBuilder.newBuilder()
          .concurrencyLevel(1)
          .maximumSize(JOBS_MAX)
          .removalListener(CompactCalls::giveUp)
          .build();

  public CompactCalls(Reclaimer reclaimer, Members members, PeerAdmin peers, Stores stores) {
    this.reclaimer = reclaimer;
    this.members = members;
    this.peers = peers;
    this.stores = stores;
  }

  private static void giveUp(RemovalNotification<Request, ReclaimJob> removed) {
    Objects.requireNonNull(removed.getValue()).cancel(false);
  }

  public Reply compact(CompactStoreRequest request, CallContext context)
      throws InterruptedException {
    Check.bytes(
        FieldPath.of("request_id"),
        Utf8.encodedLength(request.getRequestId()),
        Limits.REQUEST_ID_BYTES_MAX,
        "leave it empty, and repeat the one of the reply");
    StoreDescriptor store = stores.require(request.getStore(), context);
    String id =
        request.getRequestId().isEmpty() ? UUID.randomUUID().toString() : request.getRequestId();
    Map<Member, CompletableFuture<NodeCompaction>> asked = new LinkedHashMap<>();
    if (!request.getSelfOnly()) {
      // Also nodes without a replica: their log may have entries of one that has moved.
      CompactStoreRequest own = request.toBuilder().setRequestId(id).setSelfOnly(true).build();
      members.others().forEach(member -> asked.put(member, peers.compactStore(member, own)));
    }
    List<NodeCompaction> nodes = new ArrayList<>(List.of(own(store, id, context)));
    for (Map.Entry<Member, CompletableFuture<NodeCompaction>> one : asked.entrySet()) {
      try {
        nodes.add(one.getValue().get());
      } catch (ExecutionException e) {
        nodes.add(notReached(store, one.getKey(), why(Status.fromThrowable(e))));
      }
    }
    nodes.sort(Comparator.comparing(NodeCompaction::getNodeId));
    return Reply.of(CompactStoreResponse.newBuilder().setRequestId(id).addAllNodes(nodes).build());
  }

  private NodeCompaction own(StoreDescriptor store, String id, CallContext context) {
    ReclaimJob job =
        jobs.asMap()
            .computeIfAbsent(
                new Request(store.storeId(), id), _ -> reclaimer.reclaimStore(store.storeId()));
    long waitMillis = Math.min(WAIT_MILLIS, context.millisLeft() / 2);
    job.handle((_, _) -> true).completeOnTimeout(false, waitMillis, TimeUnit.MILLISECONDS).join();
    boolean hasEnded = job.isDone();
    if (hasEnded && job.isCompletedExceptionally()) {
      jobs.asMap().values().remove(job);
      return notReached(store, members.self(), "its work was ended; it may be stopping");
    }
    ReclaimJob.Progress progress = job.progress();
    return describe(store, members.self())
        .setState(hasEnded ? NodeCompaction.State.STATE_DONE : NodeCompaction.State.STATE_RUNNING)
        .setReplicas(progress.replicas())
        .setReplicasDone(progress.replicasDone())
        .setBytesFreed(progress.reclaimed().bytesFreed())
        .setBytesWritten(progress.reclaimed().bytesWritten())
        .setDetail(progress.waitsFor())
        .build();
  }

  private static String why(Status status) {
    return switch (status.getCode()) {
      case UNIMPLEMENTED -> "its version cannot compact; upgrade it";
      case UNAVAILABLE, DEADLINE_EXCEEDED -> "it does not answer";
      default -> Objects.requireNonNullElse(status.getDescription(), status.getCode().name());
    };
  }

  private static NodeCompaction notReached(StoreDescriptor store, Member member, String why) {
    NodeCompaction.Builder node = describe(store, member);
    return node.setState(NodeCompaction.State.STATE_NOT_REACHED)
        .setReplicas(node.getPartitionIdsCount())
        .setDetail(why)
        .build();
  }

  private static NodeCompaction.Builder describe(StoreDescriptor store, Member member) {
    return NodeCompaction.newBuilder()
        .setNodeId(member.nodeId())
        .addAllPartitionIds(
            store.partitions().stream()
                .filter(partition -> partition.members().isPlacedOn(member.nodeId()))
                .map(PartitionDescriptor::partitionId)
                .toList());
  }
}
