package io.tideline.lab.bench.messenger;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CostTableTest {
  @Test
  void ratiosAreTakenWithinEachRound() {
    CostTable table = new CostTable(Cost.BADGE);
    Stream.of(1.0, 10.0, 4.0).forEach(value -> table.add("small", Map.of("ms", value)));
    Stream.of(3.0, 20.0, 4.0).forEach(value -> table.add("large", Map.of("ms", value)));

    ObjectNode large = table.rows().getLast();

    assertThat(Stream.of("median", "min", "max", "ratio_median", "ratio_min", "ratio_max"))
        .map(field -> large.path(field).asDouble())
        .containsExactly(4.0, 3.0, 20.0, 2.0, 1.0, 3.0);
  }
}
