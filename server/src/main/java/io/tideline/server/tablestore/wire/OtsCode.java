package io.tideline.server.tablestore.wire;

/** Tablestore's error codes. Applications compare their texts. */
public enum OtsCode {
  PARAMETER_INVALID(400, "OTSParameterInvalid"),
  INVALID_PK(400, "OTSInvalidPK"),
  MISSING_HEADER(400, "OTSMissingHeader"),
  UNSUPPORTED_OPERATION(400, "OTSUnsupportOperation"),
  AUTH_FAILED(403, "OTSAuthFailed"),
  NO_PERMISSION(403, "OTSNoPermissionAccess"),
  CONDITION_CHECK_FAIL(403, "OTSConditionCheckFail"),
  QUOTA_EXHAUSTED(403, "OTSQuotaExhausted"),
  OBJECT_NOT_EXIST(404, "OTSObjectNotExist"),
  METHOD_NOT_ALLOWED(405, "OTSMethodNotAllowed"),
  OBJECT_ALREADY_EXIST(409, "OTSObjectAlreadyExist"),
  REQUEST_BODY_TOO_LARGE(413, "OTSRequestBodyTooLarge"),
  INTERNAL_SERVER_ERROR(500, "OTSInternalServerError"),

  /** The write may or may not have happened. */
  TIMEOUT(503, "OTSTimeout"),

  // Clients repeat a write after the following, so each must mean that nothing was written.
  ROW_OPERATION_CONFLICT(409, "OTSRowOperationConflict"),
  PARTITION_UNAVAILABLE(503, "OTSPartitionUnavailable"),
  SERVER_BUSY(503, "OTSServerBusy");

  private final int httpStatus;
  private final String text;

  OtsCode(int httpStatus, String text) {
    this.httpStatus = httpStatus;
    this.text = text;
  }

  public int httpStatus() {
    return httpStatus;
  }

  public String text() {
    return text;
  }
}
