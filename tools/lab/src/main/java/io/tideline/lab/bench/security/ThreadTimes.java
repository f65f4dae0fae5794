package io.tideline.lab.bench.security;

import io.tideline.lab.bench.ProcessSample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * How long each thread of a JVM has run, as Linux's scheduler counts it. A {@link ProcessSample}
 * counts in steps of 10 ms, which is too coarse for a fifth of a second.
 *
 * @param nanos by the thread's id; without the compilers, whose work ends some day
 */
record ThreadTimes(Map<String, Long> nanos) {

  static ThreadTimes of(long pid) throws IOException {
    Map<String, Long> nanos = new HashMap<>();
    try (Stream<Path> tasks = Files.list(ProcessSample.PROCESSES.resolve(pid + "/task"))) {
      for (Path task : (Iterable<Path>) tasks::iterator) {
        try {
          if (!Files.readString(task.resolve("comm")).contains(" CompilerThre")) {
            String figures = Files.readString(task.resolve("schedstat"));
            nanos.put(
                task.getFileName().toString(),
                Long.parseLong(figures.substring(0, figures.indexOf(' '))));
          }
        } catch (IOException e) {
          // A thread may end after it was listed.
          if (Files.exists(task)) {
            throw e;
          }
        }
      }
    }
    return new ThreadTimes(nanos);
  }

  /** Of the threads that are still there. */
  long nanosSince(ThreadTimes earlier) {
    return nanos.entrySet().stream()
        .mapToLong(thread -> thread.getValue() - earlier.nanos.getOrDefault(thread.getKey(), 0L))
        .sum();
  }
}
