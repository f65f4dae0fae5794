package io.tideline.lab.bench.peers;

import static io.tideline.lab.LabCommand.rounded;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.bench.ProcessSample;
import io.tideline.tools.cli.Json;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * The measured turns of one system under one workload. Figures are of all turns together: a median
 * would leave out the turn in which a flush or a merge fell.
 */
public final class Tally {

  /** Servers are warm once their JIT compilers take less than this of a turn's CPU. */
  public static final int WARM_COMPILING_PERCENT = 5;

  /** What Linux leaves of "C1 CompilerThread0" and "C2 CompilerThread0" ends with this. */
  private static final String COMPILER = " CompilerThre";

  private final List<Long> ratesOfTurns = new ArrayList<>();
  private final Histogram latencyMicros = new Histogram(3);
  private final Map<String, Long> threadCpuMillis = new TreeMap<>();
  private long operations;
  private long nanos;
  private long serverCpuMillis;
  private long clientCpuNanos;
  private long residentBytesMax;
  private long entries;
  private long contextSwitches;
  private final Map<Integer, Long> cpuMillisByServer = new TreeMap<>();
  private @Nullable List<ProcessSample> lastSample;

  /**
   * @param eachBefore a sample of each server, in the order of {@code eachAfter}
   * @param entriesAfter that the system holds after the turn
   */
  public void add(
      Turn.Result turn,
      List<ProcessSample> eachBefore,
      List<ProcessSample> eachAfter,
      long clientNanos,
      long entriesAfter) {
    for (int i = 0; i < eachAfter.size(); i++) {
      cpuMillisByServer.merge(
          i, eachAfter.get(i).cpuMillis() - eachBefore.get(i).cpuMillis(), Long::sum);
    }
    ProcessSample before = ProcessSample.sum(eachBefore);
    ProcessSample after = ProcessSample.sum(eachAfter);
    contextSwitches += after.contextSwitchesSince(before);
    ratesOfTurns.add(Math.round(turn.operations() * 1e9 / turn.nanos()));
    latencyMicros.add(turn.latencyMicros());
    after
        .threadCpuMillisSince(before)
        .forEach((thread, millis) -> threadCpuMillis.merge(thread, millis, Long::sum));
    operations += turn.operations();
    nanos += turn.nanos();
    serverCpuMillis += after.cpuMillis() - before.cpuMillis();
    clientCpuNanos += clientNanos;
    residentBytesMax = Math.max(residentBytesMax, after.residentBytes());
    entries = entriesAfter;
    lastSample = eachAfter;
  }

  /** From the end of the last turn. */
  Optional<List<ProcessSample>> lastSample() {
    return Optional.ofNullable(lastSample);
  }

  /** Of the servers for an operation, without their JIT compilers, whose work comes to an end. */
  double lastingCpuMicros() {
    return (serverCpuMillis - compilingMillis()) * 1e3 / operations;
  }

  /** The JIT compilers' share of the servers' CPU. */
  public long compilingPercent() {
    return serverCpuMillis == 0 ? 0 : Math.round(100.0 * compilingMillis() / serverCpuMillis);
  }

  /** Of the server that has used most, for an operation. */
  public double busiestCpuMicros() {
    return microsEach(Collections.max(cpuMillisByServer.values()));
  }

  public double perSecond() {
    return operations * 1e9 / nanos;
  }

  long perSecondInLastTurn() {
    return ratesOfTurns.getLast();
  }

  public ObjectNode json() {
    ObjectNode json =
        Json.object()
            .put("per_second", Math.round(perSecond()))
            .put("p50_ms", rounded(latencyMicros.getValueAtPercentile(50) / 1e3))
            .put("p99_ms", rounded(latencyMicros.getValueAtPercentile(99) / 1e3))
            .put("p50_us", latencyMicros.getValueAtPercentile(50))
            .put("server_cpu_us", microsEach(serverCpuMillis))
            .put("busiest_cpu_us", busiestCpuMicros())
            .put("context_switches_per_operation", rounded((double) contextSwitches / operations))
            .put("compiling_cpu_us", microsEach(compilingMillis()))
            .put("client_cpu_us", microsEach(clientCpuNanos / 1e6))
            .put("rss_mib", residentBytesMax >> 20)
            .put("operations", operations)
            .put("entries_at_end", entries);
    ArrayNode turns = json.putArray("turns_per_second");
    ratesOfTurns.forEach(turns::add);
    return json;
  }

  /** Microseconds for an operation by name. Wrong if threads change names, as Cassandra's do. */
  public ObjectNode threadsJson() {
    ObjectNode threads = Json.object();
    threadCpuMillis.forEach((thread, millis) -> threads.put(thread, microsEach(millis)));
    return threads;
  }

  private long compilingMillis() {
    return threadCpuMillis.entrySet().stream()
        .filter(thread -> thread.getKey().endsWith(COMPILER))
        .mapToLong(Map.Entry::getValue)
        .sum();
  }

  private double microsEach(double millis) {
    return rounded(millis * 1e3 / operations);
  }
}
