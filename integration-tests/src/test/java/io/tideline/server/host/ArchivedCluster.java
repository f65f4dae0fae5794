package io.tideline.server.host;

import static io.tideline.server.host.HostFixture.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.tideline.lsm.Direction;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.EngineSnapshot;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineCursor;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.internal.v1.BeginMerge;
import io.tideline.proto.internal.v1.BeginSplit;
import io.tideline.proto.internal.v1.PartitionBackup;
import io.tideline.proto.internal.v1.PartitionLineage;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.backup.archive.Archive;
import io.tideline.server.backup.archive.ArchiveStatus;
import io.tideline.server.backup.archive.LogCopier;
import io.tideline.server.backup.replay.Replay;
import io.tideline.server.backup.repository.Lease;
import io.tideline.server.backup.repository.Owner;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.repository.Tables;
import io.tideline.server.backup.storage.TargetSettings;
import io.tideline.server.catalog.Changed;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.ReadSettings;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/** A cluster with a backup folder, and a model of every row that was appended to it. */
final class ArchivedCluster implements AutoCloseable {

  private record Row(String store, String timeline, long id, int valueHash, long millis) {}

  final ClusterFixture cluster;
  final Path target;
  final AtomicInteger backupsWanted = new AtomicInteger();

  /** The node through which all is done. */
  volatile int node;

  /** Whether backups get tables of the usual size, and not the small ones of these nodes. */
  boolean compactsSnapshots;

  private final Path directory;
  private final RealFileSystem files = new RealFileSystem();
  private final EngineResources resources = EngineResources.create(files, 16 << 20, 8 << 20, 1);
  private final Queue<Row> rows = new ConcurrentLinkedQueue<>();
  private final AtomicInteger names = new AtomicInteger();
  private final Queue<Runnable> betweenRounds = new ConcurrentLinkedQueue<>();
  private @Nullable Archive archive;

  ArchivedCluster(Path directory, int size, long logBacklogBytesMax) throws Exception {
    this.directory = directory;
    this.target = directory.resolve("target");
    this.cluster =
        new ClusterFixture(directory, size, files, ReadSettings.DEFAULTS, logBacklogBytesMax);
    resources.setBackgroundReadBytesPerSecond(1L << 40);
    // As on real nodes.
    soon()
        .until(
            () ->
                host().controller().finalizeVersion().get()
                        instanceof WriteOutcome.Applied<Changed> done
                    && done.result().outcome().hasNodes());
    soon().until(() -> host().catalog().image().nodes().hasFounding());
  }

  static ConditionFactory soon() {
    return await()
        .atMost(Duration.ofMinutes(2))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .pollInSameThread();
  }

  ReplicaHost host() {
    return cluster.host(node);
  }

  /** A time after every row so far, and before every later one. */
  long now() {
    long millis = host().clock().millis() + 1;
    soon().until(() -> host().clock().millis() > millis);
    return millis;
  }

  StoreDescriptor store(String name) {
    return host().catalog().find(name).orElseThrow();
  }

  void create(String name, String... splitPoints) throws Exception {
    create(name, cluster.size(), splitPoints);
  }

  void create(String name, int replicas, String... splitPoints) throws Exception {
    StoreOptions options = HostFixture.DENSE.toBuilder().setReplicas(replicas).build();
    var creation =
        HostFixture.creation(name, options, splitPoints).toBuilder().setRequestId(name).build();
    applied(() -> host().controller().createStore(creation).get());
  }

  /** Tries again while there is an election, or an earlier change is not over. */
  static void applied(Callable<WriteOutcome<Changed>> change) {
    soon()
        .until(
            change,
            outcome ->
                outcome instanceof WriteOutcome.Applied<Changed> applied
                    && applied.result().store().isPresent());
  }

  /** Its key makes it safe to try again. */
  void append(String store, String timeline, String value) {
    var command = HostFixture.append(timeline, "key " + names.incrementAndGet(), value);
    Optional<WriteOutcome<AppendResult>> outcome =
        soon()
            .until(
                () ->
                    host()
                        .router()
                        .route(store(store), bytes(timeline))
                        .map(partition -> partition.write(command).join()),
                answer -> answer.orElse(null) instanceof WriteOutcome.Applied);
    var done =
        (AppendResult.Appended)
            ((WriteOutcome.Applied<AppendResult>) outcome.orElseThrow()).result();
    rows.add(
        new Row(store, timeline, done.sequenceId(), value.hashCode(), done.appendTimeMillis()));
  }

  /** Splits the partition that has this key, and waits until no node has it. */
  void split(String store, String point) {
    long id = store(store).partitionOf(bytes(point)).partitionId();
    BeginSplit split =
        BeginSplit.newBuilder()
            .setPartitionId(id)
            .addSplitPoints(ByteString.copyFromUtf8(point))
            .build();
    applied(() -> host().controller().splitPartition(split).get());
    awaitDeleted(id);
  }

  BeginMerge neighbours(String store, String left, String right) {
    return BeginMerge.newBuilder()
        .setLeftPartitionId(store(store).partitionOf(bytes(left)).partitionId())
        .setRightPartitionId(store(store).partitionOf(bytes(right)).partitionId())
        .build();
  }

  /** Merges the partitions that have these keys, and waits until no node has them. */
  void merge(String store, String left, String right) {
    BeginMerge merge = neighbours(store, left, right);
    applied(() -> host().controller().mergePartitions(merge).get());
    awaitDeleted(merge.getLeftPartitionId());
  }

  void awaitDeleted(long partitionId) {
    for (int i = 0; i < cluster.size(); i++) {
      Path replica = cluster.data(i).resolve("partitions").resolve(Long.toString(partitionId));
      soon().until(() -> !Files.exists(replica));
    }
  }

  PartitionReplica replica(long partitionId) {
    return (PartitionReplica)
        soon()
            .until(() -> host().localReplicas().partition(partitionId), Optional::isPresent)
            .orElseThrow();
  }

  /** What happens during a backup. */
  interface Meanwhile {
    void run() throws Exception;
  }

  /** Backs up this node's replicas, and returns the backup's time. */
  long backUp(Meanwhile afterSnapshots) throws Exception {
    return backUp(afterSnapshots, () -> {});
  }

  long backUp(Meanwhile afterSnapshots, Meanwhile beforeManifest) throws Exception {
    try (Repository repository =
            Repository.openOwn(
                target.toString(),
                TargetSettings.DEFAULTS,
                Owner.of("cluster", host().catalog().image()));
        Lease lease = repository.lease(Lease.Purpose.BACKUP, MonotonicClock.SYSTEM);
        LogCopier copier =
            LogCopier.start(host().logs(), host().catalog(), repository, host().clock())) {
      BackupManifest.Builder manifest = BackupManifest.newBuilder().setStartedMs(now());
      manifest.addPartitions(snapshot(LogCopier.CATALOG, repository, copier));
      for (StoreDescriptor store : host().catalog().list(false)) {
        for (PartitionDescriptor partition : store.partitions()) {
          manifest.addPartitions(snapshot(LogCopier.lineageOf(partition), repository, copier));
        }
      }
      afterSnapshots.run();
      long time = now();
      LogCopier.Copied copied = copier.finish(time);
      assertThat(copied.losses()).isEmpty();
      copied.addTo(manifest.setId(Repository.backupId(time)).setTimeMs(time));
      beforeManifest.run();
      repository.putBackup(manifest.setClusterId("cluster").build(), lease);
      return time;
    }
  }

  private PartitionBackup snapshot(
      PartitionLineage lineage, Repository repository, LogCopier copier) throws Exception {
    PartitionReplica replica = replica(lineage.getPartitionId());
    replica.flush().get(1, TimeUnit.MINUTES);
    EngineSnapshot snapshot = replica.linkTo(newPath());
    if (compactsSnapshots) {
      try (Engine engine = engine(snapshot.directory())) {
        engine.compactAll().get();
        snapshot = engine.snapshot(newPath());
      }
    }
    LogPosition position = snapshot.state().position();
    copier.follow(lineage, position.index(), position.term());
    PartitionBackup.Builder backup =
        PartitionBackup.newBuilder().setLineage(lineage).setIndex(position.index());
    for (EngineSnapshot.FileInfo file : snapshot.files()) {
      try (InputStream content = Files.newInputStream(snapshot.directory().resolve(file.name()))) {
        repository.tables().put(Tables.describe(file), content);
      }
      backup.addFiles(Tables.describe(file));
    }
    return backup.build();
  }

  Path newPath() {
    return directory.resolve("work-" + names.incrementAndGet());
  }

  void startArchive(long intervalMillis) {
    Archive.Target duty = new Archive.Target(target.toString(), TargetSettings.DEFAULTS);
    archive =
        new Archive(
            host().logs(),
            host().catalog(),
            () -> {
              Optional.ofNullable(betweenRounds.poll()).ifPresent(Runnable::run);
              return Optional.of(duty);
            },
            host().clock(),
            Scheduler.REAL,
            () -> intervalMillis,
            backupsWanted::incrementAndGet,
            host().putBackMillis());
    archive.start();
  }

  /** Runs a step on the archive's thread, so that no round sees half of it. */
  <T> T betweenRounds(Callable<T> step) throws Exception {
    FutureTask<T> task = new FutureTask<>(step);
    betweenRounds.add(task);
    return task.get(2, TimeUnit.MINUTES);
  }

  /** Stops the archive as a kill would: without its last round. */
  void cutArchiveOff() throws IOException {
    Path away = Files.move(target, newPath());
    Files.createFile(target);
    stopArchive();
    Files.delete(target);
    Files.move(away, target);
  }

  void stopArchive() {
    if (archive != null) {
      archive.close();
      archive = null;
    }
  }

  ArchiveStatus status() {
    return archive == null ? ArchiveStatus.OFF : archive.status();
  }

  /** Returns a time that the archive has reached, after every row so far. */
  long awaitArchived() {
    long time = now();
    soon().until(this::status, status -> status.completeThroughMillis() >= time);
    return time;
  }

  Repository open() throws IOException {
    return Repository.open(target.toString(), TargetSettings.DEFAULTS);
  }

  Replay replay(Repository repository, OptionalLong time) throws IOException {
    return Replay.open(repository, time, newPath(), resources, EngineOptions.DEFAULTS);
  }

  Engine engine(Path made) throws IOException {
    return Engine.open(made, EngineOptions.DEFAULTS, resources);
  }

  /** Rows by timeline, each as its id and the hash of its value. */
  Map<String, List<String>> model(String store, long timeMillis) {
    Map<String, List<String>> timelines = new TreeMap<>();
    for (Row row : rows) {
      if (row.store().equals(store) && row.millis() <= timeMillis) {
        timelines
            .computeIfAbsent(row.timeline(), _ -> new ArrayList<>())
            .add(row.id() + "=" + row.valueHash());
      }
    }
    return timelines;
  }

  /** As {@link #model}, from the target. */
  Map<String, List<String>> replayed(String store, long timeMillis) throws IOException {
    Map<String, List<String>> timelines = new TreeMap<>();
    try (Repository repository = open();
        Replay replay = replay(repository, OptionalLong.of(timeMillis))) {
      long storeId = replay.catalog().find(store).orElseThrow().storeId();
      for (Replay.Part part : replay.plan(storeId).parts()) {
        Map<String, List<String>> ofPart = content(replay.make(part));
        assertThat(ofPart.keySet()).allMatch(timeline -> part.range().contains(bytes(timeline)));
        timelines.putAll(ofPart);
      }
    }
    return timelines;
  }

  Map<String, List<String>> content(Path made) throws IOException {
    Map<String, List<String>> timelines = new TreeMap<>();
    try (Engine engine = engine(made);
        ReadView view = engine.view();
        TimelineCursor timeline = view.timelines(null, null)) {
      while (timeline.next()) {
        List<String> found = new ArrayList<>();
        try (RowCursor row = view.scan(timeline.key(), 0, Long.MAX_VALUE, Direction.FORWARD)) {
          while (row.next()) {
            found.add(row.sequenceId() + "=" + new String(row.value(), UTF_8).hashCode());
          }
        }
        timelines.put(new String(timeline.key(), UTF_8), found);
      }
    }
    return timelines;
  }

  void assertReplays(String store, long timeMillis) throws IOException {
    assertThat(replayed(store, timeMillis))
        .as("%s at %d", store, timeMillis)
        .isEqualTo(model(store, timeMillis));
  }

  @Override
  public void close() {
    stopArchive();
    cluster.close();
    resources.close();
    assertThat(cluster.fatal).isEmpty();
  }
}
