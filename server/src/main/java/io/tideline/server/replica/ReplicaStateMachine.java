package io.tideline.server.replica;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineState;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.WriteBatch;
import io.tideline.lsm.file.DurabilityException;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.command.CommandFormat;
import io.tideline.server.command.CommandPrefetch;
import io.tideline.server.command.CommandTraits;
import io.tideline.server.command.StateMachine;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.handoff.HandOffs;
import io.tideline.server.slowlog.CallWatch;
import io.tideline.server.transfer.ArrivedSnapshot;
import io.tideline.server.transfer.SnapshotFetch;
import io.tideline.server.transfer.SnapshotOffer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The side of a replica that its Raft group calls: applies committed entries, flushes, installs
 * snapshots and notes who leads. The {@link StateMachine} executes the commands; this class handles
 * what concerns the replica as a whole, such as splits and seals.
 *
 * <p>Lifetime: the group calls it already while the replica joins, to apply the log again.
 *
 * <p>Threading: applying is the group's one thread. The package-private queries are safe for many
 * threads.
 */
final class ReplicaStateMachine implements ReplicatedState {

  /**
   * When others are told that the last entry is committed; a member answers within milliseconds.
   */
  private static final List<Long> COMMIT_NEWS_MILLIS = List.of(0L, 5L, 15L, 40L, 100L, 250L);

  /** A merge takes some hundred milliseconds. */
  private static final long SEALED_RETRY_MILLIS = 50;

  private static final Command.Flush FLUSH = new Command.Flush();
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaStateMachine.class);

  private final long partitionId;
  private final EngineSlot engine;
  private final EngineHome home;
  private final StateMachine stateMachine;
  private final Successors successors;
  private final DamagedWrites damagedWrites;
  private final ReplicaContext context;
  private final Proposer proposer;
  private final CostlyWrites costlyWrites;
  private final ReplicaLifecycle lifecycle;
  private final PartitionLoad load;
  private final Wakefulness wakefulness;
  private final AppliedWaiters waiters;

  /** Whether the last entry had ordinary writes. All members should hear of a split at once. */
  private volatile boolean wasOfClients;

  private final CompletableFuture<RaftGroup> joined;

  private volatile long term;

  /** Whether another member leads, as far as this one knows. */
  private volatile boolean following;

  /** Whether a {@link Command.Flush} asked for a flush that has not begun. The apply thread's. */
  private boolean flushAsked;

  /** Written by the apply thread. */
  private volatile long lastRemovalIndex;

  /** Membership that came with entries which were passed over; null if none did. */
  private byte @Nullable [] passedConfiguration;

  /**
   * @param joined completes when the replica has joined its group
   */
  ReplicaStateMachine(
      long partitionId,
      EngineSlot engine,
      EngineHome home,
      StateMachine stateMachine,
      Successors successors,
      DamagedWrites damagedWrites,
      ReplicaContext context,
      Proposer proposer,
      CostlyWrites costlyWrites,
      ReplicaLifecycle lifecycle,
      PartitionLoad load,
      Wakefulness wakefulness,
      AppliedWaiters waiters,
      CompletableFuture<RaftGroup> joined) {
    this.partitionId = partitionId;
    this.engine = engine;
    this.home = home;
    this.stateMachine = stateMachine;
    this.successors = successors;
    this.damagedWrites = damagedWrites;
    this.context = context;
    this.proposer = proposer;
    this.costlyWrites = costlyWrites;
    this.lifecycle = lifecycle;
    this.load = load;
    this.wakefulness = wakefulness;
    this.waiters = waiters;
    this.joined = joined;
  }

  /** Raft's term in which this replica leads; 0 if it does not. */
  long ledTerm() {
    return term;
  }

  /** Whether this replica or another member leads, as far as this one knows. */
  boolean knowsLeader() {
    return term != 0 || following;
  }

  /** A term is set only after the group is joined, so this never waits. */
  private boolean leads() {
    return term != 0 && joined.join().leads();
  }

  /** Whether a merge has sealed the partition. */
  boolean isSealed() {
    return stateMachine.seal().isInForce();
  }

  /** What writers to a sealed partition are told. */
  Refusal sealed() {
    return Refusal.of(
        Refusal.Reason.UNAVAILABLE,
        "partition " + partitionId + " is being merged with its neighbour; nothing was done, retry",
        SEALED_RETRY_MILLIS);
  }

  @Override
  public Path directory() {
    return home.directory();
  }

  @Override
  public EngineState durableState() {
    return engine.get().durableState();
  }

  @Override
  public void lookAheadIn(CommandPrefetch.Log log) {
    stateMachine.prefetch().ifPresent(prefetch -> prefetch.lookAheadIn(log));
  }

  @Override
  public boolean hasRoom() {
    DiskRoom room = home.room();
    return (room == null || room.takesEntries()) && !engine.get().disk().hangs();
  }

  @Override
  public void apply(
      LogPosition position,
      byte[] payload,
      byte @Nullable [] configuration,
      @Nullable Proposal proposal)
      throws IOException {
    if (proposal != null) {
      proposal.applying();
    }
    wakefulness.wake();
    Refusal ended = lifecycle.retirement();
    if (ended != null) {
      if (proposal != null) {
        proposal.refused(ended);
      }
      waiters.applied(position.index(), context.answers());
      return;
    }
    CommandBatch batch = proposal == null ? CommandFormat.decode(payload) : proposal.batch();
    Command first = batch.commands().getFirst();
    if (isSealed() && !unseals(first)) {
      passedConfiguration = configuration == null ? passedConfiguration : configuration;
      passOver(position, first, proposal);
      return;
    }
    byte[] membership = configuration == null ? passedConfiguration : configuration;
    passedConfiguration = null;
    if (first instanceof Command.Split command) {
      split(position, command, membership, proposal);
      return;
    }
    flushAsked |= batch.commands().contains(FLUSH);
    long startNanos = context.monotonic().nanos();
    List<CommandResult> results;
    try {
      results =
          PatientReads.read(
              () -> stateMachine.apply(position, batch, membership), lifecycle::isClosing);
    } catch (CorruptionException damage) {
      // Without a proposal the group may not have been joined yet.
      if (proposal == null || lifecycle.isClosing() || joined.join().isShared()) {
        throw damage;
      }
      damagedWrites.leaveOut(position, membership, proposal, damage);
      waiters.applied(position.index(), context.answers());
      return;
    }
    if (first instanceof Command.Seal && isSealed()) {
      Failpoint.MERGE_SEAL_APPLIED.pass();
      LOG.info("partition {} is sealed at {}: {}", partitionId, position, first);
      tellOthers();
    }
    waiters.applied(position.index(), context.answers());
    HandOffs.gather(() -> tellOf(position, batch, results, proposal, startNanos));
  }

  /** In one batch, so that hints leave before replies, and in one write with the next entry. */
  private void tellOf(
      LogPosition position,
      CommandBatch batch,
      List<CommandResult> results,
      @Nullable Proposal proposal,
      long startNanos) {
    context.changes().applied(partitionId, batch.commands());
    context.changes().resulted(partitionId, batch.commands(), results);
    wasOfClients =
        !batch.commands().isEmpty() && batch.commands().getLast() instanceof Command.Write;
    if (CommandTraits.mayFreeSpace(batch.commands())) {
      lastRemovalIndex = position.index();
    }
    if (proposal != null) {
      costlyWrites.applied(batch.commands(), context.monotonic().nanos() - startNanos);
      load.wrote(batch.commands());
      context.written().add(results);
      proposal.applied(position.index(), results);
    }
  }

  /** Whether it is no old one, of a merge that was given up before. */
  private boolean unseals(Command command) {
    return command instanceof Command.Unseal unseal
        && unseal.mergeId() >= stateMachine.seal().mergeId();
  }

  /** Every replica passes the same entries over: what they say was surely not done. */
  private void passOver(LogPosition position, Command first, @Nullable Proposal proposal) {
    if (proposal != null) {
      switch (first) {
        case Command.Seal seal ->
            proposal.applied(
                position.index(),
                List.of(
                    stateMachine.seal().isOf(seal.mergeId())
                        ? CommandResult.Done.INSTANCE
                        : new CommandResult.NotSealed(0)));
        // Of an earlier merge, which does not seal it any more.
        case Command.Unseal _ ->
            proposal.applied(position.index(), List.of(CommandResult.Done.INSTANCE));
        default -> proposal.refused(sealed());
      }
    }
    waiters.applied(position.index(), context.answers());
  }

  /**
   * A commit notice that no follower awaits is held back, but the others must apply this entry
   * soon. A read index by lease sends one at once, unless there is a lease. It says nothing to a
   * member whose answer to the entry has not arrived, as is usual for the slower one, so more
   * follow.
   */
  private void tellOthers() {
    if (leads()) {
      for (long millis : COMMIT_NEWS_MILLIS) {
        CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS, context.answers())
            .execute(() -> joined.join().readIndexByLease(problem -> {}));
      }
    }
  }

  private void split(
      LogPosition position,
      Command.Split command,
      byte @Nullable [] configuration,
      @Nullable Proposal proposal)
      throws IOException {
    Failpoint.SPLIT_COMMITTED.pass();
    tellOthers(); // They split meanwhile.
    Engine present = engine.get();
    damagedWrites.awaitFlushed(present.flush());
    byte[] members = configuration == null ? present.appliedState().configuration() : configuration;
    make(present, position, members, command);
    Failpoint.SPLIT_MADE.pass();
    lifecycle.retire("split");

    // While the log is applied again at a start there is no group yet, and nobody leads.
    successors.open(command, joined.isDone() ? joined.join().leader() : Optional.empty());
    if (proposal != null) {
      proposal.applied(position.index(), List.of(CommandResult.Done.INSTANCE));
    }
    waiters.applied(position.index(), context.answers());
    LOG.info("partition {} was split at index {}", partitionId, position.index());
  }

  /**
   * The entry comes again after each start. So a disk that is full or does not answer stops this
   * partition until it is opened again, and not the node.
   */
  private void make(Engine present, LogPosition position, byte[] members, Command.Split command)
      throws IOException {
    try {
      PatientReads.read(
          () -> {
            successors.make(present, position, members, command);
            return present;
          },
          lifecycle::isClosing);
    } catch (CorruptionException | DurabilityException e) {
      throw e;
    } catch (IOException e) {
      throw new GroupFailedException(
          partitionId, "partition " + partitionId + " cannot be split: " + e, e);
    }
  }

  @Override
  public boolean flushAdvised() {
    return flushAsked || engine.get().flushAdvised();
  }

  @Override
  public CompletableFuture<EngineState> flush(LogPosition position, byte[] configuration)
      throws IOException {
    flushAsked = false;
    if (!lifecycle.isRetired()
        && !isSealed()
        && engine.get().appliedState().position().index() < position.index()) {
      // Entries without a command came last: the engine learns their position by an empty batch.
      engine.get().apply(new WriteBatch().clear(position).configuration(configuration));
    }
    return engine
        .get()
        .flush()
        .whenComplete(
            (flushed, error) -> {
              Failpoint.FLUSHED.pass();
              // A flush before the group is joined is sampled by the host, soon.
              if (error == null && joined.isDone() && !joined.isCompletedExceptionally()) {
                var _ = ReplicaPressure.sampleUnflushed(engine, joined.join());
              }
            });
  }

  @Override
  public SnapshotOffer offerSnapshot() throws IOException {
    return engine.offer(partitionId, context.transfers());
  }

  @Override
  public SnapshotFetch fetchSnapshot(String uri) {
    return engine.get().appliedState().position().index() > 0
        ? context.transfers().fetchToRejoin(partitionId, uri, home.directory())
        : context.transfers().fetch(partitionId, uri, home.directory());
  }

  @Override
  public EngineState install(ArrivedSnapshot snapshot) throws IOException {
    Failpoint.MOVE_FILES_ARRIVED.pass();
    EngineState installed = engine.install(snapshot, stateMachine::load);
    passedConfiguration = null;
    wakefulness.wake();
    if (lifecycle.isClosing()) {
      engine.get().stopWaiting(); // It is another engine than the closing replica has told.
    }
    waiters.applied(installed.position().index(), context.answers());
    context.changes().replaced(partitionId);
    LOG.info("partition {} has another replica's content at {}", partitionId, installed.position());
    return installed;
  }

  @Override
  public void leaderStarted(long newTerm) {
    // May come while the replica is still joining its group: waits until it has.
    RaftGroup opened = joined.join();
    following = false;
    term = newTerm;
    wakefulness.wake();
    context.changes().elected(partitionId, newTerm);
    proposer.lead(opened, newTerm, floorAfterPutBack());
    lifecycle.markReady();
  }

  /**
   * A partition that was last written before its files were put back may have lost later writes. It
   * raises its id floor, as after a restore. If that entry is lost, the next leader finds the same.
   */
  private List<PendingWrite<?>> floorAfterPutBack() {
    long lastMillis = engine.get().appliedState().timeMillis();
    // Seeds came with id floors, and the catalog takes neither.
    if (lastMillis == 0 || lastMillis >= context.putBackMillis() || !stateMachine.takesSeeds()) {
      return List.of();
    }
    LOG.warn(
        "partition {} goes on from a copy of its files, so its ids skip those that it may have lost",
        partitionId);
    PendingWrite<?> floor =
        new PendingWrite<>(
            List.of(new Command.RaiseIdFloor(context.clock().millis())),
            results -> results,
            CallWatch.OFF);
    context.admission().acquireInternal(floor.bytes());
    return List.of(floor);
  }

  @Override
  public void followingStarted() {
    following = true;
    lifecycle.markReady();
  }

  @Override
  public void followingStopped() {
    following = false;
  }

  @Override
  public void leaderStopped() {
    term = 0;
    wakefulness.wake();
    proposer.stopLeading();
  }

  @Override
  public void failed(Throwable cause) {
    lifecycle.fail(cause);
  }

  long lastRemovalIndex() {
    return lastRemovalIndex;
  }

  @Override
  public boolean awaitsCommits(boolean leads) {
    return !wasOfClients
        || (!leads && (waiters.wasUsed() || context.changes().isWatching(partitionId)));
  }
}
