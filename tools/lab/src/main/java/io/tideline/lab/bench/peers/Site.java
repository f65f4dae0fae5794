package io.tideline.lab.bench.peers;

import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.Reachability;
import io.tideline.tools.node.NodePorts;
import io.tideline.tools.node.NodeProcess;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Where the servers of one peer run.
 *
 * <p>Threading: confined.
 */
final class Site {

  /** Cassandra needs a quarter of a minute on two idle processors, for each node. */
  private static final Duration START_MAX = Duration.ofMinutes(5);

  private static final Duration POLL = Duration.ofMillis(100);

  private final String name;
  private final Path directory;
  private final List<NodePorts> ports;
  private final Consumer<Closeable> closeLater;
  private final LongSupplier nanoClock;
  private final List<NodeProcess> servers = new ArrayList<>();

  /**
   * @param directory shared with the other systems
   * @param closeLater takes what must end with the benchmark
   */
  Site(
      String name,
      Path directory,
      int nodes,
      Consumer<Closeable> closeLater,
      LongSupplier nanoClock) {
    this.name = name;
    this.directory = directory;
    this.ports = NodePorts.free(nodes);
    this.closeLater = closeLater;
    this.nanoClock = nanoClock;
  }

  /** Each has a copy of all data. */
  int nodes() {
    return ports.size();
  }

  /** For clients. */
  int port(int node) {
    return ports.get(node).grpc();
  }

  int otherPort(int node) {
    return ports.get(node).raft();
  }

  Path directory() {
    return directory;
  }

  void closeLater(Closeable opened) {
    closeLater.accept(opened);
  }

  interface Preparation {
    /** Writes a node's files into its empty directory, and returns the command that runs it. */
    List<String> prepare(int node, Path directory) throws IOException;
  }

  /** Starts all nodes, and waits until they listen. */
  Entrant.Sampler run(Preparation preparation) throws IOException, InterruptedException {
    for (int node = 0; node < nodes(); node++) {
      String own = name + "-" + (node + 1);
      NodeProcess server =
          NodeProcess.start(
              preparation.prepare(node, Files.createDirectory(directory.resolve(own))),
              directory.resolve(own + ".log"));
      servers.add(server);
      closeLater(() -> kill(server));
    }
    await(
        "listen",
        () ->
            ports.stream()
                .allMatch(node -> Reachability.whyAbsent("127.0.0.1:" + node.grpc()).isEmpty()));
    return Entrant.Sampler.of(pids());
  }

  /** Of the servers of {@link #run}. */
  List<Long> pids() {
    return servers.stream().map(NodeProcess::pid).toList();
  }

  /**
   * @param what the servers are to do, as a verb
   */
  void await(String what, BooleanSupplier isDone) throws IOException, InterruptedException {
    long start = nanoClock.getAsLong();
    while (!isDone.getAsBoolean()) {
      for (NodeProcess server : servers) {
        if (!server.isAlive()) {
          throw failure("ended with exit code " + server.exitCode(), server);
        }
      }
      if (nanoClock.getAsLong() - start > START_MAX.toNanos()) {
        throw failure(
            "does not " + what + " within " + START_MAX.toSeconds() + " s", servers.getLast());
      }
      Thread.sleep(POLL);
    }
  }

  private ToolException failure(String what, NodeProcess server) throws IOException {
    return new ToolException(
            ExitCode.FAILED,
            name + " " + what + server.endOfLog(),
            "Keep its files with --directory, or leave it out with --peers.")
        .inLines();
  }

  /** Returns when it is gone, so that its files can be removed. */
  private static void kill(NodeProcess server) throws IOException {
    try {
      server.kill();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
