package io.tideline.server.service;

import io.grpc.ServerServiceDefinition;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.CursorPageServiceGrpc;
import io.tideline.proto.internal.v1.NodeAccessServiceGrpc;
import io.tideline.proto.internal.v1.NodeChangeServiceGrpc;
import io.tideline.proto.internal.v1.NodeConversationServiceGrpc;
import io.tideline.proto.internal.v1.NodeDeliveryServiceGrpc;
import io.tideline.proto.internal.v1.NodeErasureServiceGrpc;
import io.tideline.proto.internal.v1.NodeHeatServiceGrpc;
import io.tideline.proto.internal.v1.NodeMemberServiceGrpc;
import io.tideline.proto.internal.v1.NodeRepairServiceGrpc;
import io.tideline.proto.internal.v1.NodeRosterServiceGrpc;
import io.tideline.proto.internal.v1.PartitionSearchServiceGrpc;
import io.tideline.proto.internal.v1.SeedServiceGrpc;
import io.tideline.proto.v1.AccessServiceGrpc;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.BackupServiceGrpc;
import io.tideline.proto.v1.ChangeServiceGrpc;
import io.tideline.proto.v1.ConsumerServiceGrpc;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.DeliveryServiceGrpc;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.HistoryServiceGrpc;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.RestoreServiceGrpc;
import io.tideline.proto.v1.SearchServiceGrpc;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.server.access.Doorkeeper;
import io.tideline.server.backup.create.BackupDuty;
import io.tideline.server.backup.create.BackupOverview;
import io.tideline.server.backup.create.Backups;
import io.tideline.server.backup.restore.Restores;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.catalog.Router;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerAdmin;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.controller.Controller;
import io.tideline.server.courier.Courier;
import io.tideline.server.erasure.Eraser;
import io.tideline.server.job.Jobs;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.reclaim.Reclaimer;
import io.tideline.server.replica.TimelineWatchers;
import io.tideline.server.service.admin.AccessCalls;
import io.tideline.server.service.admin.AdminCalls;
import io.tideline.server.service.admin.BackupCalls;
import io.tideline.server.service.admin.BackupDutyCalls;
import io.tideline.server.service.admin.BalanceCalls;
import io.tideline.server.service.admin.ClusterNodes;
import io.tideline.server.service.admin.CompactCalls;
import io.tideline.server.service.admin.ConfigCalls;
import io.tideline.server.service.admin.DiskMoveListing;
import io.tideline.server.service.admin.DroppedStoreCalls;
import io.tideline.server.service.admin.ErasureCalls;
import io.tideline.server.service.admin.HotTimelineCalls;
import io.tideline.server.service.admin.JobCalls;
import io.tideline.server.service.admin.LeaderCalls;
import io.tideline.server.service.admin.Leftovers;
import io.tideline.server.service.admin.MergeCalls;
import io.tideline.server.service.admin.MoveCalls;
import io.tideline.server.service.admin.NodeCalls;
import io.tideline.server.service.admin.OperatorCalls;
import io.tideline.server.service.admin.PartitionListing;
import io.tideline.server.service.admin.RemovalEstimates;
import io.tideline.server.service.admin.RestoreCalls;
import io.tideline.server.service.admin.RestoredDelivery;
import io.tideline.server.service.admin.RestoredIndexes;
import io.tideline.server.service.admin.SplitCalls;
import io.tideline.server.service.admin.StoreCalls;
import io.tideline.server.service.admin.UpgradeCalls;
import io.tideline.server.service.backlog.BacklogCalls;
import io.tideline.server.service.backlog.DeliveryWaits;
import io.tideline.server.service.changes.ChangeCalls;
import io.tideline.server.service.changes.ConsumerCalls;
import io.tideline.server.service.changes.ConsumerLags;
import io.tideline.server.service.changes.PartitionChanges;
import io.tideline.server.service.conversation.ConversationCalls;
import io.tideline.server.service.conversation.MembershipWalks;
import io.tideline.server.service.conversation.Summaries;
import io.tideline.server.service.delivery.DeliveryCalls;
import io.tideline.server.service.device.InboxCalls;
import io.tideline.server.service.device.MemberReads;
import io.tideline.server.service.erase.CleanupJobs;
import io.tideline.server.service.erase.EraseCalls;
import io.tideline.server.service.erase.Handlers;
import io.tideline.server.service.member.Adoptions;
import io.tideline.server.service.member.ConversationTtls;
import io.tideline.server.service.member.MemberCalls;
import io.tideline.server.service.member.RosterListing;
import io.tideline.server.service.member.Rosters;
import io.tideline.server.service.monitor.HealthCalls;
import io.tideline.server.service.monitor.HeatCalls;
import io.tideline.server.service.monitor.NodeReports;
import io.tideline.server.service.monitor.RangeListing;
import io.tideline.server.service.monitor.SlowCalls;
import io.tideline.server.service.monitor.TrafficCalls;
import io.tideline.server.service.monitor.TrafficHistory;
import io.tideline.server.service.monitor.UsageCalls;
import io.tideline.server.service.multiplex.Multiplexer;
import io.tideline.server.service.person.UserHistory;
import io.tideline.server.service.person.UserLists;
import io.tideline.server.service.read.BatchReads;
import io.tideline.server.service.read.ManyTimelineReads;
import io.tideline.server.service.read.SyncReads;
import io.tideline.server.service.read.TimelineListing;
import io.tideline.server.service.read.TimelineReads;
import io.tideline.server.service.records.CursorCalls;
import io.tideline.server.service.records.CursorPages;
import io.tideline.server.service.records.CursorRemovals;
import io.tideline.server.service.records.CursorWrites;
import io.tideline.server.service.records.MetaBatches;
import io.tideline.server.service.records.MetaCalls;
import io.tideline.server.service.records.MetaListing;
import io.tideline.server.service.repair.Inspections;
import io.tideline.server.service.repair.RepairStatus;
import io.tideline.server.service.repair.Repairer;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.NodeInfo;
import io.tideline.server.service.routing.StoreProtos;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.routing.VersionGate;
import io.tideline.server.service.rpc.CallRunner;
import io.tideline.server.service.rpc.ServiceTable;
import io.tideline.server.service.search.IndexDescriptions;
import io.tideline.server.service.search.LateRefusals;
import io.tideline.server.service.search.PartitionSearches;
import io.tideline.server.service.search.ReplicaSearches;
import io.tideline.server.service.search.ScatterSearch;
import io.tideline.server.service.search.SearchCalls;
import io.tideline.server.service.tail.CursorTails;
import io.tideline.server.service.tail.NewsCalls;
import io.tideline.server.service.tail.NewsElsewhere;
import io.tideline.server.service.tail.TailRights;
import io.tideline.server.service.tail.TailedReplicas;
import io.tideline.server.service.tail.TailedStores;
import io.tideline.server.service.tail.Tails;
import io.tideline.server.service.user.Memberships;
import io.tideline.server.service.user.UserConversations;
import io.tideline.server.service.user.UserCursorTails;
import io.tideline.server.service.user.UserCursors;
import io.tideline.server.service.user.UserGate;
import io.tideline.server.service.user.UserMeta;
import io.tideline.server.service.user.UserReads;
import io.tideline.server.service.user.UserSyncs;
import io.tideline.server.service.user.UserTails;
import io.tideline.server.service.validate.MessageValidator;
import io.tideline.server.service.validate.MetaValidator;
import io.tideline.server.service.validate.TimelineValidator;
import io.tideline.server.service.write.AppendTimes;
import io.tideline.server.service.write.BatchWrites;
import io.tideline.server.service.write.FanOutWrites;
import io.tideline.server.service.write.HistoryWrites;
import io.tideline.server.service.write.OperationWrites;
import io.tideline.server.service.write.SingleAppend;
import io.tideline.server.service.write.TimelineEdits;
import io.tideline.server.service.write.TimelineWrites;
import java.time.InstantSource;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** All services of the contract, wired. */
public final class GrpcServices {

  /** Open tails may hold so many times the memory of calls that come and go. */
  private static final int TAILS_SHARE = 2;

  private final Tails tails;
  private final NewsElsewhere newsElsewhere;
  private final NewsCalls newsCalls;
  private final PartitionSearches searches;
  private final LateRefusals lateRefusals;
  private final Memberships memberships;
  private final BatchReads batchReads;
  private final Multiplexer multiplexer;
  private final RestoreCalls restoreCalls;
  private final Repairer repairer;
  private final ChangeCalls changes;
  private final ConsumerLags consumerLags;
  private final CleanupJobs cleanups;
  private final VersionGate versions;
  private final List<ServerServiceDefinition> definitions;

  private GrpcServices(
      Tails tails,
      NewsElsewhere newsElsewhere,
      NewsCalls newsCalls,
      PartitionSearches searches,
      LateRefusals lateRefusals,
      Memberships memberships,
      BatchReads batchReads,
      Multiplexer multiplexer,
      RestoreCalls restoreCalls,
      ChangeCalls changes,
      ConsumerLags consumerLags,
      Repairer repairer,
      CleanupJobs cleanups,
      VersionGate versions,
      List<ServerServiceDefinition> definitions) {
    this.tails = tails;
    this.newsElsewhere = newsElsewhere;
    this.newsCalls = newsCalls;
    this.searches = searches;
    this.lateRefusals = lateRefusals;
    this.memberships = memberships;
    this.batchReads = batchReads;
    this.multiplexer = multiplexer;
    this.restoreCalls = restoreCalls;
    this.repairer = repairer;
    this.changes = changes;
    this.consumerLags = consumerLags;
    this.cleanups = cleanups;
    this.versions = versions;
    this.definitions = definitions;
  }

  public VersionGate versions() {
    return versions;
  }

  /** What gRPC serves. */
  public List<ServerServiceDefinition> definitions() {
    return definitions;
  }

  /** Registers the metrics of the services. */
  public void bindTo(NodeMetrics metrics) {
    metrics.gauge("tideline.tails", "Open tails", "", tails::count);
    searches.bindTo(metrics);
    metrics.gauge(
        "tideline.search.late.refusals",
        "Refusals of searches that are held back, for their caller keeps sending wrong ones",
        "",
        lateRefusals::waiting);
    batchReads.bindTo(metrics);
    multiplexer.bindTo(metrics);
    consumerLags.bindTo(metrics);
    metrics.counter(
        "tideline.user.membership.reads",
        "Reads of end users' membership records",
        memberships::reads);
  }

  /** Waits for what calls have left running, after the server has stopped. */
  public void close() {
    restoreCalls.close();
    repairer.close();
    consumerLags.close();
    cleanups.close();
    searches.close();
  }

  /** Ends what does not end by itself, before the server stops. */
  public void endStreams() {
    restoreCalls.stop();
    repairer.stop();
    changes.stop();
    cleanups.stop();
    lateRefusals.close();
    multiplexer.stop();
    tails.stop();
    newsElsewhere.close();
    newsCalls.stop();
  }

  /**
   * Binds every method of the contract.
   *
   * @param clock by which entries are stamped
   * @param messageBytesMax limit of an encoded message
   * @param callsPerConnection how many calls a connection may have at once
   * @param peers asks the other nodes
   * @param calls passes calls on to them
   * @param watchers told of news in timelines
   * @param tailThreads what runs tails, and the calls of a Multiplex stream that have to wait
   * @param door knows who calls
   * @param node asked per call, for what is known only once the ports are open
   * @param logBytes bytes of the shared log on disk
   * @param replayedEntries log entries applied again at start
   * @param warnings what an operator should see to on this node
   */
  public static GrpcServices create(
      Catalog catalog,
      Router router,
      LocalReplicas localReplicas,
      Controller controller,
      Jobs jobs,
      Restores restores,
      Reclaimer reclaimer,
      Members members,
      PeerAdmin peers,
      PeerCalls calls,
      Backups backups,
      BackupDuty backupDuty,
      BackupOverview backupOverview,
      TimelineWatchers watchers,
      Tails.Threads tailThreads,
      CallRunner runner,
      Doorkeeper door,
      InstantSource clock,
      Eraser eraser,
      Courier courier,
      int messageBytesMax,
      int callsPerConnection,
      LongSupplier searchMillisMax,
      Supplier<NodeInfo> node,
      LongSupplier logBytes,
      LongSupplier replayedEntries,
      LongSupplier writtenEntries,
      Supplier<List<String>> warnings,
      ConfigCalls.Reloader reloader,
      Scheduler monotonic) {
    StoreProtos protos = new StoreProtos(catalog, localReplicas, members, node);
    Stores stores = new Stores(catalog, router, localReplicas, members, protos);
    Forwarding.Peer peer = calls::call;
    Forwarding forwarding = new Forwarding(members, peer, monotonic);
    Inspections inspections = new Inspections(catalog, stores, forwarding);
    RepairStatus repairs = new RepairStatus(catalog, inspections);
    DeliveryWaits waits = new DeliveryWaits(catalog, router, members, calls, courier, monotonic);
    BacklogCalls backlog =
        new BacklogCalls(stores, router, members, calls, courier, waits, repairs);
    MessageValidator messages =
        new MessageValidator(
            messageBytesMax,
            () -> new VersionGate(catalog, stores).require(ClusterVersion.V0_4, "a JSON value"));
    TimelineValidator validator = new TimelineValidator(messages);
    SyncReads sync = new SyncReads(stores, forwarding, validator);
    NewsElsewhere newsElsewhere =
        new NewsElsewhere(
            forwarding,
            calls::follow,
            watchers,
            (before, timeline) ->
                catalog
                    .find(before.storeId())
                    .map(store -> store.partitionOf(timeline))
                    .orElse(before));
    newsElsewhere.lookBy(tailThreads.timer());
    TailedReplicas replicas =
        new TailedReplicas(
            TailedReplicas.questions(catalog, router, localReplicas, forwarding), tailThreads);
    replicas.begin();
    NewsCalls newsCalls = new NewsCalls(catalog, localReplicas, watchers, tailThreads.workers());
    TailRights rights = new TailRights(door);
    rights.lookBy(tailThreads);
    TailedStores tailedStores = new TailedStores(catalog, tailThreads);
    tailedStores.begin();
    Tails tails =
        new Tails(
            stores,
            tailedStores,
            forwarding,
            validator,
            sync,
            watchers,
            newsElsewhere,
            replicas,
            rights,
            tailThreads,
            TAILS_SHARE * runner.memory().limitBytes());
    ClusterNodes cluster = new ClusterNodes(catalog, localReplicas, members, peers);
    PartitionSearches searches =
        new PartitionSearches(
            localReplicas, members, stores, runner.rightOfWay(), searchMillisMax, monotonic);
    MetaListing metas = new MetaListing(stores, forwarding, new MetaValidator(messages));
    Rosters rosters = new Rosters(stores, forwarding);
    Memberships memberships = new Memberships(metas, clock, door.membershipBytes());
    UserGate gate = new UserGate(catalog, stores, memberships, clock);
    AccessCalls access =
        new AccessCalls(catalog, controller, members, stores, calls, door, node, messageBytesMax);
    TimelineReads reads = new TimelineReads(stores, forwarding, validator);
    BatchReads batchReads = new BatchReads(stores, reads, sync);
    OperationWrites operations =
        new OperationWrites(new VersionGate(catalog, stores), messages.bytesMax());
    AppendTimes times = new AppendTimes(new VersionGate(catalog, stores), clock);
    Multiplexer multiplexer =
        new Multiplexer(
            runner,
            door,
            new TimelineWrites(stores, validator, times, clock),
            reads,
            sync,
            messageBytesMax,
            tailThreads.workers(),
            callsPerConnection,
            monotonic);
    MembershipWalks walks = new MembershipWalks(stores, forwarding);
    SearchCalls search =
        new SearchCalls(
            stores,
            new VersionGate(catalog, stores),
            new ScatterSearch.Ways(searches, new ReplicaSearches(members, peer, monotonic)),
            walks);
    IndexDescriptions descriptions = new IndexDescriptions(members, stores, searches, calls);
    LateRefusals lateRefusals = new LateRefusals(monotonic, callsPerConnection);
    AdminCalls admin =
        new AdminCalls(localReplicas, node, messageBytesMax, logBytes, replayedEntries);
    ErasureCalls erasures = new ErasureCalls(catalog, stores, eraser);
    HistoryWrites history =
        new HistoryWrites(stores, new VersionGate(catalog, stores), messages, clock);
    RestoreCalls restoreCalls =
        new RestoreCalls(
            restores,
            stores,
            new VersionGate(catalog, stores),
            cluster,
            new RestoredIndexes(catalog, descriptions, monotonic),
            new RestoredDelivery(catalog, repairs, monotonic),
            monotonic,
            jobs);
    HeatCalls heat = new HeatCalls(catalog, stores, members, calls, controller.heat());
    TrafficHistory traffic =
        new TrafficHistory(clock, runner::totals, writtenEntries).recordBy(tailThreads.timer());
    MemberReads memberReads = new MemberReads(stores, forwarding, clock);
    InboxCalls inboxes = new InboxCalls(stores, gate, sync, metas, memberReads, tails, clock);
    CompactCalls compactions = new CompactCalls(jobs, reclaimer, members, peers, stores);
    RosterListing rosterListing = new RosterListing(stores, forwarding);
    CleanupJobs cleanups = new CleanupJobs(jobs, runner.memory(), monotonic);
    EraseCalls erase =
        new EraseCalls(
            new Handlers(
                stores,
                erasures,
                compactions,
                rosters,
                rosterListing,
                waits,
                metas,
                new TimelineListing(stores, forwarding, validator),
                reads,
                new TimelineEdits(stores, forwarding, validator, messages, operations),
                new CursorRemovals(stores, forwarding, new VersionGate(catalog, stores))),
            cleanups);
    UserHistory userHistory = new UserHistory(stores, gate, rosters, reads, clock);
    UserLists userLists =
        new UserLists(
            stores,
            gate,
            new ConversationCalls(
                stores,
                forwarding,
                new Summaries(stores, forwarding),
                new VersionGate(catalog, stores),
                clock),
            walks);
    ChangeCalls changes =
        new ChangeCalls(
            stores,
            new PartitionChanges(stores, forwarding, localReplicas, clock),
            members.clusterId(),
            clock,
            monotonic);
    ConsumerCalls consumers = new ConsumerCalls(stores, forwarding, changes, clock);
    ConsumerLags consumerLags = new ConsumerLags(catalog, router, clock, monotonic);
    return new GrpcServices(
        tails,
        newsElsewhere,
        newsCalls,
        searches,
        lateRefusals,
        memberships,
        batchReads,
        multiplexer,
        restoreCalls,
        changes,
        consumerLags,
        new Repairer(catalog, router, inspections, repairs, runner.memory(), monotonic),
        cleanups,
        new VersionGate(catalog, stores),
        List.of(
            newsCalls.bindService(),
            new ServiceTable(ChangeServiceGrpc.getServiceDescriptor(), runner, true)
                .on(ChangeServiceGrpc.getReadChangesMethod(), changes::read)
                .build(),
            new ServiceTable(NodeChangeServiceGrpc.getServiceDescriptor(), runner, true)
                .on(NodeChangeServiceGrpc.getReadLocalChangesMethod(), changes::readLocal)
                .build(),
            new ServiceTable(ConsumerServiceGrpc.getServiceDescriptor(), runner, true)
                .on(ConsumerServiceGrpc.getLeaseSharesMethod(), consumers::lease)
                .on(ConsumerServiceGrpc.getListConsumersMethod(), consumers::list)
                .on(ConsumerServiceGrpc.getDeleteConsumerMethod(), consumers::delete)
                .build(),
            new ServiceTable(ErasureServiceGrpc.getServiceDescriptor(), runner, false)
                .on(ErasureServiceGrpc.getEraseMethod(), erase::erase)
                .build(),
            new ServiceTable(UserServiceGrpc.getServiceDescriptor(), runner, true)
                .on(UserServiceGrpc.getReadHistoryMethod(), userHistory::read, userHistory::read)
                .on(
                    UserServiceGrpc.getListUserConversationsMethod(),
                    userLists::list,
                    userLists::list)
                .on(
                    UserServiceGrpc.getTotalUnreadMethod(),
                    userLists::totalUnread,
                    userLists::totalUnread)
                .on(UserServiceGrpc.getEraseUserMethod(), erase::eraseUser)
                .build(),
            new ServiceTable(MemberServiceGrpc.getServiceDescriptor(), runner, true)
                .on(
                    MemberServiceGrpc.getChangeMembersMethod(),
                    new MemberCalls(stores, rosters, waits, messages)::change)
                .on(MemberServiceGrpc.getListMembersMethod(), rosters::list)
                .on(
                    MemberServiceGrpc.getSetConversationTtlMethod(),
                    new ConversationTtls(stores, forwarding, clock)::set)
                .on(MemberServiceGrpc.getListConversationTtlsMethod(), rosterListing::listTtls)
                .on(MemberServiceGrpc.getAdoptMembersMethod(), new Adoptions(stores, metas)::adopt)
                .build(),
            new ServiceTable(DeliveryServiceGrpc.getServiceDescriptor(), runner, true)
                .on(DeliveryServiceGrpc.getAwaitDeliveryMethod(), backlog::await)
                .on(DeliveryServiceGrpc.getDescribeBacklogMethod(), backlog::describe)
                .build(),
            new ServiceTable(NodeDeliveryServiceGrpc.getServiceDescriptor(), runner, true)
                .on(NodeDeliveryServiceGrpc.getPollDeliveryMethod(), waits::poll)
                .build(),
            new ServiceTable(NodeRosterServiceGrpc.getServiceDescriptor(), runner, true)
                .on(NodeRosterServiceGrpc.getReadRosterMethod(), rosters::readForNode)
                .on(NodeRosterServiceGrpc.getListRostersMethod(), rosterListing::listForNode)
                .build(),
            new ServiceTable(HistoryServiceGrpc.getServiceDescriptor(), runner, true)
                .on(HistoryServiceGrpc.getLoadTimelinesMethod(), history::load)
                .build(),
            new ServiceTable(NodeConversationServiceGrpc.getServiceDescriptor(), runner, true)
                .on(
                    NodeConversationServiceGrpc.getSummarizeMethod(),
                    new Summaries(stores, forwarding)::summarize)
                .build(),
            new ServiceTable(InboxServiceGrpc.getServiceDescriptor(), runner, true)
                .onRead(InboxServiceGrpc.getSyncInboxMethod(), inboxes::sync, inboxes::sync)
                .onStream(InboxServiceGrpc.getTailInboxMethod(), inboxes::tail, inboxes::tail)
                .build(),
            new ServiceTable(NodeMemberServiceGrpc.getServiceDescriptor(), runner, true)
                .on(NodeMemberServiceGrpc.getReadAsMemberMethod(), memberReads::readAsMember)
                .build(),
            new ServiceTable(NodeErasureServiceGrpc.getServiceDescriptor(), runner, false)
                .on(NodeErasureServiceGrpc.getClearFilesMethod(), erasures::clearFiles)
                .build(),
            new ServiceTable(NodeRepairServiceGrpc.getServiceDescriptor(), runner, true)
                .on(NodeRepairServiceGrpc.getInspectMethod(), inspections::inspect)
                .build(),
            new ServiceTable(NodeHeatServiceGrpc.getServiceDescriptor(), runner, false)
                .on(NodeHeatServiceGrpc.getReadHeatMethod(), heat::readOwn)
                .build(),
            storeService(
                new StoreCalls(
                    catalog,
                    controller,
                    members,
                    stores,
                    protos,
                    cluster,
                    new Leftovers(
                        stores, new TimelineListing(stores, forwarding, validator), metas),
                    clock),
                new DroppedStoreCalls(catalog, controller, stores),
                new RemovalEstimates(stores, forwarding, clock),
                runner),
            timelineService(
                stores,
                inspections,
                forwarding,
                new VersionGate(catalog, stores),
                messages,
                validator,
                times,
                operations,
                clock,
                sync,
                tails,
                batchReads,
                multiplexer,
                gate,
                runner),
            metaService(
                new MetaCalls(stores, forwarding, messages, operations),
                metas,
                new MetaBatches(
                    stores,
                    forwarding,
                    new VersionGate(catalog, stores),
                    new MetaValidator(messages)),
                gate,
                runner),
            cursorService(
                stores, forwarding, new VersionGate(catalog, stores), tails, reads, gate, runner),
            new ServiceTable(CursorPageServiceGrpc.getServiceDescriptor(), runner, true)
                .on(
                    CursorPageServiceGrpc.getReadCursorsMethod(),
                    new CursorPages(stores, forwarding)::read)
                .build(),
            backupService(
                new BackupCalls(backups, backupDuty, new VersionGate(catalog, stores)),
                new BackupDutyCalls(
                    members, calls, backupOverview, backups, new VersionGate(catalog, stores)),
                runner),
            accessService(access, runner),
            new ServiceTable(RestoreServiceGrpc.getServiceDescriptor(), runner, false)
                .onStream(RestoreServiceGrpc.getRestoreMethod(), restoreCalls::restore)
                .build(),
            new ServiceTable(SeedServiceGrpc.getServiceDescriptor(), runner, false)
                .on(SeedServiceGrpc.getSeedReplicaMethod(), restoreCalls::seedReplica)
                .build(),
            nodeAccessService(access, runner),
            partitionSearchService(searches, runner),
            searchService(search, descriptions, lateRefusals, runner),
            adminService(
                admin,
                heat,
                new ConfigCalls(members, cluster, calls, reloader),
                new TrafficCalls(members, peers, traffic),
                new SlowCalls(runner.slowLog(), catalog, members, calls),
                compactions,
                new JobCalls(jobs, members, calls),
                catalog,
                localReplicas,
                controller,
                members,
                peers,
                stores,
                protos,
                cluster,
                node,
                () ->
                    Stream.concat(warnings.get().stream(), consumerLags.warnings().stream())
                        .toList(),
                monotonic,
                runner)));
  }

  private static ServerServiceDefinition timelineService(
      Stores stores,
      Inspections inspections,
      Forwarding forwarding,
      VersionGate versions,
      MessageValidator messages,
      TimelineValidator validator,
      AppendTimes times,
      OperationWrites operations,
      InstantSource clock,
      SyncReads sync,
      Tails tails,
      BatchReads batchReads,
      Multiplexer multiplexer,
      UserGate gate,
      CallRunner runner) {
    TimelineWrites writes = new TimelineWrites(stores, validator, times, clock);
    TimelineEdits edits = new TimelineEdits(stores, forwarding, validator, messages, operations);
    BatchWrites batches = new BatchWrites(stores, validator, times, clock);
    FanOutWrites fanOuts = new FanOutWrites(stores, validator, times, clock);
    TimelineReads reads = new TimelineReads(stores, forwarding, validator);
    ManyTimelineReads many = new ManyTimelineReads(stores, forwarding, validator);
    TimelineListing listing = new TimelineListing(stores, forwarding, validator);
    UserReads users = new UserReads(gate, validator, reads, many, listing);
    ConversationCalls conversations =
        new ConversationCalls(
            stores, forwarding, new Summaries(stores, forwarding), versions, clock);
    MetaCalls metas = new MetaCalls(stores, forwarding, messages, operations);
    DeliveryCalls delivery =
        new DeliveryCalls(
            stores, reads, many, metas, new CursorCalls(stores, forwarding), inspections, clock);
    UserSyncs userSyncs = new UserSyncs(gate, validator, sync, reads);
    UserTails userTails = new UserTails(validator, userSyncs, tails);
    return new ServiceTable(TimelineServiceGrpc.getServiceDescriptor(), runner, true)
        .on(
            TimelineServiceGrpc.getAppendMethod(),
            SingleAppend.reader(messages.bytesMax()),
            writes::append)
        .on(
            TimelineServiceGrpc.getBatchAppendMethod(),
            BatchWrites.reader(messages.bytesMax()),
            batches::append)
        .on(TimelineServiceGrpc.getFanOutMethod(), fanOuts::fanOut)
        .on(TimelineServiceGrpc.getPutMethod(), writes::put)
        .on(TimelineServiceGrpc.getTrimMethod(), writes::trim)
        .on(TimelineServiceGrpc.getUpdateMethod(), edits::update)
        .on(TimelineServiceGrpc.getRecallMethod(), edits::recall)
        .on(TimelineServiceGrpc.getDeleteMethod(), edits::delete)
        .on(TimelineServiceGrpc.getDeleteTimelineMethod(), edits::deleteTimeline)
        .onRead(TimelineServiceGrpc.getGetMethod(), reads::get, users::get)
        .onRead(TimelineServiceGrpc.getScanMethod(), reads::scan, users::scan)
        .onRead(TimelineServiceGrpc.getLatestMethod(), many::latest, users::latest)
        .onRead(TimelineServiceGrpc.getHeadsMethod(), many::heads, users::heads)
        .on(TimelineServiceGrpc.getListTimelinesMethod(), listing::list, users::list)
        .on(
            TimelineServiceGrpc.getListConversationsMethod(),
            conversations::list,
            new UserConversations(gate, conversations)::list)
        .on(TimelineServiceGrpc.getCheckDeliveryMethod(), delivery::check)
        .onRead(TimelineServiceGrpc.getSyncMethod(), sync::sync, userSyncs::sync)
        .onStream(TimelineServiceGrpc.getTailMethod(), tails::open, userTails::open)
        .on(TimelineServiceGrpc.getBatchReadMethod(), batchReads::read)
        .onDuplex(TimelineServiceGrpc.getMultiplexMethod(), multiplexer::open)
        .build();
  }

  private static ServerServiceDefinition metaService(
      MetaCalls metas, MetaListing listing, MetaBatches batches, UserGate gate, CallRunner runner) {
    UserMeta users = new UserMeta(gate, metas, listing, batches);
    return new ServiceTable(MetaServiceGrpc.getServiceDescriptor(), runner, true)
        .on(MetaServiceGrpc.getPutMetaMethod(), metas::put)
        .on(MetaServiceGrpc.getUpdateMetaMethod(), metas::update)
        .on(MetaServiceGrpc.getGetMetaMethod(), metas::get, users::get)
        .on(MetaServiceGrpc.getBatchPutMetaMethod(), batches::put)
        .on(MetaServiceGrpc.getBatchGetMetaMethod(), batches::get, users::getAll)
        .on(MetaServiceGrpc.getDeleteMetaMethod(), metas::delete)
        .on(MetaServiceGrpc.getListMetaMethod(), listing::list, users::list)
        .build();
  }

  private static ServerServiceDefinition cursorService(
      Stores stores,
      Forwarding forwarding,
      VersionGate versions,
      Tails tails,
      TimelineReads reads,
      UserGate gate,
      CallRunner runner) {
    CursorCalls cursors = new CursorCalls(stores, forwarding);
    CursorWrites writes = new CursorWrites(stores, versions);
    CursorPages pages = new CursorPages(stores, forwarding);
    CursorTails cursorTails = new CursorTails(stores, versions, pages, tails);
    UserCursors users = new UserCursors(gate, cursors, writes, reads);
    UserCursorTails userTails = new UserCursorTails(gate, pages, cursorTails);
    return new ServiceTable(CursorServiceGrpc.getServiceDescriptor(), runner, true)
        .on(CursorServiceGrpc.getCommitCursorsMethod(), writes::commit, users::commit)
        .on(CursorServiceGrpc.getSetCursorsMethod(), writes::set, users::set)
        .on(
            CursorServiceGrpc.getRemoveCursorsMethod(),
            new CursorRemovals(stores, forwarding, versions)::remove)
        .onStream(CursorServiceGrpc.getTailCursorsMethod(), cursorTails::open, userTails::open)
        .on(CursorServiceGrpc.getGetCursorsMethod(), cursors::get, users::get)
        .on(CursorServiceGrpc.getListCursorsMethod(), cursors::list, users::list)
        .on(CursorServiceGrpc.getCountUnreadMethod(), cursors::countUnread, users::countUnread)
        .build();
  }

  private static ServerServiceDefinition searchService(
      SearchCalls search,
      IndexDescriptions descriptions,
      LateRefusals lateRefusals,
      CallRunner runner) {
    return new ServiceTable(SearchServiceGrpc.getServiceDescriptor(), runner, true)
        .onDelayingRefusals(
            SearchServiceGrpc.getSearchMessagesMethod(), search::searchMessages, lateRefusals)
        .onDelayingRefusals(
            SearchServiceGrpc.getSearchMetaMethod(), search::searchMeta, lateRefusals)
        .onDelayingRefusals(SearchServiceGrpc.getAggregateMethod(), search::aggregate, lateRefusals)
        .on(SearchServiceGrpc.getDescribeIndexesMethod(), descriptions::describe)
        .build();
  }

  private static ServerServiceDefinition partitionSearchService(
      PartitionSearches searches, CallRunner runner) {
    return new ServiceTable(PartitionSearchServiceGrpc.getServiceDescriptor(), runner, false)
        .on(PartitionSearchServiceGrpc.getSearchPartitionMethod(), searches::searchPartition)
        .on(PartitionSearchServiceGrpc.getDescribeOwnIndexesMethod(), searches::describeOwnIndexes)
        .build();
  }

  private static ServerServiceDefinition storeService(
      StoreCalls stores, DroppedStoreCalls dropped, RemovalEstimates estimates, CallRunner runner) {
    return new ServiceTable(StoreServiceGrpc.getServiceDescriptor(), runner, false)
        .on(StoreServiceGrpc.getCreateStoreMethod(), stores::create)
        .on(StoreServiceGrpc.getDescribeStoreMethod(), stores::describe, stores::describeToUser)
        .on(StoreServiceGrpc.getListStoresMethod(), stores::list)
        .on(StoreServiceGrpc.getAlterStoreMethod(), stores::alter)
        .on(StoreServiceGrpc.getDropStoreMethod(), stores::drop)
        .on(StoreServiceGrpc.getRecoverStoreMethod(), dropped::recover)
        .on(StoreServiceGrpc.getPurgeStoreMethod(), dropped::purge)
        .on(StoreServiceGrpc.getEstimateRemovalMethod(), estimates::estimate)
        .build();
  }

  private static ServerServiceDefinition backupService(
      BackupCalls backups, BackupDutyCalls duty, CallRunner runner) {
    return new ServiceTable(BackupServiceGrpc.getServiceDescriptor(), runner, false)
        .onStream(BackupServiceGrpc.getCreateBackupMethod(), backups::create)
        .on(BackupServiceGrpc.getStartBackupMethod(), duty::start)
        .on(BackupServiceGrpc.getDescribeBackupsMethod(), duty::describe)
        .build();
  }

  private static ServerServiceDefinition accessService(AccessCalls access, CallRunner runner) {
    return new ServiceTable(AccessServiceGrpc.getServiceDescriptor(), runner, false)
        .on(
            AccessServiceGrpc.getDescribeCallerMethod(),
            access::describeCaller,
            access::describeCaller)
        .on(AccessServiceGrpc.getCreateAccountMethod(), access::create)
        .on(AccessServiceGrpc.getListAccountsMethod(), access::list)
        .on(AccessServiceGrpc.getAlterAccountMethod(), access::alter)
        .on(AccessServiceGrpc.getDropAccountMethod(), access::drop)
        .on(AccessServiceGrpc.getCreateTokenMethod(), access::createToken)
        .on(AccessServiceGrpc.getRevokeTokenMethod(), access::revokeToken)
        .on(AccessServiceGrpc.getCreateAccessKeyMethod(), access::createAccessKey)
        .on(AccessServiceGrpc.getRevokeAccessKeyMethod(), access::revokeAccessKey)
        .on(AccessServiceGrpc.getCheckAccessMethod(), access::check)
        .on(AccessServiceGrpc.getEnforceAccessMethod(), access::enforce)
        .on(AccessServiceGrpc.getCreateIssuerMethod(), access::createIssuer)
        .on(AccessServiceGrpc.getListIssuersMethod(), access::listIssuers)
        .on(AccessServiceGrpc.getAlterIssuerMethod(), access::alterIssuer)
        .on(AccessServiceGrpc.getDropIssuerMethod(), access::dropIssuer)
        .on(AccessServiceGrpc.getRevokeUserMethod(), access::revokeUser)
        .build();
  }

  private static ServerServiceDefinition nodeAccessService(AccessCalls access, CallRunner runner) {
    return new ServiceTable(NodeAccessServiceGrpc.getServiceDescriptor(), runner, false)
        .on(NodeAccessServiceGrpc.getShowAccessMethod(), access::showAccess)
        .on(NodeAccessServiceGrpc.getCatchUpMethod(), access::catchUp)
        .build();
  }

  private static ServerServiceDefinition adminService(
      AdminCalls admin,
      HeatCalls heat,
      ConfigCalls config,
      TrafficCalls traffic,
      SlowCalls slowCalls,
      CompactCalls compaction,
      JobCalls jobs,
      Catalog catalog,
      LocalReplicas localReplicas,
      Controller controller,
      Members members,
      PeerAdmin peers,
      Stores stores,
      StoreProtos protos,
      ClusterNodes cluster,
      Supplier<NodeInfo> node,
      Supplier<List<String>> warnings,
      MonotonicClock monotonic,
      CallRunner runner) {
    DiskMoveListing diskMoves = new DiskMoveListing(catalog, controller, members, peers);
    BalanceCalls balance =
        new BalanceCalls(catalog, controller, members, peers, stores, cluster, diskMoves);
    NodeCalls nodes =
        new NodeCalls(
            catalog,
            localReplicas,
            controller,
            members,
            peers,
            stores,
            node,
            warnings,
            cluster,
            balance);
    PartitionListing partitions =
        new PartitionListing(catalog, localReplicas, members, peers, stores, protos, cluster);
    LeaderCalls leaders = new LeaderCalls(localReplicas, members, peers, cluster);
    SplitCalls splits =
        new SplitCalls(catalog, localReplicas, controller, peers, stores, protos, cluster);
    MergeCalls merges =
        new MergeCalls(catalog, controller, members, peers, stores, protos, cluster);
    MoveCalls moves =
        new MoveCalls(
            catalog, localReplicas, controller, members, peers, stores, protos, cluster, nodes);
    OperatorCalls operators = new OperatorCalls(catalog, stores, diskMoves);
    HotTimelineCalls hotTimelines =
        new HotTimelineCalls(catalog, localReplicas, members, peers, stores);
    NodeReports reports =
        new NodeReports(catalog, localReplicas, members, peers, node, nodes::thisNode);
    HealthCalls health = new HealthCalls(catalog, protos, reports, monotonic);
    return new ServiceTable(AdminServiceGrpc.getServiceDescriptor(), runner, false)
        .on(AdminServiceGrpc.getGetNodeStatusMethod(), admin::nodeStatus)
        .on(AdminServiceGrpc.getGetHealthMethod(), health::get)
        .on(AdminServiceGrpc.getGetTrafficMethod(), traffic::get)
        .on(AdminServiceGrpc.getListNodesMethod(), nodes::listNodes)
        .on(AdminServiceGrpc.getListPartitionsMethod(), partitions::listPartitions)
        .on(
            AdminServiceGrpc.getListRangesMethod(),
            new RangeListing(catalog, stores, partitions)::list)
        .on(
            AdminServiceGrpc.getGetUsageMethod(),
            new UsageCalls(catalog, localReplicas, members, peers, stores)::get)
        .on(AdminServiceGrpc.getFlushPartitionsMethod(), admin::flush)
        .on(AdminServiceGrpc.getCompactStoreMethod(), compaction::compact)
        .on(AdminServiceGrpc.getListJobsMethod(), jobs::list)
        .on(AdminServiceGrpc.getCancelJobMethod(), jobs::cancel)
        .on(AdminServiceGrpc.getTransferLeaderMethod(), leaders::transferLeader)
        .on(AdminServiceGrpc.getSplitPartitionMethod(), splits::splitPartition)
        .on(AdminServiceGrpc.getMergePartitionsMethod(), merges::merge)
        .on(AdminServiceGrpc.getMoveReplicaMethod(), moves::moveReplica)
        .on(AdminServiceGrpc.getCancelMoveMethod(), moves::cancelMove)
        .on(AdminServiceGrpc.getDrainNodeMethod(), nodes::drainNode)
        .on(AdminServiceGrpc.getRemoveNodeMethod(), nodes::removeNode)
        .on(AdminServiceGrpc.getPlanClusterMethod(), balance::plan)
        .on(AdminServiceGrpc.getSetBalanceMethod(), balance::setBalance)
        .on(
            AdminServiceGrpc.getFinalizeUpgradeMethod(),
            new UpgradeCalls(controller, stores)::finalizeUpgrade)
        .on(AdminServiceGrpc.getReloadConfigMethod(), config::reload)
        .on(AdminServiceGrpc.getListOperatorsMethod(), operators::list)
        .on(AdminServiceGrpc.getListHotTimelinesMethod(), hotTimelines::list)
        .on(AdminServiceGrpc.getGetHeatMapMethod(), heat::map)
        .on(AdminServiceGrpc.getListSlowCallsMethod(), slowCalls::list)
        .build();
  }
}
