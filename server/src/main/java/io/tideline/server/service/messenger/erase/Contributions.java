package io.tideline.server.service.messenger.erase;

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
import io.tideline.server.erasure.ErasedUsers;
import io.tideline.server.failpoint.SeededBug;
import io.tideline.server.messenger.UserNames;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.text.ImportedReaction;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Removes a user's reactions from one conversation and its copies, and their messages if asked. */
final class Contributions {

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
            ? ErasedUsers.REACTION_PREFIX
            : request.getReactionPrefix();
  }

  /** Waits until that, and all before it, is delivered. */
  void remove(boolean wasMember) throws Exception {
    conversation.awaitRestore();
    StaleCopies copies = new StaleCopies(conversation);
    Coverage covered = Coverage.newBuilder().setNextSequenceId(1).build();
    do {
      ScanResponse page = scan(covered.getNextSequenceId(), Limits.PAGE_ENTRIES_MAX);
      for (Entry entry : page.getEntriesList()) {
        clean(entry);
      }
      if (!SeededBug.ERASURE_KEEPS_REACTIONS.isPlanted()) {
        conversation.removeReactions(request.getUser(), page.getEntriesList());
      }
      conversation.awaitDelivery(); // For each page, so that the backlog leaves room for senders.
      // A copy keeps the reactions of its time, also those that were taken back since.
      copies.withdraw(page.getEntriesList().stream().filter(this::hasReactions).toList());
      covered = page.getCoverage();
    } while (covered.getHasMore());
    conversation.removeEnded();
    conversation.sweepReactions();
    if (wasMember || hasFoundAny) {
      // Before cluster version 0.8 a cap has left the copies of its entries, and nothing tells
      // whose these are.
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
    Optional<String> name = UserNames.textOf(request.getUser());
    if (name.isPresent() && !SeededBug.ERASURE_KEEPS_REACTIONS.isPlanted()) {
      rewriteImported(entry, name.get());
      unreact(entry, name.get());
    }
  }

  /**
   * Takes two operations on a set, because replacing the list would withhold the message from
   * former members. The revisions keep two erasures from putting back each other's user.
   */
  private void rewriteImported(Entry entry, String name) throws Exception {
    StringList.Builder stale = StringList.newBuilder();
    StringList.Builder fresh = StringList.newBuilder();
    for (String text : strings(entry, ImportedReaction.FIELD)) {
      ImportedReaction reaction =
          text.contains(name) ? ImportedReaction.parse(text).orElse(null) : null;
      if (reaction == null) {
        continue;
      }
      ImportedReaction rest =
          reaction.without(
              name, Set.copyOf(strings(entry, ErasedUsers.REACTION_PREFIX + reaction.emoji())));
      if (!rest.equals(reaction)) {
        stale.addValues(text);
        if (rest.count() > 0) {
          fresh.addValues(rest.text());
        }
      }
    }
    int revision = entry.getRevision();
    if (!strings(entry, ImportedReaction.FIELD).containsAll(fresh.getValuesList())) {
      changeImported(entry, revision++, FieldOperation.newBuilder().setAddToSet(fresh));
    }
    if (stale.getValuesCount() > 0) {
      changeImported(entry, revision, FieldOperation.newBuilder().setRemoveFromSet(stale));
    }
  }

  private void changeImported(Entry entry, int revision, FieldOperation.Builder operation)
      throws Exception {
    write(
        entry,
        updateOf(entry)
            .setExpectedRevision(revision)
            .putOperations(ImportedReaction.FIELD, operation.build()));
  }

  private static List<String> strings(Entry entry, String field) {
    return entry
        .getMessage()
        .getFieldsOrDefault(field, Value.getDefaultInstance())
        .getStringListValue()
        .getValuesList();
  }

  private void unreact(Entry entry, String name) throws Exception {
    UpdateRequest.Builder update = updateOf(entry);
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
      write(entry, update);
    }
  }

  private UpdateRequest.Builder updateOf(Entry entry) {
    return UpdateRequest.newBuilder()
        .setStore(steps.store())
        .setTimeline(timeline)
        .setSequenceId(entry.getSequenceId())
        .setOmitValues(true);
  }

  private void write(Entry entry, UpdateRequest.Builder update) throws Exception {
    hasFoundAny = true;
    conversation.erase(update.build(), entry);
  }

  private boolean hasReactions(Entry entry) {
    return !reactions(entry).isEmpty() || entry.getMessage().containsFields(ImportedReaction.FIELD);
  }

  private Map<String, Value> reactions(Entry entry) {
    Map<String, Value> fields = entry.getMessage().getFieldsMap();
    // An import knows no other prefix.
    boolean isImported = fields.containsKey(ImportedReaction.FIELD);
    return Maps.filterKeys(
        fields,
        field ->
            field.startsWith(reactionPrefix)
                || (isImported && field.startsWith(ErasedUsers.REACTION_PREFIX)));
  }
}
