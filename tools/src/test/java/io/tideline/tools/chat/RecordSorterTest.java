package io.tideline.tools.chat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecordSorterTest {
  @TempDir Path directory;

  private record Row(long key, String place, String text) {}

  @ParameterizedTest
  @ValueSource(longs = {1, 5_000, 100_000, RecordSorter.MEMORY_BYTES})
  void equalKeysKeepTheirOrderWithAnyMemory(long memoryBytes) throws IOException {
    long seed = Long.getLong("seed", 1);
    Random random = new Random(seed);
    List<Row> added = new ArrayList<>();
    List<String> taken = new ArrayList<>();
    try (RecordSorter sorter = new RecordSorter(directory, memoryBytes)) {
      for (int i = 0; i < 500; i++) {
        String text = "é".repeat(random.nextInt(i % 100 == 0 ? 40_000 : 50));
        Row row = new Row(random.nextInt(40), "茶.json, line " + i, text);
        added.add(row);
        sorter.add(row.key, row.place, text.getBytes(StandardCharsets.UTF_8));
      }
      for (var item = sorter.next(); item != null; item = sorter.next()) {
        taken.add(item.place() + new String(item.bytes(), StandardCharsets.UTF_8));
      }
    }
    added.sort(Comparator.comparingLong(Row::key));

    assertThat(taken)
        .as("-Dseed=" + seed)
        .isEqualTo(added.stream().map(row -> row.place + row.text).toList());
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aDirectoryThatTakesNoFileIsNamed() throws IOException {
    try (RecordSorter sorter = new RecordSorter(directory.resolve("absent"), 1)) {
      assertThatThrownBy(() -> sorter.add(1, "line 1", new byte[1]))
          .isInstanceOf(ToolException.class)
          .hasMessageContaining("cannot be sorted in " + directory.resolve("absent"));
    }
  }
}
