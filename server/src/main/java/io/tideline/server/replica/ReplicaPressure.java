package io.tideline.server.replica;

import io.tideline.lsm.Pressure;
import io.tideline.lsm.disk.WatchedDisk;
import io.tideline.server.reserve.ReserveUse;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether a replica has room for writes on its disk, in memory and in the node's log, and
 * whether the log waits for its flush.
 *
 * <p>Threading: safe for many threads; one thread calls {@link #sample}.
 */
final class ReplicaPressure {

  /** Its multiples spread evenly over the unit interval. */
  private static final double GOLDEN_RATIO = 0.618_033_988_749_895;

  private final long partitionId;
  private final EngineSlot engine;
  private final EngineHome home;
  private final RaftGroup group;
  private final Admission admission;
  private final long flushLogBytes;

  /** Whether the log waits for this replica, at the last sample. */
  private volatile boolean logHeld;

  /**
   * Whether the log is held back by entries that no flush relieves it of: without a majority nobody
   * knows whether they are committed, and while a snapshot arrives nothing is flushed.
   */
  private volatile boolean logWaitsForGroup;

  /** So many samples in a row memory was too full for writes. Only the sampling thread's to set. */
  private volatile int fullMemorySamples;

  /**
   * @param flushLogBytes so much log held by unflushed entries asks for a flush
   */
  ReplicaPressure(
      long partitionId,
      EngineSlot engine,
      EngineHome home,
      RaftGroup group,
      Admission admission,
      long flushLogBytes) {
    this.partitionId = partitionId;
    this.engine = engine;
    this.home = home;
    this.group = group;
    this.admission = admission;
    this.flushLogBytes = flushLogBytes;
  }

  /** Why the disk or the engine takes no writes of clients now; null if both do. */
  @Nullable Refusal refusal() {
    DiskRoom room = home.room();
    return room != null && room.isFull() ? room.full() : engineRefusal(room);
  }

  /** As {@link #refusal}, of writes that only remove data. */
  @Nullable Refusal removalRefusal() {
    DiskRoom room = home.room();
    return room != null && !room.takesEntries() ? room.full() : engineRefusal(room);
  }

  /** The reserve of the partition's own disk if that is full, and else of the node's. */
  ReserveUse reserve() {
    DiskRoom room = home.room();
    return room != null && room.isFull() ? room.reserve() : admission.reserve();
  }

  /** As {@link #lacksRoom}, for an erasure. It may use the reserve if its flush fits. */
  Optional<Refusal> lacksRoomToErase() {
    return lacksRoom()
        .filter(
            why ->
                why.reason() != Refusal.Reason.DISK_FULL
                    || removalRefusal() != null
                    || admission.removalRefusal(engine.get().stats().memtableBytes()) != null);
  }

  private @Nullable Refusal engineRefusal(@Nullable DiskRoom room) {
    WatchedDisk disk = engine.get().disk();
    // Writes that wait for it keep memory that those to other disks need.
    if (disk.isStalled() && (disk.hangs() || admission.isHalfFull())) {
      return hang(disk);
    }
    Pressure pressure = engine.get().pressure();
    if (pressure.level() != Pressure.Level.REFUSE) {
      return null;
    }
    if (pressure.reason() == Pressure.Reason.DISK_SPACE) {
      return room == null ? admission.diskFull() : room.full();
    }
    Refusal.Reason reason =
        switch (pressure.reason()) {
          case MEMTABLE_POOL -> Refusal.Reason.MEMTABLE_MEMORY;
          case LOG_BACKLOG -> Refusal.Reason.LOG_BACKLOG;
          case RUN_COUNT -> Refusal.Reason.COMPACTION_BACKLOG;
          case DISK_SPACE -> Refusal.Reason.DISK_FULL;
          case FOLLOWER -> Refusal.Reason.INDEX_LAG;
          case NONE -> Refusal.Reason.UNAVAILABLE;
        };
    // Shares are told in percent: the engine knows no bytes here.
    return new Refusal(
        reason,
        "partition "
            + partitionId
            + (reason == Refusal.Reason.INDEX_LAG
                ? " gets writes faster than they can be indexed"
                : " is at its limit of " + pressure.reason()),
        Math.round(pressure.fill() * 100),
        100,
        ReplicaReads.RETRY_MILLIS);
  }

  private static Refusal hang(WatchedDisk disk) {
    return Refusal.of(
        Refusal.Reason.LOG_BACKLOG, disk.describeHang(), Admission.HUNG_RETRY_AFTER_MILLIS);
  }

  /** As {@link PartitionReplica#lacksRoom}. */
  Optional<Refusal> lacksRoom() {
    return Optional.ofNullable(admission.lastingRefusal())
        .or(() -> engine.get().hangingDisk().map(ReplicaPressure::hang))
        .or(
            () ->
                Optional.ofNullable(refusal())
                    .filter(
                        why ->
                            why.reason() == Refusal.Reason.DISK_FULL
                                || (why.reason() == Refusal.Reason.MEMTABLE_MEMORY
                                    && fullMemorySamples >= Admission.LASTING_SAMPLES)));
  }

  /** What can still be copied to its disk, in bytes, at the last look; may be negative. */
  long roomBytes() {
    DiskRoom room = home.room();
    return room == null ? admission.roomBytes() : room.roomBytes();
  }

  /**
   * Checks memory and log.
   *
   * @param canFlush whether a flush may advance the durable position: not of a retired or sealed
   *     replica
   * @return whether something is wrong that the host should check again soon
   */
  boolean sample(BooleanSupplier canFlush) {
    Pressure pressure = engine.get().pressure();
    boolean isMemoryFull =
        pressure.level() == Pressure.Level.REFUSE
            && pressure.reason() == Pressure.Reason.MEMTABLE_POOL;
    fullMemorySamples = isMemoryFull ? fullMemorySamples + 1 : 0;
    long unflushed = sampleUnflushed(engine, group);
    // Once the log has carried the first of them on they seem to hold back little.
    logWaitsForGroup =
        unflushed > 0
            && group.behindMillis() >= PartitionReplica.BEHIND_MILLIS
            && (logWaitsForGroup || unflushed >= flushLogBytes);
    // An engine without rows to flush does not ask; entries without a command hold the log as well.
    logHeld =
        canFlush.getAsBoolean()
            && (unflushed >= flushesAt(partitionId, flushLogBytes) || group.isLogCutDue());
    return isMemoryFull || logWaitsForGroup || logHeld;
  }

  /**
   * How much log a partition holds back before it is flushed: from half of the limit to all of it.
   * Busy partitions hold back about the same bytes. With one limit they would all be flushed at
   * once, and all memtables would be full at the same time.
   */
  static long flushesAt(long partitionId, long limitBytes) {
    return limitBytes - (long) (partitionId * GOLDEN_RATIO % 1 * limitBytes / 2);
  }

  /**
   * Tells the engine how much of the log its unflushed entries hold, and returns that. Also called
   * at the end of each flush, whose thread must not wait for a lock of the group's.
   */
  static long sampleUnflushed(EngineSlot engine, RaftGroup group) {
    long unflushed = group.logBytesHeldFrom(engine.get().durableState().position().index() + 1);
    engine.get().unflushedLogBytes(unflushed);
    return unflushed;
  }

  /** Whether the log waited for a flush of this replica at the last sample. */
  boolean isLogHeld() {
    return logHeld;
  }

  /** Whether the log was held by entries that no flush frees, at the last sample. */
  boolean logWaitsForGroup() {
    return logWaitsForGroup;
  }
}
