package io.tideline.lab.bench.replication;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.ErrorCode;
import io.tideline.client.PartitionInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.lab.bench.BenchCommand;
import io.tideline.lab.bench.BenchStore;
import io.tideline.lab.bench.JitOption;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tideline bench split}. */
@Command(
    name = "split",
    description = "Measure how long writers wait when partitions are split, merged and moved.",
    footer = {
      "",
      "Starts server processes on this machine with a store of one partition. Writers append to a",
      "timeline each, one message at a time at a fixed pace, with the Java client's retries. Again and",
      "again the partition is split in the middle and merged, and a copy is moved to another node.",
      "A gap is the longest any writer waited from beginning an append until it was acknowledged,",
      "retries included; a second without any change before each shows what the machine itself adds.",
      "Then, in another cluster, some timelines get most of the load: see",
      "'tideline bench hot-range'. In the end every timeline is read: what was acknowledged must be",
      "there once. Exit code 0 says that it is.",
      "",
      "Examples:",
      "  tideline bench split",
      "  tideline bench split --splits 20 --moves 10 --output json",
      "  tideline bench split --nodes 3 --hot-ranges 0",
    })
public final class SplitBenchCommand extends BenchCommand {

  private static final int COUNT_MAX = 1_000;
  private static final int VALUE_BYTES = 200;

  /** Of each partition, if there are so many nodes. */
  private static final int COPIES = 3;

  private static final int MOVES = 30;
  private static final long CHANGE_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);

  // As the defaults of `bench hot-range`.
  private static final int HOT_SECONDS = 30;

  /** After a change: what waits a second time right away belongs to it. */
  private static final long AFTER_CHANGE_MILLIS = 1_000;

  /** Before a change. */
  private static final long CALM_MILLIS = 1_000;

  private static final long POLL_MILLIS = 20;

  private static final List<Column> COLUMNS =
      List.of(
          Column.number("Splits", "splits"),
          Column.number("Writers' gap at a split, ms: p50", "split_gap_p50_ms"),
          Column.number("  p90", "split_gap_p90_ms"),
          Column.number("  p99", "split_gap_p99_ms"),
          Column.number("  longest", "split_gap_max_ms"),
          Column.number("Call, ms: p50", "split_call_p50_ms"),
          Column.number("  longest", "split_call_max_ms"),
          Column.number("Writers' gap at a merge, ms: p50", "merge_gap_p50_ms"),
          Column.number("  p99", "merge_gap_p99_ms"),
          Column.number("Moves", "moves"),
          Column.number("Writers' gap at a move, ms: p50", "move_gap_p50_ms"),
          Column.number("  p99", "move_gap_p99_ms"),
          Column.number("  longest", "move_gap_max_ms"),
          Column.number("Longest wait in a calm second, ms: p50", "calm_gap_p50_ms"),
          Column.number("  p99", "calm_gap_p99_ms"),
          decimal("Slowest relief of a hot range, s", "relief_seconds"),
          decimal("  busiest node / mean in the end", "busiest_to_mean"),
          Column.number("Acknowledged", "acked"),
          Column.number("Calls that failed in the end", "client_errors"),
          Column.number("Lost", "lost"),
          Column.number("Duplicated", "duplicates"));

  @Option(
      names = "--nodes",
      paramLabel = "1|3|4|5",
      defaultValue = "4",
      description = "Nodes; up to three have a copy of each partition (default: ${DEFAULT-VALUE}).")
  private int nodes;

  @Option(
      names = "--splits",
      paramLabel = "N",
      defaultValue = "100",
      description =
          "Splits, each followed by a merge; with fewer the p99 is the first one, in a cold JVM (default: ${DEFAULT-VALUE}).")
  private int splits;

  @Option(
      names = "--moves",
      paramLabel = "N",
      description =
          "Copies that go to another node, one after the other (default: 30 with more than three"
              + " nodes, else 0).")
  private @Nullable Integer movesAsked;

  private int moves;

  @Option(
      names = "--hot-ranges",
      paramLabel = "N",
      defaultValue = "3",
      description =
          "Ranges of timelines that are hot in turn, each for half a minute, in a cluster of at"
              + " least three nodes (default: ${DEFAULT-VALUE}).")
  private int hotRanges;

  @Option(
      names = "--writers",
      paramLabel = "N",
      defaultValue = "32",
      description = "Writers, a timeline each (default: ${DEFAULT-VALUE}).")
  private int writerCount;

  @Option(
      names = "--rate",
      paramLabel = "N",
      defaultValue = "5",
      description = "Messages a writer begins in a second (default: ${DEFAULT-VALUE}).")
  private double rate;

  @Option(
      names = "--warm-up",
      paramLabel = "N",
      defaultValue = "20",
      description = "Seconds of writing before the first split (default: ${DEFAULT-VALUE}).")
  private int warmUpSeconds;

  @Mixin private JitOption jit;

  private final List<Double> gaps = new ArrayList<>();
  private final List<Double> calls = new ArrayList<>();
  private final List<Double> mergeGaps = new ArrayList<>();
  private final List<Double> moveGaps = new ArrayList<>();
  private final List<Double> calmGaps = new ArrayList<>();

  public SplitBenchCommand(ToolContext context) {
    super(context);
  }

  @Override
  protected void checkOptions() {
    require(
        nodes == 1 || (nodes >= COPIES && nodes <= 5),
        "--nodes " + nodes + " is neither 1, 3, 4 nor 5");
    requireInRange("--splits", splits, 1, COUNT_MAX);
    Integer asked = movesAsked;
    moves = asked != null ? asked : nodes > COPIES ? MOVES : 0;
    requireInRange("--moves", moves, 0, COUNT_MAX);
    require(moves == 0 || nodes > COPIES, "--moves " + moves + " need more than three --nodes");
    requireInRange("--hot-ranges", hotRanges, 0, HotRanges.RANGES_MAX);
    requireInRange("--writers", writerCount, 2, COUNT_MAX);

    require(rate > 0 && rate <= 1_000, "--rate " + rate + " is not above 0 and at most 1000");
  }

  @Override
  protected int run(WorkDirectory where) throws IOException, InterruptedException {
    // No copy moves but those that are asked for.
    LocalCluster cluster = where.cluster(nodes, List.of("partition.split_load=0"), jit);
    ObjectNode report = measure(cluster);
    if (hotRanges > 0) {
      cluster.close();
      heat(where.below("hot-ranges"), report);
    }
    output().record(COLUMNS, report);
    return okIfWhole(report);
  }

  private ObjectNode measure(LocalCluster cluster) throws IOException, InterruptedException {
    tell("starting " + nodes + " nodes with --jit " + jit.name(nodes));
    cluster.startAll();
    var _ = BenchStore.create(cluster.endpoints(), Math.min(nodes, COPIES), 1, writerCount);
    List<TimelineKey> keys =
        IntStream.range(0, writerCount).mapToObj(BenchStore::timeline).toList();
    try (PacedWriters writers =
            new PacedWriters(
                cluster.endpoints(),
                keys,
                new PacedWriters.Habits(rate, VALUE_BYTES, Duration.ofSeconds(1)),
                context.nanoClock());
        TidelineClient operator = cluster.connect(Duration.ofMinutes(1))) {
      operator.admin().setBalance(false);

      writers.start();
      tell(writerCount + " writers write");
      TimeUnit.SECONDS.sleep(warmUpSeconds);
      for (int i = 0; i < Math.max(splits, moves); i++) {
        if (i < splits) {
          splitAndMerge(operator, writers);
        }
        if (i < moves) {
          move(operator, writers);
        }
      }
      writers.stop();
      tell("reading everything");
      return report(writers);
    }
  }

  /** Splits the only partition in the middle, so that all writers feel it, and merges it again. */
  private void splitAndMerge(TidelineClient operator, PacedWriters writers)
      throws InterruptedException {
    long id = only(operator).partitionId();
    beCalm(writers);
    long begun = context.nanoClock().getAsLong();
    List<PartitionInfo> parts =
        operator.admin().splitPartition(id, BenchStore.timeline(writerCount / 2).identifier());
    calls.add((context.nanoClock().getAsLong() - begun) / 1e6);
    gaps.add(gapSince(begun, writers));

    begun = context.nanoClock().getAsLong();
    long end = begun + CHANGE_NANOS_MAX;
    while (onceAllHaveIt(
                () ->
                    operator
                        .admin()
                        .mergePartitions(parts.get(0).partitionId(), parts.get(1).partitionId()),
                end)
            .merged()
        == null) {
      requireTime(end, "the parts are not merged yet");
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
    mergeGaps.add(gapSince(begun, writers));
    tell(
        "split %d: writers waited %.0f ms, the call took %.0f ms; merged again: %.0f ms"
            .formatted(gaps.size(), gaps.getLast(), calls.getLast(), mergeGaps.getLast()));
  }

  private static PartitionInfo only(TidelineClient operator) {
    return operator.stores().describe(BenchStore.NAME).partitions().getFirst();
  }

  /** Waits until all have written after a change that is over; returns their longest wait in ms. */
  private double gapSince(long begun, PacedWriters writers) throws InterruptedException {
    long done = context.nanoClock().getAsLong();
    while (!PacedWriters.haveWrittenSince(writers.writers(), done)) {
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
    TimeUnit.MILLISECONDS.sleep(AFTER_CHANGE_MILLIS);
    return PacedWriters.longestWaitMillis(
        writers.writers(), begun, context.nanoClock().getAsLong());
  }

  /** What writers wait for while nothing changes. */
  private void beCalm(PacedWriters writers) throws InterruptedException {
    long begun = context.nanoClock().getAsLong();
    TimeUnit.MILLISECONDS.sleep(CALM_MILLIS);
    calmGaps.add(
        PacedWriters.longestWaitMillis(writers.writers(), begun, context.nanoClock().getAsLong()));
  }

  /** Moves the copy that leads, which writers feel most. */
  private void move(TidelineClient operator, PacedWriters writers) throws InterruptedException {
    beCalm(writers);
    long end = context.nanoClock().getAsLong() + CHANGE_NANOS_MAX;
    PartitionInfo partition = only(operator);
    String from = leader(operator, partition);
    String to =
        IntStream.range(0, nodes)
            .mapToObj(LocalCluster::nodeId)
            .filter(node -> !isOn(partition, node))
            .findFirst()
            .orElseThrow();
    long begun = context.nanoClock().getAsLong();
    PartitionInfo moving =
        onceAllHaveIt(() -> operator.admin().moveReplica(partition.partitionId(), from, to), end);
    while (isOn(moving, from) || !isOn(moving, to)) {
      requireTime(end, "a copy is still on its way");
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      moving = only(operator);
    }
    double seconds = (context.nanoClock().getAsLong() - begun) / 1e9;
    moveGaps.add(gapSince(begun, writers));
    tell(
        "move %d: from %s to %s in %.1f s; writers waited %.0f ms"
            .formatted(moveGaps.size(), from, to, seconds, moveGaps.getLast()));
  }

  private static String leader(TidelineClient operator, PartitionInfo partition) {
    return operator.admin().replicas(BenchStore.NAME).replicas().stream()
        .filter(
            replica ->
                replica.partition().partitionId() == partition.partitionId()
                    && replica.role().equals("LEADER"))
        .findFirst()
        .orElseThrow()
        .nodeId();
  }

  /** What a split or a merge has made is changed only once every node has made it. */
  private <T> T onceAllHaveIt(Supplier<T> change, long end) throws InterruptedException {
    while (true) {
      try {
        return change.get();
      } catch (TidelineException notYet) {
        if (notYet.code() != ErrorCode.OUT_OF_RANGE) {
          throw notYet;
        }
        requireTime(end, notYet.toString());
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    }
  }

  private void requireTime(long end, String what) {
    if (context.nanoClock().getAsLong() > end) {
      throw new ToolException(
          ExitCode.FAILED,
          "a change took more than a minute: " + what,
          "Look at the logs of the nodes with --directory.");
    }
  }

  private static boolean isOn(PartitionInfo partition, String node) {
    return partition.replicas().stream()
        .anyMatch(replica -> replica.nodeId().equals(node) && !replica.learner());
  }

  /** Has some timelines get most of the load, in a cluster of its own. */
  private void heat(WorkDirectory where, ObjectNode report)
      throws IOException, InterruptedException {
    int count = Math.max(nodes, COPIES);
    try (LocalCluster cluster =
        where.cluster(count, List.of("partition.split_load=" + HotRanges.SPLIT_LOAD), jit)) {
      cluster.startAll();
      var _ = BenchStore.create(cluster.endpoints(), COPIES, 1, HotRanges.TIMELINES_MAX);
      HotRangeRun run =
          new HotRangeRun(
              cluster,
              count,
              HOT_SECONDS,
              HotRanges.Traffic.DEFAULT,
              context.nanoClock(),
              this::tell);
      List<HotRanges.Range> ranges = run.run(hotRanges);
      report.put(
          "relief_seconds",
          rounded(ranges.stream().mapToDouble(HotRanges.Range::relief).max().orElse(0)));
      report.put(
          "busiest_to_mean",
          rounded(ranges.stream().mapToDouble(HotRanges.Range::busiestToMean).max().orElse(0)));
      report.put("lost", report.path("lost").asLong() + run.verdict().lost());
      report.put("duplicates", report.path("duplicates").asLong() + run.verdict().duplicates());
    }
  }

  private ObjectNode report(PacedWriters writers) {
    WrittenOnce verdict = writers.verify();
    ObjectNode json = Json.object();
    json.put("splits", gaps.size());
    new Distribution(gaps).putInto(json, "split_gap");
    new Distribution(calls).putInto(json, "split_call");
    new Distribution(mergeGaps).putInto(json, "merge_gap");
    json.put("moves", moveGaps.size());
    new Distribution(moveGaps).putInto(json, "move_gap");
    new Distribution(calmGaps).putInto(json, "calm_gap");
    json.put("acked", writers.acknowledged());
    json.put("client_errors", writers.clientErrors());
    json.put("lost", verdict.lost());
    json.put("duplicates", verdict.duplicates());
    json.put("nodes", nodes);
    json.put("jit", jit.name(nodes));
    json.put("writers", writerCount);
    json.put("rate", rate);
    ArrayNode all = json.putArray("split_gaps_ms");
    gaps.forEach(gap -> all.add(Math.round(gap)));
    return json;
  }
}
