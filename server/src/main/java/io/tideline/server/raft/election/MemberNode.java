package io.tideline.server.raft.election;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.EnumOutter.ReadOnlyType;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.rpc.Connection;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcRequestClosure;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.TimeoutNowRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.TimeoutNowResponse;
import com.alipay.sofa.jraft.rpc.RpcResponseClosure;
import com.alipay.sofa.jraft.rpc.RpcResponseClosureAdapter;
import com.alipay.sofa.jraft.rpc.impl.AbstractClientService;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.tideline.lsm.LogPosition;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.raft.jraft.Liveness;
import io.tideline.server.raft.jraft.NodeFacts;
import io.tideline.server.raft.jraft.WaitingReads;
import io.tideline.server.raft.transport.SharedClient;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A JRaft node that notes what its leader says, and whose read indexes hold where JRaft's do not.
 *
 * <p><b>Changes of membership.</b> JRaft confirms that it leads by a majority of the new members
 * alone as soon as a change has begun, although the old ones may elect another leader until it is
 * committed. So a leader gives no read index while a change is under way, nor one that a change
 * overtook.
 *
 * <p><b>Leases.</b> A {@link LeaderLease} rests on the promise of members to vote for nobody for an
 * election timeout after they have heard from the leader. JRaft keeps it only when it is asked
 * whether it <em>would</em> vote, and forgets it in a restart. With a lease here, this node keeps
 * it:
 *
 * <ol>
 *   <li>It votes for nobody while it has heard from a leader, or was made, less than an election
 *       timeout ago. (It does not stand for election before either: JRaft's timer begins then.)
 *   <li>It asks for no votes while it has heard from a leader less than an election timeout ago:
 *       that would be voting for itself.
 *   <li>The exception is a hand-over: the leader gave up its lease for the rest of its term before
 *       it asked a member to take over. Votes that are asked for then carry a mark.
 * </ol>
 *
 * <p>The groups' members need to agree on whether there are leases. The same three rules always
 * hold for the {@link ShortLease}, with its time in place of the election timeout.
 */
public final class MemberNode extends NodeImpl implements SharedClient.Sending {

  /** Field of a request for votes after a hand-over; JRaft has numbers up to 8 in use. */
  private static final int HANDED_OVER_FIELD = 1_000;

  private static final UnknownFieldSet HANDED_OVER =
      UnknownFieldSet.newBuilder()
          .addField(HANDED_OVER_FIELD, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
          .build();

  /**
   * After its vote, or the promise of one, went to another member, this one does not stand for so
   * long. When the leader's process has ended, timers fire every {@link LeaderLoss#HURRIED_MILLIS},
   * and the members would overtake each other's elections for as long as saving a vote takes longer
   * than that.
   */
  private static final long YIELD_MILLIS = 1_000;

  /** For the answer of a member that is to stand for election; it takes a round trip. */
  private static final int STAND_ANSWER_MILLIS = 500;

  /** A quarter of the queue. A change of leader takes two, and a follower may stall for long. */
  private static final int APPLY_SLOTS_KEPT = 64;

  /** Who gets the answer to a request that this node makes to itself. */
  private static final RpcContext NOBODY =
      new RpcContext() {
        @Override
        public void sendResponse(Object answer) {}

        @Override
        public @Nullable Connection getConnection() {
          return null;
        }

        @Override
        public String getRemoteAddress() {
          return "";
        }
      };

  private final LeaderContact contact;
  private final @Nullable LeaderLease lease;
  private final ShortLease shortLease;
  private final Leadership leadership;
  private final MonotonicClock clock;
  private final LongUnaryOperator termOf;

  private final Supplier<LogPosition> durable;
  private final LongPredicate isTermSaved;
  private final BooleanSupplier waitsForSpace;
  private final BooleanSupplier isLogHung;
  private final ApplyBacklog.Group backlog;

  /** When what an earlier node of this member may have promised is over. */
  private final long votesFromMillis;

  /** Whether this member was a voter when that was looked at last; true until it has started. */
  private volatile boolean votes = true;

  /** Until when this node stands back for another candidate, by {@code clock}. */
  private volatile long yieldsUntilMillis = Long.MIN_VALUE;

  /** The term in which this node, leading, has asked another one to take over. */
  private volatile long handedOverTerm = -1;

  /** Held while a hand-over is asked for, so that a refused one cannot undo an accepted one. */
  private final Object askingToHandOver = new Object();

  /** The term for which this node stands because the leader has asked it to. */
  private volatile long takeOverTerm = -1;

  /** What a leader said last to be committed; more than any log has until one has said it. */
  private volatile long toldCommittedIndex = Long.MAX_VALUE;

  private volatile Predicate<AppendEntriesRequest> defersCommit = _ -> false;

  private volatile boolean isEnding;

  /**
   * @param lease null if there are none in this group
   * @param votesFromMillis by {@code clock}
   * @param termOf the term of an entry of the log, 0 if it is not there
   * @param durable up to where the state is durable
   * @param isTermSaved as {@code GroupMetaStorage#isSaved}
   * @param waitsForSpace whether the disk has no space for more entries of other members, or is too
   *     far behind
   * @param isLogHung whether the log has waited too long for its disk
   * @param backlog of all groups of this process
   */
  public MemberNode(
      String groupId,
      PeerId self,
      LeaderContact contact,
      @Nullable LeaderLease lease,
      ShortLease shortLease,
      MonotonicClock clock,
      long votesFromMillis,
      LongUnaryOperator termOf,
      Supplier<LogPosition> durable,
      LongPredicate isTermSaved,
      BooleanSupplier waitsForSpace,
      BooleanSupplier isLogHung,
      ApplyBacklog backlog) {
    super(groupId, self);
    this.contact = contact;
    this.lease = lease;
    this.shortLease = shortLease;
    this.leadership = new Leadership(this, lease, shortLease, () -> handedOverTerm);
    this.clock = clock;
    this.votesFromMillis = votesFromMillis;
    this.termOf = termOf;

    this.durable = durable;
    this.isTermSaved = isTermSaved;
    this.waitsForSpace = waitsForSpace;
    this.isLogHung = isLogHung;
    this.backlog = backlog.join(this::getLastAppliedLogIndex);
  }

  /** As {@link LeaderContact#behindMillis}; what it has applied as a leader does not count. */
  public long behindMillis() {
    return contact.behindMillis(getLastAppliedLogIndex());
  }

  /** As {@link io.tideline.server.replica.RaftGroup#lacksCommittedEntries}. */
  public boolean lacksCommittedEntries() {
    long told = toldCommittedIndex;
    // A repaired member may have more than its log.
    return Math.max(getLastLogIndex(), durable.get().index()) < told;
  }

  @Override
  public boolean init(NodeOptions options) {
    boolean runs = initAndElect(options);
    if (runs) {
      getBallotBox().keepSlotsFromCommits(APPLY_SLOTS_KEPT);
      leaveCommitsToLeader();
    }
    votes = !runs || voters().contains(getServerId());
    return runs;
  }

  /**
   * An only voter elects itself on the thread that starts it. While other groups apply a long log
   * that may take longer than an election may, and JRaft throws if the candidate has stepped down
   * meanwhile. So until it has started, it stands again in a new term instead.
   */
  private boolean initAndElect(NodeOptions options) {
    RaftOptions raft = options.getRaftOptions();
    raft.setStepDownWhenVoteTimedout(false);
    try {
      return super.init(options);
    } finally {
      writeLock.lock();
      try {
        raft.setStepDownWhenVoteTimedout(true);
      } finally {
        writeLock.unlock();
      }
    }
  }

  /**
   * In a group with one voter JRaft starts with its whole log as committed, also on a learner, and
   * applies nothing before the leader tells of a higher index. That may never be. Nor may the log
   * just be applied: the voter may have lost its end.
   *
   * <p>The leader may have been heard already. Its next heartbeat then says the same again.
   */
  private void leaveCommitsToLeader() {
    writeLock.lock();
    try {
      if (getNodeState() == State.STATE_FOLLOWER && voters().size() == 1) {
        NodeFacts.forgetCommitted(this);
      }
    } finally {
      writeLock.unlock();
    }
  }

  @Override
  public void updateConfigurationAfterInstallingSnapshot() {
    super.updateConfigurationAfterInstallingSnapshot();
    WaitingReads.tell(this);
    membersChanged();
  }

  private void membersChanged() {
    noteVote();
    if (getRpcService() instanceof AbstractClientService service
        && service.getRpcClient() instanceof SharedClient client) {
      client.keepLinks();
    }
  }

  /**
   * One that was a learner when it started has no timer for elections, and JRaft starts none when
   * it becomes a voter under the same leader. It would never stand.
   */
  private void noteVote() {
    if (!votes && voters().contains(getServerId())) {
      votes = true;
      if (getNodeState() == State.STATE_FOLLOWER) {
        NodeFacts.startElections(this);
      }
    }
  }

  /** Has this member ignore the commit index of some requests, and so apply entries later. */
  public void deferCommitsWhere(Predicate<AppendEntriesRequest> defers) {
    defersCommit = defers;
  }

  /** Only where {@link #handleAppendEntriesRequest} reads no old entry, and so cannot wait. */
  @Override
  public boolean runIfExtendsLog(AppendEntriesRequest request, Runnable handling) {
    return contact.knowsCommitsOf(request.getTerm())
        && durable.get().index() <= request.getPrevLogIndex()
        && super.runIfExtendsLog(request, handling);
  }

  @Override
  public Message handleAppendEntriesRequest(AppendEntriesRequest sent, RpcRequestClosure done) {
    AppendEntriesRequest request = AppendRequests.after(durable.get(), sent);
    if (request.getTerm() < NodeFacts.of(this).term()) {
      return super.handleAppendEntriesRequest(request, done);
    }
    toldCommittedIndex = request.getCommittedIndex();
    // JRaft goes on in a term that it could not save. With an entry of it this member would promise
    // not to listen to older leaders, and forget that in a restart. A leader sends none before it
    // was answered in its term.
    if (request.getEntriesCount() > 0 && !isTermSaved.test(request.getTerm())) {
      return busy("the disk is full or hangs, and has not saved term " + request.getTerm());
    }
    if (AppendRequests.removesFromPairTooEarly(request, getServerId(), this::membership)) {
      return busy("the removal of this member is not committed yet");
    }
    // The leader sends them again and again. JRaft queues each time, and a full queue would hold up
    // the flush that makes room.
    if (request.getEntriesCount() > 0 && waitsForSpace.getAsBoolean()) {
      return busy("entries wait for the disk");
    }
    if (request.getEntriesCount() > 0
        && !backlog.take(
            request.getPrevLogIndex(),
            request.getEntriesCount(),
            request.getData().size(),
            request.getCommittedIndex())) {
      return busy("too many entries wait to be applied");
    }
    // Before it is answered, by whatever thread: the answer may be the promise of a lease. One
    // that is refused after all promised too much, which only delays an election.
    long arrived = contact.arrived();
    shortLease.promise();
    Message answer =
        super.handleAppendEntriesRequest(
            defersCommit.test(request) ? request.toBuilder().setCommittedIndex(0).build() : request,
            done);
    // Entries that JRaft takes are answered later.
    if (request.getEntriesCount() > 0 && answer != null) {
      backlog.giveBack(request.getPrevLogIndex());
    }
    PeerId leader = getLeaderId();
    // Any other sender was refused.
    if (leader != null && leader.toString().equals(request.getServerId())) {
      contact.heard(
          arrived,
          request.getTerm(),
          request.getCommittedIndex(),
          getLastAppliedLogIndex(),
          termOf);
    }
    if (request.getEntriesList().stream()
        .anyMatch(entry -> entry.getType() == EntryType.ENTRY_TYPE_CONFIGURATION)) {
      membersChanged();
    }
    return answer;
  }

  /**
   * Takes a {@linkplain SharedHeartbeats shared heartbeat} if it tells nothing new, and returns
   * whether it has. Under the lock, so that no vote comes between the check and the promise.
   */
  boolean acceptHeartbeat(String senderId, HeartbeatFormat.Heartbeat heartbeat) {
    PeerId leader = getLeaderId();
    long index = heartbeat.committedIndex();
    if (getNodeState() != State.STATE_FOLLOWER
        || leader == null
        || !leader.getIp().equals(senderId)
        || heartbeat.incarnation() != getServerId().getIdx()
        || heartbeat.term() != NodeFacts.of(this).term()
        || index != toldCommittedIndex
        || index != getLastAppliedLogIndex()) {
      return false;
    }
    contact.heard(contact.arrived(), heartbeat.term(), index, index, termOf);
    shortLease.promise();
    Liveness.leaderHeard(this);
    return true;
  }

  /** A member has accepted a shared heartbeat of this node. */
  void heartbeatAccepted(PeerId member, long term, long sentMillis) {
    if (lease != null) {
      lease.note(member.toString(), term, sentMillis);
    }
    barrierAccepted(member, term, sentMillis);
  }

  /** Under the lock, as this member confirms its leader in a barrier. */
  public void acceptBarrier() {
    shortLease.promise();
  }

  /** A member has confirmed this leader in a barrier. That promises only the short lease. */
  public void barrierAccepted(PeerId member, long term, long sentMillis) {
    shortLease.asLeader().note(member.toString(), term, sentMillis);
  }

  @Override
  public void shutdown(Closure done) {
    isEnding = true;
    backlog.leave();
    super.shutdown(done);
  }

  private static Message busy(String why) {
    return RpcFactoryHelper.responseFactory()
        .newResponse(AppendEntriesResponse.getDefaultInstance(), RaftError.EBUSY, "%s", why);
  }

  // --- Reads ---

  public Leadership leadership() {
    return leadership;
  }

  /** What is found under the node's read lock; {@code otherwise} if that is not free. */
  public <T> T unlessLocked(Supplier<T> look, T otherwise) {
    if (!readLock.tryLock()) {
      return otherwise;
    }
    try {
      return look.get();
    } finally {
      readLock.unlock();
    }
  }

  @Override
  public void handleReadIndexRequest(
      ReadIndexRequest request, RpcResponseClosure<ReadIndexResponse> done) {
    State state = getNodeState();
    if (state == State.STATE_CANDIDATE) {
      // It may lead in a moment, without another term to tell by.
      done.run(membersChange());
      return;
    }
    boolean leads = state == State.STATE_LEADER;
    NodeFacts before = NodeFacts.of(this);
    if (leads && !before.membership().isStable()) {
      done.run(membersChange());
      return;
    }
    // One that follows passes the question on: the leader knows whether it has a lease.
    ReadIndexRequest sent =
        leads && asksForLease(request) && !leadership.holdsLease(before)
            ? withoutLease(request)
            : request;
    answerOrPassOn(
        sent,
        new RpcResponseClosureAdapter<>() {
          @Override
          public void run(Status status) {
            if (!status.isOk()) {
              done.run(status);
              return;
            }
            // JRaft holds a monitor here that a reader waits for while it has the node's lock.
            ReadIndexResponse response = getResponse();
            var _ = Thread.ofVirtual().name("read-index").start(() -> judge(response));
          }

          private void judge(ReadIndexResponse response) {
            NodeFacts now = NodeFacts.of(MemberNode.this);
            boolean sameTerm = now.term() == before.term();
            // One that follows has its leader's word. To have led meanwhile takes another term.
            if (leads || !sameTerm) {
              if (!now.hasMembersOf(before) || (asksForLease(sent) && !sameTerm)) {
                done.run(membersChange());
                return;
              }
            }
            done.setResponse(response);
            done.run(Status.OK());
          }
        });
  }

  /**
   * JRaft would pass a question on in the asker's name, which the leader takes for a sign of a
   * stolen key. The lock keeps the state until JRaft has looked at it too.
   */
  private void answerOrPassOn(
      ReadIndexRequest request, RpcResponseClosure<ReadIndexResponse> done) {
    readLock.lock();
    try {
      super.handleReadIndexRequest(
          getNodeState() == State.STATE_LEADER
              ? request
              : request.toBuilder().setServerId(getServerId().toString()).build(),
          done);
    } finally {
      readLock.unlock();
    }
  }

  private static boolean asksForLease(ReadIndexRequest request) {
    return request.getReadOnlyOptions() == ReadOnlyType.READ_ONLY_LEASE_BASED;
  }

  private static ReadIndexRequest withoutLease(ReadIndexRequest request) {
    return request.toBuilder().setReadOnlyOptions(ReadOnlyType.READ_ONLY_SAFE).build();
  }

  private static Status membersChange() {
    return new Status(RaftError.EBUSY, "leader or members of the group are being changed");
  }

  // --- Votes ---

  @Override
  public Status transferLeadershipTo(PeerId peer) {
    Status asked;
    synchronized (askingToHandOver) {
      long earlier = handedOverTerm;
      // The leases end first, because the other member may stand before the call returns.
      handedOverTerm = NodeFacts.of(this).term();
      asked = super.transferLeadershipTo(peer);
      if (!asked.isOk()) {
        handedOverTerm = earlier;
      }
    }
    Failpoint.HAND_OVER_ASKED.pass();
    return asked;
  }

  /**
   * Stands for election at once, as a leader might have asked it to.
   *
   * @param term the one before; in another one somebody else has stood meanwhile, and it does not
   */
  void stand(long term) {
    handleTimeoutNowRequest(timeoutNow(getServerId(), term), new RpcRequestClosure(NOBODY));
  }

  /**
   * Has another member stand for election at once, as a leader would.
   *
   * @param term as in {@link #stand}
   * @param silent runs if that member does not answer
   */
  void haveStand(PeerId member, long term, Runnable silent) {
    var _ =
        getRpcService()
            .timeoutNow(
                member.getEndpoint(),
                timeoutNow(member, term),
                STAND_ANSWER_MILLIS,
                new RpcResponseClosureAdapter<TimeoutNowResponse>() {
                  @Override
                  public void run(Status status) {
                    if (!status.isOk()) {
                      silent.run();
                    }
                  }
                });
  }

  private TimeoutNowRequest timeoutNow(PeerId member, long term) {
    return TimeoutNowRequest.newBuilder()
        .setGroupId(getGroupId())
        .setServerId(getServerId().toString())
        .setPeerId(member.toString())
        .setTerm(term)
        .build();
  }

  @Override
  @SuppressWarnings("NullAway") // Null is how JRaft says that it has answered.
  public Message handleTimeoutNowRequest(TimeoutNowRequest request, RpcRequestClosure done) {
    if (isEnding) {
      // A leader that ends asks for that, as when all delete the group. JRaft would stand all the
      // same.
      return RpcFactoryHelper.responseFactory()
          .newResponse(
              TimeoutNowResponse.getDefaultInstance(), RaftError.ENODESHUTDOWN, "this member ends");
    }
    takeOverTerm = request.getTerm() + 1;
    try {
      return super.handleTimeoutNowRequest(request, done);
    } catch (IllegalStateException e) {
      if (!isEnding) {
        throw e;
      }
      // The end has begun meanwhile, and closed JRaft's client. The leader has its answer already.
      return null;
    }
  }

  @Override
  public Message handlePreVoteRequest(RequestVoteRequest request) {
    if (refusesAtOnce(request)) {
      return refused();
    }
    Message answer = super.handlePreVoteRequest(request);
    // JRaft dates a leader's lease by its slowest follower, so one that is cut off could depose it.
    // A leader without a majority steps down by itself.
    State state = getNodeState();
    if ((state == State.STATE_LEADER || state == State.STATE_TRANSFERRING) && isGranted(answer)) {
      return refused();
    }
    return yieldingTo(
        isOfNewerMembers(request)
            ? RequestVoteResponse.newBuilder()
                .setTerm(NodeFacts.of(this).term())
                .setGranted(true)
                .build()
            : answer);
  }

  /**
   * JRaft promises no vote to a candidate that it does not know as a member. But it may be this one
   * that is behind a change of members, and without its vote there may be no majority. The vote
   * itself depends on the log alone.
   */
  private boolean isOfNewerMembers(RequestVoteRequest request) {
    PeerId candidate = new PeerId();
    if (!candidate.parse(request.getServerId())
        || voters().contains(candidate)
        || getLeaderId() != null
        || request.getTerm() < NodeFacts.of(this).term()) {
      return false;
    }
    try {
      long last = getLastLogIndex();
      long term = termOf.applyAsLong(last);
      return term > 0
          && (request.getLastLogTerm() > term
              || (request.getLastLogTerm() == term && request.getLastLogIndex() >= last));
    } catch (IllegalStateException notActive) {
      return false;
    }
  }

  /**
   * Asked twice: a leader's message may have been answered while this waited for JRaft's lock. A
   * vote that is given and not told is given to nobody.
   */
  @Override
  public Message handleRequestVoteRequest(RequestVoteRequest request) {
    if (refusesAtOnce(request)) {
      return refused();
    }
    Message answer = yieldingTo(super.handleRequestVoteRequest(request));
    return isPromised(request) ? refused() : answer;
  }

  private static boolean isGranted(Message answer) {
    return answer instanceof RequestVoteResponse vote && vote.getGranted();
  }

  private Message yieldingTo(Message answer) {
    if (isGranted(answer)) {
      yieldsUntilMillis = clock.millis() + YIELD_MILLIS;
    }
    return answer;
  }

  /**
   * A vote cannot be saved while the disk hangs. Before it found that out, JRaft would wait for the
   * end of its log to be written, and spin if its queue for the disk is full.
   */
  private boolean refusesAtOnce(RequestVoteRequest request) {
    return isLogHung.getAsBoolean() || isPromised(request);
  }

  private boolean isPromised(RequestVoteRequest request) {
    return shortLease.forbids(request)
        || (lease != null
            && !request.getUnknownFields().hasField(HANDED_OVER_FIELD)
            && (clock.millis() < votesFromMillis || contact.isRecent()));
  }

  private RequestVoteResponse refused() {
    return RequestVoteResponse.newBuilder()
        .setTerm(NodeFacts.of(this).term())
        .setGranted(false)
        .build();
  }

  @Override
  public RequestVoteRequest vote(RequestVoteRequest made) throws RemotingException {
    RequestVoteRequest request = PairVotes.marked(made, membership());
    if (request.getPreVote() && clock.millis() < yieldsUntilMillis) {
      throw new RemotingException("this member has just given its vote to another one");
    }
    if (!request.getPreVote() && request.getTerm() == takeOverTerm) {
      return lease == null ? request : request.toBuilder().mergeUnknownFields(HANDED_OVER).build();
    }
    RequestVoteRequest bound = ShortLease.marked(request);
    if (shortLease.forbids(bound)
        || (lease != null && !request.getPreVote() && contact.isRecent())) {
      throw new RemotingException("this member has a leader and is no longer a candidate");
    }
    return bound;
  }

  @Override
  public InvokeCallback append(AppendEntriesRequest request, InvokeCallback callback) {
    return shortLease
        .asLeader()
        .noting(request, lease == null ? callback : lease.noting(request, callback));
  }

  @Override
  public Collection<PeerId> members() {
    ConfigurationEntry membership = membership();
    List<PeerId> members = new ArrayList<>(membership.listPeers());
    members.addAll(membership.listLearners());
    return members;
  }

  @Override
  public Collection<PeerId> linkedMembers() {
    Set<PeerId> voters = membership().listPeers();
    Set<PeerId> linked = new HashSet<>(voters.contains(getServerId()) ? members() : voters);
    linked.remove(getServerId());
    return linked;
  }

  /** The group's newest configuration, committed or not. */
  public ConfigurationEntry membership() {
    return NodeFacts.of(this).membership();
  }

  /** Who votes in the group, as its newest configuration says. */
  public List<PeerId> voters() {
    return membership().getConf().getPeers();
  }
}
