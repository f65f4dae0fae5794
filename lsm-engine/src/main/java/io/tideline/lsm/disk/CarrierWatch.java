package io.tideline.lsm.disk;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds carriers while virtual threads are queued and none of them is taken.
 *
 * <p>A virtual thread keeps its carrier while it loads or initialises a class, or waits for another
 * thread to do so. That thread may wait for a lock that has been handed to a queued virtual thread.
 * The JDK's own locks suffice: reading a jar takes one that opening any file takes too. Once all
 * carriers are held so, only a further one ends the deadlock. The state of a carrier's thread does
 * not show all such waits, so the watch looks at progress alone.
 *
 * <p>Threading: safe for many threads. A platform thread ticks.
 */
final class CarrierWatch implements AutoCloseable {

  /** As many as the JDK itself starts at most. */
  private static final int SPARES_MAX = 256;

  private static final Logger log = LoggerFactory.getLogger(CarrierWatch.class);

  /** What {@link Carriers#takenIfAnyWaits} said at the last tick. Guarded by this. */
  private long taken = Carriers.NONE_WAITS;

  /** Guarded by this. */
  private int spares;

  synchronized void tick() {
    long before = taken;
    taken = Carriers.takenIfAnyWaits();
    if (taken == Carriers.NONE_WAITS || taken != before) {
      // A spare stays as long as it may stand in for a carrier that is still held.
      setSpares(Math.min(spares, Carriers.busy()));
    } else if (spares < SPARES_MAX) {
      // Doubled, because each queued thread that needs the same class holds one more.
      setSpares(Math.clamp(2L * spares, 1, SPARES_MAX));
      if (spares == SPARES_MAX) {
        log.warn(
            "virtual threads are stuck, and the limit of {} spare carriers is reached;"
                + " `jcmd PID Thread.print` shows what holds them",
            SPARES_MAX);
      }
    }
  }

  private void setSpares(int count) {
    if (count != spares) {
      Carriers.add(count - spares);
      spares = count;
    }
  }

  @Override
  public synchronized void close() {
    setSpares(0);
  }
}
