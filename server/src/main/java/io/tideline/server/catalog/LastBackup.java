package io.tideline.server.catalog;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BackupMade;
import io.tideline.proto.internal.v1.StoreState;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** What the catalog knows of the cluster's last backup, to any target. */
public final class LastBackup {

  private LastBackup() {}

  /** The names of the live stores that it lacks, in order; none if there is no backup. */
  public static List<String> missingStores(CatalogImage image) {
    if (image.nodes().getLastBackupMs() == 0) {
      return List.of();
    }
    return image.stores().stream()
        .filter(store -> store.state() == StoreState.LIVE)
        .filter(holds(image).negate())
        .map(StoreDescriptor::name)
        .sorted()
        .toList();
  }

  private static Predicate<StoreDescriptor> holds(CatalogImage image) {
    long timeMillis = image.nodes().getLastBackupMs();
    BackupMade backup = image.nodes().getLastBackup();
    if (backup.getTimeMs() == timeMillis) {
      Set<Long> ids = Set.copyOf(backup.getStoreIdsList());
      return store -> ids.contains(store.storeId());
    }
    // Before cluster version 0.5 only the time is known, which does not tell of recovered stores.
    return store ->
        Math.max(store.createTimeMillis(), store.facts().getRestore().getEndTimeMs()) <= timeMillis;
  }
}
