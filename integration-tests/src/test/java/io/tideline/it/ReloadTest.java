package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.InProcessCli;
import io.tideline.server.FreePorts;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TestNode;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** {@code tideline config reload} against three nodes, each with a file of its own. */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ReloadTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final String SLOWER = "engine.compaction_bytes_per_second: 2MiB\n";
  private static final List<TestNode> NODES = new ArrayList<>();

  @TempDir static Path directory;

  @BeforeAll
  static void start() throws Exception {
    int[] ports = IntStream.generate(FreePorts::take).limit(6).toArray();
    String members =
        IntStream.range(0, 3)
            .mapToObj(i -> "n%d=127.0.0.1:%d/%d".formatted(i, ports[i], ports[3 + i]))
            .collect(Collectors.joining(","));
    writeAll("");
    List<FutureTask<TestNode>> starts = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      NodeConfig config =
          NodeConfig.load(
              file(i),
              Map.of(),
              List.of(
                  "node.id=n" + i,
                  "node.data_directory=" + directory.resolve("n" + i),
                  "cluster.members=" + members,
                  "raft.port=" + ports[i],
                  "grpc.port=" + ports[3 + i],
                  "http.port=0",
                  "raft.election_timeout_ms=1s",
                  "memory.off_heap_bytes=128MiB",
                  "log.segment_bytes=4MiB",
                  "disk.reserve_bytes=1MiB"));
      starts.add(new FutureTask<>(() -> TestNode.start(config, InstantSource.system())));
      Thread.ofPlatform().name("start-n" + i).start(starts.getLast());
    }
    for (FutureTask<TestNode> start : starts) {
      NODES.add(start.get());
    }
  }

  @AfterAll
  static void stop() {
    NODES.forEach(TestNode::close);
  }

  @BeforeEach
  void goBackToTheDefaults() throws IOException {
    writeAll("");
    reloadAll();
  }

  @Test
  void aLiveKeyAndOneForARestartAreBothToldAndOnlyTheFirstCounts() throws Exception {
    writeAll(SLOWER + "limits.message_bytes_max: 2MiB\nhttp.port: 7999");

    assertThat(run("config reload --dry-run --node n1", ExitCode.OK)).contains("would apply");
    assertThat(compactionRate(1)).isEqualTo(256 << 20);
    assertThat(run("config reload --node n1", ExitCode.OK))
        .containsPattern("n1 +engine.compaction_bytes_per_second +256MiB +2MiB +applied +.*line 1")
        .containsPattern("n1 +limits.message_bytes_max +1MiB +2MiB +needs restart +.*line 2")
        .containsPattern("n1 +http.port +0 +7999 +overridden +command line")
        .doesNotContain("n0 ", "n2 ");
    assertThat(List.of(compactionRate(0), compactionRate(1))).containsExactly(256 << 20, 2 << 20);
    try (TidelineClient client = connect(1)) {
      assertThat(client.admin().nodeStatus().messageBytesMax()).isEqualTo(1 << 20);
    }

    assertThat(run("config reload --node n1 --output json", ExitCode.OK).strip())
        .isEqualTo(
            Json.write(
                Json.parseObject(
                    """
                    {"node_id": "n1", "file": "%s", "dry_run": false, "changes": [
                      {"key": "limits.message_bytes_max", "effect": "NEEDS_RESTART",
                       "old_value": "1MiB", "new_value": "2MiB", "source": "%<s line 2"}]}
                    """
                        .formatted(file(1)))));
    assertThat(run("config reload --node n9", ExitCode.FAILED)).contains("\"n9\"", "[n0, n1, n2]");
  }

  @Test
  void aMistakeOnOneNodeChangesNothingOnAny() throws Exception {
    Map<String, String> mistakes =
        Map.of(
            "partition.split_byte: 1GiB",
            "did you mean \"partition.split_bytes\"",
            "memory.memtable_pool_bytes: 1TiB",
            "exceed the machine",
            "backup.key_file: " + directory.resolve("no.key"),
            "no.key, which does not exist",
            "backup.target: s3://bucket",
            "needs the setting backup.s3_endpoint");
    writeAll(SLOWER);
    for (Map.Entry<String, String> mistake : mistakes.entrySet()) {
      Files.writeString(file(2), SLOWER + mistake.getKey());

      assertThat(run("config reload", ExitCode.FAILED))
          .contains("no node has reloaded", "n2: ", mistake.getValue());
    }
    for (int i = 0; i < 3; i++) {
      assertThat(compactionRate(i)).isEqualTo(256 << 20);
    }
  }

  @Test
  void thresholdsAndOriginsTakeEffect() throws Exception {
    run("store create chat --id name:string", ExitCode.OK);
    try (TidelineClient client = connect(0)) {
      Random random = new Random(1);
      for (int i = 0; i < 20; i++) {
        byte[] noise = new byte[20_000];
        random.nextBytes(noise);
        var _ =
            client.append(
                TimelineKey.of("chat", "t" + i),
                Message.of("text", HexFormat.of().formatHex(noise)));
      }
      for (int i = 0; i < 3; i++) {
        try (TidelineClient own = connect(i)) {
          var _ = own.admin().flushPartitions();
        }
      }
      assertThat(client.stores().describe("chat").partitions()).hasSize(1);
      assertThat(statusForAPage()).isEqualTo(403);

      writeAll(
          """
          partition.split_bytes: 300KiB
          store.drop_grace_ms: 300d
          http.origins: https://chat.example.org
          """);
      reloadAll();

      assertThat(statusForAPage()).isEqualTo(200);
      await()
          .atMost(PATIENCE)
          .until(() -> client.stores().describe("chat").partitions().size() > 1);
      assertThat(client.stores().drop("chat")).isAfter(Instant.now().plus(Duration.ofDays(299)));
    }
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void aStoppedNodeIsNamedAndHoldsUpNoOther() throws Exception {
    NODES.removeLast().close();
    writeAll(SLOWER);

    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () -> {
              assertThat(run("config reload", ExitCode.FAILED))
                  .contains("n2 has not reloaded: it does not answer");
              assertThat(List.of(compactionRate(0), compactionRate(1))).containsOnly(2 << 20);
            });
  }

  private static void reloadAll() {
    await().atMost(PATIENCE).untilAsserted(() -> run("config reload", ExitCode.OK));
  }

  private static Path file(int node) {
    return directory.resolve("n" + node + ".yaml");
  }

  private static void writeAll(String yaml) throws IOException {
    for (int i = 0; i < 3; i++) {
      Files.writeString(file(i), yaml);
    }
  }

  private static int compactionRate(int node) throws Exception {
    String line =
        NODES
            .get(node)
            .metrics()
            .lines()
            .filter(l -> l.startsWith("tideline_compaction_rate_limit_bytes_per_second "))
            .findAny()
            .orElseThrow();
    return (int) Double.parseDouble(line.substring(line.indexOf(' ')));
  }

  private static int statusForAPage() throws Exception {
    String address = NODES.getFirst().server().info().address().httpAddress();
    HttpRequest request =
        HttpRequest.newBuilder(
                URI.create("http://" + address + "/tideline.v1.StoreService/ListStores"))
            .header("Origin", "https://chat.example.org")
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString("{}"))
            .build();
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
    }
  }

  private static String endpoint(int node) {
    return NODES.get(node).server().info().address().grpcAddress();
  }

  private static TidelineClient connect(int node) {
    return TidelineClient.builder().addresses(endpoint(node)).deadline(PATIENCE).build();
  }

  private static String run(String command, int exitCode) {
    return InProcessCli.run(exitCode, command + " --timeout 60s --endpoint " + endpoint(0));
  }
}
