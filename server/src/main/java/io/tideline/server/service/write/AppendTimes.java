package io.tideline.server.service.write;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.Need;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import java.time.Instant;
import java.time.InstantSource;

/** Decides who may give entries their own times, and which. Holds no state. */
public final class AppendTimes {

  /**
   * What a caller's clock may be ahead; such entries bear the present time. Anything later is a
   * mistake, such as microseconds or a wrong time zone.
   */
  private static final long AHEAD_MILLIS_MAX = 60_000;

  private final InstantSource clock;

  /**
   * @param clock by which entries are stamped
   */
  public AppendTimes(InstantSource clock) {
    this.clock = clock;
  }

  /**
   * Refuses a call that may not give times to entries of a store, or whose time is in the future.
   *
   * @param item the request or item that has the call's newest time
   */
  void require(StoreDescriptor store, FieldPath item, long newestMillis, CallContext context) {
    context.permit().requireAlso(Need.NEED_MANAGE, store.name());
    long now = clock.millis();
    if (newestMillis > now + AHEAD_MILLIS_MAX) {
      throw Check.refuse(
          ERROR_REASON_OUT_OF_RANGE,
          item.field("timed_message").field("append_time_ms"),
          newestMillis,
          "1.." + (now + AHEAD_MILLIS_MAX),
          "is %s, more than a minute ahead of the cluster's time, %s; check its unit and time zone"
              .formatted(Instant.ofEpochMilli(newestMillis), Instant.ofEpochMilli(now)));
    }
  }
}
