package io.tideline.server.service.error;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ENTRY_NOT_FOUND;

/** The one answer for a message that is not there, and for one that an end user may not see. */
public final class MissingMessage {
  private MissingMessage() {}

  public static Failure failure(String field, long id) {
    return Failure.of(
            ERROR_REASON_ENTRY_NOT_FOUND,
            "%s is %d, which is no message, or was deleted, trimmed or has expired. Nothing was changed"
                .formatted(field, id))
        .withField(field)
        .withValue(Long.toString(id));
  }
}
