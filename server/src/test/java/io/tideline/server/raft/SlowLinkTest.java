package io.tideline.server.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.alipay.remoting.config.Configs;
import io.tideline.server.FreePorts;
import io.tideline.server.node.RoutineRaftEvents;
import io.tideline.server.raft.RaftHosts.Host;
import io.tideline.server.tls.NodeTls;
import io.tideline.server.tls.PeerTransport;
import io.tideline.server.tls.PlainNodes;
import io.tideline.server.tls.TestCertificates;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Two members of two groups, so that every commit has to cross the link. */
@Tag("long")
final class SlowLinkTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final int BYTES_PER_SECOND = 50_000;

  /** Takes longer than a test waits, until the limit is lifted. */
  private static final String LARGE = "x".repeat(4 << 20);

  @TempDir Path directory;

  private final Map<String, ThinLink> links = new ConcurrentHashMap<>();
  private final List<NodeTls> keys = new ArrayList<>();
  private RaftHosts hosts;
  private Host leader;
  private ThinLink toFollower;

  /** A request has five seconds for its answer, and a leader ten for a commit. */
  @ParameterizedTest
  @CsvSource({"false, 13", "true, 8"})
  void anEntryThatTakesLongerThanTheTimeoutsArrivesOnceAndHoldsUpNobody(boolean tls, long seconds)
      throws Exception {
    start(tls);
    long term = leader.states.get(1L).term;
    toFollower.limit(BYTES_PER_SECOND);

    CompletableFuture<Long> large = RaftHosts.propose(leader, 1, LARGE);
    await().atMost(PATIENCE).until(() -> toFollower.carriedBytes() > seconds * BYTES_PER_SECOND);

    assertThat(RaftHosts.propose(leader, 2, "of another store")).succeedsWithin(PATIENCE);
    CompletableFuture<Optional<String>> readFailure = new CompletableFuture<>();
    leader.groups.get(1L).readIndex(why -> readFailure.complete(Optional.ofNullable(why)));
    assertThat(readFailure).succeedsWithin(PATIENCE).isEqualTo(Optional.empty());
    assertThat(large).isNotDone();
    await().atMost(PATIENCE).until(() -> leader.groups.get(1L).stalledMillis() > 5_000);

    CompletableFuture<Long> next = RaftHosts.propose(leader, 1, "next");
    toFollower.limit(0);
    assertThat(large).succeedsWithin(PATIENCE);
    assertThat(next).succeedsWithin(PATIENCE);
    assertThat(leader.states.get(1L).term).isEqualTo(term);
    assertThat(toFollower.carriedBytes()).isLessThan(LARGE.length() + 250_000L);
    await().atMost(PATIENCE).until(() -> leader.groups.get(1L).stalledMillis() == 0);
  }

  /** JRaft by itself waits 2.5 s for the answer to a heartbeat. */
  @Test
  void aLeaderStaysWhileItsHeartbeatsAreAnsweredLate() throws Exception {
    start(false);
    long term = leader.states.get(1L).term;

    // The other group has nothing but heartbeats meanwhile.
    for (long millis : List.of(600, 600, 1_300, 1_300, 1_300)) {
      toFollower.delay(millis);
      assertThat(RaftHosts.propose(leader, 2, "late")).succeedsWithin(PATIENCE);
    }

    assertThat(leader.states.get(1L).term).isEqualTo(term);
  }

  @Test
  void aDroppedConnectionIsOneLineOfTheLogAndItsEntriesAreSentAgain() throws Exception {
    start(false);
    toFollower.limit(BYTES_PER_SECOND);
    List<CompletableFuture<Long>> writes =
        IntStream.range(0, 4).mapToObj(_ -> RaftHosts.propose(leader, 1, LARGE)).toList();
    await().atMost(PATIENCE).until(() -> toFollower.carriedBytes() > BYTES_PER_SECOND);

    Queue<String> warnings = new ConcurrentLinkedQueue<>();
    AppenderBase<ILoggingEvent> log =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            // The levels of a node's log.
            String source = event.getLoggerName();
            boolean isLibrary = source.contains("Replicator") || source.endsWith("common.log");
            if (event.getLevel().isGreaterOrEqual(isLibrary ? Level.ERROR : Level.WARN)) {
              warnings.add(source + ": " + event.getFormattedMessage());
            }
          }
        };
    log.addFilter(new RoutineRaftEvents());
    log.start();
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    root.addAppender(log);
    try {
      toFollower.drop();
      toFollower.limit(0);
      writes.forEach(write -> assertThat(write).succeedsWithin(PATIENCE));
    } finally {
      root.detachAppender(log);
    }
    assertThat(warnings).singleElement().asString().contains("lost member");
  }

  private void start(boolean tls) throws Exception {
    // Bolt takes a connection for idle after 15 s, which is longer than a test limits its link.
    System.setProperty(Configs.TCP_IDLE, "1000");
    hosts = new RaftHosts(directory, 0, 0, RaftHosts.DEFAULT_TIMEOUT);
    TestCertificates certificates = new TestCertificates(directory.resolve("certs"));
    for (InetSocketAddress address : FreePorts.takeAddresses(2)) {
      String name = RaftHosts.name(address);
      links.put(name, new ThinLink(address));
      Optional<NodeTls> key = tls ? Optional.of(certificates.tls(name)) : Optional.empty();
      key.ifPresent(keys::add);
      hosts.hosts.add(
          new Host(
              address,
              directory.resolve(name),
              RaftHosts.DEFAULT_TIMEOUT,
              false,
              other -> Optional.of(links.get(other).address()),
              new PeerTransport(key, PlainNodes.NEVER)));
    }
    for (Host host : hosts.hosts) {
      host.open(1, List.copyOf(links.keySet()));
      host.open(2, List.copyOf(links.keySet()));
    }
    hosts.write(1, "first", PATIENCE);
    hosts.write(2, "first", PATIENCE);
    leader = hosts.leader(1, PATIENCE);
    Host other = hosts.leader(2, PATIENCE);
    if (other != leader) {
      assertThat(other.groups.get(2L).transferLeader(Optional.of(leader.name())))
          .succeedsWithin(PATIENCE);
      await().atMost(PATIENCE).until(() -> leader.states.get(2L).term > 0);
    }
    toFollower = links.get(hosts.hosts.get(1 - hosts.hosts.indexOf(leader)).name());
  }

  @AfterEach
  void stop() throws Exception {
    System.clearProperty(Configs.TCP_IDLE);
    hosts.close();
    for (ThinLink link : links.values()) {
      link.close();
    }
    keys.forEach(NodeTls::close);
  }
}
