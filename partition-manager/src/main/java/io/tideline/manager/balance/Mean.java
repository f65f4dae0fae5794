package io.tideline.manager.balance;

import java.util.Collection;

/**
 * What a node would have if all had as much, with what is to leave others.
 *
 * @param fill as {@link NodeState#fill}
 * @param load as {@link NodeState#load}
 * @param served as {@link NodeState#served}
 */
record Mean(double fill, double load, double served) {

  static final Mean NOTHING = new Mean(0, 0, 0);

  /**
   * A node may serve so much more than the mean if it follows less in return. Clients wait for who
   * serves them.
   */
  private static final double SERVED_MORE = 1.15;

  /**
   * A node that serves so much more than the mean is swamped. A hot range counts as relieved at one
   * and a half, and what nodes tell may be a tenth too little.
   */
  private static final double SWAMPED = 1.35;

  static Mean of(Collection<NodeState> nodes) {
    double size = 0;
    double load = 0;
    double served = 0;
    double capacity = 0;
    int usable = 0;
    for (NodeState node : nodes) {
      size += node.size;
      load += node.load;
      served += node.served;
      capacity += node.isUsable() ? node.capacity : 0;
      usable += node.isUsable() ? 1 : 0;
    }
    return usable == 0 ? NOTHING : new Mean(size / capacity, load / usable, served / usable);
  }

  /**
   * How much a node has to bear: its load, or more than that if it serves more of it than others.
   * In the unit of load. A few calls a second are no more: where there are hardly any, one node has
   * many times the mean.
   */
  double burden(double nodeLoad, double nodeServed) {
    return nodeServed <= served + LoadBalance.FLOOR
        ? nodeLoad
        : Math.max(nodeLoad, nodeServed * load / (SERVED_MORE * served));
  }

  double burden(NodeState node) {
    return burden(node.load, node.served);
  }

  /** The most that a node serves without being swamped: then it is relieved within seconds. */
  double bearableServed() {
    return Math.max(SWAMPED * served, served + LoadBalance.FLOOR);
  }

  /**
   * Whether a node would be swamped in the place of another one, and serve more than that does.
   *
   * @param taken what it would serve for the other one
   */
  boolean swamps(NodeState to, double taken, NodeState from) {
    return taken > 0 && to.served + taken > Math.max(bearableServed(), from.served - taken);
  }
}
