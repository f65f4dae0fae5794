package io.tideline.client;

import io.tideline.proto.v1.GetHealthResponse;
import io.tideline.proto.v1.ZoneLoss;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The home of a cluster, and what the loss of each zone would cost now.
 *
 * @param home zones, the preferred one first; empty if the cluster has no home
 * @param losses by zone; empty unless the nodes are in several
 */
public record Regions(List<String> home, List<Loss> losses) {

  /**
   * The catalog counts as a partition.
   *
   * @param recoveredPartitions would keep a replica but no majority, and need an unsafe recovery
   * @param lostWrites about how much that recovery would lose; empty if no other zone tells
   * @param lostPartitions have no replica in another zone
   */
  public record Loss(
      String zone, int recoveredPartitions, Optional<Duration> lostWrites, int lostPartitions) {}

  public Regions {
    home = List.copyOf(home);
    losses = List.copyOf(losses);
  }

  static Regions fromWire(GetHealthResponse reply) {
    return new Regions(
        reply.getHomeList(), reply.getZoneLossesList().stream().map(Regions::fromWire).toList());
  }

  private static Loss fromWire(ZoneLoss loss) {
    return new Loss(
        loss.getZone(),
        loss.getRecoveredPartitions(),
        loss.hasLostWritesMs()
            ? Optional.of(Duration.ofMillis(loss.getLostWritesMs()))
            : Optional.empty(),
        loss.getLostPartitions());
  }
}
