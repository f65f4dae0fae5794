package io.tideline.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.node.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The metrics keep to Prometheus' conventions. What was scraped is left in {@code
 * target/metrics.txt}, for {@code promtool check metrics}.
 */
final class MetricNamesTest {

  /** Units that are not base units, and abbreviations. */
  private static final String OTHER_UNIT =
      ".*_(ms|us|ns|s|sec|millis|nanos|(milli|micro|nano)seconds|minutes|hours|days"
          + "|b|kb|mb|gb|(kilo|mega|giga)bytes|bits|percent)(_.*)?";

  private static String page;

  private record Family(String name, String type) {}

  @BeforeAll
  static void scrape(@TempDir Path directory) throws Exception {
    try (TestNode node = TestNode.start(directory)) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      node.append("im", "c", "hello");
      page = node.metrics();
    }
    Files.writeString(Path.of("target", "metrics.txt"), page);
  }

  @Test
  void o1CountersAndNothingElseEndInTotal() {
    assertThat(families())
        .allSatisfy(
            family ->
                assertThat(family.name().endsWith("_total"))
                    .as("%s", family)
                    .isEqualTo(family.type().equals("counter")))
        .contains(
            new Family("tideline_log_syncs_total", "counter"),
            new Family("tideline_log_written_bytes_total", "counter"));
  }

  @Test
  void o1NamesHaveBaseUnitsAndHelp() {
    for (Family family : families()) {
      assertThat(family.name())
          .matches("[a-z]+(_[a-z0-9]+)+")
          .doesNotMatch(OTHER_UNIT)
          .doesNotMatch(".*_(count|sum|bucket|gauge|counter)");
      assertThat(page).containsPattern("# HELP " + family.name() + " \\S");
    }
  }

  @Test
  void o1DurationsOfCallsAreAHistogramThatAddsUpOverNodes() {
    assertThat(families()).contains(new Family("tideline_rpc_duration_seconds", "histogram"));
    assertThat(page).doesNotContain("quantile=");
    assertThat(page.lines())
        .filteredOn(line -> line.startsWith("tideline_rpc_duration_seconds_bucket"))
        .filteredOn(line -> line.contains("code=\"OK\",method=\"StoreService/CreateStore\""))
        .map(line -> line.replaceFirst(".*le=\"([^\"]*)\".*", "$1"))
        .hasSize(13)
        .startsWith("0.001")
        .endsWith("10.0", "+Inf");
  }

  private static List<Family> families() {
    List<Family> families =
        page.lines()
            .filter(line -> line.startsWith("# TYPE "))
            .map(line -> line.split(" ", -1))
            .map(words -> new Family(words[2], words[3]))
            .toList();
    assertThat(families).hasSizeGreaterThan(50);
    return families;
  }
}
