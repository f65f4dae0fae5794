package io.tideline.server.catalog;

import static io.tideline.manager.ClusterVersion.FLOOR;
import static io.tideline.manager.ClusterVersion.NEWEST;

import io.tideline.manager.ClusterVersion;
import io.tideline.server.health.Diagnosis;
import java.util.Optional;

/**
 * Tells whether this node serves applications, which it does from cluster version {@link
 * ClusterVersion#FLOOR} on. So no handler asks for that version, or for an earlier one.
 *
 * <p>A partition learns the version after the catalog. Until then its leader refuses writes.
 *
 * <p>Threading: safe for many threads; nothing blocks.
 */
public final class VersionFloor {

  private final Catalog catalog;

  /** The version never falls, so calls need not look at the catalog afterwards. */
  private volatile boolean isReached;

  public VersionFloor(Catalog catalog) {
    this.catalog = catalog;
  }

  /** Why this node serves only administration, and the way out. Anybody may read it. */
  public Optional<String> obstacle() {
    if (isReached) {
      return Optional.empty();
    }
    ClusterVersion active = catalog.image().activeVersion();
    if (!active.isBelowFloor()) {
      isReached = true;
      return Optional.empty();
    }
    return Optional.of(
        ("%s, because cluster version %s is below %s. The version rises by itself once every member"
                + " runs release %s: stop the older ones and start them with it, and replace or"
                + " remove lost ones. Until then, this node can go back to its previous release")
            .formatted(Diagnosis.BELOW_FLOOR, active, FLOOR, NEWEST));
  }
}
