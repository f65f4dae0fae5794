package io.tideline.tools.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputFormat;
import io.tideline.tools.cli.TestSurroundings;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class EntryJsonTest {

  @Test
  void aTableShowsIdsAsCommandsTakeThemAndCountsWithSeparators() {
    TestSurroundings surroundings = new TestSurroundings();
    var head =
        Json.object()
            .put("timeline", "team")
            .put("last_sequence_id", 1_799_508_588_540_003L)
            .put("first_retained_sequence_id", 1_001)
            .put("appended_count", 2_500);

    new Output(surroundings.context(), OutputFormat.TABLE)
        .list(EntryJson.HEAD_COLUMNS, Stream.of(head), "");

    assertThat(surroundings.out().lines().toList().getLast().split(" +"))
        .containsExactly("team", "1799508588540003", "1001", "2,500");
  }
}
