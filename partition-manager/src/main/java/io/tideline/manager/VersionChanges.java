package io.tideline.manager;

import io.tideline.proto.internal.v1.ActivateVersion;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.ClusterNodes;

/** The cluster's active version rises. */
final class VersionChanges {

  private final CatalogEdit edit;

  VersionChanges(CatalogEdit edit) {
    this.edit = edit;
  }

  /**
   * Each store gets the version as a new revision of its options. So it reaches the log of each
   * partition as options do, and a node that has not heard of it cannot take it back.
   */
  CatalogOutcome activate(ActivateVersion activate, long timeMillis) {
    int version = ClusterVersion.of(activate.getVersion()).number();
    if (edit.nodes().getActiveVersion() >= version) {
      return Outcomes.nodes(edit.nodes());
    }
    for (ClusterNode node : edit.nodes().getNodesList()) {
      if (!activate.getNodesList().contains(node.getNodeId())) {
        return Outcomes.invalid("nodes", node.getNodeId() + " has joined meanwhile; try again");
      }
    }
    ClusterNodes.Builder nodes = edit.nodes().toBuilder();
    if (version >= ClusterVersion.V0_5.number() && !nodes.hasFounding()) {
      nodes
          .getFoundingBuilder()
          .setTimeMs(Math.max(1, timeMillis))
          .setUpgraded(nodes.getActiveVersion() >= ClusterVersion.V0_3.number());
    }
    int guarded = ClusterVersion.V0_6.number();
    boolean beginsToGuardMemberships = nodes.getActiveVersion() < guarded && version >= guarded;
    boolean keptNames = !edit.isActive(ClusterVersion.V0_8);
    boolean keepsCounts = version >= ClusterVersion.V0_8.number() && hasOnlyChosenCounts(activate);
    edit.setNodes(nodes.setActiveVersion(version).build());
    if (keptNames && edit.isActive(ClusterVersion.V0_8)) {
      new IssuerChanges(edit, timeMillis).hashRevocations();
    }
    for (StoreDescriptor store : edit.stores()) {
      var facts = store.facts().toBuilder();
      if (keepsCounts) {
        facts.setReplicasGoal(store.options().getReplicas());
      }
      if (beginsToGuardMemberships && store.options().hasDelivery()) {
        facts.setMembershipRepairs(1);
      }
      edit.put(
          store.with(
              facts.setClusterVersion(version).setOptionsRevision(store.optionsRevision() + 1)));
    }
    return Outcomes.nodes(edit.nodes());
  }

  /**
   * A new cluster serves for a moment at the first version, which can neither load nor restore. If
   * it has had three nodes from the start, a store has one replica only because that was asked for.
   */
  private boolean hasOnlyChosenCounts(ActivateVersion activate) {
    return !edit.isActive(ClusterVersion.V0_3)
        && activate.getNodesCount() >= ReplicaCounts.DEFAULT
        && edit.nodes().getLastIncarnation() <= PartitionMembers.FIRST_INCARNATION;
  }
}
