package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Splitter;
import io.tideline.it.harness.ClosedNode;
import io.tideline.it.harness.Rename;
import io.tideline.tools.cli.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Scripts keep working: what a release printed with {@code --output json} keeps its keys, its types
 * and the spelling of its values. Keys may be added. Of numbers, only the type is compared.
 *
 * <p>A transcript has commands after "$ ", each followed by its output. {@code
 * -Dtideline.archive=VERSION} first fills in the outputs of that release's transcript.
 */
@Tag("slow")
final class ReleasedOutputTest {

  private static final Path RELEASED = Path.of("src/test/resources/released");
  private static final Path BREAKS = RELEASED.resolve("output.breaks.txt");
  private static final String TRANSCRIPT = "output.txt";

  /** Keys whose values differ between runs or releases. Only their type is compared. */
  private static final Set<String> VARYING =
      Set.of(
          "backup_id",
          "cluster_id",
          "cluster_version",
          "id",
          "java",
          "job_id",
          "master_key_fingerprint",
          "position",
          "progress",
          "public_key_pem",
          "supported_cluster_version",
          "timelines",
          "version",
          "warnings");

  @BeforeAll
  static void recordIfAsked(@TempDir Path directory) throws Exception {
    String version = System.getProperty("tideline.archive");
    if (version == null) {
      return;
    }
    Path transcript = RELEASED.resolve(version).resolve(TRANSCRIPT);
    List<String> lines = new ArrayList<>();
    try (ClosedNode node = start(directory)) {
      for (Step step : steps(transcript)) {
        lines.add("$ " + step.command());
        lines.addAll(run(node, directory, step.command()));
      }
    }
    Files.write(transcript, lines);
  }

  static List<Path> transcripts() throws IOException {
    try (Stream<Path> releases = Files.list(RELEASED)) {
      return releases.map(one -> one.resolve(TRANSCRIPT)).filter(Files::exists).sorted().toList();
    }
  }

  @ParameterizedTest
  @MethodSource("transcripts")
  void commandsPrintWhatAReleasePrinted(Path transcript, @TempDir Path directory) throws Exception {
    List<String> changes = new ArrayList<>();
    try (ClosedNode node = start(directory)) {
      for (Step step : steps(transcript)) {
        assertThat(step.output()).as("the recorded output of %s", step.command()).isNotEmpty();
        Map<String, String> present = values(run(node, directory, Rename.applyAll(step.command())));
        values(step.output())
            .forEach(
                (path, released) -> {
                  String now = present.getOrDefault(path, "missing");
                  if (!now.equals(released)) {
                    changes.add(
                        "%s: %s was %s, is %s".formatted(step.command(), path, released, now));
                  }
                });
      }
    }
    assertThat(changes)
        .as(
            "changes from %s; give new data a new key, or list the change in %s",
            transcript, BREAKS)
        .containsExactlyInAnyOrderElementsOf(Files.readAllLines(BREAKS));
  }

  private record Step(String command, List<String> output) {}

  private static List<Step> steps(Path transcript) throws IOException {
    return Splitter.onPattern("(?m)^\\$ ")
        .omitEmptyStrings()
        .splitToStream(Files.readString(transcript))
        .map(text -> text.lines().toList())
        .map(lines -> new Step(lines.getFirst(), lines.subList(1, lines.size())))
        .toList();
  }

  private static ClosedNode start(Path directory) throws Exception {
    Files.writeString(
        directory.resolve("chat.jsonl"),
        """
        {"conversation":"lunch","sender":"ana","ts_ms":1767603600000,"text":"hello"}
        {"conversation":"lunch","sender":"bob","ts_ms":1767603605000,"text":"hello"}
        """);
    return new ClosedNode(directory, InstantSource.system());
  }

  private static List<String> run(ClosedNode node, Path directory, String command) {
    boolean callsNoNode = command.matches("version|backup (list|verify) .*");
    String output = command.startsWith("changes ") ? "" : " --output json";
    return node.tideline(command + output + (callsNoNode ? "" : " --timeout 2m"))
        .replace(directory.toString(), "DIR")
        .replaceAll("127\\.0\\.0\\.1:\\d+", "HOST:PORT")
        .replaceAll("\"(tl|tlsk)_\\p{XDigit}+", "\"$1_SECRET")
        .replaceAll("(\"os\":\")[^\"]+", "$1OS")
        .lines()
        .toList();
  }

  /** What is compared, by its path. */
  private static Map<String, String> values(List<String> lines) {
    Map<String, String> values = new LinkedHashMap<>();
    values.put("the number of lines", String.valueOf(lines.size()));
    for (int i = 0; i < lines.size(); i++) {
      collect("line " + (i + 1), Json.parseObject(lines.get(i)), values);
    }
    return values;
  }

  private static void collect(String path, JsonNode value, Map<String, String> values) {
    boolean varies = VARYING.contains(path.substring(path.lastIndexOf('/') + 1));
    boolean isSpelled = !varies && (value.isTextual() || value.isBoolean());
    String type = value.isIntegralNumber() ? "INTEGER" : value.getNodeType().name();
    values.put(path, isSpelled ? value.toString() : type);
    value.properties().forEach(one -> collect(path + "/" + one.getKey(), one.getValue(), values));
    if (value.isArray() && !varies) {
      for (int i = 0; i < value.size(); i++) {
        collect(path + "/" + i, value.get(i), values);
      }
    }
  }
}
