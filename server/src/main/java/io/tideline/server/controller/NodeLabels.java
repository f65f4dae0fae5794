package io.tideline.server.controller;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.CatalogVoters;
import io.tideline.manager.Media;
import io.tideline.manager.NodePlace;
import io.tideline.proto.internal.v1.Medium;
import io.tideline.server.cluster.Members;
import io.tideline.server.partition.PartitionDisks;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this node's zone, rack and kinds of disks up to date in the catalog.
 *
 * <p>Threading: safe for many threads; returns at once.
 */
final class NodeLabels {

  private final NodeJoins joins;
  private final Members members;
  private final PartitionDisks disks;
  private final ControllerThreads threads;

  /** This node's zone and rack; null until they are set. */
  private volatile @Nullable NodePlace place;

  NodeLabels(NodeJoins joins, Members members, PartitionDisks disks, ControllerThreads threads) {
    this.joins = joins;
    this.members = members;
    this.disks = disks;
    this.threads = threads;
  }

  void set(NodePlace place) {
    this.place = place;
  }

  /** Records the labels if they differ from the catalog's. */
  void labelIfDue(CatalogImage image) {
    String self = members.self().nodeId();
    NodePlace now = place;
    Set<Medium> media = disks.media();
    if (now != null
        && !(now.equals(NodePlace.of(image.nodes()).getOrDefault(self, NodePlace.UNKNOWN).labels())
            && media.equals(Media.of(image.nodes(), self)))) {
      threads.start(() -> joins.label(now, media));
    }
  }

  /**
   * While the catalog has no list of nodes, all of the configuration vote, and no vote can go to
   * another one. A label begins the list, though it says nothing new.
   */
  void listNodesIfDue(CatalogImage image, Set<String> lost) {
    NodePlace now = place;
    if (now != null
        && image.nodes().getNodesCount() == 0
        && !lost.isEmpty()
        && members.all().size() > CatalogVoters.NODES_MIN) {
      threads.start(() -> joins.label(now, disks.media()));
    }
  }
}
