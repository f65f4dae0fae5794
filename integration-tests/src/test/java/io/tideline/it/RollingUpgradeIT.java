package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.ClusterVersions;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchScope;
import io.tideline.client.search.SearchSpec;
import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.InProcessCli;
import io.tideline.it.harness.PreviousRelease;
import io.tideline.manager.ClusterVersion;
import io.tideline.tools.Main;
import io.tideline.tools.node.JavaLaunch;
import io.tideline.tools.node.LocalCluster;
import io.tideline.tools.node.NodePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A cluster of the previous release is upgraded node by node, and one node goes back on the way.
 */
@Tag("long")
final class RollingUpgradeIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final int NODES = 3;
  private static final TimelineKey TIMELINE = TimelineKey.of("chat", "a");

  @TempDir private Path directory;

  private final List<NodePorts> ports = NodePorts.free(NODES);
  private final Map<Integer, ChildProcess> nodes = new TreeMap<>();
  private final List<Message> written = new ArrayList<>();
  private int starts;

  @AfterEach
  void stopNodes() {
    nodes.values().forEach(ChildProcess::close);
  }

  @Test
  void oldAndNewNodesServeAtEveryStep() throws IOException {
    JavaLaunch current =
        JavaLaunch.likeThisProcess(Main.class.getName(), "384m").withQuickCompiler();
    String jar = PreviousRelease.newest().toolsJar().toString();
    JavaLaunch old = new JavaLaunch(current.java(), current.jvmOptions(), jar, current.mainClass());
    for (int node = 0; node < NODES; node++) {
      start(node, old);
    }
    nodes.values().forEach(node -> node.awaitOutput("ready: gRPC", TIMEOUT));
    createStore();
    assertEachNodeServes();

    replace(0, current);
    assertJobsRunThrough(0);
    assertJobsRunThrough(1);
    replace(1, current);
    replace(0, old);
    replace(2, current);
    replace(0, current);

    try (TidelineClient client = connect(0)) {
      assertThat(client.admin().finalizeUpgrade()).isEqualTo(ClusterVersion.NEWEST.toString());
    }
  }

  private void createStore() {
    try (TidelineClient client = connect(0)) {
      await()
          .atMost(TIMEOUT)
          .until(() -> client.admin().versions().active().equals(ClusterVersion.FLOOR.toString()));
      StoreSpec spec =
          StoreSpec.builder("chat")
              .identifierField("name", IdentifierType.STRING)
              .replicas(NODES)
              .build();
      var _ = client.stores().create(spec);
    }
    tideline(0, "store index add chat text:text");
  }

  private void replace(int node, JavaLaunch program) {
    tideline(node, "node upgrade-check " + LocalCluster.nodeId(node) + " --wait 3m");
    ChildProcess stopped = nodes.get(node);
    stopped.terminate();
    assertThat(stopped.awaitExit(TIMEOUT)).as(stopped.output()).isZero();
    start(node, program);
    nodes.get(node).awaitOutput("ready: gRPC", TIMEOUT);
    assertEachNodeServes();
  }

  private void assertEachNodeServes() {
    for (int node = 0; node < NODES; node++) {
      try (TidelineClient client = connect(node)) {
        await()
            .atMost(TIMEOUT)
            .untilAsserted(
                () ->
                    assertThat(client.admin().versions().nodes())
                        .extracting(ClusterVersions.Node::supported)
                        .hasSize(NODES)
                        .doesNotContain(""));
        written.add(Message.of("text", "message " + written.size()));
        assertThat(client.append(TIMELINE, written.getLast()).sequenceId())
            .isEqualTo(written.size());
        assertHasAllMessages(client, TIMELINE);
        assertFindsAllMessages(client);
      }
    }
  }

  /** Both versions write to one index. */
  private void assertFindsAllMessages(TidelineClient client) {
    var _ = client.append(TimelineKey.of("chat", "b"), Message.of("text", "message elsewhere"));
    SearchSpec search =
        SearchSpec.builder("chat", Query.match("text", "message"))
            .scope(SearchScope.timelines(List.of(TIMELINE.identifier())))
            .build();
    assertThat(client.search().messages(search).hits())
        .extracting(hit -> hit.entry().message())
        .isEqualTo(written.reversed());
  }

  /** These make the asked node call the others. */
  private void assertJobsRunThrough(int node) {
    Path target = directory.resolve("backups-" + node);
    String copy = "copy" + node;
    tideline(node, "store compact chat");
    tideline(node, "backup create --to " + target);
    tideline(node, "restore --from " + target + " --store chat --as " + copy);
    try (TidelineClient client = connect(node)) {
      assertHasAllMessages(client, TimelineKey.of(copy, "a"));
      tideline(node, "erase " + copy + " a --yes");
      assertThat(client.scan(ScanSpec.of(TimelineKey.of(copy, "a")))).isEmpty();
    }
  }

  private void assertHasAllMessages(TidelineClient client, TimelineKey timeline) {
    List<Message> read = new ArrayList<>();
    client.scan(ScanSpec.of(timeline)).forEach(entry -> read.add(entry.message()));
    assertThat(read).isEqualTo(written);
  }

  private void start(int node, JavaLaunch program) {
    String id = LocalCluster.nodeId(node);
    List<String> settings =
        new ArrayList<>(LocalCluster.place(node, LocalCluster.Hosts.loopback(NODES), ports));
    settings.addAll(
        List.of(
            "memory.off_heap_bytes=256MiB", "log.segment_bytes=4MiB", "disk.reserve_bytes=1MiB"));
    List<String> arguments =
        new ArrayList<>(List.of("server", "--data", directory.resolve(id).toString()));
    settings.forEach(setting -> arguments.addAll(List.of("--set", setting)));
    Path log = directory.resolve(id + "-" + ++starts + ".log");
    nodes.put(node, ChildProcess.start(id, program.command(arguments), Map.of(), log));
  }

  private void tideline(int node, String command) {
    var _ = InProcessCli.run(0, command + " --timeout 3m --endpoint " + endpoint(node));
  }

  private TidelineClient connect(int node) {
    return TidelineClient.builder().addresses(endpoint(node)).deadline(TIMEOUT).build();
  }

  private String endpoint(int node) {
    return "127.0.0.1:" + ports.get(node).grpc();
  }
}
