package io.tideline.server.backup.replay;

import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.KeyRange;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ArchiveProgress;
import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.repository.RestorableTimes;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.catalog.DetachedCatalog;
import io.tideline.server.partition.PartitionDisks;
import io.tideline.server.partition.PartitionHost;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A cluster's content at one time, made of a repository. Each partition has the entries up to the
 * first that is stamped later.
 *
 * <p>Every object is verified before it is used. What is wrong with one is a {@link
 * TargetException}, whose message is meant for the user.
 *
 * <p>Threading: confined. Lifetime: {@link #close} deletes the work directory with all that is left
 * in it. The caller holds a lease on the repository, and closes that.
 */
public final class Replay implements Closeable {

  private static final long CATALOG_STORE = 0;

  /** A refusal names the newest so many spans of time. */
  private static final int SPANS_SHOWN = 5;

  /**
   * The partitions that a store had at the time.
   *
   * @param parts in key order; they cover all keys exactly once
   */
  public record StorePlan(List<Part> parts) {}

  /** One partition at the time. */
  public static final class Part {
    private final Ancestry.Node node;
    private final EngineMaker.Setting setting;

    /** Shared by the parts of a plan. */
    private final EngineMaker whole;

    private Part(Ancestry.Node node, EngineMaker.Setting setting, EngineMaker whole) {
      this.node = node;
      this.setting = setting;
      this.whole = whole;
    }

    Ancestry.Node node() {
      return node;
    }

    /** In the cluster that was backed up. */
    public long partitionId() {
      return node.id();
    }

    public KeyRange range() {
      return node.range();
    }

    /** An estimate from the backup's tables, without the log. */
    public long bytes() {
      return node.bytes();
    }

    /** The part of {@link #bytes} in cold tables. */
    public long coldBytes() {
      return node.coldBytes();
    }

    /** An estimate of the log that is replayed. Tables made of it may be much smaller. */
    public long logBytes() {
      return node.logBytes();
    }
  }

  private final Repository repository;
  private final Path workDirectory;
  private final EngineResources resources;
  private final EngineOptions options;

  /** Of the backups that are not after the time, oldest first. */
  private final List<String> backupIds;

  private final BackupManifest backup;
  private final long timeMillis;
  private CatalogImage catalog = CatalogImage.EMPTY;
  private int directories;

  /** Read when it is first needed: the time of a backup is restored without it. */
  private @Nullable ArchiveProgress archive;

  private Replay(
      Repository repository,
      OptionalLong time,
      Path workDirectory,
      EngineResources resources,
      EngineOptions options)
      throws IOException {
    this.repository = repository;
    this.workDirectory = workDirectory;
    this.resources = resources;
    this.options = options;
    List<String> all = repository.backupIds();
    if (all.isEmpty()) {
      throw new TargetException(
          TargetException.Kind.MISSING, repository.location() + " has no backup");
    }
    String last = time.isPresent() ? Repository.backupId(time.getAsLong()) : all.getLast();
    this.backupIds = all.stream().filter(id -> id.compareTo(last) <= 0).toList();
    if (backupIds.isEmpty()) {
      throw notCovered(time.orElseThrow(), "the cluster", "");
    }
    this.backup = repository.backup(backupIds.getLast());
    this.timeMillis =
        time.isPresent() ? time.getAsLong() : RestorableTimes.through(backup, archive());
  }

  /**
   * Replays the catalog.
   *
   * @param time empty for the newest that the repository has of all stores
   * @param workDirectory belongs to the replay; it is created
   * @throws NotCoveredException if no backup is of this time, and no archived log reaches it
   */
  public static Replay open(
      Repository repository,
      OptionalLong time,
      Path workDirectory,
      EngineResources resources,
      EngineOptions options)
      throws IOException {
    Replay replay = new Replay(repository, time, workDirectory, resources, options);
    resources.fileSystem().createDirectories(workDirectory);
    try {
      replay.replayCatalog();
      return replay;
    } catch (IOException | RuntimeException e) {
      try {
        replay.close();
      } catch (IOException closing) {
        e.addSuppressed(closing);
      }
      throw e;
    }
  }

  private void replayCatalog() throws IOException {
    Path files = make(plan(CATALOG_STORE, "the cluster", backup, options).parts().getFirst());
    try (Engine engine = Engine.open(files, options, resources)) {
      catalog = DetachedCatalog.image(engine);
    }
    PartitionDisks.deleteTree(resources.fileSystem(), files);
  }

  public long timeMillis() {
    return timeMillis;
  }

  /** The newest backup that is not after the time. */
  public BackupManifest backup() {
    return backup;
  }

  /** Stores and accounts at the time. A store's partitions are those of its {@link #plan}. */
  public CatalogImage catalog() {
    return catalog;
  }

  /**
   * Reads no table, and only lists the log.
   *
   * @param storeId of a store in the {@link #catalog}
   * @throws NotCoveredException if the archive lacks part of this store's log
   */
  public StorePlan plan(long storeId) throws IOException {
    StoreDescriptor store =
        catalog
            .find(storeId)
            .orElseThrow(() -> new IllegalArgumentException("there was no store " + storeId));
    return plan(
        storeId,
        "store " + store.name(),
        baseOf(store),
        PartitionHost.optionsFor(options, store.options().getTtlMs()));
  }

  /**
   * If the backup could not read a store: the newest time that earlier ones and the archive have of
   * it, or 0 for none.
   */
  OptionalLong lastTimeOfFailed(StoreDescriptor store) throws IOException {
    if (!backup.getFailedStoreIdsList().contains(store.storeId())) {
      return OptionalLong.empty();
    }
    BackupManifest base = baseOf(store);
    long archived = Coverage.of(base, archive(), store.storeId()).throughMillis();
    boolean isInBase = !Coverage.of(base, store.storeId()).ends().isEmpty();
    return OptionalLong.of(
        Math.max(isInBase ? base.getTimeMs() : 0, Math.min(archived, backup.getTimeMs() - 1)));
  }

  /** A backup leaves out a store that is dropped at its time, so an earlier one may have it. */
  private BackupManifest baseOf(StoreDescriptor store) throws IOException {
    for (String id : backupIds.reversed()) {
      BackupManifest base = id.equals(backup.getId()) ? backup : repository.backup(id);
      if (store.createTimeMillis() > base.getTimeMs()
          || !Coverage.of(base, store.storeId()).ends().isEmpty()) {
        return base;
      }
    }
    return backup;
  }

  private StorePlan plan(long storeId, String what, BackupManifest base, EngineOptions ofStore)
      throws IOException {
    Coverage coverage = Coverage.of(base, storeId);
    if (timeMillis > base.getTimeMs() || coverage.ends().isEmpty()) {
      coverage = Coverage.of(base, archive(), storeId);
      if (!coverage.reaches(timeMillis)) {
        throw notCovered(timeMillis, what, coverage.gap());
      }
    }
    EngineMaker.Setting setting =
        new EngineMaker.Setting(
            repository,
            base.getStartedMs(),
            timeMillis,
            resources,
            ofStore,
            () -> workDirectory.resolve("engine-" + ++directories));
    EngineMaker whole = new EngineMaker(setting, List.of());
    return new StorePlan(
        Ancestry.inUse(repository, base, coverage.ends(), timeMillis).stream()
            .map(node -> new Part(node, setting, whole))
            .toList());
  }

  /**
   * Makes a partition's engine. Its log position is the one that the partition had. It may have a
   * seal and members of the old cluster.
   *
   * @return a closed engine in the work directory, for the caller to move or delete
   */
  public Path make(Part part) throws IOException {
    return make(part, part.whole);
  }

  /**
   * As {@link #make(Part)}, with some timelines only. Of the tables it fetches the indexes, and the
   * blocks that hold these timelines.
   *
   * @param only ranges that do not overlap; at least one
   */
  public Path make(Part part, List<KeyRange> only) throws IOException {
    if (only.isEmpty()) {
      throw new IllegalArgumentException("no key range is wanted of partition " + part.node.id());
    }
    EngineMaker maker = new EngineMaker(part.setting, only);
    Path made = make(part, maker);
    maker.discardWaiting();
    return made;
  }

  private static Path make(Part part, EngineMaker maker) throws IOException {
    try {
      return maker.make(part.node);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException(
          "interrupted while partition " + part.node.id() + " was made");
    }
  }

  private ArchiveProgress archive() throws IOException {
    if (archive == null) {
      archive = repository.log().progress().orElse(ArchiveProgress.getDefaultInstance());
    }
    return archive;
  }

  private NotCoveredException notCovered(long wantedMillis, String what, String gap)
      throws IOException {
    List<RestorableTimes.Span> spans =
        RestorableTimes.of(repository.backups((_, _) -> {}), archive());
    int hidden = Math.max(0, spans.size() - SPANS_SHOWN);
    return new NotCoveredException(
        "%s cannot restore %s to %s%s. It can restore %s%s%s"
            .formatted(
                repository.location(),
                what,
                Instant.ofEpochMilli(wantedMillis),
                gap.isEmpty() ? "" : ", because the archive has a gap: " + gap,
                spans.stream().skip(hidden).map(Replay::show).collect(Collectors.joining(", ")),
                hidden == 0 ? "" : ", and earlier times that `tideline backup list` shows",
                archive().getCompleteFromMs() == 0
                    ? ". Times between backups need the setting backup.archive"
                    : ""));
  }

  private static String show(RestorableTimes.Span span) {
    Instant from = Instant.ofEpochMilli(span.fromMillis());
    return span.fromMillis() == span.throughMillis()
        ? from.toString()
        : "any time from " + from + " through " + Instant.ofEpochMilli(span.throughMillis());
  }

  @Override
  public void close() throws IOException {
    FileSystem fileSystem = resources.fileSystem();
    if (fileSystem.exists(workDirectory)) {
      PartitionDisks.deleteTree(fileSystem, workDirectory);
    }
  }
}
