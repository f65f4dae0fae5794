package io.tideline.server.backup.create;

import io.tideline.proto.v1.ListedBackup;
import io.tideline.proto.v1.ListedBackups;
import io.tideline.server.backup.repository.BackupListing;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.backup.storage.TargetException.Kind;
import io.tideline.server.backup.storage.TargetSettings;
import io.tideline.server.clock.Timeout;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The newest backups at this node's target, for callers who poll. One thread lists the target when
 * somebody asks, and all callers share its result for a while. So a target that hangs holds that
 * thread, and no call.
 *
 * <p>Threading: safe for many threads.
 */
final class TargetListing {

  static final int BACKUPS_MAX = 20;

  /** Only a prune changes the list without the cluster hearing of it. */
  private static final long VALID_SECONDS = 60;

  private static final long FAILURE_VALID_SECONDS = 15;

  /** For the caller who has caused a listing. A folder needs less. */
  private static final Duration WAIT = Duration.ofMillis(500);

  private static final Logger LOG = LoggerFactory.getLogger(TargetListing.class);

  private record Target(String location, TargetSettings access) {}

  /**
   * @param lastMillis the time of the cluster's last backup when the listing began
   */
  private record Listed(Target target, long lastMillis, ListedBackups backups, Timeout validity) {}

  private record Running(Target target, Thread thread) {}

  private final Cluster cluster;

  // Guarded by this.
  private @Nullable Listed listed;
  private @Nullable Running running;

  TargetListing(Cluster cluster) {
    this.cluster = cluster;
  }

  /**
   * The last listing, which may be outdated; empty until the target has answered once.
   *
   * @param lastMillis the time of the cluster's last backup
   */
  Optional<ListedBackups> of(String location, TargetSettings access, long lastMillis)
      throws InterruptedException {
    Target target = new Target(location, access);
    Thread begun = beginIfOutdated(target, lastMillis);
    if (begun != null) {
      var _ = begun.join(WAIT);
    }
    return known(target).map(Listed::backups);
  }

  private synchronized Optional<Listed> known(Target target) {
    return Optional.ofNullable(listed).filter(last -> last.target().equals(target));
  }

  private synchronized @Nullable Thread beginIfOutdated(Target target, long lastMillis) {
    Listed last = known(target).orElse(null);
    if ((last != null && last.lastMillis() == lastMillis && !last.validity().isExpired())
        || (running != null && running.target().equals(target) && running.thread().isAlive())) {
      return null;
    }
    List<ListedBackup> before = last == null ? List.of() : last.backups().getBackupsList();
    Thread thread =
        Thread.ofPlatform()
            .daemon()
            .name("backup-listing")
            .start(() -> keep(target, lastMillis, list(target, lastMillis, before)));
    running = new Running(target, thread);
    return thread;
  }

  private synchronized void keep(Target target, long lastMillis, ListedBackups backups) {
    if (running != null && running.target().equals(target)) {
      long seconds = backups.getError().isEmpty() ? VALID_SECONDS : FAILURE_VALID_SECONDS;
      listed =
          new Listed(
              target, lastMillis, backups, cluster.monotonic().after(seconds, TimeUnit.SECONDS));
    }
  }

  private ListedBackups list(Target target, long lastMillis, List<ListedBackup> before) {
    ListedBackups.Builder list = ListedBackups.newBuilder();
    try (Repository repository = Repository.open(target.location(), target.access())) {
      repository.requireOwnedBy(cluster.owner());
      List<String> ids = repository.backupIds().reversed();
      list.setTotal(ids.size());
      for (String id : ids.subList(0, Math.min(ids.size(), BACKUPS_MAX))) {
        list.addBackups(describe(repository, id, before));
      }
    } catch (IOException e) {
      // The first backup creates the repository.
      if (lastMillis > 0 || !(e instanceof TargetException why && why.kind() == Kind.MISSING)) {
        list.clear().setError(String.valueOf(e.getMessage()));
      }
    } catch (RuntimeException e) {
      LOG.error("a defect while listing backups", e);
      list.clear().setError("a defect of the server; see the node's log");
    }
    return list.setTimeMs(cluster.clock().millis()).build();
  }

  /** A manifest is large and never changes, so each is read once. */
  private static ListedBackup describe(Repository repository, String id, List<ListedBackup> before)
      throws IOException {
    for (ListedBackup known : before) {
      if (known.getBackupId().equals(id) && known.getError().isEmpty()) {
        return known;
      }
    }
    ListedBackup.Builder described = ListedBackup.newBuilder().setBackupId(id);
    try {
      BackupListing.Backup backup = BackupListing.describe(repository.backup(id));
      return described
          .setTimeMs(backup.timeMillis())
          .setPartitions(backup.partitions())
          .setBytes(backup.bytes())
          .setBytesSent(backup.sentBytes())
          .build();
    } catch (TargetException e) {
      if (e.kind() != Kind.DAMAGED && e.kind() != Kind.TOO_NEW && e.kind() != Kind.MISSING) {
        throw e;
      }
      return described.setError(String.valueOf(e.getMessage())).build();
    }
  }
}
