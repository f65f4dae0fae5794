package io.tideline.server.service.repair;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.command.delivery.RepairStamp;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.FailureException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Tells from their stamps which partitions have yet to be repaired. Safe for many threads. */
public final class RepairStatus {

  private final Catalog catalog;
  private final Inspections inspections;

  /** The stamps that were seen, by partition. */
  private final Map<Long, Long> stamps = new ConcurrentHashMap<>();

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
      for (StoreDescriptor store : order.affected()) {
        for (PartitionDescriptor partition : store.partitions()) {
          try {
            if (!isRepaired(order, store, partition, part.context())) {
              unrepaired.add(partition.partitionId());
            }
          } catch (FailureException unreadable) {
            unrepaired.add(partition.partitionId());
          }
        }
      }
    }
    return unrepaired;
  }

  boolean isKnownRepaired(RepairOrder order, PartitionDescriptor partition) {
    return stamps.getOrDefault(partition.partitionId(), RepairStamp.NONE) == order.stamp();
  }

  boolean isRepaired(
      RepairOrder order, StoreDescriptor store, PartitionDescriptor partition, CallContext context)
      throws Exception {
    if (!isKnownRepaired(order, partition)) {
      stamps.put(partition.partitionId(), inspections.stamp(store, partition, context));
    }
    return isKnownRepaired(order, partition);
  }

  void forgetEndedPartitions() {
    stamps.keySet().removeIf(id -> catalog.storeOf(id).isEmpty());
  }
}
