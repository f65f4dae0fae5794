package io.tideline.it.guides;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.AppendItem;
import io.tideline.client.ErrorCode;
import io.tideline.client.Message;
import io.tideline.client.PartitionStatus;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.guides.Processes.Served;
import io.tideline.it.guides.Tally.Outcome;
import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.Cli;
import io.tideline.it.harness.ClientFailures;
import io.tideline.it.harness.Launcher;
import io.tideline.server.FreePorts;
import io.tideline.server.Transient;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.tools.cli.ExitCode;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.net.SocketException;
import java.net.URI;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;
import org.awaitility.core.ThrowingRunnable;

/**
 * What each page presumes, and what its commands must bring about. A page that is not named here
 * gets one empty node.
 */
final class Scenes {

  /** In the first records of a log, which later ones follow. */
  private static final int DAMAGED_OFFSET = 2056;

  /** The partition that partitions.md makes by merging, and then moves. */
  private static final long MERGED = 6;

  private final Terminal terminal;
  private final Cli cli;

  Scenes(Terminal terminal, Cli cli) {
    this.terminal = terminal;
    this.cli = cli;
  }

  void set(Page page) throws Exception {
    switch (page.name()) {
      case "README.md" -> readme();
      case "tools/lab/README.md" -> lab();
      case "docs/reference/cli.md" -> commandsOfOneNode();
      case "docs/coding/im.md" -> terminal.instead("tideline im serve", this::serveThePage);
      case "docs/operating/backups.md" -> terminal.given("store create notes --id user:string");
      case "docs/operating/erasure.md" -> erasures();
      case "docs/operating/nodes.md" -> nodes();
      case "docs/operating/partitions.md" -> partitions();
      case "docs/operating/recovery.md" -> lostLogs();
      case "docs/operating/restore.md" -> {
        restores();
        droppedStore();
      }
      case "docs/coding/search.md" -> chat("conversations");
      case "docs/operating/security.md" -> security();
      case "docs/operating/storage-types.md" -> disks();
      default -> {}
    }
  }

  private void disks() throws Exception {
    List<String> disks = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      disks.add("node.disks=hdd=" + Files.createDirectory(terminal.file("hdd" + i)));
    }
    if (terminal.isWide()) {
      terminal.startFive(i -> List.of(disks.get(i)));
      // The catalog learns of the disks soon after the nodes have started.
      untilItSucceeds(() -> terminal.given("store create first --id n:int64 --storage-type hdd"));
    } else {
      terminal.startNodes(1, disks.getFirst());
    }
  }

  /** The demo is run small. */
  private void readme() {
    terminal.instead(
        "tideline demo",
        command -> {
          Path home = terminal.file("demo");
          Command small = Sizes.smaller(command).with("--dir", home.toString());
          Cli.Result demo = cli.run(small.arguments().toArray(String[]::new));
          assertThat(demo.exitCode()).as(demo.output()).isZero();
          ProcessHandle node =
              ProcessHandle.of(Long.parseLong(find("Stop it:\\s+kill (\\d+)", demo.output())))
                  .orElseThrow();
          terminal.closedAtEnd(
              () -> {
                node.destroy();
                node.onExit().get(Terminal.PATIENCE.toSeconds(), TimeUnit.SECONDS);
                assertThat(home.resolve("data/tideline.ready"))
                    .as("stopped in order")
                    .doesNotExist();
              });
          assertThat(demo.output()).contains("tideline store list", "rm -r " + home);
          terminal.use(find("goes on serving on (\\S+);", demo.output()));
          terminal.note(Outcome.sized(command));
        });
  }

  /** Five seconds of cold JVMs need not agree with the simulation, which exit code 1 says. */
  private void compareWithRealNodes(Command command) {
    if (!terminal.isChosen(command)) {
      terminal.leave(command);
      return;
    }
    Printed printed = terminal.attempt(Sizes.smaller(command));
    assertThat(printed.exitCode()).as("%s", printed.both()).isIn(ExitCode.OK, ExitCode.FAILED);
    assertThat(printed.both())
        .containsPattern("relief_seconds: measured \\d.*, simulated \\d")
        .containsPattern("busiest_to_mean: measured \\d.*, simulated \\d");
    terminal.note(Outcome.sized(command));
  }

  private void lab() throws IOException {
    terminal.instead("tideline simulate hot-range measured.json", this::compareWithRealNodes);
    String line = "{\"conversation\":\"c%d\",\"sender\":\"ana\",\"ts_ms\":%d,\"text\":\"hello\"}\n";
    try (OutputStream log =
        new GZIPOutputStream(Files.newOutputStream(terminal.file("chat.jsonl.gz")))) {
      for (int i = 0; i < 100; i++) {
        log.write(line.formatted(i % 7, i).getBytes(StandardCharsets.UTF_8));
      }
    }
    theOlderBuildIsThisOne();
    benchmarks();
  }

  private void theOlderBuildIsThisOne() throws IOException {
    Files.createSymbolicLink(
        Files.createDirectories(terminal.file("../older/tools/target/dist")).resolve("lib"),
        Launcher.distribution());
  }

  /** Short runs must measure something, too. */
  private void benchmarks() {
    Map.of(
            "tideline bench fanout --nodes 3", "\"write\":\"append\"[^}]*\"p50_ms\":(?!0\\.0,)",
            "tideline bench sync --users 10000", "\"entries_per_pull\":\\d\\.",
            "tideline bench restart --log-mib 512 --output json", "\"flushed_entries\":0,")
        .forEach(
            (beginning, result) ->
                terminal.instead(beginning, command -> terminal.measure(command, result)));
  }

  /** A member of a cluster, and then a node on its own, has lost its log. */
  private void lostLogs() {
    String server = "tideline server --config conf/tideline.yaml ";
    terminal.instead(server + "--rejoin", command -> startWithoutLog(command, 3));
    terminal.instead(server + "--accept-loss", command -> startWithoutLog(command, 1));
  }

  /** A node is stopped in order, which flushes. Its settings come from the environment. */
  private void startWithoutLog(Command command, int nodes) throws Exception {
    if (!terminal.isChosen(command) || (terminal.isWide() && nodes == 1)) {
      terminal.leave(command);
      return;
    }
    TestCluster cluster = terminal.startNodes(nodes);
    chat("chat");
    cluster.stop(nodes - 1);
    NodeConfig config = cluster.config(nodes - 1);
    Files.move(config.dataDirectory().resolve("log"), terminal.file("lost-log-" + nodes));
    for (ConfigKey key :
        List.of(
            ConfigKey.NODE_ID,
            ConfigKey.NODE_ZONE,
            ConfigKey.DATA_DIRECTORY,
            ConfigKey.TLS_DIRECTORY,
            ConfigKey.CLUSTER_MEMBERS)) {
      terminal.environment().put(key.environmentName(), config.text(key));
    }
    for (ConfigKey key : List.of(ConfigKey.GRPC_PORT, ConfigKey.RAFT_PORT)) {
      terminal.environment().put(key.environmentName(), "" + config.count(key));
    }
    Served started = terminal.serve(command);
    if (!terminal.isWide()) {
      terminal.use(started);
    }
    untilItSucceeds(() -> terminal.given("cluster health"));
    assertThat(
            terminal
                .attempt(Command.of("tideline timeline scan chat group:7", "").getFirst())
                .out())
        .contains("hello", "dirty");
  }

  /** The page's time is that of a backup, and its lost cluster gives way to an empty node. */
  private void restores() throws Exception {
    String target = terminal.file("backups").toString();
    // With the archive, the page's restores start backups, and chance decides which stores they
    // have.
    TestCluster lost =
        terminal.startNodes(
            1, "backup.target=" + target, "backup.interval_ms=0", "backup.archive=false");
    terminal.given(
        "store create notes --id user:string", "timeline append notes ana --field text=hello");
    String time;
    try (TidelineClient client = terminal.connect()) {
      time = Long.toString(client.backups().create().time().toEpochMilli());
    }
    terminal.given("timeline append notes ana --field text=rubbish");
    terminal.instead(
        "tideline timeline scan",
        scan -> assertThat(terminal.run(scan)).contains("hello").doesNotContain("rubbish"));
    terminal.instead(
        "tideline restore",
        restore -> {
          if (restore.words().contains("--dry-run")) {
            lost.close();
            terminal.startNodes(1);
          }
          Command here =
              restore.map(
                  word ->
                      word.replace("2026-01-31T14:04", time)
                          .replace("/var/backups/tideline", target));
          assertThat(terminal.run(here)).contains("1 store as of");
        });
  }

  /** It is dropped once to be recovered, and again to be purged. */
  private void droppedStore() throws Exception {
    String drop = "store drop inbox --yes";
    terminal.given("store create inbox --id user:string", drop);
    terminal.instead(
        "tideline store list", list -> assertThat(terminal.run(list)).contains("inbox"));
    terminal.before("tideline store purge inbox", _ -> terminal.given(drop));
  }

  /** They go to a real {@code tideline dev}, whose files are inspected at the end. */
  private void commandsOfOneNode() {
    AtomicReference<ChildProcess> dev = new AtomicReference<>();
    Path data = terminal.file("tideline-data");
    terminal.instead(
        "tideline dev",
        command -> {
          Served node = terminal.serve(command);
          dev.set(node.process());
          terminal.use(node);
          String output =
              node.process()
                  .output()
                  .replaceFirst(":[0-9]+/console/", ":7422/console/")
                  .replaceFirst(":[0-9]+, instance", ":7423, instance");
          terminal.compare(command, new Printed(0, "", output));
        });
    terminal.before("tideline store index add", _ -> chat("rooms"));
    terminal.before(
        "tideline inspect",
        _ -> {
          // Damage to the last batch of the log would count as a torn write.
          for (int i = 0; i < 10; i++) {
            append("rooms", "later", 20);
          }
          dev.get().kill9();
          flipBits(data);
        });
  }

  /** The node has the certificate that the page has made and renewed. */
  private void security() {
    certificatesAreInTheirFolder();
    terminal.before(
        "tideline account create",
        _ -> {
          if (terminal.isWide()) {
            startFiveWithThePagesCertificates();
          } else {
            NodeConfig config =
                TestNode.config(terminal.file("data"))
                    .with("node.id=n1", "tls.directory=" + terminal.file("certs/nodes/n1"));
            TestNode node = terminal.closedAtEnd(TestNode.start(config, InstantSource.system()));
            terminal.use(node.server().info().address().grpcAddress());
            terminal.given("login " + terminal.endpoint() + " --certs certs/accounts/admin");
          }
        });
  }

  private void startFiveWithThePagesCertificates() throws Exception {
    for (String step : List.of("renew n2", "renew n3", "add node n4", "add node n5")) {
      String line = "tideline certs %s --host 127.0.0.1 --dir %s";
      terminal.run(Command.of(line.formatted(step, terminal.file("certs")), "").getFirst());
    }
    terminal.startFive(i -> terminal.file("certs/nodes/n" + (i + 1)), _ -> List.of());
  }

  /** The user whom the page erases is a member, and has sent a message. */
  private void erasures() throws Exception {
    terminal.startClosedNodes(1);
    terminal.given(
        "messenger create chat",
        "issuer create app --preset chat --dir " + terminal.file(""),
        "messenger join chat team ana bob",
        "messenger send chat team bob --field text=secret --wait",
        "store create mail --id user:string,folder:string",
        "timeline append mail ana,inbox --field text=hello");
    terminal.instead(
        "tideline messenger export-user",
        export -> assertThat(terminal.run(export)).contains("team", "secret"));
    terminal.instead(
        "tideline messenger erase-user",
        erase -> {
          terminal.run(erase);
          Command export = Command.of("tideline messenger export-user chat bob", "").getFirst();
          assertThat(terminal.run(export)).doesNotContain("team", "secret");
        });
  }

  /** Until it has handed out the page; BrowserChatIT does the rest. */
  private void serveThePage(Command command) throws Exception {
    int port = FreePorts.take();
    URL page = URI.create("http://localhost:" + port).toURL();
    FutureTask<String> serving =
        new FutureTask<>(() -> terminal.run(command.with("--port", Integer.toString(port))));
    Thread thread = Thread.ofPlatform().name("im-serve").start(serving);
    try {
      untilItSucceeds(
          () -> {
            if (!serving.isDone()) {
              try (InputStream html = page.openStream()) {
                assertThat(html.readAllBytes()).asString(UTF_8).contains("<title>Tideline chat");
              }
            }
          });
    } finally {
      thread.interrupt();
    }
    assertThat(serving.get()).contains("The chat is at " + page);
  }

  private void certificatesAreInTheirFolder() {
    terminal.instead(
        "tideline certs",
        command -> terminal.run(command.with("--dir", terminal.file("certs").toString())));
  }

  private void nodes() throws Exception {
    terminal.startClosedNodes(3);
    String added = terminal.isWide() ? "n6" : "n4";
    terminal.callNode("node-4", added);
    certificatesAreInTheirFolder();
    terminal.instead(
        "tideline server",
        command -> {
          // Not every system has more than one address of loopback.
          String folder = terminal.file("certs/nodes/" + added).toString();
          terminal.serve(
              command.map(
                  word ->
                      word.replace("10.0.0.4", "127.0.0.1").replace("/etc/tideline/tls", folder)));
        });
  }

  /** A store on the first three of four nodes, with timelines on both sides of "general". */
  private void partitions() throws Exception {
    terminal.startNodes(4);
    terminal.given(
        "cluster balance off",
        "node drain node-4",
        "store create chat --id conversation:string",
        "node undrain node-4");
    for (String conversation : List.of("design", "general", "lobby", "random", "team")) {
      append("chat", conversation, 20);
    }
    terminal.instead(
        "tideline partition move 6 --cancel", command -> duringAMove(command, MERGED, 4));
  }

  /**
   * Has a copy move to the one of the first nodes that has none, and runs the command at once. If
   * the move was faster, the next one is tried.
   */
  private void duringAMove(Command command, long partitionId, int nodes) throws Exception {
    try (TidelineClient client = terminal.connect()) {
      untilItSucceeds(
          () -> {
            List<String> holders =
                client.admin().replicas("").replicas().stream()
                    .map(PartitionStatus::partition)
                    .filter(partition -> partition.partitionId() == partitionId)
                    .limit(1)
                    .flatMap(partition -> partition.replicas().stream())
                    .map(replica -> replica.nodeId())
                    .toList();
            List<String> others = new ArrayList<>();
            for (int i = 1; i <= nodes; i++) {
              others.add(terminal.node("node-" + i));
            }
            others.removeAll(holders);
            if (!others.isEmpty()) { // Else one is under way.
              client.admin().moveReplica(partitionId, holders.getFirst(), others.getFirst());
            }
            terminal.run(command);
          });
    }
  }

  private static void untilItSucceeds(ThrowingRunnable attempt) {
    // A move is refused until the last one has ended, and a page until its server listens.
    await()
        .pollInSameThread()
        .ignoreExceptionsMatching(
            ClientFailures.failoverOr(ErrorCode.OUT_OF_RANGE, ErrorCode.PARTITION_NOT_FOUND)
                .or(Transient.types(SocketException.class, NoSuchElementException.class)))
        .atMost(Terminal.PATIENCE)
        .untilAsserted(attempt);
  }

  private void chat(String store) throws Exception {
    String append = "timeline append " + store;
    terminal.given(
        "store create " + store + " --id conversation:string",
        append + " group:42 --field sender=alice --field text=今天天气不错，出去吃饭吗？",
        append + " group:42 --field sender=bob --field 'text=Good idea. Lunch at noon?'",
        append + " group:7 --field sender=alice --field text=hello",
        append + " group:7 --field sender:int64=7 --field text=dirty");
  }

  private void append(String store, String timeline, int count) throws Exception {
    Message message = Message.builder().put("text", "hello").build();
    List<AppendItem> items = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      items.add(AppendItem.of(TimelineKey.of(store, timeline), message));
    }
    try (TidelineClient client = terminal.connect()) {
      assertThat(client.appendAll(items)).hasSize(count);
    }
  }

  /** Damages the log. */
  private static void flipBits(Path data) throws IOException {
    try (RandomAccessFile log =
        new RandomAccessFile(data.resolve("log/0000000000000001.log").toFile(), "rw")) {
      log.seek(DAMAGED_OFFSET);
      long old = log.readLong();
      log.seek(DAMAGED_OFFSET);
      log.writeLong(~old);
    }
  }

  private static String find(String pattern, String output) {
    Matcher found = Pattern.compile(pattern).matcher(output);
    assertThat(found.find()).as("%s in%n%s", pattern, output).isTrue();
    return found.group(1);
  }
}
