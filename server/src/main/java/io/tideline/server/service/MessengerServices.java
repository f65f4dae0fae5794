package io.tideline.server.service;

import static io.tideline.server.service.rpc.Binding.forUsers;
import static io.tideline.server.service.rpc.Binding.networkThreadFirst;

import io.grpc.ServerServiceDefinition;
import io.tideline.proto.internal.v1.NodeDeliveryServiceGrpc;
import io.tideline.proto.internal.v1.NodeErasureServiceGrpc;
import io.tideline.proto.internal.v1.NodeInboxServiceGrpc;
import io.tideline.proto.internal.v1.NodeMemberServiceGrpc;
import io.tideline.proto.internal.v1.NodeRepairServiceGrpc;
import io.tideline.proto.internal.v1.NodeRosterServiceGrpc;
import io.tideline.proto.v1.DeliveryServiceGrpc;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.server.service.admin.ErasureCalls;
import io.tideline.server.service.conversation.Feeds;
import io.tideline.server.service.conversation.Previews;
import io.tideline.server.service.conversation.UserIndexes;
import io.tideline.server.service.messenger.backlog.BacklogCalls;
import io.tideline.server.service.messenger.backlog.DeliveryWaits;
import io.tideline.server.service.messenger.device.InboxCalls;
import io.tideline.server.service.messenger.device.MemberReads;
import io.tideline.server.service.messenger.erase.CleanupFailures;
import io.tideline.server.service.messenger.erase.CleanupJobs;
import io.tideline.server.service.messenger.erase.EraseCalls;
import io.tideline.server.service.messenger.erase.Handlers;
import io.tideline.server.service.messenger.erase.OrphanedCleanups;
import io.tideline.server.service.messenger.member.Adoptions;
import io.tideline.server.service.messenger.member.ConversationTtls;
import io.tideline.server.service.messenger.member.MemberCalls;
import io.tideline.server.service.messenger.member.MemberQueries;
import io.tideline.server.service.messenger.member.MemberUpdates;
import io.tideline.server.service.messenger.member.OwnRemovals;
import io.tideline.server.service.messenger.member.ReactionReads;
import io.tideline.server.service.messenger.member.RosterListing;
import io.tideline.server.service.messenger.member.Rosters;
import io.tideline.server.service.messenger.member.StepCalls;
import io.tideline.server.service.messenger.person.UserHistory;
import io.tideline.server.service.messenger.person.UserLists;
import io.tideline.server.service.records.CursorRemovals;
import io.tideline.server.service.rpc.ServiceTable;
import io.tideline.server.service.tail.Tails;
import io.tideline.server.service.user.UserMembers;
import io.tideline.server.service.user.UserWrites;
import java.util.List;
import java.util.stream.Stream;

/** Binds the methods for members, delivery, devices, users and their erasure. */
final class MessengerServices {

  final CleanupJobs cleanups;
  private final Rosters rosters;
  private final RosterListing rosterListing;
  private final ReactionReads reactions;
  private final DeliveryWaits waits;
  private final UserIndexes indexes;
  private final NodeParts node;
  private final SharedHandlers shared;

  MessengerServices(NodeParts node, SharedHandlers shared) {
    this.node = node;
    this.shared = shared;
    this.cleanups =
        new CleanupJobs(
            node.members().self().nodeId(),
            node.jobs(),
            new CleanupFailures(
                node.members().self().nodeId(), node.catalog(), node.eraser(), node.failing()),
            node.runner().memory(),
            node.monotonic());
    this.rosters = new Rosters(shared.stores, shared.partitions);
    this.rosterListing = new RosterListing(shared.stores, shared.partitions);
    this.reactions = new ReactionReads(shared.stores, shared.partitions, shared.gate::self);
    this.indexes =
        new UserIndexes(
            shared.stores, shared.partitions, shared.repairs, shared.metaBatches, node.hints());
    this.waits =
        new DeliveryWaits(
            node.catalog(),
            node.router(),
            node.members(),
            node.calls(),
            node.courier(),
            node.monotonic());
  }

  List<ServerServiceDefinition> definitions(Tails tails) {
    return Stream.of(memberServices(), deliveryServices(tails), userServices())
        .flatMap(List::stream)
        .toList();
  }

  private List<ServerServiceDefinition> memberServices() {
    ConversationTtls ttls = new ConversationTtls(shared.stores, shared.forwarding, node.clock());
    StepCalls steps =
        new StepCalls(shared.stores, waits, shared.messages, shared.operations.locks());
    MemberUpdates updates =
        new MemberUpdates(shared.stores, shared.inspections, shared.metaCalls, shared.messages);
    MemberQueries queries = new MemberQueries(shared.stores, rosters, shared.metaBatches);
    UserWrites users = new UserWrites(shared.gate);
    UserMembers members = new UserMembers(shared.gate, rosters::list, queries::query);
    return List.of(
        new ServiceTable(MemberServiceGrpc.getServiceDescriptor(), node.runner(), true)
            .on(
                MemberServiceGrpc.getChangeMembersMethod(),
                new MemberCalls(shared.stores, rosters, waits, shared.messages)::change)
            .onWrite(
                MemberServiceGrpc.getChangeConversationMethod(),
                steps::plan,
                forUsers((request, context) -> users.change(request, steps::takeAllowed, context)))
            .on(
                MemberServiceGrpc.getListMembersMethod(),
                rosters::list,
                forUsers(members::list),
                networkThreadFirst())
            .on(
                MemberServiceGrpc.getUpdateMemberMethod(),
                updates::update,
                forUsers(
                    (request, context) -> users.updateMember(request, updates::update, context)))
            .on(MemberServiceGrpc.getQueryMembersMethod(), queries::query, forUsers(members::query))
            .on(MemberServiceGrpc.getSetConversationTtlMethod(), ttls::set)
            .on(MemberServiceGrpc.getSetMessageTimerMethod(), ttls::setTimer)
            .on(MemberServiceGrpc.getListConversationTtlsMethod(), rosterListing::listTtls)
            .on(
                MemberServiceGrpc.getAdoptMembersMethod(),
                new Adoptions(shared.stores, shared.versions, shared.metas, node.events())::adopt)
            .build(),
        new ServiceTable(NodeRosterServiceGrpc.getServiceDescriptor(), node.runner(), true)
            .on(NodeRosterServiceGrpc.getReadRosterMethod(), rosters::readForNode)
            .on(NodeRosterServiceGrpc.getListRostersMethod(), rosterListing::listForNode)
            .on(NodeRosterServiceGrpc.getReadReactionsMethod(), reactions::readForNode)
            .build());
  }

  private List<ServerServiceDefinition> deliveryServices(Tails tails) {
    BacklogCalls backlog =
        new BacklogCalls(
            shared.stores,
            node.router(),
            node.members(),
            node.calls(),
            node.courier(),
            waits,
            shared.repairs);
    MemberReads memberReads = new MemberReads(shared.stores, shared.forwarding, shared.summaries);
    InboxCalls inboxes =
        new InboxCalls(
            shared.stores,
            shared.gate,
            shared.versions,
            shared.sync,
            shared.metas,
            memberReads,
            indexes,
            tails,
            node.clock());
    return List.of(
        new ServiceTable(DeliveryServiceGrpc.getServiceDescriptor(), node.runner(), true)
            .on(DeliveryServiceGrpc.getAwaitDeliveryMethod(), backlog::await)
            .on(DeliveryServiceGrpc.getDescribeBacklogMethod(), backlog::describe)
            .build(),
        new ServiceTable(NodeDeliveryServiceGrpc.getServiceDescriptor(), node.runner(), true)
            .on(NodeDeliveryServiceGrpc.getPollDeliveryMethod(), waits::poll)
            .build(),
        new ServiceTable(InboxServiceGrpc.getServiceDescriptor(), node.runner(), true)
            .on(
                InboxServiceGrpc.getSyncInboxMethod(),
                inboxes::sync,
                forUsers(inboxes::sync),
                networkThreadFirst())
            .onStream(InboxServiceGrpc.getTailInboxMethod(), inboxes::tail, inboxes::tail)
            .build(),
        new ServiceTable(NodeMemberServiceGrpc.getServiceDescriptor(), node.runner(), true)
            .on(NodeMemberServiceGrpc.getReadAsMemberMethod(), memberReads::readAsMember)
            .build(),
        new ServiceTable(NodeInboxServiceGrpc.getServiceDescriptor(), node.runner(), true)
            .on(NodeInboxServiceGrpc.getReadUserIndexMethod(), indexes::readForNode)
            .on(
                NodeInboxServiceGrpc.getReadPreviewsMethod(),
                new Previews(shared.stores, shared.forwarding, node.hints(), node.clock())
                    ::readForNode,
                networkThreadFirst())
            .build(),
        new ServiceTable(NodeRepairServiceGrpc.getServiceDescriptor(), node.runner(), true)
            .on(NodeRepairServiceGrpc.getInspectMethod(), shared.inspections::inspect)
            .build());
  }

  private List<ServerServiceDefinition> userServices() {
    ErasureCalls erasures = new ErasureCalls(node.catalog(), shared.stores, node.eraser());
    Handlers handlers =
        new Handlers(
            shared.stores,
            erasures,
            shared.compactions,
            rosters,
            rosterListing,
            reactions,
            waits,
            shared.metas,
            shared.listing,
            shared.reads,
            shared.edits,
            new CursorRemovals(shared.stores, shared.forwarding));
    EraseCalls erase = new EraseCalls(handlers, cleanups);
    cleanups.watch(
        new OrphanedCleanups(
            node.members().self().nodeId(),
            node.catalog(),
            handlers,
            node.eraser(),
            shared.cluster,
            node.monotonic()));
    UserHistory userHistory = new UserHistory(shared.stores, shared.gate, shared.partitions);
    UserLists userLists =
        new UserLists(
            shared.stores,
            shared.gate,
            shared.conversations,
            shared.walks,
            indexes,
            new Feeds(shared.stores, shared.forwarding, indexes));
    OwnRemovals removals = new OwnRemovals(shared.stores, shared.gate::self);
    return List.of(
        new ServiceTable(UserServiceGrpc.getServiceDescriptor(), node.runner(), true)
            .on(
                UserServiceGrpc.getReadHistoryMethod(),
                userHistory::read,
                forUsers(userHistory::read),
                networkThreadFirst())
            .on(
                UserServiceGrpc.getListUserConversationsMethod(),
                userLists::list,
                forUsers(userLists::list),
                networkThreadFirst())
            .on(
                UserServiceGrpc.getTotalUnreadMethod(),
                userLists::totalUnread,
                forUsers(userLists::totalUnread),
                networkThreadFirst())
            .on(
                UserServiceGrpc.getReadFeedMethod(),
                userLists::feed,
                forUsers(userLists::feed),
                networkThreadFirst())
            .on(
                UserServiceGrpc.getListReactionsMethod(),
                reactions::list,
                forUsers(reactions::list))
            .on(UserServiceGrpc.getHideMessagesMethod(), removals::hide, forUsers(removals::hide))
            .on(
                UserServiceGrpc.getForgetConversationMethod(),
                removals::forget,
                forUsers(removals::forget))
            .on(UserServiceGrpc.getEraseUserMethod(), erase::eraseUser)
            .build(),
        new ServiceTable(ErasureServiceGrpc.getServiceDescriptor(), node.runner(), false)
            .on(ErasureServiceGrpc.getEraseMethod(), erase::erase)
            .build(),
        new ServiceTable(NodeErasureServiceGrpc.getServiceDescriptor(), node.runner(), false)
            .on(NodeErasureServiceGrpc.getClearFilesMethod(), erasures::clearFiles)
            .build());
  }
}
