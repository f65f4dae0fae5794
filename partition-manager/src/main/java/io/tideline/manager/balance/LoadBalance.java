package io.tideline.manager.balance;

import io.tideline.manager.balance.ClusterState.HandedOver;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Says which nodes are {@link Relief relieved} of load, and when. First other nodes lead some of
 * their partitions; if that does not suffice, copies go.
 *
 * <p>A node that serves far more than others is swamped. It is relieved within seconds, and only
 * until it is not. Smaller differences, and those that come from following, are evened out where
 * load is steady. Doing that in haste would chase load that comes and goes, and keep partitions and
 * nodes busy when a swamped one needs them.
 *
 * <p>Threading: confined to the balancer's.
 */
final class LoadBalance {

  /** A node with so much more than the mean gives up leaders. */
  static final double HOT = 1.10;

  /**
   * A node that has so much more when no leader can go gives up copies, too, until it is not hot
   * any more: they cost disks and network.
   */
  static final double VERY_HOT = 1.13;

  /**
   * Less than that above the mean is no reason for anything, in small entries written a second:
   * half a millisecond of processor time. Else leaders would follow every few messages.
   */
  static final long FLOOR = 50;

  /** Nor are so many partitions more than others lead, if there is little load. */
  private static final int LEADERS_FLOOR = 2;

  /**
   * How long a node has too much load before something is done about it. What nodes tell is the
   * mean of two seconds, so by then all of it is new if the load has gone elsewhere.
   */
  private static final long HOT_MILLIS = 2_000;

  /**
   * Of the load of a node that is evened out, so much may be of partitions whose load is not
   * steady: among many there always are some.
   */
  private static final double CHANGING_MAX = 0.25;

  /** How long a node is left alone of which nothing could go, if its load stays as it is. */
  private static final long RETRY_MILLIS = 10_000;

  /**
   * How long no busy leader can go before those with little load do. If a range is hot only for a
   * while, they may be the next one, and are spread well for that.
   */
  private static final long BUSY_FIRST_MILLIS = 15_000;

  /** The same before copies do: those who would take over may be about to give leaders away. */
  private static final long LEADERS_FIRST_MILLIS = BUSY_FIRST_MILLIS + 20_000;

  /**
   * How long a node has to begin to lead what it should: one that was just started gets its leaders
   * back after a minute.
   */
  private static final long TAKE_OVER_MILLIS = 120_000;

  /** How long a node that did not take over is passed over, so that others are tried first. */
  private static final long PASSED_OVER_MILLIS = 10_000;

  private final ClusterState state;
  private final Proposals proposals;
  private final List<NodeState> nodes;

  LoadBalance(ClusterState state, Proposals proposals) {
    this.state = state;
    this.proposals = proposals;
    this.nodes = state.usableNodes();
  }

  void decide() {
    takeBack();
    acceptFirstLeaders();
    relieveSwamped();
    evenOut();
  }

  // --- Nodes that do not take over ---

  /**
   * Has partitions led by those who lead them if the others do not take over, as with a copy that
   * is damaged. Else the load would count on the wrong nodes.
   */
  private void takeBack() {
    Deque<HandedOver> given = state.handedOver;
    while (!given.isEmpty()
        && state.nowMillis() - given.getFirst().sinceMillis() >= TAKE_OVER_MILLIS) {
      HandedOver one = given.removeFirst();
      PartitionState partition = one.partition();
      for (NodeState node : partition.nodes) {
        if (node.id.equals(partition.leader)
            && node != one.to()
            && partition.isLedBy(one.to())
            && partition.ledAnewMillis == one.sinceMillis()
            && partition.isCalm()
            && node.toldMillis > one.sinceMillis() + TAKE_OVER_MILLIS / 2) {
          if (keep(partition, node)) {
            partition.keepsLeader(state.nowMillis());
          }
          break;
        }
      }
    }
  }

  /**
   * Has busy parts of a split led by those who lead them if the others have not taken over within
   * moments. Else a node could lead all of them, and seem to have its share.
   */
  private void acceptFirstLeaders() {
    long now = state.nowMillis();
    for (PartitionState part : state.parts) {
      if (now - part.madeMillis < ClusterState.HELD_MILLIS || part.served() <= FLOOR) {
        continue;
      }
      for (NodeState node : part.nodes) {
        if (node.id.equals(part.leader) && !part.isLedBy(node) && part.isCalm()) {
          if (keep(part, node)) {
            part.ledAnewMillis = now;
          }
          break;
        }
      }
    }
  }

  /** Returns whether the node that leads a partition is the one that should from now on. */
  private boolean keep(PartitionState partition, NodeState leader) {
    if (!partition.isHomeOn(leader)) {
      return false;
    }
    partition.nodes.getFirst().leadsAgainMillis = state.nowMillis() + PASSED_OVER_MILLIS;
    String first = partition.nodes.getFirst().id;
    String reason = "%s still leads it: %s does not take over".formatted(leader.id, first);
    return proposals.decide(new Decision.Lead(partition.id, first, leader.id, reason)).isEmpty();
  }

  // --- Nodes that are swamped ---

  private void relieveSwamped() {
    long now = state.nowMillis();
    List<NodeState> swamped = new ArrayList<>();
    for (NodeState node : nodes) {
      if (!isSwamped(node)) {
        node.swampedSinceMillis = 0;
        continue;
      }
      if (node.swampedSinceMillis == 0) {
        node.swampedSinceMillis = now;
      }
      if (now - node.swampedSinceMillis >= HOT_MILLIS || leadsHotPart(node)) {
        swamped.add(node);
      }
    }
    Relief relief = new Relief(state, proposals, Relief.Cause.SWAMPED);
    for (NodeState node : relief.hottest(swamped)) {
      forgetBeforeNewLoad(node);
      // Copies only when no more leaders can go.
      int given = relief.giveLeaders(node, /* withLittle= */ false);
      boolean hasSent = given < Relief.LEADERS_MAX && isSwamped(node) && relief.giveCopy(node);
      if (given == 0 && !hasSent && !proposals.isFull()) {
        noteStuck(node, relief);
      }
    }
  }

  private boolean isSwamped(NodeState node) {
    return node.served > node.peers.bearableServed();
  }

  /** A node that has got new load may give up what it has had all along, too. */
  private static void forgetBeforeNewLoad(NodeState node) {
    long newest =
        node.led.stream().mapToLong(one -> one.newLoadMillis).max().orElse(Long.MIN_VALUE);
    node.led.forEach(partition -> partition.forgetBefore(newest));
  }

  /**
   * Whether a node leads a part with load of a partition that was just split. That load was too
   * much for long enough already, and all parts are on the same nodes.
   */
  private boolean leadsHotPart(NodeState node) {
    for (PartitionState partition : node.led) {
      if (partition.isNew(state.nowMillis()) && partition.served() > FLOOR) {
        return true;
      }
    }
    return false;
  }

  // --- Nodes that have more than others ---

  private void evenOut() {
    List<NodeState> hot = new ArrayList<>();
    for (NodeState node : nodes) {
      node.givesCopies &= isAbove(node, HOT);
      if (!isAbove(node, HOT)) {
        node.hotSinceMillis = 0;
        node.noLeadersSinceMillis = 0;
        continue;
      }
      if (node.hotSinceMillis == 0) {
        node.hotSinceMillis = state.nowMillis();
      }
      boolean isTried =
          state.nowMillis() < node.hotUntilMillis && burden(node) <= HOT * node.triedBurden;
      if (!isTried && state.nowMillis() - node.hotSinceMillis >= HOT_MILLIS && isSteady(node, 0)) {
        hot.add(node);
      }
    }
    Relief relief = new Relief(state, proposals, Relief.Cause.UNEVEN);
    for (NodeState node : relief.hottest(hot)) {
      if (!proposals.isFull()) { // Else it would seem that nothing can go.
        relieve(node, relief);
      }
    }
    for (NodeState node : nodes) {
      if (node.isStuck && node.givesCopies && !isSwamped(node)) {
        noteStuck(node, relief);
      }
    }
  }

  private void noteStuck(NodeState node, Relief relief) {
    proposals.note(
        ("%s, but none of its %d partitions can go now: they have just moved, or another node"
                + " would then have as much")
            .formatted(relief.tooMuch(node), node.copies.size()));
    for (PartitionState partition : node.copies) {
      if (partition.isLedBy(node) && partition.served() >= FLOOR) {
        noteRemarks(partition);
      }
    }
  }

  private void noteRemarks(PartitionState partition) {
    ClusterLoad.Remarks remarks = partition.remarks;
    if (!remarks.hotTimeline().isEmpty()) {
      proposals.note(
          "timeline %s of store %s has %d %% of the load of partition %d, and is never divided"
              .formatted(
                  remarks.hotTimeline(),
                  state.storeName(partition),
                  remarks.hotPercent(),
                  partition.id));
    }
    for (String absent : remarks.absentMembers()) {
      proposals.note(
          "%s cannot lead partition %d: its copy does not answer the leader; see its log"
              .formatted(absent, partition.id));
    }
  }

  /** Whether the load of a node is steady, and has counted as that for so long. */
  private boolean isSteady(NodeState node, long forMillis) {
    long changing = 0;
    for (PartitionState partition : node.copies) {
      changing += partition.isSteady(state.nowMillis() - forMillis) ? 0 : partition.loadOn(node);
    }
    return changing <= CHANGING_MAX * node.load;
  }

  private void relieve(NodeState hot, Relief relief) {
    long now = state.nowMillis();
    hot.isStuck = false;
    boolean withLittle =
        hot.noLeadersSinceMillis != 0
            && now - hot.noLeadersSinceMillis >= BUSY_FIRST_MILLIS
            && isSteady(hot, BUSY_FIRST_MILLIS);
    if (relief.giveLeaders(hot, withLittle) > 0) {
      return;
    }
    if (hot.noLeadersSinceMillis == 0) {
      hot.noLeadersSinceMillis = now;
    }
    boolean isPatient = now - hot.noLeadersSinceMillis < LEADERS_FIRST_MILLIS;
    // What it had before the leaders went is no reason for copies.
    hot.givesCopies |= !isPatient && isAbove(hot, VERY_HOT);
    if (!hot.givesCopies || !relief.giveCopy(hot)) {
      hot.hotUntilMillis = now + RETRY_MILLIS;
      hot.triedBurden = burden(hot);
      hot.isStuck = hot.givesCopies;
    }
  }

  /** Without much load leaders are evened out by number: it may come at any time. */
  private boolean isAbove(NodeState node, double factor) {
    double burden = burden(node);
    return burden > factor * node.dueLoad
        && (burden > node.dueLoad + FLOOR
            || node.led.size() > HOT * node.dueLeaders + LEADERS_FLOOR);
  }

  private double burden(NodeState node) {
    return node.peers.burden(node);
  }
}
