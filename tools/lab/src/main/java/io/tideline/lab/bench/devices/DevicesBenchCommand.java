package io.tideline.lab.bench.devices;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.bench.BenchCommand;
import io.tideline.lab.bench.JavaHeap;
import io.tideline.lab.bench.ProcessSample;
import io.tideline.lab.bench.ThreadTimes;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolContext;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tideline bench devices}. */
@Command(
    name = "devices",
    description =
        "Measure many browsers on one node of a secured cluster, and what a signal costs.",
    footer = {
      "",
      "Starts server processes on this machine. Each device has its own TLS connection with HTTP/2, a",
      "token, and a tail with state as server-sent events. All connect to the first node, and get",
      "messages of small groups and of one large group. Then that node is killed, and they resume on",
      "the others. Every device checks that it misses nothing. All share this machine's processors.",
      "Linux only.",
      "",
      "Examples:",
      "  tideline bench devices",
      "  tideline bench devices --devices 2000 --nodes 3 --output json",
    })
public final class DevicesBenchCommand extends BenchCommand {
  private static final double MICROS_PER_SECOND = 1e6;

  private static final List<Column> COLUMNS =
      List.of(
          decimal("Signal to two, server CPU us", "signal_cpu_us"),
          decimal("Send to two, server CPU us", "send_cpu_us"),
          decimal("  signal / send", "signal_to_send"),
          decimal("  readers told of each signal", "readers_per_signal"),
          Column.number("Devices on the first node", "devices"),
          Column.size("  live heap each", "heap_bytes_each"),
          Column.size("  resident each", "resident_bytes_each"),
          decimal("  CPU of that node, idle, % of a core", "idle_cpu_percent_of_core"),
          decimal("Small groups, delay p50 ms", "delay_p50_ms"),
          decimal("  p99 ms", "delay_p99_ms"),
          Column.number("Large group, devices a second of server CPU", "devices_per_cpu_second"),
          decimal("Seconds until all have resumed after a kill", "resume_seconds"));

  @Option(
      names = "--nodes",
      paramLabel = "N",
      defaultValue = "5",
      description = "3 to 9 (default: ${DEFAULT-VALUE}).")
  private int nodes;

  @Option(
      names = "--partitions",
      paramLabel = "P",
      defaultValue = "16",
      description = "Of each store (default: ${DEFAULT-VALUE}).")
  private int partitions;

  @Option(
      names = "--heap",
      paramLabel = "MIB",
      defaultValue = "2048",
      description = "Of each node (default: ${DEFAULT-VALUE}).")
  private int heapMebibytes;

  @Option(
      names = "--devices",
      paramLabel = "N",
      defaultValue = "9000",
      description =
          "A multiple of 10. Above 1,000 their common group is a large one (default: ${DEFAULT-VALUE}).")
  private int devices;

  @Option(
      names = "--rate",
      paramLabel = "N",
      defaultValue = "100",
      description =
          "Signals or sends to two, a second. Small groups get a fifth as many (default: ${DEFAULT-VALUE}).")
  private int rate;

  @Option(
      names = "--seconds",
      paramLabel = "N",
      defaultValue = "10",
      description =
          "How long each part is measured, and how many messages the large group gets (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--warm-up",
      paramLabel = "N",
      defaultValue = "90",
      description =
          "Seconds of signals and sends before they are measured. The groups warm up for a tenth of that (default: ${DEFAULT-VALUE}).")
  private int warmUp;

  public DevicesBenchCommand(ToolContext context) {
    super(context);
  }

  @Override
  protected void checkOptions() {
    requireInRange("--nodes", nodes, 3, 9);
    requireInRange("--partitions", partitions, 1, 1_000);
    requireInRange("--heap", heapMebibytes, 256, 1 << 20);
    requireInRange("--devices", devices, Crowd.GROUP_SIZE, 1_000_000);
    require(devices % Crowd.GROUP_SIZE == 0, "--devices " + devices + " is no multiple of 10");
    requireInRange("--rate", rate, 5, 100_000);
    requireInRange("--seconds", seconds, 1, 3_600);
    requireInRange("--warm-up", warmUp, 0, 3_600);
  }

  @Override
  protected int run(WorkDirectory where) throws Exception {
    ObjectNode report = Json.object().put("nodes", nodes).put("partitions", partitions);
    try (LiveCluster cluster =
        new LiveCluster(where, nodes, partitions, heapMebibytes, context.wallClock().instant())) {
      compareSignals(cluster, report);
      try (Crowd crowd = new Crowd(cluster, devices, context.nanoClock())) {
        measure(cluster, crowd, report);
      }
    }
    output().record(COLUMNS, report);
    return ExitCode.OK;
  }

  private void compareSignals(LiveCluster cluster, ObjectNode report) throws Exception {
    output().note("comparing signals with sends ...");
    Duration length = Duration.ofSeconds(seconds);
    try (SignalCost cost = new SignalCost(cluster, context.nanoClock())) {
      cost.warmUp(Duration.ofSeconds(warmUp));
      var _ = cost.sends(rate, length); // Meanwhile the deliveries of the warm-up end.
      double send = cost.sends(rate, length);
      long told = cost.told();
      double signal = cost.signals(rate, length);
      report
          .put("signal_cpu_us", rounded(signal))
          .put("send_cpu_us", rounded(send))
          .put("signal_to_send", rounded(signal / send))
          .put("readers_per_signal", rounded((double) (cost.told() - told) / rate / seconds));
    }
  }

  private void measure(LiveCluster cluster, Crowd crowd, ObjectNode report) throws Exception {
    long pid = cluster.nodes.pid(0);
    output().note("connecting " + devices + " devices ...");
    crowd.join();
    long heap = JavaHeap.liveBytes(pid);
    long resident = sample(pid).residentBytes();
    crowd.connect();

    output().note("sending to the large group ...");
    tellTown(crowd, warmUp / 10);
    ThreadTimes before = cluster.times();
    tellTown(crowd, seconds);
    double townMicros = cluster.times().serverMicrosSince(before);

    output().note("sending to small groups ...");
    var _ = crowd.sendPaced(rate / 5, Duration.ofSeconds(warmUp / 10));
    Histogram delays = crowd.sendPaced(rate / 5, Duration.ofSeconds(seconds));

    output().note("idling ...");
    before = new ThreadTimes(pid);
    Thread.sleep(Duration.ofSeconds(seconds));
    double idleMicros = new ThreadTimes(pid).serverMicrosSince(before);
    report
        .put("devices", devices)
        .put("resident_bytes_each", (sample(pid).residentBytes() - resident) / devices)
        .put("heap_bytes_each", (JavaHeap.liveBytes(pid) - heap) / devices)
        .put("idle_cpu_percent_of_core", rounded(100 * idleMicros / MICROS_PER_SECOND / seconds))
        .put("delay_p50_ms", millis(delays, 50))
        .put("delay_p99_ms", millis(delays, 99))
        .put(
            "devices_per_cpu_second",
            Math.round(MICROS_PER_SECOND * devices * seconds / townMicros));
    output().note("killing the first node ...");
    report.put("resume_seconds", rounded((double) crowd.failOver().toMillis() / 1e3));
  }

  private static void tellTown(Crowd crowd, int messages) throws InterruptedException {
    for (int i = 0; i < messages; i++) {
      crowd.tellTown();
    }
  }

  private static ProcessSample sample(long pid) throws IOException {
    return ProcessSample.of(ProcessSample.PROCESSES, pid);
  }
}
