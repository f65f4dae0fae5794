package io.tideline.lab.bench.messenger;

import static io.tideline.lab.LabCommand.rounded;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.bench.ProcessSample;
import io.tideline.lab.bench.peers.Tally;
import io.tideline.lab.bench.peers.Turn;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.HdrHistogram.Histogram;

/** The turns of one system under one workload, added up. */
final class Figures {

  /**
   * One turn.
   *
   * @param calls with the time until all was delivered and indexed
   * @param messages that the system holds afterwards
   * @param pause since its previous turn
   */
  record Measured(
      Turn.Result calls,
      List<ProcessSample> before,
      List<ProcessSample> after,
      long clientNanos,
      long messages,
      Application.Lateness lateness,
      Map<RaftWork, Double> workBefore,
      Map<RaftWork, Double> workAfter,
      Pause pause) {}

  /** The time between two turns of a system, and the CPU that its servers have used in it. */
  record Pause(long nanos, long cpuMillis) {}

  private final Tally tally = new Tally();
  private final Histogram toDeviceMicros = new Histogram(3);
  private final Map<RaftWork, Double> work = new EnumMap<>(RaftWork.class);

  private final Share freshPulls = new Share();
  private final Share freshLists = new Share();

  private long pauseNanos;
  private long pauseCpuMillis;

  Figures(List<Measured> turns) {
    for (Measured turn : turns) {
      pauseNanos += turn.pause.nanos;
      pauseCpuMillis += turn.pause.cpuMillis;
      tally.add(turn.calls, turn.before, turn.after, turn.clientNanos, turn.messages);
      toDeviceMicros.add(turn.lateness.toDeviceMicros());
      freshPulls.addAll(turn.lateness.freshPulls());
      freshLists.addAll(turn.lateness.freshLists());
      turn.workAfter.forEach(
          (kind, total) ->
              work.merge(kind, total - turn.workBefore.getOrDefault(kind, 0.0), Double::sum));
    }
  }

  double perSecond() {
    return tally.perSecond();
  }

  double busiestCpuMicros() {
    return tally.busiestCpuMicros();
  }

  long compilingPercent() {
    return tally.compilingPercent();
  }

  ObjectNode json() {
    ObjectNode json = tally.json().put("compiling_percent", compilingPercent());
    if (toDeviceMicros.getTotalCount() > 0) {
      json.put("to_device_p50_ms", rounded(toDeviceMicros.getValueAtPercentile(50) / 1e3))
          .put("to_device_p99_ms", rounded(toDeviceMicros.getValueAtPercentile(99) / 1e3))
          .put("to_device_samples", toDeviceMicros.getTotalCount());
    }
    freshPulls.percent().ifPresent(percent -> json.put("fresh_pulls_percent", rounded(percent)));
    freshLists.percent().ifPresent(percent -> json.put("fresh_lists_percent", rounded(percent)));
    if (pauseNanos > 0) {
      json.put("cores_between_turns", rounded(pauseCpuMillis * 1e6 / pauseNanos));
    }
    long operations = json.path("operations").asLong();
    work.forEach((kind, total) -> json.put(kind.field(), rounded(total / operations)));
    return json.set("thread_cpu_us", tally.threadsJson());
  }

  String summary() {
    ObjectNode json = json();
    return "%d/s, CPU %d us (JIT %d%%) + client %d us, p99 %d ms"
        .formatted(
            json.path("per_second").asLong(),
            json.path("server_cpu_us").asLong(),
            json.path("compiling_percent").asLong(),
            json.path("client_cpu_us").asLong(),
            json.path("p99_ms").asLong());
  }
}
