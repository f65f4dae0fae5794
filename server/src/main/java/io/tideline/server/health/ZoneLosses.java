package io.tideline.server.health;

import io.tideline.manager.NodePlace;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.v1.ReplicaState;
import io.tideline.proto.v1.ZoneLoss;
import java.util.List;
import java.util.Map;

/** What the loss of each zone would cost. */
public final class ZoneLosses {

  private final Map<String, NodePlace> places;

  public ZoneLosses(ClusterNodes nodes) {
    this.places = NodePlace.of(nodes);
  }

  /** By zone; empty unless there are several. */
  public List<ZoneLoss> of(List<PartitionState> partitions) {
    List<String> zones =
        places.values().stream()
            .map(NodePlace::zone)
            .filter(zone -> !zone.isEmpty())
            .distinct()
            .sorted()
            .toList();
    return zones.size() < 2 ? List.of() : zones.stream().map(zone -> of(zone, partitions)).toList();
  }

  private ZoneLoss of(String zone, List<PartitionState> partitions) {
    int lost = 0;
    int recovered = 0;
    long behindMillis = 0;
    for (PartitionState state : partitions) {
      long left = votersOutside(zone, state);
      if (left == 0) {
        lost++;
      } else if (2 * left <= state.voters()) {
        recovered++;
        behindMillis = Math.max(behindMillis, freshestOutside(zone, state));
      }
    }
    ZoneLoss.Builder loss =
        ZoneLoss.newBuilder()
            .setZone(zone)
            .setLostPartitions(lost)
            .setRecoveredPartitions(recovered);
    return (behindMillis == Long.MAX_VALUE ? loss : loss.setLostWritesMs(behindMillis)).build();
  }

  long votersOutside(String zone, PartitionState state) {
    return state.partition().getReplicasList().stream()
        .filter(replica -> !replica.getLearner() && isOutside(zone, replica.getNodeId()))
        .count();
  }

  /** In milliseconds; {@link Long#MAX_VALUE} if no replica tells. */
  private long freshestOutside(String zone, PartitionState state) {
    long applied = state.leader().map(ReplicaState::getAppliedIndex).orElse(Long.MAX_VALUE);
    return state.replicas().stream()
        .filter(replica -> isOutside(zone, replica.getNodeId()))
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
