package io.tideline.server.service.messenger.device;

import com.google.common.hash.Hashing;
import io.tideline.server.service.routing.DeliveryStores;

/**
 * Who pulls, and when.
 *
 * @param user encoded
 * @param getsDirect whether the caller may read what the application has put into the inbox
 */
record Device(DeliveryStores stores, byte[] user, boolean getsDirect, long nowMillis) {

  /**
   * Changes when one of the three stores is restored or replaced. Never 0. A rebuilt cluster gives
   * the same ids again.
   */
  long storesHash() {
    return Hashing.murmur3_128()
            .newHasher()
            .putLong(stores.conversations().storeId())
            .putLong(stores.conversations().createTimeMillis())
            .putLong(stores.inboxes().storeId())
            .putLong(stores.inboxes().createTimeMillis())
            .putLong(stores.memberships().storeId())
            .putLong(stores.memberships().createTimeMillis())
            .hash()
            .asLong()
        | 1;
  }
}
