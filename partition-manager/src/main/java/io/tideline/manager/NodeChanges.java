package io.tideline.manager;

import io.tideline.proto.internal.v1.AddNode;
import io.tideline.proto.internal.v1.BackupMade;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.DrainNode;
import io.tideline.proto.internal.v1.DrainedNodes;
import io.tideline.proto.internal.v1.HomeZones;
import io.tideline.proto.internal.v1.LabelNode;
import io.tideline.proto.internal.v1.RemoveNode;
import io.tideline.proto.internal.v1.Retirement;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Nodes join, are emptied, and leave. */
final class NodeChanges {

  /**
   * Most nodes of a cluster: each holds the whole catalog, and reports to its leader every second.
   */
  private static final int NODES_MAX = 1_024;

  private static final int NODES_MAX_BEFORE_0_5 = 256;

  private final CatalogEdit edit;

  NodeChanges(CatalogEdit edit) {
    this.edit = edit;
  }

  CatalogOutcome drain(DrainNode drain) {
    Set<String> changed = new TreeSet<>(edit.drained());
    if (drain.getDrain()) {
      changed.add(drain.getNodeId());
      long left = drain.getNodesList().stream().filter(node -> !changed.contains(node)).count();
      if (left == 0) {
        return Outcomes.invalid(
            "node_id", "is the last node that may have copies; add another one first");
      }
      for (StoreDescriptor store : edit.stores()) {
        if (store.isKept() && store.options().getReplicas() > left) {
          return Outcomes.invalid(
              "node_id",
              "cannot be drained: store %s has %d copies, and %d nodes would be left for them"
                      .formatted(store.name(), store.options().getReplicas(), left)
                  + "; add a node first, or give the store fewer copies");
        }
        long fitting = fitting(store, drain, changed);
        if (store.isKept() && store.options().getReplicas() > fitting) {
          return Outcomes.invalid(
              "node_id",
              "cannot be drained: store %s keeps its copies on %s; copies: %d, other nodes with that: %d"
                      .formatted(
                          store.name(),
                          Storage.of(store.options()).media(),
                          store.options().getReplicas(),
                          fitting)
                  + "; add such a disk first, or change the store's "
                  + Storage.of(store.options()).option());
        }
      }
    } else if (!NodeList.mayHave(edit.nodes(), drain.getNodeId())) {
      return Outcomes.invalid("node_id", "is leaving the cluster");
    } else {
      changed.remove(drain.getNodeId());
    }
    edit.setDrained(changed);
    return CatalogOutcome.newBuilder()
        .setDrained(DrainedNodes.newBuilder().addAllNodeIds(changed))
        .build();
  }

  /** How many nodes would be left with the disks that a store wants, if this one matters to it. */
  private long fitting(StoreDescriptor store, DrainNode drain, Set<String> drained) {
    Storage storage = Storage.of(store.options());
    return storage.fits(Media.of(edit.nodes(), drain.getNodeId()))
        ? drain.getNodesList().stream()
            .filter(node -> !drained.contains(node))
            .filter(node -> storage.fits(Media.of(edit.nodes(), node)))
            .count()
        : Long.MAX_VALUE;
  }

  CatalogOutcome add(AddNode add) {
    ClusterNodes changed = NodeList.with(edit.nodes(), add.getPresentList(), add.getNode());
    int nodesMax = nodesMax(edit.nodes());
    if (changed.getNodesCount() > nodesMax) {
      return Outcomes.invalid("node_id", "would be one more than the " + nodesMax + " allowed");
    }
    if (!NodeList.mayHave(edit.nodes(), add.getNode().getNodeId())) {
      undrain(add.getNode().getNodeId()); // It comes back after it had left.
    }
    edit.setNodes(changed);
    return Outcomes.nodes(changed);
  }

  static int nodesMax(ClusterNodes nodes) {
    return nodes.getActiveVersion() >= ClusterVersion.V0_5.number()
        ? NODES_MAX
        : NODES_MAX_BEFORE_0_5;
  }

  private void undrain(String nodeId) {
    Set<String> changed = new TreeSet<>(edit.drained());
    changed.remove(nodeId);
    edit.setDrained(changed);
  }

  CatalogOutcome label(LabelNode label) {
    List<ClusterNode> present = NodeList.all(edit.nodes(), label.getPresentList());
    if (NodeList.find(present, label.getNodeId()).isPresent()) { // Else it has left since.
      edit.setNodes(NodeList.labelled(edit.nodes(), present, label));
    }
    return Outcomes.nodes(edit.nodes());
  }

  CatalogOutcome remove(RemoveNode remove) {
    String nodeId = remove.getNodeId();
    List<ClusterNode> present = NodeList.all(edit.nodes(), remove.getPresentList());
    if (NodeList.find(present, nodeId).isEmpty()) {
      return Outcomes.nodes(edit.nodes()); // It has left before.
    }
    if (present.stream().allMatch(node -> node.getLeaving() || node.getNodeId().equals(nodeId))) {
      return Outcomes.invalid("node_id", "is the last node");
    }
    int copies = edit.image().on(nodeId).size();
    if (copies > 0) {
      return Outcomes.invalid("node_id", "has " + copies + " copies; drain it first");
    }
    Set<String> alsoDrained = new TreeSet<>(edit.drained());
    alsoDrained.add(nodeId);
    edit.setDrained(alsoDrained);
    edit.setNodes(NodeList.leaving(edit.nodes(), present, nodeId));
    return Outcomes.nodes(edit.nodes());
  }

  CatalogOutcome forget(String nodeId, long timeMillis) {
    if (!NodeList.mayHave(edit.nodes(), nodeId)) { // Else it has come back since.
      if (NodeList.find(edit.nodes().getNodesList(), nodeId).isPresent()) { // Else a repeat.
        edit.retire(Retirement.newBuilder().setNode(nodeId).setTimeMs(timeMillis).build());
      }
      undrain(nodeId);
      edit.setNodes(DiskChanges.without(NodeList.without(edit.nodes(), nodeId), nodeId));
      // What it should have deleted goes with it.
      CatalogImage image = edit.image();
      for (PartitionDescriptor partition : image.changing()) {
        if (partition.members().left().contains(nodeId)) {
          edit.put(
              partition.with(partition.members().deletedOn(nodeId)), image.isFormer(partition));
        }
      }
    }
    return Outcomes.nodes(edit.nodes());
  }

  CatalogOutcome balance(boolean isOn) {
    edit.setNodes(edit.nodes().toBuilder().setBalanceOff(!isOn).clearBalanceOffUntilMs().build());
    return Outcomes.nodes(edit.nodes());
  }

  CatalogOutcome home(HomeZones home) {
    String problem = new Home(home.getZonesList()).problem(edit.nodes());
    if (!problem.isEmpty()) {
      return Outcomes.invalid("zones", problem);
    }
    edit.setNodes(edit.nodes().toBuilder().clearHome().addAllHome(home.getZonesList()).build());
    return Outcomes.nodes(edit.nodes());
  }

  CatalogOutcome backupMade(BackupMade backup) {
    if (backup.getTimeMs() > edit.nodes().getLastBackupMs()) {
      edit.setNodes(edit.nodes().toBuilder().setLastBackup(backup).build());
    }
    return backupMade(backup.getTimeMs());
  }

  CatalogOutcome backupMade(long timeMillis) {
    if (timeMillis > edit.nodes().getLastBackupMs()) {
      edit.setNodes(edit.nodes().toBuilder().setLastBackupMs(timeMillis).build());
    }
    return Outcomes.nodes(edit.nodes());
  }

  CatalogOutcome pauseBalance(long untilMillis) {
    edit.setNodes(
        edit.nodes().toBuilder().setBalanceOff(true).setBalanceOffUntilMs(untilMillis).build());
    return Outcomes.nodes(edit.nodes());
  }

  /** An operator may have said something else since the end was found due. */
  CatalogOutcome endBalancePause(long untilMillis) {
    return untilMillis == edit.nodes().getBalanceOffUntilMs()
        ? balance(true)
        : Outcomes.nodes(edit.nodes());
  }
}
