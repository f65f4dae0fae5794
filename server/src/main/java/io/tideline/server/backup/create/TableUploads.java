package io.tideline.server.backup.create;

import io.tideline.lsm.EngineSnapshot.FileInfo;
import io.tideline.proto.internal.v1.SnapshotFile;
import io.tideline.proto.internal.v1.UploadGrant;
import io.tideline.server.backup.repository.Lease;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.repository.Tables;
import io.tideline.server.cluster.Member;
import io.tideline.server.job.TaskGroup;
import io.tideline.server.transfer.OfferedSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;

/**
 * Sends the files of one backup's snapshots that the target lacks. The node that has a file uploads
 * it if it is among the {@link Uploaders}. Otherwise this node reads it, over the network if need
 * be.
 *
 * <p>Threading: safe for many threads.
 */
final class TableUploads {

  /** Of each node. Enough to hide the syncs of a folder and the round trips to S3. */
  static final int STREAMS_MAX = 4;

  /** Without a fixed rate, grants only tell the progress, so few are needed. */
  private static final int GRANT_BYTES = 4 << 20;

  private record Source(long partitionId, Member holder, OfferedSnapshot snapshot) {}

  private final Repository repository;
  private final Uploaders uploaders;
  private final Lease lease;
  private final Predicate<SnapshotFile> wasPresent;
  private final Predicate<SnapshotFile> wasDamaged;
  private final Rereads rereads;
  private final BackupRate rate;
  private final BackupProgress progress;
  private final Semaphore streams = new Semaphore(STREAMS_MAX, true);

  /** Files that this backup has sent or reused, without their names. */
  private final Set<SnapshotFile> settled = ConcurrentHashMap.newKeySet();

  /** The successors of a split share files, and only one of them should send each. */
  private final Map<SnapshotFile, Lock> sending = new ConcurrentHashMap<>();

  /** Under the lease, what the target has now stays. Once it is lost, no further file is sent. */
  TableUploads(
      Repository repository,
      Lease lease,
      Uploaders uploaders,
      Rereads rereads,
      BackupRate rate,
      BackupProgress progress)
      throws IOException {
    this.repository = repository;
    this.uploaders = uploaders;
    this.lease = lease;
    this.wasPresent = repository.tables().present();
    this.wasDamaged = repository.tables().damaged();
    this.rereads = rereads;
    this.rate = rate;
    this.progress = progress;
  }

  /** Returns the snapshot's files, once the target has all of them. */
  List<SnapshotFile> upload(long partitionId, Member holder, OfferedSnapshot snapshot)
      throws IOException, InterruptedException {
    progress.expect(partitionId, snapshot.files().stream().mapToLong(FileInfo::size).sum());
    TaskGroup.forEach(
        Thread.ofVirtual().name("backup-table"),
        STREAMS_MAX,
        snapshot.files(),
        file -> upload(new Source(partitionId, holder, snapshot), file));
    progress.finish(partitionId);
    return snapshot.files().stream().map(Tables::describe).toList();
  }

  private void upload(Source source, FileInfo file) throws IOException, InterruptedException {
    SnapshotFile described = Tables.describe(file);
    SnapshotFile content = described.toBuilder().clearName().build();
    Lock lock = sending.computeIfAbsent(content, _ -> new ReentrantLock());
    lock.lockInterruptibly();
    try {
      boolean isPresent = wasPresent.test(described);
      if (settled.contains(content) || (isPresent && mayReuse(described))) {
        settled.add(content);
        progress.advance(source.partitionId(), file.size());
        return;
      }
      if (!delegate(source, file)) {
        uploadFromHere(source, file);
      }
      if (isPresent || wasDamaged.test(described)) {
        onPlatformThread(() -> repository.tables().mended(described));
      }
      settled.add(content);
    } finally {
      lock.unlock();
    }
  }

  private boolean mayReuse(SnapshotFile file) throws IOException, InterruptedException {
    AtomicBoolean isIntact = new AtomicBoolean(true);
    if (rereads.isDue(file)) {
      streams.acquire();
      try {
        onPlatformThread(() -> isIntact.set(repository.tables().isIntact(file)));
      } finally {
        streams.release();
      }
    }
    return isIntact.get();
  }

  /** Returns whether the node that has the file has uploaded it. */
  private boolean delegate(Source source, FileInfo file) throws InterruptedException {
    AtomicLong counted = new AtomicLong();
    boolean isUploaded =
        uploaders.tryOn(
            source.holder(),
            call -> {
              do {
                lease.requireHeld();
                UploadGrant grant = nextGrant(source, file, file.size() - counted.get());
                rate.fixed().pass(grant.getBytes());
                call.grant(grant);
                counted.addAndGet(grant.getBytes());
                count(source, grant.getBytes());
              } while (counted.get() < file.size());
              onPlatformThread(() -> repository.requireReadable(Tables.describe(file)));
            });
    if (!isUploaded) {
      progress.advance(source.partitionId(), -counted.get());
    }
    return isUploaded;
  }

  private UploadGrant nextGrant(Source source, FileInfo file, long remainingBytes) {
    boolean isPaced = rate.isFixed();
    return UploadGrant.newBuilder()
        .setSnapshotUri(source.snapshot().uri())
        .setFileName(file.name())
        .setBytes(Math.min(remainingBytes, isPaced ? PacedInput.BURST_BYTES : GRANT_BYTES))
        .setIsPaced(isPaced)
        .build();
  }

  private void uploadFromHere(Source source, FileInfo file)
      throws IOException, InterruptedException {
    PacedInput.Throttle throttle =
        bytes -> {
          rate.own().pass(bytes);
          count(source, bytes);
        };
    streams.acquire();
    try {
      onPlatformThread(
          () -> {
            try (InputStream in =
                new PacedInput(source.snapshot().read(file), file.size(), throttle)) {
              lease.whileHeld(() -> repository.tables().put(Tables.describe(file), in));
            }
          });
    } finally {
      streams.release();
    }
  }

  private void count(Source source, long bytes) {
    progress.advance(source.partitionId(), bytes);
    progress.sent(bytes);
  }

  /** File I/O on a virtual thread would occupy a carrier that serves calls. */
  private static void onPlatformThread(TaskGroup.Task task)
      throws IOException, InterruptedException {
    try (TaskGroup thread = new TaskGroup(Thread.ofPlatform().daemon().name("backup-io"), 1)) {
      thread.start(task);
      thread.join();
    }
  }
}
