package io.tideline.server.service.admin;

import com.google.common.base.Utf8;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.cache.RemovalNotification;
import io.tideline.lsm.Reclaimed;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.CompactStoreRequest;
import io.tideline.proto.v1.CompactStoreResponse;
import io.tideline.proto.v1.JobKind;
import io.tideline.proto.v1.JobState;
import io.tideline.proto.v1.NodeCompaction;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerAdmin;
import io.tideline.server.job.Job;
import io.tideline.server.job.Jobs;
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
import java.util.List;
import java.util.Objects;
import java.util.UUID;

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

  private record Compaction(Job<Reclaimed> job, ReclaimJob work) {}

  private final Jobs jobs;
  private final Reclaimer reclaimer;
  private final Members members;
  private final PeerAdmin peers;
  private final Stores stores;
  private final Cache<Request, Compaction> compactions =
      CacheBuilder.newBuilder()
          .concurrencyLevel(1)
          .maximumSize(JOBS_MAX)
          .removalListener(CompactCalls::giveUp)
          .build();

  public CompactCalls(
      Jobs jobs, Reclaimer reclaimer, Members members, PeerAdmin peers, Stores stores) {
    this.jobs = jobs;
    this.reclaimer = reclaimer;
    this.members = members;
    this.peers = peers;
    this.stores = stores;
  }

  private static void giveUp(RemovalNotification<Request, Compaction> removed) {
    Objects.requireNonNull(removed.getValue()).job().cancel();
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
    CompactStoreRequest own = request.toBuilder().setRequestId(id).setSelfOnly(true).build();
    // Also nodes without a replica: their log may have entries of one that has moved.
    Broadcast<NodeCompaction> asked =
        Broadcast.ask(
            request.getSelfOnly() ? List.of() : members.others(),
            member -> peers.compactStore(member, own));
    List<NodeCompaction> nodes = new ArrayList<>(List.of(own(store, id, context)));
    Broadcast.Outcomes<NodeCompaction> others = asked.await();
    nodes.addAll(others.answers().values());
    others.failures().forEach(failed -> nodes.add(notReached(store, failed.node(), failed.why())));
    nodes.sort(Comparator.comparing(NodeCompaction::getNodeId));
    return Reply.of(CompactStoreResponse.newBuilder().setRequestId(id).addAllNodes(nodes).build());
  }

  private NodeCompaction own(StoreDescriptor store, String id, CallContext context)
      throws InterruptedException {
    Compaction compaction =
        compactions.asMap().computeIfAbsent(new Request(store.storeId(), id), _ -> start(store));
    Job<Reclaimed> job = compaction.job();
    boolean hasEnded = job.awaitEnd(Math.min(WAIT_MILLIS, context.millisLeft() / 2));
    if (job.state() == JobState.JOB_STATE_CANCELLED) {
      // It stays in the cache, or the caller's next poll would start it again.
      return notReached(store, members.self(), "job " + job.id() + " was cancelled");
    }
    if (job.state() == JobState.JOB_STATE_FAILED) {
      compactions.asMap().values().remove(compaction);
      return notReached(store, members.self(), "its work was ended; it may be stopping");
    }
    ReclaimJob.Progress progress = compaction.work().progress();
    return describe(store, members.self())
        .setState(hasEnded ? NodeCompaction.State.STATE_DONE : NodeCompaction.State.STATE_RUNNING)
        .setReplicas(progress.replicas())
        .setReplicasDone(progress.replicasDone())
        .setBytesFreed(progress.reclaimed().bytesFreed())
        .setBytesWritten(progress.reclaimed().bytesWritten())
        .setDetail(progress.waitsFor())
        .build();
  }

  private Compaction start(StoreDescriptor store) {
    ReclaimJob work = reclaimer.reclaimStore(store.storeId());
    Job<Reclaimed> job =
        jobs.start(
            JobKind.JOB_KIND_COMPACTION,
            "store " + store.name(),
            own -> {
              own.reportFrom(() -> ofJob(work.progress()));
              return work.get();
            });
    var _ = job.outcome().thenRun(() -> work.cancel(false));
    return new Compaction(job, work);
  }

  private static Job.Progress ofJob(ReclaimJob.Progress now) {
    String done = "%d of %d replicas compacted".formatted(now.replicasDone(), now.replicas());
    return Job.Progress.of(
        now.waitsFor().isEmpty() ? done : done + "; " + now.waitsFor(),
        now.replicasDone(),
        now.replicas());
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
