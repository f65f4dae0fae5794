package io.tideline.server.service.messenger.backlog;

import io.tideline.lsm.ReadView;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.AwaitDeliveryRequest;
import io.tideline.proto.v1.AwaitDeliveryResponse;
import io.tideline.proto.v1.DeliveryServiceGrpc;
import io.tideline.proto.v1.DescribeBacklogRequest;
import io.tideline.proto.v1.DescribeBacklogResponse;
import io.tideline.proto.v1.PartitionBacklog;
import io.tideline.server.catalog.Router;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.courier.Courier;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.repair.RepairStatus;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The methods of DeliveryService. */
public final class BacklogCalls {
  private static final long PEER_MILLIS_MAX = 5_000;

  private final Stores stores;
  private final Router router;
  private final Members members;
  private final PeerCalls peers;
  private final Courier courier;
  private final DeliveryWaits waits;
  private final RepairStatus repairs;

  public BacklogCalls(
      Stores stores,
      Router router,
      Members members,
      PeerCalls peers,
      Courier courier,
      DeliveryWaits waits,
      RepairStatus repairs) {
    this.stores = stores;
    this.router = router;
    this.members = members;
    this.peers = peers;
    this.courier = courier;
    this.waits = waits;
    this.repairs = repairs;
  }

  public Reply await(AwaitDeliveryRequest request, CallContext context) throws Exception {
    StoreDescriptor store = stores.requireDelivery(request.getStore(), context).conversations();
    byte[] conversation =
        Identifiers.encode(
            FieldPath.of("timeline"), request.hasTimeline(), request.getTimeline(), store.schema());
    Check.range(
        FieldPath.of("sequence_id"),
        request.getSequenceId(),
        0,
        Long.MAX_VALUE - 1,
        "name an entry of the conversation, or 0 for the last");
    waits.delivered(store, conversation, request.getSequenceId(), context);
    return Reply.of(AwaitDeliveryResponse.getDefaultInstance());
  }

  /** Also answers while the inbox or membership store is missing, with that as the problem. */
  public Reply describe(DescribeBacklogRequest request, CallContext context) throws Exception {
    StoreDescriptor store = stores.requireConversations(request.getStore(), context);
    // Asked first, since a repair makes work for the courier.
    Set<Long> unrepaired = context.isForwarded() ? Set.of() : repairs.unrepaired(store, context);
    Broadcast<byte[]> asked =
        Broadcast.call(
            request.getSelfOnly() ? List.of() : members.others(),
            peers,
            DeliveryServiceGrpc.getDescribeBacklogMethod(),
            request.toBuilder().setSelfOnly(true).build(),
            Math.min(PEER_MILLIS_MAX, context.millisLeft() / 2));
    context.keepTimeToAnswer();
    Map<Long, PartitionBacklog> found = new HashMap<>();
    for (PartitionDescriptor descriptor : store.partitions()) {
      Optional<Partition> led = router.route(descriptor).filter(Partition::leads);
      if (led.isPresent()) {
        found.put(descriptor.partitionId(), describe(led.get(), context));
      }
    }
    for (DescribeBacklogResponse other :
        asked.await().parse(DescribeBacklogResponse::parseFrom).answers().values()) {
      other.getPartitionsList().forEach(it -> found.putIfAbsent(it.getPartitionId(), it));
    }
    DescribeBacklogResponse.Builder response = DescribeBacklogResponse.newBuilder();
    for (PartitionDescriptor descriptor : store.partitions()) {
      PartitionBacklog backlog = found.get(descriptor.partitionId());
      if (backlog != null) {
        response.addPartitions(backlog);
      } else if (!request.getSelfOnly()) {
        response.addPartitions(unknown(descriptor.partitionId(), "it has no leader that answers"));
      }
    }
    // The first partition stands for those of the inbox and membership stores.
    boolean hasOthers = unrepaired.stream().anyMatch(id -> store.partition(id).isEmpty());
    long first = store.partitions().getFirst().partitionId();
    for (PartitionBacklog.Builder one : response.getPartitionsBuilderList()) {
      one.setRepairing(
          unrepaired.contains(one.getPartitionId())
              || (hasOthers && one.getPartitionId() == first));
    }
    return Reply.of(response.build(), context);
  }

  private PartitionBacklog describe(Partition partition, CallContext context) throws Exception {
    try (ReadView view = PartitionReads.view(partition, context)) {
      return courier.backlog(partition.partitionId(), view).build();
    } catch (FailureException refused) {
      return unknown(partition.partitionId(), refused.failure().message());
    }
  }

  private static PartitionBacklog unknown(long partitionId, String why) {
    return PartitionBacklog.newBuilder().setPartitionId(partitionId).setProblem(why).build();
  }
}
