package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.alicloud.openservices.tablestore.ClientConfiguration;
import com.alicloud.openservices.tablestore.SyncClient;
import com.alicloud.openservices.tablestore.model.CreateTableRequest;
import com.alicloud.openservices.tablestore.model.DefaultRetryStrategy;
import com.alicloud.openservices.tablestore.model.PrimaryKeyType;
import com.alicloud.openservices.tablestore.model.TableMeta;
import com.alicloud.openservices.tablestore.model.TableOptions;
import io.tideline.client.AppendItem;
import io.tideline.client.Cursor;
import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.Message;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.InProcessCli;
import io.tideline.it.harness.PreviousRelease;
import io.tideline.it.harness.ReleasedCli;
import io.tideline.it.harness.Wire;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.proto.v1.ListPartitionsRequest;
import io.tideline.proto.v1.NodeDescriptor;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.server.access.AccessKeys;
import io.tideline.server.node.TestNode;
import io.tideline.tools.Main;
import io.tideline.tools.node.JavaLaunch;
import io.tideline.tools.node.LocalCluster;
import io.tideline.tools.node.NodePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Three nodes of a release are killed with unflushed writes, and this program goes on from their
 * directories, their backup and their dump. The release's own nodes and commands write all of it.
 * {@code KeptMessengerTest} does the same for messengers.
 */
@Tag("slow")
final class FullStopIT {

  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final int NODES = 3;

  private static final List<String> FLUSHED =
      List.of(
          "store create chat --id name:string --split m --replicas 3",
          "store index add chat text:text",
          "timeline append chat a --field text=one",
          "timeline append chat a --field text=two",
          "timeline append chat z --field text=trimmed",
          "meta put chat a --field title=first");

  private static final List<String> UNFLUSHED =
      List.of(
          "timeline append chat a --field text=three --key third",
          "timeline update chat a 1 --field text=uno",
          "timeline recall chat a 2",
          "timeline append chat z --field text=kept",
          "timeline trim chat z 1",
          "meta update chat a --field title=second",
          "cursor commit chat a 2 --reader ana");

  @TempDir private Path directory;
  private final List<NodePorts> ports = NodePorts.free(NODES);
  private final Map<Integer, ChildProcess> old = new TreeMap<>();
  private final Map<Integer, TestNode> upgraded = new ConcurrentHashMap<>();
  private int starts;

  @AfterEach
  void stopNodes() {
    old.values().forEach(ChildProcess::close);
    upgraded.values().forEach(TestNode::close);
  }

  @Test
  void threeKilledNodesOfRelease05OpenWhole() throws Exception {
    upgrade(PreviousRelease.V0_5);
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"V0_1", "V0_5"})
  @Tag("long")
  void threeKilledNodesOfEachOtherReleaseOpenWhole(PreviousRelease release) throws Exception {
    upgrade(release);
  }

  private void upgrade(PreviousRelease release) throws Exception {
    ClusterVersion version = ClusterVersion.valueOf(release.name());
    boolean hasCopies = version.isAtLeast(ClusterVersion.V0_3);
    Path backups = directory.resolve("backups");
    Path dump = directory.resolve("chat.jsonl");

    startOld(release, 0, 1, 2);
    awaitFounded(version);
    run(release, FLUSHED);
    flush();
    if (hasCopies) {
      run(release, List.of("backup create --to " + backups));
    }
    if (version.isBelowFloor()) {
      restartOneNodeByMistake(release);
    }
    run(release, UNFLUSHED);
    if (hasCopies) {
      run(release, List.of("store dump chat " + dump));
    }
    if (version.isBelowFloor()) {
      assertThat(refusal("node upgrade-check " + LocalCluster.nodeId(2))).contains("a full stop");
    }
    if (hasCopies && version.isBelowFloor()) {
      assertThat(refusal("store load " + dump + " --as early")).contains("version below 0.7");
    }
    awaitUnflushedOnAllReplicas();
    old.values().forEach(ChildProcess::kill9);

    startUpgraded(0, 1, 2);
    for (int node = 0; node < NODES; node++) {
      try (TidelineClient client = connect(node)) {
        assertWhole(client, "chat");
      }
    }
    try (TidelineClient client = connect(0)) {
      assertThat(client.admin().versions().active()).isEqualTo(ClusterVersion.FLOOR.toString());
      AppendItem retry = AppendItem.of(a("chat"), text("three")).withMessageKey("third");
      assertThat(client.append(retry).sequenceId()).isEqualTo(3);
      assertThat(client.append(a("chat"), text("four")).sequenceId()).isEqualTo(4);
      if (hasCopies) {
        tideline(0, "restore --from " + backups + " --store chat --as restored");
        var _ = client.append(a("restored"), text("later"));
        assertThat(texts(client, a("restored"))).containsExactly("one", "two", "later");
        assertThat(texts(client, TimelineKey.of("restored", "z"))).containsExactly("trimmed");
        tideline(0, "store load " + dump + " --as loaded");
        assertWhole(client, "loaded");
      }
      assertThat(client.admin().finalizeUpgrade()).isEqualTo(ClusterVersion.NEWEST.toString());
      assertThat(texts(client, a("chat"))).containsExactly("uno", "recalled", "three", "four");
    }
  }

  /**
   * The others go on serving. The node says what to do, keeps its replicas current, and goes back.
   */
  private void restartOneNodeByMistake(PreviousRelease release) throws Exception {
    old.get(2).terminate();
    assertThat(old.get(2).awaitExit(PATIENCE)).isZero();
    startUpgraded(2);

    assertThatThrownBy(() -> upgraded.get(2).timelines().scan(ScanRequest.getDefaultInstance()))
        .hasMessageContainingAll("serves only administration", "stop the older ones", "go back");
    assertTablestoreRefuses(upgraded.get(2));
    run(release, List.of("meta put chat mixed --field title=meanwhile"));

    upgraded.remove(2).close();
    startOld(release, 2);
    assertThat(
            ReleasedCli.run(release, "meta get chat mixed --timeout 2m --endpoint " + endpoint(2)))
        .contains("meanwhile");
  }

  private static void assertTablestoreRefuses(TestNode node) {
    ClientConfiguration impatient = new ClientConfiguration();
    impatient.setIoThreadCount(1);
    impatient.setRetryStrategy(new DefaultRetryStrategy(1, TimeUnit.MILLISECONDS));
    String endpoint = "http://" + node.server().tablestoreAddress().orElseThrow();
    SyncClient tablestore =
        new SyncClient(endpoint, AccessKeys.DEVELOPMENT, AccessKeys.DEVELOPMENT, "test", impatient);
    TableMeta table = new TableMeta("t");
    table.addPrimaryKeyColumn("id", PrimaryKeyType.STRING);
    try {
      assertThatThrownBy(
              () -> tablestore.createTable(new CreateTableRequest(table, new TableOptions(-1, 1))))
          .hasMessageContaining("serves only administration");
    } finally {
      tablestore.shutdown();
    }
  }

  private static void assertWhole(TidelineClient client, String store) {
    assertThat(texts(client, a(store))).containsExactly("uno", "recalled", "three");
    assertThat(texts(client, TimelineKey.of(store, "z"))).containsExactly("kept");
    assertThat(client.meta().get(a(store)).orElseThrow().fields())
        .isEqualTo(Message.of("title", "second"));
    assertThat(client.cursors().list(a(store))).extracting(Cursor::sequenceId).containsExactly(2L);
    var _ = client.stores().awaitIndexes(store, PATIENCE);
    Query query = Query.match("text", "uno");
    assertThat(client.search().messages(SearchSpec.builder(store, query).build()).hits())
        .hasSize(1);
  }

  private static List<String> texts(TidelineClient client, TimelineKey timeline) {
    List<String> texts = new ArrayList<>();
    for (Entry entry : client.scan(ScanSpec.of(timeline))) {
      if (entry.kind() == EntryKind.MESSAGE) {
        texts.add(entry.recalled() ? "recalled" : entry.message().getString("text").orElseThrow());
      }
    }
    return texts;
  }

  /** Release 0.2.0 names no version. */
  private void awaitFounded(ClusterVersion version) {
    String told = version == ClusterVersion.V0_2 ? "" : version.toString();
    try (Wire wire = wire(0)) {
      await()
          .atMost(PATIENCE)
          .until(
              () -> wire.admin().listNodes(ListNodesRequest.getDefaultInstance()),
              cluster ->
                  cluster.getClusterVersion().equals(told)
                      && cluster.getNodesList().stream().allMatch(NodeDescriptor::getAlive));
    }
  }

  private void flush() {
    for (int node = 0; node < NODES; node++) {
      try (Wire wire = wire(node)) {
        var _ = wire.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
      }
    }
  }

  private void awaitUnflushedOnAllReplicas() {
    ListPartitionsRequest own = ListPartitionsRequest.newBuilder().setStore("chat").build();
    for (int node = 0; node < NODES; node++) {
      try (Wire wire = wire(node)) {
        await()
            .atMost(PATIENCE)
            .untilAsserted(
                () ->
                    assertThat(wire.admin().listPartitions(own).getPartitionsList())
                        .hasSize(2)
                        .allMatch(replica -> replica.getFlushedIndex() > 0)
                        .allMatch(
                            replica -> replica.getAppliedIndex() > replica.getFlushedIndex()));
      }
    }
  }

  private void startOld(PreviousRelease release, int... nodes) throws IOException {
    JavaLaunch here = JavaLaunch.likeThisProcess(Main.class.getName(), "384m").withQuickCompiler();
    JavaLaunch program =
        new JavaLaunch(
            here.java(), here.jvmOptions(), release.toolsJar().toString(), here.mainClass());
    for (int node : nodes) {
      String id = LocalCluster.nodeId(node);
      List<String> settings = new ArrayList<>(place(node));
      settings.addAll(
          List.of(
              "memory.off_heap_bytes=256MiB", "log.segment_bytes=4MiB", "disk.reserve_bytes=1MiB"));
      List<String> arguments = new ArrayList<>(List.of("server", "--data", data(node).toString()));
      settings.forEach(setting -> arguments.addAll(List.of("--set", setting)));
      Path log = directory.resolve(id + "-" + ++starts + ".log");
      old.put(node, ChildProcess.start(id, program.command(arguments), Map.of(), log));
    }
    IntStream.of(nodes).forEach(node -> old.get(node).awaitOutput("ready: gRPC", PATIENCE));
  }

  /** All at once, because a start waits for a majority. */
  private void startUpgraded(int... nodes) throws Exception {
    ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Thread.ofPlatform().daemon().factory());
    try {
      List<Future<TestNode>> started =
          IntStream.of(nodes).mapToObj(node -> threads.submit(() -> start(node))).toList();
      for (Future<TestNode> one : started) {
        var _ = one.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
      }
    } finally {
      threads.shutdownNow();
    }
  }

  private TestNode start(int node) throws Exception {
    TestNode started =
        TestNode.start(
            TestNode.config(data(node))
                .with(place(node).toArray(String[]::new))
                .with("tablestore.port=0"),
            InstantSource.system());
    upgraded.put(node, started);
    return started;
  }

  private void run(PreviousRelease release, List<String> commands) throws Exception {
    for (String command : commands) {
      var _ = ReleasedCli.run(release, command + " --timeout 2m --endpoint " + endpoint(0));
    }
  }

  private void tideline(int node, String command) {
    var _ = InProcessCli.run(0, command + " --timeout 3m --endpoint " + endpoint(node));
  }

  private String refusal(String command) {
    return InProcessCli.run(1, command + " --timeout 3m --endpoint " + endpoint(0));
  }

  private static TimelineKey a(String store) {
    return TimelineKey.of(store, "a");
  }

  private static Message text(String text) {
    return Message.of("text", text);
  }

  private List<String> place(int node) {
    return LocalCluster.place(node, LocalCluster.Hosts.loopback(NODES), ports);
  }

  private Path data(int node) {
    return directory.resolve(LocalCluster.nodeId(node));
  }

  private Wire wire(int node) {
    return new Wire("127.0.0.1", ports.get(node).grpc());
  }

  private TidelineClient connect(int node) {
    return TidelineClient.builder().addresses(endpoint(node)).deadline(PATIENCE).build();
  }

  private String endpoint(int node) {
    return "127.0.0.1:" + ports.get(node).grpc();
  }
}
