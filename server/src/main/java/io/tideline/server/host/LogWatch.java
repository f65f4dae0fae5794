package io.tideline.server.host;

import io.tideline.server.clock.Periodic;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.replica.Admission;
import io.tideline.server.replica.Refusal;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that the disk of the log hangs or is too slow, and has the leaderships handed over. Raft
 * does not: heartbeats need no disk.
 *
 * <p>Threading: a thread of its own that touches no file, for the host's may hang with the disk.
 */
final class LogWatch implements AutoCloseable {

  /** {@link Admission} counts samples as seconds. */
  private static final long LOOK_MILLIS = 1_000;

  private static final Logger LOG = LoggerFactory.getLogger(LogWatch.class);

  private final Admission admission;
  private final LongSupplier hungMillis;
  private final Runnable handOver;

  /** Set once, by {@link #start}. */
  private volatile @Nullable Periodic timer;

  /** Whether there was trouble at the last look. */
  private boolean isTold;

  /**
   * @param hungMillis as in {@link Admission#sampledLog}
   * @param handOver begins to hand over what this node leads; must not block
   */
  LogWatch(Admission admission, LongSupplier hungMillis, Runnable handOver) {
    this.admission = admission;
    this.hungMillis = hungMillis;
    this.handOver = handOver;
  }

  void start(Scheduler scheduler) {
    timer =
        scheduler.repeat(
            Thread.ofVirtual().name("log-watch"), LOOK_MILLIS, LOOK_MILLIS, this::look);
  }

  private void look() {
    admission.sampledLog(hungMillis.getAsLong());
    Refusal trouble = admission.logTrouble();
    if (trouble != null) {
      // First: this node's own log file may be on that disk.
      handOver.run();
      if (!isTold) {
        LOG.warn("writes are refused: {}", trouble.detail());
      }
    } else if (isTold) {
      LOG.info("the disk of the log keeps up again");
    }
    isTold = trouble != null;
  }

  @Override
  public void close() {
    if (timer != null) {
      timer.cancel();
    }
  }
}
