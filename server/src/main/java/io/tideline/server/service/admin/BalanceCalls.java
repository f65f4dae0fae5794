package io.tideline.server.service.admin;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.Home;
import io.tideline.manager.ReplicaMove;
import io.tideline.manager.balance.Plan;
import io.tideline.proto.v1.PlanClusterRequest;
import io.tideline.proto.v1.PlanClusterResponse;
import io.tideline.proto.v1.PlannedMove;
import io.tideline.proto.v1.PlannedMove.State;
import io.tideline.proto.v1.SetBalanceRequest;
import io.tideline.proto.v1.SetBalanceResponse;
import io.tideline.proto.v1.SetHomeRequest;
import io.tideline.proto.v1.SetHomeResponse;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerAdmin;
import io.tideline.server.controller.Controller;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.routing.Stores;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Switches balancing on and off for operators, and tells what it plans. */
public final class BalanceCalls {

  private static final Plan NOTHING = new Plan(List.of(), List.of(), List.of(), Map.of());

  /** More than node.zone allows; it bounds a change of the catalog. */
  private static final int ZONE_LENGTH_MAX = 256;

  private final Catalog catalog;
  private final Controller controller;
  private final Members members;
  private final PeerAdmin peers;
  private final Stores stores;
  private final ClusterNodes cluster;
  private final DiskMoveListing diskMoves;

  public BalanceCalls(
      Catalog catalog,
      Controller controller,
      Members members,
      PeerAdmin peers,
      Stores stores,
      ClusterNodes cluster,
      DiskMoveListing diskMoves) {
    this.catalog = catalog;
    this.controller = controller;
    this.members = members;
    this.peers = peers;
    this.stores = stores;
    this.cluster = cluster;
    this.diskMoves = diskMoves;
  }

  public Reply setBalance(SetBalanceRequest request, CallContext context) throws Exception {
    long millis = request.getOffForMs();
    Check.range(
        FieldPath.of("off_for_ms"),
        millis,
        0,
        request.getEnabled() ? 0 : Limits.BALANCE_PAUSE_MILLIS_MAX,
        "give a time only to switch balance off, and none to leave it off");
    var unused =
        StoreCalls.outcome(
            millis > 0 ? controller.pauseBalance(millis) : controller.balance(request.getEnabled()),
            request,
            context);
    return Reply.of(SetBalanceResponse.getDefaultInstance());
  }

  public Reply setHome(SetHomeRequest request, CallContext context) throws Exception {
    FieldPath zones = FieldPath.of("zones");
    Check.range(
        zones, request.getZonesCount(), 0, Home.ZONES_MAX, "list only the zones that may lead");
    for (String zone : request.getZonesList()) {
      Check.range(zones, zone.length(), 1, ZONE_LENGTH_MAX, "that is the length of a zone's name");
    }
    var _ = StoreCalls.outcome(controller.home(request.getZonesList()), request, context);
    return Reply.of(SetHomeResponse.getDefaultInstance());
  }

  public Reply plan(PlanClusterRequest request, CallContext context) throws Exception {
    stores.awaitCurrent();
    if (request.getOwnDisksOnly()) {
      return Reply.of(PlanClusterResponse.newBuilder().addAllMoves(diskMoves.ofThisNode()).build());
    }
    if (request.getSelfOnly()) {
      return Reply.of(ownPlan(catalog.image()));
    }
    Optional<Member> leader = cluster.catalogLeader();
    PlanClusterResponse plan =
        leader.isPresent() && !leader.get().equals(members.self())
            ? ClusterNodes.await(leader.get(), 0, peers.plan(leader.get()), context)
            : ownPlan(catalog.image());
    List<PlannedMove> moves = new ArrayList<>(plan.getMovesList());
    moves.addAll(diskMoves.ofAllNodes());
    moves.sort(Comparator.comparing(move -> move.getState() != State.STATE_MOVING));
    return Reply.of(plan.toBuilder().clearMoves().addAllMoves(moves).build());
  }

  PlanClusterResponse ownPlan(CatalogImage image) {
    // Nothing is decided where there is one node.
    Plan plan = members.isAlone() ? NOTHING : controller.plan();
    PlanClusterResponse.Builder reply =
        PlanClusterResponse.newBuilder()
            .setBalance(image.isBalanced())
            .setBalanceOffUntilMs(image.nodes().getBalanceOffUntilMs())
            .addAllNotes(plan.notes());
    for (var partition : image.changing()) {
      ReplicaMove move = partition.members().move();
      if (move != null) {
        reply.addMoves(
            planned(State.STATE_MOVING, partition.partitionId(), move.from(), move.to())
                .setReason(
                    plan.reasons().getOrDefault(partition.partitionId(), reason(image, move))));
      }
    }
    for (Plan.Waiting waiting : plan.waiting()) {
      reply.addMoves(
          planned(
                  waiting.isBlocked() ? State.STATE_BLOCKED : State.STATE_NEXT,
                  waiting.partitionId(),
                  waiting.from(),
                  "")
              .setReason(waiting.reason()));
    }
    return reply.build();
  }

  /** Of a move that somebody asked for, or that was decided before this node led the catalog. */
  private static String reason(CatalogImage image, ReplicaMove move) {
    if (image.drained().contains(move.from())) {
      return move.from() + " is drained";
    }
    return move.from().isEmpty() || move.to().isEmpty()
        ? "its store asks for another number of copies"
        : "was asked for";
  }

  private static PlannedMove.Builder planned(State state, long id, String from, String to) {
    return PlannedMove.newBuilder()
        .setState(state)
        .setPartitionId(id)
        .setFromNodeId(from)
        .setToNodeId(to);
  }
}
