package io.tideline.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.server.config.LiveConfig.Change;
import io.tideline.server.config.LiveConfig.Effect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LiveConfigTest {
  @TempDir private Path directory;

  private Path file;
  private LiveConfig live;

  @BeforeEach
  void start() throws Exception {
    file = Files.writeString(directory.resolve("node.yaml"), "partition.merge_after_ms: 1h");
    live =
        new LiveConfig(
            NodeConfig.load(file, Map.of("TIDELINE_PARTITION_SPLIT_LOAD", "5"), List.of())
                .with("store.drop_grace_ms=1d"));
  }

  @Test
  void liveKeysChangeAndOthersAreListedUntilTheRestart() throws Exception {
    Supplier<Long> split = live.derived(config -> config.number(ConfigKey.SPLIT_BYTES));
    Files.writeString(file, "partition.split_bytes: 1.5GiB\nengine.block_bytes: 32KiB");
    Change waiting =
        new Change(
            ConfigKey.ENGINE_BLOCK_BYTES, Effect.NEEDS_RESTART, "16KiB", "32KiB", file + " line 2");

    List<Change> told = live.reload(_ -> {}, true);
    assertThat(split.get()).isEqualTo(8L << 30);

    assertThat(reload())
        .isEqualTo(told)
        .containsExactly(
            waiting,
            new Change(ConfigKey.SPLIT_BYTES, Effect.APPLIED, "8GiB", "1536MiB", file + " line 1"),
            new Change(ConfigKey.MERGE_AFTER, Effect.APPLIED, "1h", "0", "default"));
    assertThat(split.get()).isEqualTo(3L << 29);
    assertThat(live.current().number(ConfigKey.ENGINE_BLOCK_BYTES)).isEqualTo(16 << 10);
    assertThat(reload()).containsExactly(waiting);
  }

  @Test
  void theEnvironmentAndTheCommandLineStillWin() throws Exception {
    Files.writeString(
        file, "partition: {merge_after_ms: 1h, split_load: 7}\nstore.drop_grace_ms: 90s");

    assertThat(reload())
        .containsExactly(
            new Change(
                ConfigKey.SPLIT_LOAD,
                Effect.OVERRIDDEN,
                "5",
                "7",
                "environment variable TIDELINE_PARTITION_SPLIT_LOAD"),
            new Change(ConfigKey.DROP_GRACE, Effect.OVERRIDDEN, "1d", "90s", "command line"));
    assertThat(live.number(ConfigKey.SPLIT_LOAD).getAsLong()).isEqualTo(5);
    assertThat(reload()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "backup.s3_endpoint: https://id:hidden@s3.example.org",
        "backup.s3_endpoint: https://s3.example.org/?signature=hidden",
        "backup.target: s3://id:hidden@bucket",
        "backup.s3_secret_key: hidden"
      })
  void aMistakeChangesNothingAndShowsNoSecret(String line) throws Exception {
    NodeConfig before = live.current();
    Files.writeString(file, "partition.split_bytes: 1GiB\n" + line);

    assertThatThrownBy(this::reload)
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("line 2")
        .hasMessageNotContaining("hidden");
    assertThat(live.current()).isSameAs(before);
  }

  @Test
  void theShippedFileMarksExactlyTheLiveKeys() throws Exception {
    List<String> marked = new ArrayList<>();
    String section = "";
    for (String line : Files.readAllLines(Path.of("..", "conf", "tideline.yaml"))) {
      if (line.matches("[a-z_]+:")) {
        section = line.replace(':', '.');
      } else if (line.endsWith(" # live")) {
        marked.add(section + line.substring(0, line.indexOf(':')).strip());
      }
    }

    assertThat(marked)
        .containsExactlyInAnyOrderElementsOf(
            List.of(ConfigKey.values()).stream()
                .filter(ConfigKey::isLive)
                .map(ConfigKey::key)
                .toList());
  }

  private List<Change> reload() throws ConfigException {
    return live.reload(_ -> {}, false);
  }
}
