package io.tideline.lab.bench.regions;

import io.tideline.client.AdminClient;
import io.tideline.client.ClusterHealth;
import io.tideline.client.PartitionStatus;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.lab.LabMain;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.node.JavaLaunch;
import io.tideline.tools.node.LocalCluster;
import io.tideline.tools.node.NodePorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Server processes in several zones, with a {@link Link} between the zones. Each node has a hosts
 * file, in which the nodes of other zones are at the link's address. Clients reach every node
 * directly.
 *
 * <p>Lifetime: {@link #close} kills what runs.
 */
final class RegionCluster implements AutoCloseable {

  private static final String DIRECT = "127.0.0.1";

  /** Linux has all of 127.0.0.0/8 on loopback. */
  private static final String LINKED = "127.0.0.2";

  private static final Duration DEADLINE = Duration.ofSeconds(30);
  private static final Duration SETTLE_MAX = Duration.ofMinutes(2);
  private static final long LOOK_MILLIS = 250;

  final LocalCluster processes;
  final Link link;
  final List<NodePorts> ports;

  private final List<String> zones;
  private final LongSupplier nanoClock;

  /**
   * @param zones of each node
   */
  RegionCluster(Path directory, List<String> zones, List<String> settings, LongSupplier nanoClock)
      throws IOException {
    this.zones = List.copyOf(zones);
    this.nanoClock = nanoClock;
    this.ports = NodePorts.free(zones.size());
    this.link = new Link(nanoClock);
    StringJoiner members = new StringJoiner(",", "cluster.members=", "");
    List<List<String>> prefixes = new ArrayList<>();
    for (int node = 0; node < zones.size(); node++) {
      NodePorts own = ports.get(node);
      members.add(
          "%s=%s:%s/%s".formatted(LocalCluster.nodeId(node), host(node), own.raft(), own.grpc()));
      for (int port : List.of(own.raft(), own.grpc())) {
        link.relay(new InetSocketAddress(LINKED, port), new InetSocketAddress(DIRECT, port));
      }
      prefixes.add(
          List.of(
              "env", "JDK_JAVA_OPTIONS=\"-Djdk.net.hosts.file=" + hostsOf(node, directory) + "\""));
    }
    this.processes =
        new LocalCluster(
            JavaLaunch.likeThisProcess(LabMain.class.getName(), "512m").withQuickCompiler(),
            directory,
            new LocalCluster.Hosts(Collections.nCopies(zones.size(), DIRECT), prefixes),
            ports,
            Stream.concat(Stream.of(members.toString()), settings.stream()).toList(),
            nanoClock);
    IntStream.range(0, zones.size())
        .forEach(node -> processes.set(node, "node.zone", zones.get(node)));
  }

  private static String host(int node) {
    return LocalCluster.nodeId(node) + ".localhost";
  }

  private Path hostsOf(int node, Path directory) throws IOException {
    List<String> lines = new ArrayList<>(List.of(DIRECT + " localhost"));
    for (int other = 0; other < zones.size(); other++) {
      lines.add((zones.get(other).equals(zones.get(node)) ? DIRECT : LINKED) + " " + host(other));
    }
    return Files.write(directory.resolve(LocalCluster.nodeId(node) + ".hosts"), lines);
  }

  List<Integer> nodesOf(String zone) {
    return IntStream.range(0, zones.size())
        .filter(node -> zones.get(node).equals(zone))
        .boxed()
        .toList();
  }

  /** For a client that knows only the nodes of a zone. */
  TidelineClientBuilder clientIn(String zone) {
    return TidelineClient.builder()
        .addresses(nodesOf(zone).stream().map(processes::endpoint).toArray(String[]::new))
        .deadline(DEADLINE);
  }

  /** Sets the home once all nodes have named their zones. */
  void setHome(AdminClient admin, String... home) throws InterruptedException {
    await(
        "the nodes name their zones",
        () -> {
          ClusterHealth health = admin.health(Long.MAX_VALUE);
          return !health.versions().isFinalizeDue()
              && admin.nodes().size() == zones.size()
              && admin.regions().losses().size() == Set.copyOf(zones).size();
        });
    admin.setHome(List.of(home));
  }

  /** Waits until the cluster is healthy, and a zone leads everything and has the spare replicas. */
  void awaitHome(AdminClient admin, String zone) throws InterruptedException {
    List<String> ids = nodesOf(zone).stream().map(LocalCluster::nodeId).toList();
    long due = Math.ceilDiv(3, Set.copyOf(zones).size());
    await(
        "all is at home in " + zone,
        () ->
            admin.health(Long.MAX_VALUE).state() == ClusterHealth.State.HEALTHY
                && admin.replicas("").replicas().stream()
                    .map(PartitionStatus::partition)
                    .allMatch(
                        partition ->
                            ids.contains(partition.leaderNodeId())
                                && partition.replicas().stream()
                                        .filter(one -> !one.learner() && ids.contains(one.nodeId()))
                                        .count()
                                    >= due));
  }

  private void await(String what, BooleanSupplier holds) throws InterruptedException {
    long end = nanoClock.getAsLong() + SETTLE_MAX.toNanos();
    while (!holds.getAsBoolean()) {
      if (nanoClock.getAsLong() - end > 0) {
        throw new ToolException(
            ExitCode.FAILED,
            "waited %d s in vain until %s".formatted(SETTLE_MAX.toSeconds(), what),
            "See the nodes' logs.");
      }
      Thread.sleep(LOOK_MILLIS);
    }
  }

  @Override
  public void close() throws IOException {
    try (link) {
      processes.close();
    }
  }
}
