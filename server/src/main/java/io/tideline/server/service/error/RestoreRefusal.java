package io.tideline.server.service.error;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;

/** What reads and writes of a conversation answer while it is restored in place. */
public final class RestoreRefusal {
  private static final long RETRY_AFTER_MILLIS = 100;

  private RestoreRefusal() {}

  public static Failure failure() {
    return Failure.of(
            ERROR_REASON_PARTITION_UNAVAILABLE,
            "the conversation is being restored; retry. If `tideline restore --in-place` was interrupted, repeat that")
        .withRetryAfterMillis(RETRY_AFTER_MILLIS);
  }
}
