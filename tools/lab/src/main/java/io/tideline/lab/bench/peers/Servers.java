package io.tideline.lab.bench.peers;

import io.tideline.client.TidelineClient;
import io.tideline.lab.bench.BenchStore;
import io.tideline.lab.bench.NodeLaunch;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.node.JavaLaunch;
import io.tideline.tools.node.LocalCluster;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Starts the servers, connects to them, and ends all of that.
 *
 * <p>Threading: confined. Lifetime: {@link #close} kills the servers, halted or not.
 */
final class Servers implements Closeable {

  static final String TIDELINE = "tideline";
  static final String BASELINE = "baseline";
  static final String CROWDED = "crowded";

  /**
   * What is the same for all builds of Tideline, and in part for the peers.
   *
   * @param nodes and replicas
   * @param blocks whether each caller is a thread that waits for its answer
   * @param jvmOptions beside those that the launcher gives
   * @param baseline the tools jar of another build, if one is compared
   */
  record Setup(
      int nodes,
      int partitions,
      boolean blocks,
      Keys keys,
      List<String> jvmOptions,
      Optional<Path> baseline) {}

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
    if (setup.nodes() > 1) {
      try (TidelineClient client = nodes.connect(Turn.CALL_MAX)) {
        Leaders.spread(client);
      }
    }
    return nodes;
  }

  private Entrant entrant(String name, LocalCluster nodes, Contender client, Shape filled)
      throws IOException {
    opened.push(client::close);
    List<Long> pids = IntStream.range(0, nodes.size()).mapToObj(nodes::pid).toList();
    return new Entrant(
        name,
        setup.blocks(),
        Entrant.Sampler.of(pids),
        reins(pids),
        new Load(client, rows, filled));
  }

  Entrant start(String name, Peer peer) throws IOException, InterruptedException {
    Site site = new Site(name, where.path(), setup.nodes(), opened::push, nanoClock);
    Peer.Started started = peer.start(site, rows, shape);
    opened.push(started.client()::close);
    return new Entrant(
        name,
        setup.blocks(),
        started.servers(),
        reins(site.pids()),
        new Load(started.client(), rows, shape));
  }

  /**
   * After the server's client, which may wait for its server when it closes. Null for a cluster.
   */
  private @Nullable Reins reins(List<Long> pids) throws IOException {
    if (pids.size() != 1) {
      return null;
    }
    Reins reins = new Reins(pids.getFirst());
    opened.push(reins::close);
    opened.push(reins::resume);
    return reins;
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
