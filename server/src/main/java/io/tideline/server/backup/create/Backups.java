package io.tideline.server.backup.create;

import io.grpc.BindableService;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BackupMade;
import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.v1.CreateBackupResponse;
import io.tideline.proto.v1.CreatedBackup;
import io.tideline.proto.v1.JobKind;
import io.tideline.server.backup.archive.LogCopier;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.backup.storage.TargetName;
import io.tideline.server.backup.storage.TargetSettings;
import io.tideline.server.job.Job;
import io.tideline.server.job.Jobs;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.transfer.RateLimit;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The backups that one node makes, one after the other.
 *
 * <p>Threading: safe for many threads. Lifetime: {@link #close} cancels them.
 */
public final class Backups {

  /** More than this are a cron job that has outrun its backups. */
  private static final int WAITING_MAX = 2;

  /** A target that hangs must not keep the node from stopping. */
  private static final long STOP_SECONDS = 10;

  private static final Logger LOG = LoggerFactory.getLogger(Backups.class);

  private final Cluster cluster;
  private final Supplier<BackupSettings> settings;
  private final Jobs jobs;
  private final RateLimit automaticRate;
  private final UploadService uploadService;
  private final AccessMirror accessMirror;
  private final LongAdder failures = new LongAdder();
  private final LongAdder sentBytes = new LongAdder();

  /** Oldest first; those that are over go with the next start. Guarded by this. */
  private final List<RunningBackup> started = new ArrayList<>();

  private record Failed(String target, String why, boolean isPartial) {}

  /** Of the last backup to this node's own target; null if that succeeded. */
  private volatile @Nullable Failed failed;

  public Backups(Cluster cluster, Jobs jobs, Supplier<BackupSettings> settings) {
    this.cluster = cluster;
    this.jobs = jobs;
    this.settings = settings;
    this.automaticRate = AutomaticRate.limit(cluster.logSyncs(), cluster.monotonic());
    this.accessMirror = new AccessMirror(cluster, settings);
    this.uploadService = new UploadService(cluster, settings, automaticRate);
  }

  /** What other nodes call for their backups. */
  public BindableService uploadService() {
    return uploadService;
  }

  public AccessMirror accessMirror() {
    return accessMirror;
  }

  /** This node's {@code backup.target}. */
  public Optional<String> ownTarget() {
    return settings.get().target();
  }

  /**
   * Begins a backup, after those that were started before.
   *
   * @param target an absolute folder or an S3 URL
   * @throws IOException if the target is among the node's own files, or too many backups wait
   */
  public synchronized RunningBackup start(String target) throws IOException {
    requireOutsideData(target);
    List<Job<?>> earlier = unfinished();
    if (earlier.size() > WAITING_MAX) {
      throw new BackupException(
          "this node is making a backup, and "
              + WAITING_MAX
              + " more are waiting; try again when they are done");
    }
    BackupProgress progress = new BackupProgress(sentBytes::add);
    Job<CreatedBackup> job;
    try {
      job =
          jobs.start(
              JobKind.JOB_KIND_BACKUP,
              "to " + target,
              own -> makeAfter(earlier, target, progress, own));
    } catch (RejectedExecutionException _) {
      throw new BackupException("the node is stopping");
    }
    started.removeIf(RunningBackup::isOver);
    started.add(new RunningBackup(cluster.members().self().nodeId(), target, progress, job));
    return started.getLast();
  }

  private List<Job<?>> unfinished() {
    return jobs.running(JobKind.JOB_KIND_BACKUP);
  }

  /** Begins a backup that nobody waits for; false if one to this target has not ended yet. */
  public synchronized boolean startUnlessRunning(String target) throws IOException {
    if (runningTo(target).isPresent()) {
      return false;
    }
    start(target);
    return true;
  }

  /** How far the first backup to a target is that has not ended. */
  synchronized Optional<CreateBackupResponse> runningTo(String target) {
    return started.stream()
        .filter(backup -> !backup.isOver() && backup.target().equals(target))
        .findFirst()
        .map(backup -> backup.report().build());
  }

  /** Why the last backup to this node's own target failed; empty if it did not. */
  String lastFailureAt(String target) {
    Failed last = failed;
    return last != null && last.target().equals(target) ? last.why() : "";
  }

  /** As {@link #lastFailureAt}, of a backup that was made without some stores. */
  String shortfallAt(String target) {
    Failed last = failed;
    return last != null && last.isPartial() ? lastFailureAt(target) : "";
  }

  private void noteOutcome(String target, @Nullable Exception failure) {
    if (ownTarget().equals(Optional.of(target))) {
      failed =
          failure == null
              ? null
              : new Failed(
                  target,
                  failure instanceof IOException
                      ? String.valueOf(failure.getMessage())
                      : failure.toString(),
                  failure instanceof IncompleteBackupException);
    }
  }

  private void requireOutsideData(String target) throws BackupException {
    if (TargetName.isUrl(target)) {
      return;
    }
    for (Path data : settings.get().dataDirectories()) {
      if (Path.of(target).startsWith(data.toAbsolutePath().normalize())) {
        throw new BackupException(
            "the folder %s is inside the node's data, %s, and would be lost with it; choose another"
                .formatted(target, data));
      }
    }
  }

  private CreatedBackup makeAfter(
      List<Job<?>> earlier, String target, BackupProgress progress, Job<?> job)
      throws IOException, InterruptedException {
    for (Job<?> other : earlier) {
      job.report(Job.Progress.of("waiting for " + other.id()));
      other.awaitEnd();
    }
    job.reportFrom(progress::ofJob);
    CreatedBackup made = make(target, progress, job);
    job.report(Job.Progress.of("made backup " + made.getBackupId()));
    return made;
  }

  private CreatedBackup make(String target, BackupProgress progress, Job<?> job)
      throws IOException, InterruptedException {
    long beganMillis = cluster.monotonic().millis();
    LOG.info("starting a backup to {}", target);
    BackupManifest backup;
    try (Repository repository = open(target, settings.get().access().forJob())) {
      BackupRate rate =
          new BackupRate(() -> settings.get().bytesPerSecond(), automaticRate, cluster.monotonic());
      BackupJob.Made made =
          BackupJob.run(cluster, repository, settings.get().patienceMillis(), rate, progress, job);
      backup = made.manifest();
      if (!made.failures().isEmpty()) {
        record(backup);
        throw new IncompleteBackupException(made);
      }
    } catch (InterruptedException e) {
      LOG.info("the backup to {} was cancelled", target);
      throw e;
    } catch (IOException | RuntimeException e) {
      if (Thread.currentThread().isInterrupted()) {
        LOG.info("the backup to {} was cancelled", target);
      } else {
        failures.increment();
        noteOutcome(target, e);
        LOG.atWarn()
            .setCause(e instanceof IOException ? null : e)
            .log("the backup to {} has failed: {}", target, e.getMessage());
      }
      throw e;
    }
    long millis = cluster.monotonic().millis() - beganMillis;
    LOG.info(
        "backup {} is in {}: sent {} bytes in {} ms",
        backup.getId(),
        target,
        backup.getSentBytes(),
        millis);
    noteOutcome(target, null);
    record(backup);
    long stores =
        storeIdsOf(backup).stream()
            .filter(id -> cluster.catalog().find(id).filter(StoreDescriptor::isKept).isPresent())
            .count();
    return CreatedBackup.newBuilder()
        .setBackupId(backup.getId())
        .setTimeMs(backup.getTimeMs())
        .setStores((int) stores)
        .setDurationMs(millis)
        .build();
  }

  private static List<Long> storeIdsOf(BackupManifest backup) {
    return backup.getLogEndsList().stream()
        .map(end -> end.getLineage().getStoreId())
        .filter(id -> id != LogCopier.CATALOG.getStoreId())
        .distinct()
        .sorted()
        .toList();
  }

  Repository open(String target, TargetSettings access) throws IOException {
    requireOutsideData(target);
    return Repository.openOwn(target, access, cluster.owner());
  }

  /** The backup is good even if the catalog does not hear of it. */
  private void record(BackupManifest backup) throws InterruptedException {
    BackupMade made =
        BackupMade.newBuilder()
            .setTimeMs(backup.getTimeMs())
            .addAllStoreIds(storeIdsOf(backup))
            .build();
    try {
      WriteOutcome<?> outcome = cluster.controller().noteBackup(made).get();
      if (!(outcome instanceof WriteOutcome.Applied)) {
        LOG.warn("the metrics may not show backup {}: {}", backup.getId(), outcome);
      }
    } catch (ExecutionException e) {
      LOG.warn("the metrics may not show backup {}", backup.getId(), e.getCause());
    }
  }

  /** The newest backup whose manifest can be read. */
  static Optional<BackupManifest> newestIn(Repository repository) throws IOException {
    for (String id : repository.backupIds().reversed()) {
      try {
        return Optional.of(repository.backup(id));
      } catch (TargetException e) {
        if (e.kind() != TargetException.Kind.DAMAGED && e.kind() != TargetException.Kind.MISSING) {
          throw e;
        }
        LOG.warn("backup {} does not count: {}", id, e.getMessage());
      }
    }
    return Optional.empty();
  }

  /** The time of the cluster's last backup, to any target and by any node; 0 if there is none. */
  long lastMillis() {
    return cluster.catalog().image().nodes().getLastBackupMs();
  }

  public void bindTo(NodeMetrics metrics) {
    metrics.duration(
        "tideline.backup.last.success.timestamp",
        "Time of the cluster's last backup, to any target; 0 if there is none",
        this::lastMillis);
    metrics.gauge(
        "tideline.backup.running",
        "1 while this node makes a backup",
        "",
        () -> unfinished().isEmpty() ? 0 : 1);
    metrics.counter("tideline.backup.failures", "Backups of this node that failed", failures::sum);
    metrics.counter(
        "tideline.backup.sent.bytes", "Bytes that this node's backups have sent", sentBytes::sum);
  }

  public void close() throws InterruptedException {
    uploadService.close();
    accessMirror.close();
    jobs.stop(JobKind.JOB_KIND_BACKUP);
    for (Job<?> job : unfinished()) {
      if (!job.awaitEnd(TimeUnit.SECONDS.toMillis(STOP_SECONDS))) {
        LOG.warn("a backup does not end; its target may hang");
      }
    }
  }
}
