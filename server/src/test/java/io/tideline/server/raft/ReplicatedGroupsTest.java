package io.tideline.server.raft;

import static io.tideline.server.raft.RaftHosts.DEFAULT_TIMEOUT;
import static io.tideline.server.raft.RaftHosts.ENDLESS_TIMEOUT;
import static io.tideline.server.raft.RaftHosts.SHORT_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.ReplicatorGroup;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.EnumOutter.ErrorType;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.error.RaftException;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.alipay.sofa.jraft.rpc.RpcResponseClosure;
import com.alipay.sofa.jraft.util.Endpoint;
import io.grpc.Deadline;
import io.tideline.server.FreePorts;
import io.tideline.server.log.LogGroup;
import io.tideline.server.raft.RaftHosts.Host;
import io.tideline.server.raft.jraft.NodeFacts;
import io.tideline.server.raft.storage.Membership;
import io.tideline.server.raft.transport.GroupNames;
import io.tideline.server.replica.GroupMembers;
import io.tideline.server.replica.PartitionStatus.Role;
import io.tideline.server.replica.RaftGroup;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Groups of three members in one JVM: elections, replication, members that are gone. */
@Tag("slow")
final class ReplicatedGroupsTest {

  private static final Duration SOON = Duration.ofSeconds(20);

  /** What is at the address of a member that is gone. */
  enum Gone {
    /** The process is stopped where it stands: connections stay open, nothing is answered. */
    HANGS,
    /** Connections are accepted and never answered, as of a proxy without a server. */
    SILENT,
    /** Connection attempts are not answered, as of a machine without power. */
    DROPS
  }

  @TempDir Path directory;
  private RaftHosts cluster;

  @AfterEach
  void stop() throws IOException {
    if (cluster != null) {
      cluster.close();
    }
  }

  private void start(int groups) throws Exception {
    cluster = new RaftHosts(directory, 3, groups, DEFAULT_TIMEOUT);
  }

  @Test
  void allMembersApplyTheSameEntriesInTheSameOrder() throws Exception {
    start(1);
    Host leader = cluster.leader(1, SOON);
    for (int first = 0; first < 2_000; first += 100) {
      List<CompletableFuture<Long>> writes = new ArrayList<>();
      for (int i = first; i < first + 100; i++) {
        writes.add(RaftHosts.propose(leader, 1, "entry " + i));
      }
      for (CompletableFuture<Long> write : writes) {
        write.get(20, TimeUnit.SECONDS);
      }
    }
    List<String> expected = LongStream.range(0, 2_000).mapToObj(i -> "entry " + i).toList();
    for (Host host : cluster.hosts) {
      await()
          .atMost(SOON)
          .untilAsserted(() -> assertThat(cluster.appliedSoon(host, 1)).isEqualTo(expected));
    }
  }

  /** Else what it holds in memory would stop groups on its other disks. */
  @Test
  void aFollowerWhoseDiskIsFullTakesNothingUntilItHasRoom() throws Exception {
    start(1);
    cluster.write(1, "before", SOON);
    Host leader = cluster.leader(1, SOON);
    Host full = cluster.hosts.stream().filter(h -> h != leader).findFirst().orElseThrow();
    await().atMost(SOON).until(() -> cluster.appliedSoon(full, 1).contains("before"));
    full.states.get(1L).hasRoom = false;
    cluster.write(1, "one", SOON);
    cluster.write(1, "two", SOON);
    assertThat(RaftHosts.applied(full, 1)).containsExactly("before");
    full.states.get(1L).hasRoom = true;
    await()
        .atMost(SOON)
        .until(() -> RaftHosts.applied(full, 1).equals(List.of("before", "one", "two")));
  }

  /** That it was deposed is told by the thread that applies entries, when their turn is over. */
  @Test
  void aLeaderThatIsStuckInAnEntryDoesNotPassForCurrentOnceItIsDeposed() throws Exception {
    start(1);
    cluster.write(1, "before", SOON);
    Host stuck = cluster.leader(1, SOON);
    Host next = cluster.hosts.stream().filter(h -> h != stuck).findFirst().orElseThrow();
    RaftGroup group = stuck.groups.get(1L);
    FakeState state = stuck.states.get(1L);
    state.applier = null;
    state.mayApply = new CompletableFuture<>();
    try {
      var _ = RaftHosts.propose(stuck, 1, "held up");
      await().atMost(SOON).until(() -> state.applier != null);
      assertThat(group.behindMillis()).isZero();
      assertThat(group.leads()).isTrue();
      handOver(stuck, next);
      cluster.write(1, "missed", SOON);
      assertThat(group.behindMillis()).isPositive();
      assertThat(group.behindMillisAtOnce()).isPositive();
      assertThat(group.leads()).isFalse();
      handOver(next, stuck);
      assertThat(group.behindMillis()).as("elected again, and still stuck").isPositive();
    } finally {
      state.mayApply.complete(null);
    }
    await().atMost(SOON).until(() -> group.behindMillis() == 0);
  }

  private static void handOver(Host from, Host to) {
    await()
        .atMost(SOON)
        .until(
            () -> {
              node(from, 1).transferLeadershipTo(Membership.first(to.name()));
              return node(to, 1).isLeader();
            });
  }

  /** The followers are a majority without it. */
  @Test
  void aLeaderWithASlowDiskAppliesEntriesUnderTheMembersOfTheirPlace() throws Exception {
    start(1);
    cluster.write(1, "before", SOON);
    Host leader = cluster.leader(1, SOON);
    leader.forceMillis = 700;
    cluster.write(1, "keeps the disk busy", SOON);
    CompletableFuture<Status> added = new CompletableFuture<>();
    node(leader, 1).addLearners(List.of(Membership.first("port-1")), added::complete);
    assertThat(added.get(20, TimeUnit.SECONDS).isOk()).isTrue();
    cluster.write(1, "after", SOON);
    leader.forceMillis = 0;
    assertThat(Membership.decode(leader.states.get(1L).membership).learners())
        .containsExactly(Membership.first("port-1"));
  }

  /** Each group alone is far from any limit. */
  @Test
  void whatALeaderAppliesAheadOfItsDiskIsCountedOverAllGroupsAndThenItTakesNoEntries()
      throws Exception {
    int groups = 5;
    start(groups);
    Host ill = cluster.leader(1, SOON);
    Host other = cluster.hosts.get(ill == cluster.hosts.getFirst() ? 1 : 0);
    for (long group = 1; group <= groups; group++) {
      Host wanted = group < groups ? ill : other;
      Host leader = cluster.leader(group, SOON);
      if (leader != wanted) {
        leader.groups.get(group).transferLeader(Optional.of(wanted.name())).get();
      }
      long written = cluster.write(group, "before", SOON);
      LogGroup log = ill.log.group(group);
      await().atMost(SOON).pollDelay(Duration.ZERO).until(() -> log.lastIndex() >= written);
    }
    ill.hang = new CompletableFuture<>();
    String large = "x".repeat(RaftHosts.UNSTORED_BYTES_MAX / (groups - 1) + 1);
    for (long group = 1; group < groups; group++) {
      assertThat(ill.unstored.isFull()).isFalse();
      cluster.write(group, large, SOON);
    }
    assertThat(ill.unstored.isFull()).isTrue();

    cluster.write(groups, "sent", SOON);
    long last = cluster.write(groups, "sent later", SOON);
    assertThat(node(ill, groups).getLastLogIndex()).isLessThan(last - 1);

    ill.hang.complete(true);
    await().atMost(SOON).until(() -> !ill.unstored.isFull());
  }

  @ParameterizedTest
  @CsvSource({"1, 0, 200", "2, 0, 1000", "3, 1, 1000"})
  @Tag("long")
  void aLeaderWhoseDiskHangsStaysWhereNoOtherCouldBeElected(int voters, int down, int timeoutMillis)
      throws Exception {
    cluster = new RaftHosts(directory, voters, 1, Duration.ofMillis(timeoutMillis));
    cluster.write(1, "before", SOON);
    Host ill = cluster.leader(1, SOON);
    JRaftGroup group = (JRaftGroup) ill.groups.get(1L);
    List<Host> others = cluster.hosts.stream().filter(host -> host != ill).toList();
    for (Host gone : others.subList(0, down)) {
      gone.close();
    }

    ill.hang = new CompletableFuture<>();
    try {
      CompletableFuture<Long> held = RaftHosts.propose(ill, 1, "held");
      await().atMost(SOON).until(() -> ill.transport.logHungMillis() > 0);
      assertThat(group.leads()).as("left alone by the supervisor").isTrue();
      for (Host other : others) {
        assertThat(group.transferLeader(Optional.of(other.name())))
            .failsWithin(SOON)
            .withThrowableThat()
            .withMessageContaining("without its vote");
      }
      CompletableFuture<String> problem = new CompletableFuture<>();
      group.readIndex(problem::complete);
      assertThat(problem).succeedsWithin(SOON).isNull();

      ill.hang.complete(true);
      assertThat(held).succeedsWithin(SOON);
    } finally {
      ill.hang.complete(true);
    }
  }

  /** JRaft would wait for room in its queue for the disk: spinning, or with the node's lock. */
  @Test
  @Tag("long")
  void votesAndChangesOfMembersAreRefusedWhileTheDiskHangs() throws Exception {
    start(1);
    cluster.write(1, "before", SOON);
    Host ill = cluster.leader(1, SOON);
    Host other = cluster.hosts.get(ill == cluster.hosts.getFirst() ? 1 : 0);
    RaftGroup group = ill.groups.get(1L);
    NodeImpl node = node(ill, 1);
    ill.hang = new CompletableFuture<>();
    try {
      await("the queue is full")
          .atMost(SOON)
          .pollInterval(Duration.ofMillis(1))
          .until(() -> RaftHosts.propose(ill, 1, "x").handle((index, e) -> e != null).get());
      await().atMost(SOON).until(() -> ill.transport.logHungMillis() > 0);

      GroupMembers.Name coming = GroupMembers.first("port-1", List.of("port-1")).self();
      assertTimeoutPreemptively(
          SOON,
          () -> {
            assertThatThrownBy(() -> group.replace(null, coming, false))
                .hasMessageContaining("hangs");
            assertThatThrownBy(() -> group.giveUp(coming)).hasMessageContaining("hangs");
          });
      assertThat(group.leads()).isTrue();

      group.transferLeader(Optional.of(other.name())).get(20, TimeUnit.SECONDS);
      cluster.write(1, "elected without it", SOON);
      RequestVoteRequest.Builder vote =
          RequestVoteRequest.newBuilder()
              .setGroupId(node.getGroupId())
              .setServerId(Membership.first(other.name()).toString())
              .setPeerId(Membership.first(ill.name()).toString())
              .setTerm(Integer.MAX_VALUE)
              .setLastLogTerm(Integer.MAX_VALUE)
              .setLastLogIndex(Integer.MAX_VALUE);
      assertThat(
              assertTimeoutPreemptively(
                  SOON,
                  () ->
                      List.of(
                          node.handleRequestVoteRequest(vote.setPreVote(false).build()),
                          node.handlePreVoteRequest(vote.setPreVote(true).build()))))
          .noneMatch(answer -> ((RequestVoteResponse) answer).getGranted());
    } finally {
      ill.hang.complete(true);
    }
  }

  @Test
  void aReadOnAnyMemberSeesWhatWasAcknowledged() throws Exception {
    start(1);
    cluster.write(1, "written", SOON);
    for (Host host : cluster.hosts) {
      assertThat(readIndex(host)).isEqualTo("ok");
      assertThat(RaftHosts.applied(host, 1)).contains("written");
      assertThat(host.groups.get(1L).isAloneAndCurrent()).isFalse();
    }
  }

  /**
   * The new members alone are a majority to JRaft from the moment the change begins, here the
   * leader itself; the old ones could have elected another leader by now.
   */
  @Test
  void aLeaderWhoseMembersAreBeingChangedGivesNoReadIndex() throws Exception {
    start(1);
    cluster.write(1, "before", SOON);
    Host leader = cluster.leader(1, SOON);
    assertThat(readIndex(leader)).isEqualTo("ok");
    for (Host host : cluster.hosts) {
      if (host != leader) {
        host.close();
      }
    }
    NodeImpl node = node(leader, 1);
    node.changePeers(new Configuration(List.of(Membership.first(leader.name()))), status -> {});
    await().atMost(SOON).until(() -> !NodeFacts.of(node).membership().isStable());
    assertThat(readIndex(leader)).contains("members of the group are being changed");
    assertThat(leader.groups.get(1L).isAloneAndCurrent()).isFalse();
  }

  /** As after a split. The next heartbeat is two minutes away. */
  @Test
  void aMemberThatOpensANewGroupJustAfterTheElectionFollowsAtOnce() throws Exception {
    cluster = new RaftHosts(directory, 3, 0, ENDLESS_TIMEOUT);
    Host late = cluster.hosts.get(2);
    AtomicLong group = new AtomicLong();
    // A busy machine may open it later than a message waits; then another group is tried.
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> opensJustAfterTheElection(late, group.incrementAndGet()));

    await().atMost(SOON).until(() -> late.groups.get(group.get()).leader().isPresent());
  }

  /** Whether the late member has opened the group while the leader's first message still waits. */
  private boolean opensJustAfterTheElection(Host late, long group) throws IOException {
    List<String> members = cluster.hosts.stream().map(Host::name).toList();
    Host first = cluster.hosts.get(0);
    first.open(group, members);
    cluster.hosts.get(1).open(group, members);
    Deadline soonAfter = Deadline.after(OpenGroups.START_MILLIS_MAX, TimeUnit.MILLISECONDS);
    first.groups.get(group).elect(new RaftGroup.FirstElection(first.name(), 0));
    await()
        .atMost(SOON)
        .pollInterval(Duration.ofMillis(5))
        .until(() -> first.groups.get(group).leader().isPresent());
    late.open(group, members);
    return !soonAfter.isExpired();
  }

  private static String readIndex(Host host) throws Exception {
    CompletableFuture<String> answer = new CompletableFuture<>();
    host.groups.get(1L).readIndex(problem -> answer.complete(problem == null ? "ok" : problem));
    return answer.get(10, TimeUnit.SECONDS);
  }

  @Test
  void theLeadershipIsHandedOverToTheMemberThatWasNamed() throws Exception {
    start(1);
    cluster.write(1, "before", SOON);
    Host old = cluster.leader(1, SOON);
    Host next = cluster.hosts.stream().filter(h -> h != old).findFirst().orElseThrow();
    await().atMost(SOON).until(() -> cluster.appliedSoon(next, 1).contains("before"));
    old.groups.get(1L).transferLeader(Optional.of(next.name())).get(5, TimeUnit.SECONDS);
    await().atMost(SOON).until(() -> cluster.leader(1, SOON) == next);
    assertThat(old.groups.get(1L).leader()).contains(next.name());
    cluster.write(1, "after", SOON);
    await()
        .atMost(SOON)
        .until(() -> cluster.appliedSoon(old, 1).equals(List.of("before", "after")));
  }

  /** After a start the leader can commit nothing before one other member has everything. */
  @Test
  void aMemberThatLacksMuchLetsTheOthersGoOnWhenAllHaveStopped() throws Exception {
    start(1);
    cluster.write(1, "before", SOON);
    Host leader = cluster.leader(1, SOON);
    Host away = cluster.hosts.stream().filter(host -> host != leader).findFirst().orElseThrow();
    away.close();
    String large = "x".repeat(1 << 19);
    for (int i = 0; i < 50; i++) {
      cluster.write(1, large, SOON);
    }
    List<String> members = cluster.hosts.stream().map(Host::name).toList();
    cluster.close();
    cluster.hosts.clear();
    for (Host stopped : List.of(leader, away)) {
      Host host = new Host(stopped.address, stopped.directory, DEFAULT_TIMEOUT);
      cluster.hosts.add(host);
      host.open(1, members, false);
    }
    cluster.write(1, "after", SOON);
    Host back = cluster.hosts.getLast();
    await().atMost(SOON).until(() -> RaftHosts.applied(back, 1).size() == 52);
  }

  /** The member that is gone is a process of its own, so that it cannot say good-bye. */
  @ParameterizedTest
  @EnumSource(Gone.class)
  @Tag("long")
  void groupsElectAnewWithinSecondsWhenTheirLeaderIsGone(Gone how) throws Exception {
    int groups = 30;
    List<InetSocketAddress> addresses = FreePorts.takeAddresses(3);
    List<String> members = addresses.stream().map(RaftHosts::name).toList();
    String goner = members.getFirst();
    try (var process = new RaftHostProcess(directory, members, groups, SHORT_TIMEOUT)) {
      cluster =
          new RaftHosts(directory, addresses.subList(1, 3), List.of(goner), groups, SHORT_TIMEOUT);
      makeLeader(groups, goner);
      if (how == Gone.HANGS) {
        process.hang();
      } else {
        process.kill();
      }
      try (var _ = occupy(addresses.getFirst(), how)) {
        for (long group = 1; group <= groups; group++) {
          cluster.write(group, "after", Duration.ofSeconds(60));
        }
        for (Host host : cluster.hosts) {
          assertNobodyWaitsForAConnection(node(host, 1), goner);
        }
      }
    }
  }

  /**
   * JRaft asks for a connection with a group's lock, so groups would stand in line if it were
   * waited for. These questions would then take five minutes, and else take milliseconds.
   */
  private static void assertNobodyWaitsForAConnection(NodeImpl node, String gone) {
    Endpoint endpoint = Membership.first(gone).getEndpoint();
    await().atMost(SOON).until(() -> !node.getRpcService().checkConnection(endpoint, true));
    assertTimeoutPreemptively(
        SOON,
        () -> {
          for (int i = 0; i < 1_000; i++) {
            assertThat(node.getRpcService().connect(endpoint)).isFalse();
          }
        });
  }

  /**
   * A process that is killed is not waited for: the election timeout is longer than the test waits.
   * On a busy disk a vote takes longer than the pause between two attempts.
   */
  @ParameterizedTest
  @CsvSource({"30, 0", "3, 200"})
  @Tag("long")
  void groupsElectAtOnceWhenTheProcessOfTheirLeaderHasEnded(int groups, int forceMillis)
      throws Exception {
    Duration timeout = Duration.ofSeconds(60);
    List<InetSocketAddress> addresses = FreePorts.takeAddresses(3);
    List<String> members = addresses.stream().map(RaftHosts::name).toList();
    String goner = members.getFirst();
    try (var process = new RaftHostProcess(directory, members, groups, timeout)) {
      cluster = new RaftHosts(directory, addresses.subList(1, 3), List.of(goner), groups, timeout);
      makeLeader(groups, goner);
      cluster.hosts.forEach(host -> host.forceMillis = forceMillis);
      process.kill();
      // Members hurry for ten seconds. A group that is not led by then waits for the timeout.
      await("a leader for every group")
          .atMost(timeout.dividedBy(2))
          .until(() -> LongStream.rangeClosed(1, groups).allMatch(this::isLedHere));
      for (long group = 1; group <= groups; group++) {
        cluster.write(group, "after", SOON);
      }
      // The timeout is the configured one again: the new leaders stay.
      for (Host host : cluster.hosts) {
        for (long group = 1; group <= groups; group++) {
          NodeImpl node = node(host, group);
          await()
              .atMost(SOON)
              .until(() -> node.getOptions().getElectionTimeoutMs() == timeout.toMillis());
        }
      }
    }
  }

  private boolean isLedHere(long group) {
    return cluster.hosts.stream().anyMatch(host -> host.groups.get(group).leads());
  }

  /** Has all groups led by a member elsewhere, by asking whoever leads until it is so. */
  private void makeLeader(int groups, String member) {
    await("all groups led by " + member)
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofMillis(100))
        .until(
            () -> {
              boolean all = true;
              for (Host host : cluster.hosts) {
                for (RaftGroup group : host.groups.values()) {
                  all &= group.leader().equals(Optional.of(member));
                  if (group.role() == Role.LEADER) {
                    // Refused while a change is under way; the next round asks again.
                    var _ = group.transferLeader(Optional.of(member));
                  }
                }
              }
              return all;
            });
  }

  /**
   * JRaft answers for a member it has no replicator to at once, holding the node's lock, and waits
   * there for whoever handles another member's answer: he must not wait for that lock.
   */
  @Test
  void anAnswerForAMemberThatIsGoneIsNotWaitedForByAnother() throws Exception {
    start(1);
    cluster.write(1, "before", SOON);
    Host leader = cluster.leader(1, SOON);
    NodeImpl node = node(leader, 1);
    Field field = NodeImpl.class.getDeclaredField("replicatorGroup");
    field.setAccessible(true);
    ReplicatorGroup replicators = (ReplicatorGroup) field.get(node);
    Field lock = NodeImpl.class.getDeclaredField("writeLock");
    lock.setAccessible(true);
    Lock nodeLock = (Lock) lock.get(node);
    AtomicInteger asked = new AtomicInteger();
    field.set(
        node,
        Proxy.newProxyInstance(
            ReplicatorGroup.class.getClassLoader(),
            new Class<?>[] {ReplicatorGroup.class},
            (proxy, method, arguments) -> {
              if (!method.getName().equals("sendHeartbeat")) {
                return method.invoke(replicators, arguments);
              }
              @SuppressWarnings("unchecked")
              var closure = (RpcResponseClosure<AppendEntriesResponse>) arguments[1];
              if (asked.incrementAndGet() == 2) {
                closure.run(new Status(RaftError.EHOSTDOWN, "no replicator"));
                return null;
              }
              // Somebody wants to write meanwhile: no reader is let in before him.
              Thread writer =
                  Thread.startVirtualThread(
                      () -> {
                        nodeLock.lock();
                        nodeLock.unlock();
                      });
              await().atMost(SOON).until(() -> writer.getState() == Thread.State.WAITING);
              Thread answering =
                  Thread.startVirtualThread(
                      () -> {
                        closure.setResponse(
                            AppendEntriesResponse.newBuilder().setTerm(1).setSuccess(true).build());
                        closure.run(Status.OK());
                      });
              await()
                  .atMost(SOON)
                  .until(
                      () ->
                          answering.getState() == Thread.State.TERMINATED
                              || answering.getState() == Thread.State.WAITING);
              return null;
            }));
    CompletableFuture<String> answer = new CompletableFuture<>();
    // Without a lease, this takes JRaft's own round.
    leader
        .groups
        .get(1L)
        .readIndexByLease(problem -> answer.complete(problem == null ? "ok" : problem));
    assertThat(answer.get(SOON.toSeconds(), TimeUnit.SECONDS)).isEqualTo("ok");
    assertThat(asked).hasValueGreaterThanOrEqualTo(2);
    field.set(node, replicators);
    cluster.write(1, "after", SOON);
  }

  @Test
  void aMemberThatComesBackCatchesUp() throws Exception {
    start(1);
    cluster.write(1, "one", SOON);
    Host leader = cluster.leader(1, SOON);
    Host gone = cluster.hosts.stream().filter(h -> h != leader).findFirst().orElseThrow();
    List<String> members = cluster.hosts.stream().map(Host::name).toList();
    gone.close();
    cluster.write(1, "two", SOON);
    Host back = new Host(gone.address, gone.directory, DEFAULT_TIMEOUT);
    cluster.hosts.set(cluster.hosts.indexOf(gone), back);
    back.open(1, members);
    await().atMost(SOON).until(() -> cluster.appliedSoon(back, 1).equals(List.of("one", "two")));
  }

  /** Nothing is written after its start, so the leader tells of no higher commit index. */
  @Test
  void aLearnerOfASingleVoterAppliesItsLogWhenItComesBack() throws Exception {
    cluster = new RaftHosts(directory, 2, 0, DEFAULT_TIMEOUT);
    Host voter = cluster.hosts.getFirst();
    Host learner = cluster.hosts.getLast();
    List<String> voters = List.of(voter.name());
    voter.open(1, voters);
    learner.open(1, voters);
    cluster.write(1, "one", SOON);
    node(voter, 1).addLearners(List.of(Membership.first(learner.name())), status -> {});
    cluster.write(1, "two", SOON);
    await().atMost(SOON).until(() -> cluster.appliedSoon(learner, 1).contains("two"));
    learner.close();
    Host back = new Host(learner.address, learner.directory, DEFAULT_TIMEOUT);
    cluster.hosts.set(1, back);
    back.open(1, voters, false);
    await()
        .atMost(SOON)
        .untilAsserted(() -> assertThat(RaftHosts.applied(back, 1)).containsExactly("one", "two"));
  }

  @Test
  void aNodeInErrorIsMadeAnewOnTheSameStateAndAppliesNothingTwice() throws Exception {
    start(1);
    for (int i = 0; i < 10; i++) {
      cluster.write(1, "entry " + i, SOON);
    }
    Host host = cluster.leader(1, SOON);
    RaftGroup group = host.groups.get(1L);
    RaftException error = new RaftException(ErrorType.ERROR_TYPE_LOG);
    error.setStatus(new Status(RaftError.EINVAL, "broken on purpose"));
    NodeImpl broken = node(host, 1);
    broken.onError(error);
    await().atMost(SOON).until(() -> node(host, 1) != broken && group.role() != Role.STARTING);
    cluster.write(1, "after", SOON);
    await().atMost(SOON).until(() -> cluster.appliedSoon(host, 1).contains("after"));
    assertThat(RaftHosts.applied(host, 1)).contains("entry 0", "entry 9", "after");
    // Each position once, although the new node read the whole log again.
    assertThat(List.copyOf(host.states.get(1L).applied))
        .extracting(entry -> entry.position().index())
        .isSorted()
        .doesNotHaveDuplicates();
    assertThat(host.states.get(1L).failures).isEmpty();
    assertThat(host.groups.get(1L)).isSameAs(group);
  }

  @Test
  void aLeaderWhoseHeartbeatsToAMemberHaveStoppedHandsOver() throws Exception {
    cluster = new RaftHosts(directory, 3, 1, SHORT_TIMEOUT);
    cluster.write(1, "before", SOON);
    Host leader = cluster.leader(1, SOON);
    Host starved = cluster.hosts.stream().filter(h -> h != leader).findFirst().orElseThrow();
    // What a rejected callback leaves behind in JRaft: a leader without a replicator to a member.
    Field replicators = NodeImpl.class.getDeclaredField("replicatorGroup");
    replicators.setAccessible(true);
    ((ReplicatorGroup) replicators.get(node(leader, 1)))
        .stopReplicator(Membership.first(starved.name()));
    long index = cluster.write(1, "unheard", SOON);
    assertThat(index).isPositive();
    await().atMost(SOON).until(() -> RaftHosts.applied(starved, 1).contains("unheard"));
    assertThat(leader.states.get(1L).failures).isEmpty();
  }

  @Test
  void threadsOfNodesAreVirtual() throws Exception {
    start(5);
    for (long group = 1; group <= 5; group++) {
      cluster.write(group, "entry", SOON);
    }
    for (Host host : cluster.hosts) {
      await().atMost(SOON).until(() -> !cluster.appliedSoon(host, 1).isEmpty());
      assertThat(host.states.get(1L).applier).isNotNull().matches(Thread::isVirtual);
    }
    // Only platform threads are listed.
    assertThat(Thread.getAllStackTraces().keySet())
        .extracting(Thread::getName)
        .noneMatch(name -> name.startsWith("JRaft-") || name.contains("AppendEntries"));
  }

  private static NodeImpl node(Host host, long group) {
    return (NodeImpl)
        NodeManager.getInstance()
            .get(new GroupNames("cluster").of(group), Membership.first(host.name()));
  }

  private static AutoCloseable occupy(InetSocketAddress address, Gone how) throws IOException {
    if (how == Gone.HANGS) {
      return () -> {};
    }
    // A full queue of connections nobody accepts makes the kernel drop further attempts.
    ServerSocket listener = new ServerSocket();
    listener.setReuseAddress(true);
    listener.bind(address, how == Gone.DROPS ? 1 : 1_000);
    List<Socket> held = new ArrayList<>();
    if (how == Gone.DROPS) {
      for (int i = 0; i < 4; i++) {
        Socket socket = new Socket();
        held.add(socket);
        try {
          socket.connect(address, 200);
        } catch (java.net.SocketTimeoutException full) {
          break;
        }
      }
    }
    return () -> {
      for (Socket socket : held) {
        socket.close();
      }
      listener.close();
    };
  }
}
