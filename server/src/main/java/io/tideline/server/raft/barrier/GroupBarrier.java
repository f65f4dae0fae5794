package io.tideline.server.raft.barrier;

import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.util.Endpoint;
import io.tideline.lsm.LogPosition;
import io.tideline.server.failpoint.SeededBug;
import io.tideline.server.raft.barrier.BarrierFormat.Question;
import io.tideline.server.raft.election.MemberNode;
import io.tideline.server.raft.jraft.JRaftProcess;
import io.tideline.server.raft.jraft.NodeFacts;
import io.tideline.server.raft.jraft.Progress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One JRaft node's part in {@link ReadBarriers}. Reads and answers never wait for the node's lock,
 * which may be held for as long as a disk hangs.
 *
 * <p>Threading: safe for many threads. No lock is held while calling back.
 */
public final class GroupBarrier {

  /** A follower lets so many committed entries wait for a notice. They stay on its heap. */
  private static final int DEFERRED_ENTRIES_MAX = 64;

  /** A larger request is a batch already. */
  private static final int DEFERRED_BYTES_MAX = 8 << 10;

  /** Two voters are a majority of at most so many. */
  private static final int VOTERS_MAX = 3;

  /** A short lease is renewed so often after a read, so that rare reads of a group find it too. */
  private static final int RENEWALS = 10;

  /** This member's view under the node's lock, while the membership is committed and stable. */
  private record View(long term, PeerId leader, Configuration members, long committedIndex) {}

  private final ReadBarriers barriers;
  private final MemberNode node;
  private final PeerId self;
  private final Progress progress;
  private final LongSupplier ledTerm;
  private final BooleanSupplier withholdsVotes;
  private final Predicate<Boolean> awaitsCommits;

  /** By node, what its follower has last said. */
  private final Map<Endpoint, Boolean> followersAwait = new ConcurrentHashMap<>();

  private final CommitNotices notices = new CommitNotices();

  /** Those that have not ended; mostly none or one. */
  private final Set<Read> reads = ConcurrentHashMap.newKeySet();

  private volatile boolean isClosed;

  /** Such a read waits for commits, and asks for no notice. */
  private volatile boolean wasReadByLease;

  /** A race only changes when a lease is renewed. */
  private final AtomicInteger renewalsLeft = new AtomicInteger();

  /** Only for {@link SeededBug#BARRIER_REUSED}. */
  private volatile boolean isReusable;

  /** False if the group had no other member when it last announced a commit. */
  private volatile boolean isShared = true;

  GroupBarrier(
      ReadBarriers barriers,
      MemberNode node,
      LongSupplier ledTerm,
      BooleanSupplier withholdsVotes,
      Predicate<Boolean> awaitsCommits) {
    this.awaitsCommits = awaitsCommits;
    this.barriers = barriers;
    this.node = node;
    this.self = node.getServerId();
    this.progress = new Progress(node);
    this.ledTerm = ledTerm;
    this.withholdsVotes = withholdsVotes;
    progress.onApplied(this::applied);
    node.deferCommitsWhere(this::awaitsNotice);
  }

  /**
   * Runs exactly one of two tasks, on any thread.
   *
   * @param confirmed once all that was acknowledged before this call is applied here; it must not
   *     block
   * @param fallback if that cannot be found out this way
   */
  public void await(Runnable confirmed, Runnable fallback) {
    if (isReusable) {
      isReusable = false;
      JRaftProcess.executor().execute(confirmed);
      return;
    }
    View view = view();
    List<PeerId> asked = new ArrayList<>(VOTERS_MAX);
    if (view != null && view.members.size() <= VOTERS_MAX && view.members.contains(self)) {
      asked.addAll(leads(view) ? view.members.getPeers() : List.of(view.leader));
      asked.remove(self);
      // The same order in all groups, so that they share a message.
      asked.sort(Comparator.comparing(PeerId::getIp));
    }
    Read read = new Read(asked.size(), confirmed, fallback);
    reads.add(read);
    if (view == null || asked.isEmpty() || isClosed) {
      read.giveUp();
      return;
    }
    PeerId first =
        asked.getLast().getIp().equals(barriers.quickest) ? asked.getLast() : asked.getFirst();
    asked.remove(first);
    for (PeerId other : asked) {
      barriers.peer(other).askLater(question(view, other), read.of(other, List.of()));
      barriers.askOthersSoon();
    }
    barriers.peer(first).ask(question(view, first), read.of(first, asked));
  }

  /**
   * A read has looked for the short lease. One that has not found it takes a barrier, which renews
   * it. So only further reads set off renewals, and a lone one costs no more than that barrier.
   */
  public void shortLeaseWanted(boolean wasHeld) {
    if (renewalsLeft.get() != RENEWALS) {
      renewalsLeft.set(RENEWALS);
    }
    if (wasHeld && isShared) {
      barriers.renewLeasesSoon();
    }
  }

  /** A read asks JRaft for a read index by lease. */
  public void readsByLease() {
    wasReadByLease = true;
  }

  /**
   * Whether a follower leaves the commit index of a request to its leader's next notice. One is
   * sure to come, because the request's own entries are not committed yet.
   */
  private boolean awaitsNotice(AppendEntriesRequest request) {
    long committed = progress.committedIndex();
    ConfigurationEntry membership = node.membership();
    return request.getEntriesCount() > 0
        && request.getCommittedIndex() <= request.getPrevLogIndex()
        && request.getPrevLogIndex() - committed < DEFERRED_ENTRIES_MAX
        && request.getData().size() <= DEFERRED_BYTES_MAX
        && notices.wasToldIn(request.getTerm())
        && membership.isStable()
        && membership.getId().getIndex() <= committed
        && membership.getConf().size() <= VOTERS_MAX
        && membership.getConf().contains(self)
        && !wasReadByLease
        && !awaitsCommits();
  }

  /** Whether reads want the short lease, and it would be over after so long. Once a round. */
  boolean takesRenewal(long millis) {
    return renewalsLeft.get() > 0
        && renewalsLeft.decrementAndGet() >= 0
        && node.unlessLocked(() -> node.leadership().needsShortLeaseRenewed(millis), false);
  }

  /** A member has confirmed a question of this leader. */
  void confirmed(Endpoint member, Question question, long sentMillis) {
    node.barrierAccepted(
        new PeerId(member, Math.toIntExact(question.receiverIncarnation())),
        question.term(),
        sentMillis);
  }

  /** The log has got entries up to here, durably. */
  public void stored(LogPosition last) {
    progress.commit(notices.stored(last.term(), last.index()));
  }

  /** The node ends. */
  public void close() {
    isClosed = true;
    barriers.remove(node.getGroupId(), this);
    reads.forEach(Read::giveUp);
  }

  /** Leaves the reads to JRaft that have waited since the last tick. */
  void tick() {
    isShared = true;

    for (Read read : reads) {
      if (read.isOld) {
        read.giveUp();
      }
      read.isOld = true;
    }
  }

  /** Queues the commit index for all other members. False if the lock was not free. */
  boolean announce() {
    return node.unlessLocked(
        () -> {
          View view = viewUnderLock();
          if (view != null && leads(view)) {
            followersAwait
                .keySet()
                .retainAll(node.members().stream().map(PeerId::getEndpoint).toList());
            isShared = view.members.size() + view.members.getLearners().size() > 1;
            for (PeerId member : node.members()) {
              if (!member.equals(self)) {
                barriers.peer(member).tell(question(view, member));
              }
            }
          }
          return true;
        },
        false);
  }

  boolean awaitsCommits() {
    return awaitsCommits.test(false);
  }

  void noteFollower(Endpoint follower, boolean awaits) {
    followersAwait.put(follower, awaits);
  }

  /** The index that the sender's read must await, or {@link BarrierFormat#NONE}. */
  long answer(String senderId, Question question) {
    if (question.receiverIncarnation() != self.getIdx() || withholdsVotes.getAsBoolean()) {
      return BarrierFormat.NONE;
    }
    if (question.committedIndex() != BarrierFormat.NONE) {
      progress.commit(notices.told(question.term(), question.committedIndex()));
      return node.unlessLocked(() -> confirmLeader(senderId, question), BarrierFormat.NONE);
    }
    View view = view();
    if (view == null || view.term != question.term()) {
      return BarrierFormat.NONE;
    }
    if (leads(view) && view.members.size() <= VOTERS_MAX) {
      for (PeerId voter : view.members) {
        if (isSender(voter, senderId, question)) {
          noteFollower(voter.getEndpoint(), true); // A tail begins with such a read.
          return view.committedIndex;
        }
      }
    }
    return BarrierFormat.NONE;
  }

  /** Under the lock, so that no vote comes between the check and the promise. */
  private long confirmLeader(String senderId, Question question) {
    View view = viewUnderLock();
    if (view == null
        || view.term != question.term()
        || !isSender(view.leader, senderId, question)) {
      return BarrierFormat.NONE;
    }
    node.acceptBarrier();
    return question.committedIndex();
  }

  private static boolean isSender(PeerId member, String senderId, Question question) {
    return member.getIp().equals(senderId) && member.getIdx() == question.senderIncarnation();
  }

  private Question question(View view, PeerId member) {
    return new Question(
        node.getGroupId(),
        self.getIdx(),
        member.getIdx(),
        view.term,
        leads(view) ? view.committedIndex : BarrierFormat.NONE);
  }

  private boolean leads(View view) {
    return view.leader.equals(self);
  }

  private @Nullable View view() {
    return withholdsVotes.getAsBoolean()
        ? null
        : node.unlessLocked(() -> Optional.ofNullable(viewUnderLock()), Optional.<View>empty())
            .orElse(null);
  }

  private @Nullable View viewUnderLock() {
    // Before the commit index, which is complete only after an entry of the leader's own term.
    long led = ledTerm.getAsLong();
    long committed = progress.committedIndex();
    NodeFacts facts = NodeFacts.of(node);
    ConfigurationEntry membership = facts.membership();
    State state = node.getNodeState();
    PeerId leader = node.getLeaderId();
    if (leader == null || !membership.isStable() || membership.getId().getIndex() > committed) {
      return null;
    }
    boolean isSettled =
        leader.equals(self)
            ? (state == State.STATE_LEADER || state == State.STATE_TRANSFERRING)
                && led == facts.term()
                && membership.getConf().contains(self)
            : state == State.STATE_FOLLOWER;
    return isSettled ? new View(facts.term(), leader, membership.getConf(), committed) : null;
  }

  private void applied(long index) {
    if (isShared && node.getNodeState() == State.STATE_LEADER) {
      if (followersAwait.isEmpty()
          || followersAwait.containsValue(true)
          || awaitsCommits.test(true)) {
        barriers.committed(this);
      } else {
        barriers.committedQuietly(this);
      }
    }
    if (!reads.isEmpty()) {
      for (Read read : List.copyOf(reads)) {
        if (read.index <= index && reads.remove(read)) {
          read.confirmed.run();
        }
      }
    }
  }

  /** One call of {@link #await}. Whoever removes it from {@link #reads} ends it. */
  final class Read {

    private static final long UNCONFIRMED = Long.MAX_VALUE;

    private final AtomicInteger unrefused;
    private final Runnable confirmed;
    private final Runnable fallback;

    /** What has to be applied. */
    private volatile long index = UNCONFIRMED;

    /** Confined to the ticking thread. */
    private boolean isOld;

    Read(int asked, Runnable confirmed, Runnable fallback) {
      this.unrefused = new AtomicInteger(asked);
      this.confirmed = confirmed;
      this.fallback = fallback;
    }

    /**
     * @param others asked at once if the member confirms nothing
     */
    PeerBarrier.Asker of(PeerId member, List<PeerId> others) {
      return new PeerBarrier.Asker() {
        @Override
        public boolean needsAnswer() {
          return index == UNCONFIRMED && reads.contains(Read.this);
        }

        @Override
        public void answered(Question question, long committedIndex) {
          if (index == UNCONFIRMED
              && committedIndex != BarrierFormat.NONE
              && question.committedIndex() != BarrierFormat.NONE) {
            barriers.quickest = member.getIp();
          }
          take(question, committedIndex);
          if (needsAnswer()) {
            others.forEach(other -> barriers.peer(other).flush());
          }
        }
      };
    }

    private void take(Question question, long committedIndex) {
      if (committedIndex == BarrierFormat.NONE) {
        if (unrefused.decrementAndGet() == 0) {
          giveUp();
        }
        return;
      }
      boolean follows = question.committedIndex() == BarrierFormat.NONE;
      if (follows) {
        progress.commit(notices.told(question.term(), committedIndex));
      }

      if (SeededBug.BARRIER_REUSED.isPlanted()) {
        isReusable = true;
      }
      index = committedIndex;
      if (progress.appliedIndex() >= committedIndex) {
        if (reads.remove(this)) {
          confirmed.run();
        }
      } else if (follows && !notices.followsTerm(question.term())) {
        giveUp();
      }
    }

    private void giveUp() {
      if (reads.remove(this)) {
        barriers.countFallback();
        JRaftProcess.executor().execute(fallback);
      }
    }
  }
}
