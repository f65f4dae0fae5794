package io.tideline.server.partition;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineResources;
import io.tideline.manager.PartitionMembers;
import io.tideline.manager.Storage;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.command.PartitionOptions;
import io.tideline.server.command.TimelineStateMachine;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.partition.UnopenedPartitions.Unopened;
import io.tideline.server.replica.ExpiryClock;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.PatientReads;
import io.tideline.server.replica.RaftGroup;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.ReplicaContext;
import io.tideline.server.replica.Successors;
import io.tideline.server.search.index.NodeIndexes;
import io.tideline.server.search.index.PartitionIndexes;
import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that run on this node. Starts and stops their replicas, also those that take the
 * place of a partition that was split or merged.
 *
 * <p>Threading: safe for many threads. Whoever starts or stops a partition holds its lock of {@link
 * PartitionLocks}; look-ups take none.
 */
final class RunningPartitions {

  private final PartitionDisks disks;
  private final PartitionFiles files;
  private final PartitionLocks locks;
  private final UnopenedPartitions unopened;
  private final YoungPartitions young;
  private final Placements placements;
  private final Members members;
  private final EngineResources resources;
  private final NodeIndexes nodeIndexes;
  private final ReplicaContext context;
  private final CompletableFuture<Void> stopping;
  private final Map<Long, Running> running = new ConcurrentHashMap<>();

  private volatile PartitionHost.Preparation preparation = (_, _, _, _) -> {};

  /** Told of partitions that were split here. */
  private volatile LongConsumer splitHere = partitionId -> {};

  /** Asked why a sealed partition cannot be read. */
  private volatile LongFunction<CompletableFuture<Optional<Refusal>>> refusesSealed =
      partitionId -> CompletableFuture.completedFuture(Optional.empty());

  /**
   * @param stopping completes when the node stops
   */
  RunningPartitions(
      PartitionDisks disks,
      PartitionFiles files,
      PartitionLocks locks,
      UnopenedPartitions unopened,
      YoungPartitions young,
      Placements placements,
      Members members,
      EngineResources resources,
      NodeIndexes nodeIndexes,
      ReplicaContext context,
      CompletableFuture<Void> stopping) {
    this.disks = disks;
    this.files = files;
    this.locks = locks;
    this.unopened = unopened;
    this.young = young;
    this.placements = placements;
    this.members = members;
    this.resources = resources;
    this.nodeIndexes = nodeIndexes;
    this.context = context;
    this.stopping = stopping;
  }

  /** As {@link PartitionHost#onOpening}. */
  void onOpening(PartitionHost.Preparation told) {
    preparation = told;
  }

  /** As {@link PartitionHost#onSplit}. */
  void onSplit(LongConsumer told) {
    splitHere = told;
  }

  /** As {@link PartitionHost#onSealedRead}. */
  void onSealedRead(LongFunction<CompletableFuture<Optional<Refusal>>> asked) {
    refusesSealed = asked;
  }

  Optional<PartitionReplica> find(long partitionId) {
    return Optional.ofNullable(running.get(partitionId)).map(Running::replica);
  }

  @Nullable Running get(long partitionId) {
    return running.get(partitionId);
  }

  /** A view that follows starts and stops. */
  Collection<Running> all() {
    return running.values();
  }

  /** Whether the node stops, so that no partition is to be opened any more. */
  boolean isStopping() {
    return stopping.isDone();
  }

  /**
   * Opens a partition that does not run, as {@link PartitionHost#open}. The caller holds its lock.
   */
  void open(long partitionId, PartitionMembers placed, PartitionOptions options, boolean isNew)
      throws IOException, InterruptedException {
    disks.place(partitionId, Storage.of(options.store()).home());
    Running partition = startServing(partitionId, placed, options, isNew);
    unopened.remove(partitionId);
    running.put(partitionId, partition);
    if (placed.isArrivingOn(members.self().nodeId())) {
      Failpoint.MOVE_OPENED.pass();
    }
  }

  /** An only replica takes writes on return. */
  private Running startServing(
      long partitionId, PartitionMembers placed, PartitionOptions options, boolean isNew)
      throws IOException, InterruptedException {
    Running partition = start(partitionId, placed, options, isNew);
    if (!placements.isOnlyVoter(placed)) {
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
            disks.path(partitionId),
            -1,
            "the only copy of the partition",
            "nothing: its files and its log are gone");
      }
      Optional.ofNullable(unopened.get(partitionId))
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

  private Running start(
      long partitionId, PartitionMembers placed, PartitionOptions options, boolean isNew)
      throws IOException {
    if (!members.isOnlySelf(placed.nodes())) {
      files.deleteUnbegun(partitionId);
    }
    Engine engine = files.openEngine(partitionId, options.store().getTtlMs());
    TimelineStateMachine machine;
    try {
      preparation.prepare(partitionId, placed, options, engine.durableState());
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
            files.home(partitionId, options.store().getTtlMs()).with(indexes),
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
        () -> placements.leaders(Objects.requireNonNull(placement.get())),
        id -> splitHere.accept(id),
        id -> refusesSealed.apply(id),
        (id, place, election) ->
            openSuccessor(
                id,
                Objects.requireNonNull(placement.get()).ofSuccessor(place),
                Objects.requireNonNull(options.get()),
                election));
  }

  /**
   * Opens a partition that takes the place of one that was split or merged here.
   *
   * @param election as {@link PartitionReplica#elect}; empty if that is up to others
   */
  void openSuccessor(
      long id,
      PartitionMembers placed,
      PartitionOptions options,
      Optional<RaftGroup.FirstElection> election) {
    locks.succession().lock();
    ReentrantLock lock = locks.of(id);
    lock.lock();
    try {
      if (stopping.isDone() || unopened.contains(id)) {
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
      locks.succession().unlock();
    }
  }

  /**
   * Opens a partition again that was stopped; a failure makes it an unopened one. The caller holds
   * its lock.
   */
  void reopen(long partitionId, PartitionMembers placed, PartitionOptions options)
      throws InterruptedException {
    try {
      Running partition = startServing(partitionId, placed, options, false);
      running.put(partitionId, partition);
      // The catalog may have changed meanwhile: it does not wait for an attempt to open.
      Unopened told = unopened.remove(partitionId);
      if (told != null) {
        partition.place(told.placed());
        partition.want(told.options());
      }
    } catch (IOException | RuntimeException e) {
      // Whatever it is, the next attempt begins with a partition that is not open.
      unopened.add(partitionId, placed, options, e);
    }
  }

  /** Stops a partition if it runs. The caller holds its lock. */
  void stop(long partitionId) {
    young.forget(partitionId);
    Running partition = running.remove(partitionId);
    if (partition != null) {
      ReplicaFailures.closeQuietly(partition.replica());
    }
  }
}
