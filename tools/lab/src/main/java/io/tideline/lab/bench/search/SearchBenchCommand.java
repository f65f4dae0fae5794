package io.tideline.lab.bench.search;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.bench.BenchCommand;
import io.tideline.lab.bench.ProcessSample;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tideline bench search}. */
@Command(
    name = "search",
    description = "Measure what search indexes cost, and how fast searches are.",
    footer = {
      "",
      "The phases, each with the figures it gives:",
      "  indexing  CPU time of indexing, beside plain Lucene: index_rate_ratio",
      "  plain     what search costs a store without an index: append_cpu_ratio",
      "  appends   appends with an index, beside those without: indexed_append_ratio",
      "  search    the newest 20 with a word: search_cpu_us, search_p99_ms, index_bytes_ratio",
      "  refresh   a search for what was just written: refresh_cpu_ms",
      "  hostile   others' waits beside the worst searches: hostile_p99_ratio, expensive_p99_ratio",
      "  totals    exact totals after trims, deletions and expiry: total_cpu_ratio",
      "  idle      indexes that nobody uses: idle_heap_kib, idle_maps",
      "Texts are from the chat logs in the directory $TIDELINE_CHAT_LOGS; without it, generated.",
      "Nodes are processes of its own, on fresh directories. Linux only. With --output json the last",
      "line is one object; tools/lab/README.md defines its figures.",
      "",
      "Examples:",
      "  tideline bench search --output json",
      "  tideline bench search --only search,hostile --messages 500000",
      "  tideline bench search --only plain --baseline ../older/tools/target/dist/lib",
    })
public final class SearchBenchCommand extends BenchCommand {

  private static final String CHAT_LOGS = "TIDELINE_CHAT_LOGS";

  /** The smallest turn is a hundredth of them. */
  private static final int MESSAGES_MIN = 1_000;

  /** More would have the partition split. */
  private static final int MESSAGES_MAX = 40_000_000;

  /** Log, rows and index, and room for their merges. */
  private static final long DISK_BYTES_PER_MESSAGE = 1_000;

  /** A store may begin with this many; see the limit of split points. */
  private static final int PARTITIONS_MAX = 1_024;

  private static final int SECONDS_MAX = 3_600;

  /** In the order in which they run. */
  enum Phase {
    INDEXING,
    PLAIN,
    APPENDS,
    SEARCH,
    REFRESH,
    HOSTILE,
    TOTALS,
    IDLE
  }

  @Option(
      names = "--only",
      split = ",",
      paramLabel = "PHASE",
      description = "The phases to run, with commas (default: all).")
  private Set<Phase> phases = EnumSet.allOf(Phase.class);

  @Option(
      names = "--messages",
      paramLabel = "N",
      defaultValue = "5000000",
      description =
          "Among how many to search; the other phases write shares of it (default: ${DEFAULT-VALUE}).")
  private int messages;

  @Option(
      names = "--seconds",
      paramLabel = "N",
      defaultValue = "8",
      description = "How long each kind of search is measured (default: ${DEFAULT-VALUE}).")
  private double seconds;

  @Option(
      names = "--baseline",
      paramLabel = "DIR",
      description =
          "The jars of another build, for phase plain. Without it, that compares only engines with"
              + " and without the hook of indexes.")
  private @Nullable Path baseline;

  @Option(
      names = "--idle-partitions",
      paramLabel = "N",
      defaultValue = "1000",
      description = "Partitions of phase idle (default: ${DEFAULT-VALUE}).")
  private int idlePartitions;

  @Option(
      names = "--idle-seconds",
      paramLabel = "N",
      defaultValue = "30",
      description =
          "How long they are left alone; an index closes after 20 (default: ${DEFAULT-VALUE}).")
  private int idleSeconds;

  public SearchBenchCommand(ToolContext context) {
    super(context);
  }

  @Override
  protected int run(WorkDirectory where) throws IOException, InterruptedException {
    String logs = context.environment().getOrDefault(CHAT_LOGS, "");
    require(
        logs.isEmpty() || Files.isDirectory(Path.of(logs)),
        CHAT_LOGS + " " + logs + " is no directory");
    ObjectNode report =
        Json.object().put("messages", messages).put("texts", logs.isEmpty() ? "generated" : "real");
    where.requireRoom(messages * DISK_BYTES_PER_MESSAGE);
    Chat chat = logs.isEmpty() ? Chat.generated(messages) : Chat.read(Path.of(logs));
    Duration length = Duration.ofMillis(Math.round(seconds * 1e3));
    run(new Bench(context, where, chat, messages, length, report));
    output().record(SearchTable.COLUMNS, report);
    return ExitCode.OK;
  }

  @Override
  protected void checkOptions() {
    requireInRange("--messages", messages, MESSAGES_MIN, MESSAGES_MAX);
    require(
        seconds > 0 && seconds <= SECONDS_MAX,
        "--seconds " + seconds + " is not above 0 and at most " + SECONDS_MAX);
    requireInRange("--idle-partitions", idlePartitions, 1, PARTITIONS_MAX);
    requireInRange("--idle-seconds", idleSeconds, 0, SECONDS_MAX);
    require(
        baseline == null || Files.isDirectory(baseline),
        "--baseline " + baseline + " is no directory");
    if (!Files.isDirectory(ProcessSample.PROCESSES.resolve("self"))) {
      throw new ToolException(
          ExitCode.CONFIG,
          "this system has no /proc to read the CPU time of a process from",
          "Run it on Linux.");
    }
  }

  private void run(Bench bench) throws IOException, InterruptedException {
    if (begins(Phase.INDEXING)) {
      new InProcess(bench).measureIndexing();
    }
    if (begins(Phase.PLAIN)) {
      if (baseline == null) {
        new InProcess(bench).measureFollower();
      } else {
        new Appends(bench).measureAgainst(baseline);
      }
    }
    if (phases.contains(Phase.APPENDS) || needsFilledStore()) {
      try (Node node = Node.start(bench)) {
        runOn(node, bench);
      }
    }
    if (begins(Phase.TOTALS)) {
      try (Node node = Node.start(bench)) {
        new Totals(bench, node).measure();
      }
    }
    if (begins(Phase.IDLE)) {
      IdleIndexes.measure(bench, idlePartitions, Duration.ofSeconds(idleSeconds));
    }
  }

  private void runOn(Node node, Bench bench) throws IOException, InterruptedException {
    if (begins(Phase.APPENDS)) {
      new Appends(bench).measureIndexed(node);
    }
    Searches searches = new Searches(bench, node);
    if (needsFilledStore()) {
      tell("filling the store that is searched");
      searches.fill();
    }
    if (begins(Phase.SEARCH)) {
      searches.measureSearches();
    }
    if (begins(Phase.REFRESH)) {
      searches.measureRefreshes();
    }
    if (begins(Phase.HOSTILE)) {
      new Hostility(bench, node).measure();
    }
  }

  private boolean needsFilledStore() {
    return Stream.of(Phase.SEARCH, Phase.REFRESH, Phase.HOSTILE).anyMatch(phases::contains);
  }

  /** Whether a phase is wanted; says so if it is. */
  private boolean begins(Phase phase) {
    if (phases.contains(phase)) {
      tell("phase " + phase.name().toLowerCase(Locale.ROOT));
    }
    return phases.contains(phase);
  }
}
