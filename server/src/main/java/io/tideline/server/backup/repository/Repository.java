package io.tideline.server.backup.repository;

import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.internal.v1.PartitionBackup;
import io.tideline.proto.internal.v1.RepositoryMarker;
import io.tideline.proto.internal.v1.SnapshotFile;
import io.tideline.server.backup.storage.ObjectStore;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.backup.storage.TargetException.Kind;
import io.tideline.server.backup.storage.TargetSettings;
import io.tideline.server.clock.MonotonicClock;
import java.io.Closeable;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The backups of one cluster at one target. What is wrong with the target or its content is a
 * {@link TargetException}, whose message is meant for the user.
 *
 * <p>Threading: safe for many threads, and for many processes that take {@link Lease leases}.
 */
public final class Repository implements Closeable {
  private static final DateTimeFormatter ID =
      DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss-SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

  private static final String FOREIGN_ADVICE =
      ". If its stores are missing here, `tideline restore` brings them back. For new backups,"
          + " give each cluster a folder or prefix of its own in backup.target";

  private final ObjectStore store;
  private final CheckedObjects objects;
  private final RepositoryMarker marker;
  private final boolean isEncrypted;

  private Repository(ObjectStore store, @Nullable RepositoryKey key, RepositoryMarker marker) {
    this.store = store;
    this.objects = new CheckedObjects(store, key);
    this.marker = marker;
    this.isEncrypted = key != null;
  }

  /** Opens the repository of any cluster. It writes nothing. */
  public static Repository open(String target, TargetSettings settings) throws IOException {
    RepositoryKey key = keyOf(settings);
    return open(ObjectStore.of(target, settings), key, null);
  }

  /** Opens a repository for backups, log and prunes, and creates it if the target is empty. */
  public static Repository openOwn(String target, TargetSettings settings, Owner owner)
      throws IOException {
    RepositoryKey key = keyOf(settings);
    ObjectStore store = ObjectStore.of(target, settings);
    try {
      Marker.create(store, owner.clusterId(), owner.foundingMillis(), key);
      RepositoryMarker found = Marker.read(store, key);
      new Repository(store, key, found).requireOwnedBy(owner);
      store.restrict();
      RepositoryMarker own = found.toBuilder().setFoundingMs(owner.foundingMillis()).build();
      if (!own.equals(found)) {
        Marker.write(store, own);
      }
      return new Repository(store, key, own);
    } catch (IOException | RuntimeException e) {
      store.close();
      throw e;
    }
  }

  /**
   * Opens the repository of any founding of a cluster, and creates it if the target is empty. That
   * is for erasures: they replace nothing, and must also reach the backups of an earlier founding.
   */
  public static Repository openOrCreate(String target, TargetSettings settings, String clusterId)
      throws IOException {
    RepositoryKey key = keyOf(settings);
    return open(ObjectStore.of(target, settings), key, clusterId);
  }

  /**
   * Takes over a store, and closes it on failure.
   *
   * @param writer the id of the cluster that will add to it; null for none
   */
  public static Repository open(
      ObjectStore store, @Nullable RepositoryKey key, @Nullable String writer) throws IOException {
    try {
      if (writer != null) {
        Marker.create(store, writer, 0, key);
      }
      Repository repository = new Repository(store, key, Marker.read(store, key));
      if (writer != null) {
        repository.requireOf(writer);
      }
      return repository;
    } catch (IOException | RuntimeException e) {
      store.close();
      throw e;
    }
  }

  /** Refuses the repository of another cluster. */
  public void requireOf(String cluster) throws TargetException {
    if (!cluster.equals(clusterId())) {
      throw new TargetException(
          Kind.FOREIGN,
          store.location()
              + (" holds the backups of cluster "
                  + clusterId()
                  + ", but this is cluster "
                  + cluster)
              + FOREIGN_ADVICE);
    }
  }

  /** Also refuses the repository of another founding of the same cluster. */
  public void requireOwnedBy(Owner owner) throws IOException {
    requireOf(owner.clusterId());
    boolean isOwn =
        marker.getFoundingMs() == 0
            ? owner.hasRunUnnamed() || backupIds().isEmpty()
            : marker.getFoundingMs() == owner.foundingMillis();
    if (!isOwn) {
      throw new TargetException(
          Kind.FOREIGN,
          store.location()
              + " holds the backups of another cluster with the same id, as after a loss of all disks"
              + FOREIGN_ADVICE);
    }
  }

  private static @Nullable RepositoryKey keyOf(TargetSettings settings) throws TargetException {
    return settings.keyFile() == null ? null : RepositoryKey.read(settings.keyFile());
  }

  /** The id of the backup for a time. Ids sort as their times do. */
  public static String backupId(long timeMillis) {
    return ID.format(Instant.ofEpochMilli(timeMillis));
  }

  /** Names the target in messages. */
  public String location() {
    return store.location();
  }

  public String clusterId() {
    return marker.getClusterId();
  }

  public boolean isEncrypted() {
    return isEncrypted;
  }

  public Tables tables() {
    return new Tables(store, objects);
  }

  public ArchivedLog log() {
    return new ArchivedLog(store, objects);
  }

  /** Take it before the first look at the repository. It waits while a prune is running. */
  public Lease lease(Lease.Purpose purpose, MonotonicClock clock) throws IOException {
    return Lease.take(store, clock, purpose);
  }

  /** Refuses a target that has the same name as another node's, but not that node's lease. */
  public void requireLease(String name) throws IOException {
    if (store.list(Layout.LEASES).stream().noneMatch(lease -> lease.name().equals(name))) {
      throw new TargetException(
          Kind.FOREIGN, location() + " lacks " + name + ", so the nodes do not share it");
    }
  }

  /** Refuses a file that another node has uploaded, unless this one finds it and may read it. */
  public void requireReadable(SnapshotFile file) throws IOException {
    String name = Layout.table(file);
    if (!tables().has(file)) {
      throw new TargetException(Kind.MISSING, objects.where(name) + " has not arrived");
    }
    var _ = objects.formatOf(name);
  }

  /** Makes a backup visible, unless its lease has lapsed or one of its files is not there. */
  public void putBackup(BackupManifest backup, Lease lease) throws IOException {
    Predicate<SnapshotFile> isPresent = tables().present();
    for (PartitionBackup partition : backup.getPartitionsList()) {
      for (SnapshotFile file : partition.getFilesList()) {
        if (!isPresent.test(file)) {
          throw new TargetException(
              Kind.MISSING,
              objects.where(Layout.table(file))
                  + " vanished, or was found damaged, during the backup; try again");
        }
      }
    }
    lease.whileHeld(() -> objects.put(Layout.backup(backup.getId()), backup.toByteArray()));
  }

  /** Oldest first. Reads no manifest. */
  public List<String> backupIds() throws IOException {
    return namesIn(Layout.BACKUPS);
  }

  public BackupManifest backup(String id) throws IOException {
    return objects.get(Layout.backup(id), BackupManifest.parser());
  }

  /** All backups, oldest first. Fails if a manifest is damaged. */
  public List<BackupManifest> backups() throws IOException {
    List<TargetException> failures = new ArrayList<>();
    List<BackupManifest> backups = backups((_, failure) -> failures.add(failure));
    if (!failures.isEmpty()) {
      throw failures.getFirst();
    }
    return backups;
  }

  /**
   * The backups whose manifests can be read, oldest first.
   *
   * @param unreadable is told the ids of the others
   */
  public List<BackupManifest> backups(BiConsumer<String, TargetException> unreadable)
      throws IOException {
    List<BackupManifest> backups = new ArrayList<>();
    List<String> ids = backupIds();
    try (ReadAhead<String, BackupManifest> manifests = new ReadAhead<>(ids, this::backup)) {
      for (String id : ids) {
        try {
          backups.add(manifests.next());
        } catch (TargetException e) {
          if (e.kind() == Kind.DAMAGED || e.kind() == Kind.TOO_NEW) {
            unreadable.accept(id, e);
          } else if (e.kind() != Kind.MISSING || backupIds().contains(id)) {
            throw e;
          }
        }
      }
    }
    backups.sort(Comparator.comparingLong(BackupManifest::getTimeMs));
    return backups;
  }

  /**
   * Keeps a record of an erasure, which is never pruned.
   *
   * @param name up to 200 ASCII letters, digits, '.', '_' and '-'; it is not encrypted
   */
  public void putErasure(String name, byte[] content) throws IOException {
    objects.put(Layout.erasure(name), content);
  }

  public List<String> erasureNames() throws IOException {
    return namesIn(Layout.ERASURES);
  }

  public byte[] erasure(String name) throws IOException {
    return objects.get(Layout.erasure(name));
  }

  private List<String> namesIn(String folder) throws IOException {
    return store.list(folder).stream()
        .map(ObjectStore.Stored::name)
        .filter(Layout::isKnown)
        .map(Layout::lastPart)
        .toList();
  }

  DamageMarks damageMarks() {
    return new DamageMarks(store, objects);
  }

  ObjectStore store() {
    return store;
  }

  CheckedObjects objects() {
    return objects;
  }

  @Override
  public void close() throws IOException {
    store.close();
  }
}
