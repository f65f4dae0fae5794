package io.tideline.server.tablestore.wire;

import io.tideline.proto.internal.tablestore.ErrorReply;
import io.tideline.server.service.error.Texts;

/** The refusal of a request or of a row. It has no stack trace, because it tells of the request. */
public final class OtsException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /** A message may quote the request, and a batch has one for each row. */
  private static final int MESSAGE_CHARS_MAX = 1_000;

  private final OtsCode code;

  public OtsException(OtsCode code, String message) {
    super(Texts.shorten(message, MESSAGE_CHARS_MAX), null, false, false);
    this.code = code;
  }

  public static OtsException invalid(String message) {
    return new OtsException(OtsCode.PARAMETER_INVALID, message);
  }

  /** Refuses, by name, a feature of an action that is otherwise served. */
  public static OtsException unsupported(String feature) {
    return invalid("Tideline does not support " + feature + ".");
  }

  public OtsCode code() {
    return code;
  }

  public ErrorReply toReply() {
    return ErrorReply.newBuilder()
        .setCode(code.text())
        .setMessage(String.valueOf(getMessage()))
        .build();
  }
}
