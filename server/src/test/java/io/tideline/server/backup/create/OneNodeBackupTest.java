package io.tideline.server.backup.create;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_BACKUP_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REQUIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;
import static io.tideline.proto.v1.SequenceMode.SEQUENCE_MODE_DENSE;
import static io.tideline.server.backup.create.TestBackups.backups;
import static io.tideline.server.backup.create.TestBackups.create;
import static io.tideline.server.backup.create.TestBackups.metric;
import static io.tideline.server.backup.create.TestBackups.warnings;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.grpc.StatusRuntimeException;
import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.v1.CreateBackupResponse;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class OneNodeBackupTest {

  private static final Duration LONG = Duration.ofMinutes(2);
  private static final String LAST_SUCCESS = "tideline_backup_last_success_timestamp_seconds";

  @TempDir private Path directory;

  private final Random random = new Random(1);
  private final AtomicLong hoursAhead = new AtomicLong();
  private final InstantSource clock =
      () -> InstantSource.system().instant().plus(hoursAhead.get(), ChronoUnit.HOURS);

  /** The first backup's flush is the eighth, which starts a compaction of everything. */
  @Test
  void b3ASecondBackupAfterOnePercentOfNewDataSendsAtMostATenth() throws Exception {
    Path target = directory.resolve("target");
    try (TestNode node = TestNode.start(directory.resolve("data"))) {
      node.createStore("im", SEQUENCE_MODE_DENSE);
      for (int flush = 0; flush < 8; flush++) {
        var _ = node.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
        append(node, 25);
      }
      CreateBackupResponse first = create(node.channel(), target);
      long firstBytes = bytesIn(target);
      await().atMost(LONG).until(() -> metric(node, "tideline_engine_compactions_total") > 0);
      append(node, 2);

      CreateBackupResponse second = create(node.channel(), target);

      assertThat(first.getBytesSent()).isGreaterThan(200 * 40_000);
      assertThat(second.getBytesSent()).isBetween(2 * 40_000L, first.getBytesSent() / 10);
      assertThat(bytesIn(target) - firstBytes).isLessThan(firstBytes / 10);
      assertThat(second.getBytesDone()).isEqualTo(second.getBytes()).isGreaterThan(202 * 40_000);
      assertThat(second.getPartitionsDone()).isEqualTo(second.getPartitions()).isEqualTo(2);
      assertThat(second.getBackup().getStores()).isOne();
      assertThat(TestBackups.entries(target)).isEqualTo(Map.of("im", 202L));
    }
  }

  /** Both lives write tables of the same engine, number and size. */
  @Test
  void aBackupAfterADiskWasPutBackHasNoTableOfTheLostLife() throws Exception {
    Path target = directory.resolve("target");
    Path data = directory.resolve("data");
    Path copy = directory.resolve("copy");
    try (TestNode node = TestNode.start(data)) {
      node.createStore("im", SEQUENCE_MODE_DENSE);
      append(node, 1);
      var _ = node.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
    }
    try (Stream<Path> files = Files.walk(data)) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(data.relativize(file)));
      }
    }

    for (Path life : List.of(data, copy)) {
      try (TestNode node = TestNode.start(life)) {
        TestBackups.append(node, "im", "a", 40_000, random);
        var _ = create(node.channel(), target);
      }
    }

    assertThat(tablesIn(target.resolve("tables"), 40_000))
        .as("one shared, one of each")
        .isEqualTo(3);
    assertThat(TestBackups.entries(target)).isEqualTo(Map.of("im", 2L));
  }

  private static long tablesIn(Path folder, long bytesMin) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.filter(file -> file.toFile().length() >= bytesMin).count();
    }
  }

  private void append(TestNode node, int count) {
    for (int i = 0; i < count; i++) {
      TestBackups.append(node, "im", "c" + random.nextInt(50), 40_000, random);
    }
  }

  private static long bytesIn(Path folder) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
    }
  }

  @Test
  void aTargetThatCannotBeUsedIsRefusedWithTheReason() throws Exception {
    Path data = directory.resolve("data");
    Path foreign = directory.resolve("foreign");
    try (TestNode other = TestNode.start(directory.resolve("other"))) {
      var _ = create(other.channel(), foreign);
    }
    try (TestNode node = TestNode.start(data)) {
      assertThat(refusal(node, "", ERROR_REASON_REQUIRED)).contains("no backup.target");
      assertThat(refusal(node, "backups", ERROR_REASON_INVALID_NAME)).contains("absolute path");
      assertThat(refusal(node, "/a\nb", ERROR_REASON_INVALID_NAME)).contains("control character");
      assertThat(refusal(node, "s3:/bucket", ERROR_REASON_INVALID_NAME)).contains("s3://BUCKET");
      assertThat(refusal(node, "s3://ana:pw@bucket", ERROR_REASON_INVALID_NAME))
          .doesNotContain("pw");
      assertThat(refusal(node, "/a".repeat(600), ERROR_REASON_TOO_LARGE)).contains("1200", "1024");
      assertThat(refusal(node, data.resolve("x/../b"), ERROR_REASON_BACKUP_FAILED))
          .contains("inside the node's data");
      assertThat(refusal(node, directory.resolve("unmounted/b"), ERROR_REASON_BACKUP_FAILED))
          .contains("does not exist");
      assertThat(refusal(node, foreign, ERROR_REASON_BACKUP_FAILED))
          .contains("holds the backups of cluster");

      assertThat(backups(foreign)).hasSize(1);
      assertThat(directory.resolve("unmounted")).doesNotExist();
      assertThat(metric(node, "tideline_backup_failures_total")).isEqualTo(2);
      assertThat(metric(node, LAST_SUCCESS)).isZero();
      assertThat(warnings(node)).as("a caller's mistake is not the cluster's").isEmpty();
    }
  }

  private static String refusal(TestNode node, Object target, ErrorReason reason) {
    StatusRuntimeException thrown =
        catchThrowableOfType(StatusRuntimeException.class, () -> create(node.channel(), target));
    assertThat(thrown).as("a backup to %s", target).isNotNull();
    assertThat(Refusals.detail(thrown).getReason()).as(thrown.getMessage()).isEqualTo(reason);
    return thrown.getMessage();
  }

  @Test
  void theScheduleBacksUpPrunesAndWarnsAlsoAfterARestart() throws Exception {
    Path disk = Files.createDirectory(directory.resolve("disk"));
    Path target = disk.resolve("target");
    // Far from a due time, so that only the test's clock reaches one.
    LocalTime start = LocalTime.now(ZoneOffset.UTC).plusHours(3).truncatedTo(ChronoUnit.MINUTES);
    NodeConfig config =
        config(
            target,
            "backup.interval_ms=6h",
            "backup.start_time=" + start,
            "backup.keep_ms=1h",
            "backup.keep_count=2");
    List<BackupManifest> kept;
    try (TestNode node = TestNode.start(config, clock)) {
      awaitBackupOfThisHour(node);
      BackupManifest first = backups(target).getFirst();
      for (int i = 0; i < 2; i++) {
        hoursAhead.addAndGet(6);
        awaitBackupOfThisHour(node);
      }
      await().atMost(LONG).until(() -> !backups(target).contains(first));
      kept = backups(target);
      assertThat(kept).hasSize(2);
      assertThat(metric(node, "tideline_backup_scheduled")).isOne();
      assertThat(warnings(node)).isEmpty();
    }

    Files.move(disk, directory.resolve("unmounted"));
    hoursAhead.addAndGet(6);
    try (TestNode node = TestNode.start(config, clock)) {
      assertThat(metric(node, LAST_SUCCESS)).isEqualTo(kept.getLast().getTimeMs() / 1e3);
      await().atMost(LONG).until(() -> metric(node, "tideline_backup_failing") == 1);
      assertThat(metric(node, "tideline_backup_overdue")).isOne();
      assertThat(warnings(node))
          .anyMatch(warning -> warning.contains("overdue"))
          .anyMatch(warning -> warning.contains("backups fail") && warning.contains("mount"));

      Files.move(directory.resolve("unmounted"), disk);
      awaitBackupOfThisHour(node);
      await().atMost(LONG).until(() -> warnings(node).isEmpty());
    }
  }

  private void awaitBackupOfThisHour(TestNode node) {
    long hourAgo = clock.instant().minus(1, ChronoUnit.HOURS).getEpochSecond();
    await().atMost(LONG).until(() -> metric(node, LAST_SUCCESS) > hourAgo);
  }

  private NodeConfig config(Path target, String... settings) throws Exception {
    return TestNode.config(directory.resolve("data"))
        .with("backup.target=" + target)
        .with(settings);
  }
}
