package io.tideline.client;

import io.tideline.proto.v1.TimedMessage;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** The times that callers give to entries, on their way to a node. */
final class AppendTimes {

  private static final Instant MIN = Instant.ofEpochMilli(1);
  private static final Instant MAX = Instant.ofEpochMilli(Long.MAX_VALUE);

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
}
