package io.tideline.lab.bench.conversations;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.TidelineClient;
import io.tideline.lab.bench.BenchCommand;
import io.tideline.lab.bench.ProcessUse;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tideline bench conversations}. */
@Command(
    name = "conversations",
    description = "Measure the server's CPU for a conversation list, and for the same heads.",
    footer = {
      "",
      "Starts a server process on this machine. One caller takes turns between Heads, the list of",
      "the same named timelines, and the list of a user's memberships with a meta field. Both lists",
      "have the last message and a filtered unread count. A tenth of the conversations have five",
      "unread messages. All data is flushed to tables first. Every answer is checked.",
      "",
      "Examples:",
      "  tideline bench conversations",
      "  tideline bench conversations --lengths 10,10000 --output json",
    })
public final class ConversationsBenchCommand extends BenchCommand {

  private static final Duration DEADLINE = Duration.ofSeconds(60);

  /** The kinds of call take so many turns, so that a slow phase of the machine hits them alike. */
  private static final int TURNS = 10;

  private static final List<Column> COLUMNS =
      List.of(
          Column.number("MESSAGES EACH", "length"),
          decimal("HEADS, CPU US", "heads_server_cpu_us"),
          decimal("NAMED, CPU US", "named_server_cpu_us"),
          decimal("X HEADS", "named_ratio"),
          decimal("MEMBERSHIPS, CPU US", "memberships_server_cpu_us"),
          decimal("X HEADS", "memberships_ratio"));

  @Option(
      names = "--conversations",
      paramLabel = "N",
      defaultValue = "300",
      description = "Conversations of the user, up to 1,000 (default: ${DEFAULT-VALUE}).")
  private int conversations;

  @Option(
      names = "--lengths",
      paramLabel = "N",
      split = ",",
      defaultValue = "10,3000",
      description = "Messages of each conversation; a row for each (default: ${DEFAULT-VALUE}).")
  private List<Integer> lengths = new ArrayList<>();

  @Option(
      names = "--partitions",
      paramLabel = "P",
      defaultValue = "4",
      description = "Partitions of the conversations' store (default: ${DEFAULT-VALUE}).")
  private int partitions;

  @Option(
      names = "--calls",
      paramLabel = "N",
      defaultValue = "10000",
      description = "Measured calls of each kind and length (default: ${DEFAULT-VALUE}).")
  private int calls;

  @Option(
      names = "--warm-up",
      paramLabel = "N",
      defaultValue = "5000",
      description = "Calls of each kind and length before that (default: ${DEFAULT-VALUE}).")
  private int warmUpCalls;

  public ConversationsBenchCommand(ToolContext context) {
    super(context);
  }

  @Override
  protected void checkOptions() {
    requireInRange("--conversations", conversations, 1, 1_000);
    requireInRange("--partitions", partitions, 1, conversations);
    requireInRange("--calls", calls, TURNS, Integer.MAX_VALUE);
    requireInRange("--warm-up", warmUpCalls, 0, Integer.MAX_VALUE);
    lengths.forEach(length -> requireInRange("--lengths", length, Rooms.UNREAD + 1, 1_000_000));
  }

  @Override
  protected int run(WorkDirectory where) throws IOException, InterruptedException {
    Output output = output();

    LocalCluster cluster = where.cluster(1, List.of());
    cluster.startAll();
    try (TidelineClient client = cluster.connect(DEADLINE)) {
      List<Rooms> all =
          lengths.stream()
              .distinct()
              .map(length -> new Rooms(client, conversations, length))
              .toList();
      output.note("filling the conversations ...");
      all.forEach(rooms -> rooms.create(partitions));
      var _ = client.admin().flushPartitions();
      output.note("listing ...");
      for (Rooms rooms : all) {
        var _ = measure(rooms, warmUpCalls / TURNS, cluster.pid(0));
      }
      List<ObjectNode> rows = new ArrayList<>();
      for (Rooms rooms : all) {
        rows.add(row(rooms, measure(rooms, calls / TURNS, cluster.pid(0))));
      }
      output.list(COLUMNS, rows.stream(), "");
    }
    return ExitCode.OK;
  }

  /** The server's microseconds for a call of each kind. */
  private static double[] measure(Rooms rooms, int callsPerTurn, long pid) throws IOException {
    List<Runnable> kinds = List.of(rooms::heads, rooms::listNamed, rooms::listMemberships);
    double[] micros = new double[kinds.size()];
    for (int turn = 0; turn < TURNS * kinds.size() && callsPerTurn > 0; turn++) {
      int kind = turn % kinds.size();
      ProcessUse before = ProcessUse.of(pid);
      for (int call = 0; call < callsPerTurn; call++) {
        kinds.get(kind).run();
      }
      micros[kind] += ProcessUse.of(pid).minus(before).cpuNanos() / 1e3 / callsPerTurn / TURNS;
    }
    return micros;
  }

  private ObjectNode row(Rooms rooms, double[] micros) {
    double heads = Math.max(1, micros[0]); // A short run may not show in the system's ticks.
    return Json.object()
        .put("conversations", conversations)
        .put("length", rooms.length())
        .put("heads_server_cpu_us", rounded(micros[0]))
        .put("named_server_cpu_us", rounded(micros[1]))
        .put("named_ratio", rounded(micros[1] / heads))
        .put("memberships_server_cpu_us", rounded(micros[2]))
        .put("memberships_ratio", rounded(micros[2] / heads));
  }
}
