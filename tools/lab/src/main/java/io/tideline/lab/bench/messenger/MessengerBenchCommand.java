package io.tideline.lab.bench.messenger;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.bench.BenchCommand;
import io.tideline.lab.bench.NodeLaunch;
import io.tideline.lab.bench.TextsOption;
import io.tideline.lab.bench.ToolsJar;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.lab.bench.peers.Callers;
import io.tideline.lab.bench.peers.PostgresCluster;
import io.tideline.lab.bench.peers.PostgresPrograms;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.node.LocalCluster;
import io.tideline.tools.node.NodePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tideline bench messenger}. */
@Command(
    name = "messenger",
    description = "Measure a whole messenger on Tideline and on PostgreSQL.",
    footer = {
      "",
      "Starts both systems on this machine and loads them alike. They take turns at the same",
      "operations from blocking callers. A failed call ends the run. A turn ends when all is",
      "delivered and indexed. Every answer is checked. A ratio is Tideline's rate divided by",
      "PostgreSQL's. In a mix, a third of the users hold a tail. A peak is a system's better rate",
      "of --callers and 256. Takes twenty minutes. Linux only.",
      "With --costs, Tideline runs alone, and a small and a large case take turns of a quarter of",
      "--seconds. All --rounds count, after a warm-up. A --scale below 1 shrinks the cases.",
      "Only the cost 'feed' takes --warm-up, and has a peer if --peers names it.",
      "The cases of 'clients' are Java, TypeScript, Python and HTTP, with fixed numbers of calls.",
      "",
      "Examples:",
      "  tideline bench messenger --peers postgres",
      "  tideline bench messenger --nodes 3 --partitions 16 --workloads mixed,mixed-256",
      "  tideline bench messenger --costs --nodes 3 --partitions 16",
      "  tideline bench messenger --scale 10 --output json",
      "  tideline bench messenger --large --history 4",
      "  tideline bench messenger --peers none --workloads mixed --jvm-option=-XX:+UseParallelGC",
    })
public final class MessengerBenchCommand extends BenchCommand {
  static final int USERS = 1_000;

  private static final int LARGE_USERS = 1_000_000;
  private static final int LARGE_CACHE_MIB = 256;
  private static final Set<Workload> LARGE_WORKLOADS =
      EnumSet.of(
          Workload.SEND_2,
          Workload.LIST_FROM_INBOX,
          Workload.SEARCH,
          Workload.MIXED,
          Workload.MIXED_EXPIRING);

  /** The users of one group. */
  private static final double SCALE_MIN = 0.05;

  /** The history is in the client's heap. */
  private static final int SCALE_MAX = 100;

  private static final int LARGE_SCALE_MAX = 3;

  private static final int GENERATED_TEXTS_PER_USER = 100;
  private static final int GENERATED_TEXTS_MAX = 2_000_000;

  private static final List<Column> RESULTS =
      List.of(
          Column.text("WORKLOAD", "workload"),
          Column.text("SYSTEM", "system"),
          Column.number("PER SECOND", "per_second"),
          decimal("RATIO", "ratio"),
          decimal("P99 MS", "p99_ms"),
          decimal("SERVER CPU US", "server_cpu_us"),
          decimal("BUSIEST", "busiest_cpu_us"),
          Column.number("JIT %", "compiling_percent"),
          decimal("CLIENT CPU US", "client_cpu_us"),
          decimal("TO DEVICE P50 MS", "to_device_p50_ms"),
          decimal("FRESH PULLS %", "fresh_pulls_percent"),
          Column.number("RSS MIB", "rss_mib"));

  private static final List<Column> RAFT_WORK =
      List.of(
          Column.text("PER OPERATION", "workload"),
          decimal("LOG ENTRIES", RaftWork.LOG_ENTRIES.field()),
          decimal("NODE MESSAGES", RaftWork.NODE_MESSAGES.field()),
          decimal("REQUEST WRITES", RaftWork.REQUEST_WRITES.field()),
          decimal("PEER CALLS", RaftWork.PEER_CALLS.field()),
          decimal("READ BARRIERS", RaftWork.READ_BARRIERS.field()),
          decimal("READ FALLBACKS", RaftWork.READ_FALLBACKS.field()),
          decimal("CONTEXT SWITCHES", "context_switches_per_operation"));

  private static final List<Column> LOADED =
      List.of(
          Column.text("SYSTEM", "system"),
          Column.number("MESSAGES LOADED", "messages"),
          Column.number("DISK BYTES EACH", "disk_bytes_per_message"));

  private static final List<Column> DISK =
      List.of(
          Column.text("WORKLOAD", "workload"),
          Column.text("SYSTEM", "system"),
          Column.number("BYTES WRITTEN EACH", "written_bytes_per_message"),
          Column.number("MIB BEFORE", "disk_mib_before"),
          Column.number("MIB AFTER", "disk_mib_after"));

  private static final List<Column> COSTS =
      List.of(
          Column.text("COST", "cost"),
          Column.text("FIGURE", "figure"),
          Column.text("CASE", "case"),
          decimal("MEDIAN", "median"),
          decimal("MIN", "min"),
          decimal("MAX", "max"),
          decimal("RATIO", "ratio_median"),
          decimal("RATIO MIN", "ratio_min"),
          decimal("RATIO MAX", "ratio_max"));

  @Option(
      names = "--peers",
      paramLabel = "postgres|none",
      defaultValue = PostgresServer.NAME,
      description = "The system beside Tideline (default: ${DEFAULT-VALUE}).")
  private String peer;

  @Option(
      names = "--workloads",
      paramLabel = "NAME",
      split = ",",
      description =
          "Some of ${COMPLETION-CANDIDATES} (default: all but mixed-1 and mixed-expiring).")
  private Set<Workload> workloads =
      EnumSet.complementOf(EnumSet.of(Workload.MIXED_1, Workload.MIXED_EXPIRING));

  @Option(
      names = "--costs",
      paramLabel = "NAME",
      arity = "0..*",
      split = ",",
      description =
          "Instead, measure how costs grow with an account: all, or some of"
              + " ${COMPLETION-CANDIDATES}.")
  private Set<Cost> costs = EnumSet.noneOf(Cost.class);

  @Option(
      names = "--rounds",
      paramLabel = "N",
      defaultValue = "8",
      description = "Turns for each workload; the later half counts (default: ${DEFAULT-VALUE}).")
  private int rounds;

  @Option(
      names = "--warm-up",
      paramLabel = "N",
      defaultValue = "100000",
      description =
          "Operations of each workload before its rounds; fewer once the JIT compilers take under"
              + " 5%% (default: ${DEFAULT-VALUE}).")
  private int warmUp;

  @Option(
      names = "--seconds",
      paramLabel = "SECONDS",
      defaultValue = "2",
      description = "The slower system's turn; twice that in a mix (default: ${DEFAULT-VALUE}).")
  private double seconds;

  @Option(
      names = "--first-minute",
      paramLabel = "SECONDS",
      defaultValue = "60",
      description = "Length of that workload, from the node's start (default: ${DEFAULT-VALUE}).")
  private int firstMinuteSeconds;

  @Option(
      names = "--scale",
      paramLabel = "FACTOR",
      defaultValue = "1",
      description = "Times 1,000 users and 60,000 messages of history (default: ${DEFAULT-VALUE}).")
  private double scale;

  @Option(
      names = "--large",
      description =
          "A million users times --scale, each in one pair and one group, with 256 MiB of cache for"
              + " either system. Other default workloads, of which one expires the inboxes.")
  private boolean isLarge;

  @Option(
      names = "--history",
      paramLabel = "N",
      defaultValue = "" + Population.PAIR_HISTORY,
      description =
          "Messages of each pair; a group has ten times as many, or with --large as many"
              + " (default: ${DEFAULT-VALUE}).")
  private int history;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      defaultValue = "1",
      description =
          "Tideline's nodes; from 3 on, PostgreSQL gets two standbys (default: ${DEFAULT-VALUE}).")
  private int nodes;

  @Option(
      names = "--partitions",
      paramLabel = "N",
      defaultValue = "1",
      description = "Partitions of each store (default: ${DEFAULT-VALUE}).")
  private int partitions;

  @Option(
      names = "--callers",
      paramLabel = "N",
      defaultValue = "" + Callers.COUNT,
      description = "Blocking callers (default: ${DEFAULT-VALUE}).")
  private int callerCount;

  @Option(
      names = "--jars",
      paramLabel = "DIR",
      description = "The jars of another build, to measure its nodes instead.")
  private @Nullable Path jars;

  @Mixin private TextsOption textsOption;

  @Option(
      names = "--connections",
      paramLabel = "N",
      defaultValue = "16",
      description = "Size of the pool of connections to PostgreSQL (default: ${DEFAULT-VALUE}).")
  private int connections;

  @Option(
      names = "--jvm-option",
      paramLabel = "OPTION",
      description = "Further option for the JVMs of Tideline's nodes, as of a profiler; repeat.")
  private List<String> jvmOptions = new ArrayList<>();

  public MessengerBenchCommand(ToolContext context) {
    super(context);
  }

  @Override
  protected int run(WorkDirectory where) throws IOException, InterruptedException {
    Output output = output();
    ObjectNode json = given("--costs") ? measureCosts(where.path()) : measure(where.path()).json();
    if (output.isJson()) {
      output.done("", json);
    } else if (given("--costs")) {
      output.list(COSTS, Json.objects(json, "costs"), "");
    } else {
      output.list(RESULTS, Json.objects(json, "results"), "");
      output.gap();
      output.list(
          RAFT_WORK,
          Json.objects(json, "results")
              .filter(row -> row.path("system").asText().equals(TidelineServer.NAME)),
          "");
      output.gap();
      output.list(LOADED, Json.objects(json, "loaded"), "");
      if (json.has("disk")) {
        output.gap();
        output.list(DISK, Json.objects(json, "disk"), "");
      }
    }
    return ExitCode.OK;
  }

  @Override
  protected void checkOptions() {
    require(
        peer.equals("none") || peer.equals(PostgresServer.NAME),
        "--peers " + peer + " is neither none nor postgres");
    if (isLarge && !given("--workloads")) {
      workloads = LARGE_WORKLOADS;
    }
    require(
        !workloads.contains(Workload.MIXED_EXPIRING) || rounds <= Backend.DAYS,
        "--rounds " + rounds + " is above " + Backend.DAYS + ", the days that can expire");
    require(
        !workloads.containsAll(Set.of(Workload.PULL, Workload.MIXED_EXPIRING)),
        "--workloads has pull with mixed-expiring, whose history is on earlier days");
    require(!workloads.isEmpty(), "--workloads names none of " + List.of(Workload.values()));
    require(rounds >= 1, "--rounds " + rounds + " is below 1");
    require(warmUp >= 0, "--warm-up " + warmUp + " is negative");
    require(
        workloads.contains(Workload.MIXED) || workloads.stream().noneMatch(Workload::followsMixed),
        "--workloads has mixed-tenth or mixed-third without mixed, which gives their rates");
    require(seconds > 0, "--seconds " + seconds + " is not above 0");
    require(firstMinuteSeconds >= 0, "--first-minute " + firstMinuteSeconds + " is negative");
    require(
        scale * usersPerScale() >= SCALE_MIN * USERS
            && scale <= (isLarge ? LARGE_SCALE_MAX : SCALE_MAX),
        "--scale %s is outside %s..%d"
            .formatted(
                scale, SCALE_MIN * USERS / usersPerScale(), isLarge ? LARGE_SCALE_MAX : SCALE_MAX));
    requireInRange("--connections", connections, 1, PostgresCluster.CONNECTIONS_MAX);
    requireInRange("--history", history, 1, Population.PAIR_HISTORY);
    require(nodes >= 1, "--nodes " + nodes + " is below 1");
    require(callerCount >= 1, "--callers " + callerCount + " is below 1");
    requireInRange("--partitions", partitions, 1, users());
    if (given("--costs")) {
      require(scale <= 1, "--scale " + scale + " is above 1, the most for --costs");
      for (String option : List.of("--workloads", "--callers", "--history", "--large")) {
        require(!given(option), option + " does not go with --costs");
      }
      require(
          !comparesCosts() || costs.isEmpty() || costs.contains(Cost.FEED),
          "--peers " + peer + " goes with no cost but " + Cost.FEED);
    }
  }

  private boolean comparesCosts() {
    return given("--peers") && peer.equals(PostgresServer.NAME);
  }

  private ObjectNode measureCosts(Path where) throws IOException, InterruptedException {
    ObjectNode json =
        asked()
            .retain("processors", "nodes", "partitions", "seconds", "rounds")
            .put("scale", scale);
    ArrayNode rows = json.putArray("costs");
    Duration turn = Duration.ofNanos(Math.round(seconds * 1e9 / 4));
    try (Callers loaders = new Callers(CostStage.LOADERS, context.nanoClock());
        TidelineServer node = new TidelineServer(cluster(where), partitions);
        PostgresServer postgres =
            comparesCosts()
                ? new PostgresServer(findPostgres(), where, connections, node.replicas() - 1)
                : null) {
      node.start();
      if (postgres != null) {
        postgres.start();
      }
      CostStage stage = new CostStage(node, postgres, loaders, scale, this::tell);
      stage.createStores();
      Chats chats = new Chats(stage);
      for (Cost cost : costs.isEmpty() ? EnumSet.allOf(Cost.class) : EnumSet.copyOf(costs)) {
        tell("measuring " + cost + " ...");
        CostTable table = new CostTable(cost);
        cost.measure(
            stage,
            chats,
            new CostRounds(stage, table, rounds, stage.scaled(warmUp), turn, context.nanoClock()));
        table.rows().forEach(row -> tell(row.toString()));
        rows.addAll(table.rows());
      }
      node.stop();
    }
    return json;
  }

  private Report measure(Path where) throws IOException, InterruptedException {
    PostgresPrograms programs = peer.equals(PostgresServer.NAME) ? findPostgres() : null;
    Contest.Plan plan = plan(where);
    Report report =
        new Report(asked().put("postgres_version", programs == null ? null : programs.version()));
    try (Callers callers = new Callers(callerCount, context.nanoClock());
        TidelineServer node = new TidelineServer(cluster(where), partitions);
        Server postgres = programs == null ? null : postgres(programs, where, node)) {
      new Contest(plan, callers, report, context.nanoClock(), this::tell).run(node, postgres);
    }
    return report;
  }

  private Server postgres(PostgresPrograms programs, Path where, TidelineServer node) {
    PostgresServer server = new PostgresServer(programs, where, connections, node.replicas() - 1);
    return isLarge ? server.withCache(LARGE_CACHE_MIB) : server;
  }

  private LocalCluster cluster(Path where) throws IOException {
    List<String> settings = new ArrayList<>();
    if (isLarge) {
      // Memtables serve reads too, so they count as cache.
      long half = (long) LARGE_CACHE_MIB << 19;
      settings.add("memory.block_cache_bytes=" + half);
      settings.add("memory.memtable_pool_bytes=" + half);
    }
    settings.addAll(givenSettings());
    return new LocalCluster(
        NodeLaunch.of(classPath(), /* withCache= */ jars == null, jvmOptions),
        where,
        LocalCluster.Hosts.loopback(nodes),
        NodePorts.free(nodes),
        settings,
        context.nanoClock());
  }

  private String classPath() throws IOException {
    if (jars == null) {
      return NodeLaunch.ownClassPath();
    }
    Optional<Path> jar = ToolsJar.in(jars);
    require(jar.isPresent(), "--jars " + jars + " has no " + ToolsJar.PATTERN);
    return jar.orElseThrow().toString();
  }

  private PostgresPrograms findPostgres() {
    return PostgresPrograms.find(context.environment().getOrDefault("PATH", ""))
        .orElseThrow(
            () ->
                new ToolException(
                    ExitCode.CONFIG,
                    "there is no postgres on the PATH or in /usr/lib/postgresql",
                    "Use --peers none, or " + PostgresPrograms.INSTALL + "."));
  }

  private Contest.Plan plan(Path where) throws IOException {
    Population people =
        new Population(
            isLarge ? Population.Shape.SPARSE : Population.Shape.BUSY,
            users(),
            history,
            textsOption.read(
                context,
                Math.min(
                    GENERATED_TEXTS_MAX,
                    (long) GENERATED_TEXTS_PER_USER
                        * users()
                        * history
                        / Population.PAIR_HISTORY)));
    require(
        !workloads.contains(Workload.PULL) || people.inboxHistory() >= Backend.PAGE,
        "--history " + history + " leaves no full page for the workload pull");
    List<Question> questions = Question.draw(people);
    require(
        !questions.isEmpty(), "the chat logs have no word of 4 to 20 letters a-z to search for");
    return new Contest.Plan(
        people,
        questions,
        workloads,
        rounds,
        warmUp,
        Duration.ofNanos(Math.round(seconds * 1e9)),
        Duration.ofSeconds(firstMinuteSeconds),
        where);
  }

  private int users() {
    return (int) Math.round(scale * usersPerScale() / Population.GROUP_SIZE)
        * Population.GROUP_SIZE;
  }

  private int usersPerScale() {
    return isLarge ? LARGE_USERS : USERS;
  }

  private ObjectNode asked() {
    return Json.object()
        .put("processors", Runtime.getRuntime().availableProcessors())
        .put("users", users())
        .put("texts", textsOption.source(context))
        .put("history", history)
        .put("nodes", nodes)
        .put("partitions", partitions)
        .put("callers", callerCount)
        .put("connections", connections)
        .put("seconds", seconds)
        .put("rounds", rounds)
        .put("warm_up", warmUp)
        .put("first_minute_seconds", firstMinuteSeconds);
  }
}
