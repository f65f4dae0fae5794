package io.tideline.lab.bench;

import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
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
    // The JDK's client now and then loses its place in the frames after an upgrade to HTTP/2.
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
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
    JavaHeap.collectGarbage(cluster.pid(node));
    return of(cluster.httpEndpoint(node)).sum("jvm_memory_used_bytes", "area=\"heap\"");
  }

  public boolean has(String name) {
    return lines.stream().anyMatch(line -> isOf(name, line));
  }

  private static boolean isOf(String name, String line) {
    return line.startsWith(name + " ") || line.startsWith(name + "{");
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
            .filter(line -> isOf(name, line))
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
