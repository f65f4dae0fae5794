package io.tideline.lab.bench.messenger;

import io.tideline.client.TidelineClient;
import io.tideline.lab.bench.NodeLaunch;
import io.tideline.lab.bench.ProcessSample;
import io.tideline.lab.bench.peers.Reins;
import io.tideline.lab.bench.peers.Turn;
import io.tideline.tools.node.LocalCluster;
import io.tideline.tools.node.NodePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One node, started as the launcher would. */
final class TidelineServer implements Server {
  static final String NAME = "tideline";

  private static final Duration STOP_MAX = Duration.ofSeconds(30);

  private final LocalCluster node;
  private @Nullable TidelineClient client;
  private @Nullable Reins reins;

  TidelineServer(
      Path directory, List<String> settings, List<String> jvmOptions, LongSupplier nanoClock)
      throws IOException {
    this.node =
        new LocalCluster(
            NodeLaunch.of(NodeLaunch.ownClassPath(), true, jvmOptions),
            directory,
            LocalCluster.Hosts.loopback(1),
            NodePorts.free(1),
            settings,
            nanoClock);
  }

  @Override
  public String name() {
    return NAME;
  }

  /** Also after {@link #stop}, with the same data and the same client. */
  @Override
  public void start() throws IOException {
    node.startAll();
    reins = new Reins(node.pid(0));
    if (client == null) {
      client = node.connect(Turn.CALL_MAX);
    }
    var _ = client.stores().list();
  }

  /** Lets the node end by itself, so that a profiler in it writes its file. */
  void stop() throws IOException, InterruptedException {
    try (Reins held = reins()) {
      reins = null;
      held.resume();
    }
    node.stop(0, STOP_MAX);
  }

  @Override
  public Reins reins() {
    return Objects.requireNonNull(reins);
  }

  private TidelineClient client() {
    return Objects.requireNonNull(client);
  }

  @Override
  public Backend backend(boolean byThreeCalls) {
    return byThreeCalls ? new ThreeCallsBackend(client()) : new OneCallBackend(client());
  }

  @Override
  public void flush() {
    var _ = client().admin().flushPartitions();
  }

  @Override
  public long diskBytes() {
    return size(node.data(0).resolve("partitions").toFile());
  }

  /** A file that a merge removes meanwhile counts as empty. */
  private static long size(File file) {
    File[] children = file.listFiles();
    return children == null
        ? file.length()
        : Stream.of(children).mapToLong(TidelineServer::size).sum();
  }

  @Override
  public ProcessSample sample() throws IOException {
    return ProcessSample.of(ProcessSample.PROCESSES, node.pid(0));
  }

  @Override
  public void close() throws IOException {
    try (var _ = client;
        node) {
      if (reins != null) {
        reins.close();
      }
    }
  }
}
