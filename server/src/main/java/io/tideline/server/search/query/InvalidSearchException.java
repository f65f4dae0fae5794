package io.tideline.server.search.query;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_FINITE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REQUIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNKNOWN_ENUM_VALUE;

import io.tideline.proto.v1.ErrorReason;

/** A search that cannot be answered as it is. Without a stack trace: it tells of the request. */
public final class InvalidSearchException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final ErrorReason reason;
  private final String path;
  private final String value;
  private final String limit;

  /**
   * @param path of the field in the request
   * @param what the rest of the sentence that begins with the path: what is wrong and what to do
   */
  InvalidSearchException(ErrorReason reason, String path, Object value, Object limit, String what) {
    super(path + " " + what, null, false, false);
    this.reason = reason;
    this.path = path;
    this.value = String.valueOf(value);
    this.limit = String.valueOf(limit);
  }

  static void require(boolean present, String path, String whatToDo) {
    if (!present) {
      throw new InvalidSearchException(
          ERROR_REASON_REQUIRED, path, "", "required", "is missing; " + whatToDo);
    }
  }

  static void requireRange(String path, double value, long min, long max, String whatToDo) {
    if (!(value >= min && value <= max)) {
      String shown = value == (long) value ? Long.toString((long) value) : Double.toString(value);
      throw new InvalidSearchException(
          Double.isFinite(value) ? ERROR_REASON_OUT_OF_RANGE : ERROR_REASON_NOT_FINITE,
          path,
          shown,
          min + ".." + max,
          "is " + shown + ", outside " + min + ".." + max + "; " + whatToDo);
    }
  }

  static InvalidSearchException tooMany(String path, int max, String things, String whatToDo) {
    return new InvalidSearchException(
        ERROR_REASON_TOO_MANY,
        path,
        "more than " + max,
        max,
        "has more than " + max + " " + things + "; " + whatToDo);
  }

  static InvalidSearchException unknown(String path, int number, int max) {
    return new InvalidSearchException(
        ERROR_REASON_UNKNOWN_ENUM_VALUE,
        path,
        number,
        "1.." + max,
        "is " + number + ", a value this server does not know; use 1.." + max);
  }

  /** The same of a query that is a part of this field of the request. */
  public InvalidSearchException within(String field) {
    String what = String.valueOf(getMessage()).substring(path.length() + 1);
    return new InvalidSearchException(reason, field + "." + path, value, limit, what);
  }

  public ErrorReason reason() {
    return reason;
  }

  public String path() {
    return path;
  }

  public String value() {
    return value;
  }

  public String limit() {
    return limit;
  }
}
