package io.tideline.manager;

import io.tideline.proto.internal.v1.StoreState;

/**
 * Has the replica count of a store follow the cluster, up to the store's goal.
 *
 * <p>The count rises in the very change that makes room for it, so no image shows a store as
 * complete that could have more replicas. It never falls: that is an operator's decision.
 */
public final class ReplicaCounts {

  /** The goal of a store that names no count: the fewest replicas that survive a lost node. */
  public static final int DEFAULT = 3;

  private ReplicaCounts() {}

  /** Before cluster version 0.8, a store did not record whether its count was asked for. */
  public static int goalOf(StoreDescriptor store) {
    int goal = store.facts().getReplicasGoal();
    return Math.max(store.options().getReplicas(), goal == 0 ? DEFAULT : goal);
  }

  /** Raises the counts that the nodes have room for. */
  static void follow(CatalogEdit edit) {
    if (!edit.isActive(ClusterVersion.V0_8)) {
      return;
    }
    for (StoreDescriptor store : edit.stores()) {
      int present = store.options().getReplicas();
      int goal = goalOf(store);
      if (present < goal && store.state() == StoreState.LIVE) {
        int nodes = fittingNodes(edit, Storage.of(store.options()));
        int count = Math.min(goal, nodes % 2 == 0 ? nodes - 1 : nodes);
        if (count > present) {
          var facts = store.facts().toBuilder();
          facts.getOptionsBuilder().setReplicas(count);
          edit.put(store.with(facts));
        }
      }
    }
  }

  private static int fittingNodes(CatalogEdit edit, Storage storage) {
    return (int)
        NodeList.knownIds(edit.nodes()).stream()
            .filter(id -> NodeList.mayHave(edit.nodes(), id) && !edit.drained().contains(id))
            .filter(id -> storage.fits(Media.of(edit.nodes(), id)))
            .count();
  }
}
