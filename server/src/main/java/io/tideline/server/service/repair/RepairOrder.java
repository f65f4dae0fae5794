package io.tideline.server.service.repair;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.server.catalog.Catalog;
import java.util.List;
import java.util.Optional;

/**
 * The repair that a conversation store and its two targets need. It follows from the catalog alone.
 *
 * @param stamp changes with each restore, recovery, replaced store and repair of memberships
 * @param affected the stores whose partitions need it
 * @param hasLostWrites false if only applications may have damaged membership records
 */
record RepairOrder(
    StoreDescriptor conversations,
    StoreDescriptor inboxes,
    StoreDescriptor memberships,
    long stamp,
    List<StoreDescriptor> affected,
    boolean hasLostWrites) {

  /** Empty without delivery, and while a target is missing. */
  static Optional<RepairOrder> of(StoreDescriptor conversations, Catalog catalog) {
    if (conversations.state() != StoreState.LIVE || !conversations.options().hasDelivery()) {
      return Optional.empty();
    }
    DeliveryOptions delivery = conversations.options().getDelivery();
    StoreDescriptor inboxes = catalog.find(delivery.getInboxStore()).orElse(null);
    StoreDescriptor memberships = catalog.find(delivery.getMembershipStore()).orElse(null);
    if (inboxes == null || memberships == null) {
      return Optional.empty();
    }
    List<StoreDescriptor> all = List.of(conversations, memberships, inboxes);
    long recovery = catalog.image().nodes().getRecovery().getGeneration();
    List<StoreDescriptor> affected = List.of();
    if (recovery != 0 || all.stream().anyMatch(store -> store.facts().hasRestore())) {
      affected = all;
    } else if (Math.max(inboxes.storeId(), memberships.storeId()) > conversations.storeId()) {
      // A target that was created later may have replaced one, and has to be filled.
      affected = List.of(conversations);
    }
    boolean hasLostWrites = !affected.isEmpty();
    int repairs = conversations.facts().getMembershipRepairs();
    if (repairs > 0 && affected.size() < all.size()) {
      affected = List.of(conversations, memberships);
    }
    long stamp = stamp(all, recovery + ((long) repairs << Integer.SIZE));
    return Optional.of(
        new RepairOrder(conversations, inboxes, memberships, stamp, affected, hasLostWrites));
  }

  List<StoreDescriptor> stores() {
    return List.of(conversations, memberships, inboxes);
  }

  boolean affects(StoreDescriptor store) {
    return affected.stream().anyMatch(one -> one.storeId() == store.storeId());
  }

  /** With the stores' times, because a rebuilt cluster gives their ids again. Never 0. */
  private static long stamp(List<StoreDescriptor> stores, long recovery) {
    Hasher hash = Hashing.sha256().newHasher().putLong(recovery);
    stores.forEach(store -> hash.putLong(store.storeId()).putLong(store.createTimeMillis()));
    return hash.hash().asLong() | 1;
  }
}
