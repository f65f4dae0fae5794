package io.tideline.manager;

import io.tideline.proto.internal.v1.PartitionRecord;
import io.tideline.proto.internal.v1.StoreRecord;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.StoreOptions;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedCollection;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * A store with its partitions, as of one moment. Immutable; a change of a partition copies a few
 * nodes of trees.
 */
public final class StoreDescriptor {

  private final StoreRecord facts;

  /** In use, by their start. */
  private final TreePMap<byte[], PartitionDescriptor> ranges;

  /** In use, by id. */
  private final TreePMap<Long, PartitionDescriptor> inUse;

  /** Others have taken their place, by id. */
  private final TreePMap<Long, PartitionDescriptor> former;

  private StoreDescriptor(
      StoreRecord facts,
      TreePMap<byte[], PartitionDescriptor> ranges,
      TreePMap<Long, PartitionDescriptor> inUse,
      TreePMap<Long, PartitionDescriptor> former) {
    this.facts = facts;
    this.ranges = ranges;
    this.inUse = inUse;
    this.former = former;
  }

  /** One of which the partitions are not known yet. */
  public static StoreDescriptor of(StoreRecord facts) {
    return new StoreDescriptor(
        facts, TreePMap.empty(Arrays::compareUnsigned), TreePMap.empty(), TreePMap.empty());
  }

  /**
   * The store that records tell of.
   *
   * @param partitions of the store, in any order
   * @throws IllegalArgumentException if those in use do not cover all identifiers, each once
   */
  public static StoreDescriptor of(StoreRecord facts, Collection<PartitionRecord> partitions) {
    StoreDescriptor store = of(facts);
    for (PartitionRecord record : partitions) {
      PartitionDescriptor partition = PartitionDescriptor.of(record);
      if (partition.storeId() != store.storeId()) {
        throw new IllegalArgumentException(
            "partition %d is of store %d, not of %d"
                .formatted(partition.partitionId(), partition.storeId(), store.storeId()));
      }
      store = record.getFormer() ? store.withFormer(partition) : store.with(partition);
    }
    store.requireWhole();
    return store;
  }

  private void requireWhole() {
    byte[] start = {};
    for (PartitionDescriptor partition : partitions()) {
      if (!Arrays.equals(start, partition.start())) {
        throw new IllegalArgumentException(
            "partition %d does not continue the ranges of store %s"
                .formatted(partition.partitionId(), name()));
      }
      start = partition.end();
    }
    if (ranges.isEmpty() || start.length > 0 || ranges.size() != inUse.size()) {
      throw new IllegalArgumentException(
          "the partitions of store " + name() + " do not reach the last identifier");
    }
  }

  /** All but the partitions, as in the catalog and between nodes. */
  public StoreRecord facts() {
    return facts;
  }

  /** Unique in the cluster, never reused, at least 1. */
  public long storeId() {
    return facts.getStoreId();
  }

  public String name() {
    return facts.getName();
  }

  /** 1 to 4 fields. */
  public List<IdentifierField> schema() {
    return facts.getIdentifierSchemaList();
  }

  /** With all defaults filled in. */
  public StoreOptions options() {
    return facts.getOptions();
  }

  /**
   * How often the options were altered; of two sets of options the one with the larger revision is
   * in force.
   */
  public long optionsRevision() {
    return facts.getOptionsRevision();
  }

  /** The cluster's active version, which the partitions get with the options. */
  public ClusterVersion clusterVersion() {
    return ClusterVersion.of(facts.getClusterVersion());
  }

  public StoreState state() {
    return facts.getState();
  }

  /** Whether it serves, or is about to: its copies are needed. */
  public boolean isKept() {
    return state() == StoreState.LIVE
        || state() == StoreState.CREATING
        || state() == StoreState.RESTORING;
  }

  /** Milliseconds since the epoch. */
  public long createTimeMillis() {
    return facts.getCreateTimeMs();
  }

  /** No entry is older, unless it came with its own time. A restored store is younger than this. */
  public long oldestEntryTimeMillis() {
    return facts.hasRestore() ? facts.getRestore().getOldestEntryTimeMs() : createTimeMillis();
  }

  /** When it was dropped, 0 if it was not. */
  public long dropTimeMillis() {
    return facts.getDropTimeMs();
  }

  /** Those in use, in key order, without gap or overlap, from the first to the last identifier. */
  public SequencedCollection<PartitionDescriptor> partitions() {
    return ranges.sequencedValues();
  }

  /** Others have taken their place. They are kept until every node that has them has the others. */
  public List<PartitionDescriptor> formerPartitions() {
    return List.copyOf(former.values());
  }

  /** The partition of an id that timelines lie in. */
  public Optional<PartitionDescriptor> partition(long partitionId) {
    return Optional.ofNullable(inUse.get(partitionId));
  }

  /** The partition of an id that others have taken the place of. */
  public Optional<PartitionDescriptor> formerPartition(long partitionId) {
    return Optional.ofNullable(former.get(partitionId));
  }

  /**
   * All partitions of which a node may have data: those that others have taken the place of, those
   * in use, and those that will take the place of others. Each comes before its successors.
   */
  public Stream<PartitionDescriptor> allPartitions() {
    return Stream.concat(
        former.values().stream(),
        partitions().stream()
            .flatMap(p -> Stream.concat(Stream.of(p), p.ownSuccessors().stream())));
  }

  /** Partitions with successors, in use or not. */
  public List<PartitionDescriptor> withSuccessors() {
    return Stream.concat(former.values().stream(), partitions().stream())
        .filter(partition -> !partition.successors().isEmpty())
        .toList();
  }

  /** The partition a timeline lies in. */
  public PartitionDescriptor partitionOf(byte[] identifier) {
    Map.@Nullable Entry<byte[], PartitionDescriptor> found = ranges.floorEntry(identifier);
    return Objects.requireNonNull(found, "the first range starts at the first identifier")
        .getValue();
  }

  /**
   * Whether a partition was made by a split or a merge that a node may have yet to carry out. It
   * then makes its copy of what it has of the earlier ones, also after a restart: the copies must
   * stay where they are until those are forgotten.
   */
  public boolean isYetToBeMade(long partitionId) {
    return former.values().stream()
        .flatMap(earlier -> earlier.successors().stream())
        .anyMatch(successor -> successor.partitionId() == partitionId);
  }

  /** Whether a request that may be repeated brought the store to its present state. */
  boolean isOf(String request) {
    return !request.isEmpty() && request.equals(facts.getRequestId());
  }

  /** The same partitions, with other facts about the store. */
  public StoreDescriptor with(StoreRecord changed) {
    return new StoreDescriptor(changed, ranges, inUse, former);
  }

  StoreDescriptor with(StoreRecord.Builder changed) {
    return with(changed.build());
  }

  StoreDescriptor with(StoreState state) {
    return with(facts.toBuilder().setState(state));
  }

  /** With a partition in use, new or in the place of itself. */
  StoreDescriptor with(PartitionDescriptor partition) {
    return new StoreDescriptor(
        facts,
        ranges.plus(partition.start(), partition),
        inUse.plus(partition.partitionId(), partition),
        former);
  }

  /** With a partition that others have taken the place of. */
  StoreDescriptor withFormer(PartitionDescriptor partition) {
    return new StoreDescriptor(
        facts, ranges, inUse, former.plus(partition.partitionId(), partition));
  }

  /** Without a partition, in use or not. */
  StoreDescriptor without(PartitionDescriptor partition) {
    long id = partition.partitionId();
    return inUse.containsKey(id)
        ? new StoreDescriptor(facts, ranges.minus(partition.start()), inUse.minus(id), former)
        : new StoreDescriptor(facts, ranges, inUse, former.minus(id));
  }

  @Override
  public boolean equals(Object o) {
    return o instanceof StoreDescriptor other
        && facts.equals(other.facts)
        && inUse.equals(other.inUse)
        && former.equals(other.former);
  }

  @Override
  public int hashCode() {
    return facts.hashCode();
  }

  @Override
  public String toString() {
    return "store %s, id %d, %s, %d partitions"
        .formatted(name(), storeId(), state(), ranges.size());
  }

  /** Where it delivers, or did when that was switched off; the default instance if it never has. */
  public DeliveryOptions lastDelivery() {
    return options().hasDelivery() ? options().getDelivery() : facts().getLastDelivery();
  }

  /** The names of the inbox and the membership store of its {@link #lastDelivery}. */
  public List<String> deliveryTargets() {
    DeliveryOptions delivery = lastDelivery();
    return delivery.getInboxStore().isEmpty()
        ? List.of()
        : List.of(delivery.getInboxStore(), delivery.getMembershipStore());
  }
}
