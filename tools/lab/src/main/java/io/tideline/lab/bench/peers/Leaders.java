package io.tideline.lab.bench.peers;

import io.tideline.client.PartitionInfo;
import io.tideline.client.StoreInfo;
import io.tideline.client.TidelineClient;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/** Spreads the leaders of each store over the nodes, so that no run depends on its elections. */
public final class Leaders {
  private Leaders() {}

  public static void spread(TidelineClient client) {
    List<String> ofCluster = new ArrayList<>();
    for (StoreInfo store : client.stores().list()) {
      List<String> ofStore = new ArrayList<>();
      for (PartitionInfo partition : client.stores().describe(store.name()).partitions()) {
        String leader =
            Collections.min(
                partition.replicas().stream().map(PartitionInfo.Replica::nodeId).toList(),
                Comparator.<String>comparingInt(node -> Collections.frequency(ofStore, node))
                    .thenComparingInt(node -> Collections.frequency(ofCluster, node))
                    .thenComparing(node -> !node.equals(partition.leaderNodeId())));
        if (!leader.equals(partition.leaderNodeId())) {
          var _ = client.admin().transferLeader(partition.partitionId(), leader);
        }
        ofStore.add(leader);
        ofCluster.add(leader);
      }
    }
  }
}
