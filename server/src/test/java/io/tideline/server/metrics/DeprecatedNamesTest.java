package io.tideline.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class DeprecatedNamesTest {

  /** The page without the names of 0.1, some of which are against Prometheus' conventions. */
  static String currentPart(String page) {
    int start = page.indexOf("# HELP process_cpu_time_ns_total Deprecated");
    assertThat(page.substring(start).lines().filter(line -> line.startsWith("# HELP")))
        .hasSize(10)
        .allMatch(line -> line.contains(" Deprecated: use "));
    return page.substring(0, start);
  }

  @Test
  void oldNamesFollowThePageWithTheirOwnTypesAndUnits() {
    String page =
        """
        # TYPE tideline_log_syncs_total counter
        tideline_log_syncs_total 12.0
        tideline_scrub_period_seconds 1.001
        tideline_rpc_duration_seconds_bucket{code="OK",method="A/B",le="0.001"} 1
        tideline_rpc_duration_seconds_count{code="OK",method="A/B"} 2
        tideline_rpc_duration_seconds_sum{code="OK",method="A/B"} 0.25
        tideline_rpc_duration_seconds_max{code="OK",method="A/B"} 0.2
        """;

    assertThat(DeprecatedNames.addTo(page))
        .isEqualTo(
            page
                + """
                # HELP tideline_log_syncs Deprecated: use tideline_log_syncs_total
                # TYPE tideline_log_syncs gauge
                tideline_log_syncs 12.0
                # HELP tideline_rpc_seconds Deprecated: use tideline_rpc_duration_seconds
                # TYPE tideline_rpc_seconds summary
                tideline_rpc_seconds_count{code="OK",method="A/B"} 2
                tideline_rpc_seconds_sum{code="OK",method="A/B"} 0.25
                # HELP tideline_rpc_seconds_max Deprecated: use tideline_rpc_duration_seconds_max
                # TYPE tideline_rpc_seconds_max gauge
                tideline_rpc_seconds_max{code="OK",method="A/B"} 0.2
                # HELP tideline_scrub_period_ms Deprecated: use tideline_scrub_period_seconds
                # TYPE tideline_scrub_period_ms gauge
                tideline_scrub_period_ms 1001.0
                """);
  }
}
