package io.tideline.server.backup.create;

import io.tideline.proto.v1.CreateBackupResponse;
import io.tideline.server.job.Job;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/**
 * How far one backup is. A partition's size is known once its snapshot is taken; until then it is
 * guessed.
 *
 * <p>Threading: safe for many threads.
 */
final class BackupProgress {

  /** A guess that stands for the average of the other partitions. */
  static final long UNKNOWN = -1;

  private record Part(long bytes, long bytesDone, boolean isDone) {}

  /** By partition. Guarded by this. */
  private final Map<Long, Part> parts = new HashMap<>();

  private final AtomicLong sentBytes = new AtomicLong();
  private final LongConsumer onSent;

  /**
   * @param onSent is told of all bytes that are sent
   */
  BackupProgress(LongConsumer onSent) {
    this.onSent = onSent;
  }

  /** Counts a partition as not begun. */
  synchronized void expect(long partitionId, long bytes) {
    parts.put(partitionId, new Part(bytes, 0, false));
  }

  synchronized void forget(long partitionId) {
    parts.remove(partitionId);
  }

  /** The target has more bytes of a partition. */
  synchronized void advance(long partitionId, long bytes) {
    parts.computeIfPresent(partitionId, (_, p) -> new Part(p.bytes, p.bytesDone + bytes, false));
  }

  synchronized void finish(long partitionId) {
    parts.computeIfPresent(partitionId, (_, p) -> new Part(p.bytes, p.bytes, true));
  }

  void sent(long bytes) {
    sentBytes.addAndGet(bytes);
    onSent.accept(bytes);
  }

  long sentBytes() {
    return sentBytes.get();
  }

  Job.Progress ofJob() {
    CreateBackupResponse.Builder now = report();
    return Job.Progress.of(
        "%d of %d partitions copied".formatted(now.getPartitionsDone(), now.getPartitions()),
        now.getBytesDone(),
        now.getBytes());
  }

  synchronized CreateBackupResponse.Builder report() {
    long known = 0;
    long bytes = 0;
    long bytesDone = 0;
    int done = 0;
    for (Part part : parts.values()) {
      if (part.bytes != UNKNOWN) {
        known++;
        bytes += part.bytes;
      }
      bytesDone += part.bytesDone;
      done += part.isDone ? 1 : 0;
    }
    return CreateBackupResponse.newBuilder()
        .setPartitions(parts.size())
        .setPartitionsDone(done)
        .setBytes(known == 0 ? 0 : bytes + bytes / known * (parts.size() - known))
        .setBytesDone(bytesDone)
        .setBytesSent(sentBytes.get());
  }
}
