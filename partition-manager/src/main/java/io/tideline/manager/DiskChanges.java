package io.tideline.manager;

import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.CopyRenewed;
import io.tideline.proto.internal.v1.NewDisk;
import io.tideline.proto.internal.v1.NodeDisk;
import io.tideline.proto.internal.v1.StoreState;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A node has a new disk, and its copies are renewed: each becomes another member of its group.
 *
 * <p>Invariants: (1) a copy that is being renewed has its incarnation from the change that told of
 * its node's newest disk, so it has promised nothing that is not on that disk; (2) its partition is
 * neither split nor merged, for successors take their members from the group's log and their names
 * from the catalog.
 */
final class DiskChanges {

  /** With fewer copies the others are no majority, and cannot take a new member. */
  private static final int COPIES_MIN = 3;

  private final CatalogEdit edit;

  DiskChanges(CatalogEdit edit) {
    this.edit = edit;
  }

  /** Messages may come late and twice: one that does not follow the newest changes nothing. */
  CatalogOutcome newDisk(NewDisk told) {
    NodeDisk disk = told.getDisk().toBuilder().setFirstStoreId(edit.nextStoreId()).build();
    String node = disk.getNodeId();
    String known = dataId(edit.nodes(), node);
    if (known.equals(told.getReplaces()) && !known.equals(disk.getDataId())) {
      edit.setNodes(with(edit.nodes(), Stream.concat(others(edit.nodes(), node), Stream.of(disk))));
      if (!known.isEmpty()) {
        neededOn(node)
            .filter(partition -> isRenewed(partition, node))
            .forEach(one -> edit.put(one.with(one.members().beginRenewal(node)), false));
      }
    }
    return Outcomes.nodes(edit.nodes());
  }

  /** The other copies keep their names, and rejoin their groups. */
  private boolean isRenewed(PartitionDescriptor partition, String node) {
    PartitionMembers members = partition.members();
    StoreDescriptor store = edit.store(partition.storeId()).orElseThrow();
    return members.renewing().contains(node)
        || ((store.state() == StoreState.LIVE || store.state() == StoreState.DROPPED)
            && members.nodes().size() >= COPIES_MIN
            && members.nodes().contains(node)
            && members.move() == null
            && partition.split() == null
            && partition.merge() == null
            && !store.isYetToBeMade(partition.partitionId()));
  }

  /** From 0.3 on a dropped store can be recovered, and nodes run its partitions for a renewal. */
  private Stream<PartitionDescriptor> neededOn(String node) {
    CatalogImage image = edit.image();
    boolean recovers = image.activeVersion().isAtLeast(ClusterVersion.V0_3);
    return Stream.concat(
        image.on(node).stream(),
        image.stores().stream()
            .filter(store -> recovers && store.state() == StoreState.DROPPED)
            .flatMap(store -> store.partitions().stream()));
  }

  CatalogOutcome renewed(CopyRenewed told) {
    long id = told.getPartitionId();
    Optional<StoreDescriptor> store = edit.storeOf(id);
    Optional<PartitionDescriptor> found = store.flatMap(s -> s.partition(id));
    if (found.isEmpty()) {
      return Outcomes.partitionNotFound(id);
    }
    PartitionMembers members = found.get().members();
    String node = told.getMember().getNodeId();
    if (members.incarnation(node) == told.getMember().getIncarnation()) {
      edit.put(found.get().with(members.renewed(node)), false);
    }
    return Outcomes.done(store.get());
  }

  /**
   * The refusal of what has to wait until a partition's copies are renewed.
   *
   * @param what for people
   */
  static CatalogOutcome notYet(String field, PartitionDescriptor partition, String what) {
    return Outcomes.invalid(
        field,
        "has a copy on its way to a new disk of %s; %s afterwards"
            .formatted(String.join(" and ", partition.members().renewing()), what));
  }

  /** As {@link CatalogImage#diskOf}. */
  static String dataId(ClusterNodes nodes, String nodeId) {
    return disk(nodes, nodeId).getDataId();
  }

  /** Without any field if the catalog knows of none. */
  static NodeDisk disk(ClusterNodes nodes, String nodeId) {
    return nodes.getDisksList().stream()
        .filter(disk -> disk.getNodeId().equals(nodeId))
        .findFirst()
        .orElse(NodeDisk.getDefaultInstance());
  }

  /** Without the disk of a node that has left. */
  static ClusterNodes without(ClusterNodes nodes, String nodeId) {
    return with(nodes, others(nodes, nodeId));
  }

  private static Stream<NodeDisk> others(ClusterNodes nodes, String nodeId) {
    return nodes.getDisksList().stream().filter(disk -> !disk.getNodeId().equals(nodeId));
  }

  private static ClusterNodes with(ClusterNodes nodes, Stream<NodeDisk> disks) {
    List<NodeDisk> sorted = disks.sorted(Comparator.comparing(NodeDisk::getNodeId)).toList();
    return nodes.toBuilder().clearDisks().addAllDisks(sorted).build();
  }
}
