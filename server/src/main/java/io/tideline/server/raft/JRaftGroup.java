package io.tideline.server.raft;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.option.ReadOnlyOption;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.log.LogGroup;
import io.tideline.server.raft.election.FirstLeader;
import io.tideline.server.raft.election.MemberNode;
import io.tideline.server.raft.election.Rejoin;
import io.tideline.server.raft.jraft.JRaftProcess;
import io.tideline.server.raft.jraft.NodeFacts;
import io.tideline.server.raft.storage.LogCut;
import io.tideline.server.raft.transport.SharedClient;
import io.tideline.server.replica.GroupFailedException;
import io.tideline.server.replica.GroupMembers;
import io.tideline.server.replica.PartitionStatus.Role;
import io.tideline.server.replica.Proposal;
import io.tideline.server.replica.RaftGroup;
import io.tideline.server.replica.Refusal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A replica's place in its group. Stays the same object when the {@link GroupSupervisor} makes the
 * JRaft node behind it anew.
 */
final class JRaftGroup implements RaftGroup, GroupSupervisor.Supervised {

  /** Starts a JRaft node on the group's log and state. */
  interface Maker {
    Incarnation make() throws IOException;
  }

  /** How long a second flush waits for the one under way before it asks again. */
  private static final long SNAPSHOT_BUSY_MILLIS = 20;

  /** What a write waits that meets the node being made anew; that takes milliseconds. */
  private static final long RECREATION_MILLIS = 100;

  private static final Logger LOG = LoggerFactory.getLogger(JRaftGroup.class);

  private final PeerId self;
  private final LogGroup logGroup;
  private final LogCut logCut;
  private final SupervisedState state;
  private final Maker maker;
  private final GroupSupervisor supervisor;
  private final BooleanSupplier isLogLate;
  private final Rejoin rejoin;
  private final Predicate<PeerId> runs;
  private final LeaderTransfer leadership;
  private final MembershipChanges membership;
  private final Runnable ended;
  private final MonotonicClock monotonic;
  private final long replayedEntries;
  private final CommitStall commits = new CommitStall();

  /** Held while a node is ended or made. */
  private final ReentrantLock lifecycle = new ReentrantLock();

  private volatile Incarnation running;

  /** Whether the last attempt to make the node anew failed, so that none is running. */
  private volatile boolean broken;

  private volatile boolean closed;
  private volatile SharedClient.LossWatch lossWatch = SharedClient.LossWatch.NONE;

  /**
   * Starts the first node, and has it supervised until {@link #close}.
   *
   * @param isLogLate whether the log has waited so long for its disk that the group may seem stuck;
   *     no new node would mend that
   * @param isLogHung whether it has waited so long that the disk is taken to hang
   * @param runs asks another member whether it runs the group; may block
   * @param question asks another member how far its log reaches
   * @param ended runs when the last node has ended
   */
  JRaftGroup(
      PeerId self,
      LogGroup logGroup,
      LogCut logCut,
      SupervisedState state,
      Maker maker,
      GroupSupervisor supervisor,
      BooleanSupplier isLogLate,
      BooleanSupplier isLogHung,
      ToIntFunction<PeerId> preference,
      Rejoin rejoin,
      Predicate<PeerId> runs,
      Rejoin.Question question,
      Runnable ended,
      MonotonicClock monotonic)
      throws IOException {
    this.monotonic = monotonic;
    this.self = self;
    this.logGroup = logGroup;
    this.logCut = logCut;
    this.state = state;
    this.maker = maker;
    this.supervisor = supervisor;
    this.isLogLate = isLogLate;
    this.rejoin = rejoin;
    this.runs = runs;
    this.leadership = new LeaderTransfer(name(), self, () -> running, isLogHung, preference);
    this.membership =
        new MembershipChanges(name(), self, () -> running, leadership, isLogHung, question);
    this.ended = ended;
    this.replayedEntries = dataEntriesAfter(state.durableState().position().index());
    this.running = maker.make();
    supervisor.add(this);
  }

  /** Entries with a tag are Raft's own. */
  private long dataEntriesAfter(long index) {
    long own = logGroup.taggedIndexes().stream().filter(tagged -> tagged > index).count();
    return Math.max(0, logGroup.lastIndex() - index - own);
  }

  @Override
  public long replayedEntries() {
    return replayedEntries;
  }

  /** Lets the member rejoin its group, if it has to. */
  void rejoin() {
    rejoin.start(
        this::recreate,
        () -> Objects.requireNonNullElse(running.node().getLeaderId(), PeerId.emptyPeer()),
        () -> votingPeers().stream().filter(voter -> !voter.equals(self)).toList());
  }

  /** Who votes in the group, as its newest configuration says. */
  List<PeerId> votingPeers() {
    return running.node().voters();
  }

  @Override
  public List<String> voters() {
    return votingPeers().stream().map(PeerId::getIp).toList();
  }

  @Override
  public boolean isShared() {
    return running.node().members().stream().anyMatch(member -> !member.equals(self));
  }

  /** JRaft's node at present. */
  Node node() {
    return running.node();
  }

  /** Has it told of members whose process has ended. */
  void onMemberGone(SharedClient.LossWatch told) {
    lossWatch = told;
    running.client().onMemberGone(told);
  }

  /** Index of the last entry, durable or not. */
  long lastLogIndex() {
    return Math.max(logGroup.lastIndex(), running.node().getLastLogIndex());
  }

  /**
   * Has an entry without content committed, for a member that {@link Rejoin rejoins}. Blocks for as
   * long as that one waits.
   *
   * @return its term; empty if this member does not lead, or finds no majority in time
   */
  OptionalLong commitEntry() {
    MemberNode node = running.node();
    if (node.getNodeState() != State.STATE_LEADER) {
      return OptionalLong.empty();
    }
    long term = NodeFacts.of(node).term();
    CompletableFuture<Boolean> committed = new CompletableFuture<>();
    try {
      node.apply(
          new Task(ByteBuffer.allocate(0), status -> committed.complete(status.isOk()), term));
    } catch (IllegalStateException shutDown) {
      return OptionalLong.empty();
    }
    committed.completeOnTimeout(false, JRaftGroups.QUESTION_MILLIS, TimeUnit.MILLISECONDS);
    return committed.join() ? OptionalLong.of(term) : OptionalLong.empty();
  }

  @Override
  public void propose(Proposal proposal, byte[] payload, long term) {
    Task task = new Task();
    task.setData(ByteBuffer.wrap(payload));
    task.setExpectedTerm(term);
    task.setDone(new ProposalClosure(proposal));
    try {
      running.node().apply(task);
    } catch (IllegalStateException e) {
      // The node is shutting down. It may or may not have run the closure as well, so the proposal
      // takes the first of two outcomes.
      proposal.refused(
          closed
              ? Refusal.of(Refusal.Reason.SHUTTING_DOWN, "the partition is shutting down", 0)
              : Refusal.of(
                  Refusal.Reason.UNAVAILABLE,
                  "the partition's Raft node is being recreated",
                  RECREATION_MILLIS));
    }
  }

  @Override
  public void readIndex(Consumer<@Nullable String> done) {
    Incarnation now = running;
    now.barrier()
        .await(() -> done.accept(null), () -> now.readIndex(ReadOnlyOption.ReadOnlySafe, done));
  }

  @Override
  public void readIndexByLease(Consumer<@Nullable String> done) {
    Incarnation now = running;
    now.barrier().readsByLease();
    now.readIndex(ReadOnlyOption.ReadOnlyLeaseBased, done);
  }

  @Override
  public boolean isAloneAndCurrent() {
    MemberNode node = running.node();
    return node.unlessLocked(() -> node.leadership().isAloneAndCurrent(state.ledTerm()), false);
  }

  @Override
  public boolean isCurrentAtOnce(boolean byLease) {
    MemberNode node = running.node();
    return node.unlessLocked(
        () -> node.leadership().showsAllAnswered(state.ledTerm(), byLease), false);
  }

  @Override
  public boolean isCurrentByShortLease() {
    Incarnation now = running;
    MemberNode node = now.node();
    boolean isCurrent =
        node.unlessLocked(() -> node.leadership().isCurrentByShortLease(state.ledTerm()), false);
    now.barrier().shortLeaseWanted(isCurrent);
    return isCurrent;
  }

  @Override
  public long termIfCurrent() {
    MemberNode node = running.node();
    long term = state.ledTerm();
    return node.unlessLocked(() -> node.leadership().leadsOthersAndIsCurrent(term), false)
        ? term
        : 0;
  }

  @Override
  public long behindMillisAtOnce() {
    return running.node().unlessLocked(this::behindMillis, Long.MAX_VALUE);
  }

  @Override
  public long appliedIndex() {
    try {
      return running.node().getLastAppliedLogIndex();
    } catch (IllegalStateException shutDown) {
      return 0;
    }
  }

  @Override
  public long behindMillis() {
    MemberNode node = running.node();
    try {
      // The state hears late of an end, and of another term: only after the entries before them.
      boolean isCurrent =
          state.leadingSinceMillis() != 0
              && leads()
              && NodeFacts.of(node).term() == state.ledTerm();
      return isCurrent ? 0 : node.behindMillis();
    } catch (IllegalStateException inErrorOrShutDown) {
      return Long.MAX_VALUE;
    }
  }

  @Override
  public boolean lacksCommittedEntries() {
    try {
      return running.node().lacksCommittedEntries();
    } catch (IllegalStateException inErrorOrShutDown) {
      return true;
    }
  }

  @Override
  public long stalledMillis() {
    return commits.stalledMillis();
  }

  @Override
  public CompletableFuture<Void> snapshot() {
    CompletableFuture<Void> result = new CompletableFuture<>();
    snapshot(result);
    return result;
  }

  private void snapshot(CompletableFuture<Void> result) {
    Incarnation now = running;
    long applied = appliedIndex();
    boolean isFlushed = applied <= state.durableState().position().index();
    if (now.logStorage().isCutBehind(applied) || (isFlushed && !logCut.isWanted())) {
      // JRaft would cut the log here, or queue another cut, which waits for space if entries do.
      result.complete(null);
      return;
    }
    long before = now.logStorage().snapshotIndex();
    now.node()
        .snapshot(
            status -> {
              if (status.isOk()) {
                now.logStorage().snapshotTaken(before);
              }
              if (GroupStateMachine.isFlushed(status)) {
                result.complete(null);
              } else if (status.getRaftError() == RaftError.EBUSY && !closed) {
                // The flush under way may have begun before the call: only one that begins later
                // counts.
                CompletableFuture.delayedExecutor(
                        SNAPSHOT_BUSY_MILLIS, TimeUnit.MILLISECONDS, JRaftProcess.executor())
                    .execute(() -> snapshot(result));
              } else {
                result.completeExceptionally(new IOException("flush failed: " + status));
              }
            });
  }

  @Override
  public void cutLogAtNextSnapshot() {
    logCut.request(appliedIndex());
  }

  @Override
  public boolean isLogCutDue() {
    return logCut.isDue();
  }

  @Override
  public long logBytesHeldFrom(long index) {
    return logGroup.bytesHeldFrom(index);
  }

  @Override
  public boolean leads() {
    return running.node().getNodeState() == State.STATE_LEADER;
  }

  @Override
  public Role role() {
    if (!closed && !state.isFailed() && (broken || state.nodeError() != null)) {
      return Role.STARTING;
    }
    return switch (running.node().getNodeState()) {
      case STATE_LEADER, STATE_TRANSFERRING -> Role.LEADER;
      case STATE_CANDIDATE -> Role.CANDIDATE;
      // One that lost its disk has no vote until it has caught up.
      case STATE_FOLLOWER -> rejoin.withholdsVotes() || !hasVote() ? Role.LEARNER : Role.FOLLOWER;
      case STATE_ERROR -> Role.FAILED;
      case STATE_UNINITIALIZED -> Role.STARTING;
      case STATE_SHUTTING, STATE_SHUTDOWN, STATE_END -> Role.STOPPED;
    };
  }

  /** Not while the group still counts a lost member of this node: it bears no further loss yet. */
  private boolean hasVote() {
    ConfigurationEntry present = running.node().membership();
    return present.getConf().contains(self)
        && present.getOldConf().getPeers().stream()
            .noneMatch(old -> old.getIp().equals(self.getIp()) && !old.equals(self));
  }

  @Override
  public Optional<String> leader() {
    PeerId leader = running.node().getLeaderId();
    return leader == null || leader.isEmpty() ? Optional.empty() : Optional.of(leader.getIp());
  }

  @Override
  public List<String> aliveMembers() {
    try {
      MemberNode node = running.node();
      return Stream.concat(node.listAlivePeers().stream(), node.listAliveLearners().stream())
          .map(PeerId::getIp)
          .toList();
    } catch (IllegalStateException notLeading) {
      LOG.debug("{} does not lead, so it does not know who answers", name(), notLeading);
      return List.of();
    }
  }

  @Override
  public CompletableFuture<Void> transferLeader(Optional<String> member) {
    return leadership.transferLeader(member);
  }

  @Override
  public void elect(FirstElection election) {
    List<PeerId> others = votingPeers().stream().filter(voter -> !voter.equals(self)).toList();
    new FirstLeader(self, others, runs, this::isYetToBeLed, () -> running.node(), monotonic)
        .elect(election);
  }

  @Override
  public Replacement replace(
      GroupMembers.@Nullable Name leaving, GroupMembers.@Nullable Name coming, boolean finish)
      throws IOException, InterruptedException {
    return membership.replace(leaving, coming, finish);
  }

  @Override
  public boolean align(List<GroupMembers.Name> members, Collection<String> voters, Runnable changes)
      throws IOException, InterruptedException {
    return membership.align(members, voters, changes);
  }

  @Override
  public void abandon(GroupMembers.Name lost) {
    membership.abandon(lost);
  }

  @Override
  public boolean giveUp(GroupMembers.Name coming) throws IOException, InterruptedException {
    return membership.giveUp(coming);
  }

  @Override
  public boolean keeps(GroupMembers.Name leaving) throws IOException, InterruptedException {
    return membership.keeps(leaving);
  }

  /**
   * A leader's first entry is in the log before anything else. Where there is one the group may be
   * well, though this member, started again, has not heard of its leader yet.
   */
  private boolean isYetToBeLed() {
    return !closed
        && !rejoin.withholdsVotes()
        && leader().isEmpty()
        && logGroup.lastIndex() < logGroup.firstIndex();
  }

  @Override
  public String name() {
    return "group " + logGroup.id();
  }

  @Override
  public GroupWatch.Facts facts() {
    boolean inError = !state.isFailed() && (broken || state.nodeError() != null);
    Incarnation now = running;
    Node node = now.node();
    if (closed || inError || node.getNodeState() != State.STATE_LEADER) {
      commits.pause();
      return new GroupWatch.Facts(!closed && inError, false, false, 0, 0, 0);
    }
    try {
      long committed = node.getLastCommittedIndex();
      long since = state.leadingSinceMillis();
      long last = node.getLastLogIndex();
      commits.look(last, committed, monotonic.millis());
      return new GroupWatch.Facts(
          false,
          true,
          now.logStorage().waitsForSpace()
              || isLogLate.getAsBoolean()
              || (last > committed
                  && now.client().isCarrying(node.getGroupId(), now.node().members(), self)),
          last,
          committed,
          since == 0 ? 0 : now.client().silentMillis(node.listPeers(), self, since));
    } catch (IllegalStateException noLongerLeading) {
      LOG.debug("{} stopped leading while it was looked at", name(), noLongerLeading);
      return new GroupWatch.Facts(false, false, false, 0, 0, 0);
    }
  }

  @Override
  public void handOver() {
    leadership.handOver();
  }

  /** The state stays; the new node reads the log again from the last flush. */
  @Override
  public void recreate() throws IOException {
    recreate(() -> {});
  }

  /**
   * @param between runs while there is no node
   */
  private void recreate(Rejoin.Change between) throws IOException {
    lifecycle.lock();
    try {
      if (closed) {
        return;
      }
      broken = true;
      running.end();
      state.nodeEnded();
      between.make();
      running = maker.make();
      running.client().onMemberGone(lossWatch);
      broken = false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while waiting for the old node to end", e);
    } finally {
      lifecycle.unlock();
    }
  }

  @Override
  public void giveUp() {
    state.failed(
        new GroupFailedException(
            logGroup.id(),
            "the Raft node of " + name() + " has failed for good: " + state.nodeError(),
            state.nodeError()));
  }

  private void endRejoining() {
    try {
      rejoin.end();
    } catch (InterruptedException e) {
      LOG.warn("{} was not waited for: interrupted", name());
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    closed = true;
    supervisor.remove(this);
    endRejoining();
    // While the lock is not free, a node is being made anew; it may wait for the disk.
    running.logStorage().stopWaiting();
    lifecycle.lock();
    try {
      running.end();
    } catch (InterruptedException e) {
      LOG.warn("{} was not waited for: interrupted", name());
      Thread.currentThread().interrupt();
    } finally {
      lifecycle.unlock();
      ended.run();
    }
  }
}
