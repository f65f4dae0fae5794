package io.tideline.lab.bench.security;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.bench.BenchCommand;
import io.tideline.lab.bench.JitOption;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.server.tls.TlsException;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tideline bench security}. */
@Command(
    name = "security",
    description = "Measure what TLS and tokens cost a node, and what a user beyond his limit does.",
    footer = {
      "",
      "Starts two open nodes and a closed one on this machine. They get empty polls and appends in",
      "short turns, with each kind of credentials, and their CPU time is compared round by round.",
      "Then one user calls 50 times as often as he may, while the waits of others are measured.",
      "Ratios are medians, with the bounds that hold them at 95 %%. Seven minutes. Linux only.",
      "",
      "Examples:",
      "  tideline bench security",
      "  tideline bench security --seconds 600 --flood-seconds 0 --output json",
      "  tideline bench security --calls 100 --warm-up 0 --seconds 1 --flood-seconds 1",
    })
public final class SecurityBenchCommand extends BenchCommand {

  /** The answers of a turn are kept until it ends. */
  private static final int CALLS_MAX = 100_000;

  /** What one connection may have at once. */
  private static final int IN_FLIGHT_MAX = 1_000;

  /** Well within the life of the tokens. */
  private static final int SECONDS_MAX = 4 * 3_600;

  /** Long enough for a 99th percentile, short enough for many rounds. */
  private static final Duration FLOOD_TURN = Duration.ofSeconds(1);

  private static final List<Column> COSTS =
      List.of(
          new Column("CALL", false, row -> row.path("call").asText().replace('_', ' ')),
          new Column("BY", false, row -> Variant.ofKey(row.path("variant").asText()).title()),
          decimal("SERVER CPU us", "server_cpu_us"),
          ratio("TO OPEN", "to_open"),
          ratio("TO CERTIFICATE", "to_certificate"));

  private static final List<Column> FLOOD =
      List.of(
          Column.number("One user at " + Flood.FACTOR + " x his limit: served", "served"),
          Column.number("  refused as RATE_LIMITED", "rate_limited"),
          Column.number("  of these with a hint", "with_hint"),
          decimal("The others' p99 ms, without him", "calm_p99_ms"),
          decimal("  with him", "flooded_p99_ms"),
          ratio("  ratio", "flooded_to_calm"),
          ratio("  control: without him both times", "control_to_calm"));

  @Option(
      names = "--calls",
      paramLabel = "N",
      defaultValue = "2000",
      description = "Calls of one turn (default: ${DEFAULT-VALUE}).")
  private int calls;

  @Option(
      names = "--in-flight",
      paramLabel = "N",
      defaultValue = "64",
      description =
          "Calls at once, over four connections. A busy node spends least on a call, so what is"
              + " added shows most; with 4, each connection has one, as a device does (default:"
              + " ${DEFAULT-VALUE}).")
  private int inFlight;

  @Option(
      names = "--warm-up",
      paramLabel = "N",
      defaultValue = "110",
      description = "Seconds of rounds that do not count (default: ${DEFAULT-VALUE}).")
  private int warmUpSeconds;

  @Option(
      names = "--seconds",
      paramLabel = "N",
      defaultValue = "150",
      description = "Seconds of rounds that measure CPU time (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--flood-seconds",
      paramLabel = "N",
      defaultValue = "60",
      description =
          "Seconds of rounds with a user beyond his limit; 0 for none (default: ${DEFAULT-VALUE}).")
  private int floodSeconds;

  @Mixin private JitOption jit;

  private interface Round {
    void run() throws IOException, InterruptedException;
  }

  public SecurityBenchCommand(ToolContext context) {
    super(context);
  }

  @Override
  protected void checkOptions() {
    requireInRange("--calls", calls, 1, CALLS_MAX);
    requireInRange("--in-flight", inFlight, 1, IN_FLIGHT_MAX);
    requireInRange("--warm-up", warmUpSeconds, 0, SECONDS_MAX);
    requireInRange("--seconds", seconds, 1, SECONDS_MAX);
    requireInRange("--flood-seconds", floodSeconds, 0, SECONDS_MAX);
  }

  @Override
  protected int run(WorkDirectory where) throws IOException, InterruptedException, TlsException {
    try (Subjects subjects = new Subjects(context, where)) {
      tell("starting two open nodes and a closed one with --jit " + jit.name(1));
      subjects.start(jit);
      ObjectNode report =
          Json.object().put("calls", calls).put("in_flight", inFlight).put("jit", jit.name(1));
      measureCosts(subjects, report);
      if (floodSeconds > 0) {
        report.set("flood", flood(subjects));
      }
      show(report);
    }
    return ExitCode.OK;
  }

  private void measureCosts(Subjects subjects, ObjectNode report)
      throws IOException, InterruptedException {
    CostRounds polls = new CostRounds(subjects, CostRounds.Call.EMPTY_POLL, calls, inFlight);
    CostRounds appends = new CostRounds(subjects, CostRounds.Call.APPEND, calls, inFlight);
    var _ =
        repeat(
            "warming up",
            warmUpSeconds,
            () -> {
              polls.warmUp();
              appends.warmUp();
            });
    int rounds =
        repeat(
            "measuring",
            seconds,
            () -> {
              polls.round();
              appends.round();
            });
    report.put("rounds", rounds).putArray("costs").addAll(polls.rows()).addAll(appends.rows());
  }

  private ObjectNode flood(Subjects subjects) throws IOException, InterruptedException {
    try (Flood flood = new Flood(subjects, FLOOD_TURN, context.nanoClock())) {
      var _ =
          repeat("warming up refusals", Math.min(warmUpSeconds, floodSeconds / 2), flood::warmUp);
      var _ = repeat("flooding", floodSeconds, flood::round);
      return flood.report();
    }
  }

  /** Begins rounds until the time is over; how many. */
  private int repeat(String title, int forSeconds, Round round)
      throws IOException, InterruptedException {
    long begun = context.nanoClock().getAsLong();
    int rounds = 0;
    try (Progress progress = new Progress(context, title, "rounds")) {
      for (double passed = 0; passed < forSeconds; ) {
        round.run();
        rounds++;
        passed = (context.nanoClock().getAsLong() - begun) / 1e9;
        progress.update(rounds, passed / forSeconds);
      }
    }
    return rounds;
  }

  private void show(ObjectNode report) {
    Output output = output();
    if (output.isJson()) {
      output.list(List.of(), Stream.of(report), "");
      return;
    }
    output.list(COSTS, report.path("costs").valueStream().map(ObjectNode.class::cast), "");
    output.note(report.path("rounds") + " rounds; in brackets the bounds of each median at 95 %");
    if (report.get("flood") instanceof ObjectNode flood) {
      output.gap();
      output.record(FLOOD, flood);
    }
  }

  private static Column ratio(String title, String field) {
    return new Column(title, true, row -> row.has(field) ? ratio(row.path(field)) : "");
  }

  private static String ratio(JsonNode median) {
    return String.format(
        Locale.ROOT,
        "%.3f (%.3f-%.3f)",
        median.path("median").asDouble(),
        median.path("low").asDouble(),
        median.path("high").asDouble());
  }
}
