package io.tideline.manager;

import io.tideline.proto.internal.v1.AccessRecord;
import io.tideline.proto.internal.v1.AccountRecord;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.NextIds;
import io.tideline.proto.internal.v1.Retirement;
import io.tideline.proto.internal.v1.StoreState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.pcollections.TreePMap;

/**
 * An image in the course of a change. Notes which records differ.
 *
 * <p>Threading: confined to one thread.
 */
final class CatalogEdit {

  private final CatalogImage before;
  private TreePMap<Long, StoreDescriptor> stores;
  private TreePMap<String, Long> names;
  private PartitionIndex index;
  private long nextStoreId;
  private long nextPartitionId;
  private Set<String> drained;
  private ClusterNodes nodes;
  private AccessImage access;
  private ErasureDelta erasures = ErasureDelta.NONE;

  private final Set<Long> changedStores = new TreeSet<>();
  private final Set<Long> changedPartitions = new TreeSet<>();
  private final Set<String> changedAccounts = new TreeSet<>();
  private final List<IssuerDelta> changedIssuers = new ArrayList<>();
  private final List<Retirement> retired = new ArrayList<>();

  CatalogEdit(CatalogImage before) {
    this.before = before;
    this.stores = before.byId();
    this.names = before.names();
    this.index = before.index();
    this.nextStoreId = before.nextStoreId();
    this.nextPartitionId = before.nextPartitionId();
    this.drained = before.drained();
    this.nodes = before.nodes();
    this.access = before.access();
  }

  /** Everything as it is by now. */
  CatalogImage image() {
    return new CatalogImage(
        stores,
        names,
        index,
        nextStoreId,
        nextPartitionId,
        drained,
        nodes,
        access,
        before.erasures().with(erasures),
        before.trail().with(changedStores, changedPartitions));
  }

  CatalogTransition end(CatalogOutcome outcome) {
    CatalogImage after = image();
    return new CatalogTransition(
        outcome,
        after,
        new CatalogDelta(
            changedStores.stream()
                .flatMap(id -> after.find(id).stream())
                .map(StoreDescriptor::facts)
                .toList(),
            changedStores.stream().filter(id -> after.find(id).isEmpty()).toList(),
            changedPartitions.stream()
                .flatMap(id -> after.partition(id).stream())
                .map(p -> p.toRecord(after.isFormer(p)))
                .toList(),
            changedPartitions.stream().filter(id -> after.partition(id).isEmpty()).toList(),
            nextStoreId == before.nextStoreId() && nextPartitionId == before.nextPartitionId()
                ? null
                : NextIds.newBuilder()
                    .setStoreId(nextStoreId)
                    .setPartitionId(nextPartitionId)
                    .build(),
            drained.equals(before.drained()) ? null : drained,
            nodes.equals(before.nodes()) ? null : nodes,
            accessDelta(),
            erasures));
  }

  private AccessDelta accessDelta() {
    return new AccessDelta(
        changedAccounts.stream().flatMap(name -> access.find(name).stream()).toList(),
        changedAccounts.stream().filter(name -> access.find(name).isEmpty()).toList(),
        access.settings().equals(before.access().settings()) ? null : access.settings(),
        changedIssuers,
        retired);
  }

  Optional<StoreDescriptor> store(long storeId) {
    return Optional.ofNullable(stores.get(storeId));
  }

  Optional<StoreDescriptor> store(String name) {
    return Optional.ofNullable(names.get(name)).map(stores::get);
  }

  Optional<StoreDescriptor> storeOf(long partitionId) {
    return index.storeOf(partitionId).map(stores::get);
  }

  Iterable<StoreDescriptor> stores() {
    return stores.values();
  }

  int storeCount() {
    return stores.size();
  }

  /** With the next free ids of partitions. */
  long takePartitionIds(int count) {
    long first = nextPartitionId;
    nextPartitionId += count;
    return first;
  }

  long nextPartitionId() {
    return nextPartitionId;
  }

  /** Leaves out so many ids of stores, and of partitions. */
  void skipIds(int count) {
    nextStoreId += count;
    nextPartitionId += count;
  }

  long takeStoreId() {
    return nextStoreId++;
  }

  long nextStoreId() {
    return nextStoreId;
  }

  Set<String> drained() {
    return drained;
  }

  void setDrained(Set<String> changed) {
    drained = Set.copyOf(changed);
  }

  ClusterNodes nodes() {
    return nodes;
  }

  boolean isActive(ClusterVersion version) {
    return nodes.getActiveVersion() >= version.number();
  }

  void setNodes(ClusterNodes changed) {
    nodes = changed;
  }

  AccessImage access() {
    return access;
  }

  /** As they were before the change. */
  ErasureImage erasures() {
    return before.erasures();
  }

  /** Once in a change. */
  void changeErasures(ErasureDelta delta) {
    erasures = delta;
  }

  void putAccount(AccountRecord record) {
    access = access.with(record);
    changedAccounts.add(record.getAccount().getName());
  }

  void dropAccount(String name) {
    access = access.without(name);
    changedAccounts.add(name);
  }

  void changeIssuer(IssuerDelta delta) {
    access = access.with(delta);
    changedIssuers.add(delta);
  }

  /** Does nothing before cluster version 0.8. A clock that has gone back undoes nothing. */
  void retire(Retirement retirement) {
    if (isActive(ClusterVersion.V0_8) && !access.retirements().covers(retirement)) {
      access = access.with(retirement);
      retired.add(retirement);
    }
  }

  void setAccessSettings(AccessRecord changed) {
    access = access.with(changed);
  }

  /**
   * Adds a store, with its partitions, that has been there before.
   *
   * @throws IllegalArgumentException if it breaks an invariant
   */
  void load(StoreDescriptor store) {
    if (store.storeId() >= nextStoreId || stores.containsKey(store.storeId())) {
      throw new IllegalArgumentException("store id " + store.storeId() + " is not free");
    }
    put(store);
    store.partitions().forEach(partition -> load(partition, false));
    store.formerPartitions().forEach(partition -> load(partition, true));
  }

  private void load(PartitionDescriptor partition, boolean isFormer) {
    if (partition.partitionId() >= nextPartitionId) {
      throw new IllegalArgumentException(
          "partition id " + partition.partitionId() + " is not free");
    }
    index = index.with(partition, isFormer);
  }

  /** Puts a store that is new, or of which other facts hold now. */
  StoreDescriptor put(StoreDescriptor store) {
    long id = store.storeId();
    Long holder = names.get(store.name());
    if (store.state() == StoreState.PURGING || RestoreChanges.awaitsName(store)) {
      names = Objects.equals(holder, id) ? names.minus(store.name()) : names;
    } else if (holder != null && holder != id) {
      throw new IllegalArgumentException(
          "stores " + holder + " and " + id + " hold name " + store.name());
    } else {
      names = names.plus(store.name(), id);
    }
    stores = stores.plus(id, store);
    changedStores.add(id);
    return store;
  }

  /** Puts a partition that is new, or different. */
  void put(PartitionDescriptor partition, boolean isFormer) {
    StoreDescriptor store = Objects.requireNonNull(stores.get(partition.storeId()));
    long id = partition.partitionId();
    Optional<PartitionDescriptor> inUse = store.partition(id);
    if (isFormer || inUse.isEmpty() || !PartitionIndex.areAlike(inUse.get(), partition)) {
      inUse.ifPresent(old -> index = index.without(old, false));
      store.formerPartition(id).ifPresent(old -> index = index.without(old, true));
      index = index.with(partition, isFormer);
    }
    stores =
        stores.plus(
            store.storeId(),
            isFormer ? store.without(partition).withFormer(partition) : store.with(partition));
    changedPartitions.add(id);
  }

  /** Forgets a partition that others have taken the place of. */
  void forgetFormer(PartitionDescriptor partition) {
    StoreDescriptor store = Objects.requireNonNull(stores.get(partition.storeId()));
    index = index.without(partition, true);
    stores = stores.plus(store.storeId(), store.without(partition));
    changedPartitions.add(partition.partitionId());
  }

  void forget(StoreDescriptor store) {
    for (PartitionDescriptor partition : store.formerPartitions()) {
      index = index.without(partition, true);
      changedPartitions.add(partition.partitionId());
    }
    for (PartitionDescriptor partition : store.partitions()) {
      index = index.without(partition, false);
      changedPartitions.add(partition.partitionId());
    }
    stores = stores.minus(store.storeId());
    changedStores.add(store.storeId());
  }

  /** How many partitions a node has, of all stores. */
  int copiesOn(String nodeId) {
    return index.on(nodeId).size();
  }

  /**
   * How many partitions the node has that has most of them, of those that get some of these.
   *
   * @param candidates ids of the nodes that are looked at
   */
  long mostOnANode(Iterable<String> candidates, Iterable<PartitionDescriptor> partitions) {
    Map<String, Integer> more = new HashMap<>();
    for (PartitionDescriptor partition : partitions) {
      partition.members().placed().forEach(node -> more.merge(node, 1, Integer::sum));
    }
    long most = 0;
    for (String node : candidates) {
      Integer added = more.get(node);
      if (added != null) {
        most = Math.max(most, index.on(node).size() + (long) added);
      }
    }
    return most;
  }
}
