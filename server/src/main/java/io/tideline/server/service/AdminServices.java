package io.tideline.server.service;

import io.grpc.ServerServiceDefinition;
import io.tideline.proto.internal.v1.NodeHeatServiceGrpc;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.server.access.MethodRule;
import io.tideline.server.metrics.ProcessResources;
import io.tideline.server.service.admin.AdminCalls;
import io.tideline.server.service.admin.BalanceCalls;
import io.tideline.server.service.admin.ConfigCalls;
import io.tideline.server.service.admin.DiskMoveListing;
import io.tideline.server.service.admin.HotTimelineCalls;
import io.tideline.server.service.admin.JobCalls;
import io.tideline.server.service.admin.LeaderCalls;
import io.tideline.server.service.admin.MergeCalls;
import io.tideline.server.service.admin.MoveCalls;
import io.tideline.server.service.admin.NodeCalls;
import io.tideline.server.service.admin.OperatorCalls;
import io.tideline.server.service.admin.PartitionListing;
import io.tideline.server.service.admin.SplitCalls;
import io.tideline.server.service.admin.UpgradeCalls;
import io.tideline.server.service.monitor.EventCalls;
import io.tideline.server.service.monitor.HealthCalls;
import io.tideline.server.service.monitor.HeatCalls;
import io.tideline.server.service.monitor.NodeReports;
import io.tideline.server.service.monitor.RangeListing;
import io.tideline.server.service.monitor.SlowCalls;
import io.tideline.server.service.monitor.TrafficCalls;
import io.tideline.server.service.monitor.TrafficHistory;
import io.tideline.server.service.monitor.UsageCalls;
import io.tideline.server.service.rpc.ServiceTable;
import java.util.List;
import java.util.function.Supplier;

/** Binds the methods for operators. */
final class AdminServices {

  private final DiskMoveListing diskMoves;
  private final BalanceCalls balance;
  private final NodeCalls nodes;
  private final HeatCalls heat;
  private final NodeParts node;
  private final SharedHandlers shared;

  AdminServices(NodeParts node, SharedHandlers shared, Supplier<List<String>> allWarnings) {
    this.node = node;
    this.shared = shared;
    this.diskMoves =
        new DiskMoveListing(node.catalog(), node.controller(), node.members(), node.peers());
    this.balance =
        new BalanceCalls(
            node.catalog(),
            node.controller(),
            node.members(),
            node.peers(),
            shared.stores,
            shared.cluster,
            diskMoves);
    this.nodes =
        new NodeCalls(
            node.catalog(),
            node.localReplicas(),
            node.controller(),
            node.members(),
            node.peers(),
            shared.stores,
            node.info(),
            allWarnings,
            shared.cluster,
            balance,
            shared.revocations);
    this.heat =
        new HeatCalls(
            node.catalog(), shared.stores, node.members(), node.calls(), node.controller().heat());
  }

  /**
   * @param others the services whose traffic is reported
   */
  List<ServerServiceDefinition> definitions(List<ServerServiceDefinition> others) {
    ServiceTable table =
        new ServiceTable(AdminServiceGrpc.getServiceDescriptor(), node.runner(), false);
    bindNodes(table);
    bindPartitions(table);
    bindFigures(
        table,
        others.stream()
            .flatMap(service -> service.getServiceDescriptor().getMethods().stream())
            .map(MethodRule::of)
            .toList());
    return List.of(
        table.build(),
        new ServiceTable(NodeHeatServiceGrpc.getServiceDescriptor(), node.runner(), false)
            .on(NodeHeatServiceGrpc.getReadHeatMethod(), heat::readOwn)
            .build());
  }

  private void bindNodes(ServiceTable table) {
    AdminCalls admin =
        new AdminCalls(
            node.catalog(),
            shared.forwarding,
            node.localReplicas(),
            node.info(),
            node.messageBytesMax(),
            node.logBytes(),
            node.replayedEntries());
    ConfigCalls config =
        new ConfigCalls(node.members(), shared.cluster, node.calls(), node.reloader());
    JobCalls jobCalls = new JobCalls(node.jobs(), node.members(), node.calls());
    table
        .on(AdminServiceGrpc.getGetNodeStatusMethod(), admin::nodeStatus)
        .on(AdminServiceGrpc.getListNodesMethod(), nodes::listNodes)
        .on(AdminServiceGrpc.getFlushPartitionsMethod(), admin::flush)
        .on(AdminServiceGrpc.getCompactStoreMethod(), shared.compactions::compact)
        .on(AdminServiceGrpc.getListJobsMethod(), jobCalls::list)
        .on(AdminServiceGrpc.getCancelJobMethod(), jobCalls::cancel)
        .on(AdminServiceGrpc.getDrainNodeMethod(), nodes::drainNode)
        .on(AdminServiceGrpc.getRemoveNodeMethod(), nodes::removeNode)
        .on(AdminServiceGrpc.getPlanClusterMethod(), balance::plan)
        .on(AdminServiceGrpc.getSetBalanceMethod(), balance::setBalance)
        .on(AdminServiceGrpc.getSetHomeMethod(), balance::setHome)
        .on(
            AdminServiceGrpc.getFinalizeUpgradeMethod(),
            new UpgradeCalls(node.controller(), shared.stores)::finalizeUpgrade)
        .on(AdminServiceGrpc.getReloadConfigMethod(), config::reload);
  }

  private void bindPartitions(ServiceTable table) {
    PartitionListing partitions =
        new PartitionListing(
            node.catalog(),
            node.localReplicas(),
            node.members(),
            node.peers(),
            shared.stores,
            shared.protos,
            shared.cluster);
    LeaderCalls leaders =
        new LeaderCalls(node.localReplicas(), node.members(), node.peers(), shared.cluster);
    SplitCalls splits =
        new SplitCalls(
            node.catalog(),
            node.localReplicas(),
            node.controller(),
            node.peers(),
            shared.stores,
            shared.protos,
            shared.cluster);
    MergeCalls merges =
        new MergeCalls(
            node.catalog(),
            node.controller(),
            node.members(),
            node.peers(),
            shared.stores,
            shared.protos,
            shared.cluster);
    MoveCalls moves =
        new MoveCalls(
            node.catalog(),
            node.localReplicas(),
            node.controller(),
            node.members(),
            node.peers(),
            shared.stores,
            shared.protos,
            shared.cluster,
            nodes);
    OperatorCalls operators = new OperatorCalls(node.catalog(), shared.stores, diskMoves);
    table
        .on(AdminServiceGrpc.getListPartitionsMethod(), partitions::listPartitions)
        .on(
            AdminServiceGrpc.getListRangesMethod(),
            new RangeListing(node.catalog(), shared.stores, partitions)::list)
        .on(AdminServiceGrpc.getTransferLeaderMethod(), leaders::transferLeader)
        .on(AdminServiceGrpc.getSplitPartitionMethod(), splits::splitPartition)
        .on(AdminServiceGrpc.getMergePartitionsMethod(), merges::merge)
        .on(AdminServiceGrpc.getMoveReplicaMethod(), moves::moveReplica)
        .on(AdminServiceGrpc.getCancelMoveMethod(), moves::cancelMove)
        .on(AdminServiceGrpc.getListOperatorsMethod(), operators::list);
  }

  private void bindFigures(ServiceTable table, List<MethodRule> methods) {
    HotTimelineCalls hotTimelines =
        new HotTimelineCalls(
            node.catalog(), node.localReplicas(), node.members(), node.peers(), shared.stores);
    NodeReports reports =
        new NodeReports(
            node.catalog(),
            node.localReplicas(),
            node.members(),
            node.peers(),
            node.info(),
            nodes::thisNode,
            node.courier()::interruptedRestores);
    HealthCalls health = new HealthCalls(node.catalog(), shared.protos, reports, node.monotonic());
    TrafficHistory history =
        new TrafficHistory(
                node.clock(),
                methods,
                node.runner()::totals,
                node.writtenEntries(),
                ProcessResources::read)
            .recordBy(node.tailThreads().timer());
    TrafficCalls traffic = new TrafficCalls(node.members(), node.peers(), history);
    SlowCalls slowCalls =
        new SlowCalls(node.runner().slowLog(), node.catalog(), node.members(), node.calls());
    EventCalls events = new EventCalls(node.events(), node.members(), node.calls());
    table
        .on(AdminServiceGrpc.getGetHealthMethod(), health::get)
        .on(AdminServiceGrpc.getGetTrafficMethod(), traffic::get)
        .on(
            AdminServiceGrpc.getGetUsageMethod(),
            new UsageCalls(
                    node.catalog(),
                    node.localReplicas(),
                    node.members(),
                    node.peers(),
                    shared.stores)
                ::get)
        .on(AdminServiceGrpc.getListHotTimelinesMethod(), hotTimelines::list)
        .on(AdminServiceGrpc.getGetHeatMapMethod(), heat::map)
        .on(AdminServiceGrpc.getListEventsMethod(), events::list)
        .on(AdminServiceGrpc.getListSlowCallsMethod(), slowCalls::list);
  }
}
