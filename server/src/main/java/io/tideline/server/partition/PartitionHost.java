package io.tideline.server.partition;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.EngineState;
import io.tideline.lsm.disk.DiskHangsException;
import io.tideline.lsm.disk.WatchedDisk;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.PartitionMembers;
import io.tideline.manager.PartitionMerge;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.command.PartitionOptions;
import io.tideline.server.replica.EngineHome;
import io.tideline.server.replica.GroupFailedException;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.ReplicaContext;
import io.tideline.server.replica.Successors;
import io.tideline.server.search.index.NodeIndexes;
import io.tideline.server.transfer.ArrivedSnapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens, finds, closes and deletes the partitions of timelines that run on this node, one engine
 * directory each: {@code partitions/<partition id>}, or on another of its {@link PartitionDisks}.
 *
 * <p>This class is the door for other packages. {@link RunningPartitions} starts and stops
 * replicas, and {@link PartitionFiles} handles their files. {@link LocalMerges}, {@link
 * DiskRelocation} and {@link DamagedCopies} build on these two.
 *
 * <p>Threading: safe for many threads; of those that open, close or destroy one partition, one
 * waits for the other.
 */
public final class PartitionHost {

  /** Partition of the catalog. */
  public static final long CATALOG_PARTITION = 0;

  /**
   * Directory of the partitions' one: snapshots on their way to and from other nodes. They share
   * files with the engines by hard links, which end at the border of a file system.
   */
  public static final String TRANSFER = "transfer";

  private static final Logger LOG = LoggerFactory.getLogger(PartitionHost.class);

  private final PartitionDisks disks;
  private final ReplicaContext context;
  private final Members members;
  private final Placements placements;
  private final PartitionLocks locks = new PartitionLocks();
  private final PartitionFiles files;
  private final YoungPartitions young;
  private final UnopenedPartitions unopened;
  private final RunningPartitions running;
  private final DiskRelocation relocation;
  private final LocalMerges merges;
  private final DamagedCopies damaged;
  private final SeededPartitions seeded;

  /** Completes when the node stops. */
  private final CompletableFuture<Void> stopping = new CompletableFuture<>();

  /** Partitions whose copy here was moved away, with the version of their members then. */
  private final Map<Long, Long> left = new ConcurrentHashMap<>();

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
    this.context = context;
    this.members = members;
    this.placements = new Placements(members);
    this.young = new YoungPartitions(context.answers(), context.monotonic());
    this.files = new PartitionFiles(disks, engineOptions, resources, context, stopping::isDone);
    this.unopened = new UnopenedPartitions(disks, placements);
    this.running =
        new RunningPartitions(
            disks,
            files,
            locks,
            unopened,
            young,
            placements,
            members,
            resources,
            nodeIndexes,
            context,
            stopping);
    FileSystem fileSystem = resources.fileSystem();
    this.relocation =
        new DiskRelocation(running, disks, locks, placements, members, fileSystem, context);
    this.merges =
        new LocalMerges(
            running, unopened, files, disks, relocation, locks, placements, fileSystem, context);
    this.damaged = new DamagedCopies(running, unopened, files, disks, locks, placements, members);
    this.seeded =
        new SeededPartitions(
            running, files, disks, locks, fileSystem, context, members.self().nodeId());
  }

  /** Makes replicas that begin with given files. */
  public SeededPartitions seeded() {
    return seeded;
  }

  /** Changes the log of a partition that is about to be opened. */
  public interface Preparation {
    /**
     * @param durable what the partition's tables have
     */
    void prepare(
        long partitionId, PartitionMembers placed, PartitionOptions options, EngineState durable)
        throws IOException;
  }

  /** Has it run each time before a partition joins its group. */
  public void onOpening(Preparation preparation) {
    running.onOpening(preparation);
  }

  /** Has it told when a partition was split here and its successors take its place. */
  public void onSplit(LongConsumer told) {
    running.onSplit(told);
  }

  /**
   * Has it asked, before a partition is read that is sealed for a merge, whether that was decided.
   *
   * @param asked as {@link Successors#refusesSealed}, by partition
   */
  public void onSealedRead(LongFunction<CompletableFuture<Optional<Refusal>>> asked) {
    running.onSealedRead(asked);
  }

  public Optional<PartitionReplica> find(long partitionId) {
    return running.find(partitionId);
  }

  /** Who has a replica of a partition that runs here, but for this node. */
  public List<Member> otherHolders(long partitionId) {
    Running partition = running.get(partitionId);
    return partition == null
        ? List.of()
        : placements.others(members.of(members.zones().homeFirst(partition.placed().nodes())));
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
    return partition != null && placements.isShared(partition.placed());
  }

  /** As {@link #isShared(long)}, but a new copy counts only once it has the data. */
  public boolean hasOtherVoters(long partitionId) {
    Running partition = running.get(partitionId);
    return partition != null && !placements.isOnlyVoter(partition.placed());
  }

  /** Whether no other node has, or will have, a replica of a partition of this one. */
  public boolean isOnlyCopy(PartitionDescriptor partition) {
    return members.isOnlySelf(partition.replicas());
  }

  /** Whether nobody could give this node a partition again if it had lost it. */
  public boolean isIrreplaceable(PartitionDescriptor partition) {
    return placements.isOnlyVoter(partition.members());
  }

  /** Bytes of a partition's files sent to other nodes since the start. */
  public long sentBytes(long partitionId) {
    return context.transfers().sentBytes(partitionId);
  }

  public List<PartitionReplica> replicas() {
    return replicas(running.all());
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
    for (Running partition : running.all()) {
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
    return unopened.failure(partitionId);
  }

  /** As {@link #failure}, of a partition that nobody else has. */
  public Optional<String> lostOnlyCopy(long partitionId) {
    return unopened.lostOnlyCopy(partitionId);
  }

  /** Partitions that could not be opened, by id. */
  public List<PartitionFailure> failures() {
    return unopened.failures();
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
    return files.openEngine(partitionId, ttlMillis);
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
    ReentrantLock lock = locks.of(partitionId);
    lock.lockInterruptibly();
    try {
      if (left.getOrDefault(partitionId, 0L) >= placed.version()) {
        return; // Whoever asks has not heard yet that it was moved away.
      }
      Running partition = running.get(partitionId);
      if (partition == null) {
        running.open(partitionId, placed, options, isNew);
      } else if (placements.isRenamed(partition.placed(), placed)) {
        running.stop(partitionId);
        running.open(partitionId, placed, options, false);
        context.changes().replaced(partitionId);
      } else {
        partition.place(placed);
        partition.want(options);
        if (!placements.isShared(partition.placed())) {
          partition.setOptions();
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /** Ends waits for partitions that are being opened; before they are closed. */
  public void stopOpening() {
    stopping.complete(null);
    // Waits for successors that are being opened; they may wait for the line above.
    locks.noSuccession().lock();
    try {
      LOG.debug("no successor of a partition is being opened any more");
    } finally {
      locks.noSuccession().unlock();
    }
  }

  /** Whether there is something of a partition here: its files, and its group in the log. */
  public boolean has(long partitionId) throws IOException {
    return files.has(partitionId);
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

  /** Whether a partition that takes the place of two runs here, and they have ended. */
  public boolean isMerged(PartitionMerge merge) {
    return merges.isMerged(merge);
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
    merges.merge(merge, boundary, options);
  }

  /**
   * Moves the copy here of a partition to another disk of this node. It serves meanwhile, but for a
   * moment at the end. Blocks for as long as copying takes.
   *
   * @throws IOException if it stays where it is for now, or is already on its way
   */
  public void changeDisk(long partitionId, PartitionDisks.Disk to)
      throws IOException, InterruptedException {
    relocation.changeDisk(partitionId, to);
  }

  /**
   * Those of an engine with rows that live for {@code ttlMillis}, 0 for ever.
   *
   * @param options of all engines
   */
  public static EngineOptions optionsFor(EngineOptions options, long ttlMillis) {
    return PartitionFiles.optionsFor(options, ttlMillis);
  }

  /** Where a partition's engine lives; for {@link #openEngine}'s arguments. */
  public EngineHome home(long partitionId, long ttlMillis) {
    return files.home(partitionId, ttlMillis);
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
      unopened.add(partitionId, descriptor.members(), options, e);
    } catch (GroupFailedException e) {
      unopened.add(partitionId, descriptor.members(), options, e);
    }
  }

  /**
   * As {@link #openUnlessDamaged}. One that could not be opened before is repaired, and only takes
   * note of what the catalog says by now.
   */
  public void openUnlessFailed(
      PartitionDescriptor descriptor, PartitionOptions options, boolean isNew)
      throws IOException, InterruptedException {
    if (!unopened.update(descriptor, options)) {
      openUnlessDamaged(descriptor, options, isNew);
    }
  }

  /** Copies that are to be repaired from other members, or opened again. */
  public List<DamagedCopy> damagedCopies() {
    return damaged.damagedCopies();
  }

  /** The copy here of a partition that runs, if others can repair it or it has stopped. */
  public Optional<DamagedCopy> damagedCopy(
      long id, PartitionReplica replica, List<Member> holders, DamagedCopy.Renewal renewal) {
    return damaged.damagedCopy(id, replica, holders, renewal);
  }

  /** As {@link ReplicaFailures#isOfOnePartition(Throwable, Path, boolean)}, of this node. */
  public boolean isOfOnePartition(Throwable cause) {
    return damaged.isOfOnePartition(cause);
  }

  /** The copy here of a partition whose copies {@code holders} have. */
  public DamagedCopy copy(
      long id,
      @Nullable PartitionReplica replica,
      List<Member> holders,
      String what,
      boolean needsFiles,
      DamagedCopy.Renewal renewal) {
    return damaged.copy(id, replica, holders, what, needsFiles, renewal);
  }

  /**
   * Replaces the files of a partition that is not open.
   *
   * @throws IOException if the content does not fit the log here; then the old files stay
   */
  public void install(long partitionId, ArrivedSnapshot content) throws IOException {
    files.install(partitionId, content);
  }

  /** Whether a replica that runs here has not taken the options its store has by now. */
  public boolean lacksOptions(long partitionId) {
    return Optional.ofNullable(running.get(partitionId)).filter(Running::lacksOptions).isPresent();
  }

  /** Stops a partition that runs, and forgets one that could not be opened; its data stays. */
  public void close(long partitionId) {
    ReentrantLock lock = locks.of(partitionId);
    lock.lock();
    try {
      unopened.remove(partitionId);
      running.stop(partitionId);
    } finally {
      lock.unlock();
    }
  }

  /** Partitions of timelines of which there is something in the directory, by id. */
  public List<Long> stored() throws IOException {
    return disks.stored();
  }

  /** Ids of partitions that this node began to make of two, and has no data of yet. */
  public Set<Long> unfinished() throws IOException {
    return files.unfinished();
  }

  /**
   * Stops a partition and deletes its data, files first, so that a crash in between is made good.
   */
  public void destroy(long partitionId) throws IOException {
    // It looks at every disk, and holds a lock that other partitions share.
    List<WatchedDisk> hanging = disks.hanging();
    if (!hanging.isEmpty()) {
      throw new DiskHangsException(hanging.getFirst());
    }
    ReentrantLock lock = locks.of(partitionId);
    lock.lock();
    try {
      close(partitionId);
      files.delete(partitionId);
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
    ReentrantLock lock = locks.of(partitionId);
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
