package io.tideline.server.partition;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.Media;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.Storage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.PlannedMove;
import io.tideline.proto.v1.PlannedMove.State;
import io.tideline.proto.v1.StorageType;
import io.tideline.server.health.FailingWork;
import io.tideline.server.health.Work;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.ReplicaFitness;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves this node's copies from disks that their stores do not want, or that are nearly full, to
 * others: one after the other, while they serve.
 *
 * <p>Threading: safe for many threads; one moves something at a time.
 */
public final class DiskMoves {

  /** After an attempt that did not succeed: what was in its way may last. */
  private static final long RETRY_MILLIS = 10_000;

  private static final Logger LOG = LoggerFactory.getLogger(DiskMoves.class);

  private final PartitionHost partitions;
  private final String nodeId;
  private final FailingWork failing;
  private final InstantSource clock;
  private final AtomicBoolean busy = new AtomicBoolean();

  /** A partition that could not be moved is left alone for a while. */
  private record Rest(long untilMillis, String why) {}

  private final Map<Long, Rest> resting = new ConcurrentHashMap<>();

  /** Null while nothing moves. */
  private volatile @Nullable PlannedMove moving;

  public DiskMoves(
      PartitionHost partitions, String nodeId, FailingWork failing, InstantSource clock) {
    this.failing = failing;
    this.partitions = partitions;
    this.nodeId = nodeId;
    this.clock = clock;
  }

  /** Whether there is another disk to move to. */
  public boolean arePossible() {
    return partitions.disks().all().size() > 1;
  }

  /** Moves what is due; returns when nothing is. Cheap if nothing was. */
  public void look(CatalogImage image) throws InterruptedException {
    if (!arePossible() || !busy.compareAndSet(false, true)) {
      return;
    }
    try {
      resting.values().removeIf(rest -> clock.millis() >= rest.untilMillis());
      // The largest first: then few relieve a full disk.
      for (PartitionReplica replica :
          partitions.replicas().stream()
              .sorted(Comparator.comparingLong(PartitionReplica::fileBytes).reversed())
              .toList()) {
        long id = replica.partitionId();
        if (!resting.containsKey(id) && isCalm(image, replica)) {
          move(replica, image.storeOf(id).orElseThrow());
        }
      }
    } finally {
      busy.set(false);
    }
  }

  /** The move under way, those that wait, and those that are due and cannot be done. */
  public List<PlannedMove> plan(CatalogImage image) {
    if (!arePossible()) {
      return List.of();
    }
    PlannedMove present = moving;
    List<PlannedMove> moves = new ArrayList<>();
    if (present != null) {
      moves.add(present);
    }
    for (PartitionReplica replica : partitions.replicas()) {
      long id = replica.partitionId();
      if (present == null || present.getPartitionId() != id) {
        image
            .storeOf(id)
            .filter(store -> store.partition(id).filter(one -> one.isOn(nodeId)).isPresent())
            .flatMap(store -> due(replica, store))
            .ifPresent(moves::add);
      }
    }
    return moves;
  }

  private Optional<PlannedMove> due(PartitionReplica replica, StoreDescriptor store) {
    long id = replica.partitionId();
    PartitionDisks disks = partitions.disks();
    StorageType type = Storage.of(store.options()).home();
    long bytes = replica.fileBytes();
    Optional<PartitionDisks.Disk> to;
    try {
      to = disks.better(id, type, bytes);
    } catch (IOException e) {
      return Optional.of(
          planned(State.STATE_BLOCKED, id, "the free space of a disk cannot be read: " + e));
    }
    if (to.isPresent()) {
      String way = way(id, to.get(), store);
      Rest rest = resting.get(id);
      return Optional.of(
          planned(
              State.STATE_NEXT,
              id,
              rest == null ? way : way + "; the last attempt failed: " + rest.why()));
    }
    // The balancer moves the copies of a node that lacks the medium.
    if (Media.fits(disks.of(id).medium(), type) || !Media.fit(disks.media(), type)) {
      return Optional.empty();
    }
    return Optional.of(
        planned(
            State.STATE_BLOCKED,
            id,
            "store %s asks for %s, and no %2$s of %s has room for %d bytes and disk.reserve_bytes; free space there"
                .formatted(store.name(), Media.name(type), nodeId, bytes)));
  }

  /** From where to where, and why. */
  private String way(long partitionId, PartitionDisks.Disk to, StoreDescriptor store) {
    PartitionDisks.Disk from = partitions.disks().of(partitionId);
    StorageType type = Storage.of(store.options()).home();
    return "from %s %s to %s %s: %s"
        .formatted(
            from.medium(),
            from.directory(),
            to.medium(),
            to.directory(),
            Media.fits(from.medium(), type)
                ? "its disk is nearly full"
                : "store " + store.name() + " asks for " + Media.name(type));
  }

  private PlannedMove planned(State state, long partitionId, String reason) {
    return PlannedMove.newBuilder()
        .setState(state)
        .setPartitionId(partitionId)
        .setFromNodeId(nodeId)
        .setToNodeId(nodeId)
        .setReason(reason)
        .build();
  }

  /** Whether nothing else is being changed about a partition, and its copy here is well. */
  private boolean isCalm(CatalogImage image, PartitionReplica replica) {
    Optional<PartitionDescriptor> partition =
        image
            .storeOf(replica.partitionId())
            .flatMap(store -> store.partition(replica.partitionId()));
    return partition.isPresent()
        && partition.get().split() == null
        && partition.get().merge() == null
        && partition.get().members().move() == null
        && partition.get().isOn(nodeId)
        && ReplicaFitness.unfitToMove(replica).isEmpty();
  }

  private void move(PartitionReplica replica, StoreDescriptor store) throws InterruptedException {
    long id = replica.partitionId();
    StorageType type = Storage.of(store.options()).home();
    try {
      Optional<PartitionDisks.Disk> to = partitions.disks().better(id, type, replica.fileBytes());
      if (to.isPresent()) {
        moving = planned(State.STATE_MOVING, id, way(id, to.get(), store));
        partitions.changeDisk(id, to.get());
        LOG.info("partition {} is on {} now", id, to.get());
      }
      failing.ended(Work.DISK_MOVE.ofPartition(id));
    } catch (IOException e) {
      failing.failed(
          Work.DISK_MOVE.ofPartition(id), e.toString(), () -> partitions.find(id).isPresent());
      resting.put(id, new Rest(clock.millis() + RETRY_MILLIS, String.valueOf(e.getMessage())));
      LOG.warn("partition {} stays on its disk for now: {}", id, e.getMessage());
      LOG.debug("it was not moved", e);
    } finally {
      moving = null;
    }
  }
}
