package io.tideline.server.backup.create;

import com.google.common.hash.Hashing;
import io.tideline.proto.internal.v1.SnapshotFile;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Chooses the reused tables that one backup reads at the target, so that damage is found and mended
 * while the cluster still has them. Reading all would cost what incremental backups save. So each
 * table has its moment in the week, and the first backup after that reads it.
 *
 * <p>Threading: safe for many threads.
 */
final class Rereads {

  /** Half of the time for which backups are kept by default. */
  static final long PERIOD_MILLIS = TimeUnit.DAYS.toMillis(7);

  /** Read out of turn. It takes seconds, and covers a small cluster in every backup. */
  static final long EXTRA_BYTES = 256 << 20;

  private final long lastMillis;
  private final long nowMillis;
  private final AtomicLong extraLeft = new AtomicLong(EXTRA_BYTES);

  /**
   * @param lastMillis when the target's last backup began; 0 if it has none
   */
  Rereads(long lastMillis, long nowMillis) {
    this.lastMillis = lastMillis;
    this.nowMillis = nowMillis;
  }

  boolean isDue(SnapshotFile file) {
    long moment =
        Hashing.murmur3_128()
            .newHasher()
            .putBytes(file.getEngineId().asReadOnlyByteBuffer())
            .putLong(file.getFileId())
            .hash()
            .asLong();
    long size = file.getSize();
    return Math.floorMod((moment >> 1) - lastMillis, PERIOD_MILLIS) < nowMillis - lastMillis
        || extraLeft.getAndUpdate(left -> left >= size ? left - size : left) >= size;
  }
}
