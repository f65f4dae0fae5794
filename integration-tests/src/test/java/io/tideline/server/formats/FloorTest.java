package io.tideline.server.formats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.InProcessCli;
import io.tideline.it.harness.PreviousRelease;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.command.Command;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.ReplicaFitness;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.tools.cli.ExitCode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What nodes do with the directories of release 0.5 while one of the three members is missing. */
@NullMarked
@Tag("slow")
final class FloorTest {

  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final KeptMessenger KEPT = new KeptMessenger(PreviousRelease.V0_5);
  private static final String CAUSE =
      "serves only administration, because cluster version 0.5 is below 0.7";
  private static final String WAY_OUT = "once every member runs release 0.8";

  @TempDir private Path directory;

  @Test
  void everyPortRefusesUntilTheLostMemberIsRemoved() throws Exception {
    try (TestCluster cluster = unpack()) {
      cluster.start(0, 1);

      assertEveryPortRefuses(cluster);
      assertPartitionsTakeNoWrites(cluster);
      assertThat(get(cluster.node(0), "/health/ready").body()).contains(CAUSE);
      assertThat(tideline(cluster, "cluster health").text())
          .contains("UNAVAILABLE", CAUSE, WAY_OUT, "node n3 does not answer");
      assertThat(tideline(cluster, "node upgrade-check n3").text())
          .contains("should not be stopped", CAUSE);
      assertThat(tideline(cluster, "store alter chat_inboxes --dedup-window 1h").text())
          .contains("needs cluster version 0.7");

      for (String store : List.of("chat_conversations", "chat_inboxes", "chat_memberships")) {
        var _ =
            tideline(cluster, "store alter " + store + " --replicas 1 --yes").ended(ExitCode.OK);
      }
      var _ = tideline(cluster, "node remove n3").ended(ExitCode.OK);

      assertServes(cluster);
      await()
          .atMost(PATIENCE)
          .until(() -> get(cluster.node(0), "/health/ready").statusCode() == 200);
    }
  }

  /** The way out for a store whose only replica was on that member. */
  @Test
  @Tag("long")
  void storesAreDroppedSoThatTheLostMemberCanBeRemoved() throws Exception {
    try (TestCluster cluster = unpack()) {
      cluster.start(0, 1);

      for (String store : List.of("chat_conversations", "chat_inboxes", "chat_memberships")) {
        var _ = tideline(cluster, "store drop " + store + " --yes").ended(ExitCode.OK);
        var _ = tideline(cluster, "store purge " + store + " --yes").ended(ExitCode.OK);
      }
      var _ = tideline(cluster, "node remove n3").ended(ExitCode.OK);

      await()
          .atMost(PATIENCE)
          .until(() -> get(cluster.node(0), "/health/ready").statusCode() == 200);
    }
  }

  @Test
  @Tag("long")
  void aMemberOnAnEmptyDiskTakesThePlaceOfTheLostOne() throws Exception {
    try (TestCluster cluster = unpack()) {
      cluster.start(0, 1);
      Files.move(directory.resolve("n3"), directory.resolve("lost"));
      cluster.configure(2, "cluster.join=" + cluster.grpcAddress(0));

      cluster.start(2);

      assertServes(cluster);
    }
  }

  @Test
  @Tag("long")
  void theSurvivorOfAnUnsafeRecoveryWaitsForNoFencedMember() throws Exception {
    try (TestCluster cluster = unpack()) {
      Future<TestNode> survivor = cluster.beginStart(0);
      String recover = "cluster unsafe-recover --config " + configFile(cluster) + " --lost n2,n3";
      await().atMost(PATIENCE).untilAsserted(() -> InProcessCli.run(ExitCode.USAGE, recover));

      var _ = InProcessCli.run(ExitCode.OK, recover + " --yes");

      var _ = survivor.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
      try (TidelineClient client = connect(cluster, PATIENCE)) {
        var _ = client.messenger("chat").send("team", "ana", Message.of("text", "six"));
        assertThat(client.admin().versions().active()).isEqualTo("0.7");
      }
    }
  }

  /** {@code FullStopIT} asks the Tablestore port, whose clients need a node with today's time. */
  private void assertEveryPortRefuses(TestCluster cluster) throws Exception {
    TestNode node = cluster.node(0);
    assertThatThrownBy(() -> node.timelines().scan(ScanRequest.getDefaultInstance()))
        .hasMessageContainingAll("UNAVAILABLE", CAUSE, WAY_OUT);
    SyncInboxRequest tail = SyncInboxRequest.getDefaultInstance();
    assertThatThrownBy(
            () -> InboxServiceGrpc.newBlockingStub(node.channel()).tailInbox(tail).next())
        .hasMessageContaining(CAUSE);
    try (TidelineClient multiplexed = connect(cluster, Duration.ofSeconds(2))) {
      assertThatThrownBy(() -> multiplexed.head(TimelineKey.of("chat_conversations", "team")))
          .hasMessageContaining(CAUSE);
    }

    HttpResponse<String> scan =
        send(
            HttpRequest.newBuilder(uri(node, "/tideline.v1.TimelineService/Scan"))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString("{\"store\":\"chat_conversations\"}")));
    assertThat(scan.statusCode()).isEqualTo(503);
    assertThat(scan.body()).contains(CAUSE);
  }

  /** This covers a call that is let in before its partition has learnt the version. */
  private static void assertPartitionsTakeNoWrites(TestCluster cluster) {
    long id =
        cluster.node(0).partitions("chat_conversations").getFirst().getPartition().getPartitionId();
    List<PartitionReplica> replicas =
        cluster.nodes().stream()
            .map(node -> node.server().replicas().replica(id).orElseThrow())
            .toList();
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () ->
                assertThat(replicas)
                    .map(replica -> replica.write(List.of(new Command.Flush()), false).join())
                    .allMatch(WriteOutcome.Refused.class::isInstance)
                    .anyMatch(
                        refused ->
                            refused.toString().contains("has not reached cluster version 0.7")));
    assertThat(replicas)
        .map(ReplicaFitness::unfitToLead)
        .allMatch(why -> why.contains("below cluster version"));
  }

  private static void assertServes(TestCluster cluster) {
    try (TidelineClient client = connect(cluster, PATIENCE)) {
      KEPT.assertWhole(client);
      assertThat(client.admin().versions().active()).isEqualTo("0.7");
    }
  }

  private TestCluster unpack() throws Exception {
    TestCluster.Machine machine =
        new TestCluster.Machine(
            KEPT.unpack(directory), MonotonicClock.SYSTEM, new RealFileSystem());
    return TestCluster.stoppedOn(directory, 3, _ -> machine);
  }

  private Path configFile(TestCluster cluster) throws IOException {
    NodeConfig config = cluster.config(0);
    return Files.write(
        directory.resolve("n1.yaml"),
        List.of(
            "node.id: n1",
            "cluster.members: \"" + config.text(ConfigKey.CLUSTER_MEMBERS) + "\"",
            "grpc.port: " + config.count(ConfigKey.GRPC_PORT),
            "raft.port: " + config.count(ConfigKey.RAFT_PORT)));
  }

  private static InProcessCli.Told tideline(TestCluster cluster, String command) {
    return InProcessCli.run(
        List.of((command + " --timeout 2m --endpoint " + cluster.grpcAddress(0)).split(" ")));
  }

  private static TidelineClient connect(TestCluster cluster, Duration deadline) {
    return TidelineClient.builder().addresses(cluster.grpcAddress(0)).deadline(deadline).build();
  }

  private static HttpResponse<String> get(TestNode node, String path) throws Exception {
    return send(HttpRequest.newBuilder(uri(node, path)));
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  private static URI uri(TestNode node, String path) {
    return URI.create("http://" + node.server().info().address().httpAddress() + path);
  }
}
