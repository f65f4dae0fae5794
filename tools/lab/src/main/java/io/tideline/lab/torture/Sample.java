package io.tideline.lab.torture;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.bench.JavaHeap;
import io.tideline.lab.bench.NodeFigures;
import io.tideline.lab.bench.ProcessSample;
import io.tideline.tools.cli.Json;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * What the nodes use at one moment.
 *
 * @param seconds since the run began
 * @param liveBytes of the messages that can be read, one copy
 * @param backupBytes in the target of backups; 0 without one
 */
record Sample(long seconds, long liveBytes, long backupBytes, List<Node> nodes) {

  /**
   * One node.
   *
   * @param heapBytes after a full collection
   * @param nativeBytes those of {@code residentBytes} that are outside the Java heap
   * @param handles open files and sockets
   * @param maps ranges of memory, of which each mapped file is one
   * @param logBytes of the shared log
   * @param diskBytes of all files on its disks, the log's too
   * @param cpuMillis since the process began
   */
  record Node(
      long heapBytes,
      long residentBytes,
      long nativeBytes,
      long handles,
      long threads,
      long maps,
      long logBytes,
      long diskBytes,
      long cpuMillis) {

    /** Asks a node of a cluster, and Linux about it. */
    static Node of(LocalCluster cluster, int node) throws IOException, InterruptedException {
      long logBytes = NodeFigures.of(cluster.httpEndpoint(node)).sum("tideline_log_size_bytes");
      // Second: a node's first answer by HTTP leaves much garbage.
      long heapBytes = NodeFigures.liveHeapBytes(cluster, node);
      return of(cluster.pid(node), cluster.home(node), heapBytes, logBytes);
    }

    /** Adds what Linux knows. */
    static Node of(long pid, Path data, long heapBytes, long logBytes)
        throws IOException, InterruptedException {
      ProcessSample process = ProcessSample.of(ProcessSample.PROCESSES, pid);
      Path directory = ProcessSample.PROCESSES.resolve(Long.toString(pid));
      try (Stream<Path> handles = Files.list(directory.resolve("fd"));
          Stream<String> maps =
              Files.lines(directory.resolve("maps"), StandardCharsets.ISO_8859_1)) {
        return new Node(
            heapBytes,
            process.residentBytes(),
            JavaHeap.residentBytesOutside(pid),
            handles.count(),
            process.threads(),
            maps.count(),
            logBytes,
            bytesBelow(data),
            process.cpuMillis());
      }
    }
  }

  Sample {
    nodes = List.copyOf(nodes);
  }

  static long bytesBelow(Path directory) throws IOException {
    return filesBelow(directory).values().stream().mapToLong(Long::longValue).sum();
  }

  /** With their sizes; none if the directory is missing. */
  static Map<Path, Long> filesBelow(Path directory) throws IOException {
    Map<Path, Long> files = new HashMap<>();
    Files.walkFileTree(
        directory,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            files.put(file, attributes.size());
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
            // The node deletes files meanwhile.
            if (e instanceof NoSuchFileException) {
              return FileVisitResult.CONTINUE;
            }
            throw e;
          }
        });
    return files;
  }

  /** The node that is never ended. */
  Node first() {
    return nodes.getFirst();
  }

  /** Over all nodes. */
  double mean(ToLongFunction<Node> figure) {
    return nodes.stream().mapToLong(figure).average().orElseThrow();
  }

  /** All nodes' bytes for one byte of one copy. */
  double perLiveByte(ToLongFunction<Node> bytes) {
    return mean(bytes) * nodes.size() / Math.max(1, liveBytes * Torture.COPIES);
  }

  ObjectNode toJson() {
    ObjectNode json = Json.object().put("seconds", seconds).put("live_bytes", liveBytes);
    json.put("backup_bytes", backupBytes);
    ArrayNode all = json.putArray("nodes");
    for (Node node : nodes) {
      all.addObject()
          .put("heap_bytes", node.heapBytes())
          .put("resident_bytes", node.residentBytes())
          .put("native_bytes", node.nativeBytes())
          .put("handles", node.handles())
          .put("threads", node.threads())
          .put("maps", node.maps())
          .put("log_bytes", node.logBytes())
          .put("disk_bytes", node.diskBytes())
          .put("cpu_ms", node.cpuMillis());
    }
    return json;
  }
}
