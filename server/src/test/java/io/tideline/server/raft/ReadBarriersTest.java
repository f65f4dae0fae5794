package io.tideline.server.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.alipay.sofa.jraft.core.NodeImpl;
import io.tideline.server.FreePorts;
import io.tideline.server.raft.RaftHosts.Host;
import io.tideline.server.tls.PeerTransport;
import java.lang.reflect.Field;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Groups whose heartbeats are minutes apart, so that only barriers and notices tell anything. */
@Tag("slow")
final class ReadBarriersTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  @TempDir Path directory;

  @Test
  void everyMemberAppliesACommitUnaskedAndReadsWhatWasAcknowledged() throws Exception {
    try (RaftHosts cluster = new RaftHosts(directory, 3, 2, RaftHosts.ENDLESS_TIMEOUT)) {
      for (long group : List.of(1L, 2L)) {
        cluster.write(group, "quiet", LONG);
        await()
            .atMost(LONG)
            .until(
                () ->
                    cluster.hosts.stream()
                        .allMatch(host -> RaftHosts.applied(host, group).contains("quiet")));
      }
      cluster.hosts.getLast().forceMillis = 10;
      for (int i = 0; i < 60; i++) {
        long group = 1L + i % 2;
        cluster.write(group, "entry " + i, LONG);
        Host reader = cluster.hosts.get(i % 3);
        assertThat(problemOfRead(reader, group)).isNull();
        assertThat(RaftHosts.applied(reader, group)).contains("entry " + i);
      }
    }
  }

  @Test
  void aFollowerThatNobodyReadsAppliesEntriesTogetherAndStillGetsAll() throws Exception {
    try (RaftHosts cluster = new RaftHosts(directory, 3, 1, RaftHosts.ENDLESS_TIMEOUT)) {
      cluster.hosts.forEach(host -> host.states.get(1L).awaitsCommits = false);
      cluster.write(1, "first", LONG);
      Host leader = cluster.leader(1, LONG);
      List<Host> followers = cluster.hosts.stream().filter(host -> host != leader).toList();

      // One of them has stored each entry that is answered, and with it the commit before.
      AtomicInteger written = new AtomicInteger();
      await()
          .atMost(LONG)
          .pollInSameThread()
          .pollInterval(Duration.ofMillis(1))
          .until(
              () -> {
                cluster.write(1, "entry " + written.incrementAndGet(), LONG);
                int all = RaftHosts.applied(leader, 1).size();
                return followers.stream()
                    .allMatch(host -> RaftHosts.applied(host, 1).size() < all - 3);
              });

      List<String> all = RaftHosts.applied(leader, 1);
      assertThat(problemOfRead(followers.getFirst(), 1)).isNull();
      assertThat(RaftHosts.applied(followers.getFirst(), 1)).isEqualTo(all);
      await().atMost(LONG).until(() -> RaftHosts.applied(followers.getLast(), 1).equals(all));
    }
  }

  @Test
  void aReaderNeverWaitsForTheLockOfALeader() throws Exception {
    try (RaftHosts cluster = new RaftHosts(directory, 3, 1, RaftHosts.ENDLESS_TIMEOUT)) {
      cluster.write(1, "first", LONG);
      Host leader = cluster.leader(1, LONG);
      JRaftGroup group = (JRaftGroup) leader.groups.get(1L);
      await().atMost(LONG).until(() -> group.termIfCurrent() == leader.states.get(1L).term);
      Field field = NodeImpl.class.getDeclaredField("writeLock");
      field.setAccessible(true);
      Lock lock = (Lock) field.get(group.node());
      CompletableFuture<String> problem = new CompletableFuture<>();

      lock.lock();
      try {
        CompletableFuture.runAsync(
                () -> {
                  assertThat(group.termIfCurrent()).isZero();
                  assertThat(group.isAloneAndCurrent()).isFalse();
                  group.readIndex(problem::complete);
                })
            .get(LONG.toSeconds(), TimeUnit.SECONDS);
      } finally {
        lock.unlock();
      }

      assertThat(problem.get(LONG.toSeconds(), TimeUnit.SECONDS)).isNull();
    }
  }

  @Test
  void aDeposedLeaderThatStillReachesTheOthersConfirmsNoRead() throws Exception {
    Map<String, String> moved = new ConcurrentHashMap<>();
    List<InetSocketAddress> addresses = FreePorts.takeAddresses(4);
    try (RaftHosts cluster = new RaftHosts(directory, 0, 0, RaftHosts.ENDLESS_TIMEOUT)) {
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
      cluster.write(1, "before", LONG);
      Host old = cluster.leader(1, LONG);
      await()
          .atMost(LONG)
          .until(
              () ->
                  cluster.hosts.stream()
                      .allMatch(host -> RaftHosts.applied(host, 1).contains("before")));
      await()
          .atMost(LONG)
          .untilAsserted(
              () -> {
                for (Host host : cluster.hosts) {
                  assertThat(problemOfRead(host, 1)).isNull();
                }
              });

      // The others look for it at a closed port, take it for dead, and elect one of them.
      moved.put(old.name(), RaftHosts.name(addresses.getLast()));
      await()
          .atMost(LONG)
          .until(
              () ->
                  cluster.hosts.stream()
                      .anyMatch(host -> host != old && host.states.get(1L).term > 0));

      assertThat(problemOfRead(old, 1)).isNotNull();
    }
  }

  private static String problemOfRead(Host host, long group) throws Exception {
    CompletableFuture<String> problem = new CompletableFuture<>();
    host.groups.get(group).readIndex(problem::complete);
    return problem.get(LONG.toSeconds(), TimeUnit.SECONDS);
  }
}
