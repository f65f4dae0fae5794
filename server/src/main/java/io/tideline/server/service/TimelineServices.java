package io.tideline.server.service;

import static io.tideline.server.service.rpc.Binding.forUsers;
import static io.tideline.server.service.rpc.Binding.networkThreadFirst;

import io.grpc.ServerServiceDefinition;
import io.tideline.proto.internal.v1.CursorPageServiceGrpc;
import io.tideline.proto.internal.v1.NodeConversationServiceGrpc;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.HistoryServiceGrpc;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.service.conversation.Posts;
import io.tideline.server.service.delivery.DeliveryCalls;
import io.tideline.server.service.messenger.member.ConversationRestores;
import io.tideline.server.service.messenger.member.MemberExtrasReads;
import io.tideline.server.service.messenger.member.Rosters;
import io.tideline.server.service.messenger.member.Sends;
import io.tideline.server.service.multiplex.Multiplexer;
import io.tideline.server.service.read.BatchReads;
import io.tideline.server.service.read.ManyTimelineReads;
import io.tideline.server.service.records.CursorCalls;
import io.tideline.server.service.records.CursorPages;
import io.tideline.server.service.records.CursorRemovals;
import io.tideline.server.service.records.CursorWrites;
import io.tideline.server.service.records.MetaBatches;
import io.tideline.server.service.records.MetaCalls;
import io.tideline.server.service.rpc.ServiceTable;
import io.tideline.server.service.tail.CursorTails;
import io.tideline.server.service.tail.Tails;
import io.tideline.server.service.user.UserConversations;
import io.tideline.server.service.user.UserCursorTails;
import io.tideline.server.service.user.UserCursors;
import io.tideline.server.service.user.UserMeta;
import io.tideline.server.service.user.UserReads;
import io.tideline.server.service.user.UserSyncs;
import io.tideline.server.service.user.UserTails;
import io.tideline.server.service.user.UserWrites;
import io.tideline.server.service.write.AppendTimes;
import io.tideline.server.service.write.BatchWrites;
import io.tideline.server.service.write.FanOutWrites;
import io.tideline.server.service.write.HistoryWrites;
import io.tideline.server.service.write.SingleAppend;
import io.tideline.server.service.write.TimelineWrites;
import java.util.List;

/** Binds the methods for timelines, their meta and their cursors. */
final class TimelineServices {

  final BatchReads batchReads;
  private final MetaCalls metaCalls;
  private final Tails tails;
  private final NodeParts node;
  private final SharedHandlers shared;

  TimelineServices(NodeParts node, SharedHandlers shared, Tails tails) {
    this.node = node;
    this.shared = shared;
    this.tails = tails;
    this.batchReads = new BatchReads(shared.stores, shared.reads, shared.sync);
    this.metaCalls = shared.metaCalls;
  }

  List<ServerServiceDefinition> definitions(Multiplexer multiplexer) {
    HistoryWrites history =
        new HistoryWrites(shared.stores, shared.versions, shared.messages, node.clock());
    return List.of(
        timelineService(multiplexer),
        metaService(),
        cursorService(),
        new ServiceTable(CursorPageServiceGrpc.getServiceDescriptor(), node.runner(), true)
            .on(
                CursorPageServiceGrpc.getReadCursorsMethod(),
                new CursorPages(shared.stores, shared.forwarding)::read)
            .build(),
        new ServiceTable(HistoryServiceGrpc.getServiceDescriptor(), node.runner(), true)
            .on(HistoryServiceGrpc.getLoadTimelinesMethod(), history::load)
            .on(
                HistoryServiceGrpc.getRestoreConversationMethod(),
                new ConversationRestores(
                        node.catalog(),
                        shared.stores,
                        new Rosters(shared.stores, shared.partitions),
                        node.controller()::noteConversationRestored)
                    ::step)
            .on(
                HistoryServiceGrpc.getReadMemberExtrasMethod(),
                new MemberExtrasReads(shared.stores, shared.inspections)::read)
            .build(),
        new ServiceTable(NodeConversationServiceGrpc.getServiceDescriptor(), node.runner(), true)
            .on(NodeConversationServiceGrpc.getSummarizeMethod(), shared.summaries::summarize)
            .on(
                NodeConversationServiceGrpc.getReadPostsMethod(),
                new Posts(shared.stores, shared.forwarding)::readForNode)
            .build());
  }

  private ServerServiceDefinition timelineService(Multiplexer multiplexer) {
    AppendTimes times = new AppendTimes(node.clock());
    TimelineWrites writes =
        new TimelineWrites(shared.stores, shared.validator, times, node.clock());
    BatchWrites batches = new BatchWrites(shared.stores, shared.validator, times, node.clock());
    FanOutWrites fanOuts = new FanOutWrites(shared.stores, shared.validator, times, node.clock());
    ManyTimelineReads many =
        new ManyTimelineReads(shared.stores, shared.forwarding, shared.validator);
    UserReads users =
        new UserReads(shared.gate, shared.validator, shared.reads, many, shared.listing);
    DeliveryCalls delivery =
        new DeliveryCalls(
            shared.stores,
            shared.reads,
            many,
            metaCalls,
            new CursorCalls(shared.stores, shared.forwarding),
            shared.inspections,
            node.clock());
    Sends sends =
        new Sends(
            shared.stores, shared.validator, writes, new UserWrites(shared.gate), node.clock());
    UserSyncs userSyncs = new UserSyncs(shared.gate, shared.validator, shared.sync, shared.reads);
    UserTails userTails = new UserTails(shared.validator, userSyncs, tails);
    return new ServiceTable(TimelineServiceGrpc.getServiceDescriptor(), node.runner(), true)
        .onWrite(
            TimelineServiceGrpc.getAppendMethod(),
            SingleAppend.reader(shared.messages.bytesMax()),
            sends::plan,
            forUsers(sends::sendAsUser))
        .onWrite(
            TimelineServiceGrpc.getBatchAppendMethod(),
            BatchWrites.reader(shared.messages.bytesMax()),
            batches::planAppend)
        .onWrite(TimelineServiceGrpc.getFanOutMethod(), fanOuts::planFanOut)
        .onWrite(TimelineServiceGrpc.getPutMethod(), writes::planPut)
        .on(TimelineServiceGrpc.getTrimMethod(), writes::trim)
        .onWrite(TimelineServiceGrpc.getUpdateMethod(), shared.edits::planUpdate)
        .onWrite(TimelineServiceGrpc.getRecallMethod(), shared.edits::planRecall)
        .onWrite(TimelineServiceGrpc.getDeleteMethod(), shared.edits::planDelete)
        .on(TimelineServiceGrpc.getDeleteTimelineMethod(), shared.edits::deleteTimeline)
        .on(
            TimelineServiceGrpc.getGetMethod(),
            shared.reads::get,
            forUsers(users::get),
            networkThreadFirst())
        .on(
            TimelineServiceGrpc.getScanMethod(),
            shared.reads::scan,
            forUsers(users::scan),
            networkThreadFirst())
        .on(
            TimelineServiceGrpc.getLatestMethod(),
            many::latest,
            forUsers(users::latest),
            networkThreadFirst())
        .on(
            TimelineServiceGrpc.getHeadsMethod(),
            many::heads,
            forUsers(users::heads),
            networkThreadFirst())
        .on(
            TimelineServiceGrpc.getListTimelinesMethod(),
            shared.listing::list,
            forUsers(users::list),
            networkThreadFirst())
        .on(
            TimelineServiceGrpc.getListConversationsMethod(),
            shared.conversations::list,
            forUsers(new UserConversations(shared.gate, shared.conversations)::list),
            networkThreadFirst())
        .on(TimelineServiceGrpc.getCheckDeliveryMethod(), delivery::check)
        .on(
            TimelineServiceGrpc.getSyncMethod(),
            shared.sync::sync,
            forUsers(userSyncs::sync),
            networkThreadFirst())
        .onStream(TimelineServiceGrpc.getTailMethod(), tails::open, userTails::open)
        .on(TimelineServiceGrpc.getBatchReadMethod(), batchReads::read)
        .onDuplex(TimelineServiceGrpc.getMultiplexMethod(), multiplexer::open)
        .build();
  }

  private ServerServiceDefinition metaService() {
    MetaBatches batches = shared.metaBatches;
    UserMeta users = new UserMeta(shared.gate, metaCalls, shared.metas, batches);
    return new ServiceTable(MetaServiceGrpc.getServiceDescriptor(), node.runner(), true)
        .onWrite(MetaServiceGrpc.getPutMetaMethod(), metaCalls::planPut)
        .onWrite(MetaServiceGrpc.getUpdateMetaMethod(), metaCalls::planUpdate)
        .on(
            MetaServiceGrpc.getGetMetaMethod(),
            metaCalls::get,
            forUsers(users::get),
            networkThreadFirst())
        .onWrite(MetaServiceGrpc.getBatchPutMetaMethod(), batches::planPut)
        .on(
            MetaServiceGrpc.getBatchGetMetaMethod(),
            batches::get,
            forUsers(users::getAll),
            networkThreadFirst())
        .onWrite(MetaServiceGrpc.getDeleteMetaMethod(), metaCalls::planDelete)
        .on(
            MetaServiceGrpc.getListMetaMethod(),
            shared.metas::list,
            forUsers(users::list),
            networkThreadFirst())
        .build();
  }

  private ServerServiceDefinition cursorService() {
    CursorCalls cursors = new CursorCalls(shared.stores, shared.forwarding);
    CursorWrites writes = new CursorWrites(shared.stores);
    CursorPages pages = new CursorPages(shared.stores, shared.forwarding);
    CursorTails cursorTails = new CursorTails(shared.stores, pages, tails);
    UserCursors users = new UserCursors(shared.gate, cursors, writes, shared.reads);
    UserCursorTails userTails = new UserCursorTails(shared.gate, pages, cursorTails);
    return new ServiceTable(CursorServiceGrpc.getServiceDescriptor(), node.runner(), true)
        .onWrite(
            CursorServiceGrpc.getCommitCursorsMethod(), writes::planCommit, forUsers(users::commit))
        .onWrite(CursorServiceGrpc.getSetCursorsMethod(), writes::planSet, forUsers(users::set))
        .on(
            CursorServiceGrpc.getRemoveCursorsMethod(),
            new CursorRemovals(shared.stores, shared.forwarding)::remove)
        .onStream(CursorServiceGrpc.getTailCursorsMethod(), cursorTails::open, userTails::open)
        .on(
            CursorServiceGrpc.getGetCursorsMethod(),
            cursors::get,
            forUsers(users::get),
            networkThreadFirst())
        .on(
            CursorServiceGrpc.getListCursorsMethod(),
            cursors::list,
            forUsers(users::list),
            networkThreadFirst())
        .on(
            CursorServiceGrpc.getCountUnreadMethod(),
            cursors::countUnread,
            forUsers(users::countUnread),
            networkThreadFirst())
        .build();
  }
}
