package io.tideline.lab.bench;

import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A node's metrics at one moment. */
public final class NodeFigures {

  /** A node under full load, on a machine that has other work too, has taken more than 10 s. */
  private static final Duration SCRAPE_MAX = Duration.ofMinutes(1);

  private final String httpEndpoint;
  private final List<String> lines;

  private NodeFigures(String httpEndpoint, List<String> lines) {
    this.httpEndpoint = httpEndpoint;
    this.lines = lines;
  }

  /**
   * Asks a node.
   *
   * @param httpEndpoint host and port
   */
  public static NodeFigures of(String httpEndpoint) throws IOException, InterruptedException {
    try (HttpClient http = HttpClient.newHttpClient()) {
      String body =
          http.send(
                  HttpRequest.newBuilder(URI.create("http://" + httpEndpoint + "/metrics"))
                      .timeout(SCRAPE_MAX)
                      .build(),
                  HttpResponse.BodyHandlers.ofString())
              .body();
      return new NodeFigures(httpEndpoint, body.lines().toList());
    }
  }

  /** Has a node collect its garbage, and tells what is left. */
  public static long liveHeapBytes(LocalCluster cluster, int node)
      throws IOException, InterruptedException {
    collectGarbage(cluster.pid(node));
    return of(cluster.httpEndpoint(node)).sum("jvm_memory_used_bytes", "area=\"heap\"");
  }

  private static void collectGarbage(long pid) throws IOException, InterruptedException {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    if (!Files.isExecutable(jcmd)) {
      throw new ToolException(
          ExitCode.CONFIG,
          "there is no " + jcmd + " to have the nodes collect garbage",
          "Run this with a JDK.");
    }
    Process process =
        new ProcessBuilder(jcmd.toString(), Long.toString(pid), "GC.run")
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    int exit = process.waitFor();
    if (exit != 0) {
      throw new IOException(jcmd + " " + pid + " GC.run ended with " + exit);
    }
  }

  /**
   * The sum of the values of a metric that have all these labels.
   *
   * @param labels as they are printed, {@code area="heap"}
   * @throws IOException if there is no such metric
   */
  public long sum(String name, String... labels) throws IOException {
    List<String> found =
        lines.stream()
            .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
            .filter(line -> List.of(labels).stream().allMatch(line::contains))
            .toList();
    if (found.isEmpty()) {
      throw new IOException("no metric " + name + " at " + httpEndpoint);
    }
    return (long)
        found.stream()
            .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
            .sum();
  }
}
