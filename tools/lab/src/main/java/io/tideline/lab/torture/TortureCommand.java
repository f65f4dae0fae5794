package io.tideline.lab.torture;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.TidelineClient;
import io.tideline.lab.LabCommand;
import io.tideline.lab.bench.Shell;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.manager.ClusterVersion;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.FileTrees;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ShutdownHooks;
import io.tideline.tools.cli.ToolContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tideline torture}. */
@Command(
    name = "torture",
    description =
        "Run a cluster under load, break it in every way, and check that nothing is lost.",
    footer = {
      "",
      "Starts server processes on this machine, lets writers, followers, readers and searchers",
      "work on them, and injects faults one after the other, drawn from the seed: kill (kill",
      "-9), pause, slow, wipe (kill -9 and an empty disk), split and merge (kill -9 while partitions",
      "are split or merged), and, for root, cut (network namespaces), thin (2 or 10 Mbit/s between",
      "nodes, which an entry of 1 MB must cross) and full-disk (a small disk of its own for each",
      "node). With --changes, partitions are split, merged and moved all the time",
      "besides. Then everything heals, every timeline is read on every node, and the",
      "history is judged: nothing acknowledged may be lost, nothing may be there twice, ids are",
      "dense and in order, no read may miss what was acknowledged before it, no session may",
      "miss its own writes or go back, what was trimmed stays gone, and all replicas must be",
      "equal. A search must find once what was acknowledged before it, and nothing that was not",
      "written; in the end every index must have exactly the rows.",
      "The fault cut-leader cuts a leader off from the other nodes, but not from clients. It needs root.",
      "The faults lose and delay hit the requests and answers between clients and a node, so that",
      "appends are retried, and first attempts arrive after their retries. They need Linux.",
      "With --upgrade-from, the nodes begin with that release. Between the faults they are upgraded",
      "one by one, one goes back, and the cluster is finalized, while that release's client works too.",
      "With --messenger, users also join, leave, send, edit and recall in a store with delivery.",
      "Each inbox and each device must end with exactly its user's messages. They also rename, mute,",
      "read, hide, trim and set timers; devices with state must end with the server's list and history.",
      "With --operations, an operator meanwhile erases users, restores conversations in place, copies a",
      "messenger and moves consumers, through any node. Every node must then show the results.",
      "With --health, the cluster's health must name each dead or cut node and each planted problem,",
      "have no problem without a cause, and end as HEALTHY through every node.",
      "Exit code 0 says that all this held.",
      "",
      "Examples:",
      "  tideline torture --seconds 60",
      "  tideline torture --seconds 300 --lease-reads --faults kill,pause,slow",
      "  tideline torture --nodes 3 --seconds 600 --faults kill,pause,cut --seed 7 --output json",
      "  tideline torture --nodes 5 --faults kill --changes 20",
      "  tideline torture --faults lose,delay --keys client --changes 5",
      "  tideline torture --nodes 5 --secure --faults kill --messenger --partitions 8 --operations 2 --health",
      "  tideline torture --resize 9,5 --zones 3 --heap-mib 128 --faults kill --messenger",
    })
public final class TortureCommand extends LabCommand {

  private static final int SECONDS_MAX = 86_400;

  /** Some take seconds; so many fill a day. */
  private static final int CHANGES_MAX = 50_000;

  private static final int THINK_MILLIS_MAX = 10_000;

  /** Each has a process on this machine. */
  private static final int NODES_MAX = 9;

  private static final int OPERATIONS_MAX = 1_000;
  private static final int HEAP_MEBIBYTES_MIN = 64;
  private static final int HEAP_MEBIBYTES_MAX = 65_536;

  private static final List<Column> COLUMNS =
      List.of(
          Column.number("ACKED", "acked"),
          Column.number("UNKNOWN", "unknown"),
          Column.number("LOST", "lost"),
          Column.number("DUPLICATES", "duplicates"),
          Column.number("ORDER VIOLATIONS", "order_violations"),
          Column.number("STALE READS", "stale_reads"),
          Column.number("UNREAD OWN WRITES", "unread_own_writes"),
          Column.number("BACKWARD READS", "backward_reads"),
          Column.number("TRIMMED SEEN", "trimmed_seen"),
          Column.number("REPLICA MISMATCHES", "replica_mismatches"),
          Column.number("SEARCHES CHECKED", "searches_checked"),
          Column.number("SEARCH MISSES", "search_misses"),
          Column.number("WRONG HITS", "wrong_hits"),
          Column.number("INDEX MISMATCHES", "index_mismatches"),
          Column.number("INDEX REBUILDS", "index_rebuilds"),
          Column.number("FAULTS", "faults"),
          Column.number("SPLITS", "splits"),
          Column.number("MERGES", "merges"),
          Column.number("MOVES", "moves"),
          Column.number("WORST WRITE GAP MS", "worst_write_gap_ms"));

  @Option(
      names = "--nodes",
      paramLabel = "N",
      defaultValue = "3",
      description = "Nodes of the cluster, 3 or 5 (default: ${DEFAULT-VALUE}).")
  private int nodes;

  @Option(
      names = "--seconds",
      paramLabel = "N",
      defaultValue = "60",
      description = "How long faults are injected (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--faults",
      split = ",",
      paramLabel = "FAULT",
      defaultValue = "kill,pause,cut,slow,wipe,split,merge,full-disk",
      description =
          "What may happen, with commas (default: ${DEFAULT-VALUE}); also 'cut-leader', 'clock', 'thin', 'lose' and 'delay'; 'move', 'leave' and 'join' too with 5 nodes;"
              + " 'none' for nothing.")
  private List<String> faultWords;

  @Option(names = "--each-fault", description = "Go on until each of the faults was injected.")
  private boolean eachFault;

  @Option(
      names = "--changes",
      paramLabel = "N",
      defaultValue = "0",
      description =
          "Splits, merges and, with 5 nodes, moves of partitions beside the faults. The run goes on"
              + " until so many are done (default: ${DEFAULT-VALUE}).")
  private int changes;

  @Option(
      names = "--seed",
      paramLabel = "N",
      defaultValue = "1",
      description =
          "Of the faults and of the world: names, numbers and sizes (default: ${DEFAULT-VALUE}).")
  private long seed;

  @Option(
      names = "--keys",
      paramLabel = "writer|client|nobody",
      description = "Who gives messages their keys (default: drawn from the seed).")
  private TortureWorld.@Nullable Keys keys;

  @Option(
      names = "--lease-reads",
      description =
          "Run the nodes with raft.lease_reads and have half of the readers' calls ask for leases.")
  private boolean leaseReads;

  @Option(
      names = "--think-ms",
      paramLabel = "N",
      defaultValue = "0",
      description =
          "Think time that each client adds between two calls, for a machine that has other work"
              + " (default: ${DEFAULT-VALUE}).")
  private int thinkMillis;

  @Option(
      names = "--upgrade-from",
      paramLabel = "DIR",
      description = "The unpacked tar of the previous release, for a rolling upgrade.")
  private @Nullable Path earlierRelease;

  @Option(
      names = "--directory",
      paramLabel = "DIR",
      description =
          "A new or empty directory for data and logs (default: a temporary one, removed if all was well).")
  private @Nullable Path directory;

  @Option(
      names = "--messenger",
      description =
          "Also run a messenger, whose stores are split and merged, and check its devices.")
  private boolean messenger;

  @Option(
      names = "--partitions",
      paramLabel = "N",
      defaultValue = "1",
      description =
          "Partitions that each of the messenger's stores begins with, up to 8 (default: ${DEFAULT-VALUE}).")
  private int partitions;

  @Option(
      names = "--operations",
      paramLabel = "N",
      defaultValue = "0",
      description =
          "Rounds in which an operator erases, restores, copies and moves a consumer, with --messenger."
              + " The run goes on until so many are done (default: ${DEFAULT-VALUE}).")
  private int operations;

  @Option(names = "--health", description = "Also check what the cluster says of its health.")
  private boolean checksHealth;

  @Option(names = "--secure", description = "Run the nodes with TLS, and have them enforce access.")
  private boolean isSecured;

  @Option(
      names = "--resize",
      split = ",",
      paramLabel = "N",
      description =
          "Sizes of 3 to 9 nodes, with commas, that a cluster of 3 takes one after the other."
              + " Between two faults, up to three new nodes join, or the oldest leaves.")
  private List<Integer> sizes = new ArrayList<>();

  @Option(
      names = "--zones",
      paramLabel = "N",
      defaultValue = "0",
      description = "Zones that the nodes are spread over, up to 3 (default: none).")
  private int zones;

  @Option(
      names = "--heap-mib",
      paramLabel = "N",
      defaultValue = "" + Layout.HEAP_MEBIBYTES_DEFAULT,
      description = "Heap of each node, in MiB (default: ${DEFAULT-VALUE}).")
  private int heapMebibytes;

  /** What the messenger has done, by kind. */
  private Map<String, Long> messengerCounts = Map.of();

  /** What was checked of the cluster's health, by kind. */
  private Map<String, Long> healthCounts = Map.of();

  public TortureCommand(ToolContext context) {
    super(context);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    require(nodes == 3 || nodes == 5, "--nodes " + nodes + " is neither 3 nor 5");
    requireInRange("--seconds", seconds, 1, SECONDS_MAX);
    requireInRange("--changes", changes, 0, CHANGES_MAX);
    requireInRange("--think-ms", thinkMillis, 0, THINK_MILLIS_MAX);
    Output output = output();
    List<Fault> faults = faults(output);
    if (earlierRelease != null) {
      require(
          RollingUpgrade.toolsJar(earlierRelease)
              .filter(RollingUpgrade::servesBesideThis)
              .isPresent(),
          "--upgrade-from %s has no lib/tideline-tools-*.jar of release %s or later; name such an unpacked release"
              .formatted(earlierRelease, ClusterVersion.FLOOR));
      require(
          Stream.of(Fault.CLOCK, Fault.LEAVE, Fault.JOIN).noneMatch(faults::contains),
          "--upgrade-from does not go with the faults clock, leave and join");
    }
    Layout layout = layout(faults);
    Path given = directory == null ? null : WorkDirectory.unused(directory);
    Network network = Network.readyFor(faults, layout.machines(), output::note);
    if (!network.canCut() && faults.removeIf(Fault::needsNamespaces)) {
      require(!faults.isEmpty(), "--faults: nothing is left that can be done on this machine");
    }
    Path where = given == null ? Files.createTempDirectory("tideline-torture-") : given;
    Torture.Result result;
    long mishaps;
    try (TortureCluster cluster = cluster(where, layout, network, faults)) {
      Thread onSignal = new Thread(() -> closeInterrupted(cluster, where), "torture-stop");
      Runtime.getRuntime().addShutdownHook(onSignal);
      try {
        result = run(cluster, faults, where);
      } catch (IOException | RuntimeException unexplained) {
        // An answer that no fault explains is a finding too.
        keepData(cluster);
        context.err().println("Data and logs are kept in " + where + ".");
        throw unexplained;
      }
      mishaps = cluster.relays().map(Relays::mishaps).orElse(0L);
      if (!result.isGood()) {
        keepData(cluster);
      }
      var _ = ShutdownHooks.forget(onSignal);
    }
    report(output, result, mishaps, where);
    return ExitCode.okIf(result.isGood());
  }

  private Layout layout(List<Fault> faults) {
    requireInRange("--partitions", partitions, 1, MessengerWorld.PARTITIONS_MAX);
    requireInRange("--operations", operations, 0, OPERATIONS_MAX);
    requireInRange("--zones", zones, 0, Torture.COPIES);
    requireInRange("--heap-mib", heapMebibytes, HEAP_MEBIBYTES_MIN, HEAP_MEBIBYTES_MAX);
    sizes.forEach(size -> requireInRange("--resize", size, Torture.COPIES, NODES_MAX));
    require(
        messenger || (partitions == 1 && operations == 0),
        "--partitions and --operations need --messenger");
    require(
        earlierRelease == null || !(checksHealth || operations > 0 || !sizes.isEmpty()),
        "--upgrade-from does not go with --health, --operations and --resize");
    require(
        sizes.isEmpty()
            || (nodes == Torture.COPIES && faults.stream().noneMatch(Fault::needsRelays)),
        "--resize needs --nodes 3, and does not go with the faults lose and delay");
    return new Layout(nodes, Resizing.machines(nodes, sizes), zones, heapMebibytes);
  }

  /** A finding is reported whether its data can be kept or not. */
  private void keepData(TortureCluster cluster) throws InterruptedException {
    try {
      cluster.keepData();
    } catch (IOException e) {
      context.err().println("not all data was kept: " + e.getMessage());
    }
  }

  /** Ctrl-C must not leave processes, networks and mounts behind. */
  private void closeInterrupted(TortureCluster cluster, Path where) {
    try {
      cluster.close();
    } catch (IOException left) {
      context.err().println("not everything was removed: " + left.getMessage());
    }
    context.err().println("Logs are kept in " + where + ".");
  }

  private Torture.Result run(TortureCluster cluster, List<Fault> faults, Path where)
      throws IOException, InterruptedException {
    try (Progress progress = new Progress(context, "torture", "appends")) {
      Consumer<String> diary = line -> progress.interject(() -> context.err().println(line));
      Run run = new Run(cluster, faults, where, diary, progress);
      if (isSecured) {
        cluster.secure(context.wallClock().instant());
      }
      if (earlierRelease == null) {
        cluster.startAll();
        return run.withHealth();
      }
      Path jar = RollingUpgrade.toolsJar(earlierRelease).orElseThrow();
      try (RollingUpgrade upgrade = new RollingUpgrade(cluster, jar, diary)) {
        cluster.startAll();
        run.errands.add(upgrade);
        return run.withHealth();
      }
    }
  }

  /** Starts the parts that the options ask for around a {@link Torture}, and closes them. */
  private final class Run {
    private final TortureCluster cluster;
    private final List<Fault> faults;
    private final Path where;
    private final Consumer<String> diary;
    private final Progress progress;
    private final List<Torture.Errand> errands = new ArrayList<>();

    Run(
        TortureCluster cluster,
        List<Fault> faults,
        Path where,
        Consumer<String> diary,
        Progress progress) {
      this.cluster = cluster;
      this.faults = faults;
      this.where = where;
      this.diary = diary;
      this.progress = progress;
    }

    Torture.Result withHealth() throws IOException, InterruptedException {
      Tally tally = new Tally(diary);
      try (HealthWatch watch =
          checksHealth ? new HealthWatch(cluster, tally, context.nanoClock()) : null) {
        Torture.Result result = withMessenger(Optional.ofNullable(watch));
        healthCounts = tally.counts();
        return result;
      }
    }

    private Torture.Result withMessenger(Optional<HealthWatch> health)
        throws IOException, InterruptedException {
      if (!sizes.isEmpty()) {
        errands.add(new Resizing(cluster, sizes, health, diary));
      }
      if (!messenger) {
        return torture(new Torture.Errands(errands), health);
      }
      Tally tally = new Tally(diary);
      try (TidelineClient client = cluster.processes().connect(Operations.DEADLINE)) {
        MessengerWorld.divideStores(client, MessengerWorld.PREFIX, partitions);
      }
      Commands commands = new Commands(cluster, where, diary, context);
      // The rounds take their step first, or a removal would end while a round waits for its own.
      try (Operations rounds =
              new Operations(
                  cluster, commands, operations, health, seed, tally, context.nanoClock());
          MessengerWorkload workload =
              new MessengerWorkload(
                  cluster,
                  new Torture.Errands(Stream.concat(Stream.of(rounds), errands.stream()).toList()),
                  seed,
                  tally,
                  context.wallClock(),
                  context.nanoClock())) {
        workload.start(thinkMillis, diary);
        Torture.Result result = torture(workload, health);
        messengerCounts = tally.counts();
        diary.accept("the messenger: " + messengerCounts);
        return result;
      }
    }

    private Torture.Result torture(Torture.Errand errand, Optional<HealthWatch> health)
        throws IOException, InterruptedException {
      return new Torture(
              cluster,
              Duration.ofSeconds(seconds),
              seed,
              world(),
              leaseReads,
              changes,
              Pace.FULL.withRestMillis(thinkMillis),
              health.isPresent() ? health.get() : Nemesis.Observer.NONE,
              context.nanoClock())
          .run(faults, eachFault, errand, diary, progress::update, new CountDownLatch(1));
    }
  }

  private TortureWorld world() {
    TortureWorld drawn = TortureWorld.draw(seed);
    return keys == null ? drawn : drawn.withKeys(keys);
  }

  private List<Fault> faults(Output output) {
    List<Fault> faults = new ArrayList<>();
    for (String word : faultWords) {
      if (word.equals("none") && faultWords.size() == 1) {
        return faults;
      }
      Fault fault =
          Fault.ofWord(word)
              .orElseThrow(
                  () ->
                      wrong(
                          "--faults: \""
                              + word
                              + "\" is none of kill, pause, cut, cut-leader, thin, slow, wipe, split, merge, move, leave, join, full-disk,"
                              + " clock, lose, delay, none"));
      if (fault.needsRoot() && !Shell.isRoot()) {
        output.note("fault " + word + " is left out: it needs root");
      } else {
        faults.add(fault);
      }
    }
    require(
        nodes > Torture.COPIES || faults.stream().noneMatch(Fault::needsSpareNodes),
        "--faults move, leave and join need --nodes 5: with 3 each node has a copy of everything");
    require(!faults.isEmpty(), "--faults: nothing is left that this user may do");
    require(
        faults.stream().noneMatch(Fault::needsRelays)
            || faults.stream().noneMatch(Fault::needsNamespaces),
        "--faults lose and delay do not go with cut, cut-leader and thin: their relays are on loopback");
    return faults;
  }

  private TortureCluster cluster(Path where, Layout layout, Network network, List<Fault> faults)
      throws IOException, InterruptedException {
    // A second, so that a run sees many elections. Packets wait that long for a thin link.
    String electionTimeout = faults.contains(Fault.THIN) ? "5s" : "1s";
    List<String> settings =
        new ArrayList<>(
            List.of(
                "raft.election_timeout_ms=" + electionTimeout, "raft.lease_reads=" + leaseReads));
    if (checksHealth) {
      settings.add(HealthWatch.SETTING);
    }
    return new TortureCluster(
        where,
        layout,
        network,
        faults,
        settings,
        Pace.FULL.withRestMillis(thinkMillis),
        context.nanoClock());
  }

  private void report(Output output, Torture.Result result, long mishaps, Path where)
      throws IOException {
    ObjectNode json = Json.object();
    json.put("acked", result.acknowledged());
    json.put("unknown", result.unknown());
    json.put("refused", result.refused());
    json.put("recognised_retries", result.recognisedRetries());
    json.put("lost_or_delayed", mishaps);
    json.put("entries_read", result.reads());
    json.put("session_reads", result.sessionReads());
    json.put("lost", result.verdict().lost());
    json.put("duplicates", result.verdict().duplicates());
    json.put("order_violations", result.verdict().orderViolations());
    json.put("stale_reads", result.verdict().staleReads());
    json.put("unread_own_writes", result.verdict().unreadOwnWrites());
    json.put("backward_reads", result.verdict().backwardReads());
    json.put("trimmed_seen", result.verdict().trimmedSeen());
    json.put("replica_mismatches", result.replicaMismatches());
    json.put("searches_checked", result.searches().checked());
    json.put("hits_due", result.searches().due());
    json.put("search_misses", result.searches().missed());
    json.put("wrong_hits", result.searches().wrongHits());
    json.put("index_mismatches", result.searches().indexMismatches());
    json.put("index_rebuilds", result.indexRebuilds());
    json.put("wrong_answers", result.wrongAnswers());
    json.put("unexpected_exits", result.unexpectedExits());
    json.put("faults", result.injected().values().stream().mapToInt(Integer::intValue).sum());
    json.put("worst_write_gap_ms", result.worstGapMillis());
    json.put("injected", Nemesis.summary(result.injected()));
    json.put("splits", result.changes().getOrDefault(Reshaping.Change.SPLIT, 0));
    json.put("merges", result.changes().getOrDefault(Reshaping.Change.MERGE, 0));
    json.put("moves", result.changes().getOrDefault(Reshaping.Change.MOVE, 0));
    json.put("nodes", nodes);
    json.put("seconds", seconds);
    json.put("seed", seed);
    json.put("world", world().toString());
    json.put("lease_reads", leaseReads);
    if (messenger) {
      messengerCounts.forEach(json.putObject("messenger")::put);
    }
    if (checksHealth) {
      healthCounts.forEach(json.putObject("health")::put);
    }
    ArrayNode findings = json.putArray("findings");
    result.findings().forEach(findings::add);
    if (!output.isJson()) {
      result.findings().forEach(finding -> context.out().println(finding));
    }
    output.record(COLUMNS, json);
    if (result.findings().isEmpty() && result.unexpectedExits() == 0) {
      result.whyInconclusive().ifPresent(output::warn);
    }
    if (!result.isGood()) {
      output.note("Data and logs are kept in " + where + ".");
    } else if (directory == null) {
      FileTrees.deleteTree(where);
    }
  }
}
