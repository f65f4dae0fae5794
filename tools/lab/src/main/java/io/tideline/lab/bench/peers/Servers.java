package io.tideline.lab.bench.peers;

import io.tideline.lab.bench.BenchStore;
import io.tideline.lab.bench.NodeLaunch;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.Reachability;
import io.tideline.tools.node.JavaLaunch;
import io.tideline.tools.node.LocalCluster;
import io.tideline.tools.node.NodePorts;
import io.tideline.tools.node.NodeProcess;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/**
 * Starts the servers, connects to them, and ends all of that.
 *
 * <p>Threading: confined. Lifetime: {@link #close} kills the servers, halted or not.
 */
final class Servers implements Closeable {

  static final String TIDELINE = "tideline";
  static final String BASELINE = "baseline";
  static final String CROWDED = "crowded";

  /** Cassandra needs a quarter of a minute on two idle processors. */
  private static final Duration START_MAX = Duration.ofMinutes(3);

  private static final Duration PORT_LOOK = Duration.ofMillis(25);

  /**
   * What is the same for all builds of Tideline.
   *
   * @param nodes and replicas
   * @param jvmOptions beside those that the launcher gives
   * @param baseline the tools jar of another build, if one is compared
   */
  record Setup(
      int nodes, int partitions, Keys keys, List<String> jvmOptions, Optional<Path> baseline) {}

  private final WorkDirectory where;
  private final Rows rows;
  private final Shape shape;
  private final Setup setup;
  private final LongSupplier nanoClock;

  /** The last that was opened first. */
  private final Deque<Closeable> opened = new ArrayDeque<>();

  Servers(ToolContext context, WorkDirectory where, Shape shape, Setup setup) {
    this.where = where;
    this.rows = new Rows(shape.valueBytes());
    this.shape = shape;
    this.setup = setup;
    this.nanoClock = context.nanoClock();
  }

  Entrant startTideline() throws IOException {
    return startThisBuild(TIDELINE, where, shape);
  }

  /** This build once more, to be filled with so many times the entries. */
  Entrant startCrowded(int factor) throws IOException {
    return startThisBuild(CROWDED, where.below(CROWDED), shape.crowded(factor));
  }

  private Entrant startThisBuild(String name, WorkDirectory directory, Shape filled)
      throws IOException {
    LocalCluster nodes = startNodes(directory, NodeLaunch.ownClassPath());
    Contender client =
        new TidelineContender(nodes.endpoints(), rows, shape.timelines(), setup.keys());
    return entrant(name, nodes, client, filled);
  }

  Entrant startBaseline(Path toolsJar) throws IOException {
    LocalCluster nodes = startNodes(where.below(BASELINE), toolsJar.toString());
    BaselineClient classes = new BaselineClient(toolsJar);
    Contender client = classes.connect(nodes.endpoints(), rows, shape.timelines(), setup.keys());
    return entrant(BASELINE, nodes, client, shape);
  }

  /** With one store. */
  private LocalCluster startNodes(WorkDirectory directory, String classPath) throws IOException {
    JavaLaunch launch = NodeLaunch.of(classPath, setup.baseline().isEmpty(), setup.jvmOptions());
    LocalCluster nodes = directory.cluster(setup.nodes(), List.of(), launch);
    opened.push(nodes::close);
    nodes.startAll();
    var _ =
        BenchStore.create(nodes.endpoints(), setup.nodes(), setup.partitions(), shape.timelines());
    return nodes;
  }

  private Entrant entrant(String name, LocalCluster nodes, Contender client, Shape filled)
      throws IOException {
    opened.push(client::close);
    List<Long> pids = IntStream.range(0, nodes.size()).mapToObj(nodes::pid).toList();
    Reins reins = pids.size() == 1 ? reins(pids.getFirst()) : null;
    return new Entrant(name, true, pids, reins, new Load(client, rows, filled));
  }

  Entrant start(String name, Peer peer) throws IOException, InterruptedException {
    Path directory = Files.createDirectory(where.path().resolve(name));
    NodePorts ports = NodePorts.free(1).getFirst();
    NodeProcess server =
        NodeProcess.start(
            peer.prepare(directory, ports.grpc(), ports.raft()),
            where.path().resolve(name + ".log"));
    opened.push(() -> kill(server));
    awaitListening(name, server, ports.grpc());
    Contender client = peer.connect(ports.grpc(), rows, shape);
    opened.push(client::close);
    return new Entrant(
        name,
        peer.compiles(),
        List.of(server.pid()),
        reins(server.pid()),
        new Load(client, rows, shape));
  }

  private void awaitListening(String name, NodeProcess server, int port)
      throws IOException, InterruptedException {
    long start = nanoClock.getAsLong();
    while (Reachability.whyAbsent("127.0.0.1:" + port).isPresent()) {
      if (!server.isAlive() || nanoClock.getAsLong() - start > START_MAX.toNanos()) {
        throw new ToolException(
                ExitCode.FAILED,
                name
                    + (server.isAlive()
                        ? " does not listen within " + START_MAX.toSeconds() + " s"
                        : " ended with exit code " + server.exitCode())
                    + server.endOfLog(),
                "Keep its files with --directory, or leave it out with --peers.")
            .inLines();
      }
      Thread.sleep(PORT_LOOK);
    }
  }

  /** After the server's client, which may wait for its server when it closes. */
  private Reins reins(long pid) throws IOException {
    Reins reins = new Reins(pid);
    opened.push(reins::close);
    opened.push(reins::resume);
    return reins;
  }

  /** Returns when it is gone, so that its files can be removed. */
  private static void kill(NodeProcess server) throws IOException {
    try {
      server.kill();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Closes all, whatever fails. */
  @Override
  public void close() throws IOException {
    if (!opened.isEmpty()) {
      try (var _ = this) {
        opened.pop().close();
      }
    }
  }
}
