package io.tideline.server.replica;

import io.tideline.server.pacing.UnstoredEntries;
import io.tideline.server.reserve.ReserveUse;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Decides, before anything enters a log, whether this node has room for a write. One per node;
 * counts bytes, not calls.
 *
 * <p>Threading: safe for many threads. Disk and log figures are samples, set now and then by the
 * host.
 */
public final class Admission {

  /** How long a refused writer should wait before it tries again. */
  private static final long RETRY_AFTER_MILLIS = 100;

  /** Space is freed by people or by compaction, not within milliseconds. */
  static final long DISK_RETRY_AFTER_MILLIS = 5_000;

  /** A byte taken between two samples soon lies on disk twice: in the log and in a table. */
  private static final long DISK_BYTES_PER_BYTE = 2;

  /**
   * So many samples, a second apart, a log is too long before that counts as lasting, or memory too
   * full: a burst of writes makes it so until the flushes under way have ended.
   */
  static final int LASTING_SAMPLES = 5;

  /**
   * So many samples in a row the log hangs before that counts: the first may be of a process that
   * was paused, and whose log has not run since.
   */
  private static final int HUNG_SAMPLES = 2;

  /** Another member takes over within a second. */
  static final long HUNG_RETRY_AFTER_MILLIS = 500;

  /**
   * Entries that wait for the log's disk may have this part of what writes in flight may. Those it
   * has taken are freed in batches, so there may be as many again.
   */
  private static final int UNSTORED_PART = 2;

  /** Removals stop at this part of the reserve: what they free must be rewritten first. */
  private static final int REMOVAL_FLOOR_PART = 4;

  /** That takes no more room than this, however large the reserve is. */
  private static final long REMOVAL_FLOOR_BYTES_MAX = 64L << 20;

  private final long inFlightBytesMax;
  private final long diskReserveBytes;
  private final long logBacklogBytesMax;
  private final ReserveUse reserve;
  private final AtomicLong inFlightBytes = new AtomicLong();

  /** Of writes that were admitted: what is refused takes no space. */
  private final AtomicLong bytesSinceSample = new AtomicLong();

  private volatile long usableBytes = Long.MAX_VALUE;
  private volatile @Nullable Refusal nodeRefusal;

  /** Whether the log was too long, or could not grow, at the last sample. */
  private volatile boolean isLogFull;

  /** Samples in a row of a log that is too long; the host's. */
  private int longLogSamples;

  private volatile @Nullable Refusal lastingRefusal;

  private final UnstoredEntries unstored;

  // Samples in a row of a log that hangs, or does not keep up; the sampling thread's.
  private int hungLogSamples;
  private int slowLogSamples;

  private volatile @Nullable Refusal hungLog;
  private volatile @Nullable Refusal slowLog;

  /**
   * @param inFlightBytesMax bytes of writes between admission and answer
   * @param diskReserveBytes free space below which writes are refused
   * @param logBacklogBytesMax size of the shared log above which writes are refused
   */
  public Admission(long inFlightBytesMax, long diskReserveBytes, long logBacklogBytesMax) {
    this.inFlightBytesMax = inFlightBytesMax;
    this.diskReserveBytes = diskReserveBytes;
    this.logBacklogBytesMax = logBacklogBytesMax;
    this.reserve = new ReserveUse(diskReserveBytes);
    this.unstored = new UnstoredEntries(inFlightBytesMax / UNSTORED_PART);
  }

  /** For the groups to count in; while it is full, writes are refused. */
  public UnstoredEntries unstored() {
    return unstored;
  }

  /**
   * Takes a new sample of the node's disk.
   *
   * @param usableBytes free space of the data directory
   * @param logBytes size of the shared log
   * @param logSpaceLow whether the log could not make room for its next segment
   */
  public void sampled(long usableBytes, long logBytes, boolean logSpaceLow) {
    this.usableBytes = usableBytes;
    bytesSinceSample.set(0);
    boolean isLogLong = logBytes > logBacklogBytesMax;
    isLogFull = isLogLong || logSpaceLow;
    longLogSamples = isLogLong ? longLogSamples + 1 : 0;
    if (usableBytes >= diskReserveBytes) {
      reserve.diskHasRoom();
    }
    if (usableBytes < diskReserveBytes || logSpaceLow) {
      nodeRefusal = diskFull(usableBytes);
      lastingRefusal = nodeRefusal;
    } else if (isLogLong) {
      nodeRefusal =
          new Refusal(
              Refusal.Reason.LOG_BACKLOG,
              "the log holds " + logBytes + " bytes that are not flushed yet",
              logBytes,
              logBacklogBytesMax,
              RETRY_AFTER_MILLIS);
      lastingRefusal = longLogSamples >= LASTING_SAMPLES ? nodeRefusal : null;
    } else {
      nodeRefusal = null;
      lastingRefusal = null;
    }
  }

  /**
   * Takes a new sample of how the log gets on; a second after the last, by one thread.
   *
   * @param hungMillis for how long it has waited for its disk, if that is too long; else 0
   */
  public void sampledLog(long hungMillis) {
    hungLogSamples = hungMillis > 0 ? hungLogSamples + 1 : 0;
    hungLog =
        hungLogSamples < HUNG_SAMPLES
            ? null
            : Refusal.of(
                Refusal.Reason.LOG_BACKLOG,
                "the disk of the log has not finished a write for "
                    + hungMillis / 1_000
                    + " s: see whether it is frozen, detached or failing",
                HUNG_RETRY_AFTER_MILLIS);
    slowLogSamples = unstored.sample() ? slowLogSamples + 1 : 0;
    slowLog = slowLogSamples < LASTING_SAMPLES ? null : tooManyUnstored();
  }

  /** Why client writes are refused whatever their size, null while they are not. */
  public @Nullable Refusal nodeRefusal() {
    Refusal full = nodeRefusal;
    return full != null ? full : hungLog;
  }

  /** Whether writes in flight take half of their memory. */
  boolean isHalfFull() {
    return inFlightBytes.get() >= inFlightBytesMax / 2;
  }

  /** Why the log does not get on, null while it does: it hangs, or is too slow. */
  public @Nullable Refusal logTrouble() {
    Refusal hung = hungLog;
    return hung != null ? hung : slowLog;
  }

  /** Why writes are refused, if it is not over in a moment: then others should lead. */
  @Nullable Refusal lastingRefusal() {
    Refusal full = lastingRefusal;
    return full != null ? full : logTrouble();
  }

  /**
   * Admits a write of a client.
   *
   * @return null if admitted: the caller owes a {@link #release} of the same bytes; else why not
   */
  @Nullable Refusal tryAcquire(long bytes) {
    return acquireUnless(nodeRefusal(), bytes, diskReserveBytes);
  }

  ReserveUse reserve() {
    return reserve;
  }

  /** As {@link #tryAcquire}, for a write that {@link ReserveUse} lets use most of the reserve. */
  @Nullable Refusal tryAcquireForRemoval(long bytes) {
    return acquireUnless(logRefusal(), bytes, removalFloorBytes());
  }

  /** Why a removal that writes so many bytes would be refused; null if there is room. */
  @Nullable Refusal removalRefusal(long bytes) {
    return usableBytes - bytes < removalFloorBytes() ? diskFull() : logRefusal();
  }

  private @Nullable Refusal logRefusal() {
    return isLogFull ? nodeRefusal() : hungLog;
  }

  private long removalFloorBytes() {
    return Math.min(diskReserveBytes / REMOVAL_FLOOR_PART, REMOVAL_FLOOR_BYTES_MAX);
  }

  private @Nullable Refusal acquireUnless(@Nullable Refusal refusal, long bytes, long floorBytes) {
    if (refusal != null) {
      return refusal;
    }
    if (unstored.isFull()) {
      return tooManyUnstored();
    }
    long usable = usableBytes - DISK_BYTES_PER_BYTE * (bytesSinceSample.get() + bytes);
    if (usable < floorBytes) {
      // An estimate: what is on its way may be more than there was room for.
      return diskFull(Math.max(0, usable));
    }
    long used = inFlightBytes.addAndGet(bytes);
    // A write larger than the limit alone still gets in when nothing else is in flight.
    if (used <= inFlightBytesMax || used == bytes) {
      bytesSinceSample.addAndGet(bytes);
      return null;
    }
    inFlightBytes.addAndGet(-bytes);
    return new Refusal(
        Refusal.Reason.IN_FLIGHT_BYTES,
        "writes of " + (used - bytes) + " bytes are in flight on this node",
        used - bytes,
        inFlightBytesMax,
        RETRY_AFTER_MILLIS);
  }

  private Refusal tooManyUnstored() {
    return new Refusal(
        Refusal.Reason.LOG_BACKLOG,
        "entries that other nodes have stored wait for the disk of the log here, and may have "
            + unstored.bytesMax()
            + " bytes (half of memory.write_bytes): if it lasts, see why that disk is slower",
        unstored.bytes(),
        unstored.bytesMax(),
        RETRY_AFTER_MILLIS);
  }

  /** What can be written to the disk before the reserve is touched; may be negative. */
  long roomBytes() {
    return usableBytes - diskReserveBytes;
  }

  /** What a writer is told when the disk is full, whoever noticed it. */
  Refusal diskFull() {
    return diskFull(usableBytes);
  }

  private Refusal diskFull(long usable) {
    String why =
        usable < diskReserveBytes
            ? " bytes left and " + diskReserveBytes + " are kept in reserve"
            : " bytes left, too few for the next log segment or flush beside the reserve of "
                + diskReserveBytes;
    return new Refusal(
        Refusal.Reason.DISK_FULL,
        "the disk has "
            + usable
            + why
            + ": free space on it"
            + (usable < removalFloorBytes() || isLogFull ? "" : ", or trim or delete timelines")
            + ". A dropped store keeps its space until `tideline store purge`",
        usable,
        diskReserveBytes,
        DISK_RETRY_AFTER_MILLIS);
  }

  /** Counts a write of the node's own, which is never refused. */
  void acquireInternal(long bytes) {
    inFlightBytes.addAndGet(bytes);
  }

  void release(long bytes) {
    inFlightBytes.addAndGet(-bytes);
  }

  /** Bytes of writes between admission and answer. */
  public long inFlightBytes() {
    return inFlightBytes.get();
  }
}
