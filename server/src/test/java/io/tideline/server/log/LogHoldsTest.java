package io.tideline.server.log;

import static io.tideline.server.log.GroupLog.await;
import static io.tideline.server.log.LogFixture.DETERMINISTIC;
import static io.tideline.server.log.LogFixture.entries;
import static io.tideline.server.log.LogFixture.show;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.testing.CrashFileSystem.Order;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a hold keeps of the log, and the ways in which it ends. */
class LogHoldsTest {

  private static final int SEGMENT = DETERMINISTIC.segmentBytes();
  private static final long LEASE_MILLIS = 60_000;
  private static final long EARLY = 1;
  private static final long BUSY = 2;

  private final AtomicLong millis = new AtomicLong();
  private GroupLog log;

  /** The first segment has entries of a destroyed group, and only a hold keeps it. */
  @BeforeEach
  void holdADeadSegment() throws IOException {
    log =
        GroupLog.open(
            LogFixture.newDisk(Order.ARBITRARY),
            LogFixture.DIRECTORY,
            DETERMINISTIC,
            new RecordingListener(),
            millis::get);
    var _ = log.holds().renew("reader", 0, LEASE_MILLIS);
    await(log.group(EARLY).append(1, entries(3, 1, 2)));
    log.group(EARLY).noteCommitted(2, 3);
    await(log.group(EARLY).destroy());
    writeAndFlush(2 * SEGMENT);
  }

  @AfterEach
  void close() throws IOException {
    log.close();
  }

  @Test
  void entriesOutliveTheirFlushAndTheirGroup() throws IOException {
    LogGroup destroyed = log.readable(EARLY).orElseThrow();

    assertThat(show(destroyed, 2)).isEqualTo("3:2");
    assertThat(destroyed.committed()).isEqualTo(new LogGroup.Committed(2, 3));
    assertThat(log.groups()).containsExactly(BUSY);
    assertThat(log.group(BUSY).firstIndex()).isGreaterThan(1);
    assertThat(log.group(BUSY).read(1)).isNotNull();
  }

  @Test
  void aHolderMovesOn() throws IOException {
    long newest = log.holds().renew("reader", 0, LEASE_MILLIS).newestSegment();
    assertThat(isKept()).isTrue();

    var _ = log.holds().renew("reader", newest, LEASE_MILLIS);

    assertThat(isKept()).isFalse();
  }

  @Test
  void aHoldEndsUnlessItIsRenewed() throws IOException {
    millis.addAndGet(LEASE_MILLIS - 1);
    assertThat(isKept()).isTrue();

    millis.addAndGet(1);

    assertThat(isKept()).isFalse();
  }

  @Test
  void aHoldKeepsOnlyHalfOfTheSoftLimit() throws IOException {
    writeAndFlush(20 * SEGMENT);

    assertThat(isKept()).isFalse();
    assertThat(log.stats().logBytes()).isBetween(4L * SEGMENT, 6L * SEGMENT);
  }

  @Test
  void aHolderIsToldOfAnErasureAndThenOverridden() throws IOException {
    assertThat(log.holds().renew("reader", 0, LEASE_MILLIS).isUrgent()).isFalse();

    log.holds().wantGone(1);
    assertThat(log.holds().renew("reader", 0, LEASE_MILLIS).isUrgent()).isTrue();
    assertThat(isKept()).isTrue();

    millis.addAndGet(LogHolds.PATIENCE_MILLIS);
    assertThat(isKept()).isFalse();
    assertThat(log.holds().renew("reader", 0, LEASE_MILLIS).isUrgent()).isFalse();
  }

  /** The collector runs after each batch, so the second one waits for it. */
  private boolean isKept() throws IOException {
    writeAndFlush(1);
    writeAndFlush(1);
    return log.readable(EARLY).isPresent();
  }

  private void writeAndFlush(int bytes) throws IOException {
    LogGroup group = log.group(BUSY);
    for (int left = bytes; left > 0; left -= 1_000) {
      LogEntry entry = new LogEntry(1, 0, new byte[Math.min(left, 1_000)]);
      await(group.append(group.lastIndex() + 1, List.of(entry)));
      await(group.truncatePrefix(group.lastIndex()));
    }
  }
}
