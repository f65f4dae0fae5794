package io.tideline.server.service.routing;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FEATURE_NOT_ACTIVE;

import io.tideline.manager.ClusterVersion;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.service.error.Failure;

/** Refuses calls that need a version which the cluster has not activated. Holds no state. */
public final class VersionGate {

  private final Catalog catalog;
  private final Stores stores;

  public VersionGate(Catalog catalog, Stores stores) {
    this.catalog = catalog;
    this.stores = stores;
  }

  /** Whether a version is active, through whichever node it was activated before this call. */
  public boolean isActive(ClusterVersion version) {
    if (!isActiveHere(version)) {
      stores.awaitCurrent();
    }
    return isActiveHere(version);
  }

  /** As {@link #isActive}, by what this node has heard so far. Never waits. */
  public boolean isActiveHere(ClusterVersion version) {
    return catalog.image().activeVersion().isAtLeast(version);
  }

  /**
   * Refuses as FEATURE_NOT_ACTIVE unless a version is active.
   *
   * @param feature as callers know it, for example "erase"
   */
  public void require(ClusterVersion version, String feature) {
    if (!isActive(version)) {
      ClusterVersion active = catalog.image().activeVersion();
      throw Failure.of(
              ERROR_REASON_FEATURE_NOT_ACTIVE,
              ("%s needs cluster version %s, but %s is active; upgrade all nodes, then run"
                      + " `tideline cluster finalize`")
                  .formatted(feature, version, active))
          .withValue(active.toString())
          .withLimit(version.toString())
          .toException();
    }
  }
}
