package io.tideline.server.backup.repository;

import com.google.protobuf.ByteString;
import io.tideline.lsm.EngineSnapshot.FileInfo;
import io.tideline.proto.internal.v1.ArchivedEntry;
import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.internal.v1.LogChunk;
import io.tideline.proto.internal.v1.PartitionBackup;
import io.tideline.proto.internal.v1.PartitionLineage;
import io.tideline.proto.internal.v1.SnapshotFile;
import io.tideline.server.clock.MonotonicClock;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.zip.CRC32C;

/** Fills a repository with backups of made-up files, without a cluster. */
public record SampleBackups(Repository repository) {
  public static final String CLUSTER = "00000000-0000-4000-8000-000000000001";
  public static final long DAY = 86_400_000;

  /** 2026-01-01, midnight UTC. */
  public static final long START = 1_767_225_600_000L;

  /** On three days, with the tables 1 2, 1 2 3 and 1 4, and an unbroken log. Returns the ids. */
  public List<String> three() throws IOException {
    for (long first = 11; first < 40; first += 5) {
      chunk(1, first, first + 4);
    }
    return List.of(
        backup(START, partition(lineage(1), 10, 15, table(1), table(2))),
        backup(START + DAY, partition(lineage(1), 20, 25, table(1), table(2), table(3))),
        backup(START + 2 * DAY, partition(lineage(1), 30, 35, table(1), table(4))));
  }

  public static Prune.Result prune(Repository repository, Prune.Choice choice) throws IOException {
    return Prune.run(repository, choice, false, MonotonicClock.SYSTEM, ProgressListener.NONE);
  }

  static byte[] content(long fileId, int size) {
    byte[] content = new byte[size];
    new Random(fileId).nextBytes(content);
    return content;
  }

  static SnapshotFile describe(long fileId, int size) {
    CRC32C crc = new CRC32C();
    crc.update(content(fileId, size));
    int sum = (int) crc.getValue();
    return Tables.describe(new FileInfo(fileId + ".sst", size, sum, new UUID(1, 2), fileId, ~sum));
  }

  SnapshotFile table(long fileId) throws IOException {
    return table(fileId, 20);
  }

  SnapshotFile table(long fileId, int size) throws IOException {
    SnapshotFile file = describe(fileId, size);
    if (!repository.tables().has(file)) {
      repository.tables().put(file, new ByteArrayInputStream(content(fileId, size)));
    }
    return file;
  }

  ChunkInfo chunk(long partition, long first, long last) throws IOException {
    return repository
        .log()
        .put(
            LogChunk.newBuilder()
                .setPartitionId(partition)
                .setFirstIndex(first)
                .setLastIndex(last)
                .setFirstTimeMs(START + first)
                .setLastTimeMs(START + last)
                .addEntries(
                    ArchivedEntry.newBuilder()
                        .setIndex(first)
                        .setTerm(1)
                        .setData(ByteString.copyFromUtf8("a private word")))
                .build());
  }

  static PartitionLineage lineage(long partition, Long... parents) {
    return PartitionLineage.newBuilder()
        .setPartitionId(partition)
        .setStoreId(1)
        .addAllParentIds(List.of(parents))
        .setFirstIndex(1)
        .build();
  }

  static PartitionBackup partition(
      PartitionLineage lineage, long index, long lastIndex, SnapshotFile... files) {
    return PartitionBackup.newBuilder()
        .setLineage(lineage)
        .setNodeId("node-1")
        .setIndex(index)
        .setTerm(1)
        .setLastIndex(lastIndex)
        .addAllFiles(List.of(files))
        .build();
  }

  static BackupManifest manifest(long timeMillis, PartitionBackup... partitions) {
    return BackupManifest.newBuilder()
        .setId(Repository.backupId(timeMillis))
        .setClusterId(CLUSTER)
        .setClusterVersion("0.3")
        .setStartedMs(timeMillis - 1_000)
        .setTimeMs(timeMillis)
        .addAllPartitions(List.of(partitions))
        .build();
  }

  String backup(long timeMillis, PartitionBackup... partitions) throws IOException {
    BackupManifest backup = manifest(timeMillis, partitions);
    try (Lease lease = repository.lease(Lease.Purpose.BACKUP, MonotonicClock.SYSTEM)) {
      repository.putBackup(backup, lease);
    }
    return backup.getId();
  }
}
