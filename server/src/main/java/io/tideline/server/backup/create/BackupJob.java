package io.tideline.server.backup.create;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.internal.v1.ErasureChange;
import io.tideline.proto.internal.v1.PartitionBackup;
import io.tideline.proto.internal.v1.PartitionLineage;
import io.tideline.proto.internal.v1.SnapshotFile;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.backup.archive.LogCopier;
import io.tideline.server.backup.repository.ErasureCopies;
import io.tideline.server.backup.repository.Lease;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.clock.Backoff;
import io.tideline.server.clock.Timeout;
import io.tideline.server.cluster.Member;
import io.tideline.server.erasure.UsedTargets;
import io.tideline.server.job.Job;
import io.tideline.server.job.TaskGroup;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.transfer.OfferedSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes one backup. It takes a snapshot of each partition, a few at a time on each node, and sends
 * the tables that the target lacks. The backup's time is when the last one is done. A {@link
 * LogCopier} adds the log from each snapshot up to that time, and the manifest is written last.
 *
 * <p>The cluster changes meanwhile, so the job works in rounds, each on the newest catalog:
 *
 * <ul>
 *   <li>A partition that is split or merged after its snapshot needs nothing: the log leads on.
 *   <li>One that is gone before its snapshot leaves keys uncovered, and the next round takes its
 *       successors.
 *   <li>If a successor overlaps a snapshot that was taken, as after a merge, its store starts over.
 *       So does a store whose log could not be had. That is cheap, since its tables are there.
 *   <li>A store that is dropped is left out. So is one with a partition that cannot be read, which
 *       must not cost the other stores their backup.
 * </ul>
 *
 * <p>Threading: {@link #run} is called once. Interrupting it cancels the backup.
 */
final class BackupJob {

  /** Half of the snapshots that a node offers at once, which leaves room for repairs and moves. */
  private static final int PARTITIONS_AT_ONCE = 4;

  /**
   * The flush may start a compaction. A replica that is copied whole waits for it, or the next
   * backup would send the same rows again.
   */
  private static final long SETTLE_MILLIS = 10_000;

  /** The replica of the last backup gets this part of the patience before others are asked. */
  private static final int LOYALTY_SHARE = 3;

  private static final long RETRY_MILLIS = 200;

  /** How often the log may turn out to be incomplete. */
  private static final int LOG_LOSSES_MAX = 5;

  /** The catalog's place among store ids, and its partition id. */
  private static final long CATALOG = 0;

  private static final Logger LOG = LoggerFactory.getLogger(BackupJob.class);

  private final Cluster cluster;
  private final long patienceMillis;
  private final LogCopier log;
  private final Uploaders uploaders;
  private final TableUploads uploads;
  private final ReplicaChoice choice;
  private final BackupProgress progress;

  /**
   * The stores to copy, by id. A snapshot without files is still being sent, or has failed. Guarded
   * by this while workers run.
   */
  private final Map<Long, KeyCover> stores = new TreeMap<>();

  /** By store, why it cannot be copied. */
  private final Map<Long, String> failures = new ConcurrentSkipListMap<>();

  /** Bounds the snapshots that wait for each node that uploads. */
  private final Map<Member, Semaphore> slots = new ConcurrentHashMap<>();

  private final Map<Member, FlushPace> flushes = new ConcurrentHashMap<>();

  private BackupJob(
      Cluster cluster,
      long patienceMillis,
      LogCopier log,
      Uploaders uploaders,
      TableUploads uploads,
      ReplicaChoice choice,
      BackupProgress progress) {
    this.cluster = cluster;
    this.patienceMillis = patienceMillis;
    this.log = log;
    this.uploaders = uploaders;
    this.uploads = uploads;
    this.choice = choice;
    this.progress = progress;
  }

  /**
   * A backup that is visible.
   *
   * @param failures why it lacks live stores; none if it is whole
   */
  record Made(BackupManifest manifest, List<String> failures) {}

  static Made run(
      Cluster cluster,
      Repository repository,
      long patienceMillis,
      BackupRate rate,
      BackupProgress progress,
      Job<?> job)
      throws IOException, InterruptedException {
    try (Lease lease = repository.lease(Lease.Purpose.BACKUP, cluster.monotonic());
        Uploaders uploaders = new Uploaders(cluster, repository.location(), lease.name())) {
      long startedMillis = cluster.clock().millis();
      requireCurrentCatalog(cluster, patienceMillis);
      listTarget(cluster, repository.location(), patienceMillis);
      uploaders.probe();
      BackupManifest last =
          Backups.newestIn(repository).orElse(BackupManifest.getDefaultInstance());
      ReplicaChoice choice = new ReplicaChoice(cluster.members().self(), uploaders::includes, last);
      Rereads rereads = new Rereads(last.getStartedMs(), startedMillis);
      TableUploads uploads =
          new TableUploads(repository, lease, uploaders, rereads, rate, progress);
      BackupManifest manifest;
      List<String> failures;
      try (LogCopier log =
          LogCopier.start(cluster.logs(), cluster.catalog(), repository, cluster.clock())) {
        BackupJob copier =
            new BackupJob(cluster, patienceMillis, log, uploaders, uploads, choice, progress);
        manifest = copier.copy().setStartedMs(startedMillis).build();
        failures = List.copyOf(copier.failures.values());
      }
      ErasureCopies.copy(cluster.catalog().erasures(), repository);
      AccessMirror.update(cluster, repository);
      job.beginCommit("the backup is copied, and is being made visible");
      repository.putBackup(manifest, lease);
      return new Made(manifest, failures);
    }
  }

  /** Before any data is sent, so that every later erasure knows of the target. */
  private static void listTarget(Cluster cluster, String location, long patienceMillis)
      throws BackupException, InterruptedException {
    ErasureChange.Builder use = UsedTargets.use(location, cluster.members().self().nodeId());
    Timeout timeout = cluster.monotonic().after(patienceMillis, TimeUnit.MILLISECONDS);
    try {
      if (!Backoff.fixed(cluster.monotonic(), RETRY_MILLIS)
          .until(
              timeout,
              () ->
                  cluster.controller().changeErasures(use).get() instanceof WriteOutcome.Applied)) {
        throw new BackupException(
            "the catalog cannot record the target for later erasures; see `tideline cluster health`");
      }
    } catch (ExecutionException e) {
      throw new IllegalStateException("a defect while changing the catalog", e.getCause());
    }
  }

  private static void requireCurrentCatalog(Cluster cluster, long patienceMillis)
      throws BackupException, InterruptedException {
    Timeout patience = cluster.monotonic().after(patienceMillis, TimeUnit.MILLISECONDS);
    try {
      if (!Backoff.fixed(cluster.monotonic(), RETRY_MILLIS)
          .until(patience, () -> cluster.catalog().current().get())) {
        throw new BackupException(
            "this node reaches no majority of the catalog; see `tideline cluster health`");
      }
    } catch (ExecutionException e) {
      throw new IllegalStateException("a defect while reading the catalog", e.getCause());
    }
  }

  private BackupManifest.Builder copy() throws IOException, InterruptedException {
    // First, so that the log tells of every store that is created later.
    stores.put(CATALOG, new KeyCover());
    copyTables();
    requireCurrentCatalog(cluster, patienceMillis);
    cluster.catalog().list(false).forEach(store -> stores.put(store.storeId(), new KeyCover()));
    for (int losses = 0; ; losses++) {
      copyTables();
      long timeMillis = cluster.clock().millis();
      LogCopier.Copied copied = log.finish(timeMillis);
      for (Map.Entry<Long, String> store : copied.unreadable().entrySet()) {
        fail(store.getKey(), store.getValue());
      }
      if (copied.lostStoreIds().isEmpty() && copied.unreadable().isEmpty()) {
        return manifest(timeMillis, copied);
      }
      if (losses == LOG_LOSSES_MAX) {
        throw new BackupException(
            "the log could not be copied in "
                + (losses + 1)
                + " attempts"
                + copied.losses().entrySet().stream()
                    .map(loss -> "; " + name(loss.getKey()) + ": " + loss.getValue())
                    .collect(Collectors.joining())
                + ". Check `tideline cluster health` and the speed of the target");
      }
      requireCurrentCatalog(cluster, patienceMillis);
      copied.lostStoreIds().forEach(this::startOver);
    }
  }

  /** Returns when snapshots cover all keys of all stores. */
  private void copyTables() throws IOException, InterruptedException {
    for (List<PartitionLineage> round = plan(); !round.isEmpty(); round = plan()) {
      Map<Member, List<PartitionLineage>> shares = choice.shares(holdersOfAll(round));
      TaskGroup.forEach(
          Thread.ofVirtual().name("backup-share"),
          Math.max(1, shares.size()),
          List.copyOf(shares.entrySet()),
          share ->
              TaskGroup.forEach(
                  Thread.ofVirtual().name("backup-partition"),
                  PARTITIONS_AT_ONCE,
                  share.getValue(),
                  partition -> copyPatiently(partition, share.getKey())));
    }
  }

  /** Leaves out the partitions that are no longer in use. */
  private Map<PartitionLineage, List<Member>> holdersOfAll(List<PartitionLineage> round)
      throws BackupException {
    Map<PartitionLineage, List<Member>> all = new LinkedHashMap<>();
    for (PartitionLineage partition : round) {
      List<Member> holders = holders(partition);
      if (holders.isEmpty()) {
        progress.forget(partition.getPartitionId());
      } else {
        all.put(partition, holders);
      }
    }
    return all;
  }

  /** The partitions that the next round copies. */
  private List<PartitionLineage> plan() {
    CatalogImage image = cluster.catalog().image();
    List<PartitionLineage> round = new ArrayList<>();
    for (long storeId : List.copyOf(stores.keySet())) {
      List<PartitionLineage> partitions = partitionsOf(image, storeId);
      KeyCover cover = stores.getOrDefault(storeId, new KeyCover());
      List<PartitionLineage> missing = partitions.stream().filter(p -> !cover.covers(p)).toList();
      if (failures.containsKey(storeId)) {
        leaveOut(storeId);
        log.skip(storeId);
      } else if (partitions.isEmpty()) {
        leaveOut(storeId);
      } else if (missing.stream().anyMatch(partition -> overlapsAnother(cover, partition))) {
        startOver(storeId);
        round.addAll(partitions);
      } else {
        round.addAll(missing);
      }
    }
    round.forEach(partition -> progress.expect(partition.getPartitionId(), guessBytes(partition)));
    return round;
  }

  /** None unless the store is live. */
  private static List<PartitionLineage> partitionsOf(CatalogImage image, long storeId) {
    return storeId == CATALOG
        ? List.of(LogCopier.CATALOG)
        : live(image, storeId).stream()
            .flatMap(store -> store.partitions().stream())
            .map(LogCopier::lineageOf)
            .toList();
  }

  private static Optional<StoreDescriptor> live(CatalogImage image, long storeId) {
    return image.find(storeId).filter(store -> store.state() == StoreState.LIVE);
  }

  private static boolean overlapsAnother(KeyCover cover, PartitionLineage partition) {
    return cover.overlapping(partition).stream()
        .anyMatch(other -> other.getLineage().getPartitionId() != partition.getPartitionId());
  }

  private long guessBytes(PartitionLineage partition) {
    return cluster
        .localReplicas()
        .partition(partition.getPartitionId())
        .map(replica -> replica.status().stats().tableBytes())
        .orElse(BackupProgress.UNKNOWN);
  }

  private void leaveOut(long storeId) {
    log.forget(storeId);
    KeyCover cover = stores.remove(storeId);
    if (cover != null) {
      cover.snapshots().forEach(gone -> progress.forget(gone.getLineage().getPartitionId()));
    }
  }

  private void startOver(long storeId) {
    LOG.info("the backup takes new snapshots of {}", name(storeId));
    leaveOut(storeId);
    stores.put(storeId, new KeyCover());
  }

  /** Tries the partition's replicas until one is copied, or the partition is no longer in use. */
  private void copyPatiently(PartitionLineage partition, Member planned)
      throws IOException, InterruptedException {
    Map<String, String> obstacles = new TreeMap<>();
    if (tryCopy(partition, planned, true, obstacles)) {
      return;
    }
    Timeout affinity =
        cluster.monotonic().after(patienceMillis / LOYALTY_SHARE, TimeUnit.MILLISECONDS);
    Timeout timeout = cluster.monotonic().after(patienceMillis, TimeUnit.MILLISECONDS);
    Backoff backoff = Backoff.fixed(cluster.monotonic(), RETRY_MILLIS);
    backoff.pause();
    // The last attempt asks all replicas, even if a silent one has used up the time.
    if (!backoff.until(timeout, () -> tryCopy(partition, planned, !affinity.isExpired(), obstacles))
        && !tryCopy(partition, planned, false, obstacles)) {
      fail(partition.getStoreId(), noReplica(partition, obstacles));
    }
  }

  /**
   * Asks each replica once, and returns whether nothing is left to do.
   *
   * @param hasAffinity asks only the replica of the last backup, if there is one
   * @param obstacles gets why replicas were not copied, by node
   */
  private boolean tryCopy(
      PartitionLineage partition,
      Member planned,
      boolean hasAffinity,
      Map<String, String> obstacles)
      throws IOException, InterruptedException {
    List<Member> holders = holders(partition);
    if (holders.isEmpty()) {
      progress.forget(partition.getPartitionId());
      return true;
    }
    List<Member> asked = choice.order(partition, holders, planned);
    if (hasAffinity && choice.wasCopied(partition, asked.getFirst())) {
      asked = asked.subList(0, 1);
    }
    for (Member holder : asked) {
      try {
        copy(partition, holder);
        return true;
      } catch (TargetException e) {
        throw e;
      } catch (IOException e) {
        LOG.debug("partition {} is not copied from {}", partition.getPartitionId(), holder, e);
        obstacles.put(holder.nodeId(), String.valueOf(e.getMessage()));
      }
    }
    return false;
  }

  /** None if the partition is no longer in use, or its store has failed. */
  private List<Member> holders(PartitionLineage partition) throws BackupException {
    if (partition.getStoreId() == CATALOG) {
      return cluster.members().all();
    }
    Optional<PartitionDescriptor> inUse =
        live(cluster.catalog().image(), partition.getStoreId())
            .filter(store -> !failures.containsKey(store.storeId()))
            .flatMap(store -> store.partition(partition.getPartitionId()));
    List<Member> holders = inUse.map(p -> cluster.members().of(p.replicas())).orElse(List.of());
    if (inUse.isPresent() && holders.isEmpty()) {
      fail(partition.getStoreId(), noReplica(partition, Map.of()));
    }
    return holders;
  }

  private void copy(PartitionLineage partition, Member holder)
      throws IOException, InterruptedException {
    long id = partition.getPartitionId();
    Member uploader = uploaders.includes(holder) ? holder : cluster.members().self();
    Semaphore slot = slots.computeIfAbsent(uploader, _ -> new Semaphore(PARTITIONS_AT_ONCE, true));
    slot.acquire();
    try (OfferedSnapshot snapshot = takeSnapshot(partition, holder)) {
      PartitionBackup begun =
          PartitionBackup.newBuilder()
              .setLineage(partition)
              .setNodeId(holder.nodeId())
              .setIndex(snapshot.state().position().index())
              .setTerm(snapshot.state().position().term())
              .setTimeMs(snapshot.state().timeMillis())
              .build();
      log.follow(partition, begun.getIndex(), begun.getTerm());
      note(begun);
      List<SnapshotFile> files = uploads.upload(id, holder, snapshot);
      note(begun.toBuilder().addAllFiles(files).build());
    } finally {
      slot.release();
    }
  }

  private OfferedSnapshot takeSnapshot(PartitionLineage partition, Member holder)
      throws IOException, InterruptedException {
    flushes
        .computeIfAbsent(holder, _ -> new FlushPace(cluster.logSyncs(), cluster.monotonic()))
        .awaitTurn();
    long settleMillis = choice.wasCopied(partition, holder) ? 0 : SETTLE_MILLIS;
    return cluster.snapshots().take(holder, partition.getPartitionId(), settleMillis);
  }

  private synchronized void note(PartitionBackup snapshot) {
    stores.computeIfAbsent(snapshot.getLineage().getStoreId(), _ -> new KeyCover()).put(snapshot);
  }

  /** Has the next round leave a store out, unless no other is left. */
  private void fail(long storeId, String why) throws BackupException {
    failures.putIfAbsent(storeId, why);
    if (storeId == CATALOG
        || cluster.catalog().list(false).stream()
            .allMatch(store -> failures.containsKey(store.storeId()))) {
      throw new BackupException(why + ". See `tideline cluster health`");
    }
  }

  private String noReplica(PartitionLineage partition, Map<String, String> obstacles) {
    return "no replica of "
        + (partition.getStoreId() == CATALOG
            ? ""
            : "partition " + partition.getPartitionId() + " of ")
        + name(partition.getStoreId())
        + " can be copied"
        + obstacles.entrySet().stream()
            .map(obstacle -> "; " + obstacle.getKey() + ": " + obstacle.getValue())
            .collect(Collectors.joining());
  }

  private String name(long storeId) {
    return storeId == CATALOG
        ? "the catalog"
        : "store "
            + cluster.catalog().find(storeId).map(StoreDescriptor::name).orElse("" + storeId);
  }

  private BackupManifest.Builder manifest(long timeMillis, LogCopier.Copied copied) {
    progress.sent(copied.storedBytes());
    BackupManifest.Builder manifest =
        BackupManifest.newBuilder()
            .setId(Repository.backupId(timeMillis))
            .setClusterId(cluster.members().clusterId())
            .setClusterVersion(cluster.catalog().image().activeVersion().toString())
            .setTimeMs(timeMillis)
            .addAllFailedStoreIds(failures.keySet())
            .setSentBytes(progress.sentBytes());
    stores.values().forEach(cover -> manifest.addAllPartitions(cover.snapshots()));
    copied.addTo(manifest);
    return manifest;
  }
}
