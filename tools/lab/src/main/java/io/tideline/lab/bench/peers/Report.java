package io.tideline.lab.bench.peers;

import static io.tideline.lab.LabCommand.rounded;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.tools.cli.Json;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** The result as one JSON object. It has every ratio, null for what was not measured. */
final class Report {

  private final ObjectNode json = Json.object();
  private final ObjectNode skipped;
  private final ObjectNode versions;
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

  /**
   * @param tallies by system
   */
  void add(Workload workload, Map<String, Tally> tallies) {
    double ours = Objects.requireNonNull(tallies.get(Servers.TIDELINE)).perSecond();
    tallies.forEach(
        (system, tally) -> {
          ObjectNode row =
              results.addObject().put("workload", workload.toString()).put("system", system);
          row.setAll(tally.json());
          if (system.equals(Servers.TIDELINE)) {
            row.set("thread_cpu_us", tally.threadsJson());
          } else {
            double ratio = rounded(ours / tally.perSecond());
            row.put("ratio", ratio);
            json.put(ratio(workload, system), ratio);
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
