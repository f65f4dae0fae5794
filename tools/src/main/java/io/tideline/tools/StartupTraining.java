package io.tideline.tools;

import io.tideline.client.TidelineClient;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TidelineServer;
import io.tideline.tools.chat.ChatGenerator;
import io.tideline.tools.chat.ChatShape;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.FileTrees;
import io.tideline.tools.cli.ToolContext;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * What the build runs once to record the JVM's ahead-of-time cache (JEP 483): a node and the
 * everyday commands in one process. A JVM with that cache finds the classes seen here loaded and
 * linked.
 */
final class StartupTraining {

  /** Enough to take the usual paths of an import; a second or two. */
  private static final int MESSAGES = 3_000;

  private static final ChatShape CHAT = new ChatShape(50, 40, 0.5, 5);

  private StartupTraining() {}

  /**
   * @param args the directory to work in, which is deleted before and after
   */
  public static void main(String[] args) throws IOException {
    Path directory = Path.of(args[0]);
    try {
      train(directory);
    } catch (Exception e) {
      // A node starts without it as well. A full disk, say, need not end the build.
      System.err.println("no complete ahead-of-time cache: nodes will start more slowly");
      e.printStackTrace();
    }
    clear(directory);
    System.exit(ExitCode.OK);
  }

  private static void clear(Path directory) throws IOException {
    if (Files.exists(directory)) {
      FileTrees.deleteTree(directory);
    }
  }

  private static void train(Path directory) throws Exception {
    clear(directory);
    Files.createDirectories(directory);
    try (TidelineServer server =
        TidelineServer.start(
            NodeConfig.defaults()
                .with(
                    "node.data_directory=" + directory.resolve("data"),
                    "grpc.port=0",
                    "raft.port=0",
                    "http.port=0"))) {
      useIt(server.info().address().grpcAddress(), chat(directory.resolve("chat.jsonl")));
    }
  }

  private static Path chat(Path file) throws Exception {
    ChatGenerator generator = new ChatGenerator(1, CHAT);
    List<String> lines = new ArrayList<>();
    for (int i = 0; i < MESSAGES; i++) {
      lines.add(generator.next().toJson());
    }
    return Files.write(file, lines);
  }

  private static void useIt(String endpoint, Path chat) {
    run(endpoint, "import", chat.toString(), "--inbox", "inbox");
    run(endpoint, "store", "create", "notes", "--id", "user:string");
    run(endpoint, "store", "list");
    run(endpoint, "timeline", "append", "notes", "ana", "--field", "text=hello");
    run(endpoint, "timeline", "scan", "notes", "ana", "-o", "json");
    run(endpoint, "timeline", "latest", "notes", "ana");
    run(endpoint, "timeline", "sync", "notes", "ana=0");
    run(endpoint, "meta", "put", "notes", "ana", "--field", "name=Ana");
    run(endpoint, "node", "list");
    run(endpoint, "partition", "list");
    run(endpoint, "cluster", "health");
    split(endpoint);
  }

  /** Writers wait during a split, also for the classes that a node's first one loads. */
  private static void split(String endpoint) {
    try (TidelineClient client = TidelineClient.builder().addresses(endpoint).build()) {
      long id = client.stores().describe("notes").partitions().getFirst().partitionId();
      run(endpoint, "partition", "split", Long.toString(id), "--at", "b");
    }
    run(endpoint, "timeline", "append", "notes", "ana", "--field", "text=again");
  }

  private static void run(String endpoint, String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--endpoint", endpoint));
    StringWriter said = new StringWriter();
    PrintWriter writer = new PrintWriter(said, true);
    ToolContext context =
        new ToolContext(
            InputStream.nullInputStream(),
            OutputStream.nullOutputStream(),
            writer,
            writer,
            false,
            80,
            Map.of(),
            InstantSource.system(),
            System::nanoTime);
    int exitCode = Main.commandLine(context).execute(all.toArray(String[]::new));
    if (exitCode != ExitCode.OK) {
      throw new IllegalStateException(all + " ended with " + exitCode + ":\n" + said);
    }
  }
}
