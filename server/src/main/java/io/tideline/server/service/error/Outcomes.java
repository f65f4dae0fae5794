package io.tideline.server.service.error;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN;

import io.tideline.proto.v1.ErrorReason;
import io.tideline.server.replica.Refusal;

/** What partitions answer, in the contract's words. */
public final class Outcomes {

  private Outcomes() {}

  public static Failure unknown(String why) {
    return Failure.of(
        ERROR_REASON_OUTCOME_UNKNOWN,
        "the write may or may not have happened ("
            + why
            + "); retry it only with a message_key or request_id, or read the timeline first");
  }

  public static Failure toFailure(Refusal refusal) {
    Failure failure =
        Failure.of(reason(refusal.reason()), refusal.detail())
            .withRetryAfterMillis(refusal.retryAfterMillis());
    if (refusal.limit() == 0) {
      return failure;
    }
    return failure
        .withValue(Long.toString(refusal.used()))
        .withLimit(Long.toString(refusal.limit()));
  }

  private static ErrorReason reason(Refusal.Reason reason) {
    return switch (reason) {
      case IN_FLIGHT_BYTES -> ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES;
      case MEMTABLE_MEMORY -> ErrorReason.ERROR_REASON_MEMTABLE_MEMORY;
      case COMPACTION_BACKLOG -> ErrorReason.ERROR_REASON_COMPACTION_BACKLOG;
      case LOG_BACKLOG -> ErrorReason.ERROR_REASON_LOG_BACKLOG;
      case INDEX_LAG -> ErrorReason.ERROR_REASON_INDEX_LAG;
      case DELIVERY_BACKLOG -> ErrorReason.ERROR_REASON_DELIVERY_BACKLOG;
      case DISK_FULL -> ErrorReason.ERROR_REASON_DISK_FULL;
      case HOT_TIMELINE -> ErrorReason.ERROR_REASON_HOT_TIMELINE;
      case COSTLY_WRITES -> ErrorReason.ERROR_REASON_RATE_LIMITED;
      case DAMAGED -> ErrorReason.ERROR_REASON_CORRUPTION;
      case NOT_LEADER -> ErrorReason.ERROR_REASON_NOT_LEADER;
      // The next attempt goes to the partition that has the timeline now.
      case UNAVAILABLE, SPLIT -> ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
      case SHUTTING_DOWN -> ErrorReason.ERROR_REASON_SHUTTING_DOWN;
      case REPLICA_FAILED -> ErrorReason.ERROR_REASON_REPLICA_FAILED;
    };
  }
}
