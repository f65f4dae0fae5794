package io.tideline.tools.demo;

import io.tideline.client.NodeStatus;
import io.tideline.client.TidelineClient;
import io.tideline.server.console.ConsoleAddress;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.node.JavaLaunch;
import io.tideline.tools.node.NodePorts;
import io.tideline.tools.node.NodeProcess;
import io.tideline.tools.node.ServerCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The node of the demo: a process that is started, killed and started again on the same data and
 * ports.
 *
 * <p>Threading: {@link #kill} and {@link #start} may be called from another thread than the rest,
 * one at a time.
 */
final class DemoNode implements AutoCloseable {
  /** A start takes seconds; on a machine that is busy with other things, a minute or two. */
  private static final Duration READY_MAX = Duration.ofSeconds(150);

  private final JavaLaunch launch;
  private final Path data;
  private final Path log;
  private final NodePorts ports;
  private final LongSupplier nanoClock;
  private volatile @Nullable NodeProcess process;

  DemoNode(JavaLaunch launch, Path directory, LongSupplier nanoClock) {
    this.launch = launch;
    this.data = directory.resolve("data");
    this.log = directory.resolve("server.log");
    this.ports = NodePorts.usualOrFree(1).getFirst();
    this.nanoClock = nanoClock;
  }

  String endpoint() {
    return "localhost:" + ports.grpc();
  }

  String console() {
    return ConsoleAddress.of("localhost:" + ports.http(), /* hasTls= */ false);
  }

  Path data() {
    return data;
  }

  Path log() {
    return log;
  }

  long pid() {
    return running().pid();
  }

  private NodeProcess running() {
    NodeProcess present = process;
    if (present == null) {
      throw new IllegalStateException("the node was not started");
    }
    return present;
  }

  /**
   * Starts the process and waits until it answers.
   *
   * @return how long that took, from the start of the process
   * @throws ToolException if it ends or does not answer in time
   */
  Duration start() throws IOException {
    long startNanos = nanoClock.getAsLong();
    NodeProcess started =
        NodeProcess.start(
            launch,
            List.of(
                "server",
                ServerCommand.ONLY_OPTIONS,
                "--data",
                data.toString(),
                "--set",
                "grpc.port=" + ports.grpc(),
                "--set",
                "raft.port=" + ports.raft(),
                "--set",
                "http.port=" + ports.http()),
            log);
    process = started;
    if (!started.awaitAnswer(
        endpoint(), () -> nanoClock.getAsLong() - startNanos > READY_MAX.toNanos())) {
      throw notReady(started);
    }
    return Duration.ofNanos(nanoClock.getAsLong() - startNanos);
  }

  private ToolException notReady(NodeProcess started) throws IOException {
    return new ToolException(
            ExitCode.UNAVAILABLE,
            (started.isAlive()
                    ? "the node does not answer within " + READY_MAX.toSeconds() + " s"
                    : "the node ended with exit code " + started.exitCode())
                + started.endOfLog(),
            "Run 'tideline doctor' to check this machine; the whole log is " + log + ".")
        .inLines();
  }

  NodeStatus status(TidelineClient client) {
    return client.admin().nodeStatus();
  }

  void kill() throws IOException, InterruptedException {
    running().kill();
  }

  /** Kills it, if it was ever started, and returns when it is gone. */
  void end() throws IOException, InterruptedException {
    NodeProcess present = process;
    if (present != null) {
      present.kill();
    }
  }

  /** Stops it in order. */
  void stop() throws IOException, InterruptedException {
    running().stop(READY_MAX);
  }

  /** Leaves it running when this process ends. */
  void release() {
    running().release();
  }

  /** Kills it unless it was released or stopped. */
  @Override
  public void close() {
    NodeProcess present = process;
    if (present != null) {
      present.close();
    }
  }
}
