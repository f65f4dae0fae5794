package io.tideline.server.raft.barrier;

import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.alipay.sofa.jraft.util.Endpoint;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.raft.barrier.BarrierFormat.Question;
import io.tideline.server.raft.election.MemberNode;
import io.tideline.server.raft.jraft.JRaftProcess;
import io.tideline.server.raft.transport.ChannelSecurity;
import io.tideline.server.raft.transport.SharedClient;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Confirms the reads of all groups with one message for each pair of nodes.
 *
 * <p>A leader notes its commit index, and asks another voter whether it is still in its term. It
 * asks the third within 20 ms. A follower asks its leader for the commit index. Either way, two of
 * at most three voters were in that term after the read arrived. So no later leader had committed
 * anything by then. No clock is involved.
 *
 * <p>The same messages tell followers of commits, which JRaft does only with the next entry or
 * heartbeat. That lets their tails keep up in a quiet group. Each answer says whether the follower
 * has any. If none has, that group's notices go out five times a second, with those of all such
 * groups. Its followers apply entries only then, which is cheaper than one by one.
 *
 * <p>Each answer to a leader renews its {@link io.tideline.server.raft.election.ShortLease}. While
 * reads use such leases, those quiet notices also go out for the groups whose lease would end.
 *
 * <p>Threading: safe for many threads.
 */
public final class ReadBarriers {

  /** How long a question to a second voter waits at most. The first mostly answers before. */
  private static final long SECOND_VOTER_MILLIS = 20;

  /** How long the first commit notice waits for a message. */
  private static final long FIRST_FLUSH_MILLIS = 2;

  /** The pause before further ones. */
  private static final long FLUSH_MILLIS = 8;

  /** How long a commit notice waits that no follower awaits. */
  private static final long QUIET_FLUSH_MILLIS = 200;

  /** A short lease is renewed unless it outlasts the next quiet notice and its round trip. */
  private static final long RENEW_AHEAD_MILLIS = QUIET_FLUSH_MILLIS + 50;

  /** Then JRaft's read index takes over, which has a timeout of its own. */
  private static final long TIMEOUT_MILLIS = 1_000;

  private final String nodeId;
  private final SharedClient client;
  private final Scheduler scheduler;
  private final MonotonicClock clock;
  private final Map<String, GroupBarrier> groups = new ConcurrentHashMap<>();
  private final Map<Endpoint, PeerBarrier> peers = new ConcurrentHashMap<>();

  /** The groups with a commit that is not yet announced. */
  private final Set<GroupBarrier> committed = ConcurrentHashMap.newKeySet();

  /** The same, where no follower awaits that. */
  private final Set<GroupBarrier> committedQuietly = ConcurrentHashMap.newKeySet();

  private final AtomicBoolean isFlushing = new AtomicBoolean();
  private final AtomicBoolean isFlushWanted = new AtomicBoolean();
  private final DelayedTask quietFlush;
  private final DelayedTask secondVoters;

  /** The node that has last been the first to confirm a leader here. It is asked first. */
  volatile String quickest = "";

  private final LongAdder messages = new LongAdder();
  private final LongAdder fallbacks = new LongAdder();

  /**
   * @param clock that of the groups' leases
   */
  public ReadBarriers(
      String nodeId, SharedClient client, Scheduler scheduler, MonotonicClock clock) {
    this.clock = clock;
    this.nodeId = nodeId;
    this.client = client;
    this.scheduler = scheduler;
    this.quietFlush = new DelayedTask(QUIET_FLUSH_MILLIS, scheduler, this::flushQuietly);
    this.secondVoters =
        new DelayedTask(
            SECOND_VOTER_MILLIS, scheduler, () -> peers.values().forEach(PeerBarrier::flush));
  }

  /**
   * Has a node that has started take part, until the result is closed.
   *
   * @param ledTerm the last term in which it has committed an entry as the leader
   * @param withholdsVotes whether it may have forgotten a term
   * @param awaitsCommits as {@link io.tideline.server.replica.ReplicatedState#awaitsCommits}
   */
  public GroupBarrier add(
      MemberNode node,
      LongSupplier ledTerm,
      BooleanSupplier withholdsVotes,
      Predicate<Boolean> awaitsCommits) {
    GroupBarrier group = new GroupBarrier(this, node, ledTerm, withholdsVotes, awaitsCommits);
    groups.put(node.getGroupId(), group);
    return group;
  }

  /** Answers the pings that carry questions, and passes on the others. */
  public RpcProcessor<PingRequest> processor(
      ChannelSecurity security, RpcProcessor<PingRequest> others) {
    return BarrierFormat.processor(this::answer, security, others);
  }

  /** Whether a ping carries questions. Answering those never blocks. */
  public static boolean isQuestion(PingRequest ping) {
    return BarrierFormat.isQuestion(ping);
  }

  /** By one thread, once in a heartbeat interval. */
  public void tick() {
    groups.values().forEach(GroupBarrier::tick);
    peers.values().forEach(PeerBarrier::tick);
  }

  /** How many messages this node has sent. */
  public long messages() {
    return messages.sum();
  }

  /** How many reads it has left to JRaft. */
  public long fallbacks() {
    return fallbacks.sum();
  }

  void countFallback() {
    fallbacks.increment();
  }

  void remove(String groupId, GroupBarrier group) {
    groups.remove(groupId, group);
    committedQuietly.remove(group);
  }

  PeerBarrier peer(PeerId member) {
    return peers.computeIfAbsent(
        member.getEndpoint(),
        node ->
            new PeerBarrier(
                (questions, answer) -> send(node, questions, answer),
                JRaftProcess.executor(),
                (groupId, awaits) -> {
                  GroupBarrier group = groups.get(groupId);
                  if (group != null) {
                    group.noteFollower(node, awaits);
                  }
                }));
  }

  /** The same as {@link #committed}, if no follower awaits that. */
  void committedQuietly(GroupBarrier group) {
    committedQuietly.add(group);
    quietFlush.request();
  }

  /** A read has used a short lease. */
  void renewLeasesSoon() {
    quietFlush.request();
  }

  /** Sends the questions to second voters, unless the first has answered by then. */
  void askOthersSoon() {
    secondVoters.request();
  }

  /** A leader has committed entries. */
  void committed(GroupBarrier group) {
    committed.add(group);
    flushSoon();
  }

  private void flushSoon() {
    isFlushWanted.set(true);
    if (isFlushing.compareAndSet(false, true)) {
      JRaftProcess.executor().execute(this::flushWhileWanted);
    }
  }

  private void flushWhileWanted() {
    try {
      scheduler.sleep(FIRST_FLUSH_MILLIS);
      while (isFlushWanted.getAndSet(false)) {
        flush();
        scheduler.sleep(FLUSH_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      isFlushing.set(false);
    }
    if (isFlushWanted.get()) {
      flushSoon();
    }
  }

  private void flushQuietly() {
    for (GroupBarrier group : groups.values()) {
      boolean isRenewed = group.takesRenewal(RENEW_AHEAD_MILLIS);
      if (committedQuietly.remove(group) || isRenewed) {
        committed.add(group);
      }
    }
    flush();
  }

  private void flush() {
    for (GroupBarrier group : List.copyOf(committed)) {
      committed.remove(group);
      if (!group.announce()) {
        committed(group);
      }
    }
    peers.values().forEach(PeerBarrier::flush);
  }

  private byte[] answer(String senderId, byte[] content) throws FormatException {
    List<Question> questions = BarrierFormat.questions(content);
    long[] indexes = new long[questions.size()];
    boolean asksWhoAwaits = questions.contains(BarrierFormat.WHO_AWAITS);
    long awaited = 0;
    for (int i = 0; i < indexes.length; i++) {
      GroupBarrier group = groups.get(questions.get(i).groupId());
      indexes[i] = group == null ? BarrierFormat.NONE : group.answer(senderId, questions.get(i));
      if (questions.get(i).equals(BarrierFormat.WHO_AWAITS)) {
        indexes[i] = awaited;
      } else if (asksWhoAwaits && (group == null || group.awaitsCommits())) {
        awaited |= 1L << i;
      }
    }
    return BarrierFormat.answer(indexes);
  }

  private void send(Endpoint node, List<Question> questions, Consumer<long[]> answer) {
    messages.increment();
    long sentMillis = clock.millis();
    Answer callback =
        new Answer(
            indexes -> {
              if (indexes.length == questions.size()) {
                renewLeases(node, questions, indexes, sentMillis);
              }
              answer.accept(indexes);
            });
    try {
      client.invokeAsync(
          node, BarrierFormat.request(nodeId, questions), null, callback, TIMEOUT_MILLIS);
    } catch (RemotingException e) {
      callback.complete(null, e);
    }
  }

  private void renewLeases(Endpoint node, List<Question> asked, long[] indexes, long sentMillis) {
    for (int i = 0; i < indexes.length; i++) {
      Question question = asked.get(i);
      GroupBarrier group = groups.get(question.groupId());
      if (group != null
          && question.committedIndex() != BarrierFormat.NONE
          && indexes[i] != BarrierFormat.NONE) {
        group.confirmed(node, question, sentMillis);
      }
    }
  }

  private record Answer(Consumer<long[]> indexes) implements InvokeCallback {
    @Override
    public void complete(@Nullable Object result, @Nullable Throwable error) {
      indexes.accept(
          result instanceof ErrorResponse answer ? BarrierFormat.indexes(answer) : new long[0]);
    }

    /** That of the network, for nothing here blocks. */
    @Override
    public Executor executor() {
      return Runnable::run;
    }
  }
}
