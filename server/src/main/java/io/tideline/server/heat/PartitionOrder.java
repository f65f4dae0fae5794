package io.tideline.server.heat;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.HeatBucket;
import io.tideline.proto.internal.v1.StoreState;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

/** Numbers the partitions of all live stores from 0: by the id of the store, then by key. */
final class PartitionOrder {

  /** The partitions {@code [from, to)}. */
  record Slice(int from, int to) {

    int size() {
      return to - from;
    }

    Slice within(Slice other) {
      int start = Math.max(from, other.from);
      return new Slice(start, Math.max(start, Math.min(to, other.to)));
    }
  }

  private final CatalogImage image;
  private final List<PartitionDescriptor> partitions = new ArrayList<>();

  PartitionOrder(CatalogImage image) {
    this.image = image;
    for (StoreDescriptor store : image.stores()) {
      if (store.state() == StoreState.LIVE) {
        partitions.addAll(store.partitions());
      }
    }
  }

  PartitionDescriptor get(int index) {
    return partitions.get(index);
  }

  String storeName(int index) {
    return image.find(get(index).storeId()).orElseThrow().name();
  }

  /**
   * @param storeId 0 for all stores
   */
  Slice ofStore(long storeId) {
    return storeId == 0
        ? new Slice(0, partitions.size())
        : new Slice(first(p -> p.storeId() >= storeId), first(p -> p.storeId() > storeId));
  }

  /** Those that have some of a bucket's keys; none if its stores are gone. */
  Slice of(HeatBucket bucket) {
    byte[] start = bucket.getStartKey().toByteArray();
    byte[] end = bucket.getEndKey().toByteArray();
    return new Slice(
        first(
            p ->
                p.storeId() == bucket.getFirstStoreId()
                    ? p.end().length == 0 || Arrays.compareUnsigned(p.end(), start) > 0
                    : p.storeId() > bucket.getFirstStoreId()),
        first(
            p ->
                p.storeId() == bucket.getLastStoreId()
                    ? end.length > 0 && Arrays.compareUnsigned(p.start(), end) >= 0
                    : p.storeId() > bucket.getLastStoreId()));
  }

  /** Binary search for a condition that holds from some partition on. */
  private int first(Predicate<PartitionDescriptor> condition) {
    int low = 0;
    int high = partitions.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (condition.test(partitions.get(middle))) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }
}
