package io.tideline.server.metrics;

import java.util.List;

/**
 * Repeats metrics under the names that they had in 0.1. It works on the scraped text, so calls pay
 * nothing for it, and the registry would refuse a gauge with the name of a counter.
 */
final class DeprecatedNames {

  /**
   * One metric of 0.1.
   *
   * @param suffixes of the series that are repeated
   * @param factor from the current unit to the old one
   */
  private record Alias(
      String old, String type, String current, List<String> suffixes, long factor) {

    Alias(String old, String type, String current, long factor) {
      this(old, type, current, List.of(""), factor);
    }
  }

  private static final List<Alias> ALIASES =
      List.of(
          new Alias(
              "process_cpu_time_ns_total", "counter", "process_cpu_seconds_total", 1_000_000_000),
          new Alias("system_cpu_count", "gauge", "system_cpus", 1),
          new Alias(
              "tideline_compaction_rate_limit_bytes",
              "gauge",
              "tideline_compaction_rate_limit_bytes_per_second",
              1),
          new Alias(
              "tideline_compaction_waits_ms_total",
              "counter",
              "tideline_compaction_wait_seconds_total",
              1_000),
          new Alias("tideline_log_syncs", "gauge", "tideline_log_syncs_total", 1),
          new Alias("tideline_log_written_bytes", "gauge", "tideline_log_written_bytes_total", 1),
          new Alias(
              "tideline_rpc_seconds",
              "summary",
              "tideline_rpc_duration_seconds",
              List.of("_count", "_sum"),
              1),
          new Alias("tideline_rpc_seconds_max", "gauge", "tideline_rpc_duration_seconds_max", 1),
          new Alias("tideline_scrub_period_ms", "gauge", "tideline_scrub_period_seconds", 1_000),
          new Alias(
              "tideline_scrub_rate_limit_bytes",
              "gauge",
              "tideline_scrub_rate_limit_bytes_per_second",
              1));

  private DeprecatedNames() {}

  /** A page in Prometheus' text format, with the old names at its end. */
  static String addTo(String page) {
    List<String> lines = page.lines().toList();
    StringBuilder out = new StringBuilder(page);
    for (Alias alias : ALIASES) {
      List<String> samples = lines.stream().filter(line -> isSampleOf(alias, line)).toList();
      if (!samples.isEmpty()) {
        out.append("# HELP %s Deprecated: use %s\n".formatted(alias.old(), alias.current()));
        out.append("# TYPE %s %s\n".formatted(alias.old(), alias.type()));
        samples.forEach(sample -> out.append(renamed(alias, sample)).append('\n'));
      }
    }
    return out.toString();
  }

  private static boolean isSampleOf(Alias alias, String line) {
    int end = alias.current().length();
    return line.startsWith(alias.current())
        && alias.suffixes().stream()
            .anyMatch(
                suffix -> line.startsWith(suffix + " ", end) || line.startsWith(suffix + "{", end));
  }

  private static String renamed(Alias alias, String sample) {
    int valueStart = sample.lastIndexOf(' ') + 1;
    String value = sample.substring(valueStart);
    return alias.old()
        + sample.substring(alias.current().length(), valueStart)
        + (alias.factor() == 1
            ? value
            : Double.toString(Math.rint(Double.parseDouble(value) * alias.factor())));
  }
}
