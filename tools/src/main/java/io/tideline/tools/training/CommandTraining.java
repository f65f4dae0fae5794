package io.tideline.tools.training;

import io.tideline.tools.Main;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.node.JavaLaunch;
import io.tideline.tools.node.NodePorts;
import io.tideline.tools.node.NodeProcess;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The everyday commands, beside a node in another process: its classes stay out of the cache. */
final class CommandTraining {

  private static final String NODE_HEAP = "256m";

  private CommandTraining() {}

  static void run(Path directory) throws IOException, InterruptedException {
    int port = NodePorts.free(1).getFirst().grpc();
    String endpoint = "localhost:" + port;
    NodeProcess node =
        NodeProcess.start(
            JavaLaunch.likeThisProcess(TrainingNode.class.getName(), NODE_HEAP),
            List.of(directory.resolve("data").toString(), Integer.toString(port)),
            directory.resolve("node.log"));
    try {
      long end = System.nanoTime() + NodeTraining.START_MAX.toNanos();
      if (!node.awaitAnswer(endpoint, () -> System.nanoTime() - end > 0)) {
        throw new IOException("the node of the training does not serve" + node.endOfLog());
      }
      useEveryDay(endpoint);
    } finally {
      node.kill();
    }
  }

  /** Makes the store {@code notes}. */
  static void useEveryDay(String endpoint) {
    command(endpoint, "store", "create", "notes", "--id", "user:string");
    command(endpoint, "store", "list");
    command(endpoint, "store", "describe", "notes");
    command(endpoint, "timeline", "append", "notes", "ana", "--field", "text=hello");
    command(endpoint, "timeline", "scan", "notes", "ana", "-o", "json");
    command(endpoint, "timeline", "latest", "notes", "ana");
    command(endpoint, "timeline", "sync", "notes", "ana=0");
    command(endpoint, "meta", "put", "notes", "ana", "--field", "name=Ana");
    command(endpoint, "node", "list");
    command(endpoint, "partition", "list");
    command(endpoint, "cluster", "health");
  }

  /** Runs it in this process. */
  static void command(String endpoint, String... arguments) {
    String[] all =
        Stream.concat(Stream.of(arguments), Stream.of("--endpoint", endpoint))
            .toArray(String[]::new);
    StringWriter said = new StringWriter();
    PrintWriter writer = new PrintWriter(said, true);
    ToolContext real = ToolContext.ofProcess();
    ToolContext context =
        new ToolContext(
            real.in(),
            OutputStream.nullOutputStream(),
            writer,
            writer,
            false,
            real.columns(),
            Map.of(),
            real.wallClock(),
            real.nanoClock());
    int exitCode = Main.execute(context, all);
    if (exitCode != ExitCode.OK) {
      throw new IllegalStateException(List.of(all) + " ended with " + exitCode + ":\n" + said);
    }
  }
}
