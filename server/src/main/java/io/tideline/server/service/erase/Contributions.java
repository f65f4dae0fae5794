package io.tideline.server.service.erase;

import com.google.common.collect.Maps;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EraseUserRequest;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.StringList;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.failpoint.SeededBug;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.UserValidator;
import java.util.Map;
import java.util.Optional;

/** Removes a user's reactions from one conversation and its copies, and their messages if asked. */
final class Contributions {
  private static final String REACTION_PREFIX_DEFAULT = "reaction:";

  private final ConversationSteps conversation;
  private final Steps steps;
  private final EraseUserRequest request;
  private final TimelineId timeline;
  private final String reactionPrefix;
  private boolean hasFoundAny;

  Contributions(ConversationSteps conversation, EraseUserRequest request) {
    this.conversation = conversation;
    this.steps = conversation.steps();
    this.request = request;
    this.timeline = Identifiers.decode(conversation.key().toByteArray());
    this.reactionPrefix =
        request.getReactionPrefix().isEmpty()
            ? REACTION_PREFIX_DEFAULT
            : request.getReactionPrefix();
  }

  /** Waits until that, and all before it, is delivered. */
  void remove(boolean wasMember) throws Exception {
    StaleCopies copies = new StaleCopies(conversation);
    Coverage covered = Coverage.newBuilder().setNextSequenceId(1).build();
    do {
      ScanResponse page = scan(covered.getNextSequenceId(), Limits.PAGE_ENTRIES_MAX);
      for (Entry entry : page.getEntriesList()) {
        clean(entry);
      }
      conversation.awaitDelivery(); // For each page, so that the backlog leaves room for senders.
      // A copy keeps the reactions of its time, also those that were taken back since.
      copies.withdraw(
          page.getEntriesList().stream().filter(entry -> !reactions(entry).isEmpty()).toList());
      covered = page.getCoverage();
    } while (covered.getHasMore());
    if (wasMember || hasFoundAny) {
      // A cap removes entries and leaves their copies, and nothing tells whose these are.
      copies.withdrawThrough(covered.getFirstRetainedSequenceId() - 1);
    }
  }

  private ScanResponse scan(long from, int limit) throws Exception {
    ScanRequest scan =
        ScanRequest.newBuilder()
            .setStore(steps.store())
            .setTimeline(timeline)
            .setFromSequenceId(from)
            .setLimit(limit)
            .setMessagesOnly(true)
            .build();
    Reply reply = steps.ask(context -> steps.handlers().reads().scan(scan, context));
    return ScanResponse.parser().parseFrom(reply.bytes(), 0, reply.size());
  }

  /**
   * An edit may be refused because another came between; then it starts from what that has left.
   */
  private void clean(Entry entry) throws Exception {
    try {
      edit(entry);
    } catch (FailureException refused) {
      for (Entry present : scan(entry.getSequenceId(), 1).getEntriesList()) {
        if (present.equals(entry)) {
          throw refused;
        }
        if (present.getSequenceId() == entry.getSequenceId()) {
          edit(present);
        }
      }
    }
  }

  private void edit(Entry entry) throws Exception {
    String senderField =
        steps.cleanup().stores().conversations().options().getDelivery().getSenderField();
    if (request.getWithMessages()
        && InboxRows.valueOf(request.getUser())
            .equals(entry.getMessage().getFieldsMap().get(senderField))) {
      RecallRequest recall =
          RecallRequest.newBuilder()
              .setStore(steps.store())
              .setTimeline(timeline)
              .setSequenceId(entry.getSequenceId())
              .build();
      hasFoundAny = true;
      steps.run(context -> steps.handlers().edits().recall(recall, context));
      return;
    }
    Optional<String> name = UserValidator.textOf(request.getUser());
    if (name.isPresent() && !SeededBug.ERASURE_KEEPS_REACTIONS.isPlanted()) {
      unreact(entry, name.get());
    }
  }

  private void unreact(Entry entry, String name) throws Exception {
    UpdateRequest.Builder update =
        UpdateRequest.newBuilder()
            .setStore(steps.store())
            .setTimeline(timeline)
            .setSequenceId(entry.getSequenceId())
            .setOmitValues(true);
    reactions(entry)
        .forEach(
            (field, users) -> {
              if (users.getStringListValue().getValuesList().contains(name)) {
                update.putOperations(
                    field,
                    FieldOperation.newBuilder()
                        .setRemoveFromSet(StringList.newBuilder().addValues(name))
                        .build());
              }
            });
    if (update.getOperationsCount() > 0) {
      hasFoundAny = true;
      steps.run(context -> steps.handlers().edits().update(update.build(), context));
    }
  }

  private Map<String, Value> reactions(Entry entry) {
    return Maps.filterKeys(
        entry.getMessage().getFieldsMap(), field -> field.startsWith(reactionPrefix));
  }
}
