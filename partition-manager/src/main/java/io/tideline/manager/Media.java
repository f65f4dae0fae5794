package io.tideline.manager;

import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.Medium;
import io.tideline.proto.v1.StorageType;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Which nodes and disks may have the copies of which stores. */
public final class Media {

  /** Of a node that has not said what it has. */
  public static final Set<Medium> UNKNOWN = Set.of(Medium.SSD);

  private Media() {}

  static Set<Medium> of(ClusterNode node) {
    return node.getMediaCount() == 0 ? UNKNOWN : Set.copyOf(node.getMediaList());
  }

  /** What a node has. */
  public static Set<Medium> of(ClusterNodes nodes, String nodeId) {
    return NodeList.find(nodes.getNodesList(), nodeId).map(Media::of).orElse(UNKNOWN);
  }

  /** By node id, of the nodes that have something else than {@link #UNKNOWN}. */
  public static Map<String, Set<Medium>> of(ClusterNodes nodes) {
    Map<String, Set<Medium>> media = new HashMap<>();
    for (ClusterNode node : nodes.getNodesList()) {
      Set<Medium> own = of(node);
      if (!own.equals(UNKNOWN)) {
        media.put(node.getNodeId(), own);
      }
    }
    return media;
  }

  /** As the catalog keeps them: in order, so that equal ones are the same bytes. */
  public static List<Medium> inOrder(Collection<Medium> media) {
    return media.stream().distinct().sorted().toList();
  }

  /** Whether copies of a store may be on a disk. */
  public static boolean fits(Medium disk, StorageType type) {
    return switch (type) {
      case STORAGE_TYPE_ANY, UNRECOGNIZED -> true;
      case STORAGE_TYPE_SSD -> disk == Medium.SSD;
      case STORAGE_TYPE_HDD -> disk == Medium.HDD;
    };
  }

  /** Whether copies of a store may be on a node with such disks. */
  public static boolean fit(Set<Medium> disks, StorageType type) {
    // No stream: the balancer asks this of each node three times in a look.
    for (Medium disk : disks) {
      if (fits(disk, type)) {
        return true;
      }
    }
    return false;
  }

  /** For people: "SSD", "HDD" or "any". */
  public static String name(StorageType type) {
    return switch (type) {
      case STORAGE_TYPE_ANY, UNRECOGNIZED -> "any";
      case STORAGE_TYPE_SSD -> "SSD";
      case STORAGE_TYPE_HDD -> "HDD";
    };
  }
}
