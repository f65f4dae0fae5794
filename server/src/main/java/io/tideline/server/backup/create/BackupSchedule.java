package io.tideline.server.backup.create;

import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.v1.CreateBackupResponse;
import io.tideline.server.backup.repository.Prune;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.clock.Backoff;
import io.tideline.server.clock.Periodic;
import io.tideline.server.clock.Timeout;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes backups when they are due, and prunes old ones, while this node is on duty. What is due
 * follows from the newest backup at the target. So the schedule stores nothing, survives restarts
 * and changes of duty, and notices backups that have vanished.
 *
 * <p>Threading: works on two threads of its own; its methods are for any.
 */
public final class BackupSchedule {

  private static final long LOOK_MILLIS = 1_000;

  /** How often the target is asked for its newest backup while none is due. */
  private static final long CHECK_MILLIS = TimeUnit.MINUTES.toMillis(10);

  /** The pause after a failure doubles from the first to the second. */
  private static final long PAUSE_MILLIS_MIN = 2_000;

  private static final long PAUSE_MILLIS_MAX = TimeUnit.MINUTES.toMillis(10);

  private static final long STOP_SECONDS = 10;

  private static final Logger LOG = LoggerFactory.getLogger(BackupSchedule.class);

  /**
   * What the schedule knows, for metrics and health.
   *
   * @param newestMillis the time of the newest backup at the target; 0 if none is known
   * @param failure why the last attempt failed; empty if it did not
   */
  record Status(long newestMillis, boolean isOverdue, String failure) {}

  /**
   * The last look at the target.
   *
   * @param clusterMillis the cluster's last backup then; another one may be at this target
   */
  private record Checked(String target, long clusterMillis, Timeout validity) {}

  private final Cluster cluster;
  private final Backups backups;
  private final BackupDuty duty;
  private final Supplier<BackupSettings> settings;
  private final AtomicBoolean isWanted = new AtomicBoolean();

  private volatile List<Periodic> tasks = List.of();
  private volatile long newestMillis;
  private volatile String failure = "";

  // Confined to the task that makes backups.
  private @Nullable Checked checked;
  private @Nullable BackupSettings ownerCheckedWith;
  private @Nullable Timeout ownerValidity;
  private boolean isPruneDue;
  private final Backoff backoff;
  private @Nullable Timeout pause;
  private @Nullable BackupSettings failedWith;

  public BackupSchedule(
      Cluster cluster, Backups backups, BackupDuty duty, Supplier<BackupSettings> settings) {
    this.cluster = cluster;
    this.backups = backups;
    this.duty = duty;
    this.settings = settings;
    this.backoff = Backoff.exponential(cluster.monotonic(), PAUSE_MILLIS_MIN, PAUSE_MILLIS_MAX);
  }

  /** Call it once the node serves. */
  public void start() {
    Thread.Builder thread = Thread.ofPlatform().daemon().name("backup-schedule");
    tasks =
        List.of(
            cluster.monotonic().repeat(thread, 0, LOOK_MILLIS, duty::look),
            cluster.monotonic().repeat(thread, 0, LOOK_MILLIS, this::look));
  }

  /** Has a backup made soon, even if none is due. Returns at once. */
  public void backupWanted() {
    isWanted.set(true);
  }

  Status status() {
    if (!duty.isOnDuty()) {
      return new Status(0, false, "");
    }
    long newest = newestMillis;
    Timetable timetable = settings.get().timetable();
    return new Status(
        newest,
        timetable.isOn()
            && newest > 0
            && cluster.clock().millis() > timetable.deadlineAfter(newest),
        failure.isEmpty() ? settings.get().target().map(backups::shortfallAt).orElse("") : failure);
  }

  private void look() throws InterruptedException {
    BackupSettings now = settings.get();
    if (!duty.isOnDuty() || now.target().isEmpty()) {
      checked = null;
      newestMillis = 0;
      isWanted.set(false);
      succeeded();
      return;
    }
    if (pause != null && !pause.isExpired() && now.equals(failedWith)) {
      return;
    }
    try {
      work(now, now.target().get());
      succeeded();
    } catch (CancellationException e) {
      LOG.debug("the scheduled backup was cancelled", e);
      // It is still due, but whoever has cancelled it does not want another at once.
      pause(now, PAUSE_MILLIS_MAX);
    } catch (IOException e) {
      failed(now, String.valueOf(e.getMessage()));
    } catch (RuntimeException e) {
      failed(now, e.toString());
      throw e;
    }
  }

  private void work(BackupSettings now, String target) throws IOException, InterruptedException {
    if (!now.timetable().isOn() && !isWanted.get()) {
      checkOwner(now, target);
      return;
    }
    if (isDue(now) || !isChecked(target)) {
      check(target);
    }
    if (isDue(now) || isWanted.get()) {
      make(target);
      isPruneDue = true;
    }
    if (isPruneDue) {
      prune(now, target);
      isPruneDue = false;
    }
  }

  /**
   * Also without a timetable, health tells a rebuilt cluster that there is something to restore.
   */
  private void checkOwner(BackupSettings now, String target) throws IOException {
    if (now.equals(ownerCheckedWith) && ownerValidity != null && !ownerValidity.isExpired()) {
      return;
    }
    try (Repository repository = Repository.open(target, now.access())) {
      repository.requireOwnedBy(cluster.owner());
    } catch (TargetException e) {
      if (e.kind() == TargetException.Kind.FOREIGN) {
        throw e;
      }
      LOG.debug("no backup is due, so the target need not be readable", e);
    }
    ownerCheckedWith = now;
    ownerValidity = cluster.monotonic().after(CHECK_MILLIS, TimeUnit.MILLISECONDS);
  }

  private boolean isDue(BackupSettings now) {
    return now.timetable().isOn()
        && (newestMillis == 0
            || cluster.clock().millis() >= now.timetable().nextAfter(newestMillis));
  }

  private boolean isChecked(String target) {
    return checked != null
        && checked.target().equals(target)
        && checked.clusterMillis() == backups.lastMillis()
        && !checked.validity().isExpired();
  }

  private void check(String target) throws IOException {
    long clusterMillis = backups.lastMillis();
    checked = null;
    try (Repository repository = backups.open(target, settings.get().access())) {
      newestMillis = Backups.newestIn(repository).map(BackupManifest::getTimeMs).orElse(0L);
    } catch (IOException e) {
      // After a restart only the catalog can tell how old the last backup is.
      newestMillis = newestMillis == 0 ? clusterMillis : newestMillis;
      throw e;
    }
    checked =
        new Checked(
            target, clusterMillis, cluster.monotonic().after(CHECK_MILLIS, TimeUnit.MILLISECONDS));
  }

  private void make(String target) throws IOException, InterruptedException {
    RunningBackup backup = backups.start(target);
    try {
      CreateBackupResponse report;
      do {
        report = backup.await(LOOK_MILLIS);
      } while (!report.hasBackup());
      newestMillis = report.getBackup().getTimeMs();
      // Whoever still wants one after this backup asks again.
      isWanted.set(false);
      failure = "";
    } catch (IncompleteBackupException e) {
      check(target); // Another one before its time would lack the same stores.
      isWanted.set(false);
    } catch (IOException e) {
      if (backup.isCancelled()) {
        throw new CancellationException(e.getMessage());
      }
      throw e;
    } finally {
      backup.cancel();
    }
  }

  private void prune(BackupSettings now, String target) throws IOException {
    long since = now.keepMillis() == 0 ? 0 : newestMillis - now.keepMillis();
    try (Repository repository = backups.open(target, now.access().forJob())) {
      Prune.Result pruned =
          Prune.run(
              repository,
              Prune.Choice.keeping(now.keepCount(), since),
              false,
              cluster.monotonic(),
              (_, _) -> {});
      LOG.info(
          "pruned {} backups and {} bytes in {}{}",
          pruned.deleted().size(),
          pruned.sweptBytes(),
          target,
          pruned.whyNotSwept().isEmpty() ? "" : "; nothing was swept: " + pruned.whyNotSwept());
    } catch (IOException e) {
      throw new IOException("old backups cannot be pruned: " + e.getMessage(), e);
    }
  }

  private void succeeded() {
    failure = "";
    pause = null;
    backoff.reset();
  }

  private void failed(BackupSettings with, String why) {
    failure = why;
    long pauseMillis = backoff.nextMillis();
    pause(with, pauseMillis);
    LOG.warn("the backup schedule tries again in {} s: {}", pauseMillis / 1_000, why);
  }

  /** A change of the settings ends the pause. */
  private void pause(BackupSettings with, long millis) {
    failedWith = with;
    pause = cluster.monotonic().after(millis, TimeUnit.MILLISECONDS);
  }

  public void close() throws InterruptedException {
    tasks.forEach(Periodic::cancel);
    for (Periodic task : tasks) {
      if (!task.awaitEnd(Duration.ofSeconds(STOP_SECONDS))) {
        LOG.warn("the backup schedule does not end; its target may hang");
      }
    }
  }
}
