package io.tideline.server.service.admin;

import io.tideline.proto.v1.ChangeStreamOptions;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.delivery.DeliveryDefaults;
import java.security.SecureRandom;

/**
 * The options of a store that the cluster sets, whatever the caller gives. They are proposals: the
 * catalog keeps the ids that a store has, so concurrent requests agree.
 */
final class OutputOptions {

  /** JavaScript holds smaller numbers exactly. */
  private static final long ID_END = 1L << 53;

  private static final SecureRandom RANDOM = new SecureRandom();

  private OutputOptions() {}

  /** Gives new ids, fills in defaults, and leaves out what a newer client may have set. */
  static void propose(StoreOptions.Builder options) {
    options.clearDeliveryId();
    if (options.hasDelivery()) {
      options
          .setDelivery(DeliveryDefaults.filled(options.getDelivery()))
          .setDeliveryId(RANDOM.nextLong(1, ID_END));
    }
    if (options.hasChanges()) {
      options.setChanges(
          ChangeStreamOptions.newBuilder()
              .setRetentionMs(options.getChanges().getRetentionMs())
              .setStreamId(RANDOM.nextLong(1, ID_END)));
    }
  }

  /** Takes the ids that an earlier attempt has given. */
  static void takeIds(StoreOptions.Builder options, StoreOptions stored) {
    options.setDeliveryId(stored.getDeliveryId());
    if (options.hasChanges()) {
      options.getChangesBuilder().setStreamId(stored.getChanges().getStreamId());
    }
  }
}
