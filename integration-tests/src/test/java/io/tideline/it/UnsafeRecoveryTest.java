package io.tideline.it;

import static io.tideline.it.harness.InProcessCli.run;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.InProcessCli.Told;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.Transient;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.host.NotAMemberException;
import io.tideline.server.node.ServerMain;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.tls.TestCertificates;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.node.JavaLaunch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code cluster unsafe-recover} on whole nodes that have lost most of their disks. */
@Tag("slow")
class UnsafeRecoveryTest {

  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final String SHORT_ELECTIONS = "raft.election_timeout_ms=1s";

  /** The commands of docs/operating/recovery.md. */
  private static final String PREVIEW =
      "$ tideline cluster unsafe-recover --config conf/tideline.yaml --lost node-2,node-3";

  private static final String CONFIRMATION =
      "tideline cluster unsafe-recover --config conf/tideline.yaml --lost node-2,node-3 --yes";

  @TempDir Path directory;

  @Test
  void theThirdDiskGoesOnAndTheOtherTwoAreFenced() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3, null, SHORT_ELECTIONS);
        TidelineClient client = connect(cluster, 0, 1, 2)) {
      TestNode survivor = cluster.node(0);
      survivor.createStore("chat", copies(3), "m");
      survivor.createStore("feed", copies(3, SequenceMode.SEQUENCE_MODE_MONOTONIC));
      append(survivor, "chat", "a");
      append(survivor, "chat", "z");
      assertThat(recover(cluster, 0, "--lost", "n2,n3", "--yes").ended(ExitCode.FAILED))
          .contains("have a majority on n1, n2, n3; nothing was changed");
      assertThat(scanned(survivor, "chat", "a") + scanned(survivor, "chat", "z")).isEqualTo(2);

      cluster.stop(0);
      long lostId = append(cluster.node(1), "chat", "a");
      long lostTimelineId = append(cluster.node(1), "chat", "new");
      long lostFeedId = append(cluster.node(1), "feed", "a");
      cluster.node(1).createStore("lost", copies(1));
      long lostPartition = partitionIds(cluster.node(1), "chat").getLast() + 2;
      lose(cluster, 1, 2);
      Future<TestNode> starting = cluster.beginStart(0);
      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () ->
                  assertThat(health(cluster, 0, "--timeout", "1s").text())
                      .contains("tideline cluster unsafe-recover"));
      assertThat(doctor(cluster)).contains("tideline cluster unsafe-recover");
      assertThat(recover(cluster, 0, "--lost", "n2", "--yes").ended(ExitCode.FAILED))
          .contains("no answer from n3");
      assertThat(recover(cluster, 0, "--lost", "n2,n3,n9", "--yes").ended(ExitCode.FAILED))
          .contains("--lost names n9, but the cluster's nodes are [n1, n2, n3]");
      assertThat(asWritten(cluster, PREVIEW).ended(ExitCode.USAGE))
          .contains(
              "Surviving nodes: n1. Fenced: n2, n3.",
              "The catalog goes on from n1",
              "REVOCATIONS",
              "Nodes that joined later are fenced too",
              "Store chat: 2 of 2 partitions go on from one copy. Writes after 20",
              "nothing was changed");
      assertThat(starting).isNotDone();

      assertThat(asWritten(cluster, CONFIRMATION).ended(ExitCode.OK)).contains("Recovered.");
      survivor = starting.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
      assertThat(scanned(survivor, "chat", "a")).isEqualTo(1);
      assertThat(append(survivor, "chat", "a")).isGreaterThan(lostId);
      assertThat(append(survivor, "chat", "new")).isGreaterThan(lostTimelineId);
      assertThat(append(survivor, "feed", "a")).isGreaterThan(lostFeedId);
      survivor.createStore("lost", copies(1));
      assertThat(partitionIds(survivor, "lost").getFirst()).isGreaterThan(lostPartition);
      assertThat(asWritten(cluster, CONFIRMATION).ended(ExitCode.OK)).contains("Recovered before");
      TimelineKey timeline = TimelineKey.of("chat", "z");
      Message message = Message.builder().put("text", "x").build();
      var _ = client.append(timeline, message);

      // The old disks turn up while the survivor is away, and have a majority among themselves.
      cluster.stop(0);
      bringBack(1, 2);
      cluster.start(1, 2);
      assertThatThrownBy(() -> client.withDeadline(Duration.ofSeconds(1)).append(timeline, message))
          .isInstanceOf(TidelineException.class);
      assertThat(scanned(cluster.node(1), "chat", "z")).isEqualTo(1);
      cluster.start(0);
      for (int old : List.of(1, 2)) {
        assertThat(cluster.node(old).server().whenFatal())
            .succeedsWithin(PATIENCE)
            .isInstanceOf(NotAMemberException.class);
      }
      cluster.stop(1, 2);
      for (Future<TestNode> old : List.of(cluster.beginStart(1), cluster.beginStart(2))) {
        assertThatThrownBy(() -> old.get(PATIENCE.toSeconds(), TimeUnit.SECONDS))
            .hasMessageContaining("is fenced");
      }

      lose(cluster, 1, 2);
      cluster.start(1, 2);
      awaitHealthy(cluster, 0);
      cluster.stop(0);
      assertThat(scanned(cluster.node(1), "chat", "a")).isEqualTo(2);
      assertThat(scanned(cluster.node(2), "chat", "z")).isEqualTo(2);
    }
  }

  @Test
  @Tag("long")
  void ofTwoSurvivorsTheMoreAdvancedWinsAndThenOneOfTwoVoters() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 5, null, SHORT_ELECTIONS)) {
      cluster.node(0).createStore("chat", copies(5));
      append(cluster.node(0), "chat", "a");
      cluster.stop(0);
      TestNode ahead = cluster.node(1);
      append(ahead, "chat", "a");
      // The node that is down has neither the successors, nor the catalog's word of them.
      var _ =
          patiently(
              () ->
                  ahead
                      .admin()
                      .splitPartition(
                          SplitPartitionRequest.newBuilder()
                              .setPartitionId(partitionIds(ahead, "chat").getFirst())
                              .setSplitPoint(TestNode.timeline("m"))
                              .build()));
      append(ahead, "chat", "z");
      assertThat(scanned(ahead, "chat", "a") + scanned(ahead, "chat", "z")).isEqualTo(3);
      lose(cluster, 2, 3, 4);
      await()
          .atMost(PATIENCE)
          .untilAsserted(() -> assertThat(health(cluster, 1).text()).contains("unsafe-recover"));
      Future<TestNode> behind = cluster.beginStart(0);

      assertThat(awaitRecovery(cluster, 0, "--lost", "n3,n4,n5"))
          .contains("The catalog goes on from n2", "Store chat: 2 of 2 partitions");
      TestNode caughtUp = behind.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
      assertThat(scanned(caughtUp, "chat", "a") + scanned(caughtUp, "chat", "z")).isEqualTo(3);
      long id = append(caughtUp, "chat", "a");
      assertThat(id).isGreaterThan(3);

      // Now each partition has two voters, and the catalog one. That one's disk is lost too.
      await()
          .atMost(PATIENCE)
          .until(
              () ->
                  caughtUp.partitions("chat").stream()
                      .allMatch(copy -> copy.getRole().matches("FOLLOWER|LEADER")));
      assertThat(scanned(caughtUp, "chat", "a")).isEqualTo(3);
      lose(cluster, 1);
      assertThat(awaitRecovery(cluster, 0, "--lost", "n2,n3,n4,n5"))
          .contains("The catalog goes on from n1", "Store chat: 2 of 2 partitions");
      assertThat(scanned(caughtUp, "chat", "a")).isEqualTo(3);
      assertThat(append(caughtUp, "chat", "a")).isGreaterThan(id + 1);
      cluster.start(1, 2, 3, 4);
      awaitHealthy(cluster, 0);
    }
  }

  @Test
  @Tag("long")
  void withAMajorityOfTheCatalogOnlyPartitionsWithoutOneAreTouched() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 5, null, SHORT_ELECTIONS)) {
      TestNode node = cluster.node(0);
      node.createStore("wide", copies(5));
      node.createStore("chat", copies(3), "b", "c", "d", "e");
      node.createStore("sole", copies(1), "b", "c", "d", "e");
      List<String> timelines = List.of("a", "b", "c", "d", "e");
      for (String timeline : timelines) {
        append(node, "chat", timeline);
        append(node, "sole", timeline);
      }
      append(node, "wide", "a");
      for (int i = 0; i < 3; i++) {
        for (String timeline : timelines) {
          assertThat(scanned(cluster.node(i), "chat", timeline)).isEqualTo(1);
        }
      }
      lose(cluster, 3, 4);

      assertThat(awaitRecovery(cluster, 0, "--lost", "n4,n5"))
          .contains("Store chat: 2 of 5 partitions go on", "NO COPY LEFT")
          .doesNotContain("The catalog", "wide");
      assertThat(append(node, "wide", "a")).isEqualTo(2);
      assertThat(timelines).allMatch(timeline -> scanned(node, "chat", timeline) == 1);
      assertThat(timelines).filteredOn(one -> append(node, "chat", one) == 2).hasSize(3);
      assertThat(timelines).filteredOn(one -> scanned(node, "sole", one) == 0).hasSize(2);
      assertThat(timelines).allMatch(timeline -> append(node, "sole", timeline) > 1);
      cluster.start(3, 4);
      awaitHealthy(cluster, 0);
    }
  }

  @Test
  @Tag("long")
  void aNodeThatJoinedWhileTheAskedOneWasDownIsNotFenced() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3, null, SHORT_ELECTIONS)) {
      // From the first join on, the catalog lists the nodes.
      cluster.join(0, SHORT_ELECTIONS).createStore("early", copies(1));
      cluster.stop(0);
      TestNode newcomer = cluster.join(1, SHORT_ELECTIONS);
      newcomer.createStore("late", copies(3));
      lose(cluster, 1, 2, 3);
      Future<TestNode> behind = cluster.beginStart(0);

      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () ->
                  assertThat(recover(cluster, 0, "--lost", "n2,n3,n4").text())
                      .contains("Surviving nodes: n1, n5.", "The catalog goes on from n5"));
      awaitRecovery(cluster, 0, "--lost", "n2,n3,n4");

      assertThat(append(behind.get(PATIENCE.toSeconds(), TimeUnit.SECONDS), "late", "a"))
          .isPositive();
      assertThat(scanned(newcomer, "late", "a")).isEqualTo(1);
    }
  }

  /** The catalog keeps the order to go on alone, and the log no longer shows that it was obeyed. */
  @Test
  @Tag("long")
  void aRecoveredCopyThatLaterLosesItsTablesIsCopiedFromTheOthers() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3, null, SHORT_ELECTIONS)) {
      cluster.node(0).createStore("chat", copies(3));
      append(cluster.node(0), "chat", "a");
      assertThat(scanned(cluster.node(0), "chat", "a")).isEqualTo(1);
      long partitionId = partitionIds(cluster.node(0), "chat").getFirst();
      lose(cluster, 1, 2);
      awaitRecovery(cluster, 0, "--lost", "n2,n3");
      cluster.start(1, 2);
      awaitHealthy(cluster, 0);
      long id = append(cluster.node(0), "chat", "a");
      run(List.of("store", "compact", "chat", "--endpoint", cluster.grpcAddress(0)))
          .ended(ExitCode.OK);

      // Last, or the entry of a new leader would be left in its log.
      cluster.stop(1, 2);
      cluster.stop(0);
      Files.move(
          data(0).resolve("partitions").resolve(Long.toString(partitionId)),
          directory.resolve("lost-tables"));
      cluster.start(0, 1, 2);

      assertThat(scanned(cluster.node(0), "chat", "a")).isEqualTo(2);
      assertThat(append(cluster.node(0), "chat", "a")).isEqualTo(id + 1);
      awaitHealthy(cluster, 0);
    }
  }

  /** The catalog has two voters, and one of them is back on an empty disk. */
  @Test
  @Tag("long")
  void oneOfTwoFoundersGoesOnWithTls() throws Exception {
    TestCertificates certificates = new TestCertificates(directory.resolve("certs"));
    try (TestCluster cluster =
        TestCluster.startSecure(directory, 2, certificates, SHORT_ELECTIONS)) {
      cluster.node(0).createStore("chat", copies(1), "m");
      append(cluster.node(0), "chat", "a");
      append(cluster.node(0), "chat", "z");
      cluster.stop(0);
      lose(cluster, 1);
      List<Future<TestNode>> starting = List.of(cluster.beginStart(0), cluster.beginStart(1));

      assertThat(awaitRecovery(cluster, 1))
          .contains("Surviving nodes: n1, n2. Fenced: none.", "The catalog goes on from n1");
      for (Future<TestNode> start : starting) {
        TestNode node = start.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        assertThat(scanned(node, "chat", "a") + scanned(node, "chat", "z")).isEqualTo(1);
      }
      assertThat(List.of("a", "z")).allMatch(one -> append(cluster.node(1), "chat", one) > 1);
    }
  }

  @Test
  @Tag("long")
  void aRecoveryThatIsKilledAtEachStepIsRepeated() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3, null, SHORT_ELECTIONS)) {
      cluster.node(0).createStore("chat", copies(3), "m");
      append(cluster.node(0), "chat", "a");
      assertThat(scanned(cluster.node(0), "chat", "a")).isEqualTo(1);
      SplitPartitionRequest split =
          SplitPartitionRequest.newBuilder()
              .setPartitionId(partitionIds(cluster.node(0), "chat").getFirst())
              .setSplitPoint(TestNode.timeline("f"))
              .build();
      cluster.stop(0);
      // The survivor has the split in its log and no successors, so the recovery undoes it.
      killedAt(
          Failpoint.SPLIT_COMMITTED,
          cluster,
          () -> {
            if (health(cluster, 0).exitCode() == ExitCode.OK) {
              var _ = patiently(() -> cluster.node(1).admin().splitPartition(split));
            }
          });
      lose(cluster, 1, 2);

      killedAt(Failpoint.RECOVERY_LOGGED, cluster);
      killedAt(Failpoint.RECOVERY_DECIDED, cluster);
      killedAt(Failpoint.RECOVERY_PARTITION_FORCED, cluster);

      cluster.start(0);
      assertThat(awaitRecovery(cluster, 0, "--lost", "n2,n3")).contains("Recovered before");
      assertThat(scanned(cluster.node(0), "chat", "a")).isEqualTo(1);
      assertThat(partitionIds(cluster.node(0), "chat")).hasSize(2).contains(split.getPartitionId());
      assertThat(append(cluster.node(0), "chat", "a")).isGreaterThan(2);
      assertThat(append(cluster.node(0), "chat", "z")).isGreaterThan(2);
    }
  }

  @Test
  void thePageHasTheCommandsThatAreRunHere() throws IOException {
    Path root = Path.of("").toAbsolutePath();
    root = Files.isDirectory(root.resolve("docs")) ? root : root.resolve("..");
    assertThat(Files.readAllLines(root.resolve("docs/operating/recovery.md")))
        .contains(PREVIEW, CONFIRMATION);
  }

  /** Runs the first node in a process, and recovers until that ends. */
  private void killedAt(Failpoint step, TestCluster cluster) throws Exception {
    killedAt(
        step,
        cluster,
        () -> {
          if (recover(cluster, 0, "--lost", "n2,n3").exitCode() == ExitCode.USAGE) {
            var _ = recover(cluster, 0, "--lost", "n2,n3", "--yes");
          }
        });
  }

  /** Runs the first node in a process until that ends at a step, to which {@code cause} leads. */
  private void killedAt(Failpoint step, TestCluster cluster, Cause cause) throws Exception {
    Path armed = Files.createDirectory(directory.resolve("at-" + step));
    Files.createFile(armed.resolve(step.name()));
    List<String> command =
        JavaLaunch.likeThisProcess(ServerMain.class.getName(), "256m")
            .withQuickCompiler()
            .command(List.of("--config", configFile(cluster, 0).toString()));
    command.addAll(1, List.of("-ea", "-Dtideline.failpoints=" + armed));
    Path log = armed.resolve("log");
    Process node =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      await().atMost(PATIENCE).until(() -> ended(node, cause));
      assertThat(node.exitValue()).as(Files.readString(log)).isEqualTo(Failpoint.EXIT_CODE);
    } finally {
      node.destroyForcibly().waitFor();
    }
  }

  private static boolean ended(Process node, Cause cause) throws IOException {
    if (node.isAlive()) {
      cause.attempt();
    }
    return !node.isAlive();
  }

  /** What leads a node to a failpoint. It is attempted until the node has ended. */
  private interface Cause {
    void attempt() throws IOException;
  }

  private static StoreOptions copies(int replicas) {
    return copies(replicas, SequenceMode.SEQUENCE_MODE_DENSE);
  }

  private static StoreOptions copies(int replicas, SequenceMode mode) {
    return StoreOptions.newBuilder().setSequenceMode(mode).setReplicas(replicas).build();
  }

  private static TidelineClient connect(TestCluster cluster, int... nodes) {
    return TidelineClient.connect(
        Arrays.stream(nodes).mapToObj(cluster::grpcAddress).toArray(String[]::new));
  }

  /** With a message key, so that it is written once however often it is tried. */
  private static long append(TestNode node, String store, String timeline) {
    AppendRequest request =
        TestNode.appending(store, timeline, "x").toBuilder()
            .setMessageKey(UUID.randomUUID().toString())
            .build();
    return patiently(() -> node.timelines().append(request)).getSequenceId();
  }

  private static int scanned(TestNode node, String store, String timeline) {
    return patiently(() -> node.scanned(store, timeline));
  }

  private static <T> T patiently(Callable<T> call) {
    return await()
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsMatching(Transient.REOPENING.or(Transient.RESHAPING))
        .until(call, _ -> true);
  }

  private static List<Long> partitionIds(TestNode node, String store) {
    return node.partitions(store).stream()
        .map(PartitionStatus::getPartition)
        .map(partition -> partition.getPartitionId())
        .sorted()
        .toList();
  }

  /** Stops nodes, and takes their data directories away. */
  private void lose(TestCluster cluster, int... nodes) throws IOException {
    cluster.stop(nodes);
    for (int node : nodes) {
      Files.move(data(node), lost(node));
    }
  }

  private void bringBack(int... nodes) throws IOException {
    for (int node : nodes) {
      Files.move(lost(node), data(node));
    }
  }

  private Path data(int node) {
    return directory.resolve("n" + (node + 1));
  }

  private Path lost(int node) {
    return directory.resolve("lost-n" + (node + 1));
  }

  private Path configFile(TestCluster cluster, int node) throws IOException {
    NodeConfig config = cluster.config(node);
    List<String> lines = new ArrayList<>();
    for (ConfigKey key :
        List.of(ConfigKey.NODE_ID, ConfigKey.CLUSTER_MEMBERS, ConfigKey.TLS_DIRECTORY)) {
      lines.add(key.key() + ": \"" + config.text(key) + "\"");
    }
    for (ConfigKey key : List.of(ConfigKey.GRPC_PORT, ConfigKey.RAFT_PORT, ConfigKey.HTTP_PORT)) {
      lines.add(key.key() + ": " + config.count(key));
    }
    lines.add("node.data_directory: " + data(node));
    lines.add("memory.off_heap_bytes: 128MiB");
    lines.add("log.segment_bytes: 4MiB");
    return Files.write(directory.resolve("n" + (node + 1) + ".yaml"), lines);
  }

  private Told asWritten(TestCluster cluster, String command) throws IOException {
    String file = configFile(cluster, 0).toString();
    return run(
        Stream.of(command.replace("$ ", "").replace("node-", "n").split(" "))
            .skip(1)
            .map(word -> word.equals("conf/tideline.yaml") ? file : word)
            .toList());
  }

  private Told recover(TestCluster cluster, int node, String... options) throws IOException {
    String file = configFile(cluster, node).toString();
    return run(
        Stream.concat(Stream.of("cluster", "unsafe-recover", "--config", file), Stream.of(options))
            .toList());
  }

  /** Confirms a recovery once all survivors have opened their ports. */
  private String awaitRecovery(TestCluster cluster, int node, String... options)
      throws IOException {
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () -> {
              Told preview = recover(cluster, node, options);
              assertThat(preview.exitCode()).as(preview.text()).isIn(ExitCode.USAGE, ExitCode.OK);
            });
    String[] confirmed =
        Stream.concat(Stream.of(options), Stream.of("--yes")).toArray(String[]::new);
    return recover(cluster, node, confirmed).ended(ExitCode.OK);
  }

  private String doctor(TestCluster cluster) throws IOException {
    return run(List.of("doctor", "--quick", "--config", configFile(cluster, 0).toString())).text();
  }

  private static void awaitHealthy(TestCluster cluster, int node) {
    await().atMost(PATIENCE).untilAsserted(() -> health(cluster, node).ended(ExitCode.OK));
  }

  private static Told health(TestCluster cluster, int node, String... options) {
    List<String> arguments =
        new ArrayList<>(List.of("cluster", "health", "--endpoint", cluster.grpcAddress(node)));
    arguments.addAll(List.of(options));
    return run(arguments);
  }
}
