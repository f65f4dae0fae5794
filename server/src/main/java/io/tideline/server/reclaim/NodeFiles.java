package io.tideline.server.reclaim;

import io.tideline.lsm.fs.FileSystem;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.CatalogReplica;
import io.tideline.server.health.FailingWork;
import io.tideline.server.log.GroupLog;
import io.tideline.server.partition.PartitionDisks;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.transfer.SnapshotTransfers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The places where a node keeps data of partitions. Safe for many threads. */
public record NodeFiles(
    FileSystem fileSystem,
    Catalog catalog,
    CatalogReplica catalogReplica,
    PartitionHost partitions,
    GroupLog log,
    SnapshotTransfers transfers,
    FailingWork failing) {

  /** Beside a partition's directory, while the partition is made or goes to another disk. */
  private static final Pattern INTERIM = Pattern.compile("([0-9]{1,18})\\..+");

  CatalogImage image() {
    return catalog.image();
  }

  static boolean cools(StoreDescriptor store) {
    return store.options().getColdAfterMs() > 0;
  }

  static boolean cools(CatalogImage image, long partitionId) {
    return image.storeOf(partitionId).filter(NodeFiles::cools).isPresent();
  }

  Optional<PartitionReplica> replica(long partitionId) {
    return partitionId == PartitionHost.CATALOG_PARTITION
        ? catalogReplica.replica()
        : partitions.find(partitionId);
  }

  /** Those that run, the catalog's included. */
  List<PartitionReplica> replicas() {
    return Stream.concat(catalogReplica.replica().stream(), partitions.replicas().stream())
        .toList();
  }

  /** The partitions that run here, or have a directory, a snapshot or entries in the log. */
  Set<Long> present() throws IOException {
    Set<Long> ids = new TreeSet<>(partitions.stored());
    ids.add(PartitionHost.CATALOG_PARTITION);
    partitions.replicas().forEach(replica -> ids.add(replica.partitionId()));
    log.groups().stream().filter(id -> hasLogThrough(id, Long.MAX_VALUE)).forEach(ids::add);
    ids.addAll(transfers.offers().values());
    return ids;
  }

  /** Whether the partition's log has an entry at or before an index. */
  boolean hasLogThrough(long partitionId, long index) {
    return log.existing(partitionId)
        .filter(group -> group.firstIndex() <= Math.min(index, group.lastIndex()))
        .isPresent();
  }

  /** As {@link Reclaimer#setAside}. */
  List<Path> setAside() throws IOException {
    List<Path> places = new ArrayList<>();
    places.add(Objects.requireNonNull(log.directory().getParent()));
    places.add(log.directory());
    partitions.disks().all().forEach(disk -> places.add(disk.directory()));
    List<Path> found = new ArrayList<>();
    for (Path place : places) {
      fileSystem.list(place).stream()
          .filter(name -> name.startsWith(PartitionDisks.ASIDE))
          .forEach(name -> found.add(place.resolve(name)));
    }
    return found;
  }

  /** The partitions that have interim directories. */
  Set<Long> inTransit() throws IOException {
    Set<Long> ids = new TreeSet<>();
    for (PartitionDisks.Disk disk : partitions.disks().all()) {
      for (String name : fileSystem.list(disk.directory())) {
        Matcher interim = INTERIM.matcher(name);
        if (interim.matches()) {
          ids.add(Long.parseLong(interim.group(1)));
        }
      }
    }
    return ids;
  }
}
