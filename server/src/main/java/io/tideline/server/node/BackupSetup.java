package io.tideline.server.node;

import io.tideline.server.backup.archive.Archive;
import io.tideline.server.backup.create.BackupDuty;
import io.tideline.server.backup.create.BackupHealth;
import io.tideline.server.backup.create.BackupOverview;
import io.tideline.server.backup.create.BackupSchedule;
import io.tideline.server.backup.create.BackupSettings;
import io.tideline.server.backup.create.Backups;
import io.tideline.server.backup.create.Cluster;
import io.tideline.server.backup.create.Timetable;
import io.tideline.server.backup.storage.TargetName;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.cluster.ReplicaSnapshots;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.LiveConfig;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.host.ReplicaHost;
import io.tideline.server.job.Jobs;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.partition.PartitionDisks;
import java.nio.file.Path;
import java.time.LocalTime;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The backups of a node, wired.
 *
 * <p>Lifetime: {@link #start} once the node serves. {@link #close} cancels what is under way, and
 * comes before the gRPC port closes, so that callers hear of it.
 */
final class BackupSetup {

  private final Backups backups;
  private final BackupDuty duty;
  private final BackupSchedule schedule;
  private final Archive archive;
  private final BackupHealth health;
  private final BackupOverview overview;
  private volatile BackupSettings settings;

  BackupSetup(LiveConfig live, ReplicaHost host, Jobs jobs, Scheduler monotonic) {
    Cluster cluster =
        new Cluster(
            host.catalog(),
            host.controller(),
            host.members(),
            host.peerCalls(),
            host.localReplicas(),
            new ReplicaSnapshots(
                host.members().self(),
                host.peerCalls(),
                host.transfers(),
                host.localReplicas()::replica),
            host.logs(),
            () -> host.logStats().syncs(),
            host.clock(),
            monotonic);
    this.settings = settings(live.current(), host);
    live.follow(config -> settings = settings(config, host));
    this.backups = new Backups(cluster, jobs, () -> settings);
    this.duty =
        new BackupDuty(
            host.catalog(), host.members(), host.peerCalls(), () -> settings.target().isPresent());
    this.schedule = new BackupSchedule(cluster, backups, duty, () -> settings);
    this.archive =
        new Archive(
            host.logs(),
            host.catalog(),
            () -> archiveTarget(live.current()),
            host.clock(),
            monotonic,
            live.number(ConfigKey.BACKUP_ARCHIVE_INTERVAL),
            schedule::backupWanted,
            host.putBackMillis());
    this.health = new BackupHealth(duty, schedule, archive::status, () -> settings);
    this.overview =
        new BackupOverview(
            cluster, backups, duty, schedule, archive::status, health, () -> settings);
  }

  private static BackupSettings settings(NodeConfig config, ReplicaHost host) {
    int startSeconds = LocalTime.parse(config.text(ConfigKey.BACKUP_START_TIME)).toSecondOfDay();
    return new BackupSettings(
        config.backupTarget().map(BackupSetup::absolute),
        config.targetSettings(),
        new Timetable(
            config.number(ConfigKey.BACKUP_INTERVAL), TimeUnit.SECONDS.toMillis(startSeconds)),
        config.count(ConfigKey.BACKUP_KEEP_COUNT),
        config.number(ConfigKey.BACKUP_KEEP),
        config.number(ConfigKey.BACKUP_RATE),
        config.number(ConfigKey.GRPC_WAIT),
        Stream.concat(
                Stream.of(config.dataDirectory()),
                host.localReplicas().disks().all().stream().map(PartitionDisks.Disk::directory))
            .toList());
  }

  /** Empty unless this node should archive the log now. */
  private Optional<Archive.Target> archiveTarget(NodeConfig config) {
    BackupSettings now = settings;
    return Boolean.parseBoolean(config.text(ConfigKey.BACKUP_ARCHIVE)) && duty.isOnDuty()
        ? now.target().map(location -> new Archive.Target(location, now.access()))
        : Optional.empty();
  }

  private static String absolute(String target) {
    return TargetName.isUrl(target)
        ? target
        : Path.of(target).toAbsolutePath().normalize().toString();
  }

  Backups backups() {
    return backups;
  }

  BackupDuty duty() {
    return duty;
  }

  BackupOverview overview() {
    return overview;
  }

  List<String> warnings() {
    return health.warnings();
  }

  void start(NodeMetrics metrics) {
    backups.bindTo(metrics);
    health.bindTo(metrics);
    backups.accessMirror().start();
    schedule.start();
    archive.start();
  }

  void close() throws InterruptedException {
    archive.close();
    schedule.close();
    backups.close();
  }
}
