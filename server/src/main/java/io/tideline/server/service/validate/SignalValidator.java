package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;

import com.google.common.base.Utf8;
import io.tideline.proto.v1.SendSignalRequest;
import io.tideline.proto.v1.TailSignalsRequest;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;

/** The rules for requests about signals. A refusal never repeats a signal's text. */
public final class SignalValidator {
  /** The lifetime of a signal that names none. */
  public static final int TTL_MILLIS_DEFAULT = 10_000;

  private static final int TTL_MILLIS_MIN = 1_000;
  private static final int TTL_MILLIS_MAX = 60_000;
  private static final int NAME_BYTES_MAX = 64;

  /** A long answer of a model. */
  private static final int TEXT_BYTES_MAX = 64 << 10;

  private static final int USER_TEXT_BYTES_MAX = 1 << 10;

  /** More than a screen shows. */
  private static final int CONVERSATIONS_MAX = 100;

  private static final FieldPath NAME = FieldPath.of("name");
  private static final FieldPath TIMELINES = FieldPath.of("timelines");

  private SignalValidator() {}

  public static void validate(SendSignalRequest request, boolean isOfAUser) {
    String name = request.getName();
    Check.required(!name.isEmpty(), NAME, "name the signal, such as \"typing\"");
    Check.bytes(NAME, Utf8.encodedLength(name), NAME_BYTES_MAX, "use a shorter one");
    if (name.chars().anyMatch(Character::isISOControl)) {
      throw Check.refuse(
          ERROR_REASON_INVALID_NAME,
          NAME,
          name,
          "no control characters",
          "has a control character; leave it out");
    }
    Check.range(
        FieldPath.of("offset"),
        request.getOffset(),
        0,
        TEXT_BYTES_MAX,
        "give the next_offset of the last reply");
    Check.bytes(
        FieldPath.of("text"),
        (long) request.getOffset() + Utf8.encodedLength(request.getText()),
        isOfAUser ? USER_TEXT_BYTES_MAX : TEXT_BYTES_MAX,
        "that counts the offset too. Send a longer text as a message");
    if (request.getTtlMs() != 0) {
      Check.range(
          FieldPath.of("ttl_ms"),
          request.getTtlMs(),
          TTL_MILLIS_MIN,
          TTL_MILLIS_MAX,
          "set a signal again to keep it for longer");
    }
    if (request.getClear()
        && (!request.getText().isEmpty() || request.getOffset() != 0 || request.getTtlMs() != 0)) {
      throw Check.refuse(
          ERROR_REASON_MALFORMED_REQUEST,
          FieldPath.of("clear"),
          true,
          "not beside text, offset or ttl_ms",
          "is set beside text, offset or ttl_ms; leave those out");
    }
  }

  public static void validate(TailSignalsRequest request) {
    Check.count(
        TIMELINES, request.getTimelinesCount(), CONVERSATIONS_MAX, "follow those on the screen");
    TimelineValidator.validateDistinct(request.getTimelinesList(), TIMELINES::index);
    TimelineValidator.validateHeartbeat(request.getHeartbeatIntervalMs());
  }
}
