package io.tideline.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class EnvironmentSettingsTest {

  private static final Set<String> SECTIONS_OF_0_2 =
      Set.of(
          ("cluster disk engine grpc http limits log memory network node partition raft reads"
                  + " security store tls")
              .split(" "));

  @Test
  void onlyTheSectionsOfTheFirstReleaseRefuseAVariable() throws Exception {
    for (ConfigKey key : ConfigKey.values()) {
      String own = key.environmentName() + "_OF_MINE";
      if (SECTIONS_OF_0_2.contains(key.section())) {
        assertThatThrownBy(() -> load(own, "1")).hasMessageContaining("unknown variable " + own);
        continue;
      }
      assertThat(load(own, "1").warnings()).singleElement().asString().contains(own, "ignored");
      if (key.key().matches("backup.(keep_.*|key_file)")) {
        continue;
      }
      for (String value :
          List.of("", "-1", "a b", "~x/y", "sftp://me:secret@host/x", "9".repeat(30))) {
        NodeConfig config = load(key.environmentName(), value);
        assertThat(config.warnings())
            .as("%s=%s is either used or reported", key.environmentName(), value)
            .hasSize(config.source(key).equals("default") ? 1 : 0)
            .noneMatch(warning -> warning.contains("secret"));
      }
    }
  }

  @Test
  void everySettingHasItsVariable() throws Exception {
    for (ConfigKey key : ConfigKey.values()) {
      NodeConfig config = load(key.environmentName(), key.defaultText());
      assertThat(config.source(key)).endsWith(key.environmentName());
      assertThat(config.warnings()).isEmpty();
    }
  }

  @Test
  void aMistypedRefusalToFinalizeStopsTheNode() {
    assertThatThrownBy(() -> load("TIDELINE_CLUSTER_AUTO_FINALIZE", "flase"))
        .hasMessageContainingAll("cluster.auto_finalize", "flase");
  }

  @Test
  void aMistypedValueNeitherPrunesBackupsNorLeavesThemUnencrypted() {
    assertThatThrownBy(() -> load("TIDELINE_BACKUP_KEEP_MS", "1y"))
        .hasMessageContainingAll("backup.keep_ms", "1y");
    assertThatThrownBy(() -> load("TIDELINE_BACKUP_KEEP_COUNT", "all"))
        .hasMessageContainingAll("backup.keep_count", "all");
    assertThatThrownBy(() -> load("TIDELINE_BACKUP_KEY_FILE", "${UNSET}/key"))
        .hasMessageContaining("UNSET");
  }

  private static NodeConfig load(String name, String value) throws ConfigException {
    return NodeConfig.load(null, Map.of(name, value), List.of());
  }
}
