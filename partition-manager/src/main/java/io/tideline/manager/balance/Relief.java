package io.tideline.manager.balance;

import io.tideline.manager.balance.ClusterState.HandedOver;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds what a node with too much load can give to others: leaders, which cost nothing, and copies,
 * those with the most load for their bytes. Of one look.
 *
 * <p>What brings one node down by {@code l} and another one up by as much is done only if {@code l}
 * is at most two thirds of the difference of the two. So each decision lowers the sum of the
 * squares of all burdens by at least {@code l * l}, and while loads stay as they are there is a
 * last one.
 *
 * <p>Threading: confined to the balancer's.
 */
final class Relief {

  /** Why a node is relieved. That says what its burden is, and what may be done about it. */
  enum Cause {
    /**
     * It serves more than is {@link Mean#bearableServed bearable}. Only what nodes serve counts,
     * and copies go as if they were urgent, also to nodes with much data. That load may be gone in
     * a moment and back in the next, so leaders stay as long as copies do.
     */
    SWAMPED(PartitionState.COPY_RESTS_MILLIS),

    /** It has a larger {@link Mean#burden burden} than others, and that is steady. */
    UNEVEN(60_000);

    /** A node does not lead again for so long what it gave up, unless the load is another one. */
    private final long noReturnMillis;

    Cause(long noReturnMillis) {
      this.noReturnMillis = noReturnMillis;
    }
  }

  /** What a node that was too hot is brought down to, so that it does not become so again soon. */
  private static final double RELIEVED = 1.03;

  /** Leaders that one node gives up in one look: writers wait for a moment at each. */
  static final int LEADERS_MAX = 4;

  /**
   * Leaders with little load go if together they have this part of what is too much. Else a node
   * with one busy partition would give up all its idle ones, for nothing.
   */
  private static final double TOGETHER_MIN = 0.1;

  /** What it costs to move a copy beside its data: it takes a second, as so many bytes do. */
  private static final double MOVE_BYTES = 4 << 20;

  /** Nodes of a zone with little load that are compared as targets of copies. */
  private static final int TARGETS_MAX = 128;

  /** Partitions of each node that are tried two at a time, the busiest first. */
  private static final int PAIRED_MAX = 16;

  private static final Comparator<PartitionState> BUSIEST =
      (a, b) ->
          a.served() == b.served()
              ? Long.compare(a.id, b.id)
              : Long.compare(b.served(), a.served());

  private final Comparator<NodeState> coolest =
      Comparator.comparingDouble((NodeState node) -> burden(node)).thenComparing(node -> node.id);

  /** What goes with a partition from one node to another one. */
  private record Share(double load, double served) {

    /** If the other one is to lead. */
    static Share led(PartitionState partition) {
      return new Share(partition.leading() - partition.following(), partition.served());
    }

    /** If the other one gets the copy. */
    static Share copied(PartitionState partition, NodeState from) {
      return new Share(partition.loadOn(from), partition.isLedBy(from) ? partition.served() : 0);
    }
  }

  /**
   * Another node that should lead.
   *
   * @param first what makes room there; null if nothing has to
   */
  private record Transfer(
      PartitionState partition, NodeState to, @Nullable Transfer first, double gain) {}

  private record Copy(PartitionState partition, double loadPerByte) {}

  private final ClusterState state;
  private final Proposals proposals;
  private final Cause cause;

  /** The nodes by zone, the coolest first; empty until somebody asks. */
  private final Map<String, List<NodeState>> zones = new TreeMap<>();

  /**
   * What nodes could {@link #mayBePassedOn pass on}; of those that were asked about, until
   * something is decided about one of their partitions. Nodes with too much load often have the
   * copies of each other's partitions, so each is asked about many times in a look.
   */
  private final Map<NodeState, List<PartitionState>> passable = new HashMap<>();

  Relief(ClusterState state, Proposals proposals, Cause cause) {
    this.state = state;
    this.proposals = proposals;
    this.cause = cause;
  }

  /** The hottest first, and no more than can give up a copy each in one look. */
  List<NodeState> hottest(List<NodeState> of) {
    return Proposals.first(Proposals.DECISIONS_MAX, of, coolest.reversed());
  }

  private boolean isSwamped() {
    return cause == Cause.SWAMPED;
  }

  // --- Leaders ---

  /**
   * Returns how often some other node is to lead something.
   *
   * @param withLittle whether those go, too, that have {@link #beforeCopies little load}
   */
  int giveLeaders(NodeState hot, boolean withLittle) {
    int given = 0;
    while (given < LEADERS_MAX && !proposals.isFull() && excess(hot) > 0) {
      Transfer best = best(hot, mayBeGiven(hot));
      if (best == null && withLittle) {
        best = best(hot, beforeCopies(hot));
      }
      if (best == null || !lead(best, hot)) {
        break;
      }
      given++;
    }
    return given;
  }

  /**
   * Partitions that a node leads and others could. Not those with little load beside the rest: many
   * would go, and it would hardly help, unless a swamped node lacks only a few of them, or would
   * else send their copies.
   */
  private List<PartitionState> mayBeGiven(NodeState node) {
    List<PartitionState> led = new ArrayList<>(node.led);
    long load = 0;
    for (PartitionState partition : led) {
      load += partition.leading();
    }
    double little = led.isEmpty() ? 0 : load / led.size() / 2;
    double least =
        isSwamped() && excess(node) > 0
            ? Math.min(little, Math.min(excess(node) / LEADERS_MAX, leastOfCopies(node)))
            : little;
    led.removeIf(partition -> partition.leading() < least || !mayBeGiven(partition));
    return led;
  }

  private boolean mayBeGiven(PartitionState partition) {
    return !partition.isLedAnew(state.nowMillis())
        && partition.isCalm()
        && partition.mayChangeLeader(state.nowMillis());
  }

  /**
   * What a hot node leads and one that is not hot could, however little load it has: what these
   * leave would have to go with copies. None if all of them together hardly help.
   */
  private List<PartitionState> beforeCopies(NodeState hot) {
    double tooMuch = aboveHot(hot);
    if (tooMuch <= 0) {
      return List.of();
    }
    List<PartitionState> led = new ArrayList<>();
    double together = 0;
    for (PartitionState partition : hot.led) {
      if (mayBeGiven(partition) && mayCoolOneLead(partition)) {
        led.add(partition);
        together += Share.led(partition).load();
      }
    }
    return together >= TOGETHER_MIN * tooMuch ? led : List.of();
  }

  private boolean mayCoolOneLead(PartitionState partition) {
    for (NodeState node : partition.nodes) {
      if (aboveHot(node) < 0 && mayLead(partition, node)) {
        return true;
      }
    }
    return false;
  }

  private double aboveHot(NodeState node) {
    return burden(node) - LoadBalance.HOT * node.dueLoad;
  }

  /** What a node could give up to make room for a partition of another one. */
  private List<PartitionState> mayBePassedOn(NodeState node) {
    return passable.computeIfAbsent(node, one -> busiest(mayBeGiven(one)));
  }

  private boolean mayLead(PartitionState partition, NodeState node) {
    return state.nowMillis() >= node.leadsAgainMillis
        && partition.mayBeLedBy(node, cause.noReturnMillis, state.nowMillis());
  }

  private boolean lead(Transfer transfer, NodeState from) {
    Transfer first = transfer.first();
    if (first != null && !lead(first, transfer.to())) {
      return false;
    }
    PartitionState partition = transfer.partition();
    NodeState to = transfer.to();
    String reason =
        "%s; %s of it are of this partition, and %s has %s"
            .formatted(tooMuch(from), Texts.number(partition.leading()), to.id, has(to));
    if (!proposals.decide(new Decision.Lead(partition.id, from.id, to.id, reason)).isEmpty()) {
      return false;
    }
    partition.ledAnew(from, to, state.nowMillis());
    partition.nodes.forEach(passable::remove);
    state.handedOver.addLast(new HandedOver(partition, to, state.nowMillis()));
    return true;
  }

  private @Nullable Transfer best(NodeState hot, List<PartitionState> led) {
    Transfer single = bestTransfer(hot, led);
    return single == null ? bestPair(hot, led) : single;
  }

  private @Nullable Transfer bestTransfer(NodeState hot, List<PartitionState> led) {
    Transfer best = null;
    for (PartitionState partition : led) {
      for (NodeState to : partition.nodes) {
        if (to != hot && mayLead(partition, to)) {
          best = better(best, partition, to, null, gain(hot, to, Share.led(partition)));
        }
      }
    }
    return best;
  }

  /**
   * Two at once: another node takes over from this one, and gives something of its own to a third
   * one. That helps where those who have the copies are busy themselves.
   */
  private @Nullable Transfer bestPair(NodeState hot, List<PartitionState> led) {
    // The other node may take over before it has given something up. That moment must not be far
    // worse than what is mended: more than twice as much above what is bearable.
    double bearable = hot.peers.bearableServed();
    double meanwhileMax = bearable + 2 * Math.max(0, hot.served - bearable);
    Transfer best = null;
    for (PartitionState partition : busiest(led)) {
      Share share = Share.led(partition);
      double left = burdenWithout(hot, share);
      for (NodeState over : partition.nodes) {
        if (over == hot
            || !mayLead(partition, over)
            || over.served + share.served() > meanwhileMax) {
          continue;
        }
        for (PartitionState other : mayBePassedOn(over)) {
          Share passed = Share.led(other);
          double then =
              burdenWith(
                  over, new Share(share.load() - passed.load(), share.served() - passed.served()));
          if (then > burden(hot)) {
            continue;
          }
          for (NodeState to : other.nodes) {
            double last = burdenWith(to, passed);
            if (to == hot
                || to == over
                || last > burden(hot)
                || Math.max(
                        over.served + share.served() - passed.served(), to.served + passed.served())
                    > Math.max(bearable, hot.served - share.served())
                || !mayLead(other, to)) {
              continue;
            }
            double gain =
                enough(
                    square(burden(hot))
                        + square(burden(over))
                        + square(burden(to))
                        - square(left)
                        - square(then)
                        - square(last),
                    burden(hot) - left,
                    Math.max(then - burden(over), last - burden(to)));
            best = better(best, partition, over, new Transfer(other, to, null, gain), gain);
          }
        }
      }
    }
    return best;
  }

  private static @Nullable Transfer better(
      @Nullable Transfer best,
      PartitionState partition,
      NodeState to,
      @Nullable Transfer first,
      double gain) {
    boolean isBetter =
        gain > 0
            && (best == null
                || gain > best.gain()
                || (gain == best.gain() && partition.id < best.partition().id));
    return isBetter ? new Transfer(partition, to, first, gain) : best;
  }

  private static List<PartitionState> busiest(List<PartitionState> of) {
    return Proposals.first(PAIRED_MAX, of, BUSIEST);
  }

  // --- Copies ---

  /** Returns whether a copy goes. */
  boolean giveCopy(NodeState hot) {
    if (proposals.isFull()) {
      return false;
    }
    double tooMuch = burden(hot) - (isSwamped() ? hot.peers.served() : hot.dueLoad);
    long least = leastOfCopies(hot);
    List<Copy> copies = new ArrayList<>();
    for (PartitionState partition : hot.copies) {
      if (partition.leading() >= least
          && state.isLed(partition)
          && partition.isCalm()
          && partition.mayLeave(hot, Due.LOAD, state.nowMillis())
          && proposals.maySend(partition, isSwamped())) {
        double load = Math.min(partition.loadOn(hot), tooMuch);
        copies.add(new Copy(partition, load / (partition.bytes + MOVE_BYTES)));
      }
    }
    copies.sort(
        Comparator.comparingDouble(Copy::loadPerByte)
            .reversed()
            .thenComparingLong(copy -> copy.partition().id));
    for (Copy copy : copies) {
      NodeState to = target(copy.partition(), hot);
      if (to != null && move(copy.partition(), hot, to)) {
        return true;
      }
    }
    return false;
  }

  /** With less load than the mean of a node's copies, too many of them would go. */
  private static long leastOfCopies(NodeState node) {
    return node.load / Math.max(1, node.copies.size());
  }

  /** The coolest node that may have a copy. */
  private @Nullable NodeState target(PartitionState partition, NodeState hot) {
    Share share = Share.copied(partition, hot);
    if (zones.isEmpty()) {
      for (NodeState node : state.usableNodes()) {
        if (Proposals.mayReceive(node, isSwamped())) {
          zones.computeIfAbsent(node.place.zone(), zone -> new ArrayList<>()).add(node);
        }
      }
      zones.replaceAll((zone, ofZone) -> Proposals.first(TARGETS_MAX, ofZone, coolest));
    }
    NodeState best = null;
    for (Map.Entry<String, List<NodeState>> zone : zones.entrySet()) {
      if (!Spreads.mayBeKept(partition, hot, zone.getKey())) {
        continue;
      }
      for (NodeState node : zone.getValue()) {
        if (burden(node) >= burden(best == null ? hot : best)) {
          break; // Those that come next have more.
        }
        if (gain(hot, node, share) > 0 && mayMove(partition, hot, node)) {
          best = node;
        }
      }
    }
    return best;
  }

  private boolean mayMove(PartitionState partition, NodeState hot, NodeState to) {
    double fill = to.fill() + partition.size() / to.capacity;
    return Proposals.mayReceive(to, isSwamped())
        && Spreads.areKept(partition, hot, to)
        && partition.mayComeTo(to, state.nowMillis())
        && proposals.suits(to, partition, Due.LOAD)
        && (isSwamped()
            || fill <= Math.max(hot.fill(), LoadBalance.VERY_HOT * state.mean().fill()));
  }

  private boolean move(PartitionState partition, NodeState hot, NodeState to) {
    String reason =
        "%s; %s of it are of this partition (%s), and %s has %s"
            .formatted(
                tooMuch(hot),
                Texts.number(partition.loadOn(hot)),
                Texts.bytes(partition.bytes),
                to.id,
                has(to));
    if (!proposals
        .decide(new Decision.Move(partition.id, hot.id, to.id, Due.LOAD, reason))
        .isEmpty()) {
      return false;
    }
    partition.moved(hot, to, state.nowMillis());
    passable.remove(hot);
    partition.nodes.forEach(passable::remove);
    return true;
  }

  // --- Burdens ---

  private double burden(NodeState node, double load, double served) {
    return isSwamped() ? served : node.peers.burden(load, served);
  }

  private double burden(NodeState node) {
    return burden(node, node.load, node.served);
  }

  private double burdenWith(NodeState node, Share more) {
    return burden(node, node.load + more.load(), node.served + more.served());
  }

  private double burdenWithout(NodeState node, Share less) {
    return burden(node, node.load - less.load(), node.served - less.served());
  }

  /** How much a node has yet to give up. */
  private double excess(NodeState node) {
    return burden(node) - (isSwamped() ? node.peers.bearableServed() : RELIEVED * node.dueLoad);
  }

  private static double square(double burden) {
    return burden * burden;
  }

  /**
   * By how much the sum of the squares falls if something goes from one node to another one; 0 if
   * that helps too little.
   */
  private double gain(NodeState from, NodeState to, Share share) {
    if (to.peers.swamps(to, share.served(), from)) {
      return 0;
    }
    double left = burdenWithout(from, share);
    double then = burdenWith(to, share);
    return enough(
        square(burden(from)) + square(burden(to)) - square(left) - square(then),
        burden(from) - left,
        then - burden(to));
  }

  /**
   * @param less by how much the node that is relieved has less
   * @param more by how much another one has more
   */
  private static double enough(double gain, double less, double more) {
    return less > 0 && gain > 0 && gain >= square(Math.max(0, Math.min(less, more))) ? gain : 0;
  }

  // --- Reasons ---

  private String has(NodeState node) {
    return Texts.number(isSwamped() ? node.served : node.load);
  }

  /** For people. */
  String tooMuch(NodeState node) {
    return isSwamped()
        ? "%s serves a load of %s a second, and the mean is %s"
            .formatted(node.id, Texts.number(node.served), Texts.number(node.peers.served()))
        : "%s has a load of %s a second, and the mean is %s"
            .formatted(node.id, Texts.number(node.load), Texts.number(node.dueLoad));
  }
}
