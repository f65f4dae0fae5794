package io.tideline.lab.bench.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.lab.LabMain;
import io.tideline.lab.WorldStore;
import io.tideline.lab.bench.BenchCommand;
import io.tideline.lab.bench.BenchStore;
import io.tideline.lab.bench.ProcessUse;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.node.JavaLaunch;
import io.tideline.tools.node.LocalCluster;
import io.tideline.tools.node.NodePorts;
import io.tideline.tools.node.NodeProcess;
import io.tideline.worlds.Visitor;
import io.tideline.worlds.World;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tideline bench cluster}. */
@Command(
    name = "cluster",
    description = "Measure appends through the Java client into a cluster of real processes.",
    footer = {
      "",
      "Starts server processes on this machine, creates a store cut into partitions, and appends with",
      "a fixed number of messages in flight through the batching appender; every acknowledged one is",
      "on the disks of a quorum. Then the same client sends the same batches to a process that only",
      "echoes: the ceiling of gRPC and client here. All share this machine's processors.",
      "",
      "Examples:",
      "  tideline bench cluster --nodes 1",
      "  tideline bench cluster --nodes 3 --partitions 30 --value 200 --output json",
      "  tideline bench cluster --nodes 3 --world 7",
      "  tideline bench cluster --endpoint db1:7420,db2:7420,db3:7420 --partitions 6 --warm-up 20",
    })
public final class ClusterBenchCommand extends BenchCommand {

  private static final int PARTITIONS_MAX = 1_000;

  /** Leaves the number of copies to the cluster. */
  private static final int DEFAULT_REPLICAS = 0;

  /** The echo does so little that it is compiled soon. */
  private static final int ECHO_WARM_UP_SECONDS_MAX = 20;

  /** Figures that are read of processes on this machine. */
  private static final List<String> OF_SERVERS =
      List.of("server_cpu_us", "disk_bytes_per_append", "fsyncs_per_second");

  private static final List<Column> COLUMNS =
      List.of(
          Column.text("SYSTEM", "system"),
          Column.number("APPENDS/S", "appends_per_second"),
          Column.text("P50 MS", "p50_ms"),
          Column.text("P99 MS", "p99_ms"),
          Column.text("P99.9 MS", "p999_ms"),
          Column.text("SERVER CPU US", "server_cpu_us"),
          Column.text("CLIENT CPU US", "client_cpu_us"),
          Column.text("DISK BYTES", "disk_bytes_per_append"),
          Column.number("FSYNCS/S", "fsyncs_per_second"));

  @Option(
      names = "--nodes",
      paramLabel = "N",
      defaultValue = "3",
      description = "Nodes, and copies: 1, 3 or 5 (default: ${DEFAULT-VALUE}).")
  private int nodes;

  @Option(
      names = "--partitions",
      paramLabel = "P",
      defaultValue = "1",
      description = "Partitions of the store (default: ${DEFAULT-VALUE}).")
  private int partitions;

  @Option(
      names = "--value",
      paramLabel = "BYTES",
      defaultValue = "200",
      description = "Bytes of a message's one field, random (default: ${DEFAULT-VALUE}).")
  private int valueBytes;

  @Option(
      names = "--timelines",
      paramLabel = "N",
      defaultValue = "10000",
      description = "Timelines, written with equal chance (default: ${DEFAULT-VALUE}).")
  private int timelines;

  @Option(
      names = "--world",
      paramLabel = "SEED",
      description =
          "Name timelines, choose among them and draw values as the world of this seed does, instead"
              + " of by --value and with equal chance.")
  private @Nullable Long worldSeed;

  @Option(
      names = "--in-flight",
      paramLabel = "N",
      defaultValue = "8000",
      description = "Messages not yet acknowledged (default: ${DEFAULT-VALUE}).")
  private int inFlight;

  @Option(
      names = "--batch",
      paramLabel = "N",
      defaultValue = "1000",
      description = "Messages a call carries at most (default: ${DEFAULT-VALUE}).")
  private int batchItems;

  @Option(
      names = "--calls",
      paramLabel = "N",
      defaultValue = "8",
      description = "Calls under way at most (default: ${DEFAULT-VALUE}).")
  private int calls;

  @Option(
      names = "--seconds",
      paramLabel = "N",
      defaultValue = "20",
      description = "How long is measured, of each system (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--warm-up",
      paramLabel = "N",
      defaultValue = "100",
      description =
          "Seconds before that, until the JIT compilers are done; the echo needs 20 at most"
              + " (default: ${DEFAULT-VALUE}).")
  private int warmUpSeconds;

  @Option(
      names = "--message-keys",
      arity = "1",
      paramLabel = "true|false",
      defaultValue = "true",
      description =
          "Whether each append has a key that makes it safe to repeat, as it has in the client if"
              + " nothing else is said; the servers then look for it among those they know (default: ${DEFAULT-VALUE}).")
  private boolean messageKeys;

  @Option(
      names = {"-e", "--endpoint"},
      paramLabel = "HOST:PORT",
      split = ",",
      converter = ConnectionOptions.EndpointConverter.class,
      description =
          "Measure a cluster that runs, in a store 'bench' that is made, with the cluster's default number of copies, and deleted for good. What its servers use is not measured. It gets all the load that it takes.")
  private List<String> endpoints = new ArrayList<>();

  public ClusterBenchCommand(ToolContext context) {
    super(context);
  }

  /** What one system did. */
  private record Figures(Load.Measured load, ProcessUse servers, long clientCpuNanos) {}

  @Override
  protected void checkOptions() {
    require(nodes == 1 || nodes == 3 || nodes == 5, "--nodes " + nodes + " is none of 1, 3, 5");
    requireInRange("--partitions", partitions, 1, Math.min(PARTITIONS_MAX, timelines));
    require(seconds >= 1 && warmUpSeconds >= 0, "--seconds and --warm-up must not be negative");
    require(
        endpoints.isEmpty() || Stream.of("--nodes", "--set", "--directory").noneMatch(this::given),
        "--nodes, --set and --directory are not for --endpoint");
  }

  @Override
  protected int run(WorkDirectory where) throws IOException, InterruptedException {
    Output output = output();
    if (!endpoints.isEmpty()) {
      output.note(
          "measuring "
              + String.join(", ", endpoints)
              + " for "
              + (warmUpSeconds + seconds)
              + " s ...");
      ObjectNode figures = json("running cluster", running(output)).remove(OF_SERVERS);
      output.list(
          COLUMNS.stream().filter(column -> !column.cell().apply(figures).isEmpty()).toList(),
          Stream.of(figures),
          "");
      return ExitCode.OK;
    }
    output.note("measuring " + nodes + " nodes, " + partitions + " partitions ...");
    Figures cluster = cluster(where);
    output.note("measuring the echo ...");
    report(output, cluster, echo(where.path()));
    return ExitCode.OK;
  }

  private @Nullable World world() {
    return worldSeed == null ? null : World.draw(worldSeed, World.Size.SERVED);
  }

  private Load load() {
    World world = world();
    if (world == null) {
      return load(BenchStore::timeline, random -> random.nextInt(timelines), this::randomBytes);
    }
    WorldStore store = new WorldStore(BenchStore.NAME, world.names(), timelines);
    return load(store::timeline, new Visitor(world, timelines)::next, world::value);
  }

  private Load load(
      IntFunction<TimelineKey> timeline,
      ToIntFunction<Random> visits,
      Function<Random, byte[]> value) {
    return new Load(
        IntStream.range(0, timelines).mapToObj(timeline).toList(),
        visits,
        value,
        inFlight,
        batchItems,
        calls,
        messageKeys,
        context.nanoClock());
  }

  private byte[] randomBytes(Random random) {
    byte[] value = new byte[valueBytes];
    random.nextBytes(value);
    return value;
  }

  private void createStore(List<String> endpoints, int replicas) {
    World world = world();
    if (world == null) {
      var _ = BenchStore.create(endpoints, replicas, partitions, timelines);
    } else {
      WorldStore store = new WorldStore(BenchStore.NAME, world.names(), timelines);
      var _ = BenchStore.create(endpoints, store.spec(partitions).replicas(replicas).build());
    }
  }

  private Figures cluster(WorkDirectory where) throws IOException, InterruptedException {
    try (LocalCluster cluster = where.cluster(nodes, List.of())) {
      cluster.startAll();
      createStore(cluster.endpoints(), nodes);
      ProcessUse.prepare(cluster);
      return measure(cluster.endpoints(), warmUpSeconds, () -> ProcessUse.of(cluster));
    }
  }

  /** A store of that name that is there already is refused, and stays. */
  private Figures running(Output output) throws IOException, InterruptedException {
    try (TidelineClient client = TidelineClient.connect(endpoints.toArray(String[]::new))) {
      var _ = client.admin().nodeStatus(); // Creating would wait for minutes.
      createStore(endpoints, DEFAULT_REPLICAS);
      try {
        return measure(endpoints, warmUpSeconds, () -> new ProcessUse(0, 0, 0, 0));
      } finally {
        deleteStore(client, output);
      }
    }
  }

  /** Frees the name for the next run. Nodes that cannot purge do not cost the figures. */
  private static void deleteStore(TidelineClient client, Output output) {
    Instant keptUntil = client.stores().drop(BenchStore.NAME);
    try {
      client.stores().purge(BenchStore.NAME);
    } catch (TidelineException refused) {
      output.warn(
          "warning: the dropped store %s keeps its name and its data until %s: %s"
              .formatted(BenchStore.NAME, keptUntil, refused.getMessage()));
    }
  }

  private Figures echo(Path where) throws IOException, InterruptedException {
    int port = NodePorts.free(1).getFirst().grpc();
    try (NodeProcess process =
        NodeProcess.start(
            JavaLaunch.likeThisProcess(LabMain.class.getName(), WorkDirectory.NODE_HEAP),
            List.of("bench", "echo-node", "--port", Integer.toString(port)),
            where.resolve("echo.log"))) {
      int warmUp = Math.min(warmUpSeconds, ECHO_WARM_UP_SECONDS_MAX);
      return measure(List.of("127.0.0.1:" + port), warmUp, () -> ProcessUse.of(process.pid()));
    }
  }

  private Figures measure(List<String> endpoints, int warmUp, ProcessUse.Meter meter)
      throws IOException, InterruptedException {
    AtomicReference<@Nullable ProcessUse> before = new AtomicReference<>();
    AtomicReference<@Nullable Long> clientBefore = new AtomicReference<>();
    AtomicReference<@Nullable IOException> failure = new AtomicReference<>();
    Load.Measured measured =
        load()
            .run(
                endpoints,
                Duration.ofSeconds(warmUp),
                Duration.ofSeconds(seconds),
                () -> {
                  try {
                    before.set(meter.read());
                    clientBefore.set(ProcessUse.ownCpuNanos());
                  } catch (IOException e) {
                    failure.set(e);
                  } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                  }
                });
    ProcessUse earlier = before.get();
    Long clientEarlier = clientBefore.get();
    IOException failed = failure.get();
    if (failed != null) {
      throw failed;
    }
    if (earlier == null || clientEarlier == null || measured.appends() == 0) {
      throw new ToolException(
          ExitCode.FAILED,
          "all " + measured.failures() + " appends that were measured have failed",
          "Look at the logs with --directory.");
    }
    return new Figures(
        measured, meter.read().minus(earlier), ProcessUse.ownCpuNanos() - clientEarlier);
  }

  private void report(Output output, Figures cluster, Figures echo) {
    ObjectNode top = json(nodes + (nodes == 1 ? " node" : " nodes"), cluster);
    top.put("nodes", nodes);
    top.put("partitions", partitions);
    if (worldSeed == null) {
      top.put("value_bytes", valueBytes);
    } else {
      top.put("world", worldSeed);
    }
    top.put("message_keys", messageKeys);
    top.put("in_flight", inFlight);
    top.put("batch", batchItems);
    top.put("seconds", seconds);
    ObjectNode ceiling = json("echo", echo);
    if (output.isJson()) {
      top.set("echo", ceiling);
      top.put("share_of_echo", cluster.load().perSecond() / echo.load().perSecond());
      output.done("", top);
    } else {
      output.list(COLUMNS, List.of(top, ceiling).stream(), "");
    }
  }

  private static ObjectNode json(String system, Figures figures) {
    Histogram latency = figures.load().latencyMicros();
    double appends = figures.load().appends();
    return Json.object()
        .put("system", system)
        .put("appends_per_second", Math.round(figures.load().perSecond()))
        .put("failures", figures.load().failures())
        .put("p50_ms", millis(latency, 50))
        .put("p99_ms", millis(latency, 99))
        .put("p999_ms", millis(latency, 99.9))
        .put("server_cpu_us", rounded(figures.servers().cpuNanos() / 1e3 / appends))
        .put("client_cpu_us", rounded(figures.clientCpuNanos() / 1e3 / appends))
        .put("disk_bytes_per_append", Math.round(figures.servers().writtenBytes() / appends))
        .put("fsyncs_per_second", Math.round(figures.servers().syncs() / figures.load().seconds()));
  }
}
