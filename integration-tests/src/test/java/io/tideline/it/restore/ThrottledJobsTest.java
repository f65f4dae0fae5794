package io.tideline.it.restore;

import static io.tideline.server.backup.storage.MockServer.SLOW_DOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.RestoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.it.harness.InProcessCli;
import io.tideline.server.backup.storage.MockServer;
import io.tideline.server.backup.storage.MockServer.Answer;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TestNode;
import io.tideline.tools.cli.ExitCode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class ThrottledJobsTest {
  private static final String TARGET = "s3://bucket";
  private static final String REASON = "the answer after the throttling";

  /** Work that is no job gives up after the third. */
  private static final Answer[] ANSWERS = {
    SLOW_DOWN, SLOW_DOWN, SLOW_DOWN, Answer.error(403, "AccessDenied", REASON)
  };

  @Test
  void everyJobOutlastsThrottlingAndShowsTheServersReason(@TempDir Path directory)
      throws Exception {
    String keys = "[default]\naws_access_key_id = name\naws_secret_access_key = hidden\n";
    String file =
        "backup.s3_credentials_file=" + Files.writeString(directory.resolve("keys"), keys);
    try (MockServer s3 = new MockServer()) {
      String endpoint = "backup.s3_endpoint=" + s3.endpoint();
      NodeConfig config = TestNode.config(directory.resolve("data")).with(endpoint, file);
      try (TestNode node = TestNode.start(config, InstantSource.system());
          TidelineClient client = Places.connect(node)) {
        s3.answer(ANSWERS);
        assertThatThrownBy(() -> client.backups().create(TARGET)).hasMessageContaining(REASON);
        s3.answer(ANSWERS);
        assertThatThrownBy(() -> client.restores().restore(RestoreSpec.from(TARGET)))
            .hasMessageContaining(REASON);
      }
      s3.answer(ANSWERS);
      String verify = "backup verify --from %s --set %s --set %s".formatted(TARGET, endpoint, file);
      assertThat(InProcessCli.run(ExitCode.NO_INPUT, verify)).contains(REASON);
    }
  }
}
