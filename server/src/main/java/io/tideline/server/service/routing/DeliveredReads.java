package io.tideline.server.service.routing;

import io.tideline.manager.StoreDescriptor;
import io.tideline.server.replica.Freshness;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.DefaultFreshness;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The freshness of one call that shows delivered data. Only its first view of a partition waits for
 * anything, because a replica never goes back. Other stores are read linearizably.
 *
 * <p>Threading: safe for the threads of the call.
 */
final class DeliveredReads implements DefaultFreshness {
  private final List<StoreDescriptor> stores;
  private final Freshness first;
  private final Set<Long> viewed = ConcurrentHashMap.newKeySet(2);

  DeliveredReads(List<StoreDescriptor> stores, Freshness first) {
    this.stores = stores;
    this.first = first;
  }

  @Override
  public Freshness of(Partition partition) {
    if (!isDelivered(partition)) {
      return Freshness.LINEARIZABLE;
    }
    return viewed.contains(partition.partitionId()) ? Freshness.AS_APPLIED : first;
  }

  @Override
  public void viewed(Partition partition) {
    if (isDelivered(partition)) {
      viewed.add(partition.partitionId());
    }
  }

  private boolean isDelivered(Partition partition) {
    for (StoreDescriptor store : stores) {
      if (store.partition(partition.partitionId()).isPresent()) {
        return true;
      }
    }
    return false;
  }
}
