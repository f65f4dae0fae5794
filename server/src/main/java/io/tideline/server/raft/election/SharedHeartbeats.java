package io.tideline.server.raft.election;

import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.alipay.sofa.jraft.util.Endpoint;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.raft.election.GroupHeartbeats.Outgoing;
import io.tideline.server.raft.election.HeartbeatFormat.Heartbeat;
import io.tideline.server.raft.transport.ChannelSecurity;
import io.tideline.server.raft.transport.Pings;
import io.tideline.server.raft.transport.SharedClient;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends the heartbeats of all idle groups as one message to each node. JRaft sends a message for
 * each group and member, and passes each through seven threads.
 *
 * <p>Invariants:
 *
 * <ol>
 *   <li>A shared heartbeat tells nothing new. A member accepts it only if it already follows the
 *       sender in that term, and has applied that commit index.
 *   <li>Each group answers for itself, under its lock. So accepting promises as much as answering
 *       JRaft's heartbeat does, and renews a lease from the time of sending.
 *   <li>Only an accepted one postpones JRaft's heartbeat, to half an interval after the next round.
 *       So JRaft deals with every refusal, lost message and older node.
 *   <li>No read index rests on one.
 *   <li>A learner's acceptance may {@linkplain #stretchForLearners stand for further rounds}, until
 *       the group changes. So its silence counts from the first one that it misses. A voter's never
 *       does.
 * </ol>
 *
 * <p>Threading: {@link #sendRound} by one thread; all else by any.
 */
public final class SharedHeartbeats {

  /** JRaft's own heartbeats have taken over by then. */
  private static final int TIMEOUT_INTERVALS = 2;

  private final String nodeId;
  private final long intervalMillis;
  private final MonotonicClock clock;
  private final Map<String, GroupHeartbeats> groups = new ConcurrentHashMap<>();
  private final Map<String, IntSupplier> learnerRounds = new ConcurrentHashMap<>();

  /**
   * @param intervalMillis between JRaft's heartbeats, and between rounds
   * @param clock that of the groups' leases
   */
  public SharedHeartbeats(String nodeId, long intervalMillis, MonotonicClock clock) {
    this.nodeId = nodeId;
    this.intervalMillis = intervalMillis;
    this.clock = clock;
  }

  public long intervalMillis() {
    return intervalMillis;
  }

  /** Has a node that has started take part until it ends. */
  public void add(MemberNode node, SharedClient ofNode) {
    groups.put(node.getGroupId(), new GroupHeartbeats(node, ofNode));
  }

  /** Sends a group's learners only one heartbeat in so many rounds, while they are current. */
  public void stretchForLearners(String groupId, IntSupplier rounds) {
    learnerRounds.put(groupId, rounds);
  }

  /** Sends the heartbeats that are due. Does not wait for answers. */
  public void sendRound(SharedClient client) {
    Map<Endpoint, List<Outgoing>> byNode = new HashMap<>();
    groups.forEach(
        (groupId, group) -> {
          if (group.hasEnded()) {
            groups.remove(groupId, group);
          }
          int rounds = learnerRounds.getOrDefault(groupId, () -> 1).getAsInt();
          for (Outgoing one : group.due(rounds, pauseMillis())) {
            byNode.computeIfAbsent(one.member().getEndpoint(), _ -> new ArrayList<>()).add(one);
          }
        });
    byNode.forEach((node, batch) -> send(client, node, batch));
  }

  private void send(SharedClient client, Endpoint node, List<Outgoing> batch) {
    PingRequest request =
        HeartbeatFormat.request(nodeId, batch.stream().map(Outgoing::heartbeat).toList());
    Answer answer = new Answer(batch, clock.millis(), pauseMillis());
    try {
      client.invokeAsync(node, request, null, answer, TIMEOUT_INTERVALS * intervalMillis);
    } catch (RemotingException e) {
      answer.complete(null, e);
    }
  }

  private long pauseMillis() {
    return intervalMillis * 3 / 2;
  }

  private record Answer(List<Outgoing> batch, long sentMillis, long pauseMillis)
      implements InvokeCallback {

    @Override
    public void complete(@Nullable Object result, @Nullable Throwable error) {
      BitSet accepted =
          result instanceof ErrorResponse answer ? HeartbeatFormat.accepted(answer) : new BitSet();
      for (int i = 0; i < batch.size(); i++) {
        if (accepted.get(i)) {
          batch.get(i).accepted(sentMillis, pauseMillis);
        } else {
          batch.get(i).next().resume();
        }
      }
    }

    /** The network's thread, since nothing here waits. */
    @Override
    public Executor executor() {
      return Runnable::run;
    }
  }

  /** Answers the pings that carry heartbeats, and passes on the others, which name no sender. */
  public RpcProcessor<PingRequest> processor(
      ChannelSecurity security, RpcProcessor<PingRequest> others) {
    return Pings.processor(HeartbeatFormat.CONTENT_FIELD, this::receive, security, others);
  }

  private byte[] receive(String senderId, byte[] content) throws FormatException {
    BitSet accepted = new BitSet();
    List<Heartbeat> heartbeats = HeartbeatFormat.heartbeats(content);
    for (int i = 0; i < heartbeats.size(); i++) {
      GroupHeartbeats group = groups.get(heartbeats.get(i).groupId());
      accepted.set(i, group != null && group.accept(senderId, heartbeats.get(i)));
    }
    return accepted.toByteArray();
  }
}
