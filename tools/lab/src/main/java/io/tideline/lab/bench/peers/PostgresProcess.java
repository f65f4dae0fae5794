package io.tideline.lab.bench.peers;

import io.tideline.tools.node.NodePorts;
import io.tideline.tools.node.NodeProcess;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** A running primary or standby. */
record PostgresProcess(NodeProcess process, Reins reins, int port) implements Closeable {
  private static final Duration STOP_MAX = Duration.ofMinutes(1);

  static PostgresProcess start(PostgresPrograms programs, Path data, Path log) throws IOException {
    int port = NodePorts.free(1).getFirst().grpc();
    NodeProcess process =
        NodeProcess.start(
            programs.command("postgres", "-D", data.toString(), "-p", Integer.toString(port)), log);
    // The reins end it after Ctrl-C. If it were killed, its shared memory would stay.
    Reins reins = new Reins(process.pid(), "QUIT");
    process.release();
    return new PostgresProcess(process, reins, port);
  }

  /** An orderly end releases its shared memory. */
  @Override
  public void close() throws IOException {
    try (reins) {
      try {
        reins.resume();
      } finally {
        process.stop(STOP_MAX);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
