package io.tideline.server.service.repair;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.InspectResponse;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.command.delivery.RepairStamp;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.FailureException;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Tells from their stamps which partitions have yet to be repaired. Safe for many threads. */
public final class RepairStatus {

  /** How long a partition that does not answer may delay a user's call. */
  private static final long LOOK_MILLIS_MAX = 500;

  /**
   * @param order null if the store has none
   * @param isSettled set once no partition has to be asked about the order any more
   */
  private record Known(
      StoreDescriptor conversations, @Nullable RepairOrder order, AtomicBoolean isSettled) {}

  /** What is known while the catalog has this image, by store. */
  private record Orders(CatalogImage image, Map<Long, Known> byStore) {}

  private final Catalog catalog;
  private final Inspections inspections;

  /** By partition, the stamp of the last order for which it was seen to need nothing. */
  private final Map<Long, Long> stamps = new ConcurrentHashMap<>();

  /** Each pull, list and home page asks, and a store may have thousands of partitions. */
  private volatile @Nullable Orders orders;

  public RepairStatus(Catalog catalog, Inspections inspections) {
    this.catalog = catalog;
    this.inspections = inspections;
  }

  /**
   * The partitions of a conversation store and its targets that are not known to be repaired. It
   * takes at most half of the call's time.
   */
  public Set<Long> unrepaired(StoreDescriptor conversations, CallContext context) throws Exception {
    RepairOrder order = RepairOrder.of(conversations, catalog).orElse(null);
    if (order == null) {
      return Set.of();
    }
    Set<Long> unrepaired = new HashSet<>();
    try (CallContext.Part part = context.part(context.millisLeft() / 2)) {
      for (StoreDescriptor store : order.stores()) {
        for (PartitionDescriptor partition : store.partitions()) {
          if (isUnrepaired(order, store, partition, part.context())) {
            unrepaired.add(partition.partitionId());
          }
        }
      }
    }
    return unrepaired;
  }

  /** Differs after whatever needs a repair. */
  public long stamp(StoreDescriptor conversations) {
    RepairOrder order = known(conversations).order();
    return order == null ? RepairStamp.NONE : order.stamp();
  }

  /**
   * Whether {@link #unrepaired} would be empty. It soon gives up, and once true it reads nothing.
   */
  public boolean isRepaired(StoreDescriptor conversations, CallContext context) throws Exception {
    Known known = known(conversations);
    RepairOrder order = known.order();
    if (order == null || known.isSettled().get()) {
      return order != null;
    }
    boolean isSettled = true;
    try (CallContext.Part part =
        context.part(Math.min(LOOK_MILLIS_MAX, context.millisLeft() / 2))) {
      for (StoreDescriptor store : order.stores()) {
        for (PartitionDescriptor partition : store.partitions()) {
          if (isUnrepaired(order, store, partition, part.context())) {
            return false;
          }
          isSettled &= !mayNeedRepair(order, store, partition);
        }
      }
    }
    known.isSettled().set(isSettled);
    return true;
  }

  /** The image is read first, so an order is never older than the image that it is kept for. */
  @SuppressWarnings("ReferenceEquality") // Each change makes a new image, and a new descriptor.
  private Known known(StoreDescriptor conversations) {
    CatalogImage image = catalog.image();
    Orders present = orders;
    if (present == null || present.image() != image) {
      present = new Orders(image, new ConcurrentHashMap<>());
      orders = present;
    }
    Known known = present.byStore().get(conversations.storeId());
    if (known == null || known.conversations() != conversations) {
      RepairOrder order = RepairOrder.of(conversations, catalog).orElse(null);
      known = new Known(conversations, order, new AtomicBoolean());
      present.byStore().put(conversations.storeId(), known);
    }
    return known;
  }

  private boolean isUnrepaired(
      RepairOrder order, StoreDescriptor store, PartitionDescriptor partition, CallContext context)
      throws Exception {
    try {
      return missingStamp(order, store, partition, context).isPresent();
    } catch (FailureException unreadable) {
      return order.affects(store);
    }
  }

  /**
   * Reads nothing. The catalog does not know that a single node has lost its log, so sole replicas
   * are asked for their id floor in any case.
   */
  boolean mayNeedRepair(RepairOrder order, StoreDescriptor store, PartitionDescriptor partition) {
    return stamps.getOrDefault(partition.partitionId(), RepairStamp.NONE) != order.stamp()
        && (order.affects(store) || inspections.isOnlyHere(partition));
  }

  /** The stamp that a partition gets after its repair; empty if it needs none. */
  OptionalLong missingStamp(
      RepairOrder order, StoreDescriptor store, PartitionDescriptor partition, CallContext context)
      throws Exception {
    if (mayNeedRepair(order, store, partition)) {
      InspectResponse state = inspections.state(store, partition, context);
      long due = order.stamp() ^ (state.getFloorTimeMs() << 1);
      if (state.getRepairedStamp() != due
          && (order.affects(store) || state.getFloorTimeMs() != 0)) {
        return OptionalLong.of(due);
      }
      stamps.put(partition.partitionId(), order.stamp());
    }
    return OptionalLong.empty();
  }

  void forgetEndedPartitions() {
    stamps.keySet().removeIf(id -> catalog.storeOf(id).isEmpty());
  }
}
