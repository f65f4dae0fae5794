package io.tideline.server.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.alipay.sofa.jraft.NodeManager;
import io.tideline.server.FreePorts;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.raft.RaftHosts.Host;
import io.tideline.server.raft.election.MemberNode;
import io.tideline.server.raft.storage.Membership;
import io.tideline.server.raft.transport.GroupNames;
import io.tideline.server.tls.PeerTransport;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A group whose heartbeats are minutes apart, and whose leader's clock only the test moves. */
@Tag("slow")
final class ShortLeaseTest {
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final long LEASE_MILLIS = 300;

  @TempDir Path directory;

  private final Map<String, String> moved = new ConcurrentHashMap<>();
  private final AtomicLong leaderMillis = new AtomicLong();
  private InetSocketAddress closedPort;
  private RaftHosts cluster;
  private Host leader;

  @BeforeEach
  void start() throws Exception {
    List<InetSocketAddress> addresses = FreePorts.takeAddresses(4);
    closedPort = addresses.getLast();
    cluster = new RaftHosts(directory, 0, 0, RaftHosts.ENDLESS_TIMEOUT);
    for (InetSocketAddress address : addresses.subList(0, 3)) {
      cluster.hosts.add(
          new Host(
              address,
              directory.resolve("log-" + address.getPort()),
              RaftHosts.ENDLESS_TIMEOUT,
              false,
              name -> RaftHosts.address(moved.getOrDefault(name, name)),
              PeerTransport.PLAIN));
    }
    for (Host host : cluster.hosts) {
      host.open(1, cluster.hosts.stream().map(Host::name).toList());
    }
    cluster.write(1, "first", LONG);
    leader = cluster.leader(1, LONG);
    leaderMillis.set(MonotonicClock.SYSTEM.millis() + LEASE_MILLIS);
    leader.clock = leaderMillis::get;
    cluster.write(1, "renews", LONG);
    until(() -> others().stream().allMatch(it -> RaftHosts.applied(it, 1).contains("renews")));
    until(() -> isLeased(leader));
  }

  @AfterEach
  void stop() throws Exception {
    cluster.close();
  }

  @Test
  void barriersAndReadsRenewItAndALeaderThatIsCutOffLosesIt() throws Exception {
    assertThat(others()).noneMatch(ShortLeaseTest::isLeased);

    leaderMillis.addAndGet(LEASE_MILLIS);
    until(() -> problemOfRead(leader) == null);
    until(() -> isLeased(leader));

    for (int round = 0; round < 2; round++) {
      leaderMillis.addAndGet(LEASE_MILLIS - 1);
      until(
          () ->
              isLeased(leader)
                  && !node(leader).leadership().needsShortLeaseRenewed(LEASE_MILLIS - 1));
    }

    for (Host other : others()) {
      other.close();
    }
    leaderMillis.addAndGet(LEASE_MILLIS - 1);
    until(() -> isLeased(leader));
    leaderMillis.incrementAndGet();
    assertThat(isLeased(leader)).isFalse();
  }

  @Test
  void aHandOverGivesItUpAndWaitsForNoPromise() {
    long frozenMillis = MonotonicClock.SYSTEM.millis();
    others().forEach(other -> other.clock = () -> frozenMillis);
    cluster.write(1, "promised for ever", LONG);
    Host next = others().getFirst();

    var handedOver = leader.groups.get(1L).transferLeader(Optional.of(next.name()));

    assertThat(isLeased(leader)).isFalse();
    assertThat(handedOver).succeedsWithin(LONG);
    until(() -> isLeased(next));
  }

  @Test
  void aRefusedHandOverKeepsIt() {
    var stranger = Membership.first(RaftHosts.name(closedPort));

    assertThat(node(leader).transferLeadershipTo(stranger).isOk()).isFalse();

    until(() -> isLeased(leader));
  }

  @Test
  void aDeposedLeaderWhoseClockStandsStillLagsButConfirmsNoLinearizableRead() throws Exception {
    // The others look for it at a closed port, take it for dead, and elect one of them.
    moved.put(leader.name(), RaftHosts.name(closedPort));
    until(() -> others().stream().anyMatch(ShortLeaseTest::isLeased));

    assertThat(leader.groups.get(1L).isCurrentAtOnce(true)).isFalse();
    assertThat(problemOfRead(leader)).isNotNull();
    leaderMillis.addAndGet(LEASE_MILLIS);
    assertThat(isLeased(leader)).isFalse();
  }

  private List<Host> others() {
    return cluster.hosts.stream().filter(host -> host != leader).toList();
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(LONG).pollInterval(Duration.ofMillis(10)).until(condition);
  }

  private static boolean isLeased(Host host) {
    return host.groups.get(1L).isCurrentByShortLease();
  }

  private static String problemOfRead(Host host) throws Exception {
    CompletableFuture<String> problem = new CompletableFuture<>();
    host.groups.get(1L).readIndex(problem::complete);
    return problem.get(LONG.toSeconds(), TimeUnit.SECONDS);
  }

  private static MemberNode node(Host host) {
    return (MemberNode)
        NodeManager.getInstance()
            .get(new GroupNames("cluster").of(1), Membership.first(host.name()));
  }
}
