package io.tideline.lab.bench.replication;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.bench.BenchCommand;
import io.tideline.lab.bench.BenchStore;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tideline bench backup}. */
@Command(
    name = "backup",
    description = "Measure backup and restore beside cp -r, and what writers feel of a backup.",
    footer = {
      "",
      "Starts one node with default settings, and fills a store with values that do not compress.",
      "Every backup is a full one, to a new folder on the same disk. Times are medians of the rounds.",
      "Backup and restore sync what they write, and cp -r does not, so it is also timed with a sync.",
      "Memory is measured at a tenth of the data and at all of it. Needs Linux and a JDK.",
      "",
      "Examples:",
      "  tideline bench backup --mib 128",
      "  tideline bench backup --mib 1024 --output json",
    })
public final class BackupBenchCommand extends BenchCommand {

  private static final long MEBIBYTE = 1 << 20;
  private static final int VALUE_BYTES = 1_000;

  /** The store, room for its compactions, a backup, a restored store, and one being deleted. */
  private static final long DISK_PER_BYTE = 6;

  private static final PacedWriters.Habits HABITS =
      new PacedWriters.Habits(100, 200, Duration.ofSeconds(10));

  private static final List<Column> COLUMNS =
      List.of(
          decimal("Tables, MiB", "table_mib"),
          decimal("cp -r, not synced, s", "cp_seconds"),
          decimal("cp -r and sync, s", "cp_synced_seconds"),
          decimal("Backup, s", "backup_seconds"),
          decimal("  times cp -r", "backup_to_cp"),
          decimal("  times cp -r and sync", "backup_to_cp_synced"),
          decimal("Restore, s", "restore_seconds"),
          decimal("  times cp -r", "restore_to_cp"),
          decimal("  times cp -r and sync", "restore_to_cp_synced"),
          decimal("Backup beside writers, s", "busy_backup_seconds"),
          decimal("Writers' p99 without a backup, ms", "p99_alone_ms"),
          decimal("Writers' p99 during a backup, ms", "p99_backup_ms"),
          decimal("  times that without", "p99_ratio"),
          decimal("Idle node's live heap at a tenth, MiB", "small_idle_heap_mib"),
          decimal("  at full size", "large_idle_heap_mib"),
          decimal("Live heap added by backups at a tenth, MiB", "small_backup_heap_mib"),
          decimal("  at full size", "large_backup_heap_mib"),
          decimal("Other memory added by backups at a tenth, MiB", "small_backup_native_mib"),
          decimal("  at full size", "large_backup_native_mib"),
          decimal("Live heap added by restores at a tenth, MiB", "small_restore_heap_mib"),
          decimal("  at full size", "large_restore_heap_mib"),
          decimal("Other memory added by restores at a tenth, MiB", "small_restore_native_mib"),
          decimal("  at full size", "large_restore_native_mib"),
          Column.number("Appends that failed", "failed_appends"),
          Column.number("Entries missing after a restore", "lost"));

  @Option(
      names = "--mib",
      paramLabel = "N",
      defaultValue = "1024",
      description = "MiB of values (default: ${DEFAULT-VALUE}).")
  private int mib;

  @Option(
      names = "--partitions",
      paramLabel = "P",
      defaultValue = "4",
      description = "Partitions they are spread over (default: ${DEFAULT-VALUE}).")
  private int partitions;

  @Option(
      names = "--rounds",
      paramLabel = "N",
      defaultValue = "3",
      description = "How often each thing is measured (default: ${DEFAULT-VALUE}).")
  private int rounds;

  @Option(
      names = "--writers",
      paramLabel = "W",
      defaultValue = "8",
      description = "Writers of 100 appends a second each (default: ${DEFAULT-VALUE}).")
  private int writers;

  @Option(
      names = "--warm-up",
      paramLabel = "SECONDS",
      defaultValue = "10",
      description = "How long they write before they are measured (default: ${DEFAULT-VALUE}).")
  private int warmUpSeconds;

  public BackupBenchCommand(ToolContext context) {
    super(context);
  }

  @Override
  protected void checkOptions() {
    requireInRange("--mib", mib, 1, 1 << 20);
    requireInRange("--partitions", partitions, 1, BackupSteps.TIMELINES);
    requireInRange("--rounds", rounds, 1, 100);
    requireInRange("--writers", writers, 1, BackupSteps.TIMELINES);
    requireInRange("--warm-up", warmUpSeconds, 0, 3_600);
  }

  @Override
  protected int run(WorkDirectory where) throws IOException, InterruptedException {
    ObjectNode report = Json.object().put("partitions", partitions).put("rounds", rounds);

    LocalCluster node = where.cluster(1, List.of());
    where.requireRoom(DISK_PER_BYTE * mib * MEBIBYTE);
    tell("starting a node");
    node.startAll();
    var _ = BenchStore.create(node.endpoints(), 1, partitions, BackupSteps.TIMELINES);
    try (BackupSteps steps = new BackupSteps(node, where.path(), context.nanoClock())) {
      Filler filler = new Filler(context, node.endpoints(), BackupSteps.TIMELINES, VALUE_BYTES);
      long appended = filler.fill(mib * MEBIBYTE / 10);
      measureMemory(steps, "small", report);
      appended += filler.fill(mib * MEBIBYTE * 9 / 10);
      measureMemory(steps, "large", report);
      measureTimes(steps, appended, report);
      measureWriters(node, steps, report);
    }
    output().record(COLUMNS, report);
    return ExitCode.okIf(
        report.path("lost").asLong() == 0 && report.path("failed_appends").asLong() == 0);
  }

  /** It also warms the node up. */
  private void measureMemory(BackupSteps steps, String size, ObjectNode report)
      throws IOException, InterruptedException {
    steps.settle();
    tell("measuring memory, " + size);
    BackupSteps.Memory idle = steps.mostOf(1);
    idle.putInto(report, size + "_idle");
    steps.memoryDuring(steps::backUp, rounds).minus(idle).putInto(report, size + "_backup");
    steps.memoryDuring(steps::restore, rounds).minus(idle).putInto(report, size + "_restore");
  }

  private void measureTimes(BackupSteps steps, long appended, ObjectNode report)
      throws IOException, InterruptedException {
    List<Double> plain = new ArrayList<>();
    List<Double> synced = new ArrayList<>();
    List<Double> backups = new ArrayList<>();
    List<Double> restores = new ArrayList<>();
    long lost = 0;
    for (int round = 1; round <= rounds; round++) {
      tell("copying, backing up and restoring, round " + round);
      steps.clear();
      double copy = steps.seconds(steps::copy);
      plain.add(copy);
      synced.add(copy + steps.seconds(steps::sync));
      steps.clear();
      backups.add(steps.seconds(steps::backUp));
      restores.add(steps.seconds(steps::restore));
      lost = Math.max(lost, Math.abs(appended - steps.restoredEntries()));
    }
    report
        .put("table_mib", rounded((double) steps.tableBytes() / MEBIBYTE))
        .put("cp_seconds", rounded(median(plain)))
        .put("cp_synced_seconds", rounded(median(synced)))
        .put("backup_seconds", rounded(median(backups)))
        .put("backup_to_cp", rounded(median(backups) / median(plain)))
        .put("backup_to_cp_synced", rounded(median(backups) / median(synced)))
        .put("restore_seconds", rounded(median(restores)))
        .put("restore_to_cp", rounded(median(restores) / median(plain)))
        .put("restore_to_cp_synced", rounded(median(restores) / median(synced)))
        .put("lost", lost);
  }

  /** Each backup is followed by a time of the same length without one. */
  private void measureWriters(LocalCluster node, BackupSteps steps, ObjectNode report)
      throws IOException, InterruptedException {
    Histogram alone = new Histogram(3);
    Histogram beside = new Histogram(3);
    List<Double> seconds = new ArrayList<>();
    try (PacedWriters writing =
        new PacedWriters(
            node.endpoints(),
            IntStream.range(0, writers)
                .mapToObj(i -> BenchStore.timeline(i * BackupSteps.TIMELINES / writers))
                .toList(),
            HABITS,
            context.nanoClock())) {
      writing.start();
      Thread.sleep(Duration.ofSeconds(warmUpSeconds));
      for (int round = 1; round <= rounds; round++) {
        tell("writing with and without a backup, round " + round);
        steps.clear();
        long start = context.nanoClock().getAsLong();
        steps.backUp();
        long middle = context.nanoClock().getAsLong();
        Thread.sleep(Duration.ofNanos(middle - start));
        beside.add(writing.waitsMicros(start, middle));
        alone.add(writing.waitsMicros(middle, context.nanoClock().getAsLong()));
        seconds.add((middle - start) / 1e9);
      }
      writing.stop();
      report.put("failed_appends", writing.clientErrors());
    }
    report
        .put("busy_backup_seconds", rounded(median(seconds)))
        .put("appends_alone", alone.getTotalCount())
        .put("appends_backup", beside.getTotalCount())
        .put("p50_alone_ms", millis(alone, 50))
        .put("p50_backup_ms", millis(beside, 50))
        .put("p99_alone_ms", millis(alone, 99))
        .put("p99_backup_ms", millis(beside, 99));
    if (alone.getTotalCount() > 0 && beside.getTotalCount() > 0) {
      report.put(
          "p99_ratio",
          rounded((double) beside.getValueAtPercentile(99) / alone.getValueAtPercentile(99)));
    }
  }

  private static double median(List<Double> values) {
    return new Distribution(values).percentile(50);
  }
}
