package io.tideline.manager;

import io.tideline.proto.v1.ChangeStreamOptions;
import io.tideline.proto.v1.StoreOptions;

/** What an alteration leaves of the options that the cluster has set. */
final class LastingOptions {

  /** More than partitions take to hear of an alteration. */
  private static final long MARGIN_MILLIS = 600_000;

  private LastingOptions() {}

  /**
   * @param proposed has new ids, and the present time as that of the stream's alteration
   */
  static void keep(StoreOptions.Builder altered, StoreOptions present, StoreOptions proposed) {
    if (present.getDeliveryId() == 0) {
      altered.setDeliveryId(proposed.getDeliveryId());
    }
    if (altered.hasChanges()) {
      altered.setChanges(
          present.hasChanges()
              ? continued(present.getChanges(), altered.getChanges())
              : altered.getChanges().toBuilder().clearAlteredTimeMs().build());
    }
  }

  private static ChangeStreamOptions continued(
      ChangeStreamOptions present, ChangeStreamOptions asked) {
    long earlier = present.getRetentionMs();
    if (asked.getRetentionMs() == earlier) {
      return present;
    }
    long now = Math.max(asked.getAlteredTimeMs(), present.getAlteredTimeMs());
    if (present.getAlteredTimeMs() != 0
        && now - present.getAlteredTimeMs() <= earlier + MARGIN_MILLIS) {
      earlier = Math.min(earlier, present.getEarlierRetentionMs());
    }
    return present.toBuilder()
        .setRetentionMs(asked.getRetentionMs())
        .setAlteredTimeMs(now)
        .setEarlierRetentionMs(earlier)
        .build();
  }
}
