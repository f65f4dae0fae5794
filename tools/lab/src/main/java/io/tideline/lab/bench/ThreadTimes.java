package io.tideline.lab.bench;

import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The CPU time of each thread of a cluster. {@link ProcessSample}'s steps of 10 ms are too coarse
 * for one thread in a short turn, or for an idle node.
 */
public final class ThreadTimes {
  private record Task(Path directory, String name) {}

  private final Map<Task, Long> nanos = new HashMap<>();

  public ThreadTimes(LocalCluster cluster) throws IOException {
    for (int node = 0; node < cluster.size(); node++) {
      readAll(cluster.pid(node));
    }
  }

  public ThreadTimes(long pid) throws IOException {
    readAll(pid);
  }

  private void readAll(long pid) throws IOException {
    try (DirectoryStream<Path> tasks =
        Files.newDirectoryStream(ProcessSample.PROCESSES.resolve(pid + "/task"))) {
      for (Path task : tasks) {
        read(task);
      }
    }
  }

  private void read(Path task) throws IOException {
    try {
      nanos.put(
          new Task(task, Files.readString(task.resolve("comm")).strip()),
          Long.parseLong(Files.readString(task.resolve("schedstat")).split(" ", 2)[0]));
    } catch (IOException e) {
      // A thread may end after it was listed.
      if (Files.exists(task)) {
        throw e;
      }
    }
  }

  /** Without the JIT compilers, and without threads that have ended meanwhile. */
  public double serverMicrosSince(ThreadTimes earlier) {
    return microsSince(earlier, name -> !name.endsWith(" CompilerThre"));
  }

  /** The JIT compilers' share of the time of all threads. */
  public long compilingPercentSince(ThreadTimes earlier) {
    double all = microsSince(earlier, _ -> true);
    return all == 0 ? 0 : Math.round(100 * (1 - serverMicrosSince(earlier) / all));
  }

  public double courierMicrosSince(ThreadTimes earlier) {
    return microsSince(earlier, "courier"::equals);
  }

  private double microsSince(ThreadTimes earlier, Predicate<String> names) {
    return nanos.entrySet().stream()
        .filter(task -> names.test(task.getKey().name))
        .mapToDouble(
            task -> (task.getValue() - earlier.nanos.getOrDefault(task.getKey(), 0L)) / 1e3)
        .sum();
  }
}
