package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.NodeInfo;
import io.tideline.client.PartitionInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.Cli;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.ServerProcess;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.node.ServerMain;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * One node grows to three and five, and shrinks to three, by the commands that an operator types.
 * An application writes all the time.
 */
@Tag("long")
class GrowthIT {

  private static final String STORE = "chat";
  private static final Duration LONG = Duration.ofMinutes(2);

  private static final NodeConfig CONFIG = NodeConfig.shortLived();

  /**
   * Between two writes. Without any they take all processors, from five nodes and from some twenty
   * JVMs that have to start meanwhile; the full size has the time for that.
   */
  private static final Duration PAUSE =
      Duration.ofMillis("full".equals(System.getProperty("tideline.scale")) ? 0 : 25);

  /** One in each partition. */
  private static final List<TimelineKey> TIMELINES =
      Stream.of("a", "h", "p").map(name -> TimelineKey.of(STORE, name)).toList();

  @RegisterExtension final Nodes nodes = new Nodes();

  private final List<ServerProcess> cluster = new ArrayList<>();
  private final AtomicLong written = new AtomicLong();

  @Test
  void aClusterGrowsAndShrinksWhileItServes() throws Exception {
    cluster.add(
        nodes.launchMember(0, Nodes.members(1), CONFIG, nodes.directory().resolve("first")));
    cluster.getFirst().awaitReady();
    run(0, "store create chat --id name:string --split h --split p");
    try (TidelineClient client = TidelineClient.connect(cluster.getFirst().endpoint());
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      KeyedWriter writer =
          new KeyedWriter(client, "w", TIMELINES, Integer.MAX_VALUE, written).pausing(PAUSE);
      Future<Void> writing = threads.submit(writer);
      try {
        grow(client);
        steer(client);
        shrink(client);
      } finally {
        writer.stop();
      }
      writing.get();
      KeyedWriter.assertWritten(client, TIMELINES, writer.acks());
    }
  }

  private void grow(TidelineClient client) {
    joinTwo();
    run(0, "store alter chat --replicas 3");
    awaitCalm(client, () -> copies(client).values().stream().allMatch(count -> count == 3));

    assertThat(run(1, "cluster balance off --for 366d")).contains("off_for_ms");
    assertThat(run(0, "cluster balance off --for 1h")).contains("stay where they are for 1 h");
    joinTwo();
    assertThat(run(0, "cluster plan")).contains("not evened out until");
    assertThat(copies(client)).containsEntry("node-4", 0).containsEntry("node-5", 0);
    client.admin().pauseBalance(Duration.ofMillis(1));
    awaitCalm(client, () -> !copies(client).containsValue(0));
    client.admin().setBalance(false);
    awaitCalm(client, () -> true);
  }

  /** A move outlives its command. It is shown, cancelled, and made again. */
  private void steer(TidelineClient client) throws Exception {
    assertThat(run(0, "node drain node-4")).contains("node-4 has no copies any more");
    assertThat(run(0, "node undrain node-4")).contains("may have copies again");
    awaitCalm(client, () -> true);
    PartitionInfo partition = client.stores().describe(STORE).partitions().getFirst();
    long id = partition.partitionId();
    String move =
        "partition move %d --from %s --to node-4"
            .formatted(id, partition.replicas().getLast().nodeId());
    Path arming = Files.createFile(nodes.directory().resolve(Failpoint.MOVE_OPENED.name()));
    try (ChildProcess waiting = nodes.cli().start(command(move))) {
      await("the end of the target").atMost(LONG).until(() -> !cluster.get(3).isAlive());
      assertThat(waiting.isAlive()).as(waiting.output()).isTrue();
      waiting.terminate();
      waiting.awaitExit(LONG);
    }
    Files.delete(arming);
    assertThat(run(0, "operator show move-" + id)).contains("on node-4 is being made");
    assertThat(run(0, "operator cancel move-" + id)).contains("on node-4 is deleted");
    cluster.get(3).restart("--join", cluster.getFirst().endpoint());
    awaitCalm(client, () -> copies(client).get("node-4") == 0);
    assertThat(run(0, move)).contains("has a copy on node-4");
    awaitCalm(client, () -> copies(client).get("node-4") == 1);
  }

  /** One node is replaced after its death, and one leaves while it serves. */
  private void shrink(TidelineClient client) {
    cluster.get(4).kill9();
    assertThat(run(0, "node remove node-5")).contains("no longer in the cluster");
    assertThat(run(0, "node remove node-4")).contains("no longer in the cluster");
    assertThat(cluster.get(3).process().awaitExit(LONG)).isEqualTo(ServerMain.EXIT_CONFIG);
    assertThat(cluster.get(3).process().tail(200)).contains("was removed from the cluster");
    assertThat(run(1, "node remove node-3")).contains("add a node first");
    awaitCalm(client, () -> true);
    assertThat(copies(client)).isEqualTo(Map.of("node-1", 3, "node-2", 3, "node-3", 3));
  }

  /** The first one was paused, as a machine that is taken for dead. */
  @Test
  void aNodeWhoseIdRunsOnAnotherDiskStopsAndNoOtherDoes() throws Exception {
    NodeConfig config = CONFIG.with("cluster.id", "0e0c1a52-7c1b-4b8e-9d55-3f6f4a1b2c3d");
    List<String> founders = Nodes.members(3);
    for (int i = 0; i < 3; i++) {
      cluster.add(nodes.launchMember(i, founders, config, nodes.directory().resolve("old-" + i)));
    }
    cluster.forEach(ServerProcess::awaitReady);
    run(0, "store create chat --id name:string");
    run(0, "timeline append chat a --field text=before");
    ServerProcess replaced = cluster.removeLast();
    signal("STOP", replaced);
    List<String> members = new ArrayList<>(founders);
    members.set(2, Nodes.members(3).getLast());
    cluster.add(
        nodes.launchMember(2, members, config, nodes.directory().resolve("new")).awaitReady());
    signal("CONT", replaced);
    assertThat(replaced.process().awaitExit(LONG)).isEqualTo(ServerMain.EXIT_CONFIG);
    assertThat(replaced.process().tail(200)).contains("node node-3 was replaced");
    assertThat(run(0, "timeline scan chat a")).contains("before");
    assertThat(cluster).allMatch(ServerProcess::isAlive);
  }

  private static void signal(String name, ServerProcess node) throws Exception {
    String command = "kill -" + name + " " + node.process().pid();
    assertThat(new ProcessBuilder("sh", "-c", command).start().waitFor()).isZero();
  }

  private void joinTwo() {
    List<ServerProcess> two = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      String name = "node-" + (cluster.size() + two.size() + 1);
      NodeConfig config = CONFIG.with("node.id", name).withFailpoints(nodes.directory());
      two.add(
          nodes.launch(
              config, nodes.directory().resolve(name), "--join", cluster.getFirst().endpoint()));
    }
    two.forEach(node -> cluster.add(node.awaitReady()));
  }

  /** Waits until something holds, no change is under way, and the application has written again. */
  private void awaitCalm(TidelineClient client, Callable<Boolean> condition) {
    await().atMost(LONG).until(() -> condition.call() && client.admin().operators().isEmpty());
    long before = written.get();
    await().atMost(LONG).until(() -> written.get() > before + TIMELINES.size());
  }

  /** By node. */
  private static Map<String, Integer> copies(TidelineClient client) {
    return client.admin().nodes().stream()
        .collect(Collectors.toMap(NodeInfo::nodeId, NodeInfo::replicaCount));
  }

  private String run(int exitCode, String command) {
    Cli.Result result = nodes.cli().run(command(command));
    assertThat(result.exitCode()).as("%s: %s", command, result.output()).isEqualTo(exitCode);
    return result.output();
  }

  private String[] command(String words) {
    return (words + " --endpoint " + cluster.getFirst().endpoint()).split(" ");
  }
}
