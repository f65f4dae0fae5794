package io.tideline.it.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.AppendItem;
import io.tideline.client.Message;
import io.tideline.client.PartitionStatus;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.Cli;
import io.tideline.server.FreePorts;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.tools.cli.ExitCode;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.core.ThrowingRunnable;

/**
 * What each page presumes, and which of its commands are not run as they are written. A page that
 * is not named here gets one empty node.
 */
final class Scenes {

  private static final String NEVER_ENDS = "it serves until it is stopped, on the usual ports";

  /** In the first records of a log, which later ones follow. */
  private static final int DAMAGED_OFFSET = 2056;

  /** The partition that partitions.md makes by merging, and then moves. */
  private static final long MERGED = 6;

  /** The partition of the store "log" in cli.md. */
  private static final long LOG = 4;

  private final Terminal terminal;
  private final Cli cli;

  Scenes(Terminal terminal, Cli cli) {
    this.terminal = terminal;
    this.cli = cli;
  }

  void set(Page page) throws Exception {
    switch (page.name()) {
      case "README.md" -> readme();
      case "docs/balancing.md" -> balancing();
      case "docs/benchmarks.md" -> benchmarks();
      case "docs/cli.md" -> {
        commandsOfClusters();
        commandsOfOneNode();
      }
      case "docs/im.md" -> terminal.parseOnly("tideline dev", NEVER_ENDS);
      case "docs/nodes.md" -> nodes();
      case "docs/partitions.md" -> partitions();
      case "docs/replication.md" ->
          terminal.parseOnly("tideline server", "it needs a node that has lost its log");
      case "docs/search.md" -> chat("conversations");
      case "docs/security.md" -> security();
      case "docs/storage-types.md" ->
          terminal.startNodes(1, "node.disks=hdd=" + Files.createDirectory(terminal.file("hdd")));
      default -> {}
    }
  }

  /** The demo is run small, and the commands after it look at its node. */
  private void readme() {
    terminal.instead(
        "tideline demo",
        command -> {
          Path home = terminal.file("demo");
          Command small = command.with("--messages", "200", "--dir", home.toString());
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
        });
    // Both succeed also if there is nothing to see.
    terminal.instead(
        "tideline timeline scan", scan -> assertThat(terminal.run(scan)).contains("\"sender\""));
    terminal.instead("tideline search", search -> assertThat(terminal.run(search)).contains("«"));
    closedCluster();
    terminal.parseOnly("tideline dev", NEVER_ENDS);
    terminal.parseOnly("tideline server", NEVER_ENDS);
    terminal.parseOnly("tideline torture", "it takes minutes; TortureIT is a short run");
  }

  /** Three real processes; the login is the one that they print. */
  private void closedCluster() {
    Path home = terminal.file("closed");
    terminal.instead(
        "tideline dev --nodes 3 --secure",
        command -> {
          List<String> arguments = new ArrayList<>(command.arguments());
          arguments.replaceAll(word -> word.equals("closed") ? home.toString() : word);
          ChildProcess dev = terminal.closedAtEnd(cli.start(arguments.toArray(String[]::new)));
          terminal.closedAtEnd(
              () -> {
                dev.terminate();
                dev.awaitExit(Terminal.PATIENCE);
              });
          dev.awaitOutput("Ctrl-C stops", Terminal.PATIENCE);
          terminal.use(find("tideline login ([^,]+),", dev.output()));
          assertThat(
                  terminal
                      .attempt(Command.of("tideline store list --timeout 1s", "").getFirst())
                      .exitCode())
              .as("a stranger's")
              .isNotZero();
        });
    terminal.instead(
        "tideline login",
        command -> {
          List<String> words = new ArrayList<>(command.words());
          words.replaceAll(word -> word.replace("closed/", home + "/"));
          assertThat(terminal.run(new Command(words, ""))).contains("as admin");
        });
  }

  private void balancing() {
    terminal.instead("tideline bench", this::stopBeforeMeasuring);
    terminal.parseOnly(
        "tideline simulate hot-range measured.json", "its file takes minutes to measure");
    terminal.instead(
        "tideline simulate hot-range", command -> terminal.run(command.with("--runs", "1")));
    terminal.instead(
        "tideline simulate",
        command -> terminal.run(command.with("--nodes", "9", "--partitions", "180")));
  }

  private void benchmarks() throws IOException {
    Files.createFile(terminal.file("chat.jsonl.gz"));
    Files.createDirectories(terminal.file("../older/tools/target/dist/lib"));
    terminal.instead(
        "tideline bench compaction-model",
        command -> terminal.run(command.with("--flushes", "16")));
    terminal.instead("tideline bench", this::stopBeforeMeasuring);
  }

  /**
   * A benchmark starts processes and takes minutes. So it gets a directory that cannot be made, and
   * ends there, after it has checked all its options and their ranges.
   */
  private void stopBeforeMeasuring(Command command) throws IOException {
    terminal.parse(command);
    Path impossible = Files.writeString(terminal.file("a-file"), "").resolve("directory");
    boolean shortName =
        command.begins("tideline bench engine") || command.begins("tideline bench idle");
    Printed printed =
        terminal.attempt(command.with(shortName ? "--dir" : "--directory", impossible.toString()));
    assertThat(printed.exitCode())
        .as("%s%n%s", command, printed.both())
        .isIn(ExitCode.CANNOT_CREATE, ExitCode.IO);
    assertThat(printed.both()).contains("a-file");
  }

  /** They go to a real {@code tideline dev}, whose files are inspected at the end. */
  private void commandsOfOneNode() {
    AtomicReference<ChildProcess> dev = new AtomicReference<>();
    Path data = terminal.file("tideline-data");
    terminal.instead(
        "tideline dev",
        command -> {
          dev.set(serve(command.with("--data", data.toString())));
          dev.get().awaitOutput("Ctrl-C stops it", Terminal.PATIENCE);
          String output = dev.get().output();
          terminal.use(find("serves on (\\S+);", output));
          terminal.compare(command, new Printed(0, "", output));
        });
    terminal.before("tideline store index add", _ -> chat("chat"));
    terminal.before(
        "tideline inspect",
        _ -> {
          dev.get().kill9();
          flipBits(data);
        });
    terminal.before(
        "tideline doctor",
        _ -> {
          flipBits(data);
          for (String use : List.of("GRPC", "RAFT", "HTTP")) {
            terminal.environment().put("TIDELINE_" + use + "_PORT", "" + FreePorts.take());
          }
        });
  }

  private void commandsOfClusters() {
    AtomicReference<TestCluster> cluster = new AtomicReference<>();
    // Three more processes would cost more than the whole page; ClusterIT starts them.
    terminal.instead(
        "tideline dev --nodes 3",
        command -> {
          terminal.parse(command);
          cluster.set(terminal.startNodes(3));
        });
    terminal.instead(
        "kill -9",
        _ -> {
          // Else the split before it would wait for that node.
          try (TidelineClient client = terminal.connect()) {
            await().atMost(Terminal.PATIENCE).until(() -> client.admin().operators().isEmpty());
          }
          cluster.get().stop(2);
        });
    terminal.instead(
        "tideline operator list",
        command -> {
          terminal.given("store create log --id name:string --replicas 1");
          duringAMove(command, LOG, "n1", "n2");
        });
    terminal.instead("tideline operator cancel", command -> duringAMove(command, LOG, "n1", "n2"));
    terminal.before(
        "tideline top",
        _ -> {
          append("inbox", "general", 110);
          append("inbox", "lobby", 43);
          append("inbox", "ana", 20);
        });
  }

  /** The node has the certificate that the page has made and renewed. */
  private void security() {
    certificatesAreInTheirFolder();
    terminal.instead(
        "tideline login",
        command -> {
          NodeConfig config =
              TestNode.config(terminal.file("data"))
                  .with("node.id=n1", "tls.directory=" + terminal.file("certs/nodes/n1"));
          TestNode node = terminal.closedAtEnd(TestNode.start(config, InstantSource.system()));
          terminal.use(node.server().info().address().grpcAddress());
          List<String> words = new ArrayList<>(command.words());
          words.replaceAll(word -> word.equals("10.0.0.1") ? word + ":7420" : word);
          assertThat(terminal.run(new Command(words, ""))).contains("as admin");
        });
  }

  private void certificatesAreInTheirFolder() {
    terminal.instead(
        "tideline certs",
        command -> terminal.run(command.with("--dir", terminal.file("certs").toString())));
  }

  private void nodes() throws Exception {
    terminal.startClosedNodes(3);
    certificatesAreInTheirFolder();
    terminal.instead(
        "tideline server",
        command -> {
          // Not every system has more than one address of loopback.
          List<String> words = new ArrayList<>(terminal.here(command).words());
          words.replaceAll(word -> word.replace("127.0.0.4", "127.0.0.1"));
          String folder = terminal.file("certs/nodes/n4").toString();
          words.replaceAll(word -> word.replace("/etc/tideline/tls", folder));
          ChildProcess node = serve(new Command(words, ""));
          Path ready = terminal.file("/var/lib/tideline/tideline.ready");
          await().atMost(Terminal.PATIENCE).until(() -> Files.exists(ready) || !node.isAlive());
          assertThat(ready).as(node.output()).exists();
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
        "tideline partition move 6 --cancel",
        command -> duringAMove(command, MERGED, "n1", "n2", "n3", "n4"));
    // Right after a split or a merge these are refused, with "try again in a moment".
    terminal.instead("tideline partition", command -> untilItSucceeds(() -> terminal.run(command)));
  }

  /**
   * Has a copy move to the one of these nodes that has none, and runs the command at once. If the
   * move was faster, the next one is tried.
   */
  private void duringAMove(Command command, long partitionId, String... nodes) throws Exception {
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
            List<String> others = new ArrayList<>(List.of(nodes));
            others.removeAll(holders);
            if (!others.isEmpty()) { // Else one is under way.
              client.admin().moveReplica(partitionId, holders.getFirst(), others.getFirst());
            }
            terminal.run(command);
          });
    }
  }

  private static void untilItSucceeds(ThrowingRunnable attempt) {
    await().pollInSameThread().ignoreExceptions().atMost(Terminal.PATIENCE).untilAsserted(attempt);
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

  /** Starts a node as a process of its own, on free ports. */
  private ChildProcess serve(Command command) {
    List<String> arguments = new ArrayList<>(command.arguments());
    for (String use : List.of("grpc", "raft", "http")) {
      arguments.addAll(List.of("--set", use + ".port=" + FreePorts.take()));
    }
    return terminal.closedAtEnd(cli.start(arguments.toArray(String[]::new)));
  }

  /** Damages the log, or mends it again. */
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
