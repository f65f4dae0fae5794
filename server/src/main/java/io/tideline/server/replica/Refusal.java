package io.tideline.server.replica;

import io.tideline.server.command.result.AppendResult;
import java.util.Objects;

/**
 * Why a partition did not take a call. Nothing was done.
 *
 * @param reason for programs
 * @param detail for people: what is full or missing, and what to do
 * @param used how much of the resource is in use, in its unit (bytes, count); 0 if none is meant
 * @param limit its limit in the same unit; 0 if none is meant
 * @param retryAfterMillis when to try again at the earliest; 0 for no hint
 */
public record Refusal(Reason reason, String detail, long used, long limit, long retryAfterMillis) {

  /** What stood in the way. */
  public enum Reason {
    /** Too many bytes of requests are in flight on this node. */
    IN_FLIGHT_BYTES,
    /** Memtable memory is used up; flushes are behind. */
    MEMTABLE_MEMORY,
    /** Too many runs wait for compaction. */
    COMPACTION_BACKLOG,
    /** Too much log is not flushed yet, or the disk of the log is too slow or hangs. */
    LOG_BACKLOG,
    /** Too many writes wait to be indexed. */
    INDEX_LAG,
    /** Entries wait too long for delivery to inboxes. */
    DELIVERY_BACKLOG,
    /** The disk is full or nearly so. */
    DISK_FULL,
    /** One timeline gets more entries than it may. */
    HOT_TIMELINE,
    /** Too many writes wait whose apply may take long. */
    COSTLY_WRITES,
    /** A file that the write needs is damaged, and there is no other copy. */
    DAMAGED,
    /** The partition was split or merged: others have taken its place. */
    SPLIT,
    /** Another replica leads the partition. */
    NOT_LEADER,
    /** The partition is starting or electing. */
    UNAVAILABLE,
    /** The node is shutting down. */
    SHUTTING_DOWN,
    /** The replica stopped after an error, and is opened again unless the node ends of it, too. */
    REPLICA_FAILED
  }

  public Refusal {
    Objects.requireNonNull(reason, "reason");
    Objects.requireNonNull(detail, "detail");
  }

  /** As of a write that is for one timeline alone. */
  public static Refusal of(AppendResult.TooManyEntries why) {
    return new Refusal(
        Reason.HOT_TIMELINE,
        "the timeline gets "
            + why.perSecond()
            + " entries a second, and may get "
            + why.perSecondMax()
            + ": send less, or spread them over several timelines; the limit is the node's setting"
            + " partition.timeline_entries_max",
        why.perSecond(),
        why.perSecondMax(),
        why.retryAfterMillis());
  }

  /** A refusal that is not about a measured resource. */
  public static Refusal of(Reason reason, String detail, long retryAfterMillis) {
    return new Refusal(reason, detail, 0, 0, retryAfterMillis);
  }
}
