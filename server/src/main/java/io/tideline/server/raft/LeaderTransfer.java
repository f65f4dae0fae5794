package io.tideline.server.raft;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.PeerId;
import io.tideline.server.raft.election.MemberNode;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands the leadership of a group to another voter.
 *
 * <p>Threading: safe for many threads.
 */
final class LeaderTransfer {

  /** How often a hand-over is looked at; it takes some milliseconds. */
  private static final long HANDOVER_POLL_MILLIS = 5;

  private static final Logger LOG = LoggerFactory.getLogger(LeaderTransfer.class);

  private final String name;
  private final PeerId self;
  private final Supplier<Incarnation> running;
  private final BooleanSupplier isLogHung;
  private final ToIntFunction<PeerId> preference;

  /**
   * @param name of the group, for messages
   * @param running the group's JRaft node at present
   * @param isLogHung whether the log has waited so long that its disk is taken to hang
   * @param preference the higher, the sooner a member takes over
   */
  LeaderTransfer(
      String name,
      PeerId self,
      Supplier<Incarnation> running,
      BooleanSupplier isLogHung,
      ToIntFunction<PeerId> preference) {
    this.preference = preference;
    this.name = name;
    this.self = self;
    this.running = running;
    this.isLogHung = isLogHung;
  }

  /** As {@link io.tideline.server.replica.RaftGroup#transferLeader}. */
  CompletableFuture<Void> transferLeader(Optional<String> member) {
    MemberNode node = running.get().node();
    Optional<PeerId> target =
        member.isEmpty()
            ? Optional.of(successor())
            : node.voters().stream().filter(p -> p.getIp().equals(member.get())).findFirst();
    if (target.isEmpty()) {
      return CompletableFuture.failedFuture(
          new IOException(member.get() + " has no vote in " + name));
    }
    if (isLogHung.getAsBoolean() && needsOwnVote(node)) {
      return CompletableFuture.failedFuture(
          new IOException(
              name
                  + " keeps its leader: the disk of its log hangs, and too few voters answer"
                  + " to elect another without its vote; mend the disk, or start any node that is"
                  + " down"));
    }
    Status asked = node.transferLeadershipTo(target.get());
    if (!asked.isOk()) {
      return CompletableFuture.failedFuture(
          new IOException("the leadership cannot be handed over: " + asked));
    }
    CompletableFuture<Void> result = new CompletableFuture<>();
    awaitHandover(node, result);
    return result;
  }

  /** Asks any other voter to take over, and does not wait for it. */
  void handOver() {
    Status asked = running.get().node().transferLeadershipTo(successor());
    if (!asked.isOk()) {
      LOG.warn("{} cannot hand over: {}", name, asked);
    }
  }

  /** Whether this member leads, and the other voters that answer are no majority. */
  private boolean needsOwnVote(MemberNode node) {
    try {
      return 2 * reachedVoters().size() <= node.voters().size();
    } catch (IllegalStateException notLeading) {
      return false;
    }
  }

  /**
   * The other voters that answer.
   *
   * @throws IllegalStateException if this member does not lead
   */
  private List<PeerId> reachedVoters() {
    Incarnation now = running.get();
    // A connection may outlast whoever answered on it.
    return now.node().listAlivePeers().stream()
        .filter(peer -> !peer.equals(self))
        .filter(peer -> now.client().checkConnection(peer.getEndpoint()))
        .toList();
  }

  /**
   * The member to take over when none is named. JRaft's own choice is the one that has most of the
   * log, which may well be one that has just been lost.
   */
  private PeerId successor() {
    try {
      List<PeerId> others =
          running.get().node().listPeers().stream().filter(peer -> !peer.equals(self)).toList();
      List<PeerId> reached = reachedVoters();
      int most = reached.stream().mapToInt(preference).max().orElse(0);
      List<PeerId> best =
          reached.stream().filter(peer -> preference.applyAsInt(peer) == most).toList();
      return best.isEmpty() || best.size() == others.size() ? PeerId.ANY_PEER : best.getFirst();
    } catch (IllegalStateException notLeading) {
      LOG.debug("{} does not lead, so it hands nothing over", name, notLeading);
      return PeerId.ANY_PEER;
    }
  }

  private static void awaitHandover(Node node, CompletableFuture<Void> result) {
    switch (node.getNodeState()) {
      case STATE_TRANSFERRING ->
          CompletableFuture.delayedExecutor(HANDOVER_POLL_MILLIS, TimeUnit.MILLISECONDS)
              .execute(() -> awaitHandover(node, result));
      case STATE_LEADER ->
          result.completeExceptionally(
              new IOException("the target did not take over within an election timeout"));
      default -> result.complete(null);
    }
  }
}
