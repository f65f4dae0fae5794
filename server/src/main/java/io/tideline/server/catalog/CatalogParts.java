package io.tideline.server.catalog;

import io.tideline.server.clock.Scheduler;
import io.tideline.server.cluster.Peers;
import io.tideline.server.cluster.RoutedPartition;
import io.tideline.server.cluster.SplitWatch;
import io.tideline.server.partition.PartitionHost;
import java.util.List;

/**
 * The catalog of one node, wired. The wiring hands each user only the parts that it needs.
 *
 * @param replica this node's replica of partition 0
 */
public record CatalogParts(
    CatalogReplica replica,
    CatalogLog log,
    Catalog catalog,
    PartitionRouter router,
    LocalReplicas replicas) {

  /** Wires the parts, and connects the node's partitions to them for splits and merges. */
  public static CatalogParts of(
      CatalogReplica replica, PartitionHost partitions, Peers peers, Scheduler monotonic) {
    RoutedPartition everywhere =
        peers.route(
            PartitionHost.CATALOG_PARTITION,
            List.of(),
            id -> replica.replica(),
            SplitWatch.NONE,
            monotonic);
    CatalogLog log = new CatalogLog(replica, everywhere, monotonic);
    ShownCatalog shown = new ShownCatalog(replica, log, partitions.young());
    partitions.onSplit(shown::noteSplit);
    partitions.onSealedRead(shown::refusesSealed);
    Catalog catalog = new StoreCatalog(shown, log, peers.members(), partitions.disks());
    return new CatalogParts(
        replica,
        log,
        catalog,
        new PartitionRouter(catalog, shown, partitions, peers, monotonic),
        new LocalReplicas(replica, partitions));
  }
}
