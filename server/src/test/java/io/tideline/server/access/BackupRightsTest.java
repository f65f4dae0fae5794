package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;
import static io.tideline.proto.v1.Right.RIGHT_OPERATE;
import static io.tideline.proto.v1.Right.RIGHT_SECURE;
import static io.tideline.server.access.Callers.assertRefused;
import static io.tideline.server.access.Callers.on;
import static io.tideline.server.access.Callers.service;
import static io.tideline.server.backup.create.TestBackups.create;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.InstantSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
final class BackupRightsTest {

  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"enforce", "observe"})
  void anotherTargetThanTheNodesNeedsSecure(String mode) throws Exception {
    Path own = directory.resolve("own");
    Path other = directory.resolve("other");
    try (Callers callers = new Callers(directory);
        TestNode node =
            callers.start(
                directory.resolve("data"),
                InstantSource.system(),
                "security.mode=" + mode,
                "backup.target=" + own,
                "backup.interval_ms=0")) {
      Channel operator = callers.bearer(node, service(node, "operator", on("", RIGHT_OPERATE)));
      Channel keeper =
          callers.bearer(node, service(node, "keeper", on("", RIGHT_OPERATE, RIGHT_SECURE)));

      assertThat(create(operator, "").getTarget()).isEqualTo(own.toString());
      assertThat(create(operator, own + "/").hasBackup()).isTrue();
      assertThat(
              assertRefused(ERROR_REASON_PERMISSION_DENIED, () -> create(operator, other))
                  .getLimit())
          .isEqualTo("secure");
      assertThat(other).doesNotExist();
      assertThat(create(keeper, other).hasBackup()).isTrue();
    }
  }
}
