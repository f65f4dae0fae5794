package io.tideline.tools.dump;

import io.tideline.client.InPlaceRestore;
import io.tideline.client.TidelineException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the cluster that a restore in place still runs, by a step that changes nothing. Without
 * steps, health reports its conversation as left frozen.
 */
final class RestoreHeartbeat implements AutoCloseable {

  /** A sixth of the default of health.patience_ms. */
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(RestoreHeartbeat.class);

  private final Thread thread;
  private volatile boolean isClosed;

  RestoreHeartbeat(InPlaceRestore steps) {
    this.thread = Thread.ofVirtual().name("restore-heartbeat").start(() -> beat(steps));
  }

  private void beat(InPlaceRestore steps) {
    while (!isClosed) {
      try {
        Thread.sleep(INTERVAL);
        var _ = steps.isCleared();
      } catch (TidelineException e) {
        // The restore's own calls decide whether it can go on.
        LOG.debug("a heartbeat of the restore has failed", e);
      } catch (InterruptedException _) {
        return;
      }
    }
  }

  @Override
  public void close() {
    isClosed = true;
    thread.interrupt();
  }
}
