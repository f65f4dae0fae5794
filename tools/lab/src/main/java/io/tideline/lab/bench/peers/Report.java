package io.tideline.lab.bench.peers;

import static io.tideline.lab.LabCommand.rounded;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.bench.ProcessSample;
import io.tideline.tools.cli.Json;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The result as one JSON object. It has the ratio of rates to every peer, null for what was not
 * measured.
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
      peers.forEach(peer -> json.putNull(ratio(workload, peer)));
    }
    skipped = json.putObject("skipped");
    versions = json.putObject("versions");
    json.setAll(settings);
    filled = json.putObject("filled");
    results = json.putArray("results");
  }

  private static String ratio(Workload workload, String peer) {
    return workload.field() + "_ratio_" + peer;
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
   * @param tallies by system
   */
  void add(Workload workload, Map<String, Tally> tallies) {
    Tally ours = Objects.requireNonNull(tallies.get(Servers.TIDELINE));
    tallies.forEach(
        (system, tally) -> {
          ObjectNode row =
              results.addObject().put("workload", workload.toString()).put("system", system);
          row.setAll(tally.json());
          if (system.equals(Servers.TIDELINE)) {
            row.set("thread_cpu_us", tally.threadsJson());
          } else {
            double ratio = rounded(ours.perSecond() / tally.perSecond());
            row.put("ratio", ratio);
            json.put(ratio(workload, system), ratio);
            // CPU time comes in steps of 10 ms, so a short turn may have used none.
            if (tally.lastingCpuMicros() > 0) {
              double cpuRatio = rounded(ours.lastingCpuMicros() / tally.lastingCpuMicros());
              row.put("cpu_ratio", cpuRatio);
              json.put(workload.field() + "_cpu_ratio_" + system, cpuRatio);
            }
          }
        });
  }

  ObjectNode json() {
    return json;
  }

  /** One for each workload and system. */
  Stream<ObjectNode> rows() {
    return Json.objects(json, "results");
  }
}
