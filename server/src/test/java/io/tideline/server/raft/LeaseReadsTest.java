package io.tideline.server.raft;

import static io.tideline.server.raft.RaftHosts.DEFAULT_TIMEOUT;
import static io.tideline.server.raft.RaftHosts.SHORT_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.alipay.sofa.jraft.util.Utils;
import io.tideline.server.FreePorts;
import io.tideline.server.raft.RaftHosts.Host;
import io.tideline.server.raft.election.MemberNode;
import io.tideline.server.raft.jraft.NodeFacts;
import io.tideline.server.raft.storage.Membership;
import io.tideline.server.raft.transport.GroupNames;
import io.tideline.server.replica.PartitionStatus.Role;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Groups of three members with leases: who answers by its clock, and who keeps its vote. */
final class LeaseReadsTest {

  private static final Duration SOON = Duration.ofSeconds(30);

  @TempDir Path directory;
  private RaftHosts cluster;

  private void start(Duration electionTimeout, boolean leaseReads) throws Exception {
    cluster =
        new RaftHosts(
            directory, FreePorts.takeAddresses(3), List.of(), 1, electionTimeout, leaseReads);
    cluster.write(1, "before", SOON);
  }

  @AfterEach
  void stop() throws IOException {
    cluster.close();
  }

  /** While the lease lasts nobody else can lead; after that a majority is needed. */
  @Tag("slow")
  @Test
  void aLeaderThatIsCutOffAnswersUntilItsLeaseIsOver() throws Exception {
    start(DEFAULT_TIMEOUT, true);
    Host leader = cluster.leader(1, SOON);
    await().atMost(SOON).until(() -> byLease(leader).equals("ok"));
    await().atMost(SOON).until(() -> isCurrentAtOnce(leader, true));
    assertThat(isCurrentAtOnce(leader, false)).as("linearizable").isFalse();
    assertThat(others(leader)).noneMatch(follower -> isCurrentAtOnce(follower, true));
    closeOthers(leader);
    assertThat(byLease(leader)).isEqualTo("ok");
    await()
        .atMost(SOON)
        .pollInterval(Duration.ofMillis(5))
        .until(() -> !isCurrentAtOnce(leader, true));
    await().atMost(SOON).until(() -> !byLease(leader).equals("ok"));
    assertThat(byLease(leader)).isNotEqualTo("ok");
  }

  @Test
  void withoutLeasesTheMajorityIsAskedWhateverTheReadWants() throws Exception {
    start(DEFAULT_TIMEOUT, false);
    Host leader = cluster.leader(1, SOON);
    assertThat(byLease(leader)).isEqualTo("ok");
    assertThat(isCurrentAtOnce(leader, true)).isFalse();
    closeOthers(leader);
    assertThat(byLease(leader)).isNotEqualTo("ok");
  }

  /** JRaft dates a leader's lease by its slowest follower, such as one that was just cut off. */
  @Test
  void aLeaderGrantsNoPreVoteEvenIfOneFollowerHasLongBeenSilent() throws Exception {
    start(DEFAULT_TIMEOUT, false);
    Host host = cluster.leader(1, SOON);
    Host gone = others(host).getFirst();
    await().atMost(SOON).until(() -> RaftHosts.applied(gone, 1).contains("before"));
    gone.close();
    MemberNode leader = node(host);
    assertThat(grantsWithAnOldLease(leader)).isFalse();

    assertThat(leader.transferLeadershipTo(Membership.first(gone.name())).isOk()).isTrue();
    assertThat(grantsWithAnOldLease(leader)).as("during a hand-over").isFalse();
  }

  private static boolean grantsWithAnOldLease(MemberNode leader) throws Exception {
    Field leaseStart = NodeImpl.class.getDeclaredField("lastLeaderTimestamp");
    leaseStart.setAccessible(true);
    leaseStart.setLong(leader, Utils.monotonicMs() - 2 * DEFAULT_TIMEOUT.toMillis());
    return granted(leader, true);
  }

  /** A message that asks a member to take over may arrive when the hand-over was given up. */
  @Tag("slow")
  @Test
  void aLeaderThatOnceHandedOverHasNoLeaseForTheRestOfItsTerm() throws Exception {
    start(DEFAULT_TIMEOUT, true);
    Host leader = cluster.leader(1, SOON);
    Host gone = others(leader).getFirst();
    Host stays = others(leader).getLast();
    gone.close();
    MemberNode node = node(leader);
    long term = NodeFacts.of(node).term();
    assertThat(node.transferLeadershipTo(Membership.first(gone.name())).isOk()).isTrue();
    await().atMost(SOON).until(() -> node.getNodeState() == State.STATE_LEADER);
    assertThat(NodeFacts.of(node).term()).isEqualTo(term);
    await().atMost(SOON).until(() -> byLease(leader).equals("ok"));
    assertThat(isCurrentAtOnce(leader, true)).isFalse();
    stays.close();
    assertThat(byLease(leader)).isNotEqualTo("ok");
  }

  /** Of one group, one after the other: only the last one changes it. */
  @Test
  void membersFollowTheirLeaderAloneUntilItHandsOver() throws Exception {
    start(DEFAULT_TIMEOUT, true);
    followersAskTheirLeaderWhichUsesItsLease();
    aMemberThatHearsFromItsLeaderVotesForNobodyElse();
    leadershipIsHandedOverAlthoughTheMembersHaveHeardFromTheirLeader();
  }

  private void followersAskTheirLeaderWhichUsesItsLease() throws Exception {
    for (Host host : cluster.hosts) {
      await().atMost(SOON).until(() -> byLease(host).equals("ok"));
      assertThat(RaftHosts.applied(host, 1)).contains("before");
    }
  }

  private void aMemberThatHearsFromItsLeaderVotesForNobodyElse() {
    Host leader = cluster.leader(1, SOON);
    MemberNode voter = node(others(leader).getFirst());
    long term = NodeFacts.of(voter).term();
    assertThat(voter.handleRequestVoteRequest(candidacy(voter, false)))
        .isInstanceOfSatisfying(
            RequestVoteResponse.class, answer -> assertThat(answer.getGranted()).isFalse());
    assertThat(NodeFacts.of(voter).term()).as("nor does it take the term").isEqualTo(term);
  }

  /**
   * The member that is named wins the first round. If promises held against a hand-over, it never
   * would. A slow machine may lose a round too, so the hand-over is repeated until one is won.
   */
  private void leadershipIsHandedOverAlthoughTheMembersHaveHeardFromTheirLeader() {
    await()
        .atMost(SOON)
        .untilAsserted(
            () -> {
              cluster.write(1, "heard by all", SOON);
              Host old = cluster.leader(1, SOON);
              Host next = others(old).getFirst();
              long term = NodeFacts.of(node(old)).term();
              await().atMost(SOON).until(() -> NodeFacts.of(node(next)).term() >= term);
              assertThat(old.groups.get(1L).transferLeader(Optional.of(next.name())))
                  .succeedsWithin(SOON);
              await().atMost(SOON).until(() -> old.groups.get(1L).role() != Role.LEADER);
              assertThat(cluster.leader(1, SOON)).isSameAs(next);
              assertThat(NodeFacts.of(node(next)).term()).isEqualTo(term + 1);
            });
  }

  /** What it promised in its earlier life it does not know any more. */
  @Tag("slow")
  @Test
  void aMemberThatWasRestartedKeepsItsVoteForAnElectionTimeout() throws Exception {
    Duration electionTimeout = SHORT_TIMEOUT;
    start(electionTimeout, true);
    Host gone = others(cluster.leader(1, SOON)).getFirst();
    List<String> members = cluster.hosts.stream().map(Host::name).toList();
    cluster.close();
    long begin = System.nanoTime();
    Host back = new Host(gone.address, gone.directory, electionTimeout, true);
    cluster.hosts.set(cluster.hosts.indexOf(gone), back);
    back.open(1, members, false);
    MemberNode voter = node(back);
    await().atMost(SOON).until(() -> granted(voter, true) || granted(voter, false));
    assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThan(electionTimeout);
    await().atMost(SOON).until(() -> granted(voter, true));
  }

  private static boolean granted(MemberNode voter, boolean preVote) {
    RequestVoteRequest request = candidacy(voter, preVote);
    return ((RequestVoteResponse)
            (preVote
                ? voter.handlePreVoteRequest(request)
                : voter.handleRequestVoteRequest(request)))
        .getGranted();
  }

  /** Of another member with a longer log, in the next term. */
  private static RequestVoteRequest candidacy(MemberNode voter, boolean preVote) {
    PeerId candidate =
        NodeFacts.of(voter).membership().getConf().getPeers().stream()
            .filter(peer -> !peer.equals(voter.getServerId()) && !peer.equals(voter.getLeaderId()))
            .findFirst()
            .orElseThrow();
    return RequestVoteRequest.newBuilder()
        .setGroupId(new GroupNames("cluster").of(1))
        .setServerId(candidate.toString())
        .setPeerId(voter.getServerId().toString())
        .setTerm(NodeFacts.of(voter).term() + 1)
        .setLastLogTerm(1_000)
        .setLastLogIndex(1_000)
        .setPreVote(preVote)
        .build();
  }

  private List<Host> others(Host host) {
    return cluster.hosts.stream().filter(other -> other != host).toList();
  }

  private void closeOthers(Host host) {
    others(host).parallelStream()
        .forEach(
            other -> {
              try {
                other.close();
              } catch (IOException e) {
                throw new AssertionError(e);
              }
            });
  }

  private static String byLease(Host host) throws Exception {
    CompletableFuture<String> answer = new CompletableFuture<>();
    host.groups
        .get(1L)
        .readIndexByLease(problem -> answer.complete(problem == null ? "ok" : problem));
    return answer.get(20, TimeUnit.SECONDS);
  }

  private static boolean isCurrentAtOnce(Host host, boolean byLease) {
    return host.groups.get(1L).isCurrentAtOnce(byLease);
  }

  private static MemberNode node(Host host) {
    NodeImpl node =
        (NodeImpl)
            NodeManager.getInstance()
                .get(new GroupNames("cluster").of(1), Membership.first(host.name()));
    return (MemberNode) node;
  }
}
