package io.tideline.server.partition;

import io.tideline.lsm.CompactionScheme;
import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.Damage;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.PartitionMembers;
import io.tideline.manager.PartitionMerge;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.command.PartitionOptions;
import io.tideline.server.command.TimelineStateMachine;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.replica.EngineHome;
import io.tideline.server.replica.ExpiryClock;
import io.tideline.server.replica.GroupFailedException;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.PatientReads;
import io.tideline.server.replica.RaftGroup;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.ReplicaContext;
import io.tideline.server.replica.Successors;
import io.tideline.server.search.index.NodeIndexes;
import io.tideline.server.search.index.PartitionIndexes;
import io.tideline.server.transfer.ArrivedSnapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens, finds, closes and deletes the partitions of timelines that run on this node, one engine
 * directory each: {@code partitions/<partition id>}, or on another of its {@link PartitionDisks}.
 *
 * <p>Threading: safe for many threads; of those that open, close or destroy one partition, one
 * waits for the other.
 */
public final class PartitionHost {

  /** A partition whose own files were found damaged when it was to be opened. */
  private record Unopened(
      PartitionFailure failure, PartitionMembers placed, PartitionOptions options) {

    /** With what the catalog has told while the attempt was under way that has failed so. */
    Unopened failedAgain(Unopened attempt) {
      return new Unopened(
          attempt.failure,
          placed.version() > attempt.placed.version() ? placed : attempt.placed,
          attempt.options.isOutdatedBy(options) ? options : attempt.options);
    }
  }

  /** Partition of the catalog. */
  public static final long CATALOG_PARTITION = 0;

  /**
   * Directory of the partitions' one: snapshots on their way to and from other nodes. They share
   * files with the engines by hard links, which end at the border of a file system.
   */
  public static final String TRANSFER = "transfer";

  /**
   * Partitions opened or closed at the same time wait for each other by their id in so many groups.
   */
  private static final int LOCKS = 64;

  /** How long a node has to open a copy on another disk, while the others leave theirs open. */
  private static final long TURN_MILLIS = 1_000;

  private static final long TURN_POLL_MILLIS = 20;

  /** Where an engine keeps tables that were found damaged. */
  private static final String QUARANTINE = "quarantine";

  private static final Logger LOG = LoggerFactory.getLogger(PartitionHost.class);

  private final PartitionDisks disks;
  private final EngineOptions engineOptions;
  private final EngineResources resources;
  private final NodeIndexes nodeIndexes;
  private final ReplicaContext context;
  private final Members members;
  private final Placements placements;
  private final ReentrantLock[] locks = new ReentrantLock[LOCKS];
  private final Map<Long, Running> running = new ConcurrentHashMap<>();

  /** Completes when the node stops. */
  private final CompletableFuture<Void> stopping = new CompletableFuture<>();

  /**
   * Held for reading while successors of a partition are opened, by threads that nobody waits for.
   */
  private final ReentrantReadWriteLock succession = new ReentrantReadWriteLock();

  /** Told of partitions that were split here. */
  private volatile LongConsumer splitHere = partitionId -> {};

  /** Asked why a sealed partition cannot be read. */
  private volatile LongFunction<CompletableFuture<Optional<Refusal>>> refusesSealed =
      partitionId -> CompletableFuture.completedFuture(Optional.empty());

  /** Partitions whose copy here was moved away, with the version of their members then. */
  private final Map<Long, Long> left = new ConcurrentHashMap<>();

  private final YoungPartitions young;

  /** Partitions that are on their way to another disk. */
  private final Set<Long> changingDisk = ConcurrentHashMap.newKeySet();

  /** Partitions that could not be opened; none of them is running. */
  private final Map<Long, Unopened> damaged = new ConcurrentHashMap<>();

  /**
   * @param disks where partitions are
   * @param engineOptions of all engines; its scheme is for those whose rows live long
   */
  public PartitionHost(
      PartitionDisks disks,
      EngineOptions engineOptions,
      EngineResources resources,
      NodeIndexes nodeIndexes,
      ReplicaContext context,
      Members members) {
    this.disks = disks;
    this.engineOptions = engineOptions;
    this.resources = resources;
    this.nodeIndexes = nodeIndexes;
    this.context = context;
    this.members = members;
    this.placements = new Placements(members);
    this.young = new YoungPartitions(context.answers());
    Arrays.setAll(locks, i -> new ReentrantLock());
  }

  /** Has it told when a partition was split here and its successors take its place. */
  public void onSplit(LongConsumer told) {
    splitHere = told;
  }

  /**
   * Has it asked, before a partition is read that is sealed for a merge, whether that was decided.
   *
   * @param asked as {@link Successors#refusesSealed}, by partition
   */
  public void onSealedRead(LongFunction<CompletableFuture<Optional<Refusal>>> asked) {
    refusesSealed = asked;
  }

  public Optional<PartitionReplica> find(long partitionId) {
    return Optional.ofNullable(running.get(partitionId)).map(Running::replica);
  }

  /** Who has a replica of a partition that runs here, but for this node. */
  public List<Member> otherHolders(long partitionId) {
    Running partition = running.get(partitionId);
    return partition == null
        ? List.of()
        : placements.others(placements.holders(partition.placed()));
  }

  /**
   * Who should lead a partition that runs here; empty if it is this node, or a replica is moving.
   */
  public Optional<Member> first(long partitionId) {
    return Optional.ofNullable(running.get(partitionId))
        .map(Running::placed)
        .filter(placed -> placed.move() == null && !placed.nodes().isEmpty())
        .flatMap(placed -> members.byId(placed.nodes().getFirst()))
        .filter(member -> !member.equals(members.self()));
  }

  /** The partitions that splits and merges have just made. */
  public YoungPartitions young() {
    return young;
  }

  /** Whether a partition that runs here has replicas elsewhere too. */
  public boolean isShared(long partitionId) {
    Running partition = running.get(partitionId);
    return partition != null && isShared(partition);
  }

  /** As {@link #isShared(long)}, but a new copy counts only once it has the data. */
  public boolean hasOtherVoters(long partitionId) {
    Running partition = running.get(partitionId);
    return partition != null && !isOnlyVoter(partition.placed());
  }

  private boolean isShared(Running partition) {
    PartitionMembers placed = partition.placed();
    return placed.move() != null || !members.isOnlySelf(placed.nodes());
  }

  /** Whether no other node has, or will have, a replica of a partition of this one. */
  public boolean isOnlyCopy(PartitionDescriptor partition) {
    return members.isOnlySelf(partition.replicas());
  }

  /** Whether the copy here elects itself: it does while another one has never had a vote. */
  private boolean isOnlyVoter(PartitionMembers placed) {
    return members.isOnlySelf(placed.nodes())
        && (placed.move() == null || placed.isNewCopyWithoutVote());
  }

  /** Whether nobody could give this node a partition again if it had lost it. */
  public boolean isIrreplaceable(PartitionDescriptor partition) {
    return isOnlyVoter(partition.members());
  }

  /** Bytes of a partition's files sent to other nodes since the start. */
  public long sentBytes(long partitionId) {
    return context.transfers().sentBytes(partitionId);
  }

  public List<PartitionReplica> replicas() {
    return replicas(running.values());
  }

  private static List<PartitionReplica> replicas(Collection<Running> partitions) {
    List<PartitionReplica> replicas = new ArrayList<>();
    partitions.forEach(partition -> replicas.add(partition.replica()));
    replicas.sort(Comparator.comparingLong(PartitionReplica::partitionId));
    return replicas;
  }

  /**
   * Looks after the partitions that were used or have changed in the last seconds. Called every
   * second or so.
   *
   * @param all whether to look at the others, too
   * @return those that were looked at, by id
   */
  public List<PartitionReplica> lookAfter(boolean all) {
    List<Running> due = new ArrayList<>();
    for (Running partition : running.values()) {
      if (partition.replica().staysAwake() || all) {
        due.add(partition);
      }
    }
    // Nothing is to expire by a TTL that has been raised since.
    due.stream()
        .filter(partition -> !partition.lacksOptions())
        .forEach(partition -> partition.expiry().tick());
    due.forEach(Running::keepOptions);
    return replicas(due);
  }

  /** Why a partition could not be opened; empty for one that runs or is not of this node. */
  public Optional<PartitionFailure> failure(long partitionId) {
    return Optional.ofNullable(damaged.get(partitionId)).map(Unopened::failure);
  }

  /** As {@link #failure}, of a partition that nobody else has. */
  public Optional<String> lostOnlyCopy(long partitionId) {
    return Optional.ofNullable(damaged.get(partitionId))
        .filter(unopened -> placements.sources(unopened.placed()).size() == 1)
        .map(unopened -> unopened.failure().message());
  }

  /** Partitions that could not be opened, by id. */
  public List<PartitionFailure> failures() {
    return damaged.values().stream()
        .map(Unopened::failure)
        .sorted(Comparator.comparingLong(PartitionFailure::partitionId))
        .toList();
  }

  /** Which partition is where. */
  public PartitionDisks disks() {
    return disks;
  }

  /**
   * Opens the engine of a partition, creating it if need be.
   *
   * @param ttlMillis lifetime of its rows, 0 for ever: it merges its files accordingly until it is
   *     opened again
   */
  public Engine openEngine(long partitionId, long ttlMillis) throws IOException {
    FileSystem fileSystem = resources.fileSystem();
    PartitionDisks.Disk disk = disks.of(partitionId);
    Engine engine = openEngineIn(disk.path(partitionId), ttlMillis);
    try {
      fileSystem.syncDirectory(disk.directory());
    } catch (IOException e) {
      engine.close();
      throw e;
    }
    return engine;
  }

  private Engine openEngineIn(Path place, long ttlMillis) throws IOException {
    return PatientReads.read(
        () -> Engine.open(place, optionsFor(engineOptions, ttlMillis), resources),
        stopping::isDone);
  }

  /**
   * Opens this node's replica of a partition; then {@link #find} finds it. One that is the only
   * replica takes writes under {@code options} on return. One of several has begun to join the
   * others, and whoever leads gives it the options. One that runs already only takes note of what
   * the catalog says by now.
   *
   * @param isNew whether this node is known never to have had the partition; of an only copy, that
   *     its store is being created
   * @throws CorruptionException also if it is not new, has no other copy, and nothing of it is here
   */
  public void open(PartitionDescriptor descriptor, PartitionOptions options, boolean isNew)
      throws IOException, InterruptedException {
    long partitionId = descriptor.partitionId();
    PartitionMembers placed = descriptor.members();
    ReentrantLock lock = lockOf(partitionId);
    lock.lockInterruptibly();
    try {
      if (left.getOrDefault(partitionId, 0L) >= placed.version()) {
        return; // Whoever asks has not heard yet that it was moved away.
      }
      Running partition = running.get(partitionId);
      if (partition == null) {
        disks.place(partitionId, options.store().getStorageType());
        partition = startServing(partitionId, placed, options, isNew);
        damaged.remove(partitionId);
        running.put(partitionId, partition);
        if (placed.isArrivingOn(members.self().nodeId())) {
          Failpoint.MOVE_OPENED.pass();
        }
      } else {
        partition.place(placed);
        partition.want(options);
        if (!isShared(partition)) {
          partition.setOptions();
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /** An only replica takes writes on return. */
  private Running startServing(
      long partitionId, PartitionMembers placed, PartitionOptions options, boolean isNew)
      throws IOException, InterruptedException {
    Running partition = start(partitionId, placed, options, isNew);
    if (!isOnlyVoter(placed)) {
      return partition;
    }
    try {
      // Without space for a first entry it would never be ready.
      CompletableFuture.anyOf(stopping, partition.replica().ready().exceptionally(told -> null))
          .get();
      if (stopping.isDone()) {
        throw new InterruptedException("the node stops");
      }
      ReplicaFailures.awaitReady(partition.replica());
      if (!isNew && partition.machine().options().isEmpty()) {
        // They come first, before the store lives: whatever it had is gone, and nobody has it.
        throw new CorruptionException(
            path(partitionId),
            -1,
            "the only copy of the partition",
            "nothing: its files and its log are gone");
      }
      Optional.ofNullable(damaged.get(partitionId))
          .map(Unopened::options)
          .ifPresent(partition::want);
      partition.setOptions();
      return partition;
    } catch (ExecutionException e) {
      throw new IllegalStateException("neither of the two fails", e);
    } catch (IOException | RuntimeException | InterruptedException e) {
      ReplicaFailures.closeQuietly(partition.replica());
      throw e;
    }
  }

  /** Ends waits for partitions that are being opened; before they are closed. */
  public void stopOpening() {
    stopping.complete(null);
    // Waits for successors that are being opened; they may wait for the line above.
    succession.writeLock().lock();
    try {
      LOG.debug("no successor of a partition is being opened any more");
    } finally {
      succession.writeLock().unlock();
    }
  }

  /** Whether there is something of a partition here: its files, and its group in the log. */
  public boolean has(long partitionId) throws IOException {
    return context.groups().knows(partitionId) && resources.fileSystem().exists(path(partitionId));
  }

  /** Whether the log here has anything of its group, be it only a vote. */
  public boolean isInLog(long partitionId) {
    return context.groups().knows(partitionId);
  }

  /**
   * Prepares for a partition that is not here yet and will be made from the log of the one that was
   * split: this node may have had it before, and lost its disk.
   */
  public void expectPast(long partitionId) throws IOException {
    if (!context.groups().knows(partitionId)) {
      context.groups().expectPast(partitionId);
    }
  }

  /**
   * Opens a partition that takes the place of one that was split here.
   *
   * @param election as {@link PartitionReplica#elect}; empty if that is up to others
   */
  private void openSuccessor(
      long id,
      PartitionMembers placed,
      PartitionOptions options,
      Optional<RaftGroup.FirstElection> election) {
    succession.readLock().lock();
    ReentrantLock lock = lockOf(id);
    lock.lock();
    try {
      if (stopping.isDone() || damaged.containsKey(id)) {
        return;
      }
      young.expect(id);
      if (running.containsKey(id)) {
        // Whoever follows the catalog has found it first. What it has applied since is news for
        // those who watch the partition that was split.
        context.changes().replaced(id);
      } else {
        reopen(id, placed, options);
      }
      Failpoint.SPLIT_OPENED.pass();
      Optional<PartitionReplica> opened = find(id);
      election.ifPresent(first -> opened.ifPresent(replica -> replica.elect(first)));
      var _ =
          opened
              .map(PartitionReplica::ready)
              .orElseGet(() -> CompletableFuture.completedFuture(null))
              .whenComplete((led, never) -> young.settled(id));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      lock.unlock();
      succession.readLock().unlock();
    }
  }

  /** Whether a partition that takes the place of two runs here, and they have ended. */
  public boolean isMerged(PartitionMerge merge) {
    return (running.containsKey(merge.id()) || damaged.containsKey(merge.id()))
        && merge.partitionIds().stream()
            .allMatch(id -> find(id).map(PartitionReplica::isSplit).orElse(true));
  }

  /**
   * Has a partition run here that has taken the place of two, and makes it of their files if it is
   * not there. Blocks, for long if the disk is full; an interrupt ends that.
   *
   * @param boundary encoded identifier at which the right one starts
   * @throws IOException if it cannot be made now, as while one of the two has yet to hear in its
   *     log that it is sealed
   */
  public void merge(PartitionMerge merge, byte[] boundary, PartitionOptions options)
      throws IOException, InterruptedException {
    PartitionDescriptor merged = merge.merged();
    long id = merged.partitionId();
    // Before the locks: who drops a store to make room needs them.
    requireSpace(id);
    if (!has(id)) {
      bringTogether(merge.leftPartitionId(), merge.rightPartitionId());
    }
    List<ReentrantLock> locked = new ArrayList<>();
    // In this order everywhere.
    succession.readLock().lock();
    try {
      // All threads in one order, or two would wait for each other.
      for (int place :
          LongStream.of(merge.leftPartitionId(), merge.rightPartitionId(), id)
              .mapToInt(one -> Math.floorMod(one, LOCKS))
              .sorted()
              .distinct()
              .toArray()) {
        locks[place].lockInterruptibly();
        locked.add(locks[place]);
      }
      if (!has(id)) {
        long term =
            new MergedFiles(resources.fileSystem(), disks.beside(id, merge.leftPartitionId()))
                .make(
                    merged,
                    sealed(merge.leftPartitionId()),
                    sealed(merge.rightPartitionId()),
                    boundary,
                    directory -> openEngineIn(directory, options.store().getTtlMs()));
        Failpoint.MERGE_FILES_MADE.pass();
        // Last: a group that the log knows has its files.
        context.groups().begin(id, term);
        Failpoint.MERGE_MADE.pass();
        LOG.info("partition {} is made here of {}", id, merge.partitionIds());
      }
      for (long ended : merge.partitionIds()) {
        context.changes().split(ended, List.of(id));
        find(ended).ifPresent(PartitionReplica::endMerged);
      }
      openSuccessor(id, merged.members(), options, placements.election(merged));
    } finally {
      locked.forEach(ReentrantLock::unlock);
      succession.readLock().unlock();
    }
  }

  /** Links do not leave a disk. */
  private void bringTogether(long left, long right) throws IOException, InterruptedException {
    PartitionDisks.Disk to = disks.common(left, fileBytes(left), right, fileBytes(right));
    for (long id : List.of(left, right)) {
      if (!disks.of(id).equals(to)) {
        changeDisk(id, to);
      }
    }
  }

  private long fileBytes(long partitionId) {
    return find(partitionId).map(PartitionReplica::fileBytes).orElse(0L);
  }

  /**
   * Moves the copy here of a partition to another disk of this node. It serves meanwhile, but for a
   * moment at the end. Blocks for as long as copying takes.
   *
   * @throws IOException if it stays where it is for now, or is already on its way
   */
  public void changeDisk(long partitionId, PartitionDisks.Disk to)
      throws IOException, InterruptedException {
    if (!changingDisk.add(partitionId)) {
      throw new IOException("partition " + partitionId + " is already on its way to a disk");
    }
    try {
      if (!disks.of(partitionId).equals(to)) {
        copyTo(partitionId, to);
      }
    } finally {
      changingDisk.remove(partitionId);
    }
  }

  private void copyTo(long partitionId, PartitionDisks.Disk to)
      throws IOException, InterruptedException {
    PartitionReplica replica =
        find(partitionId).orElseThrow(() -> new IOException("it does not run here"));
    DiskMove move =
        new DiskMove(
            resources.fileSystem(), context.transfers(), path(partitionId), to.path(partitionId));
    try {
      copy(move, replica);
      awaitTurn(partitionId);
      if (replica.leads() && isShared(partitionId)) {
        // Others would wait for an election.
        replica.transferLeader(Optional.empty()).get();
      }
      finishOnDisk(replica, move, to);
    } catch (ExecutionException e) {
      throw new IOException("no other replica took over the leadership: " + e.getCause(), e);
    } finally {
      move.clear();
    }
  }

  /** The nodes take turns by the clock, so that hardly ever two copies are closed at once. */
  private void awaitTurn(long partitionId) throws InterruptedException {
    List<Member> holders =
        Optional.ofNullable(running.get(partitionId))
            .map(partition -> placements.holders(partition.placed()))
            .orElse(List.of());
    int turn = holders.indexOf(members.self());
    long waits = holders.size() * TURN_MILLIS / TURN_POLL_MILLIS;
    for (long i = 0;
        i < waits && context.clock().millis() / TURN_MILLIS % holders.size() != turn;
        i++) {
      TimeUnit.MILLISECONDS.sleep(TURN_POLL_MILLIS);
    }
  }

  private static void copy(DiskMove move, PartitionReplica replica)
      throws IOException, InterruptedException {
    try {
      move.copyWhileOpen(replica);
    } catch (CorruptionException e) {
      replica.suspect(e); // So that it is repaired.
      throw e;
    }
  }

  private void finishOnDisk(PartitionReplica replica, DiskMove move, PartitionDisks.Disk to)
      throws IOException, InterruptedException {
    long id = replica.partitionId();
    // In this order everywhere.
    succession.readLock().lock();
    ReentrantLock lock = lockOf(id);
    lock.lock();
    try {
      Running old = running.get(id);
      if (stopping.isDone() || old == null || old.replica() != replica) {
        throw new IOException("it was opened again meanwhile, or is closed");
      }
      stop(id);
      try {
        if (replica.failure().isPresent() || !disks.isMovable(id)) {
          throw new IOException("it has failed, or is being split");
        }
        move.finish();
        disks.moved(id, to);
      } finally {
        if (move.isOnBoth()) {
          context
              .fatal()
              .accept(new IOException("partition " + id + " is on two disks; one has failed"));
        } else {
          reopen(id, old.placed(), Objects.requireNonNull(old.wanted().get()));
        }
      }
    } finally {
      lock.unlock();
      succession.readLock().unlock();
    }
  }

  private PartitionReplica sealed(long partitionId) throws IOException {
    return find(partitionId)
        .orElseThrow(() -> new IOException("partition " + partitionId + " does not run here"));
  }

  private Successors successors(
      long partitionId,
      AtomicReference<PartitionMembers> placement,
      AtomicReference<PartitionOptions> options,
      PartitionIndexes indexes) {
    return new SuccessorsHere(
        partitionId,
        members.self().nodeId(),
        context,
        indexes,
        young,
        resources,
        id -> disks.beside(id, partitionId),
        () ->
            placements.holders(Objects.requireNonNull(placement.get())).stream()
                .map(Member::nodeId)
                .toList(),
        id -> splitHere.accept(id),
        id -> refusesSealed.apply(id),
        (id, place, election) ->
            openSuccessor(
                id,
                Objects.requireNonNull(placement.get()).ofSuccessor(place),
                Objects.requireNonNull(options.get()),
                election));
  }

  private Running start(
      long partitionId, PartitionMembers placed, PartitionOptions options, boolean isNew)
      throws IOException {
    if (!members.isOnlySelf(placed.nodes())) {
      deleteUnbegun(partitionId);
    }
    Engine engine = openEngine(partitionId, options.store().getTtlMs());
    TimelineStateMachine machine;
    try {
      machine = PatientReads.read(() -> TimelineStateMachine.open(engine), stopping::isDone);
    } catch (IOException | RuntimeException e) {
      engine.close();
      throw e;
    }
    AtomicReference<PartitionMembers> placement = new AtomicReference<>(placed);
    AtomicReference<PartitionOptions> wanted = new AtomicReference<>(options);
    PartitionIndexes indexes = new PartitionIndexes(partitionId, options, nodeIndexes);
    PartitionReplica replica =
        PartitionReplica.open(
            partitionId,
            placements.groupMembers(placed),
            isNew,
            home(partitionId, options.store().getTtlMs()).with(indexes),
            engine,
            machine,
            successors(partitionId, placement, wanted, indexes),
            context);
    return new Running(
        replica,
        machine,
        new ExpiryClock(replica, machine, context.passed()),
        placement,
        wanted,
        new AtomicBoolean());
  }

  /**
   * Files without a group are of a node that ended while it split or merged partitions. It would
   * make the group now, but the others have forgotten those meanwhile. So it copies the files, as
   * if it had lost its disk. A log that is lost as a whole was noticed when the catalog was opened.
   */
  private void deleteUnbegun(long partitionId) throws IOException {
    if (context.groups().knows(partitionId)) {
      return;
    }
    Path files = path(partitionId);
    deleteUnfinished(files);
    if (resources.fileSystem().exists(files)) {
      LOG.info("partition {} was never begun here: it is copied from the others", partitionId);
      PartitionDisks.deleteTree(resources.fileSystem(), files);
    }
  }

  /** Deletes what was to become a partition's files. */
  private void deleteUnfinished(Path files) throws IOException {
    for (Path unfinished : MergedFiles.unfinished(files)) {
      if (resources.fileSystem().exists(unfinished)) {
        PartitionDisks.deleteTree(resources.fileSystem(), unfinished);
      }
    }
  }

  /**
   * Those of an engine with rows that live for {@code ttlMillis}, 0 for ever.
   *
   * @param options of all engines
   */
  public static EngineOptions optionsFor(EngineOptions options, long ttlMillis) {
    CompactionScheme scheme = CompactionScheme.forTtl(ttlMillis);
    return scheme.kind() == CompactionScheme.Kind.LONG_LIVED ? options : options.withScheme(scheme);
  }

  /** Where a partition's engine lives; for {@link #openEngine}'s arguments. */
  public EngineHome home(long partitionId, long ttlMillis) {
    return new EngineHome(
        path(partitionId), () -> openEngine(partitionId, ttlMillis), disks.room(partitionId), null);
  }

  private ReentrantLock lockOf(long partitionId) {
    return locks[Math.floorMod(partitionId, LOCKS)];
  }

  /**
   * As {@link #open}, but damage in the partition's own directory, also if it is met only while the
   * log is applied again, is noted as its {@link #failure}, so that the others can serve. So is an
   * entry of its log that cannot be applied. Anything else fails: a damaged log, a full disk or a
   * newer format are not of one partition alone.
   */
  public void openUnlessDamaged(
      PartitionDescriptor descriptor, PartitionOptions options, boolean isNew)
      throws IOException, InterruptedException {
    long partitionId = descriptor.partitionId();
    try {
      open(descriptor, options, isNew);
    } catch (CorruptionException e) {
      if (!e.file().startsWith(path(partitionId))) {
        throw e;
      }
      noteDamaged(partitionId, descriptor.members(), options, e);
    } catch (GroupFailedException e) {
      noteDamaged(partitionId, descriptor.members(), options, e);
    }
  }

  /**
   * As {@link #openUnlessDamaged}. One that could not be opened before is repaired, and only takes
   * note of what the catalog says by now.
   */
  public void openUnlessFailed(
      PartitionDescriptor descriptor, PartitionOptions options, boolean isNew)
      throws IOException, InterruptedException {
    Unopened known =
        damaged.computeIfPresent(
            descriptor.partitionId(),
            (id, unopened) -> new Unopened(unopened.failure(), descriptor.members(), options));
    if (known == null) {
      openUnlessDamaged(descriptor, options, isNew);
    }
  }

  private void noteDamaged(
      long partitionId, PartitionMembers placed, PartitionOptions options, Exception e) {
    PartitionFailure failure =
        new PartitionFailure(
            partitionId,
            e instanceof CorruptionException damage
                ? damage.file() + " at offset " + damage.offset()
                : path(partitionId).toString(),
            "partition "
                + partitionId
                + " cannot be opened: "
                + e.getMessage()
                + (placements.sources(placed).size() > 1
                    ? "; it is repaired from another replica"
                    : wayOut(partitionId, e)));
    damaged.merge(partitionId, new Unopened(failure, placed, options), Unopened::failedAgain);
    LOG.error(
        "{}. UNTIL THEN IT IS NOT SERVED, and the shared log keeps what its files lack",
        failure.message(),
        e);
  }

  /** What an operator can do about a partition of which there is no other copy. */
  private String wayOut(long partitionId, Exception e) {
    return e instanceof GroupFailedException
        ? "; its data stays as it is: report this, and start the node with a version that fixes it"
        : "; no other node has it, and there are no backups. Check the disk and its mount;"
            + " with the node stopped, `tideline inspect --data "
            + disks.inspected(partitionId)
            + " --verify` shows all damage. If the files are lost, drop the store";
  }

  /** Copies that are to be repaired from other members, or opened again. */
  public List<DamagedCopy> damagedCopies() {
    List<DamagedCopy> copies = new ArrayList<>();
    running.forEach(
        (id, partition) -> {
          if (!partition.replica().isWell()) {
            damagedCopy(
                    id, partition.replica(), placements.sources(partition.placed()), this::renew)
                .ifPresent(copies::add);
          }
        });
    damaged.forEach(
        (id, unopened) ->
            copies.add(
                copy(
                    id,
                    null,
                    placements.sources(unopened.placed()),
                    unopened.failure().place(),
                    placements.sources(unopened.placed()).size() > 1,
                    this::renew)));
    copies.sort(Comparator.comparingLong(DamagedCopy::partitionId));
    return copies;
  }

  /** The copy here of a partition that runs, if others can repair it or it has stopped. */
  public Optional<DamagedCopy> damagedCopy(
      long id, PartitionReplica replica, List<Member> holders, DamagedCopy.Renewal renewal) {
    Optional<String> damage = holders.size() > 1 ? damageOf(replica) : Optional.empty();
    return damage.isPresent()
        ? Optional.of(copy(id, replica, holders, damage.get(), true, renewal))
        : replica
            .failure()
            .filter(this::isOfOnePartition)
            .map(cause -> copy(id, replica, holders, cause.toString(), false, renewal));
  }

  /** As {@link ReplicaFailures#isOfOnePartition(Throwable, Path, boolean)}, of this node. */
  public boolean isOfOnePartition(Throwable cause) {
    return ReplicaFailures.isOfOnePartition(cause, disks.all(), members.isAlone());
  }

  /** What is damaged in the files of a replica that runs, for people; empty for nothing. */
  Optional<String> damageOf(PartitionReplica replica) {
    Optional<String> stoppedOf =
        replica
            .failure()
            .flatMap(ReplicaFailures::damage)
            .filter(e -> e.file().startsWith(path(replica.partitionId())))
            .map(Throwable::getMessage);
    return stoppedOf.isPresent()
        ? stoppedOf
        : replica.status().damage().stream().findFirst().map(Damage::toString);
  }

  /** The copy here of a partition whose copies {@code holders} have. */
  public DamagedCopy copy(
      long id,
      @Nullable PartitionReplica replica,
      List<Member> holders,
      String what,
      boolean needsFiles,
      DamagedCopy.Renewal renewal) {
    String leader =
        Optional.ofNullable(replica).flatMap(PartitionReplica::leader).orElse("unknown");
    List<Member> others =
        placements.others(holders).stream()
            .sorted(Comparator.comparing(member -> !member.nodeId().equals(leader)))
            .toList();
    return new DamagedCopy(id, replica, path(id), others, what, needsFiles, renewal);
  }

  /** As {@link DamagedCopy.Renewal#renew}; a copy may go with its store. */
  private boolean renew(DamagedCopy copy, @Nullable ArrivedSnapshot content)
      throws IOException, InterruptedException {
    long partitionId = copy.partitionId();
    ReentrantLock lock = lockOf(partitionId);
    lock.lockInterruptibly();
    try {
      Running old = running.get(partitionId);
      Unopened unopened = damaged.get(partitionId);
      // Content that did not fit the log has had it opened again: the next is for the new replica.
      boolean anyReplica = content != null;
      if (!copy.directory().equals(path(partitionId))) {
        return false; // It went to another disk meanwhile.
      }
      PartitionMembers placed;
      PartitionOptions options;
      if (old != null && (anyReplica || old.replica() == copy.replica())) {
        placed = old.placed();
        options = Objects.requireNonNull(old.wanted().get());
      } else if (unopened != null && (anyReplica || copy.replica() == null)) {
        placed = unopened.placed();
        options = unopened.options();
      } else {
        return false;
      }
      if (content != null) {
        content.requireUsable();
      } else if (placements.holders(placed).size() == 1) {
        requireSpace(partitionId);
      }
      stop(partitionId);
      try {
        if (content != null) {
          install(partitionId, content);
        }
      } finally {
        reopen(partitionId, placed, options);
      }
      return true;
    } finally {
      lock.unlock();
    }
  }

  /**
   * An only copy is open when its first entry is in the log. Waiting for space meanwhile would keep
   * stores from being dropped, which makes some.
   */
  private void requireSpace(long partitionId) throws IOException {
    Refusal refusal = context.admission().nodeRefusal();
    if (refusal != null && refusal.reason() == Refusal.Reason.DISK_FULL) {
      throw new IOException(
          "partition " + partitionId + " is opened when there is space: " + refusal.detail());
    }
  }

  /**
   * Replaces the files of a partition that is not open.
   *
   * @throws IOException if the content does not fit the log here; then the old files stay
   */
  public void install(long partitionId, ArrivedSnapshot content) throws IOException {
    context.groups().adopt(partitionId, content.state().position());
    content.install();
    Path quarantine = path(partitionId).resolve(QUARANTINE);
    if (resources.fileSystem().exists(quarantine)) {
      PartitionDisks.deleteTree(resources.fileSystem(), quarantine);
    }
  }

  private void reopen(long partitionId, PartitionMembers placed, PartitionOptions options)
      throws InterruptedException {
    try {
      Running partition = startServing(partitionId, placed, options, false);
      running.put(partitionId, partition);
      // The catalog may have changed meanwhile: it does not wait for an attempt to open.
      Unopened told = damaged.remove(partitionId);
      if (told != null) {
        partition.place(told.placed());
        partition.want(told.options());
      }
    } catch (IOException | RuntimeException e) {
      // Whatever it is, the next attempt begins with a partition that is not open.
      noteDamaged(partitionId, placed, options, e);
    }
  }

  /** Whether a replica that runs here has not taken the options its store has by now. */
  public boolean lacksOptions(long partitionId) {
    return Optional.ofNullable(running.get(partitionId)).filter(Running::lacksOptions).isPresent();
  }

  /** Stops a partition that runs, and forgets one that could not be opened; its data stays. */
  public void close(long partitionId) {
    ReentrantLock lock = lockOf(partitionId);
    lock.lock();
    try {
      damaged.remove(partitionId);
      stop(partitionId);
    } finally {
      lock.unlock();
    }
  }

  private void stop(long partitionId) {
    young.forget(partitionId);
    Running partition = running.remove(partitionId);
    if (partition != null) {
      ReplicaFailures.closeQuietly(partition.replica());
    }
  }

  /** Partitions of timelines of which there is something in the directory, by id. */
  public List<Long> stored() throws IOException {
    return disks.stored();
  }

  /** Ids of partitions that this node began to make of two, and has no data of yet. */
  public Set<Long> unfinished() throws IOException {
    Set<Long> ids = new HashSet<>();
    for (PartitionDisks.Disk disk : disks.all()) {
      for (String name : resources.fileSystem().list(disk.directory())) {
        MergedFiles.unfinishedId(name).ifPresent(ids::add);
      }
    }
    return ids;
  }

  /**
   * Stops a partition and deletes its data, files first, so that a crash in between is made good.
   */
  public void destroy(long partitionId) throws IOException {
    ReentrantLock lock = lockOf(partitionId);
    lock.lock();
    try {
      close(partitionId);
      context.transfers().discard(partitionId);
      FileSystem fileSystem = resources.fileSystem();
      for (PartitionDisks.Disk disk : disks.all()) {
        deleteUnfinished(disk.path(partitionId));
      }
      PartitionDisks.Disk place = disks.of(partitionId);
      if (fileSystem.exists(place.path(partitionId))) {
        PartitionDisks.deleteTree(fileSystem, place.path(partitionId));
        fileSystem.syncDirectory(place.directory());
      }
      disks.forget(partitionId);
      Failpoint.FILES_DELETED.pass();
      context.groups().destroy(partitionId);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Deletes a copy that was moved to another node. It is not opened again by those who have not
   * heard of that.
   *
   * @param version of the partition's members, without this copy
   * @return whether it was that copy; a newer one stays
   */
  public boolean leave(long partitionId, long version) throws IOException {
    ReentrantLock lock = lockOf(partitionId);
    lock.lock();
    try {
      Running partition = running.get(partitionId);
      if (partition != null && partition.placed().version() > version) {
        return false;
      }
      left.merge(partitionId, version, Math::max);
      destroy(partitionId);
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** Directory of a partition's engine. */
  public Path path(long partitionId) {
    return disks.path(partitionId);
  }
}
