package io.tideline.server.controller;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.PartitionMembers;
import io.tideline.manager.ReplicaMove;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.CopyDeleted;
import io.tideline.proto.internal.v1.MoveStage;
import io.tideline.proto.internal.v1.MoveStep;
import io.tideline.server.catalog.CatalogLog;
import io.tideline.server.catalog.Changed;
import io.tideline.server.clock.Backoff;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.clock.Timeout;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Peers;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.health.FailingWork;
import io.tideline.server.health.Work;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.GroupMembers;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.RaftGroup.Replacement;
import io.tideline.server.replica.ReplicaFitness;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves copies of partitions to other nodes. Each step is in the catalog or in the log of the
 * partition's group, and is taken by whoever leads the partition, so any node can go on where
 * another one has stopped:
 *
 * <ol>
 *   <li>The catalog plans the move. The new node opens an empty replica.
 *   <li>It joins the group without a vote and copies the others.
 *   <li>Once it has everything, the catalog says that it serves in the place of the old one.
 *   <li>The group takes it as a voter in the place of the old one. If that leads, both vote for a
 *       moment, and it hands over to the new one.
 *   <li>The catalog ends the move, and the old node deletes its files.
 * </ol>
 *
 * <p>{@link CopyRenewals} take their steps in between.
 *
 * <p>Threading: safe for many threads, which it blocks.
 */
final class ReplicaMoves {

  /** How often a copy is looked at that is under way. */
  private static final long LOOK_MILLIS = 100;

  /** The same of one that is renewed: all copies of a node are at once. */
  private static final long RENEWAL_LOOK_MILLIS = 250;

  /** How long a hand-over is watched for, and how often; it takes some tens of milliseconds. */
  private static final long HAND_OVER_MILLIS = 1_000;

  private static final long HAND_OVER_LOOK_MILLIS = 20;

  /** How often the others are asked whether a copy that should go is needed still. */
  private static final long NEEDED_MILLIS = 1_000;

  /** If a move that was stuck is planned again, that happens within this time. */
  private static final long REPLANNED_MILLIS = 120_000;

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaMoves.class);

  private final CatalogLog log;
  private final PartitionHost partitions;
  private final Peers peers;
  private final String nodeId;
  private final CopyRenewals renewals;
  private final FailingWork failing;
  private final Scheduler scheduler;

  /** By partition; each is used by the thread that is at work on it. */
  private final Map<Long, CopyProgress> copies = new ConcurrentHashMap<>();

  /** Partitions that a thread is at work on here. */
  private final Set<Long> busy = ConcurrentHashMap.newKeySet();

  ReplicaMoves(
      CatalogLog log,
      PartitionHost partitions,
      Peers peers,
      FailingWork failing,
      Scheduler scheduler) {
    this.failing = failing;
    this.scheduler = scheduler;
    this.log = log;
    this.partitions = partitions;
    this.peers = peers;
    this.nodeId = peers.members().self().nodeId();
    this.renewals = new CopyRenewals(log);
  }

  /** Whether there is something to do here for a partition. Cheap. */
  boolean isDue(PartitionDescriptor partition) {
    PartitionMembers members = partition.members();
    long id = partition.partitionId();
    return !busy.contains(id)
        && (members.left().contains(nodeId)
            || (isChanging(members) && leads(id))
            || mayGetLeadership(id, members));
  }

  private static boolean isChanging(PartitionMembers members) {
    return members.move() != null || !members.renewing().isEmpty();
  }

  private boolean leads(long id) {
    return partitions.find(id).map(PartitionReplica::leads).orElse(false);
  }

  /** Whether the copy that leaves still leads, or has just handed over, maybe to the one here. */
  private boolean mayGetLeadership(long id, PartitionMembers members) {
    ReplicaMove move = members.move();
    return move != null
        && move.stage() == MoveStage.SERVING
        && members.isOn(nodeId)
        && partitions
            .find(id)
            .filter(here -> here.leader().map(move.from()::equals).orElse(true))
            .isPresent();
  }

  /** The catalog does not tell of a hand-over, and the next look comes up to a second later. */
  private void awaitHandOver(long id) throws InterruptedException {
    Timeout end = scheduler.after(HAND_OVER_MILLIS, TimeUnit.MILLISECONDS);
    Backoff.fixed(scheduler, HAND_OVER_LOOK_MILLIS)
        .until(end, () -> leads(id) || !isAboutToLead(id));
  }

  private boolean isAboutToLead(long id) {
    // A new leader takes writes only a moment after its election.
    return partitions.find(id).flatMap(PartitionReplica::leader).filter(nodeId::equals).isPresent()
        || log.membersOf(id).filter(members -> mayGetLeadership(id, members)).isPresent();
  }

  /** Does what is to be done here for a partition, until it is over or another node has to. */
  void carryOn(PartitionDescriptor partition) throws InterruptedException {
    long id = partition.partitionId();
    if (!busy.add(id)) {
      return;
    }
    try {
      if (partition.members().left().contains(nodeId)) {
        delete(partition);
        return;
      }
      awaitHandOver(id);
      if (leads(id)) {
        move(id);
      }
    } catch (IOException e) {
      LOG.warn("the move of a copy of partition {} goes on in a moment: {}", id, e.getMessage());
      LOG.debug("its last step was not taken", e);
      failing.failed(
          Work.MOVE.ofPartition(id), String.valueOf(e.getMessage()), () -> hasWorkHere(id));
    } finally {
      busy.remove(id);
    }
  }

  private boolean hasWorkHere(long id) {
    return log.membersOf(id)
        .filter(members -> members.left().contains(nodeId) || (isChanging(members) && leads(id)))
        .isPresent();
  }

  /** Its attempts are whole moves, so the steps that succeed between them do not count. */
  private static Work.Task copying(long id) {
    return Work.MOVE.of("partition " + id, MoveStage.COPYING);
  }

  private void noteStuck(long id, ReplicaMove move) {
    Timeout replanned = scheduler.after(REPLANNED_MILLIS, TimeUnit.MILLISECONDS);
    failing.failed(
        copying(id),
        "the copy to " + move.to() + " made no progress, and was cancelled",
        () -> hasWorkHere(id) || (leads(id) && !replanned.isExpired()));
  }

  private void delete(PartitionDescriptor partition) throws IOException, InterruptedException {
    long id = partition.partitionId();
    Failpoint.MOVE_ENDED.pass();
    if (!partitions.leave(id, partition.membershipVersion())) {
      return; // Another copy has come since; the catalog here does not show it yet.
    }
    LOG.info("the copy of partition {} is deleted here: it was moved to another node", id);
    log.change(
        CatalogChange.newBuilder()
            .setCopyDeleted(CopyDeleted.newBuilder().setPartitionId(id).setNodeId(nodeId)));
  }

  private void move(long id) throws IOException, InterruptedException {
    String told = "";
    while (true) {
      requireCurrent();
      Optional<PartitionMembers> present = log.membersOf(id);
      Optional<PartitionReplica> here = partitions.find(id).filter(PartitionReplica::leads);
      if (present.filter(ReplicaMoves::isChanging).isEmpty() || here.isEmpty()) {
        copies.remove(id);
        return;
      }
      renewals.step(present.get(), here.get());
      if (!present.equals(log.membersOf(id))) {
        continue; // That may have taken seconds.
      }
      ReplicaMove move = present.get().move();
      if (move == null) {
        failing.ended(Work.MOVE.ofPartition(id));
        scheduler.sleep(RENEWAL_LOOK_MILLIS);
        continue;
      }
      GroupMembers.@Nullable Name from = name(present.get(), move.from());
      GroupMembers.@Nullable Name to = name(present.get(), move.to());
      int incarnation = present.get().incarnation(move);
      switch (move.stage()) {
        case COPYING -> {
          CopyProgress progress = progress(id, incarnation);
          if (progress.isStuck(partitions.sentBytes(id))
              || (progress.takeQuestion() && progress.staysFull(isFull(move.to(), id)))) {
            LOG.warn(
                "the move of partition {} {} makes no progress and is cancelled; see the target's log",
                id,
                move);
            noteStuck(id, move);
            tell(id, move, incarnation, MoveStage.CANCELLED);
          } else if (here.get().isDamagedAndAlone()) {
            // Beside another member, a write that meets the damage would stop the partition.
            LOG.warn(
                "the only copy of partition {} is damaged: its move {} is cancelled", id, move);
            tell(id, move, incarnation, MoveStage.CANCELLED);
          } else if (here.get().replaceMember(from, to, false) == Replacement.COPIED) {
            failing.ended(copying(id));
            Failpoint.MOVE_COPIED.pass();
            tell(id, move, incarnation, MoveStage.SERVING);
          }
        }
        case SERVING -> {
          Failpoint.MOVE_SERVING.pass();
          String needed = to == null ? whyNeeded(id, present.get(), here.get()) : "";
          if (!needed.isEmpty()) {
            if (!needed.equals(told)) {
              LOG.warn(
                  "the copy of partition {} stays on {} for now: the others are incomplete: {}",
                  id,
                  move.from(),
                  needed);
              told = needed;
            }
            scheduler.sleep(NEEDED_MILLIS);
            continue;
          }
          if (here.get().replaceMember(from, to, true) == Replacement.REPLACED) {
            Failpoint.MOVE_REPLACED.pass();
            tell(id, move, incarnation, MoveStage.REPLACED);
          }
        }
        case CANCELLED -> {
          boolean isUndone =
              to == null
                  ? here.get().keepsMember(Objects.requireNonNull(from))
                  : here.get().giveUpMember(to);
          if (isUndone) {
            tell(id, move, incarnation, MoveStage.GIVEN_UP);
          } else if (here.get().replaceMember(from, to, true) == Replacement.REPLACED) {
            // Too late. The old copy may still vote beside the new one, and has to leave first.
            tell(id, move, incarnation, MoveStage.REPLACED);
          }
        }
        case GIVEN_UP, REPLACED, UNRECOGNIZED ->
            throw new IllegalStateException("a move at stage " + move.stage());
      }
      failing.ended(Work.MOVE.ofPartition(id));
      scheduler.sleep(LOOK_MILLIS);
    }
  }

  /** Of the copy that is on its way now, also if the last step has failed. */
  private CopyProgress progress(long id, int incarnation) {
    return copies.compute(
        id,
        (partition, known) ->
            known != null && known.isOf(incarnation)
                ? known
                : new CopyProgress(incarnation, scheduler));
  }

  /** Whether a target has reached its disk's reserve. Its move would hold up erasures in vain. */
  private boolean isFull(String target, long id) throws InterruptedException {
    for (Member member : peers.members().of(List.of(target))) {
      try {
        return peers.merges().seal(member, id).get().roomBytes() < 0;
      } catch (ExecutionException e) {
        LOG.debug("{} does not say how much room it has for partition {}", member, id, e);
      }
    }
    return false;
  }

  /** As {@link FewerCopies#obstacle}, of a copy that nothing comes in the place of. */
  private String whyNeeded(long id, PartitionMembers members, PartitionReplica here)
      throws InterruptedException {
    Map<String, String> staying = new HashMap<>();
    for (Member holder : peers.members().of(members.nodes())) {
      staying.put(
          holder.nodeId(),
          holder.nodeId().equals(nodeId)
              ? ReplicaFitness.incomplete(here)
              : incomplete(holder, id));
    }
    int wanted = log.stored().storeOf(id).map(store -> store.options().getReplicas()).orElse(1);
    return FewerCopies.obstacle(staying, wanted);
  }

  private String incomplete(Member holder, long id) throws InterruptedException {
    try {
      return peers.offers().incomplete(holder, id).get();
    } catch (ExecutionException e) {
      LOG.debug("{} does not say whether its copy of partition {} is complete", holder, id, e);
      return "does not answer, or has no copy";
    }
  }

  /** Null if the partition gets a copy more, or less. */
  private static GroupMembers.@Nullable Name name(PartitionMembers members, String node) {
    return node.isEmpty() ? null : new GroupMembers.Name(node, members.incarnation(node));
  }

  /** Of a move that is over, an old catalog would have the group take the new copy again. */
  private void requireCurrent() throws IOException, InterruptedException {
    try {
      if (!log.current().get()) {
        throw new IOException("the catalog of this node is not up to date");
      }
    } catch (ExecutionException e) {
      throw new IllegalStateException("a defect while reading the catalog", e.getCause());
    }
  }

  private void tell(long id, ReplicaMove move, int incarnation, MoveStage stage)
      throws IOException, InterruptedException {
    WriteOutcome<Changed> outcome = log.change(step(id, move, incarnation, stage));
    if (!(outcome instanceof WriteOutcome.Applied)) {
      throw new IOException("the catalog takes no changes: " + outcome);
    }
    LOG.info("the copy of partition {} {}: {}", id, move, stage);
  }

  /**
   * @param incarnation as in {@link PartitionMembers#incarnation(ReplicaMove)}
   */
  static CatalogChange.Builder step(
      long partitionId, ReplicaMove move, int incarnation, MoveStage stage) {
    return CatalogChange.newBuilder()
        .setMoveStep(
            MoveStep.newBuilder()
                .setPartitionId(partitionId)
                .setFrom(move.from())
                .setTo(move.to())
                .setIncarnation(incarnation)
                .setStage(stage));
  }
}
