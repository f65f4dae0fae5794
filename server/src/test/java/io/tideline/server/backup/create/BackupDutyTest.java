package io.tideline.server.backup.create;

import static io.tideline.server.backup.create.TestBackups.backups;
import static io.tideline.server.backup.create.TestBackups.metric;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.server.backup.archive.ArchiveStatus;
import io.tideline.server.backup.repository.TargetFailures;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BackupDutyTest {

  private static final Duration LONG = Duration.ofMinutes(2);

  @TempDir private Path directory;

  @Tag("slow")
  @Test
  void theFirstLiveNodeWithATargetRunsTheScheduleAndEveryNodeShowsItsTrouble() throws Exception {
    Path target = directory.resolve("disk/target");
    try (TestCluster cluster = TestCluster.start(directory, 3, null, "backup.target=" + target)) {
      awaitOnDuty(cluster, "n1");
      await()
          .atMost(LONG)
          .untilAsserted(
              () ->
                  assertThat(TestBackups.warnings(cluster.node(2)))
                      .anyMatch(warning -> warning.startsWith("scheduled backups fail")));

      cluster.stop(0);
      Files.createDirectory(target.getParent());
      awaitOnDuty(cluster, "n2");
      await()
          .atMost(LONG)
          .ignoreExceptionsMatching(TargetFailures::isNotWrittenYet)
          .until(() -> !backups(target).isEmpty());

      cluster.configure(0, "backup.target=");
      cluster.start(0);
      assertThatThrownBy(() -> TestBackups.create(cluster.node(0).channel(), ""))
          .hasMessageContaining("this node has no backup.target; name a target, or call n");
      awaitOnDuty(cluster, "n2");
    }
  }

  private static void awaitOnDuty(TestCluster cluster, String nodeId) {
    await()
        .atMost(LONG)
        .untilAsserted(
            () -> {
              List<String> onDuty = new ArrayList<>();
              for (TestNode node : cluster.nodes()) {
                if (metric(node, "tideline_backup_scheduled") == 1) {
                  onDuty.add(node.server().info().address().nodeId());
                }
              }
              assertThat(onDuty).containsExactly(nodeId);
            });
  }

  @Test
  void healthTellsOfTheArchivesLagGapsAndFailures() {
    assertThat(warnings(ArchiveStatus.OFF)).isEmpty();
    assertThat(warnings(new ArchiveStatus(true, 1, 300_000, 2, false, "")))
        .as("closed gaps, and the usual lag")
        .isEmpty();
    assertThat(warnings(new ArchiveStatus(true, 1, 420_000, 1, true, "the disk is full")))
        .satisfiesExactly(
            warning -> assertThat(warning).endsWith("not archived: the disk is full"),
            warning -> assertThat(warning).contains("7 minutes behind"),
            warning -> assertThat(warning).contains("has a gap"));
  }

  private static List<String> warnings(ArchiveStatus archive) {
    return BackupHealth.warnings(new BackupSchedule.Status(1, false, ""), archive);
  }
}
