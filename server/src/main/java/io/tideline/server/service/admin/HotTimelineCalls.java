package io.tideline.server.service.admin;

import io.tideline.proto.v1.HotTimeline;
import io.tideline.proto.v1.ListHotTimelinesRequest;
import io.tideline.proto.v1.ListHotTimelinesResponse;
import io.tideline.proto.v1.Need;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerAdmin;
import io.tideline.server.replica.PartitionLoad;
import io.tideline.server.replica.PartitionStatus;
import io.tideline.server.replica.Replica;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.PartitionFailures;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** AdminService.ListHotTimelines. */
public final class HotTimelineCalls {

  private static final int LIMIT_MAX = 100;
  private static final int LIMIT_DEFAULT = 10;

  /**
   * Samples keep identifiers in memory, of which each may have kilobytes. A timeline that a node
   * has much to do for is in one of so many partitions.
   */
  private static final int PARTITIONS_MAX = 64;

  /** So long samples are gathered where none were kept: about a hundred of a busy partition. */
  private static final long GATHER_MILLIS = 1_000;

  private final Catalog catalog;
  private final LocalReplicas localReplicas;
  private final Members members;
  private final PeerAdmin peers;
  private final Stores stores;

  public HotTimelineCalls(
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

  public Reply list(ListHotTimelinesRequest request, CallContext context)
      throws InterruptedException {
    long id = request.getPartitionId();
    Check.range(FieldPath.of("partition_id"), id, 0, Long.MAX_VALUE, "0 stands for all");
    Check.range(FieldPath.of("limit"), request.getLimit(), 0, LIMIT_MAX, "0 stands for 10");
    if (id != 0 && catalog.storeOf(id).isEmpty()) {
      // Another node may have made it a moment ago, by a split.
      stores.awaitCurrent();
      if (catalog.storeOf(id).isEmpty()) {
        throw PartitionFailures.notFound(id).toException();
      }
    }
    int limit = request.getLimit() == 0 ? LIMIT_DEFAULT : request.getLimit();
    Broadcast<List<HotTimeline>> asked =
        Broadcast.ask(
            request.getAllNodes() ? members.others() : List.of(),
            member -> peers.hotTimelines(member, id, limit));
    List<HotTimeline> all = new ArrayList<>(own(id, limit));
    Broadcast.Outcomes<List<HotTimeline>> others = asked.await();
    others.answers().values().forEach(all::addAll);
    ListHotTimelinesResponse.Builder reply =
        ListHotTimelinesResponse.newBuilder().addAllSilentNodeIds(others.failedIds());
    // Identifiers are personal data.
    all.removeIf(timeline -> !context.permit().allows(Need.NEED_READ, timeline.getStore()));
    all.sort(Comparator.comparingLong(HotTimeline::getLoad).reversed());
    return Reply.of(reply.addAllTimelines(all.subList(0, Math.min(limit, all.size()))).build());
  }

  private List<HotTimeline> own(long partitionId, int limit) throws InterruptedException {
    List<Replica> busiest =
        localReplicas.partitions().stream()
            .filter(replica -> isShown(replica, partitionId))
            .sorted(Comparator.comparingLong(HotTimelineCalls::load).reversed())
            .limit(PARTITIONS_MAX)
            .toList();
    boolean isKnown = true;
    for (Replica replica : busiest) {
      isKnown &= replica.load().show();
    }
    if (!isKnown) {
      TimeUnit.MILLISECONDS.sleep(GATHER_MILLIS);
    }
    return busiest.stream().flatMap(replica -> hottest(replica, limit).stream()).toList();
  }

  /** Whether this node leads a partition that has something to do, and that was asked for. */
  private boolean isShown(Replica replica, long partitionId) {
    return replica.partitionId() != 0
        && (partitionId == 0 || partitionId == replica.partitionId())
        && load(replica) > 0
        && replica.status().role() == PartitionStatus.Role.LEADER;
  }

  private static long load(Replica replica) {
    PartitionLoad load = replica.load();
    return load.writesPerSecond() + load.readsPerSecond();
  }

  private List<HotTimeline> hottest(Replica replica, int limit) {
    long id = replica.partitionId();
    String store = catalog.storeOf(id).map(known -> known.name()).orElse("");
    return replica.load().hottest(limit).stream()
        .map(
            timeline ->
                HotTimeline.newBuilder()
                    .setStore(store)
                    .setTimeline(Identifiers.decode(timeline.timeline()))
                    .setWritesPerSecond(timeline.writes())
                    .setReadsPerSecond(timeline.reads())
                    .setPartitionId(id)
                    .setNodeId(members.self().nodeId())
                    .setLoad(timeline.load())
                    .setShare(timeline.share())
                    .setRefusedPerSecond(timeline.refused())
                    .build())
        .toList();
  }
}
