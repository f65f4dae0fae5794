package io.tideline.server.access;

import io.tideline.proto.v1.ErrorReason;

/** A call that is not served because of who makes it. Its message never has a token. */
public final class AccessRefusal extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final ErrorReason reason;
  private final String store;
  private final String limit;
  private final long retryAfterMillis;

  AccessRefusal(
      ErrorReason reason, String message, String store, String limit, long retryAfterMillis) {
    // Strangers can cause them at will, so they are cheap: no stack trace.
    super(message, null, false, false);
    this.reason = reason;
    this.store = store;
    this.limit = limit;
    this.retryAfterMillis = retryAfterMillis;
  }

  public ErrorReason reason() {
    return reason;
  }

  /** Empty if none is concerned. */
  public String store() {
    return store;
  }

  /** What the caller lacks, or the limit that he has reached. */
  public String limit() {
    return limit;
  }

  /** 0 if waiting does not help. */
  public long retryAfterMillis() {
    return retryAfterMillis;
  }
}
