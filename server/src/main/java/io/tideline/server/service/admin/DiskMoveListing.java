package io.tideline.server.service.admin;

import io.tideline.proto.v1.PlanClusterResponse;
import io.tideline.proto.v1.PlannedMove;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerAdmin;
import io.tideline.server.controller.Controller;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The copies that go from one disk of a node to another. Each node decides that for itself, so the
 * catalog does not know of them.
 */
public final class DiskMoveListing {

  private final Catalog catalog;
  private final Controller controller;
  private final Members members;
  private final PeerAdmin peers;

  public DiskMoveListing(Catalog catalog, Controller controller, Members members, PeerAdmin peers) {
    this.catalog = catalog;
    this.controller = controller;
    this.members = members;
    this.peers = peers;
  }

  List<PlannedMove> ofThisNode() {
    return controller.diskMoves(catalog.image());
  }

  /** Of the nodes that answer, by partition and node. */
  List<PlannedMove> ofAllNodes() throws InterruptedException {
    Broadcast<PlanClusterResponse> asked = Broadcast.ask(members.others(), peers::diskMoves);
    List<PlannedMove> moves = new ArrayList<>(ofThisNode());
    asked.await().answers().values().stream()
        .flatMap(plan -> plan.getMovesList().stream())
        .forEach(moves::add);
    moves.sort(
        Comparator.comparingLong(PlannedMove::getPartitionId)
            .thenComparing(PlannedMove::getFromNodeId));
    return moves;
  }
}
