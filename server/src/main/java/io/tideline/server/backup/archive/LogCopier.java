package io.tideline.server.backup.archive;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toCollection;

import com.google.common.collect.Sets;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.internal.v1.LogCursor;
import io.tideline.proto.internal.v1.PartitionBackup;
import io.tideline.proto.internal.v1.PartitionLineage;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.clock.Periodic;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.cluster.ClusterLogs;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the log that one backup needs: of each partition, from its snapshot through the backup's
 * time. It follows splits and merges, and stores that are created meanwhile.
 *
 * <p>Lifetime: {@link #start} before the first snapshot, {@link #follow} after each, {@link
 * #finish} after the last, then {@link #close}. It copies in the background meanwhile, because the
 * nodes hold only so much log.
 *
 * <p>Threading: safe for many threads.
 */
public final class LogCopier implements AutoCloseable {

  /** The lineage of partition 0. */
  public static final PartitionLineage CATALOG = PartitionLineage.getDefaultInstance();

  /** How long a partition may be without a replica that answers: several elections. */
  private static final long PATIENCE_MILLIS = 30_000;

  private static final long LOOK_MILLIS = 500;
  private static final Logger LOG = LoggerFactory.getLogger(LogCopier.class);

  /**
   * The log of a backup.
   *
   * @param ends where each log ends
   * @param ended the last entries of partitions that were split or merged, by id
   * @param losses by store id, why its log could not be had; store 0 is the catalog
   * @param unreadable by store id, why no replica gives its log; the copy is then incomplete
   * @param leftOut ids of the dropped stores that have no log here
   * @param storedBytes what the copier has added to the target
   */
  public record Copied(
      List<LogCursor> ends,
      Map<Long, LogCursor> ended,
      Map<Long, String> losses,
      Map<Long, String> unreadable,
      List<Long> leftOut,
      long storedBytes) {

    /** The stores that need new snapshots. */
    public Set<Long> lostStoreIds() {
      return losses.keySet();
    }

    /** Completes a manifest that has the snapshots: adds the log's ends and the new partitions. */
    public void addTo(BackupManifest.Builder manifest) {
      Map<Long, PartitionBackup.Builder> snapshots = new HashMap<>();
      for (PartitionBackup.Builder snapshot : manifest.getPartitionsBuilderList()) {
        snapshots.put(snapshot.getLineage().getPartitionId(), snapshot);
      }
      Set<Long> seen = new HashSet<>();
      Deque<LogCursor> due = new ArrayDeque<>(ends);
      while (!due.isEmpty()) {
        LogCursor cursor = due.removeFirst();
        PartitionLineage lineage = cursor.getLineage();
        PartitionBackup.Builder snapshot = snapshots.get(lineage.getPartitionId());
        if (snapshot != null) {
          snapshot.setLastIndex(cursor.getIndex());
        } else if (seen.add(lineage.getPartitionId())) {
          manifest
              .addPartitionsBuilder()
              .setLineage(lineage)
              .setIndex(lineage.getFirstIndex() - 1)
              .setLastIndex(cursor.getIndex());
          lineage.getParentIdsList().stream()
              .flatMap(id -> Optional.ofNullable(ended.get(id)).stream())
              .forEach(due::add);
        }
      }
      manifest.clearLogEnds().addAllLogEnds(ends).addAllLeftOutStoreIds(leftOut);
    }
  }

  private final Catalog catalog;
  private final InstantSource clock;
  private final long startMillis;
  private final LogHold hold;
  private final Periodic background;

  /** Guards the fields below. */
  private final ReentrantLock lock = new ReentrantLock();

  private final LogFollower follower;
  private final Map<Long, String> losses = new TreeMap<>();
  private final Map<Long, LogCursor> ended = new HashMap<>();
  private final Set<Long> skipped = new HashSet<>();
  private LogHold.Marks copied;

  private LogCopier(
      ClusterLogs logs,
      Catalog catalog,
      Repository repository,
      InstantSource clock,
      Scheduler scheduler) {
    this.catalog = catalog;
    this.clock = clock;
    this.startMillis = clock.millis();
    this.follower =
        new LogFollower(logs, catalog, repository.log(), clock, scheduler, new Changes());
    this.hold = new LogHold(logs, "backup-" + UUID.randomUUID(), scheduler);
    this.copied = hold.marks();
    this.background =
        scheduler.repeat(
            Thread.ofVirtual().name("log-copier"), LOOK_MILLIS, LOOK_MILLIS, this::copyIfDue);
  }

  /** Returns when the nodes hold their logs. */
  public static LogCopier start(
      ClusterLogs logs, Catalog catalog, Repository repository, InstantSource clock) {
    return new LogCopier(logs, catalog, repository, clock, Scheduler.REAL);
  }

  /** For a partition's snapshot, which needs no parents. */
  public static PartitionLineage lineageOf(PartitionDescriptor partition) {
    return Frontier.lineageOf(partition);
  }

  /**
   * Copies a partition's log from the entry after its snapshot. It stops following other partitions
   * that have the same timelines.
   */
  public void follow(PartitionLineage partition, long snapshotIndex, long snapshotTerm) {
    lock.lock();
    try {
      var _ = follower.frontier().removeIf(c -> Frontier.overlap(c.getLineage(), partition));
      follower
          .frontier()
          .put(
              LogCursor.newBuilder()
                  .setLineage(partition)
                  .setIndex(snapshotIndex)
                  .setTerm(snapshotTerm)
                  .setCompleteThroughMs(startMillis)
                  .build());
    } finally {
      lock.unlock();
    }
  }

  /** Forgets a store's partitions and its loss, before it gets new snapshots. */
  public void forget(long storeId) {
    lock.lock();
    try {
      var _ = follower.frontier().removeIf(cursor -> Frontier.storeOf(cursor) == storeId);
      losses.remove(storeId);
    } finally {
      lock.unlock();
    }
  }

  /** Forgets a store for good, although it is live. */
  public void skip(long storeId) {
    lock.lock();
    try {
      forget(storeId);
      skipped.add(storeId);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Copies every write that was acknowledged before a time. It can be called again with a later
   * time, after lost stores were {@linkplain #forget forgotten} and followed anew.
   *
   * @param timeMillis has passed, and is after every snapshot
   * @throws IOException if the target fails, or the catalog has no replica that answers
   */
  public Copied finish(long timeMillis) throws IOException, InterruptedException {
    lock.lockInterruptibly();
    try {
      // Before the copy, which follows each of them that is live by then.
      List<Long> leftOut =
          catalog.image().stores().stream()
              .filter(
                  store -> store.state() == StoreState.LIVE || store.state() == StoreState.DROPPED)
              .map(StoreDescriptor::storeId)
              .collect(toCollection(ArrayList::new));
      Optional<String> problem =
          follower.copyThrough(
              timeMillis, Set.copyOf(Sets.union(losses.keySet(), skipped)), PATIENCE_MILLIS);
      Map<Long, String> unreadable = follower.unreadable();
      if (problem.isPresent()
          && (unreadable.isEmpty() || unreadable.containsKey(Frontier.CATALOG))) {
        throw new IOException(problem.get());
      }
      List<LogCursor> ends = follower.frontier().all();
      ends.stream()
          .collect(groupingBy(Frontier::storeOf))
          .forEach(
              (storeId, cursors) -> {
                if (!Frontier.isWhole(cursors)) {
                  losses.putIfAbsent(storeId, "the snapshots do not cover the store exactly once");
                }
              });
      leftOut.removeAll(follower.frontier().storeIds());
      leftOut.removeAll(skipped);
      return new Copied(
          ends, Map.copyOf(ended), Map.copyOf(losses), unreadable, leftOut, follower.storedBytes());
    } finally {
      lock.unlock();
    }
  }

  private void copyIfDue() throws InterruptedException {
    if (!lock.tryLock()) {
      return;
    }
    try {
      if (hold.isCopyDue(copied)) {
        copied = hold.marks();
        // A snapshot that is not followed yet may need older entries, so only an erasure moves it.
        if (follower.copyAhead(clock.millis()) && copied.isUrgent()) {
          hold.moveTo(copied);
        }
      }
    } catch (IOException e) {
      LOG.warn("the log of a running backup is not copied; retrying: {}", e.getMessage());
    } finally {
      lock.unlock();
    }
  }

  /** Stops copying, and lets the nodes drop their logs. */
  @Override
  public void close() {
    background.cancel();
    background.close();
    hold.release();
  }

  private final class Changes implements LogFollower.Listener {
    @Override
    public void lost(LogFollower.Loss loss) {
      losses.put(loss.storeId(), loss.reason());
      loss.ends().forEach(end -> losses.putIfAbsent(Frontier.storeOf(end), loss.reason()));
    }

    @Override
    public void ended(LogCursor last) {
      ended.put(Frontier.idOf(last), last);
    }
  }
}
