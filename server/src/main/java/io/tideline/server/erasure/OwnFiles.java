package io.tideline.server.erasure;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.ReclaimScope;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.ErasureImage;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ClearFilesResponse;
import io.tideline.proto.internal.v1.Erasure;
import io.tideline.proto.internal.v1.OpenErasure;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.access.AuditRedaction;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.catalog.PartitionRouter;
import io.tideline.server.command.ErasureMarks;
import io.tideline.server.command.changes.ConsumerRecords;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.reclaim.ReclaimJob;
import io.tideline.server.reclaim.Reclaimer;
import io.tideline.server.replica.Freshness;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.replica.Replica;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.slowlog.SlowLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's part of erasures: clears its files, and copies the hashes to its backup targets.
 *
 * <p>It flushes and clears the partitions that have applied an erasure. The store's others give up
 * only the tables and segments of indexes that they share after splits. It clears the catalog,
 * which had the identifiers. Nothing is stored: after a restart it looks again, and finds little to
 * do.
 *
 * <p>Threading: safe for many threads. One attempt at a time runs for each store.
 */
public final class OwnFiles {

  /** How long a question waits for the attempt under way. */
  static final long WAIT_MILLIS = 1_000;

  private static final Logger LOG = LoggerFactory.getLogger(OwnFiles.class);

  /** This node's {@code backup.target}. */
  public interface Target {
    /** Returns the target's name once it has the erasures; empty if there is none. */
    Optional<String> keep(List<Erasure> erasures) throws IOException;
  }

  /**
   * Differs as soon as files of the store may have come to this node, or boundaries have changed.
   *
   * @param installs of each replica here, how many snapshots it has installed
   */
  private record Holdings(Set<Long> partitionIds, Map<Replica, Long> installs) {}

  /** What is known of one store while it has the same holdings. */
  private static final class Clearing {
    final Holdings holdings;
    final String name = UUID.randomUUID().toString();

    // Written by the attempt.
    volatile Set<Long> cleared = Set.of();
    volatile Set<Long> copied = Set.of();
    volatile Set<Long> goneFromConsumers = Set.of();
    volatile String target = "";
    volatile UsedTargets.Outcome usedTargets = UsedTargets.Outcome.NONE;

    /** Those that are cleared and copied, and were offered to the used targets. */
    volatile Set<Long> done = Set.of();

    volatile String waitsFor = "";
    volatile String failure = "";
    volatile boolean isRewriting;
    volatile List<ReclaimJob> jobs = List.of();

    Clearing(Holdings holdings) {
      this.holdings = holdings;
    }

    /** What is in the way of its jobs. */
    Optional<String> hindrance() {
      return jobs.stream()
          .map(job -> job.progress().waitsFor())
          .filter(what -> !what.isEmpty())
          .findFirst();
    }
  }

  private record Attempt(Clearing of, Future<?> done) {}

  private final Catalog catalog;
  private final PartitionRouter router;
  private final LocalReplicas replicas;
  private final Reclaimer reclaimer;
  private final AuditRedaction audit;
  private final SlowLog slowLog;
  private final Target target;
  private final UsedTargets usedTargets;
  private final String self;
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("erasure-files-", 0).factory());

  /** The last of each store. Written with the monitor held. */
  private final Map<Long, Attempt> attempts = new ConcurrentHashMap<>();

  /**
   * @param self this node's id
   */
  public OwnFiles(
      Catalog catalog,
      PartitionRouter router,
      LocalReplicas replicas,
      Reclaimer reclaimer,
      AuditRedaction audit,
      SlowLog slowLog,
      Target target,
      UsedTargets usedTargets,
      String self) {
    this.catalog = catalog;
    this.router = router;
    this.replicas = replicas;
    this.reclaimer = reclaimer;
    this.audit = audit;
    this.slowLog = slowLog;
    this.target = target;
    this.usedTargets = usedTargets;
    this.self = self;
  }

  /** Goes on with a store for some seconds at most, and tells how far it has come. */
  public ClearFilesResponse answer(long storeId) throws InterruptedException {
    Clearing clearing = goOn(storeId);
    if (clearing == null) {
      return ClearFilesResponse.newBuilder().setWaitsFor("looks at its partitions").build();
    }
    // Only people make room for a rewrite that does not fit into the reserve.
    Optional<String> stuck = clearing.hindrance().filter(_ -> isDiskFull(clearing.holdings));
    return ClearFilesResponse.newBuilder()
        .addAllErasureIds(clearing.done)
        .addAllUpdatedTargets(clearing.usedTargets.updated())
        .putAllMissedTargets(clearing.usedTargets.missed())
        .setState(clearing.name)
        .setWaitsFor(clearing.hindrance().map("waits: "::concat).orElse(clearing.waitsFor))
        .setFailure(stuck.orElse(clearing.failure))
        .setIsRewriting(clearing.isRewriting && stuck.isEmpty())
        .setBackupTarget(clearing.target)
        .build();
  }

  private boolean isDiskFull(Holdings holdings) {
    return holdings.partitionIds.stream()
        .flatMap(id -> replicas.replica(id).stream())
        .anyMatch(replica -> replica.roomBytes() < 0);
  }

  /** As {@link #answer}; whether the files are clear of all that the logs have. */
  boolean clear(long storeId) throws InterruptedException {
    Clearing clearing = goOn(storeId);
    return clearing != null && clearing.cleared.containsAll(ids(applied(catalog.image(), storeId)));
  }

  /** Whether it is at work, and nothing is in its way. */
  boolean isRewriting(long storeId) {
    Attempt attempt = attempts.get(storeId);
    return attempt != null && attempt.of.isRewriting && attempt.of.hindrance().isEmpty();
  }

  /** Forgets all stores but these. */
  synchronized void retain(Collection<Long> storeIds) {
    attempts
        .entrySet()
        .removeIf(one -> !storeIds.contains(one.getKey()) && one.getValue().done.isDone());
  }

  /** Null if nothing can be said of the present holdings. */
  private @Nullable Clearing goOn(long storeId) throws InterruptedException {
    if (!get(catalog.current())) {
      return null;
    }
    Attempt attempt = attempt(storeId);
    try {
      attempt.done.get(WAIT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      LOG.trace("store {} is still being cleared", storeId, e);
    } catch (ExecutionException e) {
      throw new IllegalStateException("a defect while clearing files", e.getCause());
    }
    if (attempt.of.holdings.equals(holdings(catalog.image(), storeId))) {
      return attempt.of;
    }
    Clearing outdated = new Clearing(attempt.of.holdings);
    outdated.isRewriting = true;
    outdated.waitsFor = "clears partitions that have changed meanwhile";
    return outdated;
  }

  private synchronized Attempt attempt(long storeId) {
    Attempt last = attempts.get(storeId);
    if (last != null && !last.done.isDone()) {
      return last;
    }
    CatalogImage image = catalog.image();
    Holdings holdings = holdings(image, storeId);
    Clearing clearing =
        last != null && last.of.holdings.equals(holdings) ? last.of : new Clearing(holdings);
    Attempt next =
        new Attempt(
            clearing,
            threads.submit(
                () -> {
                  run(clearing, image, storeId);
                  return null;
                }));
    attempts.put(storeId, next);
    return next;
  }

  private Holdings holdings(CatalogImage image, long storeId) {
    Set<Long> ids =
        image.find(storeId).stream()
            .flatMap(StoreDescriptor::allPartitions)
            .map(PartitionDescriptor::partitionId)
            .collect(Collectors.toSet());
    Map<Replica, Long> installs = new HashMap<>();
    for (Replica replica : replicas.partitions()) {
      if (replica.partitionId() == PartitionHost.CATALOG_PARTITION
          || ids.contains(replica.partitionId())) {
        installs.put(replica, replica.snapshotsInstalled());
      }
    }
    return new Holdings(ids, installs);
  }

  /** Those of a store that the logs of their partitions have. */
  private static List<OpenErasure> applied(CatalogImage image, long storeId) {
    return image.erasures().open(storeId).stream()
        .filter(open -> open.getKeysCount() == 0)
        .toList();
  }

  private static Set<Long> ids(List<OpenErasure> erasures) {
    return erasures.stream().map(ErasureImage::idOf).collect(Collectors.toSet());
  }

  private void run(Clearing clearing, CatalogImage image, long storeId)
      throws InterruptedException {
    // First, and also while a partition is missing: a restore may be next.
    String failure = copy(clearing, image.erasures().open(storeId));
    List<OpenErasure> applied = applied(image, storeId);
    try {
      if (!clearing.cleared.containsAll(ids(applied))) {
        clearing.waitsFor = clearFiles(clearing, storeId, image.find(storeId), applied);
      }
      offerToUsedTargets(clearing);
      List<Path> setAside = reclaimer.setAside();
      if (!setAside.isEmpty()) {
        failure = "what a recovery has set aside may hold the timelines; delete " + setAside;
      }
    } catch (IOException e) {
      LOG.warn("files of store {} cannot be cleared yet: {}", storeId, e.toString());
      failure = "its files cannot be cleared: " + e.getMessage();
    } finally {
      clearing.isRewriting = false;
    }
    clearing.failure = failure;
  }

  /** Last, because a target that hangs must not delay the clearing. */
  private void offerToUsedTargets(Clearing clearing) throws IOException, InterruptedException {
    Set<Long> ready = Set.copyOf(Sets.intersection(clearing.cleared, clearing.copied));
    if (!clearing.done.containsAll(ready)
        || (!ready.isEmpty() && usedTargets.isDue(clearing.usedTargets, clearing.target))) {
      clearing.usedTargets = usedTargets.updateAllBut(clearing.target);
      clearing.done = ready;
    }
  }

  /** The names of the conversation stores that have their inboxes or memberships in a store. */
  private Set<String> deliveringTo(StoreDescriptor store) {
    return catalog.image().stores().stream()
        .filter(
            other ->
                store.name().equals(other.options().getDelivery().getInboxStore())
                    || store.name().equals(other.options().getDelivery().getMembershipStore()))
        .map(StoreDescriptor::name)
        .collect(Collectors.toSet());
  }

  /** Returns why the target does not have them; empty if it does. */
  private String copy(Clearing clearing, List<OpenErasure> open) {
    if (clearing.copied.containsAll(ids(open))) {
      return "";
    }
    try {
      List<Erasure> listed =
          open.stream().filter(OpenErasure::getIsListed).map(OpenErasure::getErasure).toList();
      clearing.target = target.keep(listed).orElse("");
      clearing.copied = ids(open);
      return "";
    } catch (IOException e) {
      return "its backup target lacks the record that keeps restores from bringing the timelines back: "
          + e.getMessage();
    }
  }

  /** Returns what it waits for; empty if it is done. */
  private String clearFiles(
      Clearing clearing, long storeId, Optional<StoreDescriptor> store, List<OpenErasure> erasures)
      throws IOException, InterruptedException {
    List<Erasure> due =
        erasures.stream()
            .filter(open -> !clearing.cleared.contains(ErasureImage.idOf(open)))
            .map(OpenErasure::getErasure)
            .toList();
    Map<Long, Long> through = new HashMap<>();
    String missing = store.isEmpty() ? "" : awaitReplicas(store.get(), due, through);
    Optional<Replica> catalogHere = replicas.partition(PartitionHost.CATALOG_PARTITION);
    if (!missing.isEmpty() || catalogHere.isEmpty()) {
      return missing.isEmpty() ? "waits for its replica of the catalog" : missing;
    }
    if (store.isPresent() && !clearConsumers(clearing, store.get(), erasures, through)) {
      return "waits for the first partition, which keeps the positions of consumers";
    }
    clearing.isRewriting = true;
    clearing.waitsFor = "rewrites its files, or waits for a backup that reads them";
    Failpoint.ERASURE_CLEARING.pass();
    long catalogIndex = catalogHere.get().status().applied().position().index();
    slowLog.forgetTimelines(storeId);
    if (store.isPresent()) {
      Erasures erased = Erasures.of(due);
      audit.redact(
          store.get().name(),
          deliveringTo(store.get()),
          store.get().schema(),
          key -> erased.prefixOf(key).isPresent());
    }
    // Side by side, they wait for followers at the same time.
    clearing.jobs =
        List.of(
            reclaimer.reclaimStore(storeId, through, ReclaimScope.OUT_OF_BOUNDS),
            reclaimer.reclaimCatalog(catalogIndex));
    try {
      for (ReclaimJob job : clearing.jobs) {
        job.get();
      }
    } catch (ExecutionException e) {
      throw new IOException(Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
    } finally {
      clearing.jobs.forEach(job -> job.cancel(false));
      clearing.jobs = List.of();
    }
    clearing.cleared = ids(erasures);
    return "";
  }

  /**
   * Has each replica here apply all that is committed. Returns what is missing for that.
   *
   * @param through gets the index of each that has applied one of the erasures
   */
  private String awaitReplicas(
      StoreDescriptor store, List<Erasure> erasures, Map<Long, Long> through)
      throws IOException, InterruptedException {
    if (store.state() != StoreState.LIVE) {
      return "waits until the store is deleted";
    }
    for (PartitionDescriptor former : store.formerPartitions()) {
      if (former.members().mayBeOn(self)) {
        return "keeps partition "
            + former.partitionId()
            + " until all its nodes have split or merged it";
      }
    }
    for (PartitionDescriptor partition : store.partitions()) {
      long id = partition.partitionId();
      if (replicas.failure(id).isPresent()) {
        throw new IOException(
            "partition " + id + " cannot be opened; see `tideline cluster health`");
      }
      if (partition.members().isOn(self)) {
        ReadOutcome read = get(router.routed(partition).read(Freshness.LINEARIZABLE));
        if (!(read instanceof ReadOutcome.Ready(ReadView view))) {
          return "waits until its replica of partition " + id + " has a leader and is current";
        }
        try (view) {
          if (hasAppliedAny(view, erasures)) {
            through.put(id, view.state().position().index());
          }
        }
      } else if (partition.members().mayBeOn(self)) {
        return "waits for the move of a replica of partition " + id;
      }
    }
    return "";
  }

  /**
   * Takes the identifiers out of the positions of the store's consumers, if this node keeps those.
   * Returns false if their partition cannot do that now.
   *
   * @param through gets that partition's index
   */
  private boolean clearConsumers(
      Clearing clearing, StoreDescriptor store, List<OpenErasure> erasures, Map<Long, Long> through)
      throws IOException, InterruptedException {
    PartitionDescriptor first = store.partitions().getFirst();
    if (!first.members().isOn(self)) {
      return true;
    }
    if (!(get(router.routed(first).read()) instanceof ReadOutcome.Ready(ReadView view))) {
      return false;
    }
    try (view) {
      if (!ConsumerRecords.everExisted(view)) {
        return true;
      }
      through.put(first.partitionId(), view.state().position().index());
    }
    // Only once, for it ends all leases.
    if (clearing.goneFromConsumers.containsAll(ids(erasures))) {
      return true;
    }
    Erasures erased = Erasures.of(erasures.stream().map(OpenErasure::getErasure).toList());
    if (!(get(router.routed(first).execute(erased.fromConsumers()))
        instanceof WriteOutcome.Applied)) {
      return false;
    }
    clearing.goneFromConsumers = ids(erasures);
    return clearConsumers(clearing, store, erasures, through); // For the index after it.
  }

  private static boolean hasAppliedAny(ReadView view, List<Erasure> erasures) throws IOException {
    for (Erasure erasure : erasures) {
      for (ByteString hash : erasure.getHashesList()) {
        if (ErasureMarks.isApplied(view, hash, erasure.getTimeMs())) {
          return true;
        }
      }
    }
    return false;
  }

  /** Of a future that never fails, and ends by itself. */
  private static <T> T get(CompletableFuture<T> future) throws InterruptedException {
    try {
      return future.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException("a defect while clearing files", e.getCause());
    }
  }

  void close() {
    threads.shutdownNow();
    threads.close();
  }
}
