package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.ClusterVersions;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.InProcessCli;
import io.tideline.it.harness.PreviousRelease;
import io.tideline.server.node.TestNode;
import io.tideline.server.raft.ThinLink;
import io.tideline.tools.Main;
import io.tideline.tools.node.JavaLaunch;
import io.tideline.tools.node.LocalCluster;
import io.tideline.tools.node.NodePorts;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node of the previous release among nodes of this program, before and after finalize. */
@Tag("long")
class MixedVersionsIT {

  private static final Duration PATIENCE = Duration.ofSeconds(120);

  private static final int STARTS_MAX = 5;
  private static final TimelineKey TIMELINE = TimelineKey.of("chat", "a");

  /** Where node-2 listens, behind a link that the test can slow down. */
  private static final String HIDDEN = "127.0.0.3";

  /** Takes four times the pause after which a follower sends signs of life. */
  private static final int LONG_BYTES = 200_000;

  private static final int BYTES_PER_SECOND = 100_000;

  @TempDir Path directory;

  private final List<NodePorts> ports = NodePorts.free(4);
  private final Map<Integer, TestNode> nodes = new ConcurrentHashMap<>();
  private final List<ChildProcess> earlier = new ArrayList<>();

  @AfterEach
  void stopNodes() {
    earlier.forEach(ChildProcess::close);
    nodes.values().forEach(TestNode::close);
  }

  @Test
  void anOldFounderLeadsNewNodesAndIsRefusedAfterFinalize() throws Exception {
    int raftPort = ports.get(1).raft();
    try (Relay _ = new Relay(ports.get(1).grpc(), HIDDEN);
        ThinLink link = new ThinLink(raftPort, new InetSocketAddress(HIDDEN, raftPort));
        TidelineClient client = connect(1)) {
      ChildProcess old = startEarlier(data(0), place(0));
      await()
          .atMost(PATIENCE)
          .ignoreException(ConnectException.class)
          .until(() -> listens(ports.get(0).grpc()));
      // The founders see that one of them is older, so they do not finalize.
      FutureTask<TestNode> second = new FutureTask<>(() -> start(1));
      Thread.ofVirtual().start(second);
      start(2);
      var _ = second.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
      old.awaitOutput("ready: gRPC", PATIENCE);
      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () ->
                  assertThat(client.admin().versions().nodes())
                      .extracting(ClusterVersions.Node::supported)
                      .containsExactly("0.7", "0.8", "0.8"));
      assertThat(client.admin().versions().active()).isEqualTo("0.7");
      for (NodePorts asked : List.of(ports.get(0), ports.get(2))) {
        String command = "cluster health --endpoint 127.0.0.1:" + asked.grpc();
        await()
            .atMost(PATIENCE)
            .untilAsserted(
                () ->
                    assertThat(InProcessCli.run(0, command))
                        .contains("HEALTHY: 3 of 3", "waiting for node-1 (supports 0.7)"));
      }
      assertThatThrownBy(client.admin()::finalizeUpgrade)
          .hasMessageContaining("node-1 supports only version 0.7");

      writeOverAThinLinkFromTheOldLeader(client, link);

      old.terminate();
      var _ = old.awaitExit(PATIENCE);
      start(0);
      assertThat(client.admin().versions().active()).isEqualTo("0.7");
      assertThat(client.admin().finalizeUpgrade()).isEqualTo("0.8");
      Path identity = data(0).resolve("IDENTITY");
      await()
          .atMost(PATIENCE)
          .until(() -> Files.readString(identity).startsWith("tideline-data 7"));
      nodes.remove(0).close();

      assertEarlierIsRefused();
      start(0);
      assertThat(client.admin().nodes()).hasSize(3);
      assertThat(nodes.get(0).scanned("chat", "a")).isEqualTo(1);
    }
  }

  private void writeOverAThinLinkFromTheOldLeader(TidelineClient client, ThinLink link)
      throws Exception {
    StoreSpec spec =
        StoreSpec.builder("chat")
            .identifierField("name", IdentifierType.STRING)
            .replicas(3)
            .build();
    long partition = client.stores().create(spec).partitions().getFirst().partitionId();
    client.admin().setBalance(false);
    // Now each commit needs the member behind the link.
    nodes.remove(2).close();
    assertThat(client.admin().transferLeader(partition, "node-1")).isEqualTo("node-1");
    link.limit(BYTES_PER_SECOND);

    assertThat(client.append(TIMELINE, Message.of("text", "x".repeat(LONG_BYTES))).sequenceId())
        .isEqualTo(1);

    assertThat(link.carriedBytes()).isGreaterThan(LONG_BYTES);
    link.limit(0);
    start(2);
  }

  private void assertEarlierIsRefused() throws IOException {
    Map<Path, Integer> before = contentHashes(data(0));
    assertRefused(startEarlier(data(0), place(0)), "start the program that wrote it");
    assertThat(contentHashes(data(0))).isEqualTo(before);

    String tooOld = "is too old: the cluster was finalized at version 0.8";
    assertRefused(startEarlierFounderOnAnEmptyDisk(), tooOld);
    List<String> joining =
        List.of(
            "node.id=node-4",
            "cluster.join=127.0.0.1:" + ports.get(2).grpc(),
            "grpc.port=" + ports.get(3).grpc(),
            "raft.port=" + ports.get(3).raft(),
            "http.port=0");
    assertRefused(startEarlier(data(3), joining), tooOld);
  }

  /**
   * A founder asks the others once, and goes on without an answer after three seconds. A cold JVM
   * on a busy machine can miss that deadline, so such a start is repeated.
   */
  private ChildProcess startEarlierFounderOnAnEmptyDisk() throws IOException {
    for (int start = 1; ; start++) {
      ChildProcess node = startEarlier(directory.resolve("empty-" + start), place(0));
      await()
          .atMost(PATIENCE)
          .until(() -> !node.isAlive() || node.output().contains("waiting for a majority"));
      if (!node.isAlive() || start == STARTS_MAX) {
        return node;
      }
      node.kill9();
    }
  }

  private static void assertRefused(ChildProcess node, String cause) {
    assertThat(node.awaitExit(PATIENCE)).as(node.output()).isNotZero();
    assertThat(node.output()).contains(cause);
  }

  /** Without the locks, in which a process notes its id. */
  private static Map<Path, Integer> contentHashes(Path data) throws IOException {
    Map<Path, Integer> hashes = new TreeMap<>();
    try (Stream<Path> files = Files.walk(data)) {
      for (Path file : files.filter(f -> Files.isRegularFile(f) && !f.endsWith("LOCK")).toList()) {
        hashes.put(file, Arrays.hashCode(Files.readAllBytes(file)));
      }
    }
    return hashes;
  }

  private Path data(int node) {
    return directory.resolve(LocalCluster.nodeId(node));
  }

  private List<String> place(int node) {
    // By a name, a node may be called at another address than it listens on.
    return LocalCluster.place(node, LocalCluster.Hosts.loopback(3), ports).stream()
        .map(setting -> setting.replace("node-2=127.0.0.1", "node-2=localhost"))
        .toList();
  }

  private TestNode start(int node) throws Exception {
    List<String> settings = new ArrayList<>(place(node));
    if (node == 1) {
      settings.replaceAll(s -> s.startsWith("network.bind") ? "network.bind_address=" + HIDDEN : s);
    }
    TestNode started =
        TestNode.start(
            TestNode.config(data(node)).with(settings.toArray(String[]::new)),
            InstantSource.system());
    nodes.put(node, started);
    return started;
  }

  private ChildProcess startEarlier(Path data, List<String> settings) throws IOException {
    JavaLaunch here = JavaLaunch.likeThisProcess(Main.class.getName(), "384m").withQuickCompiler();
    JavaLaunch launch =
        new JavaLaunch(
            here.java(),
            here.jvmOptions(),
            PreviousRelease.newest().toolsJar().toString(),
            here.mainClass());
    List<String> arguments = new ArrayList<>(List.of("server", "--data", data.toString()));
    Stream.concat(
            settings.stream(),
            Stream.of(
                "memory.off_heap_bytes=256MiB",
                "log.segment_bytes=4MiB",
                "disk.reserve_bytes=1MiB"))
        .forEach(setting -> arguments.addAll(List.of("--set", setting)));
    String name = "earlier-" + earlier.size();
    ChildProcess node =
        ChildProcess.start(
            name, launch.command(arguments), Map.of(), directory.resolve(name + ".log"));
    earlier.add(node);
    return node;
  }

  private static boolean listens(int port) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", port)) {
      return socket.isConnected();
    }
  }

  private TidelineClient connect(int node) {
    return TidelineClient.builder()
        .addresses("127.0.0.1:" + ports.get(node).grpc())
        .deadline(PATIENCE)
        .build();
  }
}
