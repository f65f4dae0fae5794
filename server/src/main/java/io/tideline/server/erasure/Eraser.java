package io.tideline.server.erasure;

import static io.tideline.server.health.Work.ERASURE;

import com.google.protobuf.ByteString;
import io.tideline.manager.ErasureHash;
import io.tideline.manager.ErasureImage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BeginErasure;
import io.tideline.proto.internal.v1.ErasureChange;
import io.tideline.proto.internal.v1.OpenErasure;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.Changed;
import io.tideline.server.clock.Periodic;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.clock.Timeout;
import io.tideline.server.controller.Controller;
import io.tideline.server.health.FailingWork;
import io.tideline.server.health.Work.Task;
import io.tideline.server.replica.WriteOutcome;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out erasures. Each step is in the catalog or in a partition's log, and may be repeated.
 * So the node that was called and the catalog's leader both work on an erasure, and either may die.
 *
 * <ol>
 *   <li>The catalog records the identifiers, and lists their hashes for restores. Each restored
 *       copy of the store gets an erasure of its own.
 *   <li>The logs of their partitions get the erasure. From here on nobody can read them.
 *   <li>The catalog forgets the identifiers. Partitions whose boundary is one of them are merged.
 *   <li>Every node clears its files, and copies the hashes to its backup targets ({@link
 *       OwnFiles}).
 *   <li>The catalog ends the erasure, once every known target has it.
 * </ol>
 *
 * <p>Threading: safe for many threads. Each store with open erasures has one thread, which runs
 * {@link ErasureRounds}.
 */
public final class Eraser implements AutoCloseable {

  private static final long LOOK_MILLIS = 1_000;

  /** Between rounds while somebody waits. Nodes that are at work hold a round up anyway. */
  private static final long PAUSE_MILLIS = 50;

  /** Between rounds that can do nothing, unless a caller comes. */
  private static final long BLOCKED_PAUSE_MILLIS = 2_000;

  /** A caller asks again within this time, or has left the work to the catalog's leader. */
  private static final long WANTED_MILLIS = 10_000;

  /** How long a start waits for other nodes, which may be the ones that wait for this one. */
  private static final long START_WAIT_SECONDS = 30;

  /** How long it waits for its own disks. */
  private static final long START_WORK_MINUTES = 30;

  private static final Logger LOG = LoggerFactory.getLogger(Eraser.class);

  private final Catalog catalog;
  private final Controller controller;
  private final ErasureRounds.Cluster cluster;
  private final OwnFiles files;
  private final BooleanSupplier leadsCatalog;
  private final FailingWork failing;
  private final Scheduler scheduler;
  private final SecureRandom random = new SecureRandom();
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("erasure-", 0).factory());

  /** By store id. Guarded by this. */
  private final Map<Long, Work> working = new HashMap<>();

  /** Set once, by {@link #start}. */
  private volatile @Nullable Periodic watch;

  /** The work on the erasures of one store. Guarded by the eraser. */
  private static final class Work {
    long roundsBegun;
    long progressRound;
    Progress progress = Progress.BEGUN;
    long wantedUntilMillis = Long.MIN_VALUE;
    boolean isRoundWanted;
  }

  /** Does nothing before {@link #start}. */
  public Eraser(
      ErasureRounds.Cluster cluster,
      OwnFiles files,
      BooleanSupplier leadsCatalog,
      FailingWork failing,
      Scheduler scheduler) {
    this.failing = failing;
    this.catalog = cluster.catalog();
    this.controller = cluster.controller();
    this.cluster = cluster;
    this.files = files;
    this.leadsCatalog = leadsCatalog;
    this.scheduler = scheduler;
  }

  public OwnFiles files() {
    return files;
  }

  /**
   * Erases what this node has missed, and from then on completes what others have left. Called
   * before the node serves.
   */
  public void start() throws InterruptedException {
    Timeout forOthers = scheduler.after(START_WAIT_SECONDS, TimeUnit.SECONDS);
    Timeout forDisks = scheduler.after(START_WORK_MINUTES, TimeUnit.MINUTES);
    for (long storeId : storeIds()) {
      LOG.info("an erasure in store {} is open; this node does its part before it serves", storeId);
      ErasureRounds rounds = new ErasureRounds(storeId, cluster, files);
      while (!isDropped(storeId) && !doesOwnPart(storeId, rounds)) {
        if (forDisks.isExpired() || (forOthers.isExpired() && !files.isRewriting(storeId))) {
          LOG.warn(
              "an erasure in store {} cannot be finished here yet; it goes on while the node serves",
              storeId);
          break;
        }
        scheduler.sleep(PAUSE_MILLIS);
      }
    }
    watch = scheduler.repeat(Thread.ofVirtual().name("erasure-watch"), 0, LOOK_MILLIS, this::poll);
  }

  /** Its partitions are closed: nobody can read them, and nothing can be cleared. */
  private boolean isDropped(long storeId) {
    return catalog.find(storeId).filter(store -> store.state() == StoreState.DROPPED).isPresent();
  }

  /** What is in the logs is cleared also while a partition lacks a later erasure. */
  private boolean doesOwnPart(long storeId, ErasureRounds rounds) throws InterruptedException {
    boolean isDelivered = rounds.deliver();
    return files.clear(storeId) && isDelivered;
  }

  private List<Long> storeIds() {
    return catalog.image().erasures().open().stream()
        .map(OpenErasure::getStoreId)
        .distinct()
        .toList();
  }

  private void poll() {
    List<Long> storeIds = storeIds();
    files.retain(storeIds);
    if (leadsCatalog.getAsBoolean() && !catalog.image().activeVersion().isBelowFloor()) {
      storeIds.forEach(this::workOn);
    }
  }

  /**
   * Records an erasure. From then on the cluster completes it; the outcome has its id.
   *
   * @param keys encoded identifiers and prefixes
   * @param requestId makes it repeatable; empty for none
   * @param cleanedStoreIds of the cleanup that it ends; else empty
   */
  public CompletableFuture<WriteOutcome<Changed>> begin(
      long storeId, List<byte[]> keys, String requestId, List<Long> cleanedStoreIds) {
    byte[] salt = new byte[ErasureHash.BYTES];
    random.nextBytes(salt);
    return controller.changeErasures(
        ErasureChange.newBuilder()
            .setBegin(
                BeginErasure.newBuilder()
                    .setStoreId(storeId)
                    .addAllKeys(keys.stream().map(ByteString::copyFrom).toList())
                    .setRequestId(requestId)
                    .addAllCleanedStoreIds(cleanedStoreIds)
                    .setSalt(ByteString.copyFrom(salt))));
  }

  /**
   * Works on an erasure that this node's catalog knows, until it is complete or blocked, or the
   * time is over.
   *
   * @param needsTargets false if it is enough that all nodes are done
   * @return empty if it is complete
   */
  public synchronized Optional<Progress> await(
      long storeId, long erasureId, boolean needsTargets, long millis) throws InterruptedException {
    Timeout end = scheduler.after(millis, TimeUnit.MILLISECONDS);
    Work work = workOn(storeId);
    work.wantedUntilMillis =
        Math.max(work.wantedUntilMillis, scheduler.millis() + millis + WANTED_MILLIS);
    work.isRoundWanted = true;
    notifyAll();
    long earlierRounds = work.roundsBegun;
    while (catalog.image().erasures().find(erasureId).isPresent()
        && (needsTargets || !work.progress.cleared().contains(erasureId))) {
      boolean isFresh = work.progressRound > earlierRounds;
      // A round that waits for a silent node outlasts any call, so the last one has to speak for
      // it.
      if (isFresh
          ? work.progress.isBlocked() || end.isExpired()
          : work.progress.isBlocked() && end.isExpired()) {
        return Optional.of(work.progress);
      }
      if (end.isExpired()) {
        return Optional.of(new Progress(List.of(work.progress.describe()), List.of(), false));
      }
      wait(PAUSE_MILLIS);
    }
    return Optional.empty();
  }

  private synchronized Work workOn(long storeId) {
    Work work = working.get(storeId);
    if (work == null) {
      Work begun = new Work();
      if (!threads.isShutdown()) {
        threads.execute(() -> run(storeId, begun));
        working.put(storeId, begun);
      }
      return begun;
    }
    return work;
  }

  private void run(long storeId, Work work) {
    ErasureRounds rounds = new ErasureRounds(storeId, cluster, files);
    String name = catalog.find(storeId).map(StoreDescriptor::name).orElse("that was purged");
    Task task = ERASURE.of("store " + name, work);
    try {
      while (beginRound(storeId, work)) {
        Progress progress = round(rounds);
        // One that is blocked has a warning of its own, at once.
        if (rounds.failure().isEmpty() || progress.isBlocked()) {
          failing.ended(task);
        } else {
          failing.failed(task, rounds.failure(), leadsCatalog);
        }
        endRound(work, progress);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt(); // The node stops.
    } finally {
      failing.ended(task);
    }
  }

  private static Progress round(ErasureRounds rounds) throws InterruptedException {
    try {
      return rounds.run();
    } catch (RuntimeException e) {
      LOG.error("an erasure has failed, and is tried again", e);
      return new Progress(List.of(), List.of("it has failed: " + e), true);
    }
  }

  /** False if the work is over here. */
  private synchronized boolean beginRound(long storeId, Work work) {
    boolean isWanted = leadsCatalog.getAsBoolean() || scheduler.millis() < work.wantedUntilMillis;
    if (!isWanted || catalog.image().erasures().open(storeId).isEmpty()) {
      working.remove(storeId);
      return false;
    }
    work.roundsBegun++;
    work.isRoundWanted = false;
    return true;
  }

  private synchronized void endRound(Work work, Progress progress) throws InterruptedException {
    work.progress = progress;
    work.progressRound = work.roundsBegun;
    notifyAll();
    Timeout end =
        scheduler.after(
            progress.isBlocked() ? BLOCKED_PAUSE_MILLIS : PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    while (!work.isRoundWanted && !end.isExpired()) {
      wait(PAUSE_MILLIS);
    }
  }

  /** Changes what the catalog knows of the work before an erasure, or of backup targets. */
  public CompletableFuture<WriteOutcome<Changed>> change(ErasureChange.Builder change) {
    return controller.changeErasures(change);
  }

  /** Whether this node completes what others have left. */
  public boolean isInCharge() {
    return leadsCatalog.getAsBoolean();
  }

  /** What the erasures of a store wait for; empty unless this node works on them. */
  public synchronized Optional<Progress> progress(long storeId) {
    return Optional.ofNullable(working.get(storeId)).map(work -> work.progress);
  }

  /** What an operator should see to: the erasures that this node works on in vain. */
  public synchronized List<String> warnings() {
    ErasureImage erasures = catalog.image().erasures();
    return working.entrySet().stream()
        .filter(work -> work.getValue().progress.isBlocked() && leadsCatalog.getAsBoolean())
        .flatMap(
            work ->
                erasures.open(work.getKey()).stream()
                    .limit(1)
                    .map(
                        open ->
                            "an erasure in store %s is not complete: %s"
                                .formatted(
                                    open.getErasure().getStores(0),
                                    work.getValue().progress.describe())))
        .toList();
  }

  @Override
  public void close() {
    synchronized (this) {
      threads.shutdownNow();
    }
    if (watch != null) {
      watch.cancel();
      watch.close();
    }
    threads.close();
    files.close();
  }
}
