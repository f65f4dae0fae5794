package io.tideline.lab.bench.regions;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.DevicePosition;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.TidelineClient;
import io.tideline.lab.bench.BenchCommand;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolContext;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tideline bench regions}. */
@Command(
    name = "regions",
    description = "Measure how many round trips between regions a messenger's calls take.",
    footer = {
      "",
      "Starts server processes on this machine, and calls them one call at a time in the first zone,",
      "which is the home. Each call is timed without the link's delay and with it. The difference of",
      "the medians, divided by the delay, is its number of round trips.",
      "",
      "Examples:",
      "  tideline bench regions --leases",
      "  tideline bench regions --zones east,east,west,west",
    })
public final class RegionsBenchCommand extends BenchCommand {

  private static final List<Column> COLUMNS =
      List.of(
          Column.text("CALL", "call"),
          decimal("NEAR MS", "near_ms"),
          decimal("FAR MS", "far_ms"),
          decimal("ROUND TRIPS", "round_trips"));

  private static final int CONVERSATIONS = 10;

  /** Deliveries of the calls before must not be in the way. */
  private static final int PAUSE_ROUND_TRIPS = 4;

  @Option(
      names = "--zones",
      split = ",",
      paramLabel = "ZONE",
      defaultValue = "east,west,north",
      description = "The zone of each node (default: ${DEFAULT-VALUE}).")
  private List<String> zones = List.of();

  @Option(
      names = "--round-trip-ms",
      paramLabel = "N",
      defaultValue = "60",
      description = "Between two zones (default: ${DEFAULT-VALUE}).")
  private int roundTripMillis;

  @Option(
      names = "--calls",
      paramLabel = "N",
      defaultValue = "30",
      description = "Timed calls of each kind (default: ${DEFAULT-VALUE}).")
  private int calls;

  @Option(names = "--leases", description = "Set raft.lease_reads and reads.by_lease.")
  private boolean leases;

  public RegionsBenchCommand(ToolContext context) {
    super(context);
  }

  @Override
  protected void checkOptions() {
    requireInRange("the number of --zones", zones.size(), 3, 9);
    require(Set.copyOf(zones).size() > 1, "--zones " + zones + " names only one zone");
    requireInRange("--round-trip-ms", roundTripMillis, 1, 1_000);
    requireInRange("--calls", calls, 1, 10_000);
  }

  @Override
  protected int run(WorkDirectory where) throws IOException, InterruptedException {
    List<String> settings = List.of("raft.lease_reads=" + leases, "reads.by_lease=" + leases);
    try (RegionCluster cluster =
            new RegionCluster(where.path(), zones, where.withGiven(settings), context.nanoClock());
        TidelineClient client = cluster.clientIn(zones.getFirst()).build()) {
      tell("starting " + zones.size() + " nodes");
      cluster.processes.startAll();
      cluster.setHome(client.admin(), zones.stream().distinct().toArray(String[]::new));
      Messenger chat = client.messenger("chat").createStores();
      for (int i = 0; i < CONVERSATIONS; i++) {
        chat.join("team-" + i, "ana", "bob");
        chat.send("team-" + i, "ana", Message.of("text", "hello"));
      }
      cluster.awaitHome(client.admin(), zones.getFirst());
      List<ObjectNode> rows = new ArrayList<>();
      for (Map.Entry<String, Runnable> call : kinds(chat).entrySet()) {
        rows.add(measure(call.getKey(), call.getValue(), cluster.link));
      }
      output().list(COLUMNS, rows.stream(), "");
    }
    return ExitCode.OK;
  }

  private static Map<String, Runnable> kinds(Messenger chat) {
    Map<String, Runnable> kinds = new LinkedHashMap<>();
    kinds.put("send", () -> chat.send("team-0", "ana", Message.of("text", "more")));
    kinds.put("sync", () -> chat.sync("bob", DevicePosition.START));
    kinds.put("list", () -> chat.conversations("bob").forEach(_ -> {}));
    kinds.put("history", () -> chat.history("bob", "team-1"));
    kinds.put("search", () -> chat.search("bob", "hello"));
    return kinds;
  }

  private ObjectNode measure(String name, Runnable call, Link link) throws InterruptedException {
    link.delay(Duration.ZERO);
    IntStream.range(0, calls).forEach(_ -> call.run());
    double near = medianMillis(call);
    link.delay(Duration.ofMillis(roundTripMillis));
    double far = medianMillis(call);
    return Json.object()
        .put("call", name)
        .put("near_ms", rounded(near))
        .put("far_ms", rounded(far))
        .put("round_trips", rounded((far - near) / roundTripMillis));
  }

  private double medianMillis(Runnable call) throws InterruptedException {
    long[] nanos = new long[calls];
    for (int i = 0; i < calls; i++) {
      Thread.sleep((long) PAUSE_ROUND_TRIPS * roundTripMillis);
      long start = context.nanoClock().getAsLong();
      call.run();
      nanos[i] = context.nanoClock().getAsLong() - start;
    }
    Arrays.sort(nanos);
    return nanos[calls / 2] / 1e6;
  }
}
