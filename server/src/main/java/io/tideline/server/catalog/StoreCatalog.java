package io.tideline.server.catalog;

import io.grpc.Context;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.CatalogVoters;
import io.tideline.manager.Media;
import io.tideline.manager.NodePlace;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.PartitionMembers;
import io.tideline.manager.ReplicaMove;
import io.tideline.manager.StoreDescriptor;
import io.tideline.manager.balance.ClusterLoad;
import io.tideline.manager.balance.Plan;
import io.tideline.proto.internal.v1.AccessChange;
import io.tideline.proto.internal.v1.AlterStore;
import io.tideline.proto.internal.v1.BeginMerge;
import io.tideline.proto.internal.v1.BeginMove;
import io.tideline.proto.internal.v1.BeginSplit;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.CreateStore;
import io.tideline.proto.internal.v1.DrainNode;
import io.tideline.proto.internal.v1.DropStore;
import io.tideline.proto.internal.v1.Medium;
import io.tideline.proto.internal.v1.MoveStage;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.StorageType;
import io.tideline.server.cluster.Joins;
import io.tideline.server.cluster.LoadReceiver;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.Peers;
import io.tideline.server.cluster.RoutedPartition;
import io.tideline.server.cluster.SplitWatch;
import io.tideline.server.log.MonotonicClock;
import io.tideline.server.partition.CatalogFollower;
import io.tideline.server.partition.DiskMoves;
import io.tideline.server.partition.PartitionDisks;
import io.tideline.server.partition.PartitionFailure;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.Admission;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.Replica;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The catalog of this node: looks up in the image of partition 0, changes it through partition 0's
 * log, and makes this node's partitions follow it.
 *
 * <p>Stores are made and dropped by {@link StoreLifecycle}. Partitions are split by {@link
 * PartitionSplits} and merged by {@link PartitionMerges}, and their copies moved by {@link
 * ReplicaMoves}. Look-ups are in the {@link ShownCatalog}.
 *
 * <p>Threading: look-ups by any thread; changes of stores one after the other on a thread of their
 * own, each split on its own.
 */
public final class StoreCatalog implements Catalog, SplitWatch {

  private static final long STOP_SECONDS = 10;

  /** How long the partitions of a new store have to find leaders: several elections. */
  static final long READY_SECONDS = 30;

  /** How often a partition that cannot take its options yet is asked again. */
  static final long READY_RETRY_MILLIS = 50;

  private static final Logger LOG = LoggerFactory.getLogger(StoreCatalog.class);

  private final CatalogReplica catalog;
  private final PartitionHost partitions;
  private final CatalogFollower follower;
  private final Peers peers;
  private final CatalogLog log;
  private final ShownCatalog shown;
  private final Map<Long, RoutedPartition> routes = new ConcurrentHashMap<>();
  private final Admission admission;
  private final InstantSource clock;
  private final OptionsDelivery options;
  private final StoreLifecycle stores;
  private final PartitionSplits splits;
  private final SplitUpkeep splitUpkeep;
  private final PartitionMerges merges;
  private final ColdMerges coldMerges;
  private final ReplicaMoves moves;
  private final DiskMoves diskMoves;
  private final OwnDisk disk;

  /** Where this node stands; null until somebody has said. */
  private volatile @Nullable NodePlace place;

  private final MoveScheduler scheduler;
  private final CatalogGroup group = new CatalogGroup(this);
  private final NodeJoins joins;
  private final LoadReports reports;

  /** Threads of splits, merges and moves. */
  private final ExecutorService work =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("partition-work-", 0).factory());

  private final ExecutorService changes =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().name("catalog").daemon().factory());

  /**
   * @param dataId names this node's data; empty if it has no name
   * @param splitBytes size of files above which a partition is split; 0 for never
   * @param splitLoad load above which one is; 0 for never
   * @param replaceAfter how long a node is silent before its copies are made elsewhere; 0 for ever
   * @param mergeAfter how long partitions were small and quiet that are merged; 0 for none
   * @param clock the time that has surely passed
   */
  public StoreCatalog(
      CatalogReplica catalog,
      PartitionHost partitions,
      CatalogFollower follower,
      Peers peers,
      Admission admission,
      String dataId,
      Duration dropGrace,
      long splitBytes,
      long splitLoad,
      Duration replaceAfter,
      Duration mergeAfter,
      InstantSource clock) {
    this.catalog = catalog;
    this.partitions = partitions;
    this.follower = follower;
    this.peers = peers;
    RoutedPartition everywhere =
        peers.route(
            PartitionHost.CATALOG_PARTITION, List.of(), id -> catalog.replica(), SplitWatch.NONE);
    this.log = new CatalogLog(catalog, everywhere);
    this.shown = new ShownCatalog(catalog, log);
    this.admission = admission;
    this.clock = clock;
    this.options = new OptionsDelivery(this, partitions, peers.members());
    this.stores =
        new StoreLifecycle(log, partitions, follower, options, admission, dropGrace, clock);
    this.splits = new PartitionSplits(this, partitions, peers, splitBytes, splitLoad);
    this.merges = new PartitionMerges(this, splits, partitions, peers, MonotonicClock.MILLIS);
    this.coldMerges =
        new ColdMerges(this, merges, splitBytes, splitLoad, mergeAfter, MonotonicClock.MILLIS);
    this.moves = new ReplicaMoves(this, partitions, peers);
    this.diskMoves = new DiskMoves(partitions, peers.members().self().nodeId(), clock);
    this.disk = new OwnDisk(this, partitions, peers.members().self().nodeId(), dataId);
    this.joins = new NodeJoins(this, catalog, peers);
    this.reports = new LoadReports(catalog, partitions, peers, MonotonicClock.MILLIS);
    this.scheduler = new MoveScheduler(this, reports.load(), replaceAfter, MonotonicClock.MILLIS);
    this.splitUpkeep = new SplitUpkeep(splits, merges, scheduler, this::decideMoves, work, clock);
    partitions.onSplit(this::noteSplit);
    partitions.onSealedRead(shown::refusesSealed);
  }

  @Override
  public void standsAt(NodePlace told) {
    place = told;
  }

  /** Has the catalog know where this node stands. */
  private void labelIfDue(CatalogImage image) {
    String self = peers.members().self().nodeId();
    NodePlace now = place;
    Set<Medium> media = partitions.disks().media();
    if (now != null
        && !(now.equals(NodePlace.of(image.nodes()).getOrDefault(self, NodePlace.UNKNOWN))
            && media.equals(Media.of(image.nodes(), self)))) {
      work.execute(() -> quietly(() -> joins.label(now, media)));
    }
  }

  /**
   * While the catalog has no list of nodes, all of the configuration vote, and no vote can go to
   * another one. A label begins the list, though it says nothing new.
   */
  private void listNodesIfDue(CatalogImage image, Set<String> lost) {
    NodePlace now = place;
    if (now != null
        && image.nodes().getNodesCount() == 0
        && !lost.isEmpty()
        && peers.members().all().size() > CatalogVoters.NODES_MIN) {
      work.execute(() -> quietly(() -> joins.label(now, partitions.disks().media())));
    }
  }

  @Override
  public Plan plan() {
    return scheduler.last();
  }

  /** Takes nodes into the cluster. */
  public Joins joins() {
    return joins;
  }

  /** Hears what each node has to do. */
  public LoadReceiver reports() {
    return reports;
  }

  /** What all nodes have told of their load; nothing where the catalog is not led. */
  public ClusterLoad load() {
    return reports.load();
  }

  /** The newest image this node knows, with what was split since. */
  @Override
  public CatalogImage image() {
    return shown.image();
  }

  OptionsDelivery options() {
    return options;
  }

  /** As the catalog has it, whatever this node knows besides. */
  CatalogImage stored() {
    return catalog.image();
  }

  @Override
  public CompletableFuture<Void> whenLed(long partitionId) {
    return partitions.young().whenLed(partitionId);
  }

  @Override
  public void noteSplit(long partitionId) {
    shown.noteSplit(partitionId);
  }

  @Override
  public boolean isAhead(SortedMap<Long, Long> seen, long partitionId) {
    return shown.isAhead(seen, partitionId);
  }

  @Override
  public Optional<StoreDescriptor> find(String name) {
    return image().find(name).filter(store -> store.state() == StoreState.LIVE);
  }

  @Override
  public Optional<StoreDescriptor> find(long storeId) {
    return image().find(storeId);
  }

  @Override
  public List<StoreDescriptor> list(boolean includeDropped) {
    return image().storesByName().stream()
        .filter(
            store ->
                store.state() == StoreState.LIVE
                    || (includeDropped && store.state() == StoreState.DROPPED))
        .toList();
  }

  @Override
  public Optional<StoreDescriptor> storeOf(long partitionId) {
    return image().storeOf(partitionId);
  }

  @Override
  public Optional<Partition> route(StoreDescriptor store, byte[] identifier) {
    return route(store.partitionOf(identifier));
  }

  @Override
  public Optional<Partition> route(PartitionDescriptor partition) {
    RoutedPartition routed = routed(partition);
    return !routed.isHereOnly() || partitions.find(partition.partitionId()).isPresent()
        ? Optional.of(routed)
        : Optional.empty();
  }

  RoutedPartition routed(PartitionDescriptor partition) {
    return routes
        .computeIfAbsent(
            partition.partitionId(),
            id -> peers.route(id, partition.replicas(), partitions::find, this))
        .placed(partition, id -> find(id).map(StoreDescriptor::name).orElse(""));
  }

  @Override
  public Optional<Replica> partition(long partitionId) {
    return (partitionId == PartitionHost.CATALOG_PARTITION
            ? catalog.replica()
            : partitions.find(partitionId))
        .map(Replica.class::cast);
  }

  @Override
  public List<Replica> partitions() {
    List<Replica> all = new ArrayList<>();
    catalog.replica().ifPresent(all::add);
    all.addAll(partitions.replicas());
    return all;
  }

  @Override
  public PartitionDisks disks() {
    return partitions.disks();
  }

  @Override
  public Members members() {
    return peers.members();
  }

  @Override
  public CompletableFuture<Boolean> current() {
    return log.current();
  }

  @Override
  public Optional<PartitionFailure> failure(long partitionId) {
    return partitionId == PartitionHost.CATALOG_PARTITION
        ? catalog.failure()
        : partitions.failure(partitionId);
  }

  @Override
  public List<PartitionFailure> failures() {
    List<PartitionFailure> all = new ArrayList<>();
    catalog.failure().ifPresent(all::add);
    all.addAll(partitions.failures());
    return all;
  }

  @Override
  public long dataKeptUntilMillis(StoreDescriptor dropped) {
    return stores.dataKeptUntilMillis(dropped);
  }

  @Override
  public CompletableFuture<WriteOutcome<Changed>> createStore(CreateStore request) {
    CreateStore placed =
        request.getNodesCount() == 0
            ? request.toBuilder()
                .addAllNodes(placeable(request.getOptions().getStorageType()))
                .build()
            : request;
    return submit(() -> stores.create(placed));
  }

  @Override
  public List<String> placeable() {
    Set<String> drained = catalog.image().drained();
    return peers.members().ids().stream().filter(node -> !drained.contains(node)).toList();
  }

  @Override
  public List<String> placeable(StorageType type) {
    ClusterNodes nodes = catalog.image().nodes();
    String self = peers.members().self().nodeId();
    // A node on its own tells nobody what it has.
    return placeable().stream()
        .filter(
            node ->
                Media.fit(
                    node.equals(self) ? partitions.disks().media() : Media.of(nodes, node), type))
        .toList();
  }

  @Override
  public CompletableFuture<WriteOutcome<Changed>> alterStore(AlterStore request) {
    return submitWhileWanted(() -> stores.alter(request));
  }

  @Override
  public CompletableFuture<WriteOutcome<Changed>> dropStore(DropStore request) {
    return submitWhileWanted(() -> stores.drop(request));
  }

  @Override
  public CompletableFuture<WriteOutcome<Changed>> splitPartition(BeginSplit request) {
    return submit(
        work,
        () -> {
          Refusal refusal = admission.nodeRefusal();
          return refusal == null ? splits.split(request) : new WriteOutcome.Refused<>(refusal);
        });
  }

  @Override
  public CompletableFuture<WriteOutcome<Changed>> mergePartitions(BeginMerge request) {
    return submit(
        work,
        () -> {
          Refusal refusal = admission.nodeRefusal();
          return refusal == null ? merges.merge(request) : new WriteOutcome.Refused<>(refusal);
        });
  }

  /** As {@link io.tideline.server.cluster.Merges#make}. */
  public CompletableFuture<Boolean> makeMerged(long mergedPartitionId) {
    return current()
        .thenApplyAsync(
            isCurrent -> {
              try {
                return isCurrent && merges.makeAlone(mergedPartitionId);
              } catch (IOException e) {
                LOG.debug("partition {} is not made here yet", mergedPartitionId, e);
                return false;
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
              }
            },
            work);
  }

  @Override
  public CompletableFuture<WriteOutcome<Changed>> moveReplica(BeginMove request) {
    return submit(work, () -> change(CatalogChange.newBuilder().setBeginMove(request)));
  }

  @Override
  public CompletableFuture<WriteOutcome<Changed>> cancelMove(PartitionDescriptor partition) {
    PartitionMembers members = partition.members();
    ReplicaMove move = Objects.requireNonNull(members.move());
    return submit(
        work,
        () ->
            change(
                ReplicaMoves.step(
                    partition.partitionId(),
                    move,
                    members.incarnation(move),
                    MoveStage.CANCELLED)));
  }

  @Override
  public CompletableFuture<WriteOutcome<Changed>> drain(String nodeId, boolean drain) {
    return submit(
        work,
        () ->
            change(
                CatalogChange.newBuilder()
                    .setDrainNode(
                        DrainNode.newBuilder()
                            .setNodeId(nodeId)
                            .setDrain(drain)
                            .addAllNodes(peers.members().ids()))));
  }

  @Override
  public CompletableFuture<WriteOutcome<Changed>> removeNode(String nodeId) {
    return submit(work, () -> joins.remove(nodeId));
  }

  @Override
  public CompletableFuture<WriteOutcome<Changed>> balance(boolean enabled) {
    return submit(work, () -> change(CatalogChange.newBuilder().setBalance(enabled)));
  }

  /** On which nodes the copies of a partition in use are, by the newest that this node knows. */
  Optional<PartitionMembers> membersOf(long partitionId) {
    return catalog
        .image()
        .storeOf(partitionId)
        .flatMap(store -> store.partition(partitionId))
        .map(PartitionDescriptor::members);
  }

  /**
   * The partitions of live stores whose only copy is on a disk that this member had before its new,
   * empty one. Called when the catalog is current here; {@link #tellOfNewDisk} gives them up.
   */
  public List<PartitionDescriptor> lostWithDisk() throws IOException {
    return disk.lostWithDisk();
  }

  /**
   * Called when the catalog is current here. Changes nothing.
   *
   * @throws IOException if this member has partitions, and has run on another disk since
   */
  public void requireNoOldDisk() throws IOException {
    disk.requireNotOld();
  }

  /**
   * Tells the catalog if this node runs on another disk than before. Called when the catalog is
   * current here, before {@link #resume}.
   *
   * @return false if that is to be tried again
   * @throws IOException if the disk is an older one
   */
  public boolean tellOfNewDisk() throws IOException, InterruptedException {
    return disk.tellIfNew();
  }

  /** Makes this node's partitions what the catalog says. Called once, before anything is served. */
  public void resume() throws IOException, InterruptedException {
    CatalogImage image = catalog.image();
    follower.startWith(image);
    Collection<StoreDescriptor> all = image.stores();
    follower.open(
        all.stream().filter(store -> store.state() == StoreState.LIVE).toList(),
        (partition, options, isNew) -> {
          // One that is still being made keeps no node from starting: lookAfter() opens it.
          if (!partition.members().isArrivingOn(peers.members().self().nodeId())) {
            partitions.openUnlessDamaged(partition, options, isNew);
          }
        });
    if (peers.members().isAlone()) {
      // Other nodes may not take calls yet, so in their company lookAfter() sees to it. Those that
      // were dropped stay closed; lookAfter() deletes them when it is time.
      for (StoreDescriptor store : all) {
        if (store.state() == StoreState.CREATING) {
          stores.goOn(store);
        }
      }
      for (Step due : merges.lookAfter(catalog.image(), partitions.replicas(), false, List::of)) {
        due.run();
      }
      // Deletes what a crash has left of partitions that were split or merged.
      follower.follow(catalog.image());
    }
  }

  /**
   * Does at once what a change of the catalog asks for: makes this node's partitions what it says,
   * and takes the next steps of moves and splits. Called soon after a change; returns at once.
   *
   * @param changed what is different since the last call; empty if nobody can say
   */
  public void followChange(CatalogImage image, Optional<CatalogImage.Changed> changed) {
    if (!peers.members().isAlone() && !changes.isShutdown()) {
      // All partitions are gone through, and most changes are about other nodes.
      if (changed.isEmpty()
          || changed.get().partitions().stream().anyMatch(id -> isHere(image, id))) {
        follower.follow(image);
        carryOnMoves(image);
      }
      if (catalog.leads()) {
        splitUpkeep.look(image);
      }
    }
  }

  @Override
  public CompletableFuture<WriteOutcome<Changed>> pauseBalance(long millis) {
    return submit(work, () -> change(CatalogChange.newBuilder().setPauseBalanceMs(millis)));
  }

  @Override
  public CompletableFuture<WriteOutcome<Changed>> changeAccess(AccessChange change) {
    AccessChange timed = change.toBuilder().setByEntryTime(true).build();
    return submit(work, () -> change(CatalogChange.newBuilder().setAccess(timed)));
  }

  private void endBalancePauseIfDue(CatalogImage image) {
    long until = image.nodes().getBalanceOffUntilMs();
    if (until > 0 && clock.millis() >= until) {
      LOG.info("balance is switched on again: the time for which it was off is over");
      var _ = submit(work, () -> change(CatalogChange.newBuilder().setEndBalancePause(until)));
    }
  }

  private boolean isHere(CatalogImage image, long partitionId) {
    String self = peers.members().self().nodeId();
    return partitions.find(partitionId).isPresent()
        || image.partition(partitionId).filter(one -> one.isOn(self)).isPresent();
  }

  private void carryOnMoves(CatalogImage image) {
    image.changing().stream()
        .filter(moves::isDue)
        .forEach(partition -> work.execute(() -> quietly(() -> moves.carryOn(partition))));
  }

  /**
   * Opens and closes what changed, and where this node leads the catalog, deletes what was dropped
   * long enough ago and finishes what was left half made. Called every second or so; returns at
   * once.
   *
   * @param awake all partitions here that were used or have changed since the last call
   */
  public void lookAfter(List<PartitionReplica> awake) {
    CatalogImage image = catalog.image();
    if (!peers.members().isAlone()) {
      follower.follow(image);
      routes.keySet().removeIf(id -> image.storeOf(id).isEmpty());
    }
    if (changes.isShutdown()) {
      return;
    }
    work.execute(() -> quietly(() -> splitIfDue(awake)));
    work.execute(() -> quietly(() -> reports.look(image, awake)));
    work.execute(() -> quietly(() -> diskMoves.look(image)));
    if (!peers.members().isAlone()) {
      labelIfDue(image);
      if (disk.isUntold()) {
        work.execute(() -> quietly(disk::tellOfFirst));
      }
      carryOnMoves(image);
    }
    merges
        .lookAfter(image, awake, catalog.leads(), this::alive)
        .forEach(due -> work.execute(() -> quietly(due)));
    boolean mayMerge = catalog.leads() && image.isBalanced();
    work.execute(() -> quietly(() -> coldMerges.look(mayMerge)));
    if (!catalog.leads()) {
      scheduler.stopLeading();
      group.stopLeading();
      reports.stopLeading();
      return;
    }
    Set<String> lost = scheduler.lost();
    listNodesIfDue(image, lost);
    if (group.isDue(image.nodes(), lost)) {
      catalog
          .replica()
          .ifPresent(
              here -> work.execute(() -> quietly(() -> group.look(image.nodes(), lost, here))));
    }
    work.execute(() -> quietly(this::decideMoves));
    endBalancePauseIfDue(image);
    splitUpkeep.look(image);
    if (stores.isDue(image)) {
      var _ =
          submit(
              () -> {
                stores.lookAfter(catalog.image());
                return new WriteOutcome.Unknown<>("no caller");
              });
    }
  }

  private void decideMoves() {
    List<String> alive = alive();
    if (!peers.members().isAlone() && !alive.isEmpty()) {
      scheduler.look(catalog.image(), peers.members().ids(), alive);
    }
  }

  /** Ids of the nodes that answer this one; none if it does not lead the catalog. */
  private List<String> alive() {
    // Its group may have members still that have left the cluster.
    return catalog.replica().map(PartitionReplica::aliveMembers).orElse(List.of()).stream()
        .filter(peers.members().ids()::contains)
        .toList();
  }

  /** Reads the indexes of a large partition, which the thread of {@link #lookAfter} must not. */
  private void splitIfDue(Collection<PartitionReplica> awake) {
    splits
        .due(awake)
        .ifPresent(
            due -> {
              var _ = splitPartition(due);
            });
  }

  /** A part of a change that is made in the background. */
  interface Step {
    void run() throws InterruptedException;
  }

  static void quietly(Step step) {
    try {
      step.run();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      LOG.error("a defect while splitting, merging or moving partitions", e);
    }
  }

  /** As {@link CatalogLog#change}. */
  WriteOutcome<Changed> change(CatalogChange.Builder change) throws InterruptedException {
    return log.change(change);
  }

  /** The store that an accepted change was about. */
  static Optional<StoreDescriptor> done(WriteOutcome<Changed> outcome) {
    return outcome instanceof WriteOutcome.Applied<Changed>(var changed, var position)
        ? changed.store()
        : Optional.empty();
  }

  /**
   * Leaves a change out if the present call has ended when it is its turn: its caller has gone on,
   * perhaps with changes that this one would undo.
   */
  private CompletableFuture<WriteOutcome<Changed>> submitWhileWanted(
      Callable<WriteOutcome<Changed>> task) {
    Context call = Context.current();
    return submit(
        () ->
            call.isCancelled()
                ? new WriteOutcome.Refused<>(
                    Refusal.of(Refusal.Reason.UNAVAILABLE, "the call ended before its turn", 0))
                : task.call());
  }

  private CompletableFuture<WriteOutcome<Changed>> submit(Callable<WriteOutcome<Changed>> task) {
    return submit(changes, task);
  }

  private static CompletableFuture<WriteOutcome<Changed>> submit(
      ExecutorService threads, Callable<WriteOutcome<Changed>> task) {
    CompletableFuture<WriteOutcome<Changed>> result = new CompletableFuture<>();
    try {
      threads.execute(
          () -> {
            try {
              result.complete(task.call());
            } catch (InterruptedException e) {
              result.complete(new WriteOutcome.Unknown<>("the node is shutting down"));
            } catch (Exception | AssertionError e) {
              LOG.error("a defect in the catalog", e);
              result.completeExceptionally(e);
            }
          });
    } catch (RejectedExecutionException e) {
      result.complete(
          new WriteOutcome.Refused<>(
              Refusal.of(Refusal.Reason.SHUTTING_DOWN, "the node is shutting down", 0)));
    }
    return result;
  }

  /** Finishes the change under way, if it can; takes no more. */
  public void stopChanges() {
    follower.stop();
    changes.shutdown();
    work.shutdownNow();
    try {
      if (!changes.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS)) {
        changes.shutdownNow();
      }
    } catch (InterruptedException e) {
      changes.shutdownNow();
      Thread.currentThread().interrupt();
    }
  }
}
