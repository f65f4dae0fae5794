package io.tideline.server.host;

import io.tideline.lsm.EngineResources;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.manager.CatalogImage;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.CatalogReplica;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Zones;
import io.tideline.server.log.GroupLog;
import io.tideline.server.partition.DamageLog;
import io.tideline.server.partition.HandOver;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.Admission;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.PartitionStatus;
import io.tideline.server.replica.Replica;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a node does for its replicas as time passes: samples the disk, flushes, hands leaderships
 * over, tells of damage.
 *
 * <p>Threading: {@link #look} by one thread; the rest by any.
 */
final class ReplicaUpkeep {

  /** One look in so many is at all partitions, the others are at those in use. */
  private static final int LOOKS_PER_ROUND = 10;

  /**
   * All are looked at when the log has grown by such a part of what one partition may hold back of
   * it.
   */
  private static final int HELD_LOG_PARTS = 8;

  /** A hand-over takes some tens of milliseconds; a stop must not wait for members that hang. */
  private static final long HAND_OVER_MILLIS = 3_000;

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaUpkeep.class);

  private final HostSettings settings;
  private final EngineResources resources;
  private final Admission admission;
  private final GroupLog log;
  private final PartitionHost partitions;
  private final CatalogReplica catalogReplica;
  private final Catalog stores;
  private final LocalReplicas localReplicas;
  private final HandOver handOver;
  private final DamageLog damage;
  private final DiskEvents diskEvents;

  private final Set<Long> flushing = ConcurrentHashMap.newKeySet();

  // As of the last look at all partitions. The maintenance thread's.
  private int looks;
  private long writtenLogBytes;
  private @Nullable CatalogImage image;

  ReplicaUpkeep(
      HostSettings settings,
      EngineResources resources,
      Admission admission,
      GroupLog log,
      PartitionHost partitions,
      CatalogReplica catalogReplica,
      Catalog stores,
      LocalReplicas localReplicas,
      HandOver handOver,
      DamageLog damage,
      DiskEvents diskEvents) {
    this.diskEvents = diskEvents;
    this.settings = settings;
    this.resources = resources;
    this.admission = admission;
    this.log = log;
    this.partitions = partitions;
    this.catalogReplica = catalogReplica;
    this.stores = stores;
    this.localReplicas = localReplicas;
    this.handOver = handOver;
    this.damage = damage;
  }

  /**
   * Looks after the replicas that are due. Called every second or so.
   *
   * @param isClosed asked whether the node stops, so that replicas may be missing
   * @return those of stores that were looked at
   */
  List<PartitionReplica> look(BooleanSupplier isClosed) {
    diskEvents.look(partitions.disks().hanging());
    boolean isAllDue = isAllDue();
    List<PartitionReplica> due = partitions.lookAfter(isAllDue);
    for (PartitionReplica replica : due) {
      flushIfAdvised(replica);
      handOver.ifRoomLacks(replica, () -> partitions.otherHolders(replica.partitionId()));
      damage.tell(replica, partitions.hasOtherVoters(replica.partitionId()));
    }
    handOverToFirsts(due);
    catalogReplica.replica().ifPresent(this::maintainCatalog);
    if (isAllDue && !isClosed.getAsBoolean()) {
      log.setUnattended(unattended());
    }
    return due;
  }

  /** Whether to look at partitions that nobody uses, too: now and then, or if it concerns them. */
  @SuppressWarnings("ReferenceEquality") // The image is another one after each change.
  private boolean isAllDue() {
    CatalogImage present = stores.image();
    long written = log.stats().writtenBytes();
    boolean isDue =
        ++looks >= LOOKS_PER_ROUND
            || present != image
            || written - writtenLogBytes
                >= settings.engineOptions().flushLogBytes() / HELD_LOG_PARTS
            || admission.nodeRefusal() != null
            || partitions.disks().isAnyFull()
            || !partitions.disks().hanging().isEmpty()
            || resources.isMemoryShort();
    if (isDue) {
      looks = 0;
      image = present;
      writtenLogBytes = written;
    }
    return isDue;
  }

  /** Begins to hand over all that this node leads and has no room for; touches no file. */
  void handOverIfRoomLacks() {
    catalogReplica
        .replica()
        .ifPresent(replica -> handOver.ifRoomLacks(replica, () -> settings.members().others()));
    for (PartitionReplica replica : partitions.replicas()) {
      handOver.ifRoomLacks(replica, () -> partitions.otherHolders(replica.partitionId()));
    }
  }

  /** As {@link ReplicaHost#handOver}. */
  void handOverAll() throws InterruptedException {
    List<Replica> led = new ArrayList<>();
    for (Replica replica : localReplicas.partitions()) {
      boolean shared =
          replica.partitionId() == PartitionHost.CATALOG_PARTITION
              || partitions.isShared(replica.partitionId());
      if (shared
          && !settings.members().isAlone()
          && replica.status().role() == PartitionStatus.Role.LEADER) {
        led.add(replica);
      }
    }
    List<CompletableFuture<Void>> transfers =
        led.stream()
            .map(
                replica ->
                    replica
                        .transferLeader(Optional.empty())
                        .exceptionally(
                            error -> {
                              LOG.info(
                                  "partition {} is not handed over: {}",
                                  replica.partitionId(),
                                  error.getMessage());
                              return null;
                            }))
            .toList();
    try {
      CompletableFuture.allOf(transfers.toArray(CompletableFuture<?>[]::new))
          .get(HAND_OVER_MILLIS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.info("not every leadership was handed over before the stop", e);
    }
    if (!led.isEmpty()) {
      LOG.info("{} leaderships were handed over or will be elected", led.size());
    }
  }

  /** Has partitions led by the nodes that should lead them. */
  void handOverToFirsts(Collection<PartitionReplica> replicas) {
    boolean isBalanced = stores.image().isBalanced();
    for (PartitionReplica replica : replicas) {
      long id = replica.partitionId();
      Optional<Member> first = partitions.first(id);
      List<Member> holders =
          settings.members().zones().hasHome() ? partitions.otherHolders(id) : List.of();
      handOver(replica, first.filter(_ -> isBalanced), holders, partitions.young().isYoung(id));
    }
  }

  /**
   * Home comes before the catalog's choice, and holds while balancing is off.
   *
   * @param others the other nodes that have the partition, in the catalog's order
   */
  private void handOver(
      PartitionReplica replica, Optional<Member> first, List<Member> others, boolean isYoung) {
    Zones zones = settings.members().zones();
    int own = zones.preference(settings.members().self().nodeId());
    List<String> nearer =
        others.stream().map(Member::nodeId).filter(id -> zones.preference(id) > own).toList();
    if (!nearer.isEmpty() && replica.leads()) {
      List<String> answering = replica.aliveMembers();
      List<String> voters = replica.voters();
      Optional<Member> home =
          zones.homeFirst(nearer).stream()
              .filter(answering::contains)
              .filter(voters::contains)
              .findFirst()
              .flatMap(settings.members()::byId);
      if (home.isPresent()) {
        handOver.toHome(replica, home.get(), isYoung);
        return;
      }
    }
    handOver.toFirst(
        replica, first.filter(member -> zones.preference(member.nodeId()) == own), isYoung);
  }

  /** Partitions with something in the log of which no flush would relieve it. */
  private Set<Long> unattended() {
    Set<Long> ids = new HashSet<>(log.groups());
    partitions.replicas().stream()
        .filter(ReplicaUpkeep::attendsLog)
        .forEach(replica -> ids.remove(replica.partitionId()));
    catalogReplica
        .replica()
        .filter(ReplicaUpkeep::attendsLog)
        .ifPresent(replica -> ids.remove(replica.partitionId()));
    return ids;
  }

  private static boolean attendsLog(PartitionReplica replica) {
    return replica.attendsLog() && !replica.engine().disk().hangs();
  }

  /** Its few changes are flushed at once: without it nobody knows what the other files are. */
  private void maintainCatalog(PartitionReplica replica) {
    PartitionStatus status = replica.status();
    if (replica.isServing()
        && status.durable().position().index() < status.applied().position().index()) {
      flush(replica);
    }
    flushIfAdvised(replica);
    handOver.ifRoomLacks(replica, () -> settings.members().others());
    handOver(replica, Optional.empty(), settings.members().others(), false);
    damage.tell(replica, !settings.members().isAlone());
  }

  private void flushIfAdvised(PartitionReplica replica) {
    replica.sample();
    if (replica.flushAdvised()) {
      flush(replica);
    }
  }

  /**
   * @param isLogSpaceLow whether the log has no room for its next segment
   */
  void sampleDisk(boolean isLogSpaceLow) throws IOException {
    // The log tells of its own disk when it cannot grow.
    FileSystem fileSystem = resources.fileSystem();
    Path data = settings.dataDirectory();
    long usable =
        Math.min(
            fileSystem.usableBytes(data),
            fileSystem.usableBytes(data.resolve(ReplicaHost.PARTITIONS)));
    partitions.disks().sample();
    long logBytes = log.stats().logBytes();
    admission.sampled(usable, logBytes, isLogSpaceLow);
    long mayGrow = Math.max(0, settings.logBacklogBytesMax() - logBytes);
    log.setDiskShort(
        fileSystem.usableBytes(data.resolve(ReplicaHost.LOG_DIRECTORY))
            < settings.diskReserveBytes() + mayGrow);
  }

  /** Flushes in the background unless a flush asked for here is still running. */
  void flush(Replica partition) {
    long id = partition.partitionId();
    if (!flushing.add(id)) {
      return;
    }
    var _ =
        partition
            .flush()
            .whenComplete(
                (state, error) -> {
                  flushing.remove(id);
                  if (error != null) {
                    LOG.warn("partition {} was not flushed", id, error);
                  }
                });
  }
}
