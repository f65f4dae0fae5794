package io.tideline.server.replica;

import com.google.common.base.Throwables;
import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.Damage;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineSnapshot;
import io.tideline.lsm.EngineState;
import io.tideline.lsm.KeyRange;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.Pressure;
import io.tideline.lsm.RangeHash;
import io.tideline.lsm.ScrubStatus;
import io.tideline.lsm.WriteBatch;
import io.tideline.lsm.file.DurabilityException;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.command.CommandFormat;
import io.tideline.server.command.CommandResult;
import io.tideline.server.command.SealRecord;
import io.tideline.server.command.StateMachine;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.log.MonotonicClock;
import io.tideline.server.search.index.PartitionIndexes;
import io.tideline.server.transfer.ArrivedSnapshot;
import io.tideline.server.transfer.SnapshotFetch;
import io.tideline.server.transfer.SnapshotOffer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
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

  /** How long closing waits for writes that are in the log already; a sync takes milliseconds. */
  private static final long DRAIN_MILLIS = 5_000;

  /** A full disk is noticed within a second; handing over takes some tens of milliseconds. */
  private static final long HAND_OVER_MILLIS = 500;

  /** A member that is behind for so long does not just follow a busy leader. */
  private static final long BEHIND_MILLIS = 10_000;

  /** Pause between entries that have no other purpose than to be answered. */
  private static final long ENTRY_MILLIS = 50;

  /** The successors elect their leaders within some tens of milliseconds. */
  private static final long SPLIT_RETRY_MILLIS = 10;

  /**
   * When others are told that the last entry is committed; a member answers within milliseconds.
   */
  private static final List<Long> COMMIT_NEWS_MILLIS = List.of(0L, 5L, 15L, 40L, 100L, 250L);

  /** A merge takes some hundred milliseconds. */
  private static final long SEALED_RETRY_MILLIS = 50;

  private static final Command.Flush FLUSH = new Command.Flush();
  private static final Logger LOG = LoggerFactory.getLogger(PartitionReplica.class);

  private final long partitionId;
  private final EngineSlot engine;
  private final EngineHome home;
  private final StateMachine stateMachine;
  private final Successors successors;
  private final DamagedWrites damagedWrites;
  private final ReplicaContext context;
  private final Proposer proposer;
  private final CompletableFuture<Void> ready = new CompletableFuture<>();
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private final RaftGroup group;
  private final ReplicaReads reads;
  private final SealedReads sealedReads;
  private final PartitionLoad load;
  private final Wakefulness wakefulness = new Wakefulness();
  private final AppliedWaiters waiters = new AppliedWaiters();
  private final ReplicaFlushes flushes;

  private volatile long term;
  private volatile long replayedEntries;

  /** Whether the log waits for this replica, at the last sample. */
  private volatile boolean logHeld;

  /**
   * Whether the log is held back by entries that no flush relieves it of: without a majority nobody
   * knows whether they are committed, and while a snapshot arrives nothing is flushed.
   */
  private volatile boolean logWaitsForGroup;

  /** So many samples in a row memory was too full for writes. Only the sampling thread's to set. */
  private volatile int fullMemorySamples;

  /** Whether another member leads, as far as this one knows. */
  private volatile boolean following;

  private volatile boolean closing;

  /** What callers are told since others have taken the place of the partition; null before. */
  private volatile @Nullable Refusal split;

  /** Whether a {@link Command.Flush} asked for a flush that has not begun. The apply thread's. */
  private boolean flushAsked;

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
    this.successors = successors;
    this.load =
        new PartitionLoad(
            partitionId,
            new TimelineLimits(partitionId, context.timelineEntriesMax(), MonotonicClock.MILLIS));
    this.damagedWrites = new DamagedWrites(partitionId, engine, stateMachine, this::stopped);
    this.context = context;
    this.proposer =
        new Proposer(
            context.admission(),
            () -> engine.get().pressure(),
            context.clock(),
            context.passed(),
            context.timer(),
            context.answers());
    CompletableFuture<RaftGroup> joined = new CompletableFuture<>();
    try {
      this.group = context.groups().open(partitionId, members, isNew, new State(joined));
    } catch (IOException | RuntimeException e) {
      joined.completeExceptionally(e);
      engine.indexes().ifPresent(PartitionIndexes::detach);
      throw e;
    }
    this.flushes =
        new ReplicaFlushes(partitionId, engine, group, this::isServing, context.answers());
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
            this::stopped,
            () -> term != 0 || following,
            view -> leads() ? load.read(view) : view);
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
    return ready.copy();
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
   * @param internal for commands of the cluster itself (options, time, catalog): they pass
   *     admission and pressure, so that what relieves a full node is not refused because it is full
   */
  public CompletableFuture<WriteOutcome<List<CommandResult>>> write(
      List<Command> commands, boolean internal) {
    wakefulness.wake();
    // Of one that was split the successors have the timeline, and room for it.
    PartialWrite part = internal || !leads() || isSplit() ? null : load.take(commands);
    if (part == null) {
      return writeAll(commands, internal);
    }
    List<Command> rest = part.rest();
    return rest.isEmpty()
        ? CompletableFuture.completedFuture(new WriteOutcome.Refused<>(part.refusal()))
        : writeAll(rest, false).thenApply(part::complete);
  }

  private CompletableFuture<WriteOutcome<List<CommandResult>>> writeAll(
      List<Command> commands, boolean internal) {
    PendingWrite<List<CommandResult>> write = new PendingWrite<>(commands, results -> results);
    Refusal ended = split;
    if (ended == null && isSealed() && leads() && !isOfMerge(commands.getFirst())) {
      ended = sealed();
    }
    if (ended != null) {
      write.refused(ended);
      return write.future();
    }
    if (internal) {
      // A split is flushed before anything else is applied, or read, and a merge makes files: not
      // where there is no room.
      Optional<Refusal> full =
          leads()
                  && (commands.getFirst() instanceof Command.Split
                      || commands.getFirst() instanceof Command.Seal)
              ? lacksRoom()
              : Optional.empty();
      if (full.isPresent()) {
        write.refused(full.get());
        return write.future();
      }
      context.admission().acquireInternal(write.bytes());
    } else {
      // First who leads: what this node has no room for, another one may take.
      Refusal refusal = !leads() && group.isShared() ? Proposer.notLeading() : refusedByPressure();
      if (refusal == null) {
        refusal = damagedWrites.refusal(commands, group);
      }
      if (refusal == null) {
        refusal = context.admission().tryAcquire(write.bytes());
      }
      if (refusal != null) {
        write.refused(followersMayHaveRoom(refusal));
        return write.future();
      }
    }
    proposer.submit(write);
    if (internal && commands.getFirst() instanceof Command.Split) {
      Failpoint.SPLIT_PROPOSED.pass();
    }
    return write.future();
  }

  /** Whether others have taken the place of the partition. */
  public boolean isSplit() {
    return split != null;
  }

  /** What the partition's log has told last of merges, as far as it is applied here. */
  public SealRecord seal() {
    return stateMachine.seal();
  }

  private boolean isSealed() {
    return stateMachine.seal().isInForce();
  }

  private static boolean isOfMerge(Command command) {
    return command instanceof Command.Seal || command instanceof Command.Unseal;
  }

  private Refusal sealed() {
    return Refusal.of(
        Refusal.Reason.UNAVAILABLE,
        "partition " + partitionId + " is being merged with its neighbour; nothing was done, retry",
        SEALED_RETRY_MILLIS);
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
    Refusal ended =
        Refusal.of(
            Refusal.Reason.SPLIT,
            "partition " + partitionId + " was merged; nothing was done, retry",
            SPLIT_RETRY_MILLIS);
    split = ended;
    proposer.close(ended);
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
    return failure.get() == null && damage().isEmpty();
  }

  /** The partition's time, or that of its newest entry if that is later; since the epoch. */
  public long newestMillis() {
    return Math.max(engine.get().appliedState().timeMillis(), stateMachine.newestRowMillis());
  }

  /** Bytes of table files, shared ones only as far as this partition sees them. */
  public long tableBytes() {
    return engine.get().liveBytes();
  }

  /** Bytes of tables, shared ones as a whole, and of indexes: what it takes of another disk. */
  public long fileBytes() {
    return engine.get().stats().tableBytes() + indexes().map(PartitionIndexes::bytes).orElse(0L);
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

  /**
   * As {@link RaftGroup#replace}. JRaft learns only from the answer to an entry that the newcomer
   * has caught up, and in a quiet partition it would wait for one: so there are some meanwhile.
   */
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
   * @param nothing a command that changes nothing, for entries as in {@link #replaceMember}
   */
  public boolean alignMembers(
      List<GroupMembers.Name> members, Collection<String> voters, Command nothing)
      throws IOException, InterruptedException {
    AtomicBoolean changes = new AtomicBoolean();
    return withEntries(
        nothing, changes::get, () -> group.align(members, voters, () -> changes.set(true)));
  }

  /** A change of members. */
  private interface Change<T> {
    T make() throws IOException, InterruptedException;
  }

  private <T> T withEntries(Command nothing, BooleanSupplier isDue, Change<T> change)
      throws IOException, InterruptedException {
    AtomicBoolean over = new AtomicBoolean();
    Thread.ofVirtual()
        .name("entries-" + partitionId)
        .start(
            () -> {
              while (!over.get()) {
                if (isDue.getAsBoolean()) {
                  // Whatever becomes of it: the next one follows.
                  var _ = write(List.of(nothing), true);
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(ENTRY_MILLIS));
              }
            });
    try {
      return change.make();
    } finally {
      over.set(true);
    }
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
    return term != 0 && group.leads();
  }

  /** Raft's term in which this replica leads; 0 if it does not. */
  public long ledTerm() {
    return term;
  }

  @Override
  public Optional<String> leader() {
    return group.leader();
  }

  @Override
  public long behindMillis() {
    return group.behindMillis();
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

  private @Nullable Refusal refusedByPressure() {
    DiskRoom room = home.room();
    Refusal full = room == null ? null : room.refusal();
    if (full != null) {
      return full;
    }
    Pressure pressure = engine.get().pressure();
    if (pressure.level() != Pressure.Level.REFUSE) {
      return null;
    }
    if (pressure.reason() == Pressure.Reason.DISK_SPACE) {
      return room == null ? context.admission().diskFull() : room.full();
    }
    Refusal.Reason reason =
        switch (pressure.reason()) {
          case MEMTABLE_POOL -> Refusal.Reason.MEMTABLE_MEMORY;
          case LOG_BACKLOG -> Refusal.Reason.LOG_BACKLOG;
          case RUN_COUNT -> Refusal.Reason.COMPACTION_BACKLOG;
          case DISK_SPACE -> Refusal.Reason.DISK_FULL;
          case FOLLOWER -> Refusal.Reason.INDEX_LAG;
          case NONE -> Refusal.Reason.UNAVAILABLE;
        };
    // Shares are told in percent: the engine knows no bytes here.
    return new Refusal(
        reason,
        "partition "
            + partitionId
            + (reason == Refusal.Reason.INDEX_LAG
                ? " gets writes faster than they can be indexed"
                : " is at its limit of " + pressure.reason()),
        Math.round(pressure.fill() * 100),
        100,
        ReplicaReads.RETRY_MILLIS);
  }

  /** As {@link Partition#read(Freshness)}. */
  public CompletableFuture<ReadOutcome> read(Freshness freshness) {
    wakefulness.wake();
    return MemoryOnly.isAttempt()
        ? sealedReads.confirmAtOnce(reads.readAtOnce(freshness))
        : sealedReads.confirm(reads.read(freshness));
  }

  /** Why nothing can be read or written here any more, null if it can. */
  private @Nullable Refusal stopped() {
    Throwable cause = failure.get();
    if (cause != null) {
      return replicaFailed(cause);
    }
    return closing ? shuttingDown() : split;
  }

  /** As {@link Engine#isCompactionBehind}. */
  public boolean isCompactionBehind() {
    return engine.get().isCompactionBehind();
  }

  /** Why it takes no writes of clients though it leads; empty while it does, or does not lead. */
  public Optional<Refusal> refusesWrites() {
    return leads() && !isSplit() ? Optional.ofNullable(refusedByPressure()) : Optional.empty();
  }

  /**
   * Why this node has no room for writes of clients to this partition, on its disk, in its log or
   * in memory, and will have none in a moment; empty while it has.
   */
  public Optional<Refusal> lacksRoom() {
    return Optional.ofNullable(context.admission().lastingRefusal())
        .or(
            () ->
                Optional.ofNullable(refusedByPressure())
                    .filter(
                        why ->
                            why.reason() == Refusal.Reason.DISK_FULL
                                || (why.reason() == Refusal.Reason.MEMTABLE_MEMORY
                                    && fullMemorySamples >= Admission.LASTING_SAMPLES)));
  }

  /** Why it should not be made the leader, for people; empty text if it may. */
  public String unfitToLead() {
    PartitionStatus status = status();
    return status.role() == PartitionStatus.Role.FOLLOWER ? unfit(status) : "is " + status.role();
  }

  /** Why it should not be merged with its neighbour, for people; empty text if it may. */
  public String unfitToMerge() {
    PartitionStatus status = status();
    return status.role() == PartitionStatus.Role.LEADER ? unfit(status) : unfitToLead();
  }

  /** Whether it has damaged files, which are never copied, and its group has no other member. */
  public boolean isDamagedAndAlone() {
    return engine.get().isDamaged() && !group.isShared();
  }

  /** Where its engine lives. */
  public Path directory() {
    return home.directory();
  }

  /** What can still be copied to its disk, in bytes, at the last look; may be negative. */
  public long roomBytes() {
    DiskRoom room = home.room();
    return room == null ? context.admission().roomBytes() : room.roomBytes();
  }

  /** Why its files should stay on their disk for now, for people; empty text if they may go. */
  public String unfitToMove() {
    return isSplit() || isSealed() ? "is being split or merged" : incomplete();
  }

  /** Why other copies are still needed, for people; empty text if this one has everything. */
  public String incomplete() {
    PartitionStatus status = status();
    return status.role() == PartitionStatus.Role.LEADER
            || status.role() == PartitionStatus.Role.FOLLOWER
        ? incomplete(status)
        : "is " + status.role();
  }

  private String incomplete(PartitionStatus status) {
    if (!status.damage().isEmpty()) {
      return "has damage: " + status.damage().getFirst();
    }
    return behindMillis() >= BEHIND_MILLIS ? "is still catching up" : "";
  }

  private String unfit(PartitionStatus status) {
    String incomplete = incomplete(status);
    return incomplete.isEmpty()
        ? lacksRoom().map(why -> "takes no writes: " + why.detail()).orElse("")
        : incomplete;
  }

  /** What stopped the replica for good; empty while nothing has. */
  public Optional<Throwable> failure() {
    return Optional.ofNullable(failure.get());
  }

  /**
   * Flushes, and offers all of it for another member to copy.
   *
   * @return fails with an IOException if it cannot be had: a damaged table, a full disk, too many
   *     snapshots under way
   */
  public CompletableFuture<SnapshotOffer> offerSnapshot() {
    PartitionStatus.Role role = status().role();
    if (role != PartitionStatus.Role.LEADER && role != PartitionStatus.Role.FOLLOWER) {
      // Of one that is catching up the content ends somewhere in the past.
      return CompletableFuture.failedFuture(
          new IOException("partition " + partitionId + " is " + role + " here"));
    }
    return flush()
        .thenApplyAsync(
            flushed -> {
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
      engine.failure().ifPresent(this::fail);
    }
    Pressure pressure = engine.get().pressure();
    boolean isMemoryFull =
        pressure.level() == Pressure.Level.REFUSE
            && pressure.reason() == Pressure.Reason.MEMTABLE_POOL;
    fullMemorySamples = isMemoryFull ? fullMemorySamples + 1 : 0;
    long unflushed = sampleUnflushed();
    // Once the log has carried the first of them on they seem to hold back little.
    logWaitsForGroup =
        unflushed > 0
            && group.behindMillis() >= BEHIND_MILLIS
            && (logWaitsForGroup || unflushed >= context.flushLogBytes());
    // An engine without rows to flush does not ask; entries without a command hold the log as well.
    logHeld =
        !isSplit() && !isSealed() && (unflushed >= context.flushLogBytes() || group.isLogCutDue());
    if (isMemoryFull || logWaitsForGroup || logHeld) {
      wakefulness.wake();
    }
  }

  /** Also at the end of each flush, whose thread must not wait for a lock of the group's. */
  private long sampleUnflushed() {
    long unflushed = group.logBytesHeldFrom(engine.get().durableState().position().index() + 1);
    engine.get().unflushedLogBytes(unflushed);
    return unflushed;
  }

  /** Whether memory or the log asks for a flush although nothing is being applied. */
  public boolean flushAdvised() {
    return failure.get() == null && (logHeld || engine.get().flushAdvised());
  }

  /** Whether it has neither failed nor been closed, and may so know who leads. */
  public boolean isServing() {
    return failure.get() == null && !closing;
  }

  /** Whether flushes let the log give up what it has of this partition. */
  public boolean attendsLog() {
    return isServing() && !logWaitsForGroup && !isSplit() && !isSealed();
  }

  @Override
  public PartitionStatus status() {
    PartitionStatus.Role role;
    if (failure.get() != null) {
      role = PartitionStatus.Role.FAILED;
    } else if (closing) {
      role = PartitionStatus.Role.STOPPED;
    } else {
      role = term == 0 && !ready.isDone() ? PartitionStatus.Role.STARTING : group.role();
    }
    Engine present = engine.get();
    return new PartitionStatus(
        partitionId,
        role,
        term,
        role == PartitionStatus.Role.STARTING
            ? present.appliedState().position().index()
            : reads.appliedIndex(),
        present.appliedState(),
        present.durableState(),
        replayedEntries,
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
  public Optional<byte[]> suggestSplitPoint() throws IOException {
    return engine.get().suggestSplitKey();
  }

  /** Takes no more writes, lets proposed ones finish, leaves the group, closes the engine. */
  @Override
  public void close() throws IOException {
    closing = true;
    proposer.close(shuttingDown());
    try {
      if (failure.get() == null && !proposer.awaitIdle(DRAIN_MILLIS)) {
        LOG.warn("partition {}: writes in flight did not finish in time", partitionId);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    // The group waits for the apply thread, which may wait for memory that a full disk holds up.
    engine.get().stopWaiting();
    try {
      group.close();
      proposer.abandonInFlight("the replica was closed");
      ready.completeExceptionally(new IOException("partition " + partitionId + " was closed"));
    } finally {
      engine.close();
    }
  }

  private void fail(Throwable failed) {
    Throwable cause = confined(failed);
    if (closing) {
      LOG.warn("partition {} failed while it was closed: its log has the rest", partitionId, cause);
      return;
    }
    if (!failure.compareAndSet(null, cause)) {
      return;
    }
    LOG.error("partition {} failed and stops", partitionId, cause);
    wakefulness.wake();
    suspect(cause);
    proposer.close(replicaFailed(cause));
    proposer.abandonInFlight("the replica failed: " + cause);
    ready.completeExceptionally(cause);
    context.fatal().accept(cause);
  }

  /**
   * Makes a defect that has stopped the engine a failure of this partition alone, whether a write,
   * a flush or {@link #sample} met it: each node that has the partition may have the same.
   */
  private Throwable confined(Throwable failed) {
    Throwable stop = engine.failure().orElse(null);
    boolean isDefect = stop instanceof RuntimeException || stop instanceof AssertionError;
    if (!isDefect
        || failed instanceof GroupFailedException
        || !Throwables.getCausalChain(failed).contains(stop)) {
      return failed;
    }
    return new GroupFailedException(
        partitionId,
        "a defect has stopped the engine of partition " + partitionId + ": " + stop,
        failed);
  }

  /** Has a table verified that was found damaged by somebody else who read it. */
  public void suspect(CorruptionException damage) {
    engine.get().suspect(damage);
  }

  /** Has the table verified whose damage stopped the replica, so that it is known and kept. */
  private void suspect(Throwable failed) {
    for (Throwable e = failed; e != null; e = e.getCause()) {
      if (e instanceof CorruptionException damage) {
        engine.get().suspect(damage);
      }
    }
  }

  private Refusal replicaFailed(Throwable cause) {
    return Refusal.of(
        Refusal.Reason.REPLICA_FAILED, "partition " + partitionId + " failed: " + cause, 0);
  }

  private Refusal shuttingDown() {
    return Refusal.of(
        Refusal.Reason.SHUTTING_DOWN,
        "partition " + partitionId + " is closed: the node is stopping or the store was dropped",
        ReplicaReads.RETRY_MILLIS);
  }

  /** The group's side of this replica. */
  private final class State implements ReplicatedState {

    @Override
    public Path directory() {
      return home.directory();
    }

    private final CompletableFuture<RaftGroup> joined;

    /** Membership that came with entries which were passed over; null if none did. */
    private byte @Nullable [] passedConfiguration;

    State(CompletableFuture<RaftGroup> joined) {
      this.joined = joined;
    }

    @Override
    public EngineState durableState() {
      return engine.get().durableState();
    }

    @Override
    public boolean hasRoom() {
      DiskRoom room = home.room();
      return room == null || room.takesEntries();
    }

    @Override
    public void apply(
        LogPosition position,
        byte[] payload,
        byte @Nullable [] configuration,
        @Nullable Proposal proposal)
        throws IOException {
      wakefulness.wake();
      Refusal ended = split;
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
      List<CommandResult> results;
      try {
        results =
            PatientReads.read(() -> stateMachine.apply(position, batch, membership), () -> closing);
      } catch (CorruptionException damage) {
        // Without a proposal the group may not have been joined yet.
        if (proposal == null || closing || group.isShared()) {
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
      context.changes().applied(partitionId, batch.commands());
      if (proposal != null) {
        load.wrote(batch.commands());
        proposal.applied(position.index(), results);
      } else if (!ready.isDone()) {
        countReplayed();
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
     * Others learn with the next message that an entry is committed, which may come a second later
     * if no more entries follow. A read index sends one at once. It says nothing to a member whose
     * answer to the entry has not arrived, as is usual for the slower one, so more follow.
     */
    private void tellOthers() {
      if (leads()) {
        for (long millis : COMMIT_NEWS_MILLIS) {
          CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS, context.answers())
              .execute(() -> joined.join().readIndex(problem -> {}));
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
      byte[] members =
          configuration == null ? present.appliedState().configuration() : configuration;
      make(present, position, members, command);
      Failpoint.SPLIT_MADE.pass();
      Refusal ended =
          Refusal.of(
              Refusal.Reason.SPLIT,
              "partition " + partitionId + " was split; nothing was done, retry",
              SPLIT_RETRY_MILLIS);
      split = ended;
      proposer.close(ended);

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
            () -> closing);
      } catch (CorruptionException | DurabilityException e) {
        throw e;
      } catch (IOException e) {
        throw new GroupFailedException(
            partitionId, "partition " + partitionId + " cannot be split: " + e, e);
      }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Written by the apply thread alone.
    private void countReplayed() {
      replayedEntries++;
    }

    @Override
    public boolean flushAdvised() {
      return flushAsked || engine.get().flushAdvised();
    }

    @Override
    public CompletableFuture<EngineState> flush(LogPosition position, byte[] configuration)
        throws IOException {
      flushAsked = false;
      if (!isSplit()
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
                // A flush before the constructor's end is sampled by the host, soon.
                if (error == null && joined.isDone() && !joined.isCompletedExceptionally()) {
                  var _ = sampleUnflushed();
                }
              });
    }

    @Override
    public SnapshotOffer offerSnapshot() throws IOException {
      return engine.offer(partitionId, context.transfers());
    }

    @Override
    public SnapshotFetch fetchSnapshot(String uri) {
      return context.transfers().fetch(partitionId, uri, home.directory());
    }

    @Override
    public EngineState install(ArrivedSnapshot snapshot) throws IOException {
      Failpoint.MOVE_FILES_ARRIVED.pass();
      EngineState installed = engine.install(snapshot, stateMachine::load);
      passedConfiguration = null;
      wakefulness.wake();
      if (closing) {
        engine.get().stopWaiting(); // It is another engine than close() has told.
      }
      waiters.applied(installed.position().index(), context.answers());
      context.changes().replaced(partitionId);
      LOG.info(
          "partition {} has another replica's content at {}", partitionId, installed.position());
      return installed;
    }

    @Override
    public void leaderStarted(long newTerm) {
      // Comes while the constructor is still joining, at the earliest: waits for its end.
      RaftGroup opened = joined.join();
      following = false;
      term = newTerm;
      wakefulness.wake();
      proposer.lead(opened, newTerm);
      ready.complete(null);
    }

    @Override
    public void followingStarted() {
      following = true;
      ready.complete(null);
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
      fail(cause);
    }
  }
}
