package io.tideline.client;

import io.tideline.proto.v1.ListSlowCallsRequest;
import java.time.Duration;

/** Which calls {@link AdminClient#slowCalls} lists. Immutable. An empty text matches all calls. */
public final class SlowCallQuery {

  private final ListSlowCallsRequest request;

  private SlowCallQuery(ListSlowCallsRequest.Builder request) {
    this.request = request.build();
  }

  /** The 100 newest calls. */
  public static SlowCallQuery newest() {
    return new SlowCallQuery(ListSlowCallsRequest.newBuilder());
  }

  /** The 100 slowest calls. */
  public static SlowCallQuery slowest() {
    return new SlowCallQuery(ListSlowCallsRequest.newBuilder().setSlowestFirst(true));
  }

  /** Only calls about this store. */
  public SlowCallQuery withStore(String store) {
    return new SlowCallQuery(request.toBuilder().setStore(store));
  }

  /** Only calls of this method, for example "Append". */
  public SlowCallQuery withMethod(String method) {
    return new SlowCallQuery(request.toBuilder().setMethod(method));
  }

  /** Only calls of this trace; its id has 32 hexadecimal digits. */
  public SlowCallQuery withTraceId(String traceId) {
    return new SlowCallQuery(request.toBuilder().setTraceId(traceId));
  }

  /** Only calls that took at least so long. */
  public SlowCallQuery withMinDuration(Duration duration) {
    return new SlowCallQuery(request.toBuilder().setDurationMsMin(duration.toMillis()));
  }

  /** So many calls at most, 1 to 1,000. */
  public SlowCallQuery withLimit(int limit) {
    return new SlowCallQuery(request.toBuilder().setLimit(limit));
  }

  ListSlowCallsRequest toWire() {
    return request;
  }
}
