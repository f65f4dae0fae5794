package io.tideline.spring;

import io.tideline.client.NodeStatus;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import java.time.Duration;
import java.util.Map;

/**
 * Whether a node answers, in no version's types of Spring Boot. It says nothing of single
 * partitions: one without a leader must not take all instances of an application out of service.
 */
record NodeHealth(boolean isUp, Map<String, String> details) {

  /** Probes of load balancers give up after a few seconds. */
  private static final Duration DEADLINE = Duration.ofSeconds(2);

  static NodeHealth of(TidelineClient client) {
    try {
      NodeStatus node = client.withDeadline(DEADLINE).admin().nodeStatus();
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
