package io.tideline.server.replica;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.Damage;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineSnapshot;
import io.tideline.lsm.EngineState;
import io.tideline.lsm.KeyRange;
import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.RangeHash;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.ScrubStatus;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.FileSizes;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandTraits;
import io.tideline.server.command.ErasureMarks;
import io.tideline.server.command.StateMachine;
import io.tideline.server.command.changes.RecentChanges;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.SealRecord;
import io.tideline.server.command.ids.SplitPoints;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.pacing.WriteClass;
import io.tideline.server.prefetch.WriteFetches;
import io.tideline.server.reserve.ReserveUse;
import io.tideline.server.search.index.PartitionIndexes;
import io.tideline.server.slowlog.CallWatch;
import io.tideline.server.transfer.SnapshotOffer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica: engine, state machine, proposer, and its place in the group.
 *
 * <p>Lifetime: {@link #open} joins the group; {@link #ready} completes when everything committed
 * before the start is applied and writes are taken; {@link #close} lets proposed writes finish.
 *
 * <p>Once the partition is split, it takes and answers nothing more. It stays in its group for
 * members that have yet to apply the split. Its engine keeps the position before that log entry, so
 * the entry comes again after a restart, and also to a member that copies this replica.
 *
 * <p>While the partition is sealed for a merge, its engine keeps the position of the log entry that
 * has sealed it, and what comes later in the log is passed over. Reads go on once it is known that
 * the merge was not decided. When it was, the replica ends as after a split.
 *
 * <p>Threading: safe for many threads; applying is the group's one thread.
 */
public final class PartitionReplica implements Replica, AutoCloseable {

  /** A busy disk that is well may take seconds for a sync. */
  private static final long STALL_MILLIS_MIN = 5_000;

  /** How long closing waits for writes that are in the log already; a sync takes milliseconds. */
  private static final long DRAIN_MILLIS = 5_000;

  /** A full disk is noticed within a second; handing over takes some tens of milliseconds. */
  private static final long HAND_OVER_MILLIS = 500;

  /** A member that is behind for so long does not just follow a busy leader. */
  static final long BEHIND_MILLIS = 10_000;

  /** Unlike the node's executors, it still answers the reads that a closing replica gives up. */
  private static final Executor READ_THREADS = Thread::startVirtualThread;

  private static final Logger LOG = LoggerFactory.getLogger(PartitionReplica.class);

  private final long partitionId;
  private final EngineSlot engine;
  private final EngineHome home;
  private final StateMachine stateMachine;
  private final DamagedWrites damagedWrites;
  private final ReplicaContext context;
  private final Proposer proposer;
  private final CostlyWrites costlyWrites;
  private final @Nullable WriteFetches fetches;
  private final ReplicaLifecycle lifecycle;
  private final ReplicaStateMachine state;
  private final RaftGroup group;
  private final ReplicaReads reads;
  private final SealedReads sealedReads;
  private final PartitionLoad load;
  private final Wakefulness wakefulness = new Wakefulness();
  private final ReplicaFlushes flushes;
  private final ReplicaPressure pressure;
  private volatile @Nullable Refusal appendRefusal;
  private volatile @Nullable Function<Freshness, Optional<ReadView>> staleViews;

  private PartitionReplica(
      long partitionId,
      GroupMembers members,
      boolean isNew,
      EngineHome home,
      Engine opened,
      StateMachine stateMachine,
      Successors successors,
      ReplicaContext context)
      throws IOException {
    this.partitionId = partitionId;
    this.home = home;
    this.engine = new EngineSlot(home, opened);
    this.stateMachine = stateMachine;
    this.load =
        new PartitionLoad(
            partitionId,
            new TimelineLimits(partitionId, context.timelineEntriesMax(), context.monotonic()));
    this.context = context;
    this.proposer =
        new Proposer(
            context.admission(),
            () -> engine.get().pressure(),
            stateMachine::takesSeeds,
            context.clock(),
            context.passed(),
            context.timer(),
            context.answers());
    this.costlyWrites = new CostlyWrites(partitionId, context.applyShares(), Scheduler.REAL);
    this.fetches =
        stateMachine
            .prefetch()
            .map(prefetch -> new WriteFetches(prefetch, this::hasHangingDisk, Scheduler.REAL))
            .orElse(null);
    this.lifecycle =
        new ReplicaLifecycle(partitionId, engine, proposer, wakefulness, context.fatal());
    this.damagedWrites = new DamagedWrites(partitionId, engine, stateMachine, lifecycle::stopped);
    AppliedWaiters waiters = new AppliedWaiters();
    CompletableFuture<RaftGroup> joined = new CompletableFuture<>();
    this.state =
        new ReplicaStateMachine(
            partitionId,
            engine,
            home,
            stateMachine,
            successors,
            damagedWrites,
            context,
            proposer,
            costlyWrites,
            lifecycle,
            load,
            wakefulness,
            waiters,
            joined);
    try {
      this.group = context.groups().open(partitionId, members, isNew, state);
    } catch (IOException | RuntimeException e) {
      joined.completeExceptionally(e);
      engine.indexes().ifPresent(PartitionIndexes::detach);
      throw e;
    }
    this.flushes =
        new ReplicaFlushes(partitionId, engine, group, lifecycle::isServing, context.answers());
    this.pressure =
        new ReplicaPressure(
            partitionId, engine, home, group, context.admission(), context.flushLogBytes());
    joined.complete(group);
    this.reads =
        new ReplicaReads(
            partitionId,
            group,
            engine,
            context.reads(),
            context.timer(),
            context.answers(),
            waiters,
            lifecycle::stopped,
            state::knowsLeader,
            view ->
                stateMachine.forReader(
                    leads() ? load.read(view) : load.readAsFollower(view), context.passed()),
            context.monotonic());
    this.sealedReads = new SealedReads(stateMachine, successors);
  }

  /**
   * Joins the group of a partition. The replica owns {@code engine} from here on, also if this
   * fails.
   *
   * @param members as in {@link RaftGroups#open}
   * @param isNew as in {@link RaftGroups#open}
   * @param home where the engine was opened, for the case that its content is replaced
   * @param successors make the partitions into which this one may be split
   * @throws IOException as {@link RaftGroups#open}
   */
  public static PartitionReplica open(
      long partitionId,
      GroupMembers members,
      boolean isNew,
      EngineHome home,
      Engine engine,
      StateMachine stateMachine,
      Successors successors,
      ReplicaContext context)
      throws IOException {
    try {
      return new PartitionReplica(
          partitionId, members, isNew, home, engine, stateMachine, successors, context);
    } catch (IOException | RuntimeException e) {
      try {
        engine.close();
      } catch (IOException closing) {
        e.addSuppressed(closing);
      }
      throw e;
    }
  }

  /** Completes when writes are taken; fails with what keeps the replica from it. */
  public CompletableFuture<Void> ready() {
    return lifecycle.whenReady();
  }

  @Override
  public long partitionId() {
    return partitionId;
  }

  /**
   * Has commands written as one, if this replica leads: they become visible and durable together,
   * each with its own result. Completes normally, also with a refusal or an unknown outcome; may
   * complete on the thread that applies log entries.
   *
   * @param internal as {@link WriteClass#INTERNAL}
   */
  public CompletableFuture<WriteOutcome<List<CommandResult>>> write(
      List<Command> commands, boolean internal) {
    return write(commands, internal ? WriteClass.INTERNAL : WriteClass.ORDINARY, CallWatch.OFF);
  }

  /** As above, for a call whose watch is told how far the write has come. */
  public CompletableFuture<WriteOutcome<List<CommandResult>>> write(
      List<Command> commands, WriteClass kind, CallWatch watch) {
    wakefulness.wake();
    if (commands.getFirst() instanceof Command.Erase erase
        && leads()
        && !isSplit()
        && unfitFor(erase).isEmpty()) {
      return read(Freshness.LINEARIZABLE)
          .thenComposeAsync(present -> eraseIfDue(erase, present), context.answers());
    }
    // Of one that was split the successors have the timeline, and room for it.
    if (kind == WriteClass.INTERNAL || !leads() || isSplit()) {
      return writeAll(commands, kind, watch);
    }
    return costlyWrites.inTurn(
        commands.getFirst(), watch, () -> writeLimited(commands, kind, watch));
  }

  /** As {@link Partition#releaseGathered}. */
  public void releaseGathered() {
    proposer.releaseDeliveries();
    context.changes().released(partitionId);
  }

  /** Writes a client's commands, as far as their timelines may get more entries. */
  private CompletableFuture<WriteOutcome<List<CommandResult>>> writeLimited(
      List<Command> commands, WriteClass kind, CallWatch watch) {
    PartialWrite part = load.take(commands);
    if (part == null) {
      return writeAll(commands, kind, watch);
    }
    List<Command> rest = part.rest();
    return rest.isEmpty()
        ? CompletableFuture.completedFuture(new WriteOutcome.Refused<>(part.refusal()))
        : writeAll(rest, kind, watch).thenApply(part::complete);
  }

  /**
   * Several nodes may deliver an erasure. A late repetition must not get into the log: it has the
   * identifiers, and the log may have been cleared of them by then.
   */
  private CompletableFuture<WriteOutcome<List<CommandResult>>> eraseIfDue(
      Command.Erase erase, ReadOutcome present) {
    return switch (present) {
      case ReadOutcome.Refused(Refusal refusal) ->
          CompletableFuture.completedFuture(new WriteOutcome.Refused<>(refusal));
      case ReadOutcome.Ready(ReadView view) -> {
        try (view) {
          if (ErasureMarks.due(view, erase).isEmpty()) {
            yield CompletableFuture.completedFuture(
                new WriteOutcome.Applied<>(
                    List.of(CommandResult.Done.INSTANCE), view.state().position().index()));
          }
        } catch (IOException e) {
          yield CompletableFuture.completedFuture(
              new WriteOutcome.Refused<>(
                  Refusal.of(Refusal.Reason.UNAVAILABLE, e.toString(), ReplicaReads.RETRY_MILLIS)));
        }
        yield writeAll(List.of(erase), WriteClass.INTERNAL, CallWatch.OFF);
      }
    };
  }

  private CompletableFuture<WriteOutcome<List<CommandResult>>> writeAll(
      List<Command> commands, WriteClass kind, CallWatch watch) {
    boolean internal = kind == WriteClass.INTERNAL;
    PendingWrite<List<CommandResult>> write =
        new PendingWrite<>(commands, results -> results, watch);
    Refusal ended = lifecycle.retirement();
    if (ended == null && state.isSealed() && leads() && !isOfMerge(commands.getFirst())) {
      ended = state.sealed();
    }
    if (ended != null) {
      write.refused(ended);
      return write.future();
    }
    if (internal) {
      Optional<Refusal> unfit = leads() ? unfitFor(commands.getFirst()) : Optional.empty();
      if (unfit.isPresent()) {
        write.refused(unfit.get());
        return write.future();
      }
      context.admission().acquireInternal(write.bytes());
    } else {
      // First who leads: what this node has no room for, another one may take.
      Refusal refusal = !leads() && group.isShared() ? Proposer.notLeading() : admit(write);
      if (refusal != null) {
        write.refused(followersMayHaveRoom(refusal));
        return write.future();
      }
    }
    if (fetches != null) {
      write.holdUntil(fetches.start(commands));
    }
    if (kind == WriteClass.GATHERED) {
      write.allowWaiting();
    }
    proposer.submit(write);
    if (internal && commands.getFirst() instanceof Command.Split) {
      Failpoint.SPLIT_PROPOSED.pass();
    }
    return write.future();
  }

  private boolean hasHangingDisk() {
    return engine.get().hangingDisk().isPresent();
  }

  /** As {@link Partition#writesAtOnce}. */
  public boolean writesAtOnce() {
    return leads() && !isSplit() && !state.isSealed() && !damagedWrites.mayRehearse();
  }

  /** Null if a client's write is admitted; else why not. */
  private @Nullable Refusal admit(PendingWrite<?> write) {
    if (isBelowFloor()) {
      return Refusal.of(
          Refusal.Reason.UNAVAILABLE,
          "partition %d has not reached cluster version %s yet"
              .formatted(partitionId, ClusterVersion.FLOOR),
          ReplicaReads.RETRY_MILLIS);
    }
    Refusal refusal = admit(write, false);
    if (refusal == null || refusal.reason() != Refusal.Reason.DISK_FULL) {
      return refusal;
    }
    ReserveUse reserve = pressure.reserve();
    OptionalLong cost = reserve.costOf(write.commands());
    if (cost.isPresent()) {
      refusal = admit(write, true);
      if (refusal == null) {
        reserve.charge(cost.getAsLong());
      }
    }
    return refusal;
  }

  private @Nullable Refusal admit(PendingWrite<?> write, boolean usesReserve) {
    Refusal refusal = usesReserve ? pressure.removalRefusal() : pressure.refusal();
    Command first = write.commands().getFirst();
    if (refusal == null && CommandTraits.of(first).contains(CommandTraits.Trait.APPENDS)) {
      refusal = appendRefusal;
    }
    if (refusal == null) {
      refusal = damagedWrites.refusal(write.commands(), group);
    }
    if (refusal != null) {
      return refusal;
    }
    return usesReserve
        ? context.admission().tryAcquireForRemoval(write.bytes())
        : context.admission().tryAcquire(write.bytes());
  }

  /**
   * Whether it takes only the cluster's own commands. A write that the catalog's version has let in
   * must not be applied by older rules, as it would be just after an upgrade or a restore.
   */
  boolean isBelowFloor() {
    return stateMachine.isBelowFloor();
  }

  /** Refuses appends while other writes go on, or with null takes them again. */
  public void refuseAppends(@Nullable Refusal refusal) {
    appendRefusal = refusal;
  }

  /** As {@link StateMachine#recentChanges}. */
  public Optional<RecentChanges> recentChanges() {
    return stateMachine.recentChanges();
  }

  /** The index of the last entry that may have removed data; 0 for none since it was opened. */
  public long lastRemovalIndex() {
    return state.lastRemovalIndex();
  }

  /**
   * A split and an erasure are flushed before anything else is applied, or read, and a merge makes
   * files: not where there is no room.
   */
  private Optional<Refusal> unfitFor(Command command) {
    return switch (command) {
      case Command.Split _, Command.Seal _ -> lacksRoom();
      case Command.WriteConsumer c when c.erases() ->
          damagedWrites.ofErasure(group).or(pressure::lacksRoomToErase);
      case Command.Erase _ -> damagedWrites.ofErasure(group).or(pressure::lacksRoomToErase);
      default -> Optional.empty();
    };
  }

  @Override
  public long snapshotsInstalled() {
    return engine.installs();
  }

  /** Whether others have taken the place of the partition. */
  public boolean isSplit() {
    return lifecycle.isRetired();
  }

  /** What the partition's log has told last of merges, as far as it is applied here. */
  public SealRecord seal() {
    return stateMachine.seal();
  }

  private static boolean isOfMerge(Command command) {
    return command instanceof Command.Seal || command instanceof Command.Unseal;
  }

  /**
   * The engine of a partition that a merge has sealed: nothing is applied to it until the merge is
   * given up.
   *
   * @throws IOException if this merge has not sealed it here, or the replica does not serve
   */
  public Engine sealedEngine(long mergeId) throws IOException {
    if (!isServing() || !seal().isOf(mergeId)) {
      throw new IOException("partition " + partitionId + " is not sealed here by merge " + mergeId);
    }
    return engine.get();
  }

  /** Takes and answers nothing more: the partition was merged. Stays for members that lack it. */
  public void endMerged() {
    lifecycle.retire("merged");
    wakefulness.wake();
  }

  /**
   * Whether it was used, or something has happened to it, in the last seconds. Called once at each
   * look of the host's.
   */
  public boolean staysAwake() {
    return wakefulness.look();
  }

  /** Has the host look at it soon. */
  public void wake() {
    wakefulness.wake();
  }

  /** Whether it works, and no damage is known in its files. Cheap. */
  public boolean isWell() {
    return lifecycle.failure() == null && damage().isEmpty();
  }

  /** The partition's time, or that of its newest entry if that is later; since the epoch. */
  public long newestMillis() {
    return Math.max(engine.get().appliedState().timeMillis(), stateMachine.newestRowMillis());
  }

  /** Bytes of table files, shared ones only as far as this partition sees them. */
  public long tableBytes() {
    return engine.get().liveBytes();
  }

  /** The part of {@link #tableBytes} that every part of a split would get whole. May block. */
  public long receiptBytes() throws IOException {
    return engine.get().recordBytes(RecordTables.RECEIPT)
        + engine.get().recordBytes(RecordTables.RECEIPT_SUMMARY);
  }

  /** The most that it takes of another disk here: shared tables count whole, cold files stay. */
  public long fileBytes() {
    FileSizes sizes = fileSizes();
    long tables = engine.get().stats().tableBytes() - sizes.getColdTableBytes();
    return Math.max(0, tables) + sizes.getHotIndexBytes();
  }

  @Override
  public FileSizes fileSizes() {
    return engine.fileSizes();
  }

  @Override
  public PartitionLoad load() {
    return load;
  }

  @Override
  public Optional<PartitionIndexes> indexes() {
    return engine.indexes();
  }

  /** Tables in which damage was found; see {@link Engine#damage}. */
  public List<Damage> damage() {
    return engine.get().damage();
  }

  /** As {@link RaftGroup#aliveMembers}. */
  public List<String> aliveMembers() {
    return group.aliveMembers();
  }

  /** As {@link RaftGroup#replace}; the last step runs with {@link FillerEntries}. */
  public RaftGroup.Replacement replaceMember(
      GroupMembers.@Nullable Name leaving, GroupMembers.@Nullable Name coming, boolean finish)
      throws IOException, InterruptedException {
    if (!finish) {
      return group.replace(leaving, coming, false);
    }
    return withEntries(
        new Command.AdvanceTime(), () -> true, () -> group.replace(leaving, coming, true));
  }

  /**
   * As {@link RaftGroup#align}.
   *
   * @param nothing a command that changes nothing, for {@link FillerEntries}
   */
  public boolean alignMembers(
      List<GroupMembers.Name> members, Collection<String> voters, Command nothing)
      throws IOException, InterruptedException {
    AtomicBoolean changes = new AtomicBoolean();
    return withEntries(
        nothing, changes::get, () -> group.align(members, voters, () -> changes.set(true)));
  }

  private <T> T withEntries(Command nothing, BooleanSupplier isDue, FillerEntries.Change<T> change)
      throws IOException, InterruptedException {
    Runnable write =
        () -> {
          // Whatever becomes of it: the next one follows.
          var _ = write(List.of(nothing), true);
        };
    return FillerEntries.during(partitionId, write, isDue, change);
  }

  @Override
  public List<String> voters() {
    return group.voters();
  }

  /** As {@link RaftGroup#abandon}. */
  public void abandonMember(GroupMembers.Name lost) {
    group.abandon(lost);
  }

  /** As {@link RaftGroup#giveUp}. */
  public boolean giveUpMember(GroupMembers.Name coming) throws IOException, InterruptedException {
    return group.giveUp(coming);
  }

  /** As {@link RaftGroup#keeps}. */
  public boolean keepsMember(GroupMembers.Name member) throws IOException, InterruptedException {
    return group.keeps(member);
  }

  /** As {@link RaftGroup#elect}. */
  public void elect(RaftGroup.FirstElection election) {
    group.elect(election);
  }

  /** As far as this replica knows. */
  public boolean leads() {
    return state.ledTerm() != 0 && group.leads();
  }

  /** Raft's term in which this replica leads; 0 if it does not. */
  public long ledTerm() {
    return state.ledTerm();
  }

  /** As {@link RaftGroup#termIfCurrent}. */
  public long termIfCurrent() {
    return group.termIfCurrent();
  }

  @Override
  public Optional<String> leader() {
    return group.leader();
  }

  @Override
  public long behindMillis() {
    return group.behindMillis();
  }

  /** As {@link RaftGroup#behindMillisAtOnce}. */
  public long behindMillisAtOnce() {
    return group.behindMillisAtOnce();
  }

  /**
   * For how long this leader has had entries to commit and has committed none, if that is longer
   * than a busy disk may take; else 0.
   */
  public long stalledMillis() {
    long stalled = group.stalledMillis();
    return stalled > STALL_MILLIS_MIN ? stalled : 0;
  }

  @Override
  public boolean isCatchingUp() {
    return group.role() == PartitionStatus.Role.FOLLOWER
        && group.leader().isPresent()
        && group.behindMillis() >= BEHIND_MILLIS
        && group.lacksCommittedEntries();
  }

  @Override
  public CompletableFuture<Void> transferLeader(Optional<String> member) {
    return group.transferLeader(member);
  }

  /** With other members, a full disk here is soon no obstacle: one of them takes over. */
  private Refusal followersMayHaveRoom(Refusal refusal) {
    return refusal.reason() == Refusal.Reason.DISK_FULL && group.isShared()
        ? new Refusal(
            refusal.reason(), refusal.detail(), refusal.used(), refusal.limit(), HAND_OVER_MILLIS)
        : refusal;
  }

  /** As {@link Partition#read(Freshness)}. */
  public CompletableFuture<ReadOutcome> read(Freshness freshness) {
    return read(freshness, null);
  }

  /** As {@link Partition#read(Freshness, Executor)}. */
  public CompletableFuture<ReadOutcome> read(Freshness freshness, @Nullable Executor reader) {
    wakefulness.wake();
    Function<Freshness, Optional<ReadView>> diverted = staleViews;
    ReadView stale = diverted == null ? null : diverted.apply(freshness).orElse(null);
    if (stale != null) {
      return CompletableFuture.completedFuture(new ReadOutcome.Ready(stale));
    }
    return MemoryOnly.isAttempt()
        ? sealedReads.confirmAtOnce(reads.readAtOnce(freshness))
        : sealedReads.confirm(reads.read(freshness, reader == null ? READ_THREADS : reader));
  }

  /** For tests, which break leases. A read for which they have no view goes its usual way. */
  public void divertReads(Function<Freshness, Optional<ReadView>> views) {
    staleViews = views;
  }

  /** As {@link Engine#isCompactionBehind}. */
  public boolean isCompactionBehind() {
    return engine.get().isCompactionBehind();
  }

  /** Why it takes no writes of clients though it leads; empty while it does, or does not lead. */
  public Optional<Refusal> refusesWrites() {
    return leads() && !isSplit() ? Optional.ofNullable(pressure.refusal()) : Optional.empty();
  }

  /**
   * Why this node has no room for writes of clients to this partition, on its disk, in its log or
   * in memory, and will have none in a moment; empty while it has.
   */
  public Optional<Refusal> lacksRoom() {
    return pressure.lacksRoom();
  }

  /** Whether it has damaged files, which are never copied, and its group has no other member. */
  public boolean isDamagedAndAlone() {
    return engine.get().isDamaged() && !group.isShared();
  }

  /** Its present engine. Another takes the place of it when a snapshot is installed. */
  public Engine engine() {
    return engine.get();
  }

  /** Where its engine lives. */
  public Path directory() {
    return home.directory();
  }

  /** What can still be copied to its disk, in bytes, at the last look; may be negative. */
  public long roomBytes() {
    return pressure.roomBytes();
  }

  /** What stopped the replica for good; empty while nothing has. */
  public Optional<Throwable> failure() {
    return Optional.ofNullable(lifecycle.failure());
  }

  /**
   * Flushes, and offers all of it for another member to copy.
   *
   * @param settleMillis how long to wait after the flush for compactions to end
   * @return fails with an IOException if it cannot be had: a damaged table, a full disk, too many
   *     snapshots under way
   */
  public CompletableFuture<SnapshotOffer> offerSnapshot(long settleMillis) {
    PartitionStatus.Role role = status().role();
    if (role != PartitionStatus.Role.LEADER && role != PartitionStatus.Role.FOLLOWER) {
      // Of one that is catching up the content ends somewhere in the past.
      return CompletableFuture.failedFuture(
          new IOException("partition " + partitionId + " is " + role + " here"));
    }
    return flush()
        .thenCompose(flushed -> flushes.settled(settleMillis))
        .thenApplyAsync(
            settled -> {
              try {
                return engine.offer(partitionId, context.transfers());
              } catch (IOException e) {
                throw new CompletionException(e);
              }
            },
            context.answers());
  }

  /** Links what is durable into a new directory on the same disk, as {@link Engine#snapshot}. */
  public EngineSnapshot linkTo(Path target) throws IOException {
    return engine.link(target);
  }

  /** Hashes all content, for comparing replicas; as {@link Engine#rangeHash}. Blocks for long. */
  public RangeHash contentHash() throws IOException {
    Engine present = engine.get();
    try {
      return present.rangeHash(KeyRange.ALL);
    } catch (CorruptionException damage) {
      present.suspect(damage);
      throw damage;
    }
  }

  @Override
  public CompletableFuture<EngineState> flush() {
    return flushes.flush();
  }

  @Override
  public CompletableFuture<EngineState> flushAndCutLog() {
    group.cutLogAtNextSnapshot();
    return flush();
  }

  /**
   * Looks whether memory is full, and tells the engine how much of the node's log cannot be deleted
   * because of what is not flushed. Called now and then, so that a quiet replica hears what the
   * others write, and fails if background work has stopped its engine.
   */
  public void sample() {
    if (isServing()) {
      engine.failure().ifPresent(lifecycle::fail);
    }
    if (pressure.sample(this::advancesByFlush)) {
      wakefulness.wake();
    }
  }

  /** The engine of a retired or sealed replica keeps its position, whatever is flushed. */
  private boolean advancesByFlush() {
    return !isSplit() && !state.isSealed();
  }

  /** Whether memory or the log asks for a flush although nothing is being applied. */
  public boolean flushAdvised() {
    return lifecycle.failure() == null && (pressure.isLogHeld() || engine.get().flushAdvised());
  }

  /** Whether it has neither failed nor been closed, and may so know who leads. */
  public boolean isServing() {
    return lifecycle.isServing();
  }

  /** Whether flushes let the log give up what it has of this partition. */
  public boolean attendsLog() {
    return isServing() && !pressure.logWaitsForGroup() && advancesByFlush();
  }

  @Override
  public PartitionStatus status() {
    PartitionStatus.Role role;
    if (lifecycle.failure() != null) {
      role = PartitionStatus.Role.FAILED;
    } else if (lifecycle.isClosing()) {
      role = PartitionStatus.Role.STOPPED;
    } else {
      role =
          state.ledTerm() == 0 && lifecycle.isStarting()
              ? PartitionStatus.Role.STARTING
              : group.role();
    }
    Engine present = engine.get();
    return new PartitionStatus(
        partitionId,
        role,
        state.ledTerm(),
        role == PartitionStatus.Role.STARTING
            ? present.appliedState().position().index()
            : reads.appliedIndex(),
        present.appliedState(),
        present.durableState(),
        group.replayedEntries(),
        present.stats(),
        present.pressure(),
        present.damage(),
        load.perSecond());
  }

  @Override
  public Optional<ScrubStatus> scrubStatus() {
    try {
      return Optional.of(engine.get().scrubStatus());
    } catch (IllegalStateException closedOrReplaced) {
      return Optional.empty();
    }
  }

  @Override
  public Optional<byte[]> suggestSplitPoint(boolean keepsPartitionKeys) throws IOException {
    return SplitPoints.suggest(engine.get(), keepsPartitionKeys);
  }

  /** Takes no more writes, lets proposed ones finish, leaves the group, closes the engine. */
  @Override
  public void close() throws IOException {
    lifecycle.beginClosing();
    try {
      if (lifecycle.failure() == null && !proposer.awaitIdle(DRAIN_MILLIS)) {
        LOG.warn("partition {}: writes in flight did not finish in time", partitionId);
      }
      if (fetches != null && !fetches.stop(DRAIN_MILLIS)) {
        LOG.warn("partition {}: reads for refused writes did not finish in time", partitionId);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    // The group waits for the apply thread, which may wait for memory that a full disk holds up.
    engine.get().stopWaiting();
    try {
      group.close();
      lifecycle.finishClosing();
    } finally {
      engine.close();
    }
  }

  /** Has a table verified that was found damaged by somebody else who read it. */
  public void suspect(CorruptionException damage) {
    engine.get().suspect(damage);
  }
}
