package io.tideline.lsm;

import io.tideline.lsm.cache.FileCache;
import io.tideline.lsm.compaction.CompactionPlan;
import io.tideline.lsm.file.DurabilityException;
import io.tideline.lsm.fs.DiskFullException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what the failure of background work means. What a job wrote is taken back before it comes
 * here, so nearly everything may be tried again:
 *
 * <table>
 *   <caption>Failures</caption>
 *   <tr><td>the disk is full</td><td>again at the next tick, for as long as it takes</td></tr>
 *   <tr><td>too many files are open</td><td>the same</td></tr>
 *   <tr><td>a file could not be opened, read or written</td><td>again, ever later</td></tr>
 *   <tr><td>a compaction read wrong bytes</td><td>the same, and the file is verified: if it is
 *       damaged, its run is merged no more</td></tr>
 *   <tr><td>a sync or a manifest write failed; a bug</td><td>the engine stops for good</td></tr>
 * </table>
 *
 * <p>Threading: safe for many threads.
 */
final class FaultHandler {

  private static final Logger log = LoggerFactory.getLogger(FaultHandler.class);

  /** What became of a job. */
  enum Outcome {
    DONE,
    /** Try again soon: there may be room at any time. */
    DISK_FULL,
    /** Try again soon: others may close files and connections at any time. */
    NO_HANDLES,
    /** Try again, later each time. */
    FAILED_ONCE,
    /** It was told to end, or what it met ended more than this job. */
    ENDED
  }

  /** A job. */
  interface Action {
    void run() throws IOException;
  }

  /** What else is to be done about a failure. */
  interface Listener {

    /** The engine has stopped. */
    void stopped();

    /** A file could not be read, or has wrong bytes. */
    void suspect(Path file);
  }

  private final String name;
  private final FileCache files;
  private final Listener listener;
  private volatile boolean closing;

  /** Whether the wait for disk space was logged already. */
  private volatile boolean diskWasFull;

  /** Whether the wait for file handles was logged already. */
  private volatile boolean handlesWereOut;

  /** Written once, under the monitor. */
  private volatile @Nullable Throwable failure;

  FaultHandler(String name, FileCache files, Listener listener) {
    this.name = name;
    this.files = files;
    this.listener = listener;
  }

  /** What stopped the engine, null while it works. */
  @Nullable Throwable failure() {
    return failure;
  }

  /** Whether nothing new is to be begun, and running jobs should give up soon. */
  boolean isOver() {
    return closing || failure != null;
  }

  /** Why nothing is done any more; asked when {@link #isOver}. */
  IOException reason() {
    Throwable cause = failure;
    return cause == null
        ? new IOException(name + ": the engine was closed before this was done")
        : new IOException(
            name
                + ": the engine has stopped after a failure; restart it after its cause is removed:"
                + " "
                + cause,
            cause);
  }

  /** Throws what stopped the engine. */
  void checkWorking() throws IOException {
    if (failure != null) {
      throw reason();
    }
  }

  void close() {
    closing = true;
  }

  /** Reports that {@link RestCheck} has paused compaction. */
  void restless(CompactionPlan last) {
    log.error(
        "{}: the same tables are merged again and again, last by {}. This is a defect, please"
            + " report it. Data is safe; compaction pauses until the next flush or restart",
        name,
        last);
  }

  /** Stops the engine for good; the first cause stays. */
  void stop(Throwable cause) {
    synchronized (this) {
      if (failure == null) {
        failure = cause;
        log.error("{}: the engine stops", name, cause);
      }
    }
    listener.stopped();
  }

  /** Runs a flush. */
  Outcome flush(Action action) {
    try {
      return attempt("flush", action);
    } catch (CorruptionException e) {
      stop(e); // It has just been written: this disk or this memory cannot be trusted.
      return Outcome.ENDED;
    }
  }

  /** Runs a compaction. */
  Outcome compact(Action action) {
    return readTables("compaction", action);
  }

  /** Builds a record filter. */
  Outcome filter(Action action) {
    return readTables("building the record filter", action);
  }

  private Outcome readTables(String work, Action action) {
    try {
      return attempt(work, action);
    } catch (CorruptionException e) {
      return failedOnce(work, e, e.file());
    }
  }

  /**
   * Runs an erasure.
   *
   * @throws CorruptionException if a table that it has to look into is damaged; nothing has changed
   * @throws UnreadableException if one cannot be read this time; nothing has changed
   */
  Outcome erase(Action action) throws CorruptionException, UnreadableException {
    try {
      action.run();
      return Outcome.DONE;
    } catch (CorruptionException e) {
      listener.suspect(e.file());
      throw e;
    } catch (UnreadableException e) {
      throw e;
    } catch (IOException | RuntimeException | Error e) {
      return attempt(
          "erasure",
          () -> {
            throw e;
          });
    }
  }

  private Outcome failedOnce(String work, IOException cause, @Nullable Path suspect) {
    log.warn("{}: {} failed and is tried again: {}", name, work, cause.toString());
    if (suspect != null) {
      listener.suspect(suspect);
    }
    return Outcome.FAILED_ONCE;
  }

  private Outcome attempt(String work, Action action) throws CorruptionException {
    try {
      action.run();
      diskWasFull = false;
      handlesWereOut = false;
      return Outcome.DONE;
    } catch (CancellationException e) {
      log.debug("{}: {} given up: {}", name, work, e.getMessage());
    } catch (DiskFullException e) {
      if (!diskWasFull) {
        diskWasFull = true;
        log.warn("{}: {} waits: {}", name, work, e.getMessage());
      }
      return Outcome.DISK_FULL;
    } catch (CorruptionException e) {
      throw e;
    } catch (DurabilityException e) {
      stop(e);
    } catch (IOException e) {
      if (FileCache.isOutOfHandles(e)) {
        if (!handlesWereOut) {
          handlesWereOut = true;
          log.warn("{}: {} waits, raise `ulimit -n`: {}", name, work, e.toString());
        }
        files.closeIdle();
        return Outcome.NO_HANDLES;
      }
      return failedOnce(work, e, e instanceof UnreadableException u ? u.file() : null);
    } catch (Throwable e) {
      stop(e);
    }
    return Outcome.ENDED;
  }
}
