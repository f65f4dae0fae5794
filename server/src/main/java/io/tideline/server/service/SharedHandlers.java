package io.tideline.server.service;

import io.tideline.server.service.admin.ClusterNodes;
import io.tideline.server.service.admin.CompactCalls;
import io.tideline.server.service.admin.RevocationCopies;
import io.tideline.server.service.conversation.ConversationCalls;
import io.tideline.server.service.conversation.MembershipWalks;
import io.tideline.server.service.conversation.Summaries;
import io.tideline.server.service.read.MemberStatuses;
import io.tideline.server.service.read.SyncReads;
import io.tideline.server.service.read.TimelineListing;
import io.tideline.server.service.read.TimelineReads;
import io.tideline.server.service.records.MembershipWrites;
import io.tideline.server.service.records.MetaBatches;
import io.tideline.server.service.records.MetaCalls;
import io.tideline.server.service.records.MetaListing;
import io.tideline.server.service.repair.Inspections;
import io.tideline.server.service.repair.RepairStatus;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.StoreProtos;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.routing.VersionGate;
import io.tideline.server.service.user.Memberships;
import io.tideline.server.service.user.UserGate;
import io.tideline.server.service.validate.MessageValidator;
import io.tideline.server.service.validate.MetaValidator;
import io.tideline.server.service.validate.TimelineValidator;
import io.tideline.server.service.write.OperationWrites;
import io.tideline.server.service.write.TimelineEdits;

/** The handlers and helpers that several services use. A node has one of each. */
final class SharedHandlers {

  final StoreProtos protos;
  final Stores stores;
  final VersionGate versions;
  final Forwarding forwarding;
  final PartitionReads partitions;
  final ClusterNodes cluster;
  final MessageValidator messages;
  final TimelineValidator validator;
  final OperationWrites operations;
  final TimelineReads reads;
  final SyncReads sync;
  final TimelineListing listing;
  final MetaListing metas;
  final MetaCalls metaCalls;
  final MetaBatches metaBatches;
  final TimelineEdits edits;
  final Summaries summaries;
  final ConversationCalls conversations;
  final MembershipWalks walks;
  final Memberships memberships;
  final UserGate gate;
  final Inspections inspections;
  final RepairStatus repairs;
  final CompactCalls compactions;
  final RevocationCopies revocations;

  SharedHandlers(NodeParts node) {
    protos = new StoreProtos(node.catalog(), node.localReplicas(), node.members(), node.info());
    stores =
        new Stores(node.catalog(), node.router(), node.localReplicas(), node.members(), protos);
    versions = new VersionGate(node.catalog(), stores);
    forwarding = new Forwarding(node.members(), node.calls()::call, node.monotonic());
    partitions = new PartitionReads(stores, forwarding);
    cluster = new ClusterNodes(node.catalog(), node.localReplicas(), node.members(), node.peers());
    messages = new MessageValidator(node.messageBytesMax(), node.storeBytesMax());
    validator = new TimelineValidator(messages);
    operations = new OperationWrites(messages);
    reads = new TimelineReads(stores, forwarding, validator);
    sync = new SyncReads(stores, forwarding, validator);
    listing = new TimelineListing(stores, forwarding, validator);
    metas = new MetaListing(stores, forwarding, new MetaValidator(messages));
    edits = new TimelineEdits(stores, forwarding, validator, messages, operations);
    summaries = new Summaries(stores, forwarding);
    conversations = new ConversationCalls(stores, forwarding, summaries, node.clock());
    walks = new MembershipWalks(stores, forwarding, summaries);
    memberships = new Memberships(metas, node.clock(), node.door().membershipBytes());
    gate =
        new UserGate(
            node.catalog(),
            stores,
            memberships,
            new MemberStatuses(stores, forwarding),
            node.clock());
    inspections = new Inspections(node.catalog(), stores, forwarding);
    MembershipWrites guard = new MembershipWrites(stores, inspections);
    metaCalls = new MetaCalls(stores, forwarding, messages, operations, guard);
    metaBatches = new MetaBatches(stores, forwarding, new MetaValidator(messages), guard);
    repairs = new RepairStatus(node.catalog(), inspections);
    compactions =
        new CompactCalls(node.jobs(), node.reclaimer(), node.members(), node.peers(), stores);
    revocations =
        new RevocationCopies(
            node.catalog(), node.members(), node.calls(), node.backups().accessMirror());
  }
}
