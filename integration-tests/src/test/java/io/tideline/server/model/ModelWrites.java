package io.tideline.server.model;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DEDUP_WINDOW_EXPIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MESSAGE_KEY_REUSED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_RETAINED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SEQUENCE_ID_EXISTS;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TIMELINE_NOT_FOUND;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.BatchAppendItem;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.BatchAppendResult;
import io.tideline.proto.v1.DeleteTimelineRequest;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FanOutRequest;
import io.tideline.proto.v1.FanOutResponse;
import io.tideline.proto.v1.FanOutTarget;
import io.tideline.proto.v1.GetResponse;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.PutRequest;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.server.model.Node.Answer;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** Random writes to timelines, and whether each is answered as it should be. */
final class ModelWrites {

  private static final Set<ErrorReason> UNAVAILABLE =
      Set.of(ErrorReason.ERROR_REASON_NOT_LEADER, ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE);

  /** How far the clock of a caller is off, if it is: by far more than keys are remembered. */
  private static final long MONTH_MILLIS = Duration.ofDays(31).toMillis();

  private final Consumer<String> tell;
  private final LongSupplier now;

  /**
   * @param now the time that the servers' clocks show
   */
  ModelWrites(Consumer<String> tell, LongSupplier now) {
    this.tell = tell;
    this.now = now;
  }

  /**
   * What a caller asks for, alone or with other appends: a field that is unset is the default.
   * Times are the right ones, which {@link #byClock} changes into his.
   */
  private BatchAppendItem item(ModelTimeline timeline, Message message, Random random) {
    BatchAppendItem.Builder item =
        BatchAppendItem.newBuilder().setTimeline(timeline.id).setMessage(message);
    if (random.nextInt(3) == 0) {
      item.setMessageKey("k" + random.nextInt(5));
      ModelTimeline.First first = timeline.keys.get(item.getMessageKey());
      if (random.nextBoolean() && first != null) {
        item.setMessage(first.message());
      }
      long ago = List.of(0L, 1L, 5_000L, 2 * ModelStore.WINDOW_MILLIS).get(random.nextInt(4));
      if (random.nextBoolean()) {
        item.setFirstAttemptTimeMs(now.getAsLong() - ago);
      }
    }
    if (random.nextInt(8) == 0) {
      item.setExpectedLastSequenceId(random.nextBoolean() ? timeline.last : 0);
    }
    return item.build();
  }

  /** What a caller's clock shows, which may be a month off; 0 if he does not tell. */
  private long sendTime(Random random) {
    long ahead = List.of(0L, MONTH_MILLIS, -MONTH_MILLIS).get(random.nextInt(3));
    return random.nextBoolean() ? 0 : now.getAsLong() + ahead;
  }

  /**
   * When a message was first sent, by the caller's clock.
   *
   * @param sendTime as of {@link #sendTime}
   */
  private long byClock(long sendTime, long firstAttempt) {
    return sendTime == 0 || firstAttempt == 0
        ? firstAttempt
        : firstAttempt + sendTime - now.getAsLong();
  }

  private boolean isLate(BatchAppendItem item) {
    return item.getFirstAttemptTimeMs() > 0
        && item.getFirstAttemptTimeMs() < now.getAsLong() - ModelStore.WINDOW_MILLIS;
  }

  private String describe(BatchAppendItem item) {
    return "append%s%s%s"
        .formatted(
            item.getMessageKey().isEmpty() ? "" : ", key " + item.getMessageKey(),
            item.hasExpectedLastSequenceId() ? " after " + item.getExpectedLastSequenceId() : "",
            isLate(item) ? ", late" : "");
  }

  void append(Node node, ModelStore store, ModelTimeline timeline, Message message, Random random) {
    BatchAppendItem item = item(timeline, message, random);
    tell.accept(describe(item));
    long sendTime = sendTime(random);
    AppendRequest.Builder request =
        AppendRequest.newBuilder()
            .setStore(store.name())
            .setTimeline(item.getTimeline())
            .setMessage(item.getMessage())
            .setMessageKey(item.getMessageKey())
            .setFirstAttemptTimeMs(byClock(sendTime, item.getFirstAttemptTimeMs()))
            .setSendTimeMs(sendTime);
    if (item.hasExpectedLastSequenceId()) {
      request.setExpectedLastSequenceId(item.getExpectedLastSequenceId());
    }
    if (isWritten(store, item, Answer.of(() -> node.timelines().append(request.build())))) {
      store.keepNewest(node, timeline);
    }
  }

  void appendToSome(Node node, ModelStore store, Owner owner, Random random) {
    List<BatchAppendItem> items =
        Stream.generate(() -> item(store.any(random), owner.message(random), random))
            .limit(1 + random.nextInt(6))
            .toList();
    items.forEach(item -> tell.accept(store.of(item.getTimeline()).name + " " + describe(item)));
    long sendTime = sendTime(random);
    BatchAppendRequest.Builder request =
        BatchAppendRequest.newBuilder().setStore(store.name()).setSendTimeMs(sendTime);
    for (BatchAppendItem item : items) {
      request.addItems(
          item.toBuilder().setFirstAttemptTimeMs(byClock(sendTime, item.getFirstAttemptTimeMs())));
    }
    List<BatchAppendResult> results =
        node.timelines().batchAppend(request.build()).getResultsList();
    assertThat(results).hasSameSizeAs(items);
    Set<ModelTimeline> written = new LinkedHashSet<>();
    for (int i = 0; i < items.size(); i++) {
      if (isWritten(store, items.get(i), answer(results.get(i)))) {
        written.add(store.of(items.get(i).getTimeline()));
      }
    }
    written.forEach(timeline -> store.keepNewest(node, timeline));
  }

  /** One message for a conversation and some inboxes, which may be named twice. */
  void fanOut(
      Node node, ModelStore conversations, ModelStore inboxes, Message message, Random random) {
    String key = "k" + random.nextInt(5);
    ModelTimeline conversation = conversations.any(random);
    List<ModelTimeline> members =
        Stream.generate(() -> inboxes.any(random)).limit(1 + random.nextInt(8)).toList();
    tell.accept(
        "fan out %s to %s".formatted(key, members.stream().map(member -> member.name).toList()));
    long sendTime = sendTime(random);
    FanOutResponse response =
        node.timelines()
            .fanOut(
                FanOutRequest.newBuilder()
                    .setMessageKey(key)
                    .setFirstAttemptTimeMs(byClock(sendTime, now.getAsLong()))
                    .setSendTimeMs(sendTime)
                    .setMessage(message)
                    .setConversation(
                        FanOutTarget.newBuilder()
                            .setStore(conversations.name())
                            .setTimeline(conversation.id))
                    .setInboxStore(inboxes.name())
                    .addAllInboxes(members.stream().map(member -> member.id).toList())
                    .build());
    BatchAppendItem.Builder item =
        BatchAppendItem.newBuilder().setMessage(message).setMessageKey(key);
    item.setTimeline(conversation.id);
    if (isWritten(conversations, item.build(), answer(response.getConversation()))) {
      conversations.keepNewest(node, conversation);
    }
    Set<ModelTimeline> written = new LinkedHashSet<>();
    for (int i = 0; i < members.size(); i++) {
      item.setTimeline(members.get(i).id);
      if (isWritten(inboxes, item.build(), answer(response.getInboxes(i)))) {
        written.add(members.get(i));
      }
    }
    written.forEach(member -> inboxes.keepNewest(node, member));
  }

  private static Answer<AppendResponse> answer(BatchAppendResult result) {
    return result.hasOk()
        ? Answer.of(result::getOk)
        : new Answer<>(
            null, result.getError().getDetail().getReason(), result.getError().toString());
  }

  /** What became of one append, however it was asked for; whether it added an entry. */
  private boolean isWritten(ModelStore store, BatchAppendItem item, Answer<AppendResponse> answer) {
    if (UNAVAILABLE.contains(answer.reason())) {
      return false; // An item among others, whose partition elects a leader: it was not written.
    }
    ModelTimeline timeline = store.of(item.getTimeline());
    String key = item.getMessageKey();
    ModelTimeline.First first = timeline.keys.get(key);
    long time = now.getAsLong();
    if (first != null && first.time() >= time - ModelStore.WINDOW_MILLIS) {
      if (!first.message().equals(item.getMessage())) {
        answer.refused(ERROR_REASON_MESSAGE_KEY_REUSED);
        return false;
      }
      AppendResponse repeated = answer.due();
      assertThat(repeated.getDuplicate()).isTrue();
      assertThat(repeated.getSequenceId()).isEqualTo(first.id());
      assertThat(repeated.getPreviousSequenceId()).isEqualTo(first.previous());
      assertThat(repeated.getAppendTimeMs()).isEqualTo(first.time());
      return false;
    }
    if (isLate(item)) {
      answer.refused(ERROR_REASON_DEDUP_WINDOW_EXPIRED);
      return false;
    }
    if (item.hasExpectedLastSequenceId() && item.getExpectedLastSequenceId() != timeline.last) {
      answer.refused(ERROR_REASON_CONDITION_FAILED);
      return false;
    }
    AppendResponse appended = answer.due();
    assertThat(appended.getDuplicate()).isFalse();
    assertThat(appended.getPreviousSequenceId()).isEqualTo(timeline.last);
    assertThat(appended.getAppendTimeMs()).isEqualTo(time);
    if (!key.isEmpty()) {
      timeline.keys.put(
          key,
          new ModelTimeline.First(
              appended.getSequenceId(), timeline.last, time, item.getMessage()));
    }
    store.addNext(
        timeline,
        Entry.newBuilder()
            .setSequenceId(appended.getSequenceId())
            .setKind(EntryKind.ENTRY_KIND_MESSAGE)
            .setMessage(item.getMessage()),
        time);
    return true;
  }

  void put(Node node, ModelStore store, ModelTimeline timeline, Message message, Random random) {
    long id = timeline.anId(random);
    boolean overwrite = random.nextBoolean();
    tell.accept("put " + id + (overwrite ? ", overwrite" : ""));
    PutRequest request =
        PutRequest.newBuilder()
            .setStore(store.name())
            .setTimeline(timeline.id)
            .setSequenceId(id)
            .setMessage(message)
            .setOverwrite(overwrite)
            .build();
    var answer = Answer.of(() -> node.timelines().put(request));
    if (id <= timeline.trimmedThrough) {
      answer.refused(ERROR_REASON_NOT_RETAINED);
      return;
    }
    Entry present = timeline.entries.get(id);
    if (present != null && !overwrite) {
      answer.refused(ERROR_REASON_SEQUENCE_ID_EXISTS);
      return;
    }
    var done = answer.due();
    assertThat(done.getReplaced()).isEqualTo(present != null);
    assertThat(done.getAppendTimeMs()).isEqualTo(now.getAsLong());
    // What revision it has is for the server to say, but no content shares one with another.
    Answer<GetResponse> written = ModelReads.entry(node, store, timeline, id);
    ModelTimeline.Edited deleted = timeline.deleted.get(id);
    timeline.add(
        Entry.newBuilder()
            .setSequenceId(id)
            .setAppendTimeMs(now.getAsLong())
            .setKind(EntryKind.ENTRY_KIND_MESSAGE)
            .setMessage(message)
            .setRevision(written.reply() == null ? 0 : written.due().getEntry().getRevision())
            .build());
    assertThat(done.getLastSequenceId()).isEqualTo(timeline.last);
    store.keepNewest(node, timeline);
    if (!timeline.entries.containsKey(id)) {
      // It was below all that is kept.
      written.refused(ERROR_REASON_NOT_RETAINED);
    } else if (present != null) {
      assertThat(written.due().getEntry().getRevision())
          .as("revision of what was put over %d", id)
          .isGreaterThan(present.getRevision());
    } else if (deleted != null && deleted.time() >= now.getAsLong() - ModelStore.WINDOW_MILLIS) {
      assertThat(written.due().getEntry().getRevision())
          .as("revision of what was put at %d, where one was deleted", id)
          .isGreaterThan(deleted.revision());
    }
  }

  void trim(Node node, ModelStore store, ModelTimeline timeline, Random random) {
    long through = timeline.anId(random);
    tell.accept("trim " + through);
    TrimRequest request =
        TrimRequest.newBuilder()
            .setStore(store.name())
            .setTimeline(timeline.id)
            .setThroughSequenceId(through)
            .build();
    var answer = Answer.of(() -> node.timelines().trim(request));
    if (!timeline.exists) {
      answer.refused(ERROR_REASON_TIMELINE_NOT_FOUND);
    } else if (through > timeline.last) {
      answer.refused(ERROR_REASON_OUT_OF_RANGE);
    } else {
      timeline.wasCapped &= timeline.entries.floorKey(through) == null;
      timeline.trim(through);
      assertThat(answer.due().getFirstRetainedSequenceId()).isEqualTo(timeline.firstRetained());
    }
  }

  void deleteTimeline(Node node, ModelStore store, ModelTimeline timeline) {
    tell.accept("delete timeline");
    DeleteTimelineRequest request =
        DeleteTimelineRequest.newBuilder().setStore(store.name()).setTimeline(timeline.id).build();
    var answer = Answer.of(() -> node.timelines().deleteTimeline(request));
    if (!timeline.exists && timeline.meta == null) {
      answer.refused(ERROR_REASON_TIMELINE_NOT_FOUND);
      return;
    }
    assertThat(answer.due().getLastSequenceId()).isEqualTo(timeline.last);
    assertThat(answer.due().getChanged())
        .as("changed")
        .isEqualTo(timeline.meta != null || timeline.last > timeline.trimmedThrough);
    if (timeline.exists) {
      timeline.trim(timeline.last);
      timeline.epoch++;
      timeline.cursors.clear();
    }
    timeline.meta = null;
  }
}
