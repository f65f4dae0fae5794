package io.tideline.server.service.messenger.backlog;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.NodeDeliveryServiceGrpc;
import io.tideline.proto.internal.v1.PollDeliveryRequest;
import io.tideline.proto.internal.v1.PollDeliveryResponse;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.Router;
import io.tideline.server.clock.Backoff;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.clock.Timeout;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.courier.Courier;
import io.tideline.server.courier.Progress;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Stores;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Waits for delivery, on any node. Only the leader's courier knows its progress before that is
 * settled, so a wait is a series of long polls of whoever leads.
 *
 * <p>Threading: safe for many threads, which it blocks.
 */
public final class DeliveryWaits {
  /** Short, so that a wait soon leaves a leader that is cut off. */
  private static final long POLL_MILLIS = 1_000;

  private static final long PEER_MILLIS = 3 * POLL_MILLIS;
  private static final long PAUSE_MILLIS_MIN = 5;
  private static final long PAUSE_MILLIS_MAX = 200;
  private static final long ALL = Long.MAX_VALUE;

  private final Catalog catalog;
  private final Router router;
  private final Members members;
  private final PeerCalls peers;
  private final Courier courier;
  private final Scheduler scheduler;

  public DeliveryWaits(
      Catalog catalog,
      Router router,
      Members members,
      PeerCalls peers,
      Courier courier,
      Scheduler scheduler) {
    this.catalog = catalog;
    this.router = router;
    this.members = members;
    this.peers = peers;
    this.courier = courier;
    this.scheduler = scheduler;
  }

  /**
   * Returns when the entries through an id have reached the inboxes, with all earlier trims and
   * changes of members.
   *
   * @param sequenceId 0 for the last one
   * @throws FailureException DEADLINE_EXCEEDED after {@link CallContext#millisLeft}
   */
  public void delivered(
      StoreDescriptor store, byte[] conversation, long sequenceId, CallContext context)
      throws Exception {
    await(
        store,
        conversation,
        new Progress(sequenceId == 0 ? ALL : sequenceId, ALL, ALL, ALL, ALL),
        false,
        context);
  }

  /** Returns when the membership records through a version are written. Waits for no inbox. */
  public void published(
      StoreDescriptor store, byte[] conversation, long membersVersion, CallContext context)
      throws Exception {
    await(store, conversation, new Progress(0, 0, membersVersion, 0, 0), true, context);
  }

  private void await(
      StoreDescriptor store,
      byte[] conversation,
      Progress wanted,
      boolean isForMembers,
      CallContext context)
      throws Exception {
    context.giveUpRightOfWay();
    PollDeliveryRequest.Builder request =
        PollDeliveryRequest.newBuilder()
            .setStoreId(store.storeId())
            .setConversation(ByteString.copyFrom(conversation))
            .setWanted(wanted.toSettlement())
            .setMembersOnly(isForMembers);
    Timeout timeout = scheduler.after(context.millisLeft(), TimeUnit.MILLISECONDS);
    Backoff backoff = Backoff.exponential(scheduler, PAUSE_MILLIS_MIN, PAUSE_MILLIS_MAX);
    String problem = "its partition has no leader that answers";
    do {
      PartitionDescriptor partition =
          partitionOf(request.build())
              .orElseThrow(() -> Stores.notFound(store.name()).toException());
      PollDeliveryResponse answer = pollLeader(partition, request.build(), context);
      if (answer.hasWanted()) {
        if (wanted.delivered() != ALL) {
          Check.range(
              FieldPath.of("sequence_id"),
              wanted.delivered(),
              0,
              answer.getWanted().getDeliveredThrough(),
              "name an entry of the conversation, or 0 for the last");
        }
        if (answer.getDone()) {
          return;
        }
        request.setWanted(answer.getWanted()); // What comes later does not prolong the wait.
      }
      if (answer.hasWanted() || !answer.getProblem().isEmpty()) {
        problem = answer.getProblem();
      }
      backoff.pause();
    } while (!timeout.isExpired() && !context.isOver());
    throw Failure.of(
            ERROR_REASON_DEADLINE_EXCEEDED,
            (isForMembers
                    ? "the members are changed, but their records are not written yet"
                    : "delivery is not complete yet")
                + (problem.isEmpty() ? "" : " (" + problem + ")")
                + "; the cluster goes on with it")
        .withStore(store.name())
        .toException();
  }

  private Optional<PartitionDescriptor> partitionOf(PollDeliveryRequest request) {
    return catalog
        .find(request.getStoreId())
        .filter(StoreDescriptor::isKept)
        .map(store -> store.partitionOf(request.getConversation().toByteArray()));
  }

  /** Asks this node, then the leader that it knows, then the other holders. */
  private PollDeliveryResponse pollLeader(
      PartitionDescriptor partition, PollDeliveryRequest request, CallContext context)
      throws Exception {
    PollDeliveryResponse answer = pollHere(request, context);
    if (answer.hasWanted()) {
      return answer;
    }
    Set<Member> holders = new LinkedHashSet<>();
    router
        .route(partition)
        .flatMap(Partition::route)
        .flatMap(route -> members.byId(route.leaderId()))
        .ifPresent(holders::add);
    holders.addAll(members.of(partition.replicas()));
    holders.remove(members.self());
    for (Member holder : holders) {
      long millis = Math.clamp(context.millisLeft(), 1, PEER_MILLIS);
      answer =
          Broadcast.call(
                  List.of(holder),
                  peers,
                  NodeDeliveryServiceGrpc.getPollDeliveryMethod(),
                  request,
                  millis)
              .await()
              .parse(PollDeliveryResponse::parseFrom)
              .answers()
              .getOrDefault(holder.nodeId(), answer);
      if (answer.hasWanted()) {
        break;
      }
    }
    return answer;
  }

  /** NodeDeliveryService.PollDelivery. */
  public Reply poll(PollDeliveryRequest request, CallContext context) throws Exception {
    context.giveUpRightOfWay();
    return Reply.of(pollHere(request, context));
  }

  private PollDeliveryResponse pollHere(PollDeliveryRequest request, CallContext context)
      throws Exception {
    Partition partition =
        partitionOf(request).flatMap(router::route).filter(Partition::leads).orElse(null);
    if (partition == null) {
      return PollDeliveryResponse.getDefaultInstance();
    }
    Progress wanted;
    try (ReadView view = PartitionReads.view(partition, context)) {
      wanted =
          Progress.of(request.getWanted())
              .min(Courier.goal(view, request.getConversation().toByteArray()));
    } catch (FailureException refused) {
      // To pass it on would tell a caller who has changed members that nothing was done.
      return PollDeliveryResponse.newBuilder().setProblem(refused.failure().message()).build();
    }
    CompletableFuture<Boolean> done =
        courier.await(
            partition.partitionId(), request.getConversation(), wanted, request.getMembersOnly());
    CountDownLatch answered = new CountDownLatch(1);
    var _ = done.thenRun(answered::countDown);
    try {
      scheduler.await(answered, Math.min(POLL_MILLIS, context.millisLeft()));
    } finally {
      done.complete(false);
    }
    return PollDeliveryResponse.newBuilder()
        .setDone(done.join())
        .setWanted(wanted.toSettlement())
        .setProblem(courier.problem(partition.partitionId()))
        .build();
  }
}
