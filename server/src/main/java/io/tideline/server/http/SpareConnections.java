package io.tideline.server.http;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES;

import io.tideline.server.service.error.Failure;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;

/**
 * The connections beyond a port's limit. They are taken only for health checks and metrics, so that
 * a node full of devices is not restarted by its liveness probe.
 *
 * <p>Threading: safe for many threads.
 */
final class SpareConnections {

  static final int COUNT_MAX = 32;

  /** A probe asks at once, and a silent connection must not keep its place. */
  private static final long IDLE_MILLIS = 1_000;

  private final int usualMax;
  private final AtomicInteger usual = new AtomicInteger();
  private final Set<EndPoint> spare = ConcurrentHashMap.newKeySet();

  SpareConnections(int usualMax) {
    this.usualMax = usualMax;
  }

  void opened(EndPoint connection) {
    if (usual.getAndUpdate(count -> Math.min(count + 1, usualMax)) == usualMax) {
      spare.add(connection);
      connection.setIdleTimeout(IDLE_MILLIS);
    }
  }

  void closed(EndPoint connection) {
    if (!spare.remove(connection)) {
      usual.decrementAndGet();
    }
  }

  boolean carries(Request request) {
    EndPoint connection = request.getConnectionMetaData().getConnection().getEndPoint();
    while (connection instanceof EndPoint.Wrapper wrapper) {
      connection = wrapper.unwrap();
    }
    return spare.contains(connection);
  }

  Failure refusal() {
    return Failure.of(
            ERROR_REASON_IN_FLIGHT_BYTES,
            "this node has its %d HTTP connections; retry on another node, or raise memory.http_bytes"
                .formatted(usualMax))
        .withLimit(usualMax + " connections")
        .withRetryAfterMillis(IDLE_MILLIS);
  }
}
