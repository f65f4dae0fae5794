package io.tideline.server.backup.repository;

import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.BackupManifest;
import java.util.List;
import java.util.Set;

/**
 * Tells where a cluster was founded again before cluster version 0.5, and went on with the same
 * target. Its first backup then has a shorter log of the catalog than the one before.
 */
public final class Foundings {

  private static final long CATALOG_STORE = 0;

  private static final Set<String> VERSIONS_WITHOUT_FOUNDING =
      Set.of(ClusterVersion.V0_3.toString(), ClusterVersion.V0_4.toString());

  private Foundings() {}

  public static boolean beginsAnew(BackupManifest backup, BackupManifest before) {
    long reached =
        before.getPartitionsList().stream()
            .filter(part -> part.getLineage().getStoreId() == CATALOG_STORE)
            .mapToLong(part -> part.getIndex())
            .max()
            .orElse(0);
    return VERSIONS_WITHOUT_FOUNDING.contains(backup.getClusterVersion())
        && backup.getLogEndsList().stream()
            .filter(end -> end.getLineage().getStoreId() == CATALOG_STORE)
            .anyMatch(end -> end.getIndex() < reached);
  }

  /** The backups of earlier foundings, and the next one, by which they are recognised. */
  static List<BackupManifest> inherited(List<BackupManifest> oldestFirst) {
    for (int i = oldestFirst.size() - 1; i > 0; i--) {
      if (beginsAnew(oldestFirst.get(i), oldestFirst.get(i - 1))) {
        return oldestFirst.subList(0, i + 1);
      }
    }
    return List.of();
  }
}
