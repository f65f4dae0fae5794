package io.tideline.server.controller;

import io.tideline.manager.CatalogVoters;
import io.tideline.manager.NodePlace;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.server.catalog.CatalogLog;
import io.tideline.server.catalog.CatalogReplica;
import io.tideline.server.command.Command;
import io.tideline.server.health.FailingWork;
import io.tideline.server.health.Work;
import io.tideline.server.replica.GroupMembers;
import io.tideline.server.replica.PartitionReplica;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the nodes of the cluster in the catalog's group: each has a copy of the catalog, and some of
 * them vote. Works where the catalog is led, so any node goes on where another one has stopped.
 *
 * <p>Threading: safe for many threads; one looks at a time, and waits for the group.
 */
final class CatalogGroup {

  /** Makes an entry of the log and nothing else: no store has this id. */
  private static final Command NOTHING =
      new Command.ChangeCatalog(CatalogChange.newBuilder().setStoreReady(0).build().toByteArray());

  private static final Logger LOG = LoggerFactory.getLogger(CatalogGroup.class);

  private static final Work.Task TASK = Work.CATALOG_GROUP.of("the catalog");

  private final CatalogLog log;
  private final FailingWork failing;
  private final AtomicBoolean looking = new AtomicBoolean();

  /**
   * What the group follows from.
   *
   * @param lost ids of nodes that nobody waits for
   */
  private record Facts(ClusterNodes nodes, Set<String> lost) {}

  /** Those by which all nodes were in their places; null after another node led. */
  private volatile @Nullable Facts aligned;

  CatalogGroup(CatalogLog log, FailingWork failing) {
    this.log = log;
    this.failing = failing;
  }

  /** Another node leads the catalog. */
  void stopLeading() {
    aligned = null;
  }

  /** Whether there is something to do. Cheap. */
  boolean isDue(ClusterNodes nodes, Set<String> lost) {
    return nodes.getNodesCount() > 0 && !new Facts(nodes, lost).equals(aligned) && !looking.get();
  }

  /**
   * Takes the next step, or notes that all are where they belong.
   *
   * @param lost ids of nodes that nobody waits for: others get their votes
   */
  void look(ClusterNodes nodes, Set<String> lost, PartitionReplica replica)
      throws InterruptedException {
    if (!looking.compareAndSet(false, true)) {
      return;
    }
    try {
      List<GroupMembers.Name> staying = staying(nodes);
      List<String> voting = new ArrayList<>(replica.voters());
      voting.sort(Comparator.comparing(node -> !replica.leader().equals(Optional.of(node))));
      List<String> voters =
          CatalogVoters.choose(
              staying.stream().map(GroupMembers.Name::nodeId).toList(),
              voting,
              lost,
              NodePlace.of(nodes));
      boolean isAligned = replica.alignMembers(staying, voters, NOTHING);
      failing.ended(TASK);
      if (!isAligned) {
        return;
      }
      // Only now: until its vote is not needed any more, a node that stops must find its way back.
      for (ClusterNode node : nodes.getNodesList()) {
        if (node.getLeaving()) {
          log.change(CatalogChange.newBuilder().setForgetNode(node.getNodeId()));
        }
      }
      boolean allVote = Set.copyOf(replica.voters()).equals(Set.copyOf(voters));
      if (allVote && staying.size() == nodes.getNodesCount()) {
        aligned = new Facts(nodes, lost);
        LOG.info(
            "the catalog is on {}; {} vote",
            nodes.getNodesList().stream().map(ClusterNode::getNodeId).toList(),
            replica.voters());
      }
    } catch (IOException e) {
      LOG.warn("the catalog's group is changed in a moment: {}", e.getMessage());
      LOG.debug("the last step was not taken", e);
      failing.failed(TASK, String.valueOf(e.getMessage()), log::leads);
      aligned = null;
    } finally {
      looking.set(false);
    }
  }

  private static List<GroupMembers.Name> staying(ClusterNodes nodes) {
    return nodes.getNodesList().stream()
        .filter(node -> !node.getLeaving())
        .map(CatalogReplica::memberName)
        .toList();
  }
}
