package io.tideline.server.service.call;

import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.prefetch.SlowReads;
import io.tideline.server.access.UserPermit;
import io.tideline.server.fields.Effort;
import java.io.InterruptedIOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Long work over a caller's data, in slices. Calls are served by virtual threads, which are not
 * interrupted in favour of others: as many calls as there are processors, each comparing texts for
 * a minute, would be all that a node does, and even its health check would wait for them.
 *
 * <p>Work that outlasts its first slice is heavy. Heavy work takes turns, a slice each, and leaves
 * one processor to all else. Between slices, and while it waits for a turn, it ends if nobody waits
 * for its answer any more. What is done with a large request cannot be cut into slices, see {@link
 * CallContext#beginHeavyWork}.
 *
 * <p>There are never as many turns as processors: a carrier that always finds work in one queue
 * does not look into the others, and what they have would never begin.
 *
 * <p>A slice gives its turn back before it reads a slow disk. But a fast one may hang too. So
 * nobody waits for his turn for longer than {@link #WAIT_MILLIS_MAX}: then he takes a slice without
 * one.
 *
 * <p>An end user is charged for each slice, and for what is left at the end: one call may have many
 * paces.
 *
 * <p>Threading: confined to one thread, which closes it when the work is done, and waits for no
 * other call meanwhile. It may go on with it after closing it.
 */
public final class Pace implements Effort<InterruptedException>, AutoCloseable {

  /** About a millisecond's work, whether bytes are parsed, compared or copied. */
  static final long SLICE_BYTES = 256 << 10;

  /** To look up a timeline's head takes as long as so many bytes. */
  public static final long TIMELINE_BYTES = 4 << 10;

  /** To step to a row takes as long as so many bytes. */
  private static final int ROW_BYTES = 64;

  /** Hundreds of slices: who waits for so long waits for no work. */
  static final long WAIT_MILLIS_MAX = 1_000;

  /** Fair, so that turns go round. */
  static final Semaphore TURNS =
      new Semaphore(Math.max(1, Runtime.getRuntime().availableProcessors() - 1), true);

  private final CallContext context;
  private long slice;
  private @Nullable Turn turn;

  public Pace(CallContext context) {
    this.context = context;
  }

  /**
   * Notes work, and waits for the next turn if it fills a slice.
   *
   * @param bytes that are looked at, or what takes as long
   */
  @Override
  public void work(long bytes) throws InterruptedException {
    context.work(bytes);
    slice += bytes;
    if (slice < SLICE_BYTES) {
      return;
    }
    close();
    context.refuseIfOver();
    // If no other heavy work waits, there may still be light work behind this thread.
    Thread.yield();
    if (context.awaitTurn(TURNS, WAIT_MILLIS_MAX)) {
      turn = new Turn();
      SlowReads.releaseBeforeNext(turn::release);
    }
  }

  /** As {@link #work}, of a row that a cursor steps over by itself. */
  public void passRow() throws InterruptedIOException {
    try {
      work(ROW_BYTES);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      InterruptedIOException ended = new InterruptedIOException("interrupted between two rows");
      ended.initCause(e);
      throw ended;
    }
  }

  @Override
  public void close() {
    // An attempt does little, and may be made again.
    if (context.permit() instanceof UserPermit user && !MemoryOnly.isAttempt()) {
      user.chargeWork(slice);
    }
    slice = 0;
    if (turn != null) {
      turn.release();
      turn = null;
    }
  }

  /** The end of a call may release it from another thread. */
  private static final class Turn {
    private final AtomicBoolean isReleased = new AtomicBoolean();

    void release() {
      if (isReleased.compareAndSet(false, true)) {
        TURNS.release();
      }
    }
  }
}
