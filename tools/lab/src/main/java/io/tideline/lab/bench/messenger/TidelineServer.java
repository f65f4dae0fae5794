package io.tideline.lab.bench.messenger;

import io.tideline.client.TidelineClient;
import io.tideline.lab.bench.NodeFigures;
import io.tideline.lab.bench.ProcessSample;
import io.tideline.lab.bench.ThreadTimes;
import io.tideline.lab.bench.peers.Leaders;
import io.tideline.lab.bench.peers.Reins;
import io.tideline.lab.bench.peers.Turn;
import io.tideline.tools.node.LocalCluster;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Nodes, started as the launcher would. Only a single node is halted between its turns: a cluster
 * would begin each turn with elections.
 */
final class TidelineServer implements Server {
  static final String NAME = "tideline";

  private static final Duration STOP_MAX = Duration.ofSeconds(30);

  /** The default of a store. */
  private static final int REPLICAS = 3;

  private final LocalCluster cluster;
  private final int partitions;
  private @Nullable TidelineClient client;
  private @Nullable Reins reins;

  /** Takes over a cluster that has not started. Each store gets so many partitions. */
  TidelineServer(LocalCluster cluster, int partitions) {
    this.cluster = cluster;
    this.partitions = partitions;
  }

  int partitions() {
    return partitions;
  }

  int replicas() {
    return cluster.size() < REPLICAS ? 1 : REPLICAS;
  }

  @Override
  public String name() {
    return NAME;
  }

  /** Also after {@link #stop}, with the same data and the same client. */
  @Override
  public void start() throws IOException {
    cluster.startAll();
    reins = cluster.size() == 1 ? new Reins(cluster.pid(0)) : null;
    if (client == null) {
      client = cluster.connect(Turn.CALL_MAX);
    }
    Leaders.spread(client);
  }

  /** Lets each node end by itself, so that a profiler in it writes its file. */
  void stop() throws IOException, InterruptedException {
    try (var _ = reins) {
      resume();
      reins = null;
    }
    for (int node = 0; node < cluster.size(); node++) {
      cluster.stop(node, STOP_MAX);
    }
  }

  @Override
  public void halt() throws IOException {
    if (reins != null) {
      reins.halt();
    }
  }

  @Override
  public void resume() throws IOException {
    if (reins != null) {
      reins.resume();
    }
  }

  @Override
  public Map<RaftWork, Double> raftWork() throws IOException, InterruptedException {
    resume();
    List<NodeFigures> nodes = new ArrayList<>();
    for (int node = 0; node < cluster.size(); node++) {
      nodes.add(NodeFigures.of(cluster.httpEndpoint(node)));
    }
    halt();
    return RaftWork.of(nodes, replicas());
  }

  ThreadTimes threadTimes() throws IOException {
    return new ThreadTimes(cluster);
  }

  String endpoint() {
    return cluster.endpoint(0);
  }

  List<String> endpoints() {
    return cluster.endpoints();
  }

  String httpEndpoint() {
    return cluster.httpEndpoint(0);
  }

  TidelineClient client() {
    return Objects.requireNonNull(client);
  }

  @Override
  public Backend backend(boolean byThreeCalls) {
    return byThreeCalls
        ? new ThreeCallsBackend(client(), partitions)
        : new OneCallBackend(client(), partitions);
  }

  @Override
  public void flush() {
    for (String endpoint : cluster.endpoints()) {
      try (TidelineClient node =
          TidelineClient.builder().addresses(endpoint).deadline(Turn.CALL_MAX).build()) {
        var _ = node.admin().flushPartitions();
      }
    }
  }

  @Override
  public long diskBytes() {
    return IntStream.range(0, cluster.size())
            .mapToLong(node -> size(cluster.data(node).resolve("partitions").toFile()))
            .sum()
        / replicas();
  }

  /** A file that a merge removes meanwhile counts as empty. */
  private static long size(File file) {
    File[] children = file.listFiles();
    return children == null
        ? file.length()
        : Stream.of(children).mapToLong(TidelineServer::size).sum();
  }

  @Override
  public List<ProcessSample> sample() throws IOException {
    return ProcessSample.ofNodes(cluster);
  }

  @Override
  public void close() throws IOException {
    try (var _ = client;
        cluster) {
      if (reins != null) {
        reins.close();
      }
    }
  }
}
