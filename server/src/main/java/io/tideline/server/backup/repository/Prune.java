package io.tideline.server.backup.repository;

import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.internal.v1.SnapshotFile;
import io.tideline.server.backup.storage.ObjectStore;
import io.tideline.server.backup.storage.ObjectStore.Stored;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.backup.storage.TargetException.Kind;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.job.TaskGroup;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Deletes backups, and then sweeps the tables and the log that no remaining backup needs. Manifests
 * go first, so a prune that is interrupted leaves only whole backups, and the next one completes
 * it.
 */
public final class Prune {

  /** The archive writes without a lease, but none of its uploads rests for this long. */
  private static final long ABANDONED_UPLOAD_MILLIS = 3_600_000;

  /**
   * Which backups go. The newest one that has all its tables always stays, and so does the last one
   * of a store that later ones could not read. Those of an earlier founding go only by their ids.
   *
   * @param keepCount so many of the newest stay; 0 for no such rule
   * @param keepSinceMillis those of this time and later stay; {@link Long#MAX_VALUE} for no such
   *     rule
   * @param ids these go, whatever the rules say
   */
  public record Choice(int keepCount, long keepSinceMillis, Set<String> ids) {
    public Choice {
      ids = Set.copyOf(ids);
    }

    /** Keeps what either rule keeps; without any rule, everything. */
    public static Choice keeping(int count, long sinceMillis) {
      return new Choice(count, sinceMillis, Set.of());
    }

    public static Choice deleting(Set<String> ids) {
      return new Choice(0, Long.MAX_VALUE, ids);
    }

    private boolean hasRule() {
      return keepCount > 0 || keepSinceMillis != Long.MAX_VALUE;
    }
  }

  /**
   * @param whyNotSwept empty if the sweep took place
   */
  public record Result(
      List<String> deleted,
      List<String> kept,
      int sweptObjects,
      long sweptBytes,
      String whyNotSwept) {}

  private final Repository repository;
  private final ObjectStore store;
  private final ProgressListener progress;
  private int sweptObjects;
  private long sweptBytes;

  private Prune(Repository repository, ProgressListener progress) {
    this.progress = progress;
    this.repository = repository;
    this.store = repository.store();
  }

  /**
   * @param isDryRun only tells what would go
   * @param progress counts swept objects, of an estimated total
   */
  public static Result run(
      Repository repository,
      Choice choice,
      boolean isDryRun,
      MonotonicClock clock,
      ProgressListener progress)
      throws IOException {
    Prune prune = new Prune(repository, progress);
    try {
      if (isDryRun) {
        return prune.sweep(prune.plan(choice, ""), _ -> {});
      }
      try (Lease lease = Lease.announce(repository.store(), clock, Lease.Purpose.PRUNE)) {
        return prune.runUnder(lease, choice);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException(
          "interrupted while " + repository.location() + " was pruned");
    }
  }

  private Result runUnder(Lease lease, Choice choice) throws IOException, InterruptedException {
    Lease.Others others = lease.others();
    if (others.live().stream().anyMatch(other -> Lease.isFor(Lease.Purpose.PRUNE, other))) {
      throw new TargetException(
          Kind.UNAVAILABLE,
          "another prune of "
              + store.location()
              + " is running, or was killed in the last five minutes; try again later");
    }
    Plan plan =
        plan(
            choice,
            others.live().isEmpty()
                ? ""
                : "a backup or restore is running, or was killed in the last five minutes");
    Result result = carryOut(plan, lease);
    for (Stored lapsed : others.lapsed()) {
      store.delete(lapsed.name());
    }
    if (others.live().isEmpty()) {
      store.discardUploads(others.nowMillis() - ABANDONED_UPLOAD_MILLIS);
    }
    return result;
  }

  private Result carryOut(Plan plan, Lease lease) throws IOException, InterruptedException {
    // Platform threads, because each deletion in a folder waits for the disk.
    try (TaskGroup tasks =
        new TaskGroup(
            Thread.ofPlatform().daemon().name("backup-prune"), Transfers.SMALL_PARALLEL)) {
      Deletion deletion = name -> tasks.start(() -> lease.whileHeld(() -> store.delete(name)));
      for (String id : plan.deleted()) {
        deletion.delete(Layout.backup(id));
      }
      tasks.join();
      Result result = sweep(plan, deletion);
      tasks.join();
      return result;
    }
  }

  private record Plan(
      List<String> deleted, List<String> keptIds, List<BackupManifest> kept, String whyNotSwept) {}

  private interface Deletion {
    void delete(String name) throws IOException, InterruptedException;
  }

  /**
   * @param obstacle why nothing may be swept; empty if there is no such reason
   */
  private Plan plan(Choice choice, String obstacle) throws IOException {
    Set<String> unreadable = new TreeSet<>();
    List<BackupManifest> backups = repository.backups((id, _) -> unreadable.add(id));
    Set<String> all = new TreeSet<>(unreadable);
    backups.forEach(backup -> all.add(backup.getId()));
    for (String id : choice.ids()) {
      if (!all.contains(id)) {
        throw new TargetException(
            Kind.MISSING,
            store.location() + " has no backup " + id + "; `tideline backup list` shows the ids");
      }
    }
    List<BackupManifest> kept = choose(backups, choice);
    unreadable.removeAll(choice.ids());
    Set<String> keptIds = new TreeSet<>(unreadable);
    kept.forEach(backup -> keptIds.add(backup.getId()));
    all.removeAll(keptIds);

    String whyNotSwept =
        unreadable.isEmpty()
            ? obstacle
            : "it is unknown what the unreadable backup "
                + unreadable.iterator().next()
                + " needs; delete it by its id";
    return new Plan(List.copyOf(all), List.copyOf(keptIds), kept, whyNotSwept);
  }

  /**
   * Backups that lack a table, or have a damaged one, do not count: they must not push whole ones
   * out.
   */
  private List<BackupManifest> choose(List<BackupManifest> backups, Choice choice)
      throws IOException {
    Predicate<SnapshotFile> isPresent = repository.tables().present();
    Predicate<BackupManifest> isWhole = backup -> filesOf(backup).allMatch(isPresent);
    List<BackupManifest> kept = new ArrayList<>();
    List<BackupManifest> inherited = Foundings.inherited(backups);
    Set<Long> failedStores =
        new HashSet<>(backups.isEmpty() ? List.of() : backups.getLast().getFailedStoreIdsList());
    int wholeCount = 0;
    for (BackupManifest backup : backups.reversed()) {
      boolean isLastOfAStore =
          failedStores.removeIf(id -> !backup.getFailedStoreIdsList().contains(id));
      boolean isWanted =
          !choice.hasRule()
              || isLastOfAStore
              || inherited.contains(backup)
              || wholeCount < Math.max(1, choice.keepCount())
              || backup.getTimeMs() >= choice.keepSinceMillis();
      if (isWanted && !choice.ids().contains(backup.getId())) {
        kept.addFirst(backup);
        wholeCount += isWhole.test(backup) ? 1 : 0;
      }
    }
    if (!backups.isEmpty()
        && (kept.isEmpty() || (wholeCount == 0 && backups.stream().anyMatch(isWhole)))) {
      throw new TargetException(
          Kind.INVALID,
          "this would delete the last usable backup in "
              + store.location()
              + ", so nothing was deleted; make a new backup first");
    }
    return kept;
  }

  /** Lists a few folders at a time: the tables, and then each partition's log. */
  private Result sweep(Plan plan, Deletion deletion) throws IOException, InterruptedException {
    if (plan.whyNotSwept().isEmpty()) {
      List<Long> partitions = repository.log().partitionIds();
      NeededLog needed = new NeededLog(plan.kept(), repository.log().lineages());
      sweep(needlessTables(plan.kept()), deletion, partitions.size());
      try (ReadAhead<Long, List<Stored>> logs =
          new ReadAhead<>(partitions, id -> store.list(Layout.log(id)))) {
        for (int done = 1; logs.hasNext(); done++) {
          List<Stored> garbage = needed.needless(logs.next());
          sweep(garbage, deletion, (double) (partitions.size() - done) / (done + 1));
        }
      }
    }
    return new Result(plan.deleted(), plan.keptIds(), sweptObjects, sweptBytes, plan.whyNotSwept());
  }

  /**
   * @param shareLeft the folders that follow, divided by those so far
   */
  private void sweep(List<Stored> garbage, Deletion deletion, double shareLeft)
      throws IOException, InterruptedException {
    long total = Math.round((sweptObjects + garbage.size()) * (1 + shareLeft));
    for (Stored object : garbage) {
      deletion.delete(object.name());
      sweptBytes += object.size();
      progress.update(++sweptObjects, total);
    }
  }

  private List<Stored> needlessTables(List<BackupManifest> kept) throws IOException {
    Set<String> named =
        kept.stream().flatMap(Prune::filesOf).map(Layout::table).collect(Collectors.toSet());
    List<Stored> needless =
        store.list(Layout.TABLES).stream()
            .filter(table -> Layout.isKnown(table.name()) && !named.contains(table.name()))
            .toList();
    // A mark goes only in a later prune than its table, which a backup would otherwise reuse.
    Set<String> staying = new HashSet<>(named);
    needless.forEach(table -> staying.add(table.name()));
    Stream<Stored> marks =
        repository.damageMarks().all().stream()
            .filter(object -> object.startsWith(Layout.TABLES) && !staying.contains(object))
            .map(object -> new Stored(DamageMarks.markOf(object), 0, 0));
    return Stream.concat(needless.stream(), marks).toList();
  }

  static Stream<SnapshotFile> filesOf(BackupManifest backup) {
    return backup.getPartitionsList().stream().flatMap(part -> part.getFilesList().stream());
  }
}
