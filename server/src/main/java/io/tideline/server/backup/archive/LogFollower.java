package io.tideline.server.backup.archive;

import static io.tideline.server.backup.archive.Frontier.CATALOG;
import static io.tideline.server.backup.archive.Frontier.idOf;
import static io.tideline.server.backup.archive.Frontier.storeOf;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.LogCursor;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.backup.archive.LogPass.Reading;
import io.tideline.server.backup.repository.ArchivedLog;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.clock.Backoff;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.clock.Timeout;
import io.tideline.server.cluster.ClusterLogs;
import io.tideline.server.cluster.Member;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Copies the logs of a {@link Frontier} to a repository, a round at a time.
 *
 * <p>The simple case: a round for time T begins after T. A replica applies everything that was
 * acknowledged, as for a linearizable read, and its log is copied that far. So the copy is complete
 * through T, also if the partition is idle.
 *
 * <p>The complications are partitions that no replica can confirm any more:
 *
 * <ul>
 *   <li>A split is the last entry of its partition, and names the successors.
 *   <li>A merge leaves a seal in both logs. It was decided if the catalog no longer uses the two.
 *   <li>The partitions of a dropped store are closed. Their log is what any node still has.
 * </ul>
 *
 * <p>If a partition's next entry is on no node, its whole store leaves the frontier as a {@link
 * Loss}. The other stores go on.
 *
 * <p>Threading: confined.
 */
final class LogFollower {

  /** Between passes: a successor opens, or a leader is elected. */
  private static final long RETRY_MILLIS = 50;

  /** By so much the clocks of members may differ. */
  private static final long SKEW_MILLIS = 10_000;

  /**
   * A store whose log cannot be followed any further.
   *
   * @param ends how far it was followed; empty if it never was
   */
  record Loss(long storeId, String reason, List<LogCursor> ends) {}

  /** Told of what changes in the frontier beside the cursors' positions. */
  interface Listener {
    void lost(Loss loss);

    /** The partition's successors have taken its place. */
    default void ended(LogCursor last) {}
  }

  private final ClusterLogs logs;
  private final Catalog catalog;
  private final ArchivedLog target;
  private final InstantSource clock;
  private final Scheduler scheduler;
  private final Listener listener;
  private final Frontier frontier = new Frontier();

  /** Stores that were dropped before they were followed. Their loss is nobody's. */
  private final Set<Long> foundDropped = new HashSet<>();

  private final Map<Long, String> unreadable = new HashMap<>();

  private long storedBytes;

  LogFollower(
      ClusterLogs logs,
      Catalog catalog,
      ArchivedLog target,
      InstantSource clock,
      Scheduler scheduler,
      Listener listener) {
    this.logs = logs;
    this.catalog = catalog;
    this.target = target;
    this.clock = clock;
    this.scheduler = scheduler;
    this.listener = listener;
  }

  Frontier frontier() {
    return frontier;
  }

  /** What it has added to the target. */
  long storedBytes() {
    return storedBytes;
  }

  /**
   * Copies everything through a time that has passed, new stores included.
   *
   * @param skipped stores that are known to be lost
   * @return why a partition is not complete after {@code patienceMillis}; empty if all are
   * @throws IOException if the target fails
   */
  Optional<String> copyThrough(long timeMillis, Set<Long> skipped, long patienceMillis)
      throws IOException, InterruptedException {
    unreadable.clear();
    Timeout election = scheduler.after(patienceMillis, TimeUnit.MILLISECONDS);
    if (!Backoff.fixed(scheduler, RETRY_MILLIS).until(election, () -> catalog.current().join())) {
      return Optional.of("the catalog has no leader");
    }
    if (wasRecovered(catalog.image())) {
      lose(CATALOG, "the cluster went on after losing replicas, and may have lost writes");
      return Optional.empty();
    }
    followNewStores(catalog.image(), skipped);
    Set<Long> complete = new HashSet<>();
    // Copying may take long, so only passes that follow a failure use up the patience.
    Timeout patience = null;
    while (true) {
      boolean isLast = patience != null && patience.isExpired();
      Map<Long, String> problems = pass(timeMillis, complete, isLast);
      if (problems.isEmpty() && open(complete).isEmpty()) {
        return Optional.empty();
      }
      if (!problems.isEmpty()) {
        if (isLast) {
          return problems.values().stream().findFirst();
        }
        if (patience == null) {
          patience = scheduler.after(patienceMillis, TimeUnit.MILLISECONDS);
        }
        scheduler.sleep(RETRY_MILLIS);
      }
    }
  }

  /** Copies what can be had at once, of the partitions that it follows; true if that was all. */
  boolean copyAhead(long timeMillis) throws IOException, InterruptedException {
    Set<Long> complete = new HashSet<>();
    return pass(timeMillis, complete, false).isEmpty() && open(complete).isEmpty();
  }

  /**
   * Gives up all logs if it has last followed them before the node's files were put back. The
   * cluster then uses indexes, terms and ids a second time, so no comparison can tell the histories
   * apart for certain.
   */
  void endBefore(long putBackMillis) {
    if (endsBefore(putBackMillis)) {
      lose(CATALOG, "the node's files are a copy, so the cluster may have gone back");
    }
  }

  /** An unsafe recovery reuses log indexes, and changes partitions without their logs. */
  private boolean wasRecovered(CatalogImage image) {
    return endsBefore(image.nodes().getRecovery().getGeneration());
  }

  private boolean endsBefore(long timeMillis) {
    // One that a wrong clock has dated ahead would end every new backup's log too.
    return timeMillis <= clock.millis()
        && frontier.find(CATALOG).filter(c -> c.getCompleteThroughMs() < timeMillis).isPresent();
  }

  private void followNewStores(CatalogImage image, Set<Long> skipped) throws IOException {
    Set<Long> followed = frontier.storeIds();
    long sinceMillis = frontier.find(CATALOG).map(LogCursor::getCompleteThroughMs).orElse(0L);
    for (StoreDescriptor store : image.stores()) {
      long id = store.storeId();
      boolean isLive = store.state() == StoreState.LIVE;
      if (isLive) {
        foundDropped.remove(id);
      }
      if (followed.contains(id) || skipped.contains(id)) {
        continue;
      }
      if (isLive
          || (store.state() == StoreState.DROPPED
              && store.dropTimeMillis() > sinceMillis - SKEW_MILLIS
              && foundDropped.add(id))) {
        followFromBirth(store);
      }
    }
  }

  private void followFromBirth(StoreDescriptor store) throws IOException {
    List<LogCursor> first =
        store
            .allPartitions()
            .filter(partition -> partition.rangeVersion() == 1)
            .map(partition -> Frontier.lineageOf(partition).toBuilder().setFirstIndex(1))
            .map(lineage -> Frontier.atBegin(lineage, store.createTimeMillis()))
            .toList();
    if (store.facts().hasRestore()) {
      lose(store.storeId(), "store " + store.name() + " was restored, so no log explains it");
    } else if (!Frontier.isWhole(first)) {
      lose(store.storeId(), "the first partitions of store " + store.name() + " are gone");
    } else {
      for (LogCursor cursor : first) {
        target.putLineage(cursor.getLineage());
      }
      first.forEach(frontier::put);
    }
  }

  private List<LogCursor> open(Set<Long> complete) {
    return frontier.all().stream()
        .filter(cursor -> cursor.getState() != LogCursor.State.DELETED)
        .filter(cursor -> !complete.contains(idOf(cursor)))
        .toList();
  }

  /**
   * @param isLast whether what only a node that does not answer may have counts as lost
   * @return by partition, why it is not complete
   */
  private Map<Long, String> pass(long timeMillis, Set<Long> complete, boolean isLast)
      throws IOException, InterruptedException {
    CatalogImage image = catalog.image();
    List<Reading> readings =
        open(complete).stream()
            .map(
                c ->
                    new Reading(
                        c, nodesOf(image, c), !isStopped(image, c) && !isReplaced(image, c)))
            .toList();
    LogPass pass = new LogPass(logs, target, clock);
    try {
      pass.run(readings);
    } finally {
      storedBytes += pass.storedBytes();
      readings.forEach(this::advance);
    }
    mergeSealed(image, readings);
    unreadable.clear();
    Map<Long, String> problems = new HashMap<>();
    for (Reading reading : readings) {
      LogCursor cursor = reading.cursor;
      long id = idOf(cursor);
      if (frontier.find(id).isEmpty()) {
        continue;
      }
      boolean isReplaced = isReplaced(image, cursor);
      boolean isStopped = isStopped(image, cursor) && !isReplaced;
      boolean isSure = isLast || reading.unanswered.isEmpty();
      if (reading.isConfirmed() || (isStopped && isWholeAfterStop(image, reading))) {
        frontier.put(
            cursor.toBuilder()
                .setCompleteThroughMs(Math.max(cursor.getCompleteThroughMs(), timeMillis))
                .setState(stateOf(image, cursor))
                .build());
        complete.add(id);
      } else if (cursor.getState() == LogCursor.State.STOPPED && isPurged(image, cursor)) {
        // It may have been recovered and written since, so it is no more complete than before.
        frontier.put(cursor.toBuilder().setState(LogCursor.State.DELETED).build());
      } else if (!reading.loss.isEmpty() && isSure) {
        lose(storeOf(cursor), name(image, cursor) + " " + reading.loss);
      } else if (isLast && (isReplaced || isStopped)) {
        lose(storeOf(cursor), name(image, cursor) + " has ended before its log was copied");
      } else {
        problems.put(id, name(image, cursor) + " cannot be read (" + reading.problem + ")");
      }
    }
    problems.keySet().removeIf(id -> frontier.find(id).isEmpty());
    problems.forEach((id, why) -> unreadable.put(storeOf(frontier.find(id).orElseThrow()), why));
    return problems;
  }

  private void advance(Reading reading) {
    if (reading.successors.isEmpty()) {
      frontier.put(reading.cursor);
    } else {
      end(reading.cursor);
      reading.successors.forEach(frontier::put);
    }
  }

  private void end(LogCursor last) {
    frontier.remove(idOf(last));
    listener.ended(last);
  }

  private void mergeSealed(CatalogImage image, List<Reading> readings) throws IOException {
    Map<Long, LogCursor> waiting = new HashMap<>();
    for (Reading reading : readings) {
      LogCursor cursor = reading.cursor;
      boolean mayBeMerged = isReplaced(image, cursor) || image.find(storeOf(cursor)).isEmpty();
      if (cursor.hasSeal() && mayBeMerged && reading.successors.isEmpty()) {
        LogCursor neighbour = waiting.putIfAbsent(cursor.getSeal().getMergeId(), cursor);
        if (neighbour != null) {
          LogCursor merged = Frontier.merge(neighbour, cursor);
          target.putLineage(merged.getLineage());
          end(neighbour);
          end(cursor);
          frontier.put(merged);
        }
      }
    }
  }

  /**
   * No replica confirms the log of a dropped store. Every acknowledged write is on a majority, so
   * the copy is whole if no log goes on, and more of them end with it than are silent.
   */
  private static boolean isWholeAfterStop(CatalogImage image, Reading reading) {
    LogCursor cursor = reading.cursor;
    if (cursor.getState() == LogCursor.State.STOPPED
        && image
            .find(storeOf(cursor))
            .filter(store -> store.dropTimeMillis() <= cursor.getCompleteThroughMs())
            .isPresent()) {
      return true;
    }
    Optional<PartitionDescriptor> partition = image.partition(idOf(cursor));
    long silent =
        reading.unanswered.stream()
            .filter(node -> partition.map(known -> known.isOn(node)).orElse(true))
            .count();
    Collection<Long> ends = reading.lastIndexes.values();
    return reading.loss.isEmpty()
        && ends.stream().allMatch(end -> end <= cursor.getIndex())
        && Collections.frequency(ends, cursor.getIndex()) > silent;
  }

  private static boolean isPurged(CatalogImage image, LogCursor cursor) {
    return stateOf(image, cursor) == LogCursor.State.DELETED;
  }

  /** Whatever follows the last entry that was copied is stamped no earlier. */
  private static LogCursor throughLastEntry(LogCursor cursor) {
    return cursor.toBuilder()
        .setCompleteThroughMs(Math.max(cursor.getCompleteThroughMs(), cursor.getTimeMs() - 1))
        .build();
  }

  /** Stops following a store, and returns how far it has come. */
  List<LogCursor> giveUp(long storeId) {
    return frontier.removeIf(cursor -> storeOf(cursor) == storeId).stream()
        .map(LogFollower::throughLastEntry)
        .toList();
  }

  /** By store, why the last pass could not read one of its partitions. */
  Map<Long, String> unreadable() {
    return Map.copyOf(unreadable);
  }

  private void lose(long storeId, String reason) {
    List<LogCursor> ends = storeId == CATALOG ? frontier.removeIf(_ -> true) : giveUp(storeId);
    if (!foundDropped.contains(storeId)) {
      listener.lost(new Loss(storeId, reason, ends));
    }
  }

  /** This node first if it has a replica, then the other holders, then those that may have had. */
  private List<Member> nodesOf(CatalogImage image, LogCursor cursor) {
    Optional<PartitionDescriptor> partition = image.partition(idOf(cursor));
    String self = logs.members().self().nodeId();
    List<Member> nodes = new ArrayList<>(logs.members().all());
    nodes.sort(
        Comparator.comparing((Member m) -> !partition.map(p -> p.isOn(m.nodeId())).orElse(true))
            .thenComparing(m -> !m.nodeId().equals(self)));
    return nodes;
  }

  /** Whether others have taken the partition's place in a store that still exists. */
  private static boolean isReplaced(CatalogImage image, LogCursor cursor) {
    long id = idOf(cursor);
    return image
        .find(storeOf(cursor))
        .filter(
            store ->
                store.formerPartition(id).isPresent()
                    || (id < image.nextPartitionId() && image.storeOf(id).isEmpty()))
        .isPresent();
  }

  private static boolean isStopped(CatalogImage image, LogCursor cursor) {
    return stateOf(image, cursor) != LogCursor.State.RUNNING;
  }

  private static LogCursor.State stateOf(CatalogImage image, LogCursor cursor) {
    long storeId = storeOf(cursor);
    if (storeId == CATALOG || storeId >= image.nextStoreId()) {
      return LogCursor.State.RUNNING;
    }
    StoreState state = image.find(storeId).map(StoreDescriptor::state).orElse(StoreState.PURGING);
    return state == StoreState.PURGING
        ? LogCursor.State.DELETED
        : state == StoreState.DROPPED ? LogCursor.State.STOPPED : LogCursor.State.RUNNING;
  }

  private static String name(CatalogImage image, LogCursor cursor) {
    return storeOf(cursor) == CATALOG
        ? "the catalog"
        : "partition "
            + idOf(cursor)
            + image.find(storeOf(cursor)).map(store -> " of store " + store.name()).orElse("");
  }
}
