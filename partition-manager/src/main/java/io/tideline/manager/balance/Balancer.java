package io.tideline.manager.balance;

import io.tideline.manager.CatalogImage;
import java.util.Collection;
import java.util.Set;

/**
 * Decides where the copies of partitions go, and who leads them.
 *
 * <p>Each look gives the changes of the catalog that should be made now, each with its reason. What
 * is more urgent comes first: copies of silent nodes, then as many copies as stores ask for, spread
 * over zones and racks, nodes that are drained, full disks, load, and last size. A decision counts
 * as soon as it is made, not only when nodes tell what came of it; so nothing is decided twice.
 *
 * <p>It remembers the cluster from one look to the next, and looks only at what has changed. What
 * it says follows from all arguments so far; it has no clock.
 *
 * <p>Threading: confined to one thread at a time.
 */
public final class Balancer {

  /** Load and size count when the leaders of so many partitions have told of them, */
  private static final int TOLD_PERCENT = 90;

  /** or after this time: some may be silent for long. */
  private static final long TELLING_MILLIS = 30_000;

  private final ClusterState state;
  private long firstMillis = Long.MIN_VALUE;

  /** Whether load and size count by now. */
  private boolean isReady;

  /**
   * Whether sizes are evened out by now. That waits for all partitions: a node of which nothing is
   * known yet seems to lack the data of all that it leads, and would get copies at once.
   */
  private boolean knowsSizes;

  /**
   * @param replaceAfterMillis how long a node is silent before its copies are made elsewhere; 0 for
   *     ever
   */
  public Balancer(long replaceAfterMillis) {
    this.state = new ClusterState(replaceAfterMillis);
  }

  /**
   * Decides what to change now.
   *
   * @param load what nodes have told; what was new in it is taken
   * @param all ids of all nodes
   * @param alive ids of those that answer
   * @param nowMillis of a clock that only goes forward
   */
  public Plan look(
      CatalogImage image,
      ClusterLoad load,
      Collection<String> all,
      Collection<String> alive,
      long nowMillis) {
    if (firstMillis == Long.MIN_VALUE) {
      firstMillis = nowMillis;
    }
    state.update(image, load, Set.copyOf(all), Set.copyOf(alive), nowMillis);
    Proposals proposals = new Proposals(state);
    // Once they do, they go on to: a partition that was split is unknown for a moment.
    boolean hasWaited = nowMillis - firstMillis >= TELLING_MILLIS;
    isReady |= state.toldPercent() >= TOLD_PERCENT || hasWaited;
    knowsSizes |= state.toldPercent() == 100 || hasWaited;
    Repairs repairs = new Repairs(state, proposals);
    repairs.tellSilent();
    repairs.decide(isReady);
    if (Spreads.arePartlyKnown(state.nodes())) {
      proposals.note(
          "copies go to no other zones yet: some nodes have said in which one they are, and others"
              + " have not; set node.zone on all, or on none");
    }
    if (!image.isBalanced()) {
      proposals.note("load and size move nothing: that is switched off");
    } else if (!isReady) {
      proposals.note(
          "load and size move nothing yet: of %d %% of the partitions it is known"
              .formatted(state.toldPercent()));
    } else {
      SizeBalance sizes = new SizeBalance(state, proposals);
      sizes.relieveDisks();
      new LoadBalance(state, proposals).decide();
      if (knowsSizes) {
        sizes.decide();
      }
    }
    return proposals.plan();
  }

  /**
   * Ids of the nodes that nobody waits for any more, as of the last look: silent for long, or
   * drained and silent.
   */
  public Set<String> lost() {
    return state.lost();
  }
}
