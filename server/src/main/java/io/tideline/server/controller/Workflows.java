package io.tideline.server.controller;

import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.CatalogLog;
import io.tideline.server.catalog.CatalogParts;
import io.tideline.server.catalog.PartitionRouter;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.Peers;
import io.tideline.server.health.FailingWork;
import io.tideline.server.heat.HeatRecorder;
import io.tideline.server.partition.CatalogFollower;
import io.tideline.server.partition.DiskMoves;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.Admission;
import java.time.InstantSource;
import java.util.function.Supplier;

/** The workflows of one node. Each knows the catalog's parts and the workflows it builds on. */
record Workflows(
    StoreLifecycle stores,
    StoreRestores restores,
    PartitionSplits splits,
    PartitionMerges merges,
    ColdMerges coldMerges,
    SplitUpkeep splitUpkeep,
    ReplicaMoves moves,
    DiskMoves diskMoves,
    MoveScheduler scheduler,
    LoadReports reports,
    HeatRecorder heat,
    NodeJoins joins,
    NodeLabels labels,
    CatalogGroup group,
    VersionActivation versions,
    OwnDisk disk) {

  /**
   * @param clock the time that has surely passed
   */
  static Workflows wire(
      ControllerSettings settings,
      CatalogParts parts,
      PartitionHost partitions,
      CatalogFollower follower,
      Peers peers,
      Admission admission,
      ControllerThreads threads,
      FailingWork failing,
      InstantSource clock,
      Scheduler monotonic) {
    Catalog catalog = parts.catalog();
    CatalogLog log = parts.log();
    PartitionRouter router = parts.router();
    Members members = peers.members();
    Supplier<Thresholds> thresholds = settings.thresholds();
    OptionsDelivery options = new OptionsDelivery(catalog, router, partitions, members, monotonic);
    LoadReports reports = new LoadReports(parts.replica(), partitions, peers, monotonic);
    PartitionSplits splits =
        new PartitionSplits(
            catalog, log, router, options, partitions, peers, thresholds, failing, monotonic);
    PartitionMerges merges =
        new PartitionMerges(
            catalog,
            log,
            router,
            options,
            splits,
            reports.load(),
            partitions,
            peers,
            thresholds,
            failing,
            monotonic);
    MoveScheduler scheduler =
        new MoveScheduler(
            log,
            parts.replica(),
            members,
            reports.load(),
            () -> thresholds.get().replaceAfter(),
            monotonic);
    NodeJoins joins = new NodeJoins(log, parts.replica(), peers, monotonic);
    return new Workflows(
        new StoreLifecycle(
            log,
            partitions,
            follower,
            options,
            admission,
            () -> thresholds.get().dropGrace(),
            failing,
            clock),
        new StoreRestores(log, options, members.self().nodeId(), clock, monotonic),
        splits,
        merges,
        new ColdMerges(log, merges, reports.load(), thresholds, monotonic),
        new SplitUpkeep(splits, merges, scheduler, threads, clock, monotonic),
        new ReplicaMoves(log, partitions, peers, failing, monotonic),
        new DiskMoves(partitions, members.self().nodeId(), failing, clock),
        scheduler,
        reports,
        new HeatRecorder(() -> thresholds.get().splitLoad(), clock, monotonic),
        joins,
        new NodeLabels(joins, members, partitions.disks(), threads),
        new CatalogGroup(log, failing),
        new VersionActivation(log, members, peers.versions(), partitions, follower, options),
        new OwnDisk(log, partitions, members, settings.dataId()));
  }
}
