package io.tideline.lab.bench.peers;

import static io.tideline.lab.LabCommand.rounded;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.bench.ProcessSample;
import io.tideline.tools.cli.Json;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/**
 * The result as one JSON object. It has the ratio of rates to every peer, null for what was not
 * measured and for a fixed rate.
 */
final class Report {

  private final ObjectNode json = Json.object();
  private final ObjectNode skipped;
  private final ObjectNode versions;
  private final ObjectNode filled;
  private final ArrayNode results;

  /**
   * @param peers all that could be measured
   * @param settings what the run was asked for
   */
  Report(List<String> peers, ObjectNode settings) {
    for (Workload workload : Workload.values()) {
      peers.forEach(peer -> json.putNull(ratio(workload.field(), peer)));
    }
    skipped = json.putObject("skipped");
    versions = json.putObject("versions");
    json.setAll(settings);
    filled = json.putObject("filled");
    results = json.putArray("results");
  }

  private static String ratio(String field, String peer) {
    return field + "_ratio_" + peer;
  }

  void skipped(String peer, String why) {
    skipped.put(peer, why);
  }

  void version(String peer, String version) {
    versions.put(peer, version);
  }

  /** What a system has used from its start until it was filled: the same work for all. */
  void filled(String system, ProcessSample servers) {
    filled
        .putObject(system)
        .put("cpu_seconds", rounded(servers.cpuMillis() / 1e3))
        .put("rss_mib", servers.residentBytes() >> 20);
  }

  /**
   * Adds the rows of the first number of calls in flight. If there are more, it adds each system's
   * fastest as the peak.
   *
   * @param tallies by calls in flight, then by system
   */
  void add(Workload workload, SequencedMap<Integer, Map<String, Tally>> tallies) {
    List<Run> runs = new ArrayList<>();
    tallies.forEach(
        (inFlight, all) ->
            all.forEach((system, tally) -> runs.add(new Run(system, inFlight, tally))));
    add(workload, "", runs.subList(0, tallies.firstEntry().getValue().size()));
    if (tallies.size() > 1) {
      Map<String, Run> best = new LinkedHashMap<>();
      BinaryOperator<Run> faster =
          BinaryOperator.maxBy(Comparator.comparingDouble(run -> run.tally.perSecond()));
      runs.forEach(run -> best.merge(run.system, run, faster));
      add(workload, "-peak", List.copyOf(best.values()));
    }
  }

  private record Run(String system, int inFlight, Tally tally) {}

  /**
   * @param runs Tideline's is the first
   */
  private void add(Workload workload, String suffix, List<Run> runs) {
    Tally ours = runs.getFirst().tally;
    String field = workload.field() + suffix.replace('-', '_');
    for (Run run : runs) {
      ObjectNode row =
          results.addObject().put("workload", workload + suffix).put("system", run.system);
      row.setAll(run.tally.json());
      if (workload.hasPeak()) {
        row.put("in_flight", run.inFlight);
      }
      if (run.system.equals(Servers.TIDELINE)) {
        row.set("thread_cpu_us", run.tally.threadsJson());
        continue;
      }
      if (workload != Workload.PACED_APPEND) {
        double ratio = rounded(ours.perSecond() / run.tally.perSecond());
        row.put("ratio", ratio);
        json.put(ratio(field, run.system), ratio);
      }
      // CPU time comes in steps of 10 ms, so a short turn may have used none.
      if (run.tally.lastingCpuMicros() > 0) {
        double cpuRatio = rounded(ours.lastingCpuMicros() / run.tally.lastingCpuMicros());
        row.put("cpu_ratio", cpuRatio);
        json.put(field + "_cpu_ratio_" + run.system, cpuRatio);
      }
    }
  }

  ObjectNode json() {
    return json;
  }

  /** One for each workload and system. */
  Stream<ObjectNode> rows() {
    return Json.objects(json, "results");
  }
}
