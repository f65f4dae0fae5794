package io.tideline.lab.torture;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.LabCommand;
import io.tideline.lab.bench.Shell;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.server.node.Signals;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tideline torture endurance}. */
@Command(
    name = "endurance",
    description = "Run a cluster for hours with everything at once, and check that nothing grows.",
    footer = {
      "",
      "At a modest rate, in rounds: the workload of 'torture', and its faults but leave, join, thin,",
      "lose and delay.",
      "Beside them a chat with fan-out, TTL, tails, cursors and meta; stores and indexes that are",
      "created, altered and dropped; splits, merges and moves; idle hours. node-1 is never ended.",
      "After each round the history is judged, replicas are compared, and memory, handles, threads",
      "and disks are measured, into DIR/samples.jsonl. Ctrl-C and SIGTERM end the run early, with",
      "its verdict; a second signal ends it at once. Needs Linux; cut and full-disk need root.",
      "Exit code 0 says that nothing was found and, after 12 rounds or more, that nothing grew.",
      "",
      "Examples:",
      "  tideline torture endurance",
      "  tideline torture endurance --messenger --minutes 60",
      "  tideline torture endurance --nodes 5 --directory run --output json",
    })
public final class EnduranceCommand extends LabCommand {

  /** A week. */
  private static final int MINUTES_MAX = 10_080;

  /** A round's history is in memory, and its store on small disks. */
  private static final int ROUND_SECONDS_MAX = 600;

  /** Backups are pruned every third round, which must not look like a stall. */
  private static final int MESSENGER_ROUND_SECONDS_MAX = 240;

  private static final int TABLE_ROWS = 8;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      defaultValue = "3",
      description = "Nodes of the cluster, 3 or 5 (default: ${DEFAULT-VALUE}).")
  private int nodes;

  @Option(
      names = "--minutes",
      paramLabel = "N",
      defaultValue = "120",
      description = "No round begins after so many minutes (default: ${DEFAULT-VALUE}).")
  private int minutes;

  @Option(
      names = "--round-seconds",
      paramLabel = "N",
      defaultValue = "120",
      description = "How long a round injects faults (default: ${DEFAULT-VALUE}).")
  private int roundSeconds;

  @Option(
      names = "--messenger",
      description =
          "Add the messenger, with inboxes that expire, messages that cool, and backups that are"
              + " pruned every few minutes.")
  private boolean messenger;

  @Option(
      names = "--seed",
      paramLabel = "N",
      defaultValue = "1",
      description = "Of the faults and worlds of all rounds (default: ${DEFAULT-VALUE}).")
  private long seed;

  @Option(
      names = "--directory",
      paramLabel = "DIR",
      description =
          "A new or empty directory for data, logs and samples (default: a temporary one).")
  private @Nullable Path directory;

  public EnduranceCommand(ToolContext context) {
    super(context);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    require(nodes == 3 || nodes == 5, "--nodes " + nodes + " is neither 3 nor 5");
    requireInRange("--minutes", minutes, 1, MINUTES_MAX);
    requireInRange(
        "--round-seconds",
        roundSeconds,
        1,
        messenger ? MESSENGER_ROUND_SECONDS_MAX : ROUND_SECONDS_MAX);
    Output output = output();
    Path where =
        directory == null
            ? Files.createTempDirectory("tideline-endurance-")
            : WorkDirectory.unused(directory);
    List<Fault> faults = faults(output);
    Network network = Network.readyFor(faults, nodes, output::warn);
    if (!network.canCut()) {
      faults.removeIf(Fault::needsNamespaces);
    }
    Endurance.Plan plan =
        new Endurance.Plan(
            Duration.ofMinutes(minutes),
            Duration.ofSeconds(roundSeconds),
            seed,
            faults,
            messenger,
            where);
    try (TortureCluster cluster =
        new TortureCluster(
            where,
            Layout.of(nodes),
            network,
            faults,
            plan.settings(),
            Pace.STEADY,
            context.nanoClock())) {
      CountDownLatch endEarly = new CountDownLatch(1);
      Signals.handle(() -> onSignal(endEarly, cluster, where), "INT", "TERM");
      // A terminal that is closed may send it twice.
      Signals.handle(endEarly::countDown, "HUP");
      Tally tally = new Tally(this::diary);
      List<Sample> samples =
          new Endurance(
                  cluster,
                  plan,
                  tally,
                  this::diary,
                  endEarly,
                  context.wallClock(),
                  context.nanoClock())
              .run();
      List<Trend> trends = Trend.of(samples);
      boolean isGood = tally.findings() == 0 && trends.stream().allMatch(Trend::isFlat);
      report(output, samples, trends, tally, isGood);
      output.note("Logs and samples are in " + where + ".");
      if (!isGood) {
        cluster.keepData();
      }
      return ExitCode.okIf(isGood);
    }
  }

  private List<Fault> faults(Output output) {
    List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
    faults.removeAll(
        List.of(Fault.LEAVE, Fault.JOIN, Fault.CUT_LEADER, Fault.THIN, Fault.LOSE, Fault.DELAY));
    faults.removeIf(fault -> fault.needsSpareNodes() && nodes == Torture.COPIES);
    if (!Shell.isRoot()) {
      faults.removeIf(Fault::needsRoot);
      output.warn("faults cut and full-disk are left out: they need root");
    }
    return faults;
  }

  /** With the time as the nodes' logs have it. */
  private void diary(String line) {
    tell(Instant.ofEpochMilli(context.nowMillis()) + " " + line);
  }

  private void onSignal(CountDownLatch endEarly, TortureCluster cluster, Path where) {
    if (endEarly.getCount() > 0) {
      diary("the run ends once this round is healed and judged; a second signal ends it at once");
      endEarly.countDown();
      return;
    }
    try {
      cluster.close();
    } catch (IOException left) {
      tell("not everything was removed: " + left.getMessage());
    }
    tell("Logs and samples are in " + where + ".");
    System.exit(ExitCode.FAILED);
  }

  private void report(
      Output output, List<Sample> samples, List<Trend> trends, Tally tally, boolean isGood) {
    List<ObjectNode> table = table(samples);
    List<ObjectNode> judged = trends.stream().map(EnduranceCommand::toJson).toList();
    ObjectNode json = Json.object().put("good", isGood).put("nodes", nodes).put("seed", seed);
    json.putArray("table").addAll(table);
    json.putArray("trends").addAll(judged);
    ObjectNode done = json.putObject("done");
    tally.counts().forEach(done::put);
    json.put("finding_count", tally.findings());
    ArrayNode findings = json.putArray("findings");
    tally.examples().forEach(findings::add);
    if (!output.isJson()) {
      List<Column> columns =
          new ArrayList<>(
              List.of(Column.number("UP TO MINUTE", "minute"), Column.size("LIVE", "live_bytes")));
      for (Measure measure : Measure.values()) {
        columns.add(decimal(measure.name().replace('_', ' '), measure.word()));
      }
      output.list(columns, table.stream(), "No round came to its end.");
      output.gap();
      output.list(
          List.of(
              Column.text("MEASURE", "measure"),
              decimal("EARLY", "early"),
              decimal("LATE", "late"),
              decimal("LIMIT", "limit"),
              Column.text("FLAT", "flat")),
          judged.stream(),
          "Growth is not judged: that takes " + Trend.SAMPLES_MIN + " rounds.");
      output.gap();
      tally.counts().forEach((what, count) -> context.out().println(what + " " + count));
      tally.examples().forEach(context.out()::println);
    }
    long growing = trends.stream().filter(trend -> !trend.isFlat()).count();
    output.done(
        (isGood ? "Passed: " : "FAILED: ")
            + tally.findings()
            + " findings, "
            + growing
            + " of "
            + trends.size()
            + " measures grew.",
        json);
  }

  /** Each row has the medians of its part of the run. */
  private static List<ObjectNode> table(List<Sample> samples) {
    int rows = Math.min(TABLE_ROWS, samples.size());
    List<ObjectNode> table = new ArrayList<>();
    for (int i = 0; i < rows; i++) {
      List<Sample> part =
          samples.subList(i * samples.size() / rows, (i + 1) * samples.size() / rows);
      long[] live = part.stream().mapToLong(Sample::liveBytes).sorted().toArray();
      ObjectNode row = Json.object();
      row.put("minute", Duration.ofSeconds(part.getLast().seconds()).toMinutes());
      row.put("live_bytes", live[live.length / 2]);
      for (Measure measure : Measure.values()) {
        row.put(measure.word(), rounded(measure.median(part)));
      }
      table.add(row);
    }
    return table;
  }

  private static ObjectNode toJson(Trend trend) {
    return Json.object()
        .put("measure", trend.measure().word())
        .put("early", rounded(trend.early()))
        .put("late", rounded(trend.late()))
        .put("limit", rounded(trend.limit()))
        .put("flat", trend.isFlat());
  }
}
