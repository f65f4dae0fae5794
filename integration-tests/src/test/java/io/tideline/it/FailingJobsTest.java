package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.InProcessCli;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.FaultFileSystem;
import io.tideline.lsm.testing.FaultRule;
import io.tideline.lsm.testing.FaultRule.Fault;
import io.tideline.lsm.testing.FaultRule.Operation;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.node.TestCluster;
import io.tideline.tools.cli.ExitCode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Plants causes on one node's disk, and reads what {@code cluster health} says of its jobs. */
@NullMarked
@Tag("long")
final class FailingJobsTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private final FaultFileSystem disk = new FaultFileSystem(new RealFileSystem(), 1);
  private TestCluster cluster;
  private TidelineClient client;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    cluster =
        TestCluster.start(
            directory,
            1,
            _ -> new TestCluster.Machine(InstantSource.system(), MonotonicClock.SYSTEM, disk),
            "health.patience_ms=500ms");
    cluster.awaitNewestVersion();
    client = TidelineClient.connect(cluster.grpcAddress(0));
  }

  @AfterEach
  void stop() {
    disk.disarm();
    client.close();
    cluster.close();
  }

  @Test
  void aStoreThatCannotBeDeleted() {
    var _ = client.stores().create(chat().build());
    var _ = client.stores().drop("chat");
    disk.arm(
        FaultRule.always(
            Fault.IO_ERROR,
            Set.of(Operation.DELETE, Operation.RENAME),
            file -> file.toString().contains("/partitions/1")));

    client.stores().purge("chat");

    assertReportedUntilTheDiskIsWell("keeps failing to delete store chat");
  }

  @Test
  void aCompactionThatCannotWrite() {
    var _ = client.stores().create(chat().build());
    disk.arm(
        FaultRule.always(
            Fault.IO_ERROR,
            Set.of(Operation.WRITE),
            _ -> Thread.currentThread().getName().contains("compact")));

    for (int i = 0; i < 12; i++) {
      var _ = client.append(TimelineKey.of("chat", "a"), Message.of("text", "x"));
      var _ =
          cluster
              .node(0)
              .admin()
              .flushPartitions(FlushPartitionsRequest.newBuilder().setPartitionId(1).build());
    }

    assertReportedUntilTheDiskIsWell("keeps failing to compact partition 1");
  }

  @Test
  void aStoreWhoseLoadHasNotEndedIsNamedButNoProblem() {
    var _ = client.stores().create(chat().loading("copy").build());

    assertThat(InProcessCli.run(ExitCode.OK, "cluster health --endpoint " + cluster.grpcAddress(0)))
        .contains("Incomplete, and closed to writes: chat.");
  }

  @Test
  void statusHasTheVerdictOfHealthOnAFrozenConversation() {
    Messenger chat = client.messenger("chat").createStores();
    var _ = chat.join("team", "ana");

    client
        .history()
        .conversations(chat.store())
        .inPlace(Identifier.of("team"))
        .freeze(Instant.now().plusSeconds(60));

    await().atMost(PATIENCE).untilAsserted(() -> assertThat(health()).contains("is frozen"));
    assertThat(InProcessCli.run(ExitCode.OK, "cluster status --endpoint " + cluster.grpcAddress(0)))
        .containsPattern("CLUSTER +DEGRADED");
  }

  private static StoreSpec.Builder chat() {
    return StoreSpec.builder("chat").identifierField("conversation", IdentifierType.STRING);
  }

  private void assertReportedUntilTheDiskIsWell(String what) {
    await().atMost(PATIENCE).untilAsserted(() -> assertThat(health()).contains("DEGRADED", what));
    disk.disarm();
    await().atMost(PATIENCE).untilAsserted(() -> assertThat(health()).startsWith("HEALTHY"));
  }

  private String health() {
    return InProcessCli.run(List.of("cluster", "health", "--endpoint", cluster.grpcAddress(0)))
        .text();
  }
}
