package io.tideline.server.replica;

import io.tideline.server.reserve.ReserveUse;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether there is room for writes on a disk that has only partitions. Of the disk with the
 * log {@link Admission} does so.
 *
 * <p>Threading: safe for many threads. What is free is a sample, set now and then by the host.
 */
public final class DiskRoom {

  private final Path directory;
  private final long reserveBytes;
  private final ReserveUse reserve;
  private volatile long usableBytes = Long.MAX_VALUE;

  /**
   * @param reserveBytes free space below which writes are refused
   */
  public DiskRoom(Path directory, long reserveBytes) {
    this.directory = directory;
    this.reserveBytes = reserveBytes;
    this.reserve = new ReserveUse(reserveBytes);
  }

  /** Takes a new sample of what is free. */
  public void sampled(long bytes) {
    usableBytes = bytes;
    if (!isFull()) {
      reserve.diskHasRoom();
    }
  }

  ReserveUse reserve() {
    return reserve;
  }

  /** Why writes are refused; null while they are not. */
  public @Nullable Refusal refusal() {
    return isFull() ? full() : null;
  }

  /** Whether writes are refused. */
  public boolean isFull() {
    return usableBytes < reserveBytes;
  }

  /**
   * Whether there is room for what other members send. They may have room where this one has none.
   * Half of the reserve is for such entries; with the other half all that is in memory is flushed,
   * which partitions on other disks need, too.
   */
  boolean takesEntries() {
    return usableBytes >= reserveBytes / 2;
  }

  /** What can be written before the reserve is touched; may be negative. */
  long roomBytes() {
    return usableBytes - reserveBytes;
  }

  /** What a writer is told when the disk is full, whoever noticed it. */
  Refusal full() {
    long usable = usableBytes;
    return new Refusal(
        Refusal.Reason.DISK_FULL,
        "the disk at %s has %d bytes left, too few beside the reserve of %d: free space on it"
            .formatted(directory, usable, reserveBytes),
        usable,
        reserveBytes,
        Admission.DISK_RETRY_AFTER_MILLIS);
  }
}
