package io.tideline.lab.bench.messenger;

import static io.tideline.lab.LabCommand.rounded;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.tools.cli.Json;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** The values of one cost, by figure and case. A figure's first case is the base of its ratios. */
final class CostTable {
  private final Cost cost;
  private final Map<String, Map<String, List<Double>>> figures = new TreeMap<>();

  CostTable(Cost cost) {
    this.cost = cost;
  }

  /** Adds a round of a case. In the end, all cases of a figure must have equally many. */
  void add(String label, Map<String, Double> values) {
    values.forEach(
        (figure, value) ->
            figures
                .computeIfAbsent(figure, _ -> new LinkedHashMap<>())
                .computeIfAbsent(label, _ -> new ArrayList<>())
                .add(value));
  }

  List<ObjectNode> rows() {
    List<ObjectNode> rows = new ArrayList<>();
    figures.forEach(
        (figure, cases) -> {
          Map.Entry<String, List<Double>> base = cases.entrySet().iterator().next();
          cases.forEach(
              (label, values) -> {
                ObjectNode row =
                    Json.object()
                        .put("cost", cost.toString())
                        .put("figure", figure)
                        .put("case", label);
                putSpread(row, "", values);
                if (!label.equals(base.getKey()) && !base.getValue().contains(0.0)) {
                  putSpread(row, "ratio_", ratios(values, base.getValue()));
                }
                rows.add(row);
              });
        });
    return rows;
  }

  /** Within each round, because a slow minute slows both. */
  private static List<Double> ratios(List<Double> values, List<Double> bases) {
    return IntStream.range(0, values.size()).mapToObj(i -> values.get(i) / bases.get(i)).toList();
  }

  private static void putSpread(ObjectNode row, String prefix, List<Double> values) {
    List<Double> sorted = values.stream().sorted().toList();
    double median = (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
    row.put(prefix + "median", rounded(median))
        .put(prefix + "min", rounded(sorted.getFirst()))
        .put(prefix + "max", rounded(sorted.getLast()));
  }
}
