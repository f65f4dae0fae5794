package io.tideline.server.backup.repository;

import com.google.common.collect.Sets;
import io.tideline.proto.internal.v1.ArchiveProgress;
import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.internal.v1.LogCursor;
import io.tideline.proto.internal.v1.PartitionLineage;
import io.tideline.proto.internal.v1.SnapshotFile;
import io.tideline.server.backup.storage.ObjectStore.Stored;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.backup.storage.TargetException.Kind;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads every object of a repository once against its checksums, and checks that each backup has
 * all its tables and log. It writes nothing, and may run beside backups and prunes.
 */
public final class Verification {

  /**
   * @param object its name in the repository; for a hole in a log, the partition's folder
   * @param backups the ids of those that need it for their own time
   */
  public record Problem(String object, Kind kind, String message, List<String> backups) {

    public boolean isDamagedTable() {
      return kind == Kind.DAMAGED && object.startsWith(Layout.TABLES + "/");
    }
  }

  public record Result(int backups, int objects, long bytes, List<Problem> problems) {}

  private record Finding(String object, Kind kind, String message, SortedSet<String> backups) {}

  /**
   * The log that a backup needs for its own time, or for the later ones.
   *
   * @param wrong what is found; it counts only if the backup is not pruned meanwhile
   */
  private record Need(String backupId, boolean isOwnTime, LogRanges ranges, List<Finding> wrong) {
    Need(String backupId, boolean isOwnTime, LogRanges ranges) {
      this(backupId, isOwnTime, ranges, new ArrayList<>());
    }
  }

  private final Repository repository;
  private final ProgressListener progress;

  /** By message. */
  private final Map<String, Finding> findings = new TreeMap<>();

  /** The listed objects that could not be read, by name. */
  private final Map<String, Finding> bad = new HashMap<>();

  private final Map<Long, PartitionLineage> lineages = new HashMap<>();
  private long doneBytes;
  private long totalBytes;

  private Verification(Repository repository, ProgressListener progress) {
    this.repository = repository;
    this.progress = progress;
  }

  /**
   * @param progress counts bytes
   */
  public static Result run(Repository repository, ProgressListener progress) throws IOException {
    return new Verification(repository, progress).run();
  }

  /**
   * Marks what a verification has found damaged, so that the next backup sends it again instead of
   * reusing it. Takes the marks from what has been mended otherwise, as from a copy of the target.
   *
   * @param earlier the result of {@link #marked} from before the verification
   * @return how many objects are marked now
   */
  public static int markDamaged(Repository repository, Set<String> earlier, Result result)
      throws IOException {
    Set<String> damaged =
        result.problems().stream()
            .filter(problem -> problem.kind() == Kind.DAMAGED)
            .map(Problem::object)
            .filter(DamageMarks::isReused)
            .collect(Collectors.toSet());
    for (String object : Sets.difference(damaged, earlier)) {
      repository.damageMarks().add(object);
    }
    for (String object : Sets.difference(earlier, damaged)) {
      repository.damageMarks().remove(object);
    }
    return damaged.size();
  }

  /** The objects that earlier verifications and restores have marked as damaged. */
  public static Set<String> marked(Repository repository) throws IOException {
    return repository.damageMarks().all();
  }

  /**
   * Deletes the tables that a verification has found damaged.
   *
   * @return their names
   */
  public static List<String> discardDamagedTables(Repository repository, Result result)
      throws IOException {
    List<String> discarded = new ArrayList<>();
    for (Problem problem : result.problems()) {
      if (problem.isDamagedTable()) {
        repository.store().delete(problem.object());
        discarded.add(problem.object());
      }
    }
    return discarded;
  }

  private Result run() throws IOException {
    // Manifests before the listing: whatever they name was written before them.
    List<String> unreadable = new ArrayList<>();
    List<BackupManifest> backups =
        repository.backups(
            (id, failure) -> {
              unreadable.add(id);
              found(Layout.backup(id), failure).backups().add(id);
            });
    Map<String, SnapshotFile> tables =
        backups.stream()
            .flatMap(Prune::filesOf)
            .collect(Collectors.toMap(Layout::table, file -> file, (first, _) -> first));
    ArchiveProgress archive = readableProgress();
    Map<String, Stored> objects = listAllButLog();
    totalBytes = objects.values().stream().mapToLong(Stored::size).sum();
    // The log is listed twice, so that only one partition's chunks are in memory.
    Map<Long, Long> logBytes = new TreeMap<>();
    for (long partition : repository.log().partitionIds()) {
      logBytes.put(partition, bytesOf(repository.log().chunks(partition)));
    }
    totalBytes += logBytes.values().stream().mapToLong(Long::longValue).sum();
    read(objects.values().stream().map(o -> new Reading(o.name(), o.size())).toList(), tables);

    List<Need> needs = new ArrayList<>();
    for (BackupManifest backup : backups) {
      boolean isNewest = backup.equals(backups.getLast());
      Need own =
          new Need(backup.getId(), true, new LogRanges(backup, backup.getLogEndsList(), lineages));
      LogRanges later = new LogRanges(backup, continuing(backup, archive, isNewest), lineages);
      needs.addAll(List.of(own, new Need(backup.getId(), false, later)));
    }
    for (Need need : needs) {
      need.ranges().byPartition().keySet().forEach(id -> logBytes.putIfAbsent(id, 0L));
      for (long partition : need.ranges().withoutLineage()) {
        String name = Layout.lineage(partition);
        need.wrong().add(bad.getOrDefault(name, missing(name)));
      }
    }
    int chunkCount = 0;
    for (Map.Entry<Long, Long> log : logBytes.entrySet()) {
      List<ChunkInfo> chunks = repository.log().chunks(log.getKey());
      chunkCount += chunks.size();
      totalBytes += bytesOf(chunks) - log.getValue();
      read(
          chunks.stream().map(c -> new Reading(Layout.chunk(c), c.storedBytes())).toList(), tables);
      needs.forEach(need -> checkLog(need, log.getKey(), chunks));
    }

    Set<String> notPruned = Set.copyOf(repository.backupIds());
    for (BackupManifest backup : backups) {
      if (notPruned.contains(backup.getId())) {
        checkTables(backup, objects.keySet());
      }
    }
    needs.stream().filter(need -> notPruned.contains(need.backupId())).forEach(this::report);
    List<Problem> problems =
        findings.values().stream()
            .map(f -> new Problem(f.object(), f.kind(), f.message(), List.copyOf(f.backups())))
            .toList();
    int backupCount = backups.size() + unreadable.size();
    return new Result(backupCount, objects.size() + chunkCount + backupCount, totalBytes, problems);
  }

  private ArchiveProgress readableProgress() throws IOException {
    try {
      return repository.log().progress().orElse(ArchiveProgress.getDefaultInstance());
    } catch (TargetException e) {
      found(Layout.PROGRESS, aboutContent(e));
      return ArchiveProgress.getDefaultInstance();
    }
  }

  private Map<String, Stored> listAllButLog() throws IOException {
    Map<String, Stored> objects = new LinkedHashMap<>();
    for (String folder :
        List.of(Layout.ACCESS, Layout.ERASURES, Layout.ARCHIVE, Layout.LINEAGE, Layout.TABLES)) {
      for (Stored object : repository.store().list(folder)) {
        if (Layout.isKnown(object.name())) {
          objects.put(object.name(), object);
        }
      }
    }
    return objects;
  }

  private void read(List<Reading> objects, Map<String, SnapshotFile> tables) throws IOException {
    try (ReadAhead<Reading, Optional<PartitionLineage>> results =
        new ReadAhead<>(objects, object -> object.size, object -> object.run(tables))) {
      for (Reading object : objects) {
        try {
          results.next().ifPresent(lineage -> lineages.put(lineage.getPartitionId(), lineage));
        } catch (TargetException e) {
          // A missing one counts only if a backup needs it: a prune may have swept it meanwhile.
          String name = object.name;
          bad.put(name, e.kind() == Kind.MISSING ? missing(name) : found(name, aboutContent(e)));
        }
        advance(object.size - object.readBytes);
      }
    }
  }

  private synchronized void advance(long bytes) {
    doneBytes += bytes;
    progress.update(doneBytes, totalBytes);
  }

  static TargetException aboutContent(TargetException failure) throws TargetException {
    if (failure.kind() != Kind.DAMAGED && failure.kind() != Kind.TOO_NEW) {
      throw failure;
    }
    return failure;
  }

  private void checkTables(BackupManifest backup, Set<String> present) {
    for (String name : Prune.filesOf(backup).map(Layout::table).toList()) {
      Finding finding = present.contains(name) ? bad.get(name) : missing(name);
      if (finding != null) {
        noted(finding).backups().add(backup.getId());
      }
    }
  }

  /**
   * The archive's cursors of the stores that a backup has, if it continues that without a gap. The
   * newest backup also answers for the live stores that began after it.
   */
  private static List<LogCursor> continuing(
      BackupManifest backup, ArchiveProgress archive, boolean isNewest) {
    if (RestorableTimes.through(backup, archive) != archive.getCompleteThroughMs()) {
      return List.of();
    }
    Set<Long> stores =
        backup.getPartitionsList().stream()
            .map(part -> part.getLineage().getStoreId())
            .collect(Collectors.toSet());
    return archive.getCursorsList().stream()
        .filter(
            cursor ->
                stores.contains(cursor.getLineage().getStoreId())
                    || (isNewest && cursor.getState() == LogCursor.State.RUNNING))
        .toList();
  }

  private void checkLog(Need need, long partition, List<ChunkInfo> chunks) {
    LogRanges.Range range = need.ranges().byPartition().get(partition);
    if (range == null) {
      return;
    }
    long reached = ArchivedLog.reach(chunks, range.after());
    if (reached < range.through()) {
      need.wrong().add(hole(partition, reached));
    }
    chunks.stream()
        .filter(range::overlaps)
        .flatMap(chunk -> Stream.ofNullable(bad.get(Layout.chunk(chunk))))
        .forEach(need.wrong()::add);
  }

  private void report(Need need) {
    for (Finding finding : need.wrong()) {
      Set<String> affected = noted(finding).backups();
      if (need.isOwnTime()) {
        affected.add(need.backupId());
      }
    }
  }

  private static long bytesOf(List<ChunkInfo> chunks) {
    return chunks.stream().mapToLong(ChunkInfo::storedBytes).sum();
  }

  private Finding missing(String name) {
    String message = repository.objects().where(name) + " is missing";
    return new Finding(name, Kind.MISSING, message, new TreeSet<>());
  }

  private Finding hole(long partition, long after) {
    String folder = Layout.log(partition);
    String message = repository.objects().where(folder) + " lacks entry " + (after + 1);
    return new Finding(folder, Kind.MISSING, message, new TreeSet<>());
  }

  private Finding found(String name, TargetException failure) {
    String message = String.valueOf(failure.getMessage());
    return noted(new Finding(name, failure.kind(), message, new TreeSet<>()));
  }

  private Finding noted(Finding finding) {
    return findings.computeIfAbsent(finding.message(), _ -> finding);
  }

  /** Reads one object on a thread of its own, discards the content, and tells how much it was. */
  private final class Reading extends OutputStream {
    private final String name;
    private final long size;
    private long readBytes;

    Reading(String name, long size) {
      this.name = name;
      this.size = size;
    }

    /** Returns the object if it is a lineage. */
    Optional<PartitionLineage> run(Map<String, SnapshotFile> tables) throws IOException {
      SnapshotFile table = tables.get(name);
      if (name.startsWith(Layout.LINEAGE + "/")) {
        return Optional.of(repository.objects().get(name, PartitionLineage.parser()));
      } else if (table == null) {
        repository.objects().copy(name, this);
      } else {
        repository.tables().copy(table, this);
      }
      return Optional.empty();
    }

    @Override
    public void write(int oneByte) {
      write(new byte[1], 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
      readBytes += length;
      advance(length);
    }
  }
}
