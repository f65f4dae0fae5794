package io.tideline.server.backup.archive;

import io.tideline.manager.CatalogImage;
import io.tideline.proto.internal.v1.ArchiveProgress;
import io.tideline.server.backup.repository.Owner;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.storage.TargetSettings;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.cluster.CallPeriod;
import io.tideline.server.cluster.ClusterLogs;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Archives the logs of all partitions while this node is on duty, so that any time after a backup
 * can be restored.
 *
 * <p>A round is due after the interval, after 8 MiB of log on some node, when the catalog has
 * changed, and when an erasure waits for the log. Two nodes may archive at once: they write the
 * same entries, and either one's progress is true.
 *
 * <p>Threading: it has a thread of its own; {@link #status} is safe for any thread. Lifetime: close
 * it before the replicas, because it archives once more then.
 */
public final class Archive implements AutoCloseable {

  /** All nodes hold under this name, so a successor takes the hold over. */
  private static final String HOLDER = "archive";

  private static final long LOOK_MILLIS = 500;

  /** The longest wait after a failure. */
  private static final long RETRY_MILLIS = 10_000;

  /** How long a node that stops waits for the last round. */
  private static final Duration STOP_PATIENCE = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(Archive.class);

  /** Where the log goes. */
  public record Target(String location, TargetSettings settings) {}

  private record Told(long sinceMillis, ArchiveProgress stored, String failure) {}

  private final ClusterLogs logs;
  private final Catalog catalog;
  private final Supplier<Optional<Target>> duty;
  private final InstantSource clock;
  private final Scheduler scheduler;
  private final LongSupplier intervalMillis;
  private final Runnable backupWanted;
  private final long putBackMillis;
  private final CountDownLatch closing = new CountDownLatch(1);
  private final Thread thread = Thread.ofVirtual().name("log-archive").unstarted(this::run);

  /** Null while this node is not on duty. */
  private volatile @Nullable Told told;

  /**
   * @param duty the target while this node should archive, else empty; asked twice a second
   * @param backupWanted has a backup made soon, and returns at once
   * @param putBackMillis when this node's files were put in place as a copy; 0 if they are none
   */
  public Archive(
      ClusterLogs logs,
      Catalog catalog,
      Supplier<Optional<Target>> duty,
      InstantSource clock,
      Scheduler scheduler,
      LongSupplier intervalMillis,
      Runnable backupWanted,
      long putBackMillis) {
    this.putBackMillis = putBackMillis;
    this.logs = logs;
    this.catalog = catalog;
    this.duty = duty;
    this.clock = clock;
    this.scheduler = scheduler;
    this.intervalMillis = intervalMillis;
    this.backupWanted = backupWanted;
  }

  public void start() {
    thread.start();
  }

  /** Never blocks. */
  public ArchiveStatus status() {
    Told last = told;
    if (last == null) {
      return ArchiveStatus.OFF;
    }
    long throughMillis = last.stored().getCompleteThroughMs();
    return new ArchiveStatus(
        true,
        throughMillis,
        Math.max(0, clock.millis() - (throughMillis == 0 ? last.sinceMillis() : throughMillis)),
        last.stored().getGapsCount(),
        ArchiveRecord.hasOpenGap(last.stored()),
        last.failure());
  }

  private void run() {
    try {
      do {
        Optional<Target> target = duty.get();
        if (target.isPresent()) {
          try (Shift shift = new Shift(target.get())) {
            shift.work();
          }
        }
      } while (!pause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns whether the node stops. */
  private boolean pause() throws InterruptedException {
    long millis = Math.min(LOOK_MILLIS, intervalMillis.getAsLong());
    return scheduler.await(closing, millis);
  }

  @Override
  public void close() {
    closing.countDown();
    try {
      if (thread.isAlive() && !thread.join(STOP_PATIENCE)) {
        thread.interrupt();
        if (!thread.join(STOP_PATIENCE)) {
          LOG.warn("the archive of the log still waits for its target");
        }
      }
    } catch (InterruptedException e) {
      thread.interrupt();
      Thread.currentThread().interrupt();
    }
  }

  /** One time on duty for one target. Confined to the archive's thread. */
  private final class Shift implements AutoCloseable {
    private final Target target;
    private final LogHold hold = new LogHold(logs, HOLDER, scheduler);
    private final long sinceMillis = clock.millis();
    private @Nullable Repository repository;
    private @Nullable ArchiveRecord record;
    private ArchiveProgress stored = ArchiveProgress.getDefaultInstance();
    private String failure = "";

    // As of the begin of the last round.
    private LogHold.Marks marks = hold.marks();
    private CatalogImage image = catalog.image();
    private long roundMillis;

    Shift(Target target) {
      this.target = target;
      told = new Told(sinceMillis, stored, failure);
    }

    void work() throws InterruptedException {
      LOG.info("this node archives the log to {}", target.location());
      attempt(true);
      while (!pause()) {
        if (!duty.get().equals(Optional.of(target))) {
          return;
        }
        attempt(isDue());
      }
      if (record != null && failure.isEmpty()) {
        attempt(true);
      }
    }

    @SuppressWarnings("ReferenceEquality") // The image is another one after each change.
    private boolean isDue() {
      long passedMillis = scheduler.millis() - roundMillis;
      return passedMillis >= intervalMillis.getAsLong()
          || (!failure.isEmpty() && passedMillis >= RETRY_MILLIS)
          || (record != null && (catalog.image() != image || isWanted(passedMillis)));
    }

    /** In a large cluster some node always wants a round, and each round calls all nodes. */
    private boolean isWanted(long passedMillis) {
      int factor = CallPeriod.factor(logs.members());
      return (factor == 1 || passedMillis >= factor * 1_000L) && hold.isCopyDue(marks);
    }

    private void attempt(boolean isDue) throws InterruptedException {
      String before = failure;
      try {
        if (isDue || (record != null && record.waitsForBackup() && record.hasAwaitedBackup())) {
          failure = round().orElse("");
        }
      } catch (IOException e) {
        failure = String.valueOf(e.getMessage());
        closeTarget();
      } catch (RuntimeException e) {
        LOG.error("a defect while the log was archived", e);
        failure = e.toString();
        closeTarget();
      }
      told = new Told(sinceMillis, stored, failure);
      if (before.isEmpty() && !failure.isEmpty()) {
        LOG.warn("the archive of the log falls behind; retrying: {}", failure);
      } else if (failure.isEmpty() && !before.isEmpty()) {
        LOG.info("the archive of the log has caught up");
      }
    }

    private Optional<String> round() throws IOException, InterruptedException {
      roundMillis = scheduler.millis();
      marks = hold.marks();
      image = catalog.image();
      if (record != null && !record.isAtTarget()) {
        closeTarget();
      }
      ArchiveRecord open = record;
      if (open == null) {
        Repository opened =
            Repository.openOwn(
                target.location(), target.settings(), Owner.of(logs.members().clusterId(), image));
        repository = opened;
        open = new ArchiveRecord(logs, catalog, opened, clock, scheduler, stored);
        record = open;
        stored = open.stored();
      }
      Optional<String> problem = open.copy(putBackMillis);
      stored = open.stored();
      if (open.waitsForBackup()) {
        // The hold stays, so that the log after that backup is still there.
        if (closing.getCount() > 0) {
          backupWanted.run();
        }
      } else if (problem.isEmpty()) {
        hold.moveTo(marks);
      }
      return problem;
    }

    private void closeTarget() {
      record = null;
      try (Repository _ = repository) {
        repository = null;
      } catch (IOException e) {
        LOG.warn("the backup target did not close cleanly: {}", e.getMessage());
      }
    }

    @Override
    public void close() {
      told = null;
      hold.leave();
      closeTarget();
    }
  }
}
