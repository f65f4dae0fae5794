package io.tideline.server.model;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MESSAGE_KEY_REUSED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SEQUENCE_MODE;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.DeleteResponse;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.RecallResponse;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.UpdateResponse;
import io.tideline.proto.v1.Value;
import io.tideline.server.model.ModelTimeline.Answered;
import io.tideline.server.model.ModelTimeline.Edited;
import io.tideline.server.model.Node.Answer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One id of a timeline at one moment, and what edits of it must be answered. Each check of an edit
 * carries it out in the model, and returns whether it was a write that the store's caps act on.
 */
record ModelEntry(ModelStore store, ModelTimeline timeline, long id, long now) {

  /**
   * @param operations what the request asks for, in whichever form
   */
  boolean checkUpdate(
      UpdateRequest request,
      Map<String, FieldOperation> operations,
      Answer<UpdateResponse> answer) {
    boolean announce = request.getAnnounce();
    List<?> content =
        List.of(
            "update",
            request.getOperationsCount(),
            operations,
            announce && request.getOperationsCount() == 0);

    Function<UpdateResponse, List<?>> outcome = reply -> outcome(reply, operations);
    boolean isApart = request.getOperationsCount() > 0 && !request.getRequestId().isEmpty();
    String requestId = (isApart ? "operations " : "") + request.getRequestId();
    if (isSettled(requestId, content, announce, answer, outcome) || isMissing(answer)) {
      if (answer.reply() != null && request.getOperationsCount() > 0) {
        assertThat(answer.due().getDuplicate()).as("duplicate").isTrue();
      }
      return false;
    }
    Entry present = present();
    Message fields = present.getMessage();
    if (present.getKind() != EntryKind.ENTRY_KIND_MESSAGE
        || (present.getRecalled() && mayAddField(fields.getFieldsMap(), operations.keySet()))
        || (request.hasExpectedRevision() && request.getExpectedRevision() != present.getRevision())
        || !ModelFilter.holds(request.getCondition(), fields)) {
      answer.refused(ERROR_REASON_CONDITION_FAILED);
      return false;
    }
    ModelUpdate update = new ModelUpdate(fields, operations);
    if (update.isRefused(answer)) {
      return false;
    }
    replace(present.toBuilder().setMessage(update.fields()));
    UpdateResponse reply = answer.due();
    assertThat(reply.getRevision()).as("revision").isEqualTo(present().getRevision());
    assertThat(reply.getValues()).as("values, after\n%s", fields).isEqualTo(update.values());
    assertThat(reply.getDuplicate()).as("duplicate").isFalse();
    announced(!store.isManual(), ChangeType.CHANGE_TYPE_UPDATED, reply.getChangeSequenceId());
    return true;
  }

  /** A path adds no field, unless the same update names the JSON field that it leads into. */
  private static boolean mayAddField(Map<String, Value> fields, Set<String> names) {
    return names.stream()
        .filter(name -> !fields.containsKey(name))
        .anyMatch(
            name ->
                JsonValues.root(fields, name) == null
                    || names.contains(JsonValues.steps(name).getFirst()));
  }

  boolean checkRecall(RecallRequest request, Answer<RecallResponse> answer) {
    boolean announce = request.getAnnounce();
    Set<String> kept = Set.copyOf(request.getKeepFieldsList());
    List<?> content = List.of("recall", kept, announce && kept.isEmpty());
    if (isSettled(request.getRequestId(), content, announce, answer, ModelEntry::outcome)
        || isMissing(answer)) {
      return false;
    }
    Entry present = present();
    if (present.getKind() != EntryKind.ENTRY_KIND_MESSAGE) {
      answer.refused(ERROR_REASON_CONDITION_FAILED);
      return false;
    }
    Entry.Builder recalled = present.toBuilder().clearMessage().setRecalled(true);
    present.getMessage().getFieldsMap().entrySet().stream()
        .filter(field -> kept.contains(field.getKey()))
        .forEach(field -> recalled.getMessageBuilder().putFields(field.getKey(), field.getValue()));
    boolean changed = !recalled.build().equals(present);
    assertThat(answer.due().getChanged()).as("changed by a recall").isEqualTo(changed);
    long changeId = answer.due().getChangeSequenceId();
    Edited last = timeline.recalled.get(id);
    if (changed) {
      replace(recalled);
    } else if (announce && last != null && isRemembered(last.time())) {
      assertThat(changeId).isEqualTo(last.change());
      return false;
    }
    boolean isAnnounced = announce || (changed && !store.isManual());
    announced(isAnnounced, ChangeType.CHANGE_TYPE_RECALLED, changeId);
    if (isAnnounced) {
      timeline.recalled.put(id, new Edited(changeId, now, 0));
    }
    return changed || announce;
  }

  boolean checkDelete(DeleteRequest request, Answer<DeleteResponse> answer) {
    boolean announce = request.getAnnounce();
    List<?> content = List.of("delete", announce);
    // The ids of deletes are apart from those of updates and recalls.
    String requestId = request.getRequestId().isEmpty() ? "" : "delete " + request.getRequestId();
    if (isSettled(requestId, content, announce, answer, ModelEntry::outcome)) {
      return false;
    }
    Edited first = timeline.deleted.get(id);
    if (first != null && isRemembered(first.time())) {
      assertThat(answer.due().getChanged()).as("changed by a second delete").isFalse();
      assertThat(answer.due().getChangeSequenceId()).isEqualTo(first.change());
      return false;
    }
    if (isMissing(answer)) {
      return false;
    }
    assertThat(answer.due().getChanged()).as("changed by the first delete").isTrue();
    long changeId = answer.due().getChangeSequenceId();
    timeline.deleted.put(id, new Edited(changeId, now, present().getRevision()));
    boolean isAnnounced =
        announce || (!store.isManual() && present().getKind() == EntryKind.ENTRY_KIND_MESSAGE);
    timeline.entries.remove(id);
    announced(isAnnounced, ChangeType.CHANGE_TYPE_DELETED, changeId);
    return isAnnounced; // The deletion alone makes room.
  }

  /**
   * Checks the answers that do not depend on the entry, and remembers the id of a new request.
   *
   * @param content what tells a retry from another request with the same id
   * @param outcome the part of a reply that a retry gets again
   */
  private <T> boolean isSettled(
      String requestId,
      List<?> content,
      boolean announce,
      Answer<T> answer,
      Function<T, List<?>> outcome) {
    Answered first = answered(requestId);
    if (announce && store.isManual()) {
      answer.refused(ERROR_REASON_SEQUENCE_MODE);
    } else if (first == null) {
      if (answer.reply() != null && !requestId.isEmpty()) {
        timeline.answered.put(
            Map.entry(id, requestId), new Answered(content, now, outcome.apply(answer.due())));
      }
      return false;
    } else if (first.content().equals(content)) {
      assertThat(outcome.apply(answer.due())).as("answer to a retry").isEqualTo(first.outcome());
    } else {
      answer.refused(ERROR_REASON_MESSAGE_KEY_REUSED);
    }
    return true;
  }

  private @Nullable Answered answered(String requestId) {
    Answered first = timeline.answered.get(Map.entry(id, requestId));
    return first != null && isRemembered(first.time()) ? first : null;
  }

  private static List<?> outcome(UpdateResponse reply, Map<String, FieldOperation> operations) {
    Map<String, Value> sums = new HashMap<>(reply.getValues().getFieldsMap());
    sums.keySet().removeIf(name -> !operations.get(name).hasIncrement());
    return List.of(reply.getRevision(), reply.getChangeSequenceId(), sums);
  }

  private static List<?> outcome(RecallResponse reply) {
    return List.of(reply.getChanged(), reply.getChangeSequenceId());
  }

  private static List<?> outcome(DeleteResponse reply) {
    return List.of(reply.getChanged(), reply.getChangeSequenceId());
  }

  private boolean isMissing(Answer<?> answer) {
    if (timeline.entries.containsKey(id)) {
      return false;
    }
    timeline.missing(answer, id);
    return true;
  }

  /** The default instance if there is no entry. */
  Entry present() {
    return timeline.entries.getOrDefault(id, Entry.getDefaultInstance());
  }

  private void replace(Entry.Builder entry) {
    timeline.entries.put(id, entry.setRevision(entry.getRevision() + 1).build());
  }

  /** The CHANGE entry that tells of an edit. */
  private void announced(boolean announce, ChangeType type, long changeId) {
    if (announce) {
      store.addNext(
          timeline,
          Entry.newBuilder()
              .setSequenceId(changeId)
              .setKind(EntryKind.ENTRY_KIND_CHANGE)
              .setTargetSequenceId(id)
              .setChangeType(type),
          now);
    } else {
      assertThat(changeId).as("change_sequence_id").isZero();
    }
  }

  private boolean isRemembered(long time) {
    return time >= now - ModelStore.WINDOW_MILLIS;
  }
}
