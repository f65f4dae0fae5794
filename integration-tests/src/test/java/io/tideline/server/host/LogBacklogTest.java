package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.FaultFileSystem;
import io.tideline.lsm.testing.FaultRule;
import io.tideline.lsm.testing.FaultRule.Fault;
import io.tideline.lsm.testing.FaultRule.Operation;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.PartitionStatus;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Partitions that are quiet give up the log that others fill, before it is at its soft limit. */
@Tag("slow")
final class LogBacklogTest {

  /** Above it writes are refused; at half of it the log itself sees to its oldest segment. */
  private static final long BACKLOG_BYTES_MAX = 48 << 20;

  private static final int VALUE_BYTES = 64 << 10;

  /** Less than half of the limit, and more than any partition may hold back. */
  private static final int BUSY_APPENDS = (20 << 20) / VALUE_BYTES;

  /** Three quarters of the half, and whole segments of 1 MiB. */
  private static final long LOG_BYTES_MAX = 20 << 20;

  @TempDir private Path directory;

  @Test
  void aQuietPartitionIsFlushedAndItsLogSegmentsGo() throws Exception {
    HostSettings settings = settings();
    try (HostFixture node = open(settings)) {
      node.create("chat", HostFixture.DENSE, "m");
      assertThat(node.append("chat", "a", "", "once").sequenceId()).isEqualTo(1);
      letRest(node);
      writeMuch(node);
      awaitShortLog(node);
      assertThat(node.host.logStats().rewrittenEntries()).isZero();
      assertThat(segments()).doesNotContain("0000000000000001.log");
      PartitionStatus quiet = node.replica("chat", "a").status();
      assertThat(quiet.durable().position()).isEqualTo(quiet.applied().position());
      assertThat(quiet.stats().flushes()).isPositive();
    }

    // Now the quiet partition's log has an entry without rows, that of its new term.
    try (HostFixture node = open(settings)) {
      assertThat(node.replica("chat", "a").status().replayedEntries()).isZero();
      assertThat(node.host.replayedEntries() * VALUE_BYTES).isLessThan(LOG_BYTES_MAX);
      List<String> atStart = segments();
      letRest(node);
      writeMuch(node);
      awaitShortLog(node);
      assertThat(node.host.logStats().rewrittenEntries()).isZero();
      assertThat(segments()).doesNotContainAnyElementsOf(atStart);
      assertThat(node.read("chat", "a")).containsExactly("1=once");
      assertThat(node.append("chat", "a", "", "again").sequenceId()).isEqualTo(2);
      assertThat(node.fatal).isEmpty();
    }
  }

  /** Neither at once nor after a restart, though its data is kept for days. */
  @Test
  void aDroppedStoreHoldsNoLogBack() throws Exception {
    HostSettings settings = settings();
    try (HostFixture node = open(settings)) {
      node.create("chat", HostFixture.DENSE);
      node.create("old", HostFixture.DENSE);
      node.append("old", "a", "", "v".repeat(2 * VALUE_BYTES));
      HostFixture.done(node.host.controller().dropStore(HostFixture.dropping("old")));
      writeMuch(node);
      awaitShortLog(node);
      assertThat(segments()).doesNotContain("0000000000000001.log");
    }
    try (HostFixture node = open(settings)) {
      writeMuch(node);
      awaitShortLog(node);
      assertThat(node.host.warnings()).isEmpty();
      assertThat(node.fatal).isEmpty();
    }
  }

  /** Its tables cannot be written, so nothing of the log can go. */
  @Test
  void aLogThatIsHeldBackIsNamedBeforeItIsFull() throws Exception {
    FaultFileSystem disk = new FaultFileSystem(new RealFileSystem(), 1);
    try (HostFixture node = new HostFixture(disk, settings(BACKLOG_BYTES_MAX), 1_000_000)) {
      node.create("chat", HostFixture.DENSE);
      disk.arm(
          FaultRule.always(
              Fault.NO_HANDLES,
              Set.of(Operation.OPEN),
              file -> file.startsWith(directory.resolve("partitions/1"))));
      String value = "v".repeat(VALUE_BYTES);
      while (node.host.logStats().logBytes() < BACKLOG_BYTES_MAX / 5 * 4) {
        appendOnceThereIsRoom(node, value);
      }
      assertThat(String.join("\n", node.host.warnings()))
          .contains("partition 1 of store chat holds back", "at " + BACKLOG_BYTES_MAX + " bytes");
      disk.disarm();
      await().atMost(Duration.ofSeconds(30)).until(() -> node.host.warnings().isEmpty());
    }
  }

  private HostSettings settings() throws IOException {
    return settings(BACKLOG_BYTES_MAX / 8);
  }

  /**
   * @param flushLogBytes what a partition may hold back before it is flushed
   */
  private HostSettings settings(long flushLogBytes) throws IOException {
    HostSettings defaults = HostFixture.settings(directory);
    return new HostSettings(
        defaults.dataDirectory(),
        defaults.raftAddress(),
        defaults.members(),
        defaults.electionTimeout(),
        defaults.engineOptions().withFlushLogBytes(flushLogBytes),
        defaults.logSegmentBytes(),
        defaults.inFlightBytesMax(),
        defaults.diskReserveBytes(),
        BACKLOG_BYTES_MAX,
        defaults.reads(),
        defaults.thresholds(),
        defaults.dataId(),
        defaults.disks());
  }

  private static HostFixture open(HostSettings settings) throws Exception {
    return new HostFixture(new RealFileSystem(), settings, 1_000_000);
  }

  /** Each question counts as a look of the node's. */
  private static void letRest(HostFixture node) {
    PartitionReplica quiet = (PartitionReplica) node.replica("chat", "a");
    await().until(() -> !quiet.staysAwake());
  }

  private static void writeMuch(HostFixture node) throws Exception {
    String value = "v".repeat(VALUE_BYTES);
    for (int i = 0; i < BUSY_APPENDS; i++) {
      appendOnceThereIsRoom(node, value);
    }
  }

  /** A writer that is faster than the disk is refused now and then; it is to try again. */
  private static void appendOnceThereIsRoom(HostFixture node, String value) {
    await()
        .atMost(Duration.ofSeconds(30))
        .pollDelay(Duration.ZERO)
        .until(
            () -> {
              WriteOutcome<AppendResult> outcome =
                  node.submit("chat", "z", "", value).get(30, TimeUnit.SECONDS);
              if (outcome instanceof WriteOutcome.Refused<AppendResult> refused) {
                assertThat(refused.refusal().reason()).isEqualTo(Refusal.Reason.LOG_BACKLOG);
                return false;
              }
              assertThat(outcome).isInstanceOf(WriteOutcome.Applied.class);
              return true;
            });
  }

  private static void awaitShortLog(HostFixture node) {
    await()
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(
            () -> assertThat(node.host.logStats().logBytes()).isLessThanOrEqualTo(LOG_BYTES_MAX));
  }

  private List<String> segments() throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve("log"))) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(".log"))
          .sorted(Comparator.naturalOrder())
          .toList();
    }
  }
}
