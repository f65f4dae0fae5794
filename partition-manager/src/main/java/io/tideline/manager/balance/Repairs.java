package io.tideline.manager.balance;

import io.tideline.manager.NodePlace;
import io.tideline.manager.PartitionMembers;
import io.tideline.manager.ReplicaMove;
import io.tideline.manager.Storage;
import io.tideline.proto.internal.v1.MoveStage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides what must be, whatever the load is: copies of silent and drained nodes go elsewhere, each
 * partition gets as many copies as its store asks for, and they are spread over zones and racks.
 *
 * <p>Threading: confined to the balancer's.
 */
final class Repairs {

  /**
   * Partitions of each kind that are tried in one look though nothing can be done: if so many wait,
   * others do, too. The next look goes on behind them.
   */
  private static final int FAILED_MAX = 200;

  /**
   * How long the target of a copy is silent, or nobody leads the partition, before the copy is
   * given up: it keeps others from coming to that node.
   */
  private static final long STUCK_MILLIS = 60_000;

  private static final List<Due> KINDS =
      List.of(Due.AT_RISK, Due.SILENT, Due.NUMBER, Due.MEDIUM, Due.SPREAD, Due.DRAIN);

  private final ClusterState state;
  private final Proposals proposals;

  Repairs(ClusterState state, Proposals proposals) {
    this.state = state;
    this.proposals = proposals;
  }

  /**
   * Decides what is due, the most urgent first.
   *
   * @param withSpread also what nobody waits for
   */
  void decide(boolean withSpread) {
    cancelStuck();
    leadFromHome();
    List<Due> kinds =
        KINDS.stream()
            .filter(due -> !state.queue(due).isEmpty())
            .filter(due -> due != Due.SPREAD || withSpread)
            .toList();
    if (!kinds.isEmpty()) {
      Targets targets = new Targets(state, proposals);
      kinds.forEach(due -> decide(due, targets));
    }
  }

  /** Chooses nodes at home, whether they answer or not: the leaders hand over when they do. */
  private void leadFromHome() {
    for (PartitionState partition :
        state.queue(Due.LEADER).stream().limit(Proposals.DECISIONS_MAX).toList()) {
      Optional<NodeState> home =
          partition.nodes.stream()
              .filter(partition::needsAsLeader)
              .min(
                  Comparator.comparing((NodeState node) -> !node.id.equals(partition.leader))
                      .thenComparing(node -> !node.isUsable())
                      .thenComparingInt(node -> node.led.size()));
      // The first leader of a new part is about to tell of itself.
      boolean isAwaited = partition.leader.isEmpty() && partition.isNew(state.nowMillis());
      if (home.isPresent() && !isAwaited && !proposals.isFull()) {
        String first = partition.nodes.getFirst().id;
        String reason = "the cluster's home prefers the zone " + home.get().place.zone();
        var _ = proposals.decide(new Decision.Lead(partition.id, first, home.get().id, reason));
      }
    }
  }

  /** Says what becomes of the copies of nodes that do not answer. */
  void tellSilent() {
    for (NodeState node : state.nodes()) {
      if (node.answers || node.copies.isEmpty() || !proposals.tellsWaiting()) {
        continue;
      }
      boolean isStuck = node.copies.stream().anyMatch(copy -> !state.mayBeElsewhere(copy));
      String what;
      if (node.sparedMillis == state.nowMillis()) {
        proposals.awaitNode(
            node,
            true,
            "does not answer, like all of zone %s; its copies stay where they are: start it, or drain it"
                .formatted(node.place.zone()));
        continue;
      } else if (isStuck) {
        what = "no other node may have all its copies: start it, or add a node";
      } else if (node.leaves()) {
        what = "its copies are made on other nodes";
      } else if (state.replacesSilent()) {
        what =
            "its copies are made on other nodes in %d s, unless it is back by then"
                .formatted(TimeUnit.MILLISECONDS.toSeconds(state.untilReplacedMillis(node)));
      } else {
        what = "its copies stay where they are: start it, or drain it";
      }
      boolean isBlocked = isStuck || !(node.leaves() || state.replacesSilent());
      proposals.awaitNode(node, isBlocked, "does not answer; " + what);
    }
  }

  /** Gives up copies that do not arrive, or cannot go, because nodes are silent for long. */
  private void cancelStuck() {
    for (PartitionState partition : List.copyOf(state.moving())) {
      PartitionMembers members = partition.partition.members();
      ReplicaMove move = Objects.requireNonNull(members.move());
      String stuck = stuck(partition, move);
      if (!stuck.isEmpty() && !proposals.isFull()) {
        var _ =
            proposals.decide(
                new Decision.Cancel(partition.id, move, members.incarnation(move), stuck));
      }
    }
  }

  /** Why a move cannot end; empty if it can. */
  private String stuck(PartitionState partition, ReplicaMove move) {
    NodeState to = partition.receiver;
    if (move.stage() == MoveStage.CANCELLED) {
      return "";
    }
    if (to == null) {
      // Those that would stay cannot agree without the one that goes.
      long silent = partition.nodes.stream().filter(node -> node.isSilent).count();
      int staying = partition.nodes.size();
      if (2 * silent >= staying && silent > 0) {
        return "most of the nodes that would keep one do not answer";
      }
      // The leader waits for so many complete copies before it lets one go.
      return staying - silent < Math.min(state.wanted(partition), staying)
          ? "fewer of the nodes that would keep one answer than its store asks for"
          : "";
    }
    boolean isLate =
        move.stage() == MoveStage.COPYING
            && !to.answers
            && state.replacesSilent()
            && state.silentMillis(to) >= STUCK_MILLIS;
    if (to.isSilent || isLate) {
      return to.id + " does not answer";
    }
    return isUnled(partition) && move.stage() == MoveStage.COPYING ? "it is led by no node" : "";
  }

  /** Whether nobody has led a partition for long. */
  private boolean isUnled(PartitionState partition) {
    if (state.isLed(partition)) {
      partition.unledSinceMillis = 0;
    } else if (partition.unledSinceMillis == 0) {
      partition.unledSinceMillis = state.nowMillis();
    }
    return partition.unledSinceMillis > 0
        && state.nowMillis() - partition.unledSinceMillis >= STUCK_MILLIS;
  }

  private void decide(Due due, Targets targets) {
    LinkedHashSet<PartitionState> queue = state.queue(due);
    int failed = 0;
    for (int tries = queue.size(); tries > 0 && failed < FAILED_MAX; tries--) {
      if (proposals.isFull() || (due != Due.NUMBER && targets.areBusy())) {
        return;
      }
      PartitionState partition = queue.getFirst();
      if (!decide(partition, due, targets) && partition.due == due) {
        failed++;
        queue.remove(partition);
        queue.add(partition); // Those that can be helped must not wait for it.
      }
    }
  }

  private boolean decide(PartitionState partition, Due due, Targets targets) {
    List<NodeState> nodes = partition.nodes;
    if (!partition.hasMajority()) {
      proposals.await(
          partition,
          "",
          true,
          "lacks a majority of its copies: start those nodes of " + nodes + " that are down");
      return false;
    }
    if (!state.isLed(partition)) {
      proposals.await(partition, "", true, "is led by no node: look at the logs of " + nodes);
      return false;
    }
    int wanted = state.wanted(partition);
    if (nodes.size() > wanted) {
      NodeState out = dispensable(nodes);
      return decide(partition, out, null, due, "its store asks for " + copies(wanted));
    }
    if (nodes.size() < wanted) {
      return decide(partition, null, due, targets, "its store asks for " + copies(wanted));
    }
    if (due == Due.SPREAD) {
      return spread(partition, targets);
    }
    if (due == Due.MEDIUM) {
      NodeState unfit =
          nodes.stream().filter(node -> !node.has(partition.storage)).findFirst().orElseThrow();
      return decide(
          partition,
          unfit,
          due,
          targets,
          unfit.id + " has no " + partition.storage.missingFrom(unfit.media));
    }
    NodeState leaving =
        Collections.max(
            nodes,
            Comparator.comparing((NodeState node) -> node.isSilent)
                .thenComparing(node -> node.isDrained));
    return decide(
        partition,
        leaving,
        due,
        targets,
        leaving.id + (leaving.isSilent ? " does not answer" : " is drained"));
  }

  private static String copies(int count) {
    return count == 1 ? "one copy" : count + " copies";
  }

  /** The copy to give up: of a node that does not answer, or else where others are near. */
  private static NodeState dispensable(List<NodeState> nodes) {
    return Collections.max(
        nodes,
        Comparator.comparing((NodeState node) -> !node.answers)
            .thenComparing(NodeState::leaves)
            .thenComparing(node -> NodePlace.spread(Spreads.places(nodes, node)))
            .thenComparing(NodeState::fill)
            .thenComparing(node -> node.id));
  }

  /**
   * @param from null for a copy more
   */
  private boolean decide(
      PartitionState partition, @Nullable NodeState from, Due due, Targets targets, String reason) {
    String leaving = from == null ? "" : from.id;
    if (!proposals.maySend(partition, due)) {
      proposals.await(partition, leaving, false, reason + "; waits for other copies");
      return false;
    }
    List<NodePlace> others = Spreads.places(partition.nodes, from);
    Targets.Target target = targets.find(partition, others, due);
    NodeState to = target.node();
    if (to == null) {
      proposals.await(
          partition,
          leaving,
          !target.isBusy(),
          reason
              + (target.isBusy()
                  ? "; waits for other copies"
                  : findsNone(partition) + refused(partition)));
      return false;
    }
    boolean isNearer = from != null && to.place.apartFrom(others) < from.place.apartFrom(others);
    return decide(
        partition,
        from,
        to,
        due,
        isNearer ? reason + "; no node as far from the other copies has room" : reason);
  }

  private String refused(PartitionState partition) {
    List<NodeState> refusing = partition.refusing(state.nowMillis());
    return refusing.isEmpty()
        ? ""
        : "; a copy was given up on " + refusing + ": look at the log there";
  }

  private boolean decide(
      PartitionState partition,
      @Nullable NodeState from,
      @Nullable NodeState to,
      Due due,
      String reason) {
    String leaving = from == null ? "" : from.id;
    String problem =
        proposals.decide(
            new Decision.Move(partition.id, leaving, to == null ? "" : to.id, due, reason));
    if (!problem.isEmpty()) {
      proposals.await(partition, leaving, true, reason + "; " + problem);
    }
    return problem.isEmpty();
  }

  private String findsNone(PartitionState partition) {
    Storage storage = partition.storage;
    return storage == Storage.ANY
        ? "; finds no node that answers, may have it and has room for it: start one that"
            + " is down, undrain one, or add one"
        : "; finds no other node with %s that answers, may have it and has room for it: add one, or `tideline store alter %s %s`"
            .formatted(
                storage.media(),
                state.storeName(partition),
                storage == Storage.TIERED ? "--cold-after off" : "--storage-type any");
  }

  /** Exchanges the copy whose move helps most. */
  private boolean spread(PartitionState partition, Targets targets) {
    if (!partition.isCalm() || !proposals.maySend(partition, Due.SPREAD)) {
      return false;
    }
    NodeState worst = null;
    NodeState best = null;
    long most = 0;
    for (NodeState from : partition.nodes) {
      List<NodePlace> others = Spreads.places(partition.nodes, from);
      NodeState to = targets.find(partition, others, Due.SPREAD).node();
      long gain = to == null ? 0 : to.place.apartFrom(others) - from.place.apartFrom(others);
      if (gain > most) {
        most = gain;
        worst = from;
        best = to;
      }
    }
    return worst != null
        && best != null
        && decide(
            partition,
            worst,
            best,
            Due.SPREAD,
            "its copies are then in " + places(Spreads.places(partition.nodes, worst), best.place));
  }

  private static String places(List<NodePlace> others, NodePlace added) {
    List<NodePlace> all = new ArrayList<>(others);
    all.add(added);
    long zones = all.stream().map(NodePlace::zone).distinct().count();
    long racks = all.stream().distinct().count();
    if (added.preference() > 0) {
      return "the zones " + all.stream().map(NodePlace::zone).sorted().toList();
    }
    return zones > 1 ? zones + " zones" : racks + " racks";
  }
}
