package io.tideline.testing;

import io.tideline.client.TidelineClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A real node without any store, in a process of its own, on free ports of this machine and with
 * its data in a temporary directory. For tests without JUnit; else see {@link TidelineExtension}.
 *
 * <p>It needs Linux or macOS, and runs on the Java of the tests, or that in {@code
 * TIDELINE_JAVA_HOME}. The first start unpacks the node into {@code ~/.cache/tideline}.
 *
 * <p>Lifetime: until {@link #close}, or the end of this process. Thread-safe.
 */
public final class TidelineNode implements AutoCloseable {

  /** It takes a second or two; much longer only on a build server that does much else. */
  private static final Duration START_MAX = Duration.ofMinutes(2);

  private static final long LOOK_MILLIS = 10;

  /** A quick start and little memory, at the price of speed under lasting load. */
  private static final String JAVA_OPTIONS = "-Xmx512m -XX:+UseSerialGC -XX:TieredStopAtLevel=1";

  private static final List<String> SETTINGS =
      List.of(
          "grpc.port=0",
          "raft.port=0",
          "http.port=0",
          "memory.off_heap_bytes=256MiB",
          "log.segment_bytes=8MiB",
          "disk.reserve_bytes=16MiB");

  private static final Pattern GRPC_ADDRESS = Pattern.compile("\"grpc\":\"([^\"]+)\"");

  private final Path directory;
  private final Process process;
  private final String endpoint;
  private final TidelineClient client;

  private TidelineNode(Path directory, Process process, String endpoint) {
    this.directory = directory;
    this.process = process;
    this.endpoint = endpoint;
    this.client = TidelineClient.connect(endpoint);
  }

  /**
   * Returns when the node serves.
   *
   * @param settings each "key=value", with the keys of {@code conf/tideline.yaml}
   * @throws IllegalStateException with its output, if it does not start
   */
  public static TidelineNode start(String... settings) {
    try {
      Path launcher = Distribution.launcher();
      Path directory = Files.createTempDirectory("tideline-test-");
      Process process = null;
      try {
        process = launch(launcher, directory, List.of(settings));
        return new TidelineNode(directory, process, awaitEndpoint(process, directory));
      } catch (IOException | InterruptedException | RuntimeException e) {
        if (process != null) {
          kill(process);
        }
        Distribution.delete(directory);
        throw e;
      }
    } catch (IOException e) {
      throw new UncheckedIOException("Tideline cannot be started: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while Tideline starts", e);
    }
  }

  private static Process launch(Path launcher, Path directory, List<String> settings)
      throws IOException {
    List<String> command = new ArrayList<>(List.of("bash", launcher.toString(), "server"));
    command.addAll(List.of("--data", directory.resolve("data").toString()));
    command.addAll(List.of("--parent", Long.toString(ProcessHandle.current().pid())));
    for (List<String> some : List.of(SETTINGS, settings)) {
      some.forEach(setting -> command.addAll(List.of("--set", setting)));
    }
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(log(directory).toFile());
    Map<String, String> environment = builder.environment();
    // The others are settings of the application, or of some other node.
    environment.keySet().removeIf(name -> name.matches("TIDELINE_(?!JAVA_HOME).*"));
    environment.put("TIDELINE_JAVA_OPTS", JAVA_OPTIONS);
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    return builder.start();
  }

  private static Path log(Path directory) {
    return directory.resolve("node.log");
  }

  private static String awaitEndpoint(Process process, Path directory)
      throws IOException, InterruptedException {
    Path ready = directory.resolve("data").resolve("tideline.ready");
    for (long looks = START_MAX.toMillis() / LOOK_MILLIS; !Files.exists(ready); looks--) {
      if (looks == 0 || process.waitFor(LOOK_MILLIS, TimeUnit.MILLISECONDS)) {
        throw new IllegalStateException(
            "Tideline does not start:\n" + Files.readString(log(directory)));
      }
    }
    Matcher address = GRPC_ADDRESS.matcher(Files.readString(ready));
    if (!address.find()) {
      throw new IOException(ready + " names no address");
    }
    return address.group(1);
  }

  /** Where it takes calls: "host:port". */
  public String endpoint() {
    return endpoint;
  }

  /** A client with default settings; it is closed with the node. */
  public TidelineClient client() {
    return client;
  }

  /** Ends the node and deletes its data. Safe to call again. */
  @Override
  public synchronized void close() {
    client.close();
    kill(process);
    try {
      if (Files.exists(directory)) {
        Distribution.delete(directory);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("the data of the node cannot be deleted", e);
    }
  }

  private static void kill(Process process) {
    process.destroyForcibly().onExit().join();
  }
}
