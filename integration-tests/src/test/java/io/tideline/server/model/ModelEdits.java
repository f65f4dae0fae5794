package io.tideline.server.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.DeleteResponse;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.UpdateResponse;
import io.tideline.proto.v1.Value;
import io.tideline.server.model.Node.Answer;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Gatherers;

/** Random changes of entries that are there, were there, or never were. */
final class ModelEdits {

  /** Calls of a storm that are under way together. */
  private static final int CALLERS = 32;

  private static final Map<String, FieldOperation> LIKE =
      Map.of(
          "likes",
          FieldOperation.newBuilder().setIncrement(Value.newBuilder().setInt64Value(1)).build());

  private final Consumer<String> tell;
  private final LongSupplier now;

  /**
   * @param now the time that the servers' clocks show
   */
  ModelEdits(Consumer<String> tell, LongSupplier now) {
    this.tell = tell;
    this.now = now;
  }

  void update(Node node, ModelStore store, ModelTimeline timeline, long id, Random random) {
    Contents contents = new Contents(random);
    UpdateRequest.Builder request =
        UpdateRequest.newBuilder()
            .setSequenceId(id)
            .setAnnounce(announce(store, random))
            .setRequestId(requestId(random));
    boolean plain = random.nextInt(3) == 0;
    Map<String, FieldOperation> operations = plain ? contents.assignments() : contents.operations();
    if (plain) {
      ModelUpdate.assign(operations, request::putSetFields, request::addRemoveFields);
    } else {
      request.putAllOperations(operations);
    }
    if (random.nextInt(6) == 0) {
      request.setCondition(contents.filter());
    }
    if (random.nextInt(4) == 0) {
      int revision = entry(store, timeline, id).present().getRevision();
      request.setExpectedRevision(Math.max(0, revision - random.nextInt(2)));
    }
    String what = "update " + request;
    UpdateRequest sent = request.setStore(store.name()).setTimeline(timeline.id).build();
    send(
        node,
        store,
        timeline,
        what,
        any ->
            entry(store, timeline, id)
                .checkUpdate(sent, operations, Answer.of(() -> any.timelines().update(sent))));
  }

  /** Concurrent likes of one entry, announced where the store allows it. */
  void storm(Node node, ModelStore store, ModelTimeline timeline, long id, int likes) {
    tell.accept(likes + " likes of " + id);
    UpdateRequest request =
        UpdateRequest.newBuilder()
            .setStore(store.name())
            .setTimeline(timeline.id)
            .setSequenceId(id)
            .setAnnounce(!store.isManual())
            .putAllOperations(LIKE)
            .build();
    ModelEntry entry = entry(store, timeline, id);
    race(
        node,
        entry,
        likes,
        () -> node.timelines().update(request),
        Comparator.comparingInt(UpdateResponse::getRevision),
        answer -> entry.checkUpdate(request, LIKE, answer));
  }

  void recall(Node node, ModelStore store, ModelTimeline timeline, long id, Random random) {
    RecallRequest.Builder request =
        RecallRequest.newBuilder()
            .setSequenceId(id)
            .setAnnounce(announce(store, random))
            .addAllKeepFields(new Contents(random).kept())
            .setRequestId(requestId(random));
    String what = "recall " + request;
    RecallRequest sent = request.setStore(store.name()).setTimeline(timeline.id).build();
    send(
        node,
        store,
        timeline,
        what,
        any ->
            entry(store, timeline, id)
                .checkRecall(sent, Answer.of(() -> any.timelines().recall(sent))));
  }

  void delete(Node node, ModelStore store, ModelTimeline timeline, long id, Random random) {
    delete(node, store, timeline, id, announce(store, random), random);
  }

  /** Leaves the timeline empty, though nothing is trimmed or has expired; not after a storm. */
  void deleteEach(Node node, ModelStore store, ModelTimeline timeline, Random random) {
    for (int round = 0; round < 2; round++) { // The second takes the notices of the first.
      for (long id : timeline.entries.keySet().stream().limit(100).toList()) {
        delete(node, store, timeline, id, false, random);
      }
    }
  }

  private void delete(
      Node node,
      ModelStore store,
      ModelTimeline timeline,
      long id,
      boolean announce,
      Random random) {
    DeleteRequest.Builder request =
        DeleteRequest.newBuilder()
            .setSequenceId(id)
            .setAnnounce(announce)
            .setRequestId(requestId(random));
    String what = "delete " + request;
    DeleteRequest sent = request.setStore(store.name()).setTimeline(timeline.id).build();
    send(
        node,
        store,
        timeline,
        what,
        any ->
            entry(store, timeline, id)
                .checkDelete(sent, Answer.of(() -> any.timelines().delete(sent))));
  }

  /** Concurrent deletes of one entry, as by the workers of a queue. At most one wins. */
  void pop(Node node, ModelStore store, ModelTimeline timeline, long id, Random random) {
    DeleteRequest request =
        DeleteRequest.newBuilder()
            .setStore(store.name())
            .setTimeline(timeline.id)
            .setSequenceId(id)
            .setAnnounce(announce(store, random))
            .build();
    tell.accept("pop " + id + (request.getAnnounce() ? ", announce" : ""));
    ModelEntry entry = entry(store, timeline, id);
    race(
        node,
        entry,
        2 + random.nextInt(3),
        () -> node.timelines().delete(request),
        Comparator.comparing(DeleteResponse::getChanged).reversed(),
        answer -> entry.checkDelete(request, answer));
  }

  /** Whoever missed the answer to an edit asks again, whatever others have done meanwhile. */
  void repeat(Node node, ModelTimeline timeline, Random random) {
    int count = timeline.edits.size();
    if (count > 0) {
      tell.accept("again");
      int back = random.nextInt(random.nextBoolean() ? count : Math.min(count, 3));
      timeline.edits.get(count - 1 - back).accept(node);
    }
  }

  /**
   * Makes an edit, and keeps it for {@link #repeat}.
   *
   * @param writes makes the call and checks it, as {@link ModelEntry} does
   */
  private void send(
      Node node, ModelStore store, ModelTimeline timeline, String what, Predicate<Node> writes) {
    Consumer<Node> edit =
        any -> {
          tell.accept(what);
          if (writes.test(any)) {
            store.keepNewest(any, timeline);
          }
        };
    timeline.edits.add(edit);
    edit.accept(node);
  }

  /**
   * Makes a call many times at once, and checks the answers in the order that the replies state.
   */
  private static <T> void race(
      Node node,
      ModelEntry entry,
      int count,
      Supplier<T> call,
      Comparator<T> order,
      Predicate<Answer<T>> writes) {
    List<Answer<T>> answers =
        Collections.nCopies(count, call).stream()
            .gather(Gatherers.mapConcurrent(CALLERS, one -> Answer.of(one)))
            .sorted(Comparator.comparing(Answer::reply, Comparator.nullsLast(order)))
            .toList();
    int replies = (int) answers.stream().filter(answer -> answer.reply() != null).count();
    boolean written = false;
    for (Answer<T> answer : answers.subList(0, replies)) {
      written |= writes.test(answer);
    }
    if (written) {
      entry.store().keepNewest(node, entry.timeline());
    }
    // Refusals come last, because a cap may have trimmed the entry meanwhile.
    assertThat(answers.subList(replies, count)).noneMatch(writes);
  }

  private ModelEntry entry(ModelStore store, ModelTimeline timeline, long id) {
    return new ModelEntry(store, timeline, id, now.getAsLong());
  }

  /** Rarely in a MANUAL store, which refuses it. */
  private static boolean announce(ModelStore store, Random random) {
    return random.nextInt(store.isManual() ? 10 : 2) == 0;
  }

  /** None, one of its own, or one that other requests have too. */
  private static String requestId(Random random) {
    return switch (random.nextInt(4)) {
      case 0 -> "";
      case 1 -> "shared";
      default -> Long.toHexString(random.nextLong());
    };
  }
}
