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
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node with {@code backup.target} archives its log by default. */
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

  @Test
  void filesThatArePutBackBeginANewSpanWithANewBackup() throws Exception {
    Path target = directory.resolve("target");
    Path identity = directory.resolve("data/IDENTITY");
    NodeConfig config =
        TestNode.config(directory.resolve("data"))
            .with(
                "backup.target=" + target,
                "backup.interval_ms=0",
                "backup.archive_interval_ms=200");
    try (TestNode _ = TestNode.start(config, InstantSource.system())) {
      awaitArchived(target);
    }
    // The logs agree with the archive, so only the file's birth can tell. Its clock is coarse.
    long stopped = InstantSource.system().millis();
    await().until(() -> InstantSource.system().millis() > stopped + 20);
    Path original = Files.move(identity, directory.resolve("original"));
    Files.copy(original, identity, StandardCopyOption.COPY_ATTRIBUTES);

    try (TestNode _ = TestNode.start(config, InstantSource.system())) {
      awaitArchived(target);
    }

    try (Repository repository = TestBackups.open(target)) {
      assertThat(repository.log().progress().orElseThrow().getGapsList())
          .singleElement()
          .satisfies(
              gap -> {
                assertThat(gap.getReason()).contains("files are a copy");
                assertThat(gap.getStoreIdsList()).isEmpty();
                assertThat(gap.getToMs()).isGreaterThan(stopped);
              });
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
