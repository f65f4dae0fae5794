package io.tideline.client;

import io.tideline.proto.v1.GetHealthResponse;
import io.tideline.proto.v1.ZoneLoss;
import java.util.List;

/** All that one check of a cluster's health has found. Immutable. */
public final class HealthReport {

  private final GetHealthResponse reply;

  HealthReport(GetHealthResponse reply) {
    this.reply = reply;
  }

  /** The verdict. */
  public ClusterHealth health() {
    return ClusterHealth.fromWire(reply);
  }

  /** As {@link AdminClient#storesNotInBackup}. */
  public List<String> storesNotInBackup() {
    return List.copyOf(reply.getStoresNotInBackupList());
  }

  /** The names of the stores whose load or copy has not ended. */
  public List<String> storesLoading() {
    return List.copyOf(reply.getStoresLoadingList());
  }

  /** The cluster's home, and what the loss of each zone would cost. */
  public Regions regions() {
    return Regions.fromWire(reply);
  }

  /**
   * How many partitions the loss of a zone would leave with a majority that is behind. Their writes
   * would wait until it has caught up. {@link #regions} does not count them.
   */
  public int partitionsPausedByLossOf(String zone) {
    return lossOf(zone).getPausedPartitions();
  }

  /** The nodes of other zones that raise the cost of a zone's loss by being down or behind. */
  public List<String> unreadyNodesBeside(String zone) {
    return List.copyOf(lossOf(zone).getUnreadyNodeIdsList());
  }

  private ZoneLoss lossOf(String zone) {
    return reply.getZoneLossesList().stream()
        .filter(loss -> loss.getZone().equals(zone))
        .findAny()
        .orElse(ZoneLoss.getDefaultInstance());
  }
}
