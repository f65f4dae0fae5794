package io.tideline.client;

import io.tideline.proto.v1.ListEventsResponse;
import java.util.List;

/**
 * What {@link AdminClient#events} has found.
 *
 * @param events the newest first
 * @param hasMore whether the limit has left out events that match
 * @param silentNodeIds nodes whose events are missing
 */
public record ClusterEvents(
    List<ClusterEvent> events, boolean hasMore, List<String> silentNodeIds) {

  public ClusterEvents {
    events = List.copyOf(events);
    silentNodeIds = List.copyOf(silentNodeIds);
  }

  static ClusterEvents fromWire(ListEventsResponse reply) {
    return new ClusterEvents(
        reply.getEventsList().stream().map(ClusterEvent::fromWire).toList(),
        reply.getHasMore(),
        reply.getSilentNodeIdsList());
  }
}
