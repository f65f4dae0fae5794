package io.tideline.server.health;

import static java.util.Collections.frequency;

import io.tideline.manager.NodePlace;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.v1.ReplicaState;
import io.tideline.proto.v1.ZoneLoss;
import io.tideline.server.health.PartitionState.Readiness;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/** What the loss of each zone would cost, beside what is down or behind already. */
public final class ZoneLosses {

  private final Map<String, NodePlace> places;

  public ZoneLosses(ClusterNodes nodes) {
    this.places = NodePlace.of(nodes);
  }

  /**
   * By zone; empty unless there are several.
   *
   * @param lagMax log entries that a follower may be behind
   */
  public List<ZoneLoss> of(List<PartitionState> partitions, long lagMax) {
    List<String> zones =
        places.values().stream()
            .map(NodePlace::zone)
            .filter(zone -> !zone.isEmpty())
            .distinct()
            .sorted()
            .toList();
    return zones.size() < 2
        ? List.of()
        : zones.stream().map(zone -> of(zone, partitions, lagMax)).toList();
  }

  private ZoneLoss of(String zone, List<PartitionState> partitions, long lagMax) {
    int lost = 0;
    int recovered = 0;
    int paused = 0;
    long behindMillis = 0;
    SortedSet<String> unready = new TreeSet<>();
    for (PartitionState state : partitions) {
      List<String> left = votersOutside(zone, state);
      long voters = state.voters();
      if (left.size() == voters) {
        continue;
      }
      List<Readiness> found = left.stream().map(node -> state.readiness(node, lagMax)).toList();
      if (2L * frequency(found, Readiness.READY) > voters) {
        continue;
      }
      if (left.isEmpty()) {
        lost++;
      } else if (2L * (left.size() - frequency(found, Readiness.ABSENT)) > voters) {
        paused++;
      } else {
        recovered++;
        behindMillis = Math.max(behindMillis, freshestOutside(zone, state));
      }
      left.stream()
          .filter(node -> state.readiness(node, lagMax) != Readiness.READY)
          .forEach(unready::add);
    }
    ZoneLoss.Builder loss =
        ZoneLoss.newBuilder()
            .setZone(zone)
            .setLostPartitions(lost)
            .setRecoveredPartitions(recovered)
            .setPausedPartitions(paused)
            .addAllUnreadyNodeIds(unready);
    return (behindMillis == Long.MAX_VALUE ? loss : loss.setLostWritesMs(behindMillis)).build();
  }

  List<String> votersOutside(String zone, PartitionState state) {
    return state.voterIds().stream().filter(node -> isOutside(zone, node)).toList();
  }

  /** In milliseconds; {@link Long#MAX_VALUE} if no replica tells. */
  private long freshestOutside(String zone, PartitionState state) {
    long applied = state.leader().map(ReplicaState::getAppliedIndex).orElse(Long.MAX_VALUE);
    return state.replicas().stream()
        .filter(replica -> isOutside(zone, replica.getNodeId()))
        .filter(replica -> !replica.getRole().equals("FAILED"))
        .mapToLong(
            replica ->
                replica.getAppliedIndex() >= applied
                    ? 0
                    : replica.hasBehindMs() ? replica.getBehindMs() : Long.MAX_VALUE)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private boolean isOutside(String zone, String nodeId) {
    return !places.getOrDefault(nodeId, NodePlace.UNKNOWN).zone().equals(zone);
  }
}
