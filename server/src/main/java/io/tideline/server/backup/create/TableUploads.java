package io.tideline.server.backup.create;

import io.tideline.lsm.EngineSnapshot.FileInfo;
import io.tideline.proto.internal.v1.SnapshotFile;
import io.tideline.server.backup.repository.Lease;
import io.tideline.server.backup.repository.Tables;
import io.tideline.server.job.TaskGroup;
import io.tideline.server.transfer.OfferedSnapshot;
import io.tideline.server.transfer.RateLimit;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;

/**
 * Sends the files of one backup's snapshots that the target lacks.
 *
 * <p>Threading: safe for many threads.
 */
final class TableUploads {

  /** Enough to hide the syncs of a folder and the round trips to S3. */
  private static final int STREAMS_MAX = 4;

  /** What a paced stream copies between two waits. A folder syncs that much at a time. */
  private static final int BURST_BYTES = 256 << 10;

  private final Tables tables;
  private final Lease lease;
  private final Predicate<SnapshotFile> wasPresent;
  private final RateLimit throttle;
  private final BackupProgress progress;
  private final Semaphore streams = new Semaphore(STREAMS_MAX, true);

  /** Files that this backup has sent, without their names. */
  private final Set<SnapshotFile> sent = ConcurrentHashMap.newKeySet();

  /** The successors of a split share files, and only one of them should send each. */
  private final Map<SnapshotFile, Lock> sending = new ConcurrentHashMap<>();

  /** Under the lease, what the target has now stays. Once it is lost, no further file is sent. */
  TableUploads(Tables tables, Lease lease, RateLimit throttle, BackupProgress progress)
      throws IOException {
    this.tables = tables;
    this.lease = lease;
    this.wasPresent = tables.present();
    this.throttle = throttle;
    this.progress = progress;
  }

  /** Returns the snapshot's files, once the target has all of them. */
  List<SnapshotFile> upload(long partitionId, OfferedSnapshot snapshot)
      throws IOException, InterruptedException {
    progress.expect(partitionId, snapshot.files().stream().mapToLong(FileInfo::size).sum());
    TaskGroup.forEach(
        Thread.ofPlatform().daemon().name("backup-table"),
        STREAMS_MAX,
        snapshot.files(),
        file -> upload(partitionId, snapshot, file));
    progress.finish(partitionId);
    return snapshot.files().stream().map(Tables::describe).toList();
  }

  private void upload(long partitionId, OfferedSnapshot snapshot, FileInfo file)
      throws IOException, InterruptedException {
    SnapshotFile described = Tables.describe(file);
    SnapshotFile content = described.toBuilder().clearName().build();
    Lock lock = sending.computeIfAbsent(content, _ -> new ReentrantLock());
    lock.lockInterruptibly();
    try {
      if (wasPresent.test(described) || sent.contains(content)) {
        progress.advance(partitionId, file.size());
        return;
      }
      streams.acquire();
      try (InputStream in = new Paced(partitionId, snapshot.read(file), file.size())) {
        lease.whileHeld(() -> tables.put(described, in));
      } finally {
        streams.release();
      }
      sent.add(content);
    } finally {
      lock.unlock();
    }
  }

  private final class Paced extends FilterInputStream {

    private final long partitionId;

    /** Bytes that the throttle has let pass, and that are not read yet. */
    private long credit;

    private long unread;

    Paced(long partitionId, InputStream file, long size) {
      super(file);
      this.unread = size;
      this.partitionId = partitionId;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      if (credit <= 0) {
        int burst = (int) Math.min(BURST_BYTES, unread);
        try {
          throttle.pass(burst);
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw new InterruptedIOException("the backup was cancelled");
        }
        credit += burst;
      }
      int count = in.read(bytes, offset, length);
      if (count > 0) {
        credit -= count;
        unread -= count;
        progress.advance(partitionId, count);
        progress.sent(count);
      }
      return count;
    }
  }
}
