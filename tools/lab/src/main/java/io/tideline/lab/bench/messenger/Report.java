package io.tideline.lab.bench.messenger;

import static io.tideline.lab.LabCommand.rounded;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.tools.cli.Json;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.function.BinaryOperator;

/**
 * The result as one JSON object. A ratio that was not measured is null, as is that of a fixed rate.
 */
final class Report {
  private final ObjectNode json = Json.object();
  private final ArrayNode loaded;
  private final ArrayNode results;
  private final Map<Workload, Map<String, Figures>> measured = new EnumMap<>(Workload.class);

  Report(ObjectNode settings) {
    for (Workload workload : Workload.values()) {
      json.putNull(ratio(workload.toString()));
    }
    json.setAll(settings);
    loaded = json.putArray("loaded");
    results = json.putArray("results");
  }

  private static String ratio(String workload) {
    return workload.replace('-', '_') + "_ratio_" + PostgresServer.NAME;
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
    measured.put(workload, bySystem);
    add(workload.toString(), !workload.hasFixedRate(), bySystem);
  }

  /** Adds each system's better figures of the workloads that have run with 256 callers too. */
  void addPeaks() {
    addPeak(Workload.SEARCH, Workload.SEARCH_256);
    addPeak(Workload.MIXED, Workload.MIXED_256);
  }

  private void addPeak(Workload few, Workload many) {
    if (measured.containsKey(few) && measured.containsKey(many)) {
      Map<String, Figures> best = new LinkedHashMap<>(measured.get(few));
      BinaryOperator<Figures> faster =
          BinaryOperator.maxBy(Comparator.comparingDouble(Figures::perSecond));
      measured.get(many).forEach((system, figures) -> best.merge(system, figures, faster));
      add(few + "-peak", /* hasRatio= */ true, best);
    }
  }

  private void add(String workload, boolean hasRatio, Map<String, Figures> bySystem) {
    double ourBusiest =
        Objects.requireNonNull(bySystem.get(TidelineServer.NAME)).busiestCpuMicros();
    bySystem.forEach(
        (system, figures) -> {
          ObjectNode row = results.addObject().put("workload", workload).put("system", system);
          row.setAll(figures.json());
          if (system.equals(PostgresServer.NAME) && hasRatio) {
            row.put("ratio", ratio(bySystem, figures));
            json.put(ratio(workload), ratio(bySystem, figures));
          }
          // CPU time comes in steps of 10 ms, so a short turn may have used none.
          if (system.equals(PostgresServer.NAME) && ourBusiest > 0) {
            row.put("busiest_cpu_ratio", rounded(figures.busiestCpuMicros() / ourBusiest));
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
