package io.tideline.lab.bench.peers;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.bench.BenchCommand;
import io.tideline.lab.bench.ProcessSample;
import io.tideline.lab.bench.ToolsJar;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tideline bench peers}. */
@Command(
    name = "peers",
    description = "Measure the same pulls and durable appends on Tideline and on other databases.",
    footer = {
      "",
      "Starts one server of each on this machine and fills them alike. For each workload they warm",
      "up and then take turns, while the others are halted. Every reply is checked. A ratio is",
      "Tideline's rate divided by the peer's. A peer that is not installed is skipped, with a hint.",
      "Takes some minutes. Linux only. With --baseline, another build of Tideline takes turns too.",
      "With --core-job, each system has three servers, which are not halted, and a write waits",
      "until two have synced it. That takes about ten minutes with one peer.",
      "",
      "Examples:",
      "  tideline bench peers",
      "  tideline bench peers --core-job --peers postgres",
      "  tideline bench peers --peers redis --workloads pull,append --output json",
      "  tideline bench peers --peers none --workloads poll --jvm-option=-XX:+UseParallelGC",
      "  tideline bench peers --peers none --workloads fan-out --baseline ../older/tools/target/dist/lib",
    })
public final class PeersBenchCommand extends BenchCommand {

  private static final String REDIS = "redis";
  private static final String CASSANDRA = "cassandra";
  private static final String POSTGRES = "postgres";
  private static final String MONGODB = "mongodb";
  private static final List<String> PEERS = List.of(REDIS, POSTGRES, MONGODB, CASSANDRA);
  private static final List<String> SINGLE_PEERS = List.of(REDIS, CASSANDRA);
  private static final List<String> CLUSTER_PEERS = List.of(POSTGRES, MONGODB, CASSANDRA);

  private static final int CORE_NODES = 3;
  private static final int CORE_PARTITIONS = 16;
  private static final List<Workload> CORE_WORKLOADS =
      List.of(
          Workload.PULL,
          Workload.POLL,
          Workload.SINGLE_APPEND,
          Workload.PACED_APPEND,
          Workload.FAN_OUT_50);

  /** Their names and last ids are in the client's heap. */
  private static final int TIMELINES_MAX = 10_000_000;

  /** A batch of pulls then still fits the 1 MiB that a reply of Tideline has unless told. */
  private static final int VALUE_BYTES_MAX = 1_000;

  /** Below the 1,024 requests that a connection of Cassandra's driver takes. */
  private static final int IN_FLIGHT_MAX = 1_000;

  /** The most that a call of Tideline takes. */
  private static final int BATCH_MAX = 1_000;

  /** As in the other benchmarks. */
  private static final int PARTITIONS_MAX = 1_000;

  private static final int CROWDED_MAX = 100;

  /** A crowded system's entries still fit an int. */
  private static final int ENTRIES_MAX = 10_000_000;

  private static final List<Column> COLUMNS =
      List.of(
          Column.text("WORKLOAD", "workload"),
          Column.text("SYSTEM", "system"),
          Column.number("CALLS", "in_flight"),
          Column.number("PER SECOND", "per_second"),
          decimal("RATIO", "ratio"),
          decimal("P50 MS", "p50_ms"),
          decimal("P99 MS", "p99_ms"),
          decimal("SERVER CPU US", "server_cpu_us"),
          decimal("OF IT JIT", "compiling_cpu_us"),
          decimal("BUSIEST", "busiest_cpu_us"),
          decimal("CLIENT CPU US", "client_cpu_us"),
          decimal("CPU RATIO", "cpu_ratio"),
          Column.number("RSS MIB", "rss_mib"));

  @Option(
      names = "--core-job",
      description =
          "Three nodes with 16 partitions beside postgres, mongodb and cassandra, with 32 and 256"
              + " blocking callers. Its workloads are pull, poll, single-append, paced-append and"
              + " fan-out-50, on 12,800 timelines. Other options change these.")
  private boolean isCoreJob;

  @Option(
      names = "--connections",
      paramLabel = "N",
      defaultValue = "32",
      description = "Size of the pool of connections to PostgreSQL (default: ${DEFAULT-VALUE}).")
  private int connections;

  @Option(
      names = "--peers",
      paramLabel = "NAME",
      split = ",",
      defaultValue = "redis,cassandra",
      description = "Systems beside Tideline, or none (default: ${DEFAULT-VALUE}).")
  private List<String> peerNames;

  @Option(
      names = "--workloads",
      paramLabel = "NAME",
      split = ",",
      defaultValue = "pull,poll,batched-pull,single-append,append",
      description =
          "What is measured, always in this order (default: ${DEFAULT-VALUE}); also paced-append, at 400 a second, fan-out, to 500 timelines, and fan-out-50.")
  private List<Workload> workloads;

  @Option(
      names = "--warm-up",
      paramLabel = "SECONDS",
      defaultValue = "120",
      description =
          "The longest for each workload and system. It ends once the servers' JIT compilers rest (default: ${DEFAULT-VALUE}).")
  private double warmUpSeconds;

  @Option(
      names = "--seconds",
      paramLabel = "SECONDS",
      defaultValue = "3",
      description = "Length of a turn (default: ${DEFAULT-VALUE}).")
  private double seconds;

  @Option(
      names = "--rounds",
      paramLabel = "N",
      defaultValue = "3",
      description = "Turns for each workload and system (default: ${DEFAULT-VALUE}).")
  private int rounds;

  @Option(
      names = "--timelines",
      paramLabel = "N",
      defaultValue = "10000",
      description = "Timelines, read and written with equal chance (default: ${DEFAULT-VALUE}).")
  private int timelines;

  @Option(
      names = "--entries",
      paramLabel = "N",
      defaultValue = "30",
      description = "Entries of each timeline while it is read (default: ${DEFAULT-VALUE}).")
  private int entries;

  @Option(
      names = "--value",
      paramLabel = "BYTES",
      defaultValue = "200",
      description = "Bytes of an entry's one field, random (default: ${DEFAULT-VALUE}).")
  private int valueBytes;

  @Option(
      names = "--in-flight",
      paramLabel = "N",
      split = ",",
      defaultValue = "64",
      description =
          "Single pulls, polls, appends or fan-outs to 50 under way (default: ${DEFAULT-VALUE})."
              + " With several numbers, each system's best is its peak.")
  private List<Integer> inFlight;

  @Option(
      names = "--calls",
      paramLabel = "N",
      defaultValue = "8",
      description =
          "Batches of appends or of 50 pulls, or fan-outs, under way (default: ${DEFAULT-VALUE}).")
  private int batches;

  @Option(
      names = "--batch",
      paramLabel = "N",
      defaultValue = "1000",
      description = "Appends of a batch (default: ${DEFAULT-VALUE}).")
  private int batchAppends;

  @Option(
      names = "--message-keys",
      arity = "1",
      paramLabel = "true|false",
      defaultValue = "true",
      description =
          "Whether each of Tideline's appends has a key that makes it safe to repeat, as it has in"
              + " the client if nothing else is said (default: ${DEFAULT-VALUE}).")
  private boolean messageKeys;

  @Option(
      names = "--caller-keys",
      description = "The caller gives each write a UUID as its key, and the client makes none up.")
  private boolean callerKeys;

  @Option(
      names = "--baseline",
      paramLabel = "DIR",
      description =
          "The jars of another build. Its nodes and its Java client take turns as 'baseline'.")
  private @Nullable Path baseline;

  @Option(
      names = "--crowded",
      paramLabel = "FACTOR",
      description =
          "This build takes turns once more as 'crowded', filled with so many times the entries and keys.")
  private @Nullable Integer crowded;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      defaultValue = "1",
      description =
          "Nodes of Tideline, and copies: 1, 3 with --core-job, or with '--peers none' 3 or 5 (default: ${DEFAULT-VALUE}).")
  private int nodes;

  @Option(
      names = "--partitions",
      paramLabel = "P",
      defaultValue = "1",
      description = "Partitions of Tideline's store (default: ${DEFAULT-VALUE}).")
  private int partitions;

  @Option(
      names = "--jvm-option",
      paramLabel = "OPTION",
      description = "Further option for the JVM of Tideline's node, as of a profiler; repeat.")
  private List<String> jvmOptions = new ArrayList<>();

  @Option(
      names = "--cassandra",
      paramLabel = "DIR",
      description =
          "The jars of Cassandra 5, as in lib of an installation (default: where '"
              + CassandraPeer.FETCH
              + "' puts them).")
  private @Nullable Path cassandraJars;

  @Option(
      names = "--cassandra-java",
      paramLabel = "DIR",
      description = "The home of a Java 17 or 11 for Cassandra (default: one in /usr/lib/jvm).")
  private @Nullable Path cassandraJava;

  public PeersBenchCommand(ToolContext context) {
    super(context);
  }

  @Override
  protected int run(WorkDirectory where) throws IOException, InterruptedException {
    Servers.Setup setup = setup();
    Output output = output();
    Report report = new Report(PEERS, asked());
    Map<String, Peer> peers = installedPeers(output, report);
    Shape shape =
        new Shape(timelines, entries, valueBytes, Collections.max(inFlight), batches, batchAppends);
    Contest contest =
        new Contest(
            duration(warmUpSeconds), duration(seconds), rounds, context.nanoClock(), this::tell);
    try (Servers servers = new Servers(context, where, shape, setup)) {
      tell("starting " + Servers.TIDELINE + " ...");
      enter(contest, report, servers.startTideline());
      if (setup.baseline().isPresent()) {
        tell("starting " + Servers.BASELINE + " ...");
        enter(contest, report, servers.startBaseline(setup.baseline().get()));
      }
      if (crowded != null) {
        tell("starting " + Servers.CROWDED + " ...");
        enter(contest, report, servers.startCrowded(crowded));
      }
      for (Map.Entry<String, Peer> peer : peers.entrySet()) {
        tell("starting " + peer.getKey() + " " + peer.getValue().version() + " ...");
        enter(contest, report, servers.start(peer.getKey(), peer.getValue()));
      }
      for (Workload workload : EnumSet.copyOf(workloads)) {
        SequencedMap<Integer, Map<String, Tally>> tallies = new LinkedHashMap<>();
        for (int calls : workload.hasPeak() ? inFlight : inFlight.subList(0, 1)) {
          tallies.put(calls, contest.measure(workload, calls));
        }
        report.add(workload, tallies);
      }
    }
    if (output.isJson()) {
      output.done("", report.json());
    } else {
      output.list(COLUMNS, report.rows(), "");
    }
    return ExitCode.OK;
  }

  private static void enter(Contest contest, Report report, Entrant entrant)
      throws IOException, InterruptedException {
    contest.enter(entrant);
    report.filled(entrant.name(), ProcessSample.sum(entrant.servers().sample()));
  }

  private Servers.Setup setup() throws IOException {
    Optional<Path> jar = baseline == null ? Optional.empty() : ToolsJar.in(baseline);
    require(
        baseline == null || jar.isPresent(),
        "--baseline "
            + baseline
            + " has no "
            + ToolsJar.PATTERN
            + "; name the lib directory of a build");
    Keys keys = !messageKeys ? Keys.NONE : callerKeys ? Keys.CALLERS : Keys.GENERATED;
    return new Servers.Setup(nodes, partitions, isCoreJob, keys, jvmOptions, jar);
  }

  @Override
  protected void checkOptions() {
    if (isCoreJob) {
      takeCoreDefaults();
    }
    List<String> possible = isCoreJob ? CLUSTER_PEERS : SINGLE_PEERS;
    require(
        peerNames.equals(List.of("none")) || possible.containsAll(peerNames),
        "--peers %s is neither none nor some of %s, the peers %s --core-job"
            .formatted(String.join(",", peerNames), possible, isCoreJob ? "with" : "without"));
    require(!workloads.isEmpty(), "--workloads names none of " + List.of(Workload.values()));
    require(
        !isCoreJob || !workloads.contains(Workload.BATCHED_PULL),
        "--workloads has batched-pull, which does not go with --core-job");
    require(warmUpSeconds >= 0, "--warm-up " + warmUpSeconds + " is negative");
    require(seconds > 0, "--seconds " + seconds + " is not above 0");
    require(rounds >= 1, "--rounds " + rounds + " is below 1");
    requireInRange("--timelines", timelines, Shape.BATCH_PULLS, TIMELINES_MAX);
    require(
        entries >= Shape.PULL_ENTRIES,
        "--entries " + entries + " is below the " + Shape.PULL_ENTRIES + " of a pull");
    requireInRange("--entries", entries, Shape.PULL_ENTRIES, ENTRIES_MAX);
    requireInRange("--value", valueBytes, 1, VALUE_BYTES_MAX);
    require(!inFlight.isEmpty(), "--in-flight names no number");
    inFlight.forEach(calls -> requireInRange("--in-flight", calls, 1, IN_FLIGHT_MAX));
    requireInRange("--connections", connections, 1, PostgresCluster.CONNECTIONS_MAX);
    requireInRange("--calls", batches, 1, Math.min(IN_FLIGHT_MAX, timelines));
    requireInRange("--batch", batchAppends, 1, BATCH_MAX);
    requireInRange("--partitions", partitions, 1, Math.min(PARTITIONS_MAX, timelines));
    require(nodes == 1 || nodes == 3 || nodes == 5, "--nodes " + nodes + " is none of 1, 3, 5");
    require(
        nodes == (isCoreJob ? CORE_NODES : 1) || peerNames.equals(List.of("none")),
        "--nodes "
            + nodes
            + " needs --peers none: the peers have one node, or three with --core-job");
    require(messageKeys || !callerKeys, "--caller-keys does not go with --message-keys false");
    if (crowded != null) {
      requireInRange("--crowded", crowded, 1, CROWDED_MAX);
    }
  }

  private void takeCoreDefaults() {
    peerNames = given("--peers") ? peerNames : CLUSTER_PEERS;
    workloads = given("--workloads") ? workloads : CORE_WORKLOADS;
    inFlight = given("--in-flight") ? inFlight : List.of(Callers.COUNT, Callers.MANY);
    nodes = given("--nodes") ? nodes : CORE_NODES;
    partitions = given("--partitions") ? partitions : CORE_PARTITIONS;
    // Each caller of a fan-out needs timelines of its own.
    timelines = given("--timelines") ? timelines : Callers.MANY * Shape.GROUP_MEMBERS;
  }

  private Map<String, Peer> installedPeers(Output output, Report report)
      throws IOException, InterruptedException {
    String path = context.environment().getOrDefault("PATH", "");
    Map<String, Peer> peers = new LinkedHashMap<>();
    for (String name : PEERS.stream().filter(peerNames::contains).toList()) {
      try {
        Peer peer =
            switch (name) {
              case REDIS -> RedisPeer.find(path);
              case POSTGRES -> PostgresPeer.find(path, connections);
              case MONGODB -> MongoPeer.find(path);
              default -> findCassandra();
            };
        peers.put(name, peer);
        report.version(name, peer.version());
      } catch (Peer.NotInstalledException missing) {
        String why = String.valueOf(missing.getMessage());
        output.warn("skipping " + name + ": " + why);
        report.skipped(name, why);
      }
    }
    return peers;
  }

  private Peer findCassandra() throws IOException, Peer.NotInstalledException {
    Path fetched = Path.of(System.getProperty("tideline.home", ""), CassandraPeer.FETCHED);
    return CassandraPeer.find(
        (cassandraJars == null ? fetched : cassandraJars).toAbsolutePath(),
        cassandraJava == null ? CassandraPeer.installedJavaHomes() : List.of(cassandraJava));
  }

  private ObjectNode asked() {
    return Json.object()
        .put("processors", Runtime.getRuntime().availableProcessors())
        .put("timelines", timelines)
        .put("entries", entries)
        .put("value_bytes", valueBytes)
        .put("core_job", isCoreJob)
        .put("connections", connections)
        .put("in_flight", inFlight.getFirst())
        .put("calls", batches)
        .put("batch", batchAppends)
        .put("message_keys", messageKeys)
        .put("caller_keys", callerKeys)
        .put("nodes", nodes)
        .put("partitions", partitions)
        .put("warm_up_seconds", warmUpSeconds)
        .put("seconds", seconds)
        .put("rounds", rounds);
  }

  private static Duration duration(double seconds) {
    return Duration.ofNanos(Math.round(seconds * 1e9));
  }
}
