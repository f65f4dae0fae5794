package io.tideline.server.backup.create;

import static io.tideline.proto.v1.SequenceMode.SEQUENCE_MODE_DENSE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.server.backup.replay.Drill;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.repository.TargetFailures;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node with {@code backup.archive}. */
@Tag("slow")
final class NodeArchiveTest {

  @TempDir private Path directory;

  @Test
  void theArchiveMakesItsFirstBackupAndHasEveryLaterWrite() throws Exception {
    Path target = directory.resolve("target");
    NodeConfig config =
        TestNode.config(directory.resolve("data"))
            .with(
                "backup.target=" + target,
                "backup.interval_ms=0",
                "backup.archive=true",
                "backup.archive_interval_ms=200");
    try (TestNode node = TestNode.start(config, InstantSource.system())) {
      awaitArchived(target);
      node.createStore("im", SEQUENCE_MODE_DENSE);
      TestBackups.append(node, "im", "ana", 100, new Random(1));
      awaitArchived(target);
    }

    try (Repository repository = TestBackups.open(target)) {
      Drill.Result newest = Drill.run(repository, new RealFileSystem(), directory.resolve("work"));
      assertThat(newest.stores()).containsExactly(new Drill.Store("im", 1, 1));
      assertThat(newest.timeMillis()).isGreaterThan(repository.backups().getLast().getTimeMs());
    }
  }

  private static void awaitArchived(Path target) {
    long now = InstantSource.system().millis();
    await()
        .atMost(Duration.ofMinutes(2))
        .ignoreExceptionsMatching(TargetFailures::isNotWrittenYet)
        .until(
            () -> {
              try (Repository repository = TestBackups.open(target)) {
                return repository.log().progress().orElseThrow().getCompleteThroughMs() > now
                    && repository.log().progress().orElseThrow().getCompleteThroughMs()
                        > repository.backups().getLast().getTimeMs();
              }
            });
  }
}
