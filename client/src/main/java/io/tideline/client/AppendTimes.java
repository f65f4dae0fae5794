package io.tideline.client;

import io.grpc.Status;
import io.tideline.proto.v1.TimedMessage;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.regex.Pattern;

/** The times that callers give to entries, on their way to a node. */
final class AppendTimes {

  private static final Instant MIN = Instant.ofEpochMilli(1);
  private static final Instant MAX = Instant.ofEpochMilli(Long.MAX_VALUE);

  private static final Pattern MESSAGE_FIELD = Pattern.compile("(items\\[\\d+]\\.)?message");

  private AppendTimes() {}

  /** The time, cut to milliseconds. */
  static Instant requireValid(Instant time) {
    if (time.isBefore(MIN) || time.isAfter(MAX)) {
      throw new IllegalArgumentException(
          "append time " + time + " is outside " + MIN + " to the present");
    }
    return time.truncatedTo(ChronoUnit.MILLIS);
  }

  static TimedMessage toWire(io.tideline.proto.v1.Message message, Instant time) {
    return TimedMessage.newBuilder()
        .setMessage(message)
        .setAppendTimeMs(time.toEpochMilli())
        .build();
  }

  /**
   * The failure of a call with these items. A node of version 0.2.0 discards a timed message and
   * misses the plain one, which this client leaves out for no other reason.
   */
  static Failure explain(Failure failure, List<AppendItem> items) {
    if (failure.code() != ErrorCode.REQUIRED
        || !MESSAGE_FIELD.matcher(failure.field()).matches()
        || items.stream().allMatch(item -> item.appendTime().isEmpty())) {
      return failure;
    }
    return Failure.local(
            ErrorCode.FEATURE_NOT_ACTIVE,
            Status.Code.FAILED_PRECONDITION,
            "an append with its own time needs cluster version 0.3, but the node is older; upgrade"
                + " all nodes, then run `tideline cluster finalize`")
        .withVerdict(false, failure.isOutcomeUnknown())
        .withAttempts(failure.attempts());
  }
}
