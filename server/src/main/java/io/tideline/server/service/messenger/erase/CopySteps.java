package io.tideline.server.service.messenger.erase;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ERASURE_BLOCKED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.SetMultimap;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.IndexErasurePage;
import io.tideline.proto.internal.v1.ListRostersRequest;
import io.tideline.proto.internal.v1.ListRostersResponse;
import io.tideline.proto.internal.v1.LoadedReactions;
import io.tideline.proto.internal.v1.ReadRosterRequest;
import io.tideline.proto.internal.v1.ReadRosterResponse;
import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListMetaRequest;
import io.tideline.proto.v1.ListTimelinesRequest;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.Reaction;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.TimelineHead;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.server.command.Command;
import io.tideline.server.command.delivery.ReactionSweep;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.routing.Listing;
import io.tideline.server.service.routing.Stores;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The steps that read and change a restored copy without delivery. Each throws STORE_NOT_FOUND once
 * the copy is dropped.
 */
record CopySteps(Steps steps, StoreDescriptor copy) {

  /** Identifiers in one erasure: also the longest ones fit. */
  private static final int ERASED_AT_ONCE = 100;

  interface PageVisitor {
    void visit(TimelineId timeline, List<Entry> entries) throws Exception;
  }

  StoreFiles files() {
    return new StoreFiles(steps, copy);
  }

  /** Visits all messages of all timelines. */
  void forPages(PageVisitor visitor) throws Exception {
    forTimelines(timeline -> forPages(timeline, visitor));
  }

  private void forTimelines(ConversationSteps.Visitor<TimelineId> visitor) throws Exception {
    ListTimelinesRequest.Builder list = ListTimelinesRequest.newBuilder().setStore(copy.name());
    do {
      Listing.Page<TimelineHead> heads =
          steps.ask(
              context -> handlers().timelines().page(list.build(), present(context), context));
      for (TimelineHead head : heads.items()) {
        visitor.visit(head.getTimeline());
      }
      list.setPageToken(heads.nextPageToken());
    } while (!list.getPageToken().isEmpty());
  }

  private void forPages(TimelineId timeline, PageVisitor visitor) throws Exception {
    ScanRequest.Builder scan =
        ScanRequest.newBuilder()
            .setStore(copy.name())
            .setTimeline(timeline)
            .setLimit(Limits.PAGE_ENTRIES_MAX)
            .setMessagesOnly(true);
    ScanResponse page;
    do {
      Reply reply = steps.ask(context -> handlers().reads().scan(scan.build(), context));
      page = ScanResponse.parser().parseFrom(reply.bytes(), 0, reply.size());
      visitor.visit(timeline, page.getEntriesList());
      scan.setFromSequenceId(page.getCoverage().getNextSequenceId());
    } while (page.getCoverage().getHasMore());
  }

  void delete(TimelineId timeline, List<Entry> entries) throws Exception {
    for (Entry entry : entries) {
      DeleteRequest delete =
          DeleteRequest.newBuilder()
              .setStore(copy.name())
              .setTimeline(timeline)
              .setSequenceId(entry.getSequenceId())
              .build();
      edit(context -> handlers().edits().planDelete(delete, context).run());
    }
  }

  /** Takes the names of conversations, and the copies of their meta, out of all indexes. */
  void removeFromIndexes(List<byte[]> conversations) throws Exception {
    IndexErasurePage.Builder page = IndexErasurePage.newBuilder();
    conversations.forEach(key -> page.addConversations(ByteString.copyFrom(key)));
    do {
      page.setFrom(steps.ask(context -> removeFromIndexes(page.build(), context)));
    } while (!page.getFrom().isEmpty());
  }

  /** Returns where the next page begins; empty after the last of the store. */
  private ByteString removeFromIndexes(IndexErasurePage page, CallContext context)
      throws Exception {
    StoreDescriptor now = present(context);
    PartitionDescriptor range = now.partitionOf(page.getFrom().toByteArray());
    Command.Deliver command =
        new Command.Deliver(DeliveryWrite.newBuilder().setEraseFromIndexes(page).build());
    Partition partition = handlers().stores().partition(now, range);
    ByteString next =
        context.awaitApplied(partition.write(command)).result().outcome().getNextFrom();
    return next.isEmpty() ? ByteString.copyFrom(range.end()) : next;
  }

  /** Recalls an entry if {@code clean} is recalled, and else writes the fields that differ. */
  void replace(TimelineId timeline, Entry entry, Entry clean) throws Exception {
    if (clean.getRecalled() && !clean.equals(entry)) {
      RecallRequest recall =
          RecallRequest.newBuilder()
              .setStore(copy.name())
              .setTimeline(timeline)
              .setSequenceId(entry.getSequenceId())
              .build();
      edit(context -> handlers().edits().recall(recall, context));
    } else if (!clean.equals(entry)) {
      var fields =
          Maps.difference(entry.getMessage().getFieldsMap(), clean.getMessage().getFieldsMap());
      UpdateRequest.Builder update =
          UpdateRequest.newBuilder()
              .setStore(copy.name())
              .setTimeline(timeline)
              .setSequenceId(entry.getSequenceId())
              .addAllRemoveFields(fields.entriesOnlyOnLeft().keySet())
              .setExpectedRevision(entry.getRevision());
      fields.entriesDiffering().forEach((name, its) -> update.putSetFields(name, its.rightValue()));
      edit(context -> handlers().edits().update(update.build(), context));
    }
  }

  /**
   * An entry that has expired since it was read, or that an earlier attempt has deleted, is done.
   */
  private void edit(Steps.Step step) throws Exception {
    try {
      steps.run(
          context -> {
            var _ = present(context);
            step.run(context);
          });
    } catch (FailureException refused) {
      if (ErrorMapper.code(refused.failure().reason()) != Status.Code.NOT_FOUND
          || refused.failure().reason() == ERROR_REASON_STORE_NOT_FOUND) {
        throw refused;
      }
    }
  }

  /** Takes back the user's reactions that these entries count. */
  void removeReactions(TimelineId timeline, IdentifierValue user, List<Entry> entries)
      throws Exception {
    ByteString key = ByteString.copyFrom(IdentifierCodec.encode(timeline.getFieldsList()));
    SetMultimap<Long, String> kinds =
        steps.ask(
            context -> handlers().reactions().kindsOf(copy.name(), key, user, entries, context));
    for (Map.Entry<Long, String> one : kinds.entries()) {
      Reaction.Builder reaction =
          Reaction.newBuilder().setSequenceId(one.getKey()).setKind(one.getValue()).setUser(user);
      ConversationWrite.Builder write =
          ConversationWrite.newBuilder()
              .setLoadReactions(LoadedReactions.newBuilder().addRemoved(reaction));
      // A log entry that has recounted its share takes no more.
      int taken;
      do {
        taken = write(key, write).getChangedCount();
      } while (taken == 0);
    }
  }

  /** Removes the expired messages, which scans leave out and no courier removes. */
  void removeEnded() throws Exception {
    forTimelines(
        timeline -> {
          ByteString key = ByteString.copyFrom(IdentifierCodec.encode(timeline.getFieldsList()));
          ReadRosterResponse now = roster(key);
          long readMillis = now.getReadTimeMs();
          while (now.getOverdueSinceMs() != 0 && now.getOverdueSinceMs() <= readMillis) {
            var _ = write(key, ConversationWrite.newBuilder().setExpire(true));
            now = roster(key);
          }
        });
  }

  /** Removes the user from all rosters, and the reactions to messages that are gone. */
  void forgetMember(ByteString user) throws Exception {
    forRosters(
        ListRostersRequest.newBuilder().setUser(user),
        key -> {
          ConversationWrite.Builder forget = ConversationWrite.newBuilder();
          forget
              .getForgetBuilder()
              .addMembersBuilder()
              .setUser(user)
              .getStateBuilder()
              .setVersion(Long.MAX_VALUE);
          var _ = write(key, forget);
        });
    forRosters(ListRostersRequest.newBuilder(), this::sweepReactions);
  }

  private void sweepReactions(ByteString key) throws Exception {
    if (roster(key).getState().hasReactions()) {
      var _ = write(key, ConversationWrite.newBuilder().setDoubtReactions(true));
      do {
        var _ = write(key, ConversationWrite.newBuilder().setSweepReactions(true));
      } while (ReactionSweep.isDue(roster(key).getState()));
    }
  }

  private ReadRosterResponse roster(ByteString key) throws Exception {
    ReadRosterRequest request =
        ReadRosterRequest.newBuilder()
            .setStore(copy.name())
            .setConversation(key)
            .setLimit(1)
            .build();
    return steps.ask(context -> handlers().rosters().read(request, context));
  }

  private void forRosters(
      ListRostersRequest.Builder listing, ConversationSteps.Visitor<ByteString> visitor)
      throws Exception {
    listing.setStore(copy.name());
    do {
      ListRostersResponse page =
          steps.ask(context -> handlers().rosterListing().list(listing.build(), context));
      for (ByteString key : page.getConversationsList()) {
        visitor.visit(key);
      }
      listing.setStart(page.getNextStart());
    } while (!listing.getStart().isEmpty());
  }

  private ConversationOutcome write(ByteString key, ConversationWrite.Builder write)
      throws Exception {
    Command.WriteConversation command =
        new Command.WriteConversation(write.setConversation(key).build());
    return steps.ask(
        context -> {
          Partition partition = handlers().stores().route(present(context), key.toByteArray());
          ConversationOutcome outcome =
              context.awaitApplied(partition.write(command)).result().outcome();
          if (outcome.getStatus() == ConversationOutcome.Status.NO_DELIVERY) {
            throw Failure.of(
                    ERROR_REASON_ERASURE_BLOCKED,
                    "store " + copy.name() + " has yet to learn of cluster version 0.8")
                .toException();
          }
          return outcome;
        });
  }

  /** Erases the timelines with a meta whose identifiers match, and returns when all nodes have. */
  void eraseMetas(Predicate<TimelineId> isErased) throws Exception {
    ListMetaRequest.Builder list =
        ListMetaRequest.newBuilder()
            .setStore(copy.name())
            .setProjection(Projection.newBuilder().setIdsOnly(true));
    List<TimelineId> found = new ArrayList<>();
    do {
      Listing.Page<Meta> page =
          steps.ask(context -> handlers().metas().page(list.build(), present(context), context));
      page.items().stream().map(Meta::getTimeline).filter(isErased).forEach(found::add);
      list.setPageToken(page.nextPageToken());
    } while (!list.getPageToken().isEmpty());

    List<Long> erasureIds = new ArrayList<>();
    for (List<TimelineId> some : Lists.partition(found, ERASED_AT_ONCE)) {
      erasureIds.add(files().beginErasure(some));
    }
    for (long erasureId : erasureIds) {
      files().awaitErasure(erasureId);
    }
  }

  /** With its present partitions. A namesake that has replaced it counts as missing. */
  private StoreDescriptor present(CallContext context) {
    StoreDescriptor now = handlers().stores().require(copy.name(), context);
    if (now.storeId() != copy.storeId()) {
      throw Stores.notFound(copy.name()).toException();
    }
    return now;
  }

  private Handlers handlers() {
    return steps.handlers();
  }
}
