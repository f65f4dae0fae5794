package io.tideline.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** One case of the table. */
record Behaviour(String name, List<JsonNode> steps) {

  private static final Path TABLE = Path.of("src", "test", "resources", "clients");
  private static final YAMLMapper YAML =
      YAMLMapper.builder().enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION).build();

  static List<Behaviour> readTable() throws IOException {
    List<Behaviour> table = new ArrayList<>();
    try (Stream<Path> files = Files.list(TABLE)) {
      for (Path file : files.filter(it -> it.toString().endsWith(".yaml")).sorted().toList()) {
        String topic = file.getFileName().toString().replace(".yaml", ": ");
        for (Map.Entry<String, JsonNode> row : YAML.readTree(file.toFile()).properties()) {
          List<JsonNode> steps = row.getValue().valueStream().toList();
          assertThat(steps).as("steps of %s", row.getKey()).isNotEmpty();
          table.add(new Behaviour(topic + row.getKey(), steps));
        }
      }
    }
    return table;
  }

  @Override
  public String toString() {
    return name;
  }
}
