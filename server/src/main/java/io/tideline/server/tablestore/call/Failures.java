package io.tideline.server.tablestore.call;

import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.ItemError;
import io.tideline.server.service.error.Failure;
import io.tideline.server.tablestore.wire.OtsCode;
import io.tideline.server.tablestore.wire.OtsException;

/** Tells the services' failures in Tablestore's codes. */
public final class Failures {

  private Failures() {}

  public static OtsException of(Failure failure) {
    return of(failure.reason(), failure.message());
  }

  /** Of an item of a batch, which has no message of its own. */
  public static OtsException of(ItemError error) {
    var detail = error.getDetail();
    String what = (detail.getField() + " " + detail.getValue()).strip();
    return of(
        detail.getReason(),
        detail.getReason().name().replace("ERROR_REASON_", "")
            + (what.isEmpty() ? "" : ": " + what)
            + (detail.getLimit().isEmpty() ? "" : "; limit " + detail.getLimit()));
  }

  public static OtsException conditionFailed() {
    return new OtsException(OtsCode.CONDITION_CHECK_FAIL, "Condition check failed.");
  }

  private static OtsException of(ErrorReason reason, String message) {
    OtsCode code = code(reason);
    return code == OtsCode.CONDITION_CHECK_FAIL
        ? conditionFailed()
        : new OtsException(code, message);
  }

  private static OtsCode code(ErrorReason reason) {
    return switch (reason) {
      case ERROR_REASON_STORE_NOT_FOUND -> OtsCode.OBJECT_NOT_EXIST;
      case ERROR_REASON_STORE_ALREADY_EXISTS -> OtsCode.OBJECT_ALREADY_EXIST;
      case ERROR_REASON_IDENTIFIER_ARITY, ERROR_REASON_IDENTIFIER_TYPE -> OtsCode.INVALID_PK;
      case ERROR_REASON_SEQUENCE_ID_EXISTS, ERROR_REASON_META_ALREADY_EXISTS ->
          OtsCode.CONDITION_CHECK_FAIL;
      case ERROR_REASON_UNAUTHENTICATED, ERROR_REASON_CREDENTIAL_EXPIRED -> OtsCode.AUTH_FAILED;
      case ERROR_REASON_PERMISSION_DENIED -> OtsCode.NO_PERMISSION;
      case ERROR_REASON_QUOTA_EXCEEDED -> OtsCode.QUOTA_EXHAUSTED;
      case ERROR_REASON_NOT_LEADER,
          ERROR_REASON_STALE_EPOCH,
          ERROR_REASON_PARTITION_UNAVAILABLE,
          ERROR_REASON_SHUTTING_DOWN,
          ERROR_REASON_ERASURE_RUNNING ->
          OtsCode.PARTITION_UNAVAILABLE;
      case ERROR_REASON_IN_FLIGHT_BYTES,
          ERROR_REASON_MEMTABLE_MEMORY,
          ERROR_REASON_COMPACTION_BACKLOG,
          ERROR_REASON_LOG_BACKLOG,
          ERROR_REASON_DISK_FULL,
          ERROR_REASON_HOT_TIMELINE,
          ERROR_REASON_DELIVERY_BACKLOG,
          ERROR_REASON_INDEX_LAG,
          ERROR_REASON_SEARCH_BUSY,
          ERROR_REASON_INDEX_REBUILDING,
          ERROR_REASON_RATE_LIMITED ->
          OtsCode.SERVER_BUSY;
      case ERROR_REASON_OUTCOME_UNKNOWN, ERROR_REASON_DEADLINE_EXCEEDED -> OtsCode.TIMEOUT;
      case ERROR_REASON_INTERNAL,
          ERROR_REASON_CORRUPTION,
          ERROR_REASON_REPLICA_FAILED,
          ERROR_REASON_UNSPECIFIED,
          UNRECOGNIZED ->
          OtsCode.INTERNAL_SERVER_ERROR;
      default -> OtsCode.PARAMETER_INVALID;
    };
  }
}
