package io.tideline.manager;

import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.NextIds;
import io.tideline.proto.internal.v1.PartitionRecord;
import io.tideline.proto.internal.v1.StoreRecord;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What one change does to an image: the records to write and to delete.
 *
 * @param stores that are new or different
 * @param forgottenStores ids of stores that are gone
 * @param partitions that are new or different
 * @param forgottenPartitions ids of partitions that are gone
 * @param next ids to give next; null if that does not change
 * @param drained all nodes that are to have no copies; null if that does not change
 * @param nodes all nodes of the cluster; null if that does not change
 * @param access what happens to accounts
 * @param erasures what happens to erasures
 */
public record CatalogDelta(
    List<StoreRecord> stores,
    List<Long> forgottenStores,
    List<PartitionRecord> partitions,
    List<Long> forgottenPartitions,
    @Nullable NextIds next,
    @Nullable Set<String> drained,
    @Nullable ClusterNodes nodes,
    AccessDelta access,
    ErasureDelta erasures) {

  public CatalogDelta {
    stores = List.copyOf(stores);
    forgottenStores = List.copyOf(forgottenStores);
    partitions = List.copyOf(partitions);
    forgottenPartitions = List.copyOf(forgottenPartitions);
  }

  /** Whether nothing changes. */
  public boolean isEmpty() {
    return stores.isEmpty()
        && forgottenStores.isEmpty()
        && partitions.isEmpty()
        && forgottenPartitions.isEmpty()
        && next == null
        && drained == null
        && nodes == null
        && access.equals(AccessDelta.NONE)
        && erasures.equals(ErasureDelta.NONE);
  }
}
