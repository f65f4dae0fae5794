package io.tideline.manager;

import io.tideline.proto.internal.v1.ActivateVersion;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.ForcedGroup;
import io.tideline.proto.internal.v1.LeaderlessPartition;
import io.tideline.proto.internal.v1.NodeDisk;
import io.tideline.proto.internal.v1.RecoveryRecord;
import io.tideline.proto.internal.v1.Survivor;
import io.tideline.proto.internal.v1.UnsafeRecovery;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The cluster goes on from the copies that are left. Each partition without a majority gets one
 * voter, and the lost nodes are fenced.
 *
 * <p>Every member of such a group gets a new incarnation. Old members that return send their
 * messages to the old names, so nothing of them arrives.
 */
final class RecoveryChanges {

  /** Added to each counter that lost changes may have raised. More than they can have used. */
  private static final int SKIPPED = 100_000;

  /** In place of the data id of a lost disk. No data has it, so the catalog refuses that disk. */
  static final String LOST_DISK = "lost";

  private final CatalogEdit edit;
  private final UnsafeRecovery recovery;
  private final SortedMap<String, Survivor> survivors = new TreeMap<>();
  private final Map<Long, LeaderlessPartition> leaderless = new TreeMap<>();
  private final Map<Long, ForcedGroup> forced = new TreeMap<>();

  RecoveryChanges(CatalogEdit edit, UnsafeRecovery recovery) {
    this.edit = edit;
    this.recovery = recovery;
    recovery.getSurvivorsList().forEach(node -> survivors.put(node.getNodeId(), node));
    recovery.getPartitionsList().forEach(one -> leaderless.put(one.getPartitionId(), one));
  }

  CatalogOutcome apply() {
    if (survivors.values().stream().noneMatch(Survivor::getHasData)) {
      return Outcomes.invalid("survivors", "none has data");
    }
    RecoveryRecord earlier = edit.nodes().getRecovery();
    // A node carries its part out when it opens the partition, which may be much later.
    earlier.getGroupsList().forEach(group -> forced.put(group.getPartitionId(), group));
    recovery.getSplitsList().forEach(new LostSplits(edit)::plan);
    fence();
    finalizeVersion();
    if (recovery.getForcesCatalog()) {
      skipLostChanges();
    }
    for (StoreDescriptor store : edit.stores()) {
      if (store.allPartitions().anyMatch(one -> leaderless.containsKey(one.partitionId()))) {
        recover(store);
      }
    }
    forced.keySet().removeIf(id -> edit.storeOf(id).isEmpty());
    RecoveryRecord.Builder done =
        RecoveryRecord.newBuilder()
            .setGeneration(Math.max(recovery.getTimeMs(), earlier.getGeneration() + 1))
            .addAllLostNodes(recovery.getLostNodesList())
            .addAllGroups(forced.values());
    Home home = Home.of(edit.nodes()).afterLossOf(recovery.getLostZonesList(), edit.nodes());
    edit.setNodes(
        edit.nodes().toBuilder().setRecovery(done).clearHome().addAllHome(home.zones()).build());
    return Outcomes.nodes(edit.nodes());
  }

  /** Lost nodes stay listed, so they return on empty disks as after the loss of one disk. */
  private void fence() {
    ClusterNodes before = edit.nodes();
    int incarnation =
        Math.max(before.getLastIncarnation(), PartitionMembers.FIRST_INCARNATION) + SKIPPED;
    ClusterNodes.Builder after =
        before.toBuilder().clearNodes().clearDisks().setLastIncarnation(incarnation);
    List<ClusterNode> nodes = new ArrayList<>(NodeList.all(before, recovery.getPresentList()));
    nodes.sort(Comparator.comparing(ClusterNode::getNodeId));
    for (ClusterNode node : nodes) {
      ClusterNode.Builder listed = node.toBuilder();
      NodeDisk disk = DiskChanges.disk(before, node.getNodeId());
      Survivor survivor = survivors.get(node.getNodeId());
      if (recovery.getLostNodesList().contains(node.getNodeId())) {
        listed.setIncarnation(incarnation).setDataId(LOST_DISK);
        disk = diskOf(listed);
      } else if (survivor != null) {
        listed.setDataId(survivor.getDataId());
        if (recovery.getForcesCatalog()) {
          listed.setIncarnation(incarnation);
        }
        // The notice of its disk may be among the lost changes. An empty one is yet to be told of.
        if (survivor.getHasData() && !disk.getDataId().equals(survivor.getDataId())) {
          disk = diskOf(listed);
        }
      }
      after.addNodes(listed);
      if (!disk.getDataId().isEmpty()) {
        after.addDisks(disk);
      }
    }
    edit.setNodes(after.build());
  }

  private static NodeDisk diskOf(ClusterNode.Builder node) {
    return NodeDisk.newBuilder().setNodeId(node.getNodeId()).setDataId(node.getDataId()).build();
  }

  /** Every survivor supports this version, or it could not have taken part. */
  private void finalizeVersion() {
    ActivateVersion.Builder all =
        ActivateVersion.newBuilder().setVersion(ClusterVersion.V0_3.number());
    edit.nodes().getNodesList().forEach(node -> all.addNodes(node.getNodeId()));
    var _ = new VersionChanges(edit).activate(all.build(), recovery.getTimeMs());
  }

  /** Partitions keep the options with the higher revision, also those of a lost change. */
  private void skipLostChanges() {
    edit.skipIds(SKIPPED);
    for (StoreDescriptor store : edit.stores()) {
      edit.put(
          store.with(
              store.facts().toBuilder().setOptionsRevision(store.optionsRevision() + SKIPPED)));
    }
  }

  private void recover(StoreDescriptor store) {
    SurvivingRanges ranges = new SurvivingRanges(store, leaderless);
    edit.forget(store);
    edit.put(StoreDescriptor.of(store.facts()));
    for (PartitionDescriptor partition : ranges.inUse()) {
      edit.put(
          ranges.needsVoter(partition) ? partition.with(force(store, partition)) : partition,
          false);
    }
    ranges.former().forEach(partition -> edit.put(partition, true));
  }

  /** The other survivors keep their files, and get a vote once they have caught up. */
  private PartitionMembers force(StoreDescriptor store, PartitionDescriptor partition) {
    LeaderlessPartition found = Objects.requireNonNull(leaderless.get(partition.partitionId()));
    PartitionMembers before = partition.members();
    String voter = found.getCopiesCount() > 0 ? found.getCopies(0) : emptyHost(partition);
    List<String> nodes =
        Stream.concat(Stream.of(voter), survivors.keySet().stream().filter(before::isOn))
            .distinct()
            .limit(Math.max(1, store.options().getReplicas()))
            .toList();
    List<String> left =
        survivors.keySet().stream()
            .filter(node -> before.mayBeOn(node) || found.getCopiesList().contains(node))
            .filter(node -> !nodes.contains(node))
            .toList();
    int version = Math.toIntExact(before.version() + SKIPPED);
    SortedMap<String, Integer> incarnations = new TreeMap<>();
    nodes.forEach(node -> incarnations.put(node, version));
    forced.put(
        partition.partitionId(),
        ForcedGroup.newBuilder()
            .setPartitionId(partition.partitionId())
            .setNodeId(voter)
            .setDataId(Objects.requireNonNull(survivors.get(voter)).getDataId())
            .setIncarnation(version)
            .setTerm(found.getTerm())
            .setLastMergeId(edit.nextPartitionId() - 1)
            .build());
    return new PartitionMembers(
        nodes, incarnations, version, null, left, nodes.subList(1, nodes.size()));
  }

  /** Where a partition begins again that has no copy left. The balancer may move it afterwards. */
  private String emptyHost(PartitionDescriptor partition) {
    List<String> hosts =
        survivors.values().stream().filter(Survivor::getHasData).map(Survivor::getNodeId).toList();
    return hosts.get(Math.floorMod(partition.partitionId(), hosts.size()));
  }
}
