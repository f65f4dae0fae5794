package io.tideline.spring;

import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.access.CallerInfo;
import java.time.Duration;
import java.util.Map;

/**
 * Whether a node answers and accepts the credentials, in no version's types of Spring Boot. It says
 * nothing of single partitions: one without a leader must not take all instances of an application
 * out of service.
 */
record NodeHealth(boolean isUp, Map<String, String> details) {

  /** Probes of load balancers give up after a few seconds. */
  private static final Duration DEADLINE = Duration.ofSeconds(2);

  static NodeHealth of(TidelineClient client) {
    try {
      CallerInfo node = client.withDeadline(DEADLINE).access().caller();
      return new NodeHealth(
          true,
          Map.of("node", node.nodeId(), "cluster", node.clusterId(), "version", node.version()));
    } catch (TidelineException e) {
      return new NodeHealth(false, Map.of("error", String.valueOf(e.getMessage())));
    }
  }

  String status() {
    return isUp ? "UP" : "DOWN";
  }
}
