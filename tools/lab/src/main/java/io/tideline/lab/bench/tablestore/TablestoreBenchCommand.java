package io.tideline.lab.bench.tablestore;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.TidelineClient;
import io.tideline.lab.bench.BenchCommand;
import io.tideline.lab.bench.ProcessUse;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.lab.bench.tablestore.Callers.Call;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.node.LocalCluster;
import io.tideline.tools.node.NodePorts;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tideline bench tablestore}. */
@Command(
    name = "tablestore",
    description = "Measure the server's CPU for Tablestore's calls, and for the same native calls.",
    footer = {
      "",
      "Starts a server process on this machine. The callers take turns between the gateway and the",
      "Java client, on one store of 1,000 timelines. Messages have 200 bytes, a batch has 200 of",
      "them, and a page 20. Every answer is checked.",
      "",
      "Examples:",
      "  tideline bench tablestore",
      "  tideline bench tablestore --workloads batch --columns 5 --output json",
    })
public final class TablestoreBenchCommand extends BenchCommand {

  /** What is compared. */
  enum Kind {
    SINGLE,
    RANGE,
    BATCH
  }

  /** A native call, by its name. */
  private record Rival(String name, Call call) {}

  /**
   * @param calls of one way in one round
   * @param rows of one call
   */
  private record Comparison(String action, Call gateway, List<Rival> rivals, int calls, int rows) {}

  private static final Duration DEADLINE = Duration.ofSeconds(60);

  /** A batch takes about as long as so many single calls. */
  private static final int CALLS_PER_BATCH = 20;

  private static final List<Column> COLUMNS =
      List.of(
          Column.text("GATEWAY", "action"),
          decimal("CPU US A MESSAGE", "gateway_server_cpu_us"),
          Column.text("NATIVE", "native_call"),
          decimal("CPU US A MESSAGE", "native_server_cpu_us"),
          decimal("RATIO", "ratio"));

  @Option(
      names = "--workloads",
      paramLabel = "single|range|batch",
      split = ",",
      defaultValue = "single,range,batch",
      description = "What is compared (default: ${DEFAULT-VALUE}).")
  private List<Kind> workloads = new ArrayList<>();

  @Option(
      names = "--callers",
      paramLabel = "N",
      defaultValue = "16",
      description = "Calls in flight (default: ${DEFAULT-VALUE}).")
  private int callerCount;

  @Option(
      names = "--columns",
      paramLabel = "N",
      defaultValue = "1",
      description = "Text columns that share a message's bytes (default: ${DEFAULT-VALUE}).")
  private int columns;

  @Option(
      names = "--calls",
      paramLabel = "N",
      defaultValue = "10000",
      description =
          "Calls of each kind in a round; of batches a twentieth (default: ${DEFAULT-VALUE}).")
  private int calls;

  @Option(
      names = "--rounds",
      paramLabel = "N",
      defaultValue = "10",
      description = "Measured rounds (default: ${DEFAULT-VALUE}).")
  private int rounds;

  @Option(
      names = "--warm-up",
      paramLabel = "N",
      defaultValue = "15",
      description = "Rounds before that (default: ${DEFAULT-VALUE}).")
  private int warmUpRounds;

  public TablestoreBenchCommand(ToolContext context) {
    super(context);
  }

  @Override
  protected void checkOptions() {
    requireInRange("--callers", callerCount, 1, 300);
    requireInRange("--columns", columns, 1, Workload.MESSAGE_BYTES);
    requireInRange("--calls", calls, CALLS_PER_BATCH, 1_000_000);
    requireInRange("--rounds", rounds, 1, 1_000);
    requireInRange("--warm-up", warmUpRounds, 0, 1_000);
  }

  @Override
  protected int run(WorkDirectory where) throws IOException, InterruptedException {
    Output output = output();
    int port = NodePorts.free(1).getFirst().http();
    Callers callers = new Callers(callerCount, port, DEADLINE, context.wallClock());

    LocalCluster cluster = where.cluster(1, List.of("tablestore.port=" + port));
    cluster.startAll();
    callers.run((connection, _) -> GatewayCalls.createTable(connection), 1);
    try (TidelineClient streaming = cluster.connect(DEADLINE);
        TidelineClient unary =
            TidelineClient.builder()
                .addresses(cluster.endpoint(0))
                .deadline(DEADLINE)
                .multiplex(false)
                .build()) {
      List<Map<String, String>> messages = Workload.messages(columns);
      NativeCalls plain = new NativeCalls(unary, messages);
      NativeCalls streamed = new NativeCalls(streaming, messages);
      GatewayCalls gateway = new GatewayCalls(messages);
      callers.run(
          (_, number) -> plain.batchAppend(number),
          Workload.TIMELINES * Workload.PAGE_ROWS / Workload.BATCH_ROWS);
      List<ObjectNode> rows = new ArrayList<>();
      // Batches last: the compactions that they cause would count for what follows.
      for (Kind kind : workloads.stream().distinct().sorted().toList()) {
        output.note("measuring " + kind.name().toLowerCase(Locale.ROOT) + " ...");
        rows.addAll(measure(comparison(kind, gateway, plain, streamed), callers, cluster.pid(0)));
      }
      output.list(COLUMNS, rows.stream(), "");
    }
    return ExitCode.OK;
  }

  private Comparison comparison(
      Kind kind, GatewayCalls gateway, NativeCalls plain, NativeCalls streamed) {
    return switch (kind) {
      case SINGLE ->
          new Comparison(
              "PutRow",
              gateway::putRow,
              List.of(
                  new Rival("Append", (_, number) -> plain.append(number)),
                  new Rival("Append on Multiplex", (_, number) -> streamed.append(number))),
              calls,
              1);
      case RANGE ->
          new Comparison(
              "GetRange",
              gateway::getRange,
              List.of(new Rival("Scan", (_, number) -> plain.scan(number))),
              calls,
              Workload.PAGE_ROWS);
      case BATCH ->
          new Comparison(
              "BatchWriteRow",
              gateway::batchWriteRow,
              List.of(new Rival("BatchAppend", (_, number) -> plain.batchAppend(number))),
              calls / CALLS_PER_BATCH,
              Workload.BATCH_ROWS);
    };
  }

  /** A row for each rival. */
  private List<ObjectNode> measure(Comparison comparison, Callers callers, long pid)
      throws IOException, InterruptedException {
    List<Call> ways = new ArrayList<>(List.of(comparison.gateway()));
    comparison.rivals().forEach(rival -> ways.add(rival.call()));
    double[] micros = new double[ways.size()];
    double messages = (double) rounds * comparison.calls() * comparison.rows();
    for (int round = -warmUpRounds; round < rounds; round++) {
      for (int turn = 0; turn < ways.size(); turn++) {
        // Every other round runs backward, so that a drift hits all ways alike.
        int way = round % 2 == 0 ? turn : ways.size() - 1 - turn;
        ProcessUse before = ProcessUse.of(pid);
        callers.run(ways.get(way), comparison.calls());
        if (round >= 0) {
          micros[way] += ProcessUse.of(pid).minus(before).cpuNanos() / 1e3 / messages;
        }
      }
    }
    List<ObjectNode> rows = new ArrayList<>();
    for (int way = 1; way < ways.size(); way++) {
      ObjectNode row =
          Json.object()
              .put("action", comparison.action())
              .put("gateway_server_cpu_us", rounded(micros[0]))
              .put("native_call", comparison.rivals().get(way - 1).name())
              .put("native_server_cpu_us", rounded(micros[way]));
      // A short run may not show in the system's ticks.
      rows.add(micros[way] > 0 ? row.put("ratio", rounded(micros[0] / micros[way])) : row);
    }
    return rows;
  }
}
