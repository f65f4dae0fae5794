package io.tideline.server.backup.repository;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ClusterNodes;

/**
 * One founding of a cluster. Only it may add backups and log to its repository, or prune them: a
 * cluster that is founded again has the same id, and uses the same partition ids and log indexes.
 *
 * @param foundingMillis 0 before cluster version 0.5
 * @param hasRunUnnamed whether it may have made backups before that version, which name no founding
 */
public record Owner(String clusterId, long foundingMillis, boolean hasRunUnnamed) {

  public static Owner of(String clusterId, CatalogImage catalog) {
    ClusterNodes nodes = catalog.nodes();
    return new Owner(
        clusterId,
        nodes.getFounding().getTimeMs(),
        nodes.hasFounding()
            ? nodes.getFounding().getUpgraded()
            : catalog.activeVersion().isAtLeast(ClusterVersion.V0_3));
  }
}
