package io.tideline.lab.bench;

import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What Linux tells of a process at one moment.
 *
 * @param threads threads of the operating system
 * @param residentBytes memory in use, of heap and all else
 * @param cpuMillis CPU time since the process began, in steps of 10 ms
 * @param threadCpuMillis the same by thread name, numbers at the end of a name left out; a thread
 *     that has ended no longer counts
 * @param contextSwitches by thread id, how often it has gone to sleep; preemptions do not count
 */
public record ProcessSample(
    int threads,
    long residentBytes,
    long cpuMillis,
    Map<String, Long> threadCpuMillis,
    Map<Long, Long> contextSwitches) {

  /** Where Linux tells of them. */
  public static final Path PROCESSES = Path.of("/proc");

  /** The unit of /proc/PID/stat, {@code USER_HZ}: the same on every Linux that runs a JVM. */
  private static final int MILLIS_PER_TICK = 10;

  private static final int KIBIBYTE = 1_024;
  private static final String SWITCHES = "voluntary_ctxt_switches:";

  // Fields of /proc/PID/stat behind the name in parentheses, from 0.
  private static final int USER_TICKS = 11;
  private static final int SYSTEM_TICKS = 12;
  private static final int ENDED_CHILDREN_USER_TICKS = 13;
  private static final int ENDED_CHILDREN_SYSTEM_TICKS = 14;

  /** Each node of a cluster, in order. */
  public static List<ProcessSample> ofNodes(LocalCluster cluster) throws IOException {
    List<ProcessSample> samples = new ArrayList<>();
    for (int node = 0; node < cluster.size(); node++) {
      samples.add(of(PROCESSES, cluster.pid(node)));
    }
    return samples;
  }

  /** CPU time of all nodes of a cluster together. */
  public static long cpuMillis(LocalCluster cluster) throws IOException {
    return ofNodes(cluster).stream().mapToLong(ProcessSample::cpuMillis).sum();
  }

  /**
   * @param processes {@link #PROCESSES}
   * @throws IOException if there is no such process
   */
  public static ProcessSample of(Path processes, long pid) throws IOException {
    Path directory = processes.resolve(Long.toString(pid));
    int threads = 0;
    long residentBytes = 0;
    for (String line : Files.readAllLines(directory.resolve("status"))) {
      if (line.startsWith("Threads:")) {
        threads = Math.toIntExact(number(line, "Threads:"));
      } else if (line.startsWith("VmRSS:")) {
        residentBytes = number(line, "VmRSS:") * KIBIBYTE;
      }
    }
    Map<String, Long> millisByName = new TreeMap<>();
    Map<Long, Long> switches = new HashMap<>();
    try (DirectoryStream<Path> tasks = Files.newDirectoryStream(directory.resolve("task"))) {
      for (Path task : tasks) {
        addThread(task, millisByName, switches);
      }
    }
    return new ProcessSample(
        threads, residentBytes, cpuMillis(stat(directory)), millisByName, switches);
  }

  /**
   * Of a halted process and its children, with the CPU time of those that have ended. Memory that
   * they share counts once.
   */
  public static ProcessSample withChildren(long pid) throws IOException {
    String stat = stat(PROCESSES.resolve(Long.toString(pid)));
    long ended = millis(stat, ENDED_CHILDREN_USER_TICKS, ENDED_CHILDREN_SYSTEM_TICKS);
    ProcessSample sum = new ProcessSample(0, 0, ended, Map.of(), Map.of()).plus(proportional(pid));
    for (ProcessHandle child : ProcessHandle.of(pid).orElseThrow().children().toList()) {
      sum = sum.plus(proportional(child.pid()));
    }
    return sum;
  }

  private static ProcessSample proportional(long pid) throws IOException {
    ProcessSample whole = of(PROCESSES, pid);
    if (whole.residentBytes == 0) {
      return whole; // It has ended, and has no maps to read.
    }
    long bytes =
        Files.readAllLines(PROCESSES.resolve(pid + "/smaps_rollup")).stream()
            .filter(line -> line.startsWith("Pss:"))
            .mapToLong(line -> number(line, "Pss:") * KIBIBYTE)
            .sum();
    return new ProcessSample(
        whole.threads, bytes, whole.cpuMillis, whole.threadCpuMillis, whole.contextSwitches);
  }

  private static long number(String line, String name) {
    return Long.parseLong(line.substring(name.length()).replace("kB", "").strip());
  }

  private static void addThread(Path task, Map<String, Long> millisByName, Map<Long, Long> switches)
      throws IOException {
    try {
      String stat = stat(task);
      String name = stat.substring(stat.indexOf('(') + 1, stat.lastIndexOf(')'));
      millisByName.merge(name.replaceAll("[-#_ ]*[0-9]+$", ""), cpuMillis(stat), Long::sum);
      for (String line : Files.readAllLines(task.resolve("status"))) {
        if (line.startsWith(SWITCHES)) {
          switches.put(Long.valueOf(task.getFileName().toString()), number(line, SWITCHES));
        }
      }
    } catch (IOException e) {
      // A thread may end after it was listed: no such file, or no such process while it is read.
      if (Files.exists(task)) {
        throw e;
      }
    }
  }

  private static String stat(Path directory) throws IOException {
    return Files.readString(directory.resolve("stat"));
  }

  private static long cpuMillis(String stat) {
    return millis(stat, USER_TICKS, SYSTEM_TICKS);
  }

  /** The name may hold anything, also spaces and parentheses: fields count from its end. */
  private static long millis(String stat, int userField, int systemField) {
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
    return (Long.parseLong(fields[userField]) + Long.parseLong(fields[systemField]))
        * MILLIS_PER_TICK;
  }

  /** Of both processes together. */
  public ProcessSample plus(ProcessSample other) {
    Map<String, Long> byName = new TreeMap<>(threadCpuMillis);
    other.threadCpuMillis.forEach((name, millis) -> byName.merge(name, millis, Long::sum));
    Map<Long, Long> switches = new HashMap<>(contextSwitches);
    switches.putAll(other.contextSwitches);
    return new ProcessSample(
        threads + other.threads,
        residentBytes + other.residentBytes,
        cpuMillis + other.cpuMillis,
        byName,
        switches);
  }

  /** Of one or more processes together. */
  public static ProcessSample sum(List<ProcessSample> samples) {
    return samples.stream().reduce(ProcessSample::plus).orElseThrow();
  }

  /** Without threads that have ended meanwhile. */
  public long contextSwitchesSince(ProcessSample earlier) {
    return contextSwitches.entrySet().stream()
        .mapToLong(
            thread -> thread.getValue() - earlier.contextSwitches.getOrDefault(thread.getKey(), 0L))
        .sum();
  }

  /** CPU time by thread name since an earlier sample, most first. */
  public Map<String, Long> threadCpuMillisSince(ProcessSample earlier) {
    Map<String, Long> since = new HashMap<>();
    threadCpuMillis.forEach(
        (name, millis) -> {
          long used = millis - earlier.threadCpuMillis.getOrDefault(name, 0L);
          if (used > 0) {
            since.put(name, used);
          }
        });
    return since;
  }
}
