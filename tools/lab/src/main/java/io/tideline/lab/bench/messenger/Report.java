package io.tideline.lab.bench.messenger;

import static io.tideline.lab.LabCommand.rounded;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.tools.cli.Json;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;

/**
 * The result as one JSON object. A ratio that was not measured is null, as is that of a fixed rate.
 */
final class Report {
  private final ObjectNode json = Json.object();
  private final ArrayNode loaded;
  private final ArrayNode results;

  Report(ObjectNode settings) {
    for (Workload workload : Workload.values()) {
      json.putNull(ratio(workload));
    }
    json.setAll(settings);
    loaded = json.putArray("loaded");
    results = json.putArray("results");
  }

  private static String ratio(Workload workload) {
    return workload.field() + "_ratio_" + PostgresServer.NAME;
  }

  void loaded(String system, long messages, long diskBytes) {
    loaded
        .addObject()
        .put("system", system)
        .put("messages", messages)
        .put("disk_bytes_per_message", diskBytes / messages);
  }

  /** What a workload has done to the disk, with its warm-up. */
  void disk(Workload workload, String system, Side.Disk before, Side.Disk after) {
    long written = after.writtenBytes() - before.writtenBytes();
    json.withArrayProperty("disk")
        .addObject()
        .put("workload", workload.toString())
        .put("system", system)
        .put(
            "written_bytes_per_message",
            written == 0 ? null : Long.valueOf(written / (after.messages() - before.messages())))
        .put("disk_mib_before", before.storedBytes() >> 20)
        .put("disk_mib_after", after.storedBytes() >> 20);
  }

  void add(Workload workload, Map<String, Figures> bySystem) {
    bySystem.forEach(
        (system, figures) -> {
          ObjectNode row =
              results.addObject().put("workload", workload.toString()).put("system", system);
          row.setAll(figures.json());
          if (system.equals(PostgresServer.NAME) && !workload.hasFixedRate()) {
            row.put("ratio", ratio(bySystem, figures));
            json.put(ratio(workload), ratio(bySystem, figures));
          }
        });
  }

  /** One line about a round. */
  static String summary(Map<String, Figures> bySystem) {
    StringJoiner line = new StringJoiner("; ");
    bySystem.forEach(
        (system, figures) -> {
          line.add(system + " " + figures.summary());
          if (system.equals(PostgresServer.NAME)) {
            line.add("ratio " + ratio(bySystem, figures));
          }
        });
    return line.toString();
  }

  private static double ratio(Map<String, Figures> bySystem, Figures peer) {
    return rounded(
        Objects.requireNonNull(bySystem.get(TidelineServer.NAME)).perSecond() / peer.perSecond());
  }

  ObjectNode json() {
    return json;
  }
}
