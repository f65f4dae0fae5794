package io.tideline.server.recovery;

import static java.util.stream.Collectors.toMap;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.Home;
import io.tideline.manager.LostSplits;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.ForcedGroup;
import io.tideline.proto.internal.v1.LeaderlessPartition;
import io.tideline.proto.internal.v1.LostSplit;
import io.tideline.proto.internal.v1.NodeCopies;
import io.tideline.proto.internal.v1.RecoverResponse;
import io.tideline.proto.internal.v1.RecoveryRecord;
import io.tideline.proto.internal.v1.StoreLoss;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.internal.v1.Survivor;
import io.tideline.proto.internal.v1.UnsafeRecovery;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.recovery.Survivors.Copy;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The catalog change that recovers a cluster, and what it may lose. The description comes from
 * applying that change to a copy of the catalog, so it cannot differ from what is done.
 */
final class RecoveryPlan {

  private final CatalogImage before;
  private final Survivors survivors;
  private final Map<Long, ForcedGroup> forcedBefore;
  private final UnsafeRecovery recovery;
  private final CatalogImage after;
  private final List<StoreLoss> losses;

  /** The catalog before, with the splits that only the partitions' logs have. */
  private final CatalogImage completed;

  /**
   * @param before the most advanced catalog
   * @param nodes all of the cluster; those that are not among the survivors are lost
   */
  RecoveryPlan(
      CatalogImage before,
      List<ClusterNode> nodes,
      Survivors survivors,
      List<String> lostZones,
      long nowMillis) {
    this.before = before;
    this.survivors = survivors;
    this.forcedBefore = forced(before);
    List<LostSplit> splits =
        survivors.catalogHasMajority() ? List.of() : survivors.splitsFrom(before.nextPartitionId());
    this.completed = LostSplits.plannedIn(before, splits);
    this.recovery =
        recovery(nodes, splits, nowMillis).toBuilder()
            .addAllLostZones(Home.of(before.nodes()).isSet() ? lostZones : List.of())
            .build();
    this.after = before.apply(change(), nowMillis).image();
    Map<Long, ForcedGroup> forced = forced(after);
    this.losses = after.stores().stream().flatMap(one -> loss(one, forced).stream()).toList();
  }

  private static Map<Long, ForcedGroup> forced(CatalogImage image) {
    return image.nodes().getRecovery().getGroupsList().stream()
        .collect(toMap(ForcedGroup::getPartitionId, group -> group));
  }

  private UnsafeRecovery recovery(List<ClusterNode> nodes, List<LostSplit> splits, long nowMillis) {
    UnsafeRecovery.Builder planned =
        UnsafeRecovery.newBuilder()
            .setTimeMs(nowMillis)
            .addAllPresent(nodes)
            .addAllSplits(splits)
            .setForcesCatalog(!survivors.catalogHasMajority());
    nodes.stream()
        .map(ClusterNode::getNodeId)
        .filter(id -> survivors.node(id).isEmpty())
        .forEach(planned::addLostNodes);
    for (NodeCopies node : survivors.nodes()) {
      planned.addSurvivors(
          Survivor.newBuilder()
              .setNodeId(node.getNodeId())
              .setDataId(node.getDataId())
              .setHasData(survivors.hasData(node.getNodeId())));
    }
    completed.stores().stream()
        .filter(this::mayHaveWrites)
        .flatMap(StoreDescriptor::allPartitions)
        .filter(partition -> !hasMajority(partition))
        .map(PartitionDescriptor::partitionId)
        .forEach(
            id ->
                planned.addPartitions(
                    LeaderlessPartition.newBuilder()
                        .setPartitionId(id)
                        .addAllCopies(survivors.copies(id).stream().map(Copy::nodeId).toList())
                        .setTerm(survivors.nextTerm(id))));
    return planned.build();
  }

  /** A store may have gone live by a change that the catalog has lost. */
  private boolean mayHaveWrites(StoreDescriptor store) {
    return store.state() == StoreState.LIVE
        || store.state() == StoreState.DROPPED
        || (store.state() == StoreState.CREATING && !survivors.catalogHasMajority());
  }

  private boolean hasMajority(PartitionDescriptor partition) {
    return isBeingForced(partition)
        || survivors.hasMajority(
            partition.partitionId(),
            node ->
                partition.members().isPlacedOn(node) ? partition.members().incarnation(node) : -1);
  }

  /**
   * Whether an earlier recovery has given it a voter that is there, and has not opened it since.
   */
  private boolean isBeingForced(PartitionDescriptor partition) {
    ForcedGroup group = forcedBefore.get(partition.partitionId());
    return group != null
        && partition.members().incarnation(group.getNodeId()) == group.getIncarnation()
        && survivors
            .node(group.getNodeId())
            .filter(node -> node.getDataId().equals(group.getDataId()))
            .isPresent()
        && survivors.copies(partition.partitionId()).stream()
            .allMatch(copy -> copy.state().getLastTerm() < group.getTerm());
  }

  private Optional<StoreLoss> loss(StoreDescriptor store, Map<Long, ForcedGroup> forced) {
    StoreLoss.Builder loss =
        StoreLoss.newBuilder().setStore(store.name()).setPartitions(store.partitions().size());
    for (PartitionDescriptor partition : store.partitions()) {
      long id = partition.partitionId();
      ForcedGroup group = forced.get(id);
      if (group == null || group.equals(forcedBefore.get(id))) {
        continue;
      }
      List<Copy> copies = survivors.copies(id);
      if (copies.isEmpty()) {
        loss.addEmptyPartitions(id);
        continue;
      }
      long timeMillis = copies.getFirst().state().getTimeMs();
      if (loss.getForcedPartitionsCount() == 0 || timeMillis < loss.getCompleteThroughMs()) {
        loss.setCompleteThroughMs(timeMillis);
      }
      loss.addForcedPartitions(id);
      if (copies.getFirst().state().getDamaged()) {
        loss.addDamagedPartitions(id);
      }
    }
    return loss.getForcedPartitionsCount() + loss.getEmptyPartitionsCount() == 0
        ? Optional.empty()
        : Optional.of(loss.build());
  }

  CatalogChange change() {
    return CatalogChange.newBuilder().setUnsafeRecovery(recovery).build();
  }

  /** The catalog after the change. */
  CatalogImage after() {
    return after;
  }

  boolean forcesCatalog() {
    return recovery.getForcesCatalog();
  }

  /** Whether some group has no majority. */
  boolean isNeeded() {
    return forcesCatalog() || !losses.isEmpty();
  }

  /** For the operator. */
  RecoverResponse describe() {
    RecoverResponse.Builder plan =
        RecoverResponse.newBuilder()
            .addAllLostNodes(recovery.getLostNodesList())
            .addAllStores(losses)
            .setFinalizes(isNeeded() && after.activeVersion() != before.activeVersion());
    if (isNeeded() && !Home.of(after.nodes()).equals(Home.of(before.nodes()))) {
      plan.addAllHome(after.nodes().getHomeList());
    }
    survivors.nodes().forEach(node -> plan.addSurvivors(node.getNodeId()));
    if (forcesCatalog()) {
      Copy catalog = survivors.copies(PartitionHost.CATALOG_PARTITION).getFirst();
      plan.setCatalogNode(catalog.nodeId()).setCatalogTimeMs(catalog.state().getTimeMs());
      // Only a damaged copy of the catalog can have told a node of them.
      survivors.groupIds().stream()
          .filter(id -> id >= before.nextPartitionId() && completed.storeOf(id).isEmpty())
          .forEach(plan::addUnknownPartitions);
    }
    RecoveryRecord last = before.nodes().getRecovery();
    if (last.getGeneration() > 0
        && last.getLostNodesList().containsAll(recovery.getLostNodesList())) {
      plan.setRecoveredBefore(true).setStartingGroups(startingGroups());
    }
    return plan.build();
  }

  private int startingGroups() {
    long partitions =
        forcedBefore.keySet().stream()
            .filter(id -> before.storeOf(id).filter(StoreDescriptor::isKept).isPresent())
            .filter(id -> before.partition(id).filter(one -> !before.isFormer(one)).isPresent())
            .filter(id -> !survivors.isLed(id))
            .count();
    return Math.toIntExact(partitions) + (survivors.isLed(PartitionHost.CATALOG_PARTITION) ? 0 : 1);
  }
}
