package io.tideline.server.backup.restore;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.StoreOptions;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** The options by which a restored store would reach, or be taken for, another one. */
final class RestoredOptions {

  private RestoredOptions() {}

  /** Positions in the backed-up store's change stream mean nothing in the restored one's. */
  static StoreOptions withNewStream(StoreOptions options) {
    if (!options.hasChanges()) {
      return options;
    }
    long streamId = new SecureRandom().nextLong() | 1;
    return options.toBuilder()
        .setChanges(options.getChanges().toBuilder().setStreamId(streamId))
        .build();
  }

  /**
   * Only a store that takes its original's place delivers: a copy would write to live inboxes.
   *
   * @param isCopy whether it has another name, or only some timelines
   * @param others the cluster's stores, dropped ones included
   */
  static StoreOptions withSafeDelivery(
      String name,
      StoreOptions options,
      boolean isCopy,
      List<StoreDescriptor> others,
      Consumer<String> warnings) {
    Optional<String> reason =
        isCopy
            ? Optional.of("it is a copy, and would write to the inboxes of its original")
            : others.stream()
                .filter(other -> !Collections.disjoint(targets(other.options()), targets(options)))
                .map(other -> "store " + other.name() + " uses its inboxes or memberships")
                .findFirst();
    if (reason.isEmpty()) {
      return options;
    }
    if (options.hasDelivery()) {
      warnings.accept("store %s gets no delivery, because %s".formatted(name, reason.get()));
    }
    // The id stays, so that marks and records are recognised if it is given those stores later.
    return options.toBuilder().clearDelivery().build();
  }

  /** The stores to which a store delivers. */
  static List<String> targets(StoreOptions options) {
    DeliveryOptions delivery = options.getDelivery();
    return options.hasDelivery()
        ? List.of(delivery.getInboxStore(), delivery.getMembershipStore())
        : List.of();
  }
}
