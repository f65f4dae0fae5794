package io.tideline.server.model;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REQUIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SEQUENCE_MODE;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.Value;
import io.tideline.server.model.Node.Answer;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/** Random changes of entries that are there, were there, or never were. */
final class ModelEdits {

  private final Consumer<String> tell;
  private final LongSupplier now;

  /**
   * @param now the time that the servers' clocks show
   */
  ModelEdits(Consumer<String> tell, LongSupplier now) {
    this.tell = tell;
    this.now = now;
  }

  /** An edit of one entry: some are refused whatever it is that is to be done. */
  private boolean isRefused(
      Answer<?> answer, ModelStore store, ModelTimeline timeline, long id, boolean announce) {
    if (announce && store.isManual()) {
      answer.refused(ERROR_REASON_SEQUENCE_MODE);
      return true;
    }
    if (!timeline.entries.containsKey(id)) {
      timeline.missing(answer, id);
      return true;
    }
    return false;
  }

  void update(Node node, ModelStore store, ModelTimeline timeline, Random random) {
    long id = timeline.anId(random);
    boolean announce = random.nextInt(4) == 0;
    UpdateRequest.Builder request =
        UpdateRequest.newBuilder()
            .setStore(store.name())
            .setTimeline(timeline.id)
            .setSequenceId(id)
            .setAnnounce(announce)
            .setRequestId(requestId(random));
    if (random.nextInt(5) > 0) {
      String text = "u" + random.nextInt(3);
      request.putSetFields("text", Value.newBuilder().setStringValue(text).build());
    } else {
      request.addRemoveFields("text");
    }
    Entry present = timeline.entries.getOrDefault(id, Entry.getDefaultInstance());
    if (random.nextInt(3) == 0) {
      request.setExpectedRevision(random.nextInt(present.getRevision() + 1));
    }
    tell.accept(
        "update %d, announce %s, expected %s"
            .formatted(
                id, announce, request.hasExpectedRevision() ? request.getExpectedRevision() : "-"));
    UpdateRequest sent = request.build();
    var answer = Answer.of(() -> node.timelines().update(sent));
    note(timeline, sent.getRequestId(), answer, any -> any.timelines().update(sent));
    if (isRefused(answer, store, timeline, id, announce)) {
      return;
    }
    if (present.getKind() != EntryKind.ENTRY_KIND_MESSAGE
        || present.getRecalled()
        || (request.hasExpectedRevision()
            && request.getExpectedRevision() != present.getRevision())) {
      answer.refused(ERROR_REASON_CONDITION_FAILED);
      return;
    }
    Message.Builder changed = present.getMessage().toBuilder();
    request.getRemoveFieldsList().forEach(changed::removeFields);
    changed.putAllFields(request.getSetFieldsMap());
    if (changed.getFieldsCount() == 0) {
      answer.refused(ERROR_REASON_REQUIRED);
      return;
    }
    Entry updated =
        present.toBuilder().setMessage(changed).setRevision(present.getRevision() + 1).build();
    timeline.entries.put(id, updated);
    assertThat(answer.due().getRevision()).isEqualTo(updated.getRevision());
    long changeId = answer.due().getChangeSequenceId();
    announced(store, timeline, id, announce, ChangeType.CHANGE_TYPE_UPDATED, changeId);
    store.keepNewest(node, timeline);
  }

  /** The CHANGE entry that tells of an edit. */
  private void announced(
      ModelStore store,
      ModelTimeline timeline,
      long target,
      boolean announce,
      ChangeType type,
      long changeId) {
    if (announce) {
      store.addNext(
          timeline,
          Entry.newBuilder()
              .setSequenceId(changeId)
              .setKind(EntryKind.ENTRY_KIND_CHANGE)
              .setTargetSequenceId(target)
              .setChangeType(type),
          now.getAsLong());
    } else {
      assertThat(changeId).as("change_sequence_id").isZero();
    }
  }

  void recall(Node node, ModelStore store, ModelTimeline timeline, Random random) {
    long id = timeline.anId(random);
    boolean announce = random.nextInt(3) == 0;
    tell.accept("recall " + id + (announce ? ", announce" : ""));
    RecallRequest request =
        RecallRequest.newBuilder()
            .setStore(store.name())
            .setTimeline(timeline.id)
            .setSequenceId(id)
            .setAnnounce(announce)
            .setRequestId(requestId(random))
            .build();
    var answer = Answer.of(() -> node.timelines().recall(request));
    note(timeline, request.getRequestId(), answer, any -> any.timelines().recall(request));
    if (isRefused(answer, store, timeline, id, announce)) {
      return;
    }
    Entry present = Objects.requireNonNull(timeline.entries.get(id));
    if (present.getKind() != EntryKind.ENTRY_KIND_MESSAGE) {
      answer.refused(ERROR_REASON_CONDITION_FAILED);
      return;
    }
    boolean changes = announce || !present.getRecalled();
    if (!present.getRecalled()) {
      Entry recalled =
          present.toBuilder()
              .clearMessage()
              .setRecalled(true)
              .setRevision(present.getRevision() + 1)
              .build();
      timeline.entries.put(id, recalled);
    }
    long changeId = answer.due().getChangeSequenceId();
    ModelTimeline.Edited first = timeline.recalled.get(id);
    if (announce && first != null && isRemembered(first)) {
      assertThat(changeId).isEqualTo(first.change());
      return;
    }
    announced(store, timeline, id, announce, ChangeType.CHANGE_TYPE_RECALLED, changeId);
    if (announce) {
      timeline.recalled.put(id, new ModelTimeline.Edited(changeId, now.getAsLong(), 0));
    }
    if (changes) {
      store.keepNewest(node, timeline);
    }
  }

  void delete(Node node, ModelStore store, ModelTimeline timeline, Random random) {
    delete(node, store, timeline, timeline.anId(random), random.nextInt(3) == 0, random);
  }

  /** Leaves the timeline empty, though nothing is trimmed or has expired. */
  void deleteEach(Node node, ModelStore store, ModelTimeline timeline, Random random) {
    for (long id : List.copyOf(timeline.entries.keySet())) {
      delete(node, store, timeline, id, false, random);
    }
  }

  private void delete(
      Node node,
      ModelStore store,
      ModelTimeline timeline,
      long id,
      boolean announce,
      Random random) {
    tell.accept("delete " + id + (announce ? ", announce" : ""));
    DeleteRequest request =
        DeleteRequest.newBuilder()
            .setStore(store.name())
            .setTimeline(timeline.id)
            .setSequenceId(id)
            .setAnnounce(announce)
            .setRequestId(requestId(random))
            .build();
    var answer = Answer.of(() -> node.timelines().delete(request));
    note(timeline, request.getRequestId(), answer, any -> any.timelines().delete(request));
    ModelTimeline.Edited first = timeline.deleted.get(id);
    boolean again = first != null && isRemembered(first) && !(announce && store.isManual());
    if (!timeline.entries.containsKey(id) && again) {
      assertThat(answer.due().getChangeSequenceId()).isEqualTo(first.change());
      return;
    }
    if (isRefused(answer, store, timeline, id, announce)) {
      return;
    }
    int revision = Objects.requireNonNull(timeline.entries.remove(id)).getRevision();
    long changeId = answer.due().getChangeSequenceId();
    timeline.deleted.put(id, new ModelTimeline.Edited(changeId, now.getAsLong(), revision));
    announced(store, timeline, id, announce, ChangeType.CHANGE_TYPE_DELETED, changeId);
    if (announce) {
      store.keepNewest(node, timeline); // The deletion alone makes room.
    }
  }

  /** Half of the requests have an id of their own. */
  private String requestId(Random random) {
    if (random.nextBoolean()) {
      return "";
    }
    String id = Long.toHexString(random.nextLong());
    tell.accept("request " + id);
    return id;
  }

  private void note(
      ModelTimeline timeline,
      String requestId,
      Answer<? extends com.google.protobuf.Message> answer,
      Function<Node, com.google.protobuf.Message> call) {
    if (answer.reply() != null && !requestId.isEmpty()) {
      timeline.answered.add(
          new ModelTimeline.Answered(requestId, now.getAsLong(), call, withoutToken(answer.due())));
    }
  }

  private static com.google.protobuf.Message withoutToken(com.google.protobuf.Message reply) {
    return reply.toBuilder()
        .clearField(reply.getDescriptorForType().findFieldByName("session_token"))
        .build();
  }

  /** Whoever missed the answer to an edit asks again, whatever others have done meanwhile. */
  void repeat(Node node, ModelTimeline timeline, Random random) {
    timeline.answered.removeIf(one -> !isRemembered(one.time()));
    if (!timeline.answered.isEmpty()) {
      var one = timeline.answered.get(random.nextInt(timeline.answered.size()));
      tell.accept("repeat request " + one.requestId());
      assertThat(withoutToken(Answer.of(() -> one.call().apply(node)).due()))
          .isEqualTo(one.answer());
    }
  }

  private boolean isRemembered(ModelTimeline.Edited edit) {
    return isRemembered(edit.time());
  }

  private boolean isRemembered(long time) {
    return time >= now.getAsLong() - ModelStore.WINDOW_MILLIS;
  }
}
