package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.Transient;
import io.tideline.server.clock.MonotonicClock;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A leader's clock is a month ahead for a while: no entry expires by it, and writes go on. */
@Tag("slow")
final class WrongClockTest {

  private static final long MONTH_MILLIS = Duration.ofDays(31).toMillis();

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void aClockThatIsAMonthAheadForAWhileCostsNothing(int size) throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, size)) {
      cluster
          .node(0)
          .createStore(
              "chat",
              StoreOptions.newBuilder()
                  .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
                  .setReplicas(size)
                  .setTtlMs(Duration.ofDays(7).toMillis())
                  .build());
      append(cluster.node(0), "before");
      int leader =
          IntStream.range(0, size)
              .filter(i -> cluster.node(i).partitions("chat").getFirst().getRole().equals("LEADER"))
              .findFirst()
              .orElseThrow();
      cluster.clockAhead(leader).set(MONTH_MILLIS);
      append(cluster.node(leader), "while it is wrong");
      assertThat(cluster.node(0).scanned("chat", "a")).isEqualTo(2);
      assertThat(warnings(cluster.node(leader)))
          .anyMatch(
              what ->
                  what.contains("the clock of its machine is 3") && what.contains("days ahead"));
      cluster.clockAhead(leader).set(0);
      assertThat(warnings(cluster.node(leader)))
          .noneMatch(what -> what.contains("the clock of its machine"));
      append(cluster.node(0), "after");
      assertThat(cluster.node(0).scanned("chat", "a")).isEqualTo(3);
      // A single node had to believe its clock, and the timeline keeps that time.
      assertThat(warnings(cluster.node(leader)))
          .filteredOn(what -> what.contains("times in 1 partitions are up to 30 days ahead"))
          .hasSize(size == 1 ? 1 : 0);

      // One that is wrong from its start on.
      if (size > 1) {
        cluster.stop(leader);
        cluster.clockAhead(leader).set(MONTH_MILLIS);
        TestNode wrong = cluster.beginStart(leader).get();
        for (int i = 0; i < size; i++) {
          append(cluster.node(i), "through node " + i);
        }
        assertThat(wrong.scanned("chat", "a")).isEqualTo(3 + size);
      }
    }
  }

  /** A laptop after a weekend: for a while nobody knows whether the clock is right. */
  @Test
  void whatIsWrittenAfterALongSleepLivesAsLongAsItShould() throws Exception {
    AtomicLong sleptMillis = new AtomicLong();
    AtomicLong awakeMillis = new AtomicLong();
    TestCluster.Machine laptop =
        new TestCluster.Machine(
            () ->
                InstantSource.system().instant().plusMillis(sleptMillis.get() + awakeMillis.get()),
            () -> MonotonicClock.SYSTEM.millis() + awakeMillis.get(),
            new RealFileSystem());
    try (TestCluster cluster = TestCluster.start(directory, 1, _ -> laptop)) {
      TestNode node = cluster.node(0);
      node.createStore(
          "chat",
          StoreOptions.newBuilder()
              .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
              .setReplicas(1)
              .setTtlMs(Duration.ofHours(1).toMillis())
              .build());
      append(node, "before");
      sleptMillis.set(Duration.ofDays(3).toMillis());
      append(node, "after");
      // Long before its hour is over, for expiry takes in that the days have passed.
      awakeMillis.set(Duration.ofMinutes(10).toMillis());
      await().atMost(Duration.ofSeconds(60)).until(() -> node.scanned("chat", "a") < 2);
      assertThat(node.scanned("chat", "a")).isEqualTo(1);
    }
  }

  /** Whether entries may have expired is judged by the age of their store. */
  @Test
  void storesThatAreMadeDuringAndAfterAnErrorTellWhatHasExpired() throws Exception {
    StoreOptions brief =
        StoreOptions.newBuilder()
            .setSequenceMode(SequenceMode.SEQUENCE_MODE_MONOTONIC)
            .setReplicas(1)
            .setTtlMs(Duration.ofHours(1).toMillis())
            .build();
    List<String> stores = List.of("during", "after");
    try (TestCluster cluster = TestCluster.start(directory, 1)) {
      TestNode node = cluster.node(0);
      cluster.clockAhead(0).set(MONTH_MILLIS);
      node.createStore("during", brief);
      cluster.clockAhead(0).set(0);
      node.createStore("after", brief);
      stores.forEach(store -> node.append(store, "a", "expires"));
      cluster.clockAhead(0).set(Duration.ofHours(2).toMillis());
      for (String store : stores) {
        node.append(store, "a", "stays");
        var all = ScanRequest.newBuilder().setStore(store).setTimeline(TestNode.timeline("a"));
        ScanResponse read = node.timelines().scan(all.setFromSequenceId(1).build());
        assertThat(read.getEntriesList()).hasSize(1);
        assertThat(read.getCoverage().getStatus())
            .as(store)
            .isEqualTo(CoverageStatus.COVERAGE_STATUS_TRIMMED);
      }
    }
  }

  private static List<String> warnings(TestNode node) {
    return node.admin()
        .listNodes(ListNodesRequest.newBuilder().setSelfOnly(true).build())
        .getNodes(0)
        .getWarningsList();
  }

  /**
   * With a key, as clients do: an attempt from outside the dedup window would be refused, and one
   * that met an election may be repeated.
   */
  private static void append(TestNode node, String text) {
    AppendRequest request =
        AppendRequest.newBuilder()
            .setStore("chat")
            .setTimeline(TestNode.timeline("a"))
            .setMessage(TestNode.message(text))
            .setMessageKey(text)
            .setFirstAttemptTimeMs(InstantSource.system().millis())
            .build();
    await()
        .atMost(Duration.ofSeconds(60))
        .ignoreExceptionsMatching(Transient.FAILOVER)
        .until(() -> node.timelines().append(request).getSequenceId() > 0);
  }
}
