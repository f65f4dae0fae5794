package io.tideline.server.backup.restore;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DISK_FULL;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FEATURE_NOT_ACTIVE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_QUOTA_EXCEEDED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;

import io.tideline.lsm.fs.FileSystem;
import io.tideline.manager.AccessImage;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.AccessChange;
import io.tideline.proto.internal.v1.AccessCopy;
import io.tideline.proto.internal.v1.AccessOutcome;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.Erasure;
import io.tideline.proto.internal.v1.ErasureChange;
import io.tideline.proto.v1.RestorePlan;
import io.tideline.proto.v1.RestoreRequest;
import io.tideline.proto.v1.RestoreResponse;
import io.tideline.proto.v1.RestoreStage;
import io.tideline.server.backup.replay.History;
import io.tideline.server.backup.replay.Replay;
import io.tideline.server.backup.replay.RestorePoint;
import io.tideline.server.backup.repository.AccessCopies;
import io.tideline.server.backup.repository.ErasureCopies;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.restore.PlannedStore.Piece;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.catalog.Changed;
import io.tideline.server.controller.StoreRestores;
import io.tideline.server.erasure.Erasures;
import io.tideline.server.erasure.UsedTargets;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.job.Job;
import io.tideline.server.job.TaskGroup;
import io.tideline.server.partition.PartitionDisks;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One restore, from its plan until its stores are live.
 *
 * <p>Threading: confined to the thread that runs it; an interrupt cancels it.
 */
final class RestoreJob {

  /** Partitions on their way to their replicas while the next one is read from the target. */
  private static final int SEEDED_AT_ONCE = 2;

  private static final Logger LOG = LoggerFactory.getLogger(RestoreJob.class);

  private final RestoreParts node;
  private final ReplicaSeeds seeds;
  private final RestoreOrder order;
  private final Repository repository;
  private final Path directory;
  private final Consumer<RestoreResponse> progress;
  private final FileSystem fileSystem;
  private final RestorePlan.Builder plan = RestorePlan.newBuilder();

  /** Guarded by this. */
  private long bytesDone;

  /** Guarded by this. */
  private int partitionsDone;

  /**
   * @param directory for its files; the caller deletes it
   * @param progress told by one thread at a time
   */
  RestoreJob(
      RestoreParts node,
      ReplicaSeeds seeds,
      RestoreOrder order,
      Repository repository,
      Path directory,
      Consumer<RestoreResponse> progress) {
    this.node = node;
    this.seeds = seeds;
    this.order = order;
    this.repository = repository;
    this.directory = directory;
    this.progress = progress;
    this.fileSystem = node.resources().fileSystem();
  }

  /** Returns the plan, with the ids of the stores unless it is a dry run. */
  RestorePlan run(Job<?> job) throws IOException, InterruptedException {
    RestoreRequest request = order.request();
    try (RestorePoint point = point()) {
      Replay replay = point.replay();
      requireVersion(replay.catalog().activeVersion());
      StorePlanner planner =
          new StorePlanner(order, point, node.catalog(), node.clock().millis(), plan::addWarnings);
      List<PlannedStore> stores = planner.plan();
      RestoredAccess access = planAccess(replay);
      if (stores.isEmpty() && (request.getTimeMs() == 0 || !access.addsAny())) {
        throw new RestoreException(
            ERROR_REASON_STORE_NOT_FOUND,
            "",
            "%s has no store at %s; choose another time or target"
                .formatted(repository.location(), Instant.ofEpochMilli(replay.timeMillis())));
      }
      String clusterId = node.members().clusterId();
      if (!access.issuers().isEmpty() && !clusterId.equals(repository.clusterId())) {
        plan.addWarnings(
            "this cluster has another id than the backup's, so end users need new tokens with aud "
                + clusterId);
      }
      plan.setNodeId(node.members().self().nodeId())
          .setTarget(repository.location())
          .setTimeMs(replay.timeMillis())
          .setBackupId(replay.backup().getId())
          .addAllStores(stores.stream().map(PlannedStore::toProto).toList())
          .addAllAccounts(access.accountNames())
          .addAllIssuers(access.issuerNames());
      progress.accept(
          RestoreResponse.newBuilder()
              .setStage(RestoreStage.RESTORE_STAGE_PLANNED)
              .setPlan(plan)
              .build());
      if (!request.getDryRun()) {
        carryOut(replay, stores, access, job);
        // A store with nothing but meta has lost nothing.
        planner.expired().stream()
            .filter(order.hasHadEntries())
            .map(
                name ->
                    "store %s %s. A restore with a longer TTL keeps its entries"
                        .formatted(name, Shortfall.EXPIRED.phrase()))
            .forEach(plan::addWarnings);
      }
      return plan.build();
    }
  }

  private RestorePoint point() throws IOException {
    RestoreRequest request = order.request();
    RestorePoint.Replays replays = time -> replay(time, "replay");
    RestorePoint.Wanted wanted =
        new RestorePoint.Wanted(
            request.getStore(), request.getWithDeliveryStores() && !request.getStore().isEmpty());
    return request.getTimeMs() == 0
        ? RestorePoint.newest(repository, wanted, replays, plan::addWarnings)
        : RestorePoint.at(request.getTimeMs(), wanted, replays, plan::addWarnings);
  }

  private Replay replay(long timeMillis, String name) throws IOException {
    return Replay.open(
        repository,
        OptionalLong.of(timeMillis),
        directory.resolve(name),
        node.resources(),
        node.engineOptions());
  }

  /** What a newer cluster version has written must not reach a node that may still go back. */
  private void requireVersion(ClusterVersion needed) throws RestoreException {
    ClusterVersion active = node.catalog().image().activeVersion();
    if (!active.isAtLeast(needed)) {
      throw new RestoreException(
          ERROR_REASON_FEATURE_NOT_ACTIVE,
          "",
          ("this backup needs cluster version %s, but %s is active; upgrade all nodes, then run"
                  + " `tideline cluster finalize`")
              .formatted(needed, active));
    }
  }

  private RestoredAccess planAccess(Replay replay) throws IOException {
    RestoreRequest request = order.request();
    if (!request.getStore().isEmpty() || request.getWithoutAccounts()) {
      return RestoredAccess.NONE;
    }
    try {
      return newestAccess(replay);
    } catch (TargetException e) {
      throw new TargetException(
          e.kind(),
          e.getMessage() + ". Accounts come from the newest state; --no-accounts does without it",
          e);
    }
  }

  private RestoredAccess newestAccess(Replay replay) throws IOException {
    Optional<AccessCopy> copy = AccessCopies.newest(repository);
    if (copy.isPresent()) {
      requireVersion(ClusterVersion.V0_8);
      return accessOf(
          AccessCopies.imageOf(copy.get()),
          "as their cluster last told this target, at "
              + Instant.ofEpochMilli(copy.get().getTimeMs()));
    }
    long newestMillis = History.at(repository, replay.timeMillis()).newestMillis();
    if (newestMillis == replay.timeMillis()) {
      return accessOf(replay);
    }
    try (Replay newest = replay(newestMillis, "newest")) {
      requireVersion(newest.catalog().activeVersion());
      return accessOf(newest);
    }
  }

  /** Of a cluster that has not told its targets of revocations. */
  private RestoredAccess accessOf(Replay newest) throws RestoreException {
    return accessOf(
        newest.catalog().access(),
        "as they were at %s. Revoke again whatever was revoked later"
            .formatted(Instant.ofEpochMilli(newest.timeMillis())));
  }

  private RestoredAccess accessOf(AccessImage newest, String age) throws RestoreException {
    boolean hasSameId = node.members().clusterId().equals(repository.clusterId());
    return RestoredAccess.plan(newest, age, hasSameId, node.catalog().image(), plan::addWarnings);
  }

  private void carryOut(Replay replay, List<PlannedStore> stores, RestoredAccess access, Job<?> job)
      throws IOException, InterruptedException {
    CatalogImage before = node.catalog().image();
    try (StoreRestores.Restore restore = node.stores().begin()) {
      List<StoreDescriptor> registered = new ArrayList<>();
      for (PlannedStore store : stores) {
        registered.add(register(restore, store));
      }
      ErasureChange.Builder use =
          UsedTargets.use(repository.location(), node.members().self().nodeId());
      var _ = applied(restore.persist(CatalogChange.newBuilder().setErasure(use)));
      List<Erasure> ofCluster = node.catalog().erasures();
      List<Erasure> ofTarget = ErasureCopies.read(repository, ofCluster);
      List<Erasure> erased = Stream.concat(ofCluster.stream(), ofTarget.stream()).toList();
      seed(replay, stores, registered, erased);
      for (StoreDescriptor store : registered) {
        awaitWritable(restore, store);
      }
      Failpoint.RESTORE_SEEDED.pass();
      for (CatalogChange.Builder change : RestoredErasures.inherit(ofTarget, stores, before)) {
        var _ = applied(restore.persist(change));
      }
      Set<String> concerned = concernedNames(stores, replay.catalog());
      requireNoNewErasure(concerned, erased);
      job.beginCommit("its stores are copied and go live; drop them if they are not wanted");
      for (AccessChange change : access.changes()) {
        add(restore, change);
      }
      if (!stores.isEmpty()) {
        end(restore, concerned, erased);
      }
      for (int i = 0; i < registered.size(); i++) {
        plan.getStoresBuilder(i)
            .getStoreBuilder()
            .setStoreId(registered.get(i).storeId())
            .setCreateTimeMs(registered.get(i).createTimeMillis());
        removeErasedBoundaries(restore, registered.get(i), stores.get(i), erased);
        LOG.info("store {} is restored from {}", registered.get(i).name(), repository.location());
      }
    }
  }

  private static StoreDescriptor register(StoreRestores.Restore restore, PlannedStore store)
      throws RestoreException, InterruptedException {
    Changed changed = applied(restore.register(store.toBegin()));
    CatalogOutcome outcome = changed.outcome();
    if (outcome.hasStoreExists()) {
      throw StorePlanner.nameTaken(store.name(), outcome.getStoreExists().getState());
    }
    if (outcome.hasTooManyStores() || outcome.hasTooManyPartitions()) {
      throw new RestoreException(
          ERROR_REASON_QUOTA_EXCEEDED,
          store.name(),
          outcome.hasTooManyStores()
              ? "the cluster would have more than %d stores; drop and purge some, or restore fewer"
                  .formatted(outcome.getTooManyStores())
              : "a node would have %d partitions; the limit is %d. Add nodes, or restore fewer stores"
                  .formatted(
                      outcome.getTooManyPartitions().getPartitions(),
                      outcome.getTooManyPartitions().getLimit()));
    }
    return changed
        .store()
        .orElseThrow(
            () ->
                unavailable(
                    "the catalog does not take store \"%s\": %s"
                        .formatted(store.name(), outcome.getInvalid().getProblem())));
  }

  private void seed(
      Replay replay,
      List<PlannedStore> stores,
      List<StoreDescriptor> registered,
      List<Erasure> erased)
      throws IOException, InterruptedException {
    long floorMillis = node.clock().millis();
    long bytes = stores.stream().mapToLong(PlannedStore::bytes).sum();
    int partitions = stores.stream().mapToInt(store -> store.pieces().size()).sum();
    try (TaskGroup steps = new TaskGroup(Thread.ofVirtual().name("restore-step"), SEEDED_AT_ONCE)) {
      for (int i = 0; i < stores.size(); i++) {
        StoreDescriptor store = registered.get(i);
        StoreErasures erasures = new StoreErasures(erased, stores.get(i), replay);
        if (erasures.mayMissMessages()) {
          plan.addWarnings(
              "store %s may again have messages of users whom version 0.5 erased after that time; repeat `tideline messenger erase-user --with-messages` for them"
                  .formatted(store.name()));
        }
        PartitionPreparation preparation =
            new PartitionPreparation(node.seeded(), stores.get(i), store, erasures, floorMillis);
        Iterator<Piece> pieces = stores.get(i).pieces().iterator();
        for (PartitionDescriptor partition : store.partitions()) {
          Piece piece = pieces.next();
          requireSpace(store, piece);
          Path replayed =
              piece.isOneTimeline()
                  ? replay.make(piece.part(), List.of(piece.range()))
                  : replay.make(piece.part());
          steps.start(
              () -> {
                Path files = directory.resolve("seed-" + partition.partitionId());
                preparation.prepare(piece, partition, replayed, files);
                PartitionDisks.deleteTree(fileSystem, replayed);
                seeds.send(store, partition, files);
                if (fileSystem.exists(files)) {
                  PartitionDisks.deleteTree(fileSystem, files);
                }
                report(piece, bytes, partitions);
              });
        }
      }
      steps.join();
    }
  }

  /** The stores whose erasures these must obey: their origins, and those of their messengers. */
  private static Set<String> concernedNames(List<PlannedStore> stores, CatalogImage backup) {
    Set<String> names = new HashSet<>();
    stores.forEach(store -> names.addAll(store.origin().getRestoredFromList()));
    for (StoreDescriptor conversations : backup.storesByName()) {
      List<String> targets = conversations.deliveryTargets();
      if (names.contains(conversations.name()) || !Collections.disjoint(names, targets)) {
        names.add(conversations.name());
        names.addAll(targets);
      }
    }
    return names;
  }

  /** An erasure that began meanwhile has not reached the stores that are being restored. */
  private void requireNoNewErasure(Set<String> names, List<Erasure> obeyed)
      throws IOException, InterruptedException {
    Set<Erasure> known = new HashSet<>(obeyed);
    for (Erasure erasure : node.catalog().erasures()) {
      if (!known.contains(erasure) && !Collections.disjoint(erasure.getStoresList(), names)) {
        throw unavailable("timelines were erased during the restore; run it again");
      }
    }
  }

  /** The store is live, so a failure here does not fail the restore. */
  private void removeErasedBoundaries(
      StoreRestores.Restore restore,
      StoreDescriptor store,
      PlannedStore planned,
      List<Erasure> erased)
      throws InterruptedException {
    Erasures erasures = Erasures.of(erased, planned.source().facts(), store.name());
    for (CatalogChange.Builder change : RestoredErasures.removeBoundaries(store, erasures)) {
      if (!(restore.persist(change) instanceof WriteOutcome.Applied<Changed> done
          && done.result().outcome().hasErasureId())) {
        plan.addWarnings(
            "store %s: a partition begins at an erased identifier. Erase it there again to remove that too"
                .formatted(store.name()));
        return;
      }
    }
  }

  /** The stores that serve need the reserve. */
  private void requireSpace(StoreDescriptor store, Piece piece) throws IOException {
    long free = fileSystem.usableBytes(directory) - node.transfers().reserveBytes();
    long needed = piece.tableBytes(node.resources().coldStorage().usableBytes(directory));
    if (free < needed) {
      throw new RestoreException(
          ERROR_REASON_DISK_FULL,
          store.name(),
          ("the next partition of store \"%s\" needs %d bytes, but the data directory of node %s has"
                  + " %d beside disk.reserve_bytes. Make room, or call another node")
              .formatted(store.name(), needed, node.members().self().nodeId(), Math.max(0, free)));
    }
  }

  private synchronized void report(Piece done, long bytes, int partitions) {
    bytesDone += done.bytes();
    partitionsDone++;
    progress.accept(
        RestoreResponse.newBuilder()
            .setStage(RestoreStage.RESTORE_STAGE_COPYING)
            .setBytesDone(bytesDone)
            .setFraction((double) (bytesDone + partitionsDone) / (bytes + partitions))
            .build());
  }

  private static void awaitWritable(StoreRestores.Restore restore, StoreDescriptor store)
      throws RestoreException, InterruptedException {
    try {
      restore.awaitWritable(store);
    } catch (IOException e) {
      LOG.warn("restored store {} does not serve", store.name(), e);
      throw unavailable("store \"" + store.name() + "\" does not serve: " + e.getMessage());
    }
  }

  private void add(StoreRestores.Restore restore, AccessChange change)
      throws RestoreException, InterruptedException {
    AccessOutcome outcome =
        applied(restore.persist(CatalogChange.newBuilder().setAccess(change)))
            .outcome()
            .getAccess();
    // One that exists or is retired was made or dropped meanwhile, or by an earlier attempt.
    if (outcome.hasTooManyAccounts() || outcome.hasTooManyIssuers() || outcome.hasTokenIdTaken()) {
      plan.addWarnings(
          "%s %s %s"
              .formatted(
                  change.hasRestoreAccount()
                      ? "account " + change.getRestoreAccount().getAccount().getName()
                      : "issuer " + change.getRestoreIssuer().getIssuer().getIssuer().getName(),
                  Shortfall.NO_ACCESS.phrase(),
                  outcome.hasTokenIdTaken()
                      ? "another account has a token of the id " + outcome.getTokenIdTaken()
                      : "the cluster has as many as it may"));
    }
  }

  /** An erasure either comes before this and is noticed, or after it and finds the stores live. */
  private void end(StoreRestores.Restore restore, Set<String> concerned, List<Erasure> obeyed)
      throws IOException, InterruptedException {
    WriteOutcome<Changed> outcome;
    do {
      long lastErasureMillis = node.catalog().image().erasures().settings().getLastTimeMs();
      requireNoNewErasure(concerned, obeyed);
      outcome = restore.end(lastErasureMillis);
    } while (outcome instanceof WriteOutcome.Applied<Changed> answered
        && answered.result().outcome().hasInvalid());
    if (outcome instanceof WriteOutcome.Unknown<Changed>(String why)) {
      throw new RestoreException(
          ERROR_REASON_OUTCOME_UNKNOWN,
          "",
          "the catalog has not confirmed the last step (%s). Either all stores are restored or none is; `tideline store list` shows which"
              .formatted(why));
    }
    CatalogOutcome ended = applied(outcome).outcome();
    if (ended.hasStoreExists()) {
      throw StorePlanner.nameTaken(
          ended.getStoreExists().getName(), ended.getStoreExists().getState());
    }
    if (!ended.hasDone()) {
      throw unavailable(
          "the cluster has given up the restore: a store was purged, or this node was cut off");
    }
  }

  private static Changed applied(WriteOutcome<Changed> outcome) throws RestoreException {
    return switch (outcome) {
      case WriteOutcome.Applied<Changed> applied -> applied.result();
      case WriteOutcome.Refused<Changed> refused ->
          throw unavailable("the catalog takes no change: " + refused.refusal().detail());
      case WriteOutcome.Unknown<Changed> unknown ->
          throw unavailable("the catalog does not answer: " + unknown.why());
    };
  }

  private static RestoreException unavailable(String message) {
    return new RestoreException(ERROR_REASON_PARTITION_UNAVAILABLE, "", message);
  }
}
