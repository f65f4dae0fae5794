package io.tideline.client;

import io.tideline.proto.v1.ListSlowCallsResponse;
import java.time.Duration;
import java.util.List;

/**
 * What {@link AdminClient#slowCalls} has found.
 *
 * @param calls in the order of the query
 * @param hasMore whether the limit has left out calls that match
 * @param thresholds of the nodes that have answered
 * @param silentNodeIds nodes whose calls are missing: they did not answer, or have no slow log yet
 */
public record SlowCalls(
    List<SlowCall> calls,
    boolean hasMore,
    List<Thresholds> thresholds,
    List<String> silentNodeIds) {

  /**
   * What a node takes for slow.
   *
   * @param nodeId the node
   * @param read its setting {@code slow_log.read_ms}
   * @param write its setting {@code slow_log.write_ms}
   */
  public record Thresholds(String nodeId, Duration read, Duration write) {}

  public SlowCalls {
    calls = List.copyOf(calls);
    thresholds = List.copyOf(thresholds);
    silentNodeIds = List.copyOf(silentNodeIds);
  }

  static SlowCalls fromWire(ListSlowCallsResponse reply) {
    return new SlowCalls(
        reply.getCallsList().stream().map(SlowCall::fromWire).toList(),
        reply.getHasMore(),
        reply.getNodesList().stream()
            .map(
                node ->
                    new Thresholds(
                        node.getNodeId(),
                        Duration.ofMillis(node.getReadMs()),
                        Duration.ofMillis(node.getWriteMs())))
            .toList(),
        reply.getSilentNodeIdsList());
  }
}
