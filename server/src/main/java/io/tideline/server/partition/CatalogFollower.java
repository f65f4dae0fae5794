package io.tideline.server.partition;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.PartitionOptions;
import io.tideline.server.health.FailingWork;
import io.tideline.server.health.Work;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.RaftGroup.FirstElection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the partitions of this node what the catalog's image says: opens what is placed here,
 * closes what was dropped, deletes what was purged or is of a store that was forgotten while this
 * node was away.
 *
 * <p>A partition that takes the place of others is made of what this node has of them, and opened
 * here only when it is there: opened before, it would be empty for good. Until then the others stay
 * open. Likewise, a partition of a store that is being restored is opened only once it is seeded.
 *
 * <p>Threading: safe for many threads; {@link #follow} works on a thread of its own.
 */
public final class CatalogFollower {

  /** Partitions opened at the same time: enough to share syncs, few enough for one disk. */
  private static final int OPEN_PARALLEL = 16;

  /**
   * Partitions of a new store that elect their leaders without a timeout. Each asks the other nodes
   * again and again whether they have opened it; with more, that would only slow the opening.
   */
  private static final int ELECTED_AT_ONCE_MAX = OPEN_PARALLEL;

  private static final long STOP_SECONDS = 10;
  private static final Logger LOG = LoggerFactory.getLogger(CatalogFollower.class);

  private final String nodeId;
  private final PartitionHost partitions;
  private final FailingWork failing;
  private final Supplier<List<Long>> logged;

  /** Stores from this id on were created since this node has started. */
  private volatile long firstSinceStart;

  /** Ids of the stores that were created before that, and after this node had got its disk. */
  private volatile Set<Long> youngerThanDisk = Set.of();

  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().name("catalog-follower").daemon().factory());

  /** The newest image that nobody works on yet. */
  private final AtomicReference<@Nullable CatalogImage> next = new AtomicReference<>();

  /** Runs each time when the partitions here are what the catalog says. */
  private volatile Runnable followed = () -> {};

  /** What was followed to its end. Written by the thread. */
  private volatile @Nullable CatalogImage done;

  /**
   * @param logged asked for the partitions of which the node's log holds something
   */
  public CatalogFollower(
      String nodeId, PartitionHost partitions, Supplier<List<Long>> logged, FailingWork failing) {
    this.failing = failing;
    this.nodeId = nodeId;
    this.partitions = partitions;
    this.logged = logged;
  }

  /** Has it told each time when the partitions here are what a newer image says. */
  public void onFollowed(Runnable told) {
    followed = told;
  }

  /**
   * Takes note of what the catalog says before this node opens anything. Its partitions of a store
   * that exists by then may have a past: this member may have voted in them, and lost its disk. So
   * they are not taken for new. Those of later stores are, also if the others were faster and the
   * store lives before this node looks. And so are those that this node has missed: its log, where
   * all promises are, is older than their store and has nothing of them.
   */
  public void startWith(CatalogImage image) {
    firstSinceStart = image.nextStoreId();
    youngerThanDisk =
        image.stores().stream()
            .map(StoreDescriptor::storeId)
            .filter(storeId -> image.isDiskOlder(nodeId, storeId))
            .collect(Collectors.toUnmodifiableSet());
  }

  /** How a partition is opened, or given its options if it runs. */
  public interface Opening {
    /**
     * @param isNew as in {@link PartitionHost#open}
     */
    void open(PartitionDescriptor partition, PartitionOptions options, boolean isNew)
        throws IOException, InterruptedException;
  }

  /**
   * Begins to follow an image; returns at once. What fails is tried again at the next call. While
   * one is followed the newest waits, and those between are left out.
   */
  public void follow(CatalogImage image) {
    if (image != done && next.getAndSet(image) == null && !thread.isShutdown()) {
      thread.execute(this::followNext);
    }
  }

  private void followNext() {
    CatalogImage image = next.getAndSet(null);
    if (image == null || image == done) {
      return;
    }
    Work.Task task = Work.OPENING.of("the replicas that the catalog asks for");
    try {
      // What is left out for a disk that hangs is done once it answers.
      boolean mayRemove = partitions.disks().hanging().isEmpty();
      makeTrue(image, mayRemove);
      if (mayRemove) {
        done = image;
      }
      followed.run();
      failing.ended(task);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException | RuntimeException e) {
      LOG.error("some partitions do not match the catalog yet; retrying: {}", e.getMessage(), e);
      failing.failed(task, e.toString(), () -> true);
    }
  }

  private void makeTrue(CatalogImage image, boolean mayRemove)
      throws IOException, InterruptedException {
    List<StoreDescriptor> open = new ArrayList<>();
    List<Long> delete = mayRemove ? forgotten(image) : new ArrayList<>();
    for (StoreDescriptor store : image.stores()) {
      switch (store.state()) {
        case CREATING, RESTORING, LIVE -> open.add(store);
        case DROPPED -> {
          if (mayRemove) {
            close(store);
          }
          open.add(store);
        }
        case PURGING -> delete.addAll(here(store));
      }
    }
    IOException undeleted = null;
    try {
      destroy(mayRemove ? delete : List.of());
    } catch (IOException e) {
      undeleted = e; // For as long as nobody sees to it: new stores must not wait for that.
    }
    open(open, partitions::openUnlessFailed);
    if (undeleted != null) {
      throw undeleted;
    }
  }

  /** Opens this node's partitions of some stores, several at a time; returns when it has. */
  public void open(List<StoreDescriptor> stores, Opening opening)
      throws IOException, InterruptedException {
    Semaphore slots = new Semaphore(OPEN_PARALLEL);
    List<Future<?>> opened = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (StoreDescriptor store : stores) {
        PartitionOptions options = optionsOf(store);
        boolean isCreating = store.state() == StoreState.CREATING;
        boolean isSinceStart = store.storeId() >= firstSinceStart;
        if (!isSinceStart
            && store.state() != StoreState.DROPPED
            && !youngerThanDisk.contains(store.storeId())) {
          expectLostSuccessors(store);
        }
        for (PartitionDescriptor partition : due(store)) {
          // An only copy has promised nothing to anybody before its store lives.
          boolean isNew =
              partitions.isOnlyCopy(partition)
                  ? isCreating
                  : isSinceStart
                      || partition.members().isArrivingOn(nodeId)
                      || wasMissed(store, partition);
          slots.acquire();
          opened.add(
              threads.submit(
                  () -> {
                    try {
                      opening.open(partition, options, isNew);
                      if (isCreating && store.partitions().size() <= ELECTED_AT_ONCE_MAX) {
                        electIfFirst(partition);
                      }
                      return null;
                    } finally {
                      slots.release();
                    }
                  }));
        }
      }
    }
    for (Future<?> one : opened) {
      try {
        one.get();
      } catch (ExecutionException e) {
        throw e.getCause() instanceof IOException io ? io : new IOException(e.getCause());
      }
    }
  }

  /** The others stand after a timeout, if this one does not. */
  private void electIfFirst(PartitionDescriptor created) {
    if (created.replicas().getFirst().equals(nodeId)) {
      partitions
          .find(created.partitionId())
          .ifPresent(replica -> replica.elect(new FirstElection(nodeId, 0)));
    }
  }

  private boolean wasMissed(StoreDescriptor store, PartitionDescriptor partition) {
    return youngerThanDisk.contains(store.storeId())
        && !partitions.isInLog(partition.partitionId());
  }

  /** What is to run here of a store's partitions. */
  private List<PartitionDescriptor> due(StoreDescriptor store) throws IOException {
    Set<Long> successors =
        store.withSuccessors().stream()
            .flatMap(earlier -> earlier.successors().stream())
            .map(PartitionDescriptor::partitionId)
            .collect(Collectors.toSet());
    List<PartitionDescriptor> due = new ArrayList<>();
    for (PartitionDescriptor partition : store.allPartitions().toList()) {
      long id = partition.partitionId();
      // One that is to be given up may vote already: made anew, it would not know what it promised.
      boolean mustBeHere =
          successors.contains(id)
              || partition.members().isGivenUpOn(nodeId)
              || store.state() == StoreState.RESTORING;
      if (runs(store, partition)
          && partition.members().isPlacedOn(nodeId)
          && (!mustBeHere || partitions.has(id))) {
        due.add(partition);
      }
    }
    return due;
  }

  /** A partition of a dropped store runs only until a new disk has its copy. */
  private static boolean runs(StoreDescriptor store, PartitionDescriptor partition) {
    return store.state() != StoreState.DROPPED || !partition.members().renewing().isEmpty();
  }

  /**
   * A node that has nothing of a partition that was split or merged may have lost its disk, and its
   * successors with it. It will make them of what others have, and must not vote in their groups as
   * if it had never done so. One that was only away has the partition, or the one that it was made
   * of.
   */
  private void expectLostSuccessors(StoreDescriptor store) throws IOException {
    Set<Long> toCome = new HashSet<>();
    for (PartitionDescriptor split : store.withSuccessors()) {
      long id = split.partitionId();
      boolean isLost =
          split.isOn(nodeId)
              && !partitions.isOnlyCopy(split)
              && !toCome.contains(id)
              && !partitions.has(id);
      for (PartitionDescriptor successor : split.successors()) {
        if (isLost) {
          partitions.expectPast(successor.partitionId());
        } else {
          toCome.add(successor.partitionId());
        }
      }
    }
  }

  /** Without the annotations, which no partition needs. */
  public static PartitionOptions optionsOf(StoreDescriptor store) {
    StoreOptions options =
        store.options().hasAnnotations()
            ? store.options().toBuilder().clearAnnotations().build()
            : store.options();
    return new PartitionOptions(options, store.optionsRevision(), store.clusterVersion());
  }

  /** Stops this node's partitions of a dropped store, all at once, unless they are renewed. */
  public void close(StoreDescriptor store) {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      store
          .allPartitions()
          .filter(p -> !runs(store, p))
          .forEach(p -> threads.execute(() -> close(p.partitionId())));
    }
  }

  /**
   * Flushed first, a partition leaves nothing in the shared log that anybody needs. Where that
   * cannot be, on a full disk, the log carries what is left.
   */
  private void close(long partitionId) {
    Optional<PartitionReplica> running = partitions.find(partitionId);
    if (running.isPresent()) {
      PartitionReplica replica = running.get();
      try {
        replica
            .flushAndCutLog()
            .thenCompose(flushed -> replica.flushAndCutLog())
            .get(STOP_SECONDS, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } catch (ExecutionException | TimeoutException e) {
        LOG.warn("partition {} stops without a flush", partitionId, e);
      }
    }
    partitions.close(partitionId);
  }

  /** Deletes this node's data of a store. */
  public void destroy(StoreDescriptor store) throws IOException {
    destroy(here(store));
  }

  private List<Long> here(StoreDescriptor store) {
    return store
        .allPartitions()
        .filter(partition -> partition.members().mayBeOn(nodeId))
        .map(PartitionDescriptor::partitionId)
        .toList();
  }

  /** Deletes what can be deleted before it fails with what cannot. */
  private void destroy(Collection<Long> ids) throws IOException {
    IOException failure = null;
    for (long id : ids) {
      try {
        partitions.destroy(id);
      } catch (IOException e) {
        if (failure == null) {
          failure =
              new IOException(
                  "partition "
                      + id
                      + " is not needed any more but cannot be deleted; check the owner of "
                      + partitions.path(id)
                      + ": "
                      + e,
                  e);
        } else {
          failure.addSuppressed(e);
        }
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  /** Ids are given once and rising: one below the next, but of no store, will never be again. */
  private List<Long> forgotten(CatalogImage image) throws IOException {
    TreeSet<Long> here = new TreeSet<>(partitions.stored());
    here.addAll(logged.get());
    here.addAll(partitions.unfinished());
    List<Long> forgotten = new ArrayList<>();
    for (long id : here) {
      if (id > PartitionHost.CATALOG_PARTITION
          && id < image.nextPartitionId()
          && image.storeOf(id).isEmpty()) {
        LOG.info("partition {} was split or merged, or its store deleted: deleting its data", id);
        forgotten.add(id);
      }
    }
    return forgotten;
  }

  public void stop() {
    thread.shutdownNow();
    try {
      if (!thread.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS)) {
        LOG.warn("a partition is still being opened or closed");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
