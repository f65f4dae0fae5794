package io.tideline.server.service.messenger.erase;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;

import com.google.common.collect.SetMultimap;
import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.ConversationStep;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.Erasing;
import io.tideline.proto.internal.v1.ListRostersRequest;
import io.tideline.proto.internal.v1.ListRostersResponse;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.internal.v1.ReadRosterRequest;
import io.tideline.proto.internal.v1.ReadRosterResponse;
import io.tideline.proto.internal.v1.StepOutcome;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ReactionChange;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.server.command.Command;
import io.tideline.server.command.delivery.ReactionSweep;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.RestoreRefusal;
import io.tideline.server.service.routing.Stores;
import java.util.List;

/** The steps that read and change the members of one conversation. */
record ConversationSteps(Steps steps, ByteString key) {

  interface Visitor<T> {
    void visit(T item) throws Exception;
  }

  /** Visits the conversations that have a state and that a listing selects. */
  static void forEach(
      Steps steps, ListRostersRequest.Builder listing, Visitor<ConversationSteps> visitor)
      throws Exception {
    listing.setStore(steps.store());
    do {
      ListRostersResponse page =
          steps.ask(context -> steps.handlers().rosterListing().list(listing.build(), context));
      for (ByteString key : page.getConversationsList()) {
        visitor.visit(new ConversationSteps(steps, key));
      }
      listing.setStart(page.getNextStart());
    } while (!listing.getStart().isEmpty());
  }

  ConversationState state() throws Exception {
    return roster(ByteString.EMPTY, 1).getState();
  }

  /** A restore in place shows only some entries, and then brings back those of its backup. */
  void awaitRestore() throws Exception {
    ReadRosterRequest request =
        ReadRosterRequest.newBuilder()
            .setStore(steps.store())
            .setConversation(key)
            .setLimit(1)
            .build();
    steps.run(
        context -> {
          if (steps.handlers().rosters().read(request, context).getState().hasRestoring()) {
            throw RestoreRefusal.failure().toException();
          }
        });
  }

  /** Whether the user is or was a member. */
  boolean knows(ByteString user) throws Exception {
    return roster(user, 1).getMembersList().stream().anyMatch(one -> one.getUser().equals(user));
  }

  /** Visits present and former members, a thousand at a time. */
  void forMembers(Visitor<List<NamedMember>> visitor) throws Exception {
    ByteString from = ByteString.EMPTY;
    do {
      ReadRosterResponse page = roster(from, Limits.PAGE_ENTRIES_MAX);
      visitor.visit(page.getMembersList());
      from = page.getNextUser();
    } while (!from.isEmpty());
  }

  private ReadRosterResponse roster(ByteString fromUser, int limit) throws Exception {
    ReadRosterRequest request =
        ReadRosterRequest.newBuilder()
            .setStore(steps.store())
            .setConversation(key)
            .setFromUser(fromUser)
            .setLimit(limit)
            .build();
    return steps.ask(context -> steps.handlers().rosters().read(request, context));
  }

  /** A closed conversation refuses a leave. That is no failure: it delivers nothing more. */
  void write(ConversationWrite.Builder write) throws Exception {
    var _ = outcomeOf(write);
  }

  private ConversationOutcome outcomeOf(ConversationWrite.Builder write) throws Exception {
    Command.WriteConversation command =
        new Command.WriteConversation(write.setConversation(key).build());

    return steps.ask(
        context -> {
          Partition partition = steps.handlers().stores().route(store(context), key.toByteArray());
          ConversationOutcome outcome =
              context.awaitApplied(partition.write(command)).result().outcome();
          if (outcome.getStatus() == ConversationOutcome.Status.NO_DELIVERY) {
            throw Stores.noDelivery(steps.store()).toException();
          }
          if (outcome.getStatus() == ConversationOutcome.Status.RESTORING) {
            throw RestoreRefusal.failure().toException();
          }
          return outcome;
        });
  }

  /** Takes back the user's reactions that these entries count. */
  void removeReactions(IdentifierValue user, List<Entry> entries) throws Exception {
    SetMultimap<Long, String> kinds =
        steps.ask(
            context ->
                steps.handlers().reactions().kindsOf(steps.store(), key, user, entries, context));
    for (Entry entry : entries) {
      for (String kind : kinds.get(entry.getSequenceId())) {
        ConversationWrite.Builder write = ConversationWrite.newBuilder();
        write
            .getStepBuilder()
            .getUpdateBuilder()
            .setSequenceId(entry.getSequenceId())
            .setReaction(ReactionChange.newBuilder().setKind(kind).setUser(user).setRemove(true));
        write.getStepBuilder().setErasing(Erasing.getDefaultInstance());
        writeWithRoom(write, entry.getSerializedSize());
      }
    }
  }

  /** Takes an erased user out of an entry's fields. */
  void erase(UpdateRequest update, Entry entry) throws Exception {
    ConversationWrite.Builder write = ConversationWrite.newBuilder();
    ConversationStep.Builder step = write.getStepBuilder().setBytesMax(Limits.REPLY_BYTES_MAX);
    step.getUpdateBuilder()
        .setSequenceId(update.getSequenceId())
        .putAllOperations(update.getOperationsMap());
    Erasing.Builder erasing = step.getErasingBuilder();
    if (update.hasExpectedRevision()) {
      erasing.setExpectedRevision(update.getExpectedRevision());
    }
    writeWithRoom(write, entry.getSerializedSize());
  }

  /** A message that has gone meanwhile leaves its reactions to the sweep. */
  private void writeWithRoom(ConversationWrite.Builder write, long rowBytes) throws Exception {
    write.getStepBuilder().setRoomBytes(Math.toIntExact(2 * rowBytes));
    StepOutcome outcome = outcomeOf(write).getStep();
    switch (outcome.getFault()) {
      case NONE, MESSAGE_MISSING -> {}
      case NEEDS_ROOM -> writeWithRoom(write, outcome.getNumber());
      default ->
          throw Failure.of(
                  ERROR_REASON_CONDITION_FAILED,
                  "taking the user out of a message has met %s; repeat the call"
                      .formatted(outcome.getFault()))
              .toException();
    }
  }

  /** Deletes the reactions to messages that are gone. */
  void sweepReactions() throws Exception {
    if (state().hasReactions()) {
      write(ConversationWrite.newBuilder().setDoubtReactions(true));
      do {
        write(ConversationWrite.newBuilder().setSweepReactions(true));
      } while (ReactionSweep.isDue(state()));
    }
  }

  /** Removes the messages that earlier reads have left out because they had ended. */
  void removeEnded() throws Exception {
    ReadRosterResponse now = roster(ByteString.EMPTY, 1);
    long readMillis = now.getReadTimeMs();
    while (now.getOverdueSinceMs() != 0 && now.getOverdueSinceMs() <= readMillis) {
      write(ConversationWrite.newBuilder().setExpire(true));
      awaitDelivery();
      now = roster(ByteString.EMPTY, 1);
    }
  }

  void awaitDelivery() throws Exception {
    steps.run(
        context ->
            steps.handlers().waits().delivered(store(context), key.toByteArray(), 0, context));
  }

  private StoreDescriptor store(CallContext context) {
    return steps.cleanup().present(context).conversations();
  }
}
