package io.tideline.server.service.error;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MESSAGE_KEY_REUSED;

/** The refusal that all calls with a request id share. */
public final class RequestIds {

  private RequestIds() {}

  /**
   * @param use what the id was used for, such as "another edit of entry 7"
   */
  public static Failure reused(String requestId, String use) {
    return Failure.of(
            ERROR_REASON_MESSAGE_KEY_REUSED,
            "request_id was used for " + use + "; give each request an id of its own")
        .withField("request_id")
        .withValue(requestId);
  }
}
