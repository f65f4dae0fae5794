package io.tideline.server.service.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.tideline.proto.v1.BatchPutMetaItem;
import io.tideline.proto.v1.BatchPutMetaRequest;
import io.tideline.proto.v1.BatchPutMetaResult;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A retry gets the first answer. Another request with its id is refused or carried out. */
@Tag("slow")
final class RepeatedEditsTest {

  private static final String SET_A = " set_fields { key: 'a' value { int64_value: 1 } }";
  private static final String SET_B = " set_fields { key: 'b' value { int64_value: 1 } }";
  private static final String ADD =
      " operations { key: 'a' value { increment { int64_value: 1 } } }";

  private static final List<String> EDITS =
      List.of(
          "Update" + SET_A,
          "Update" + SET_B,
          "Update announce: true" + SET_A,
          "Update remove_fields: 'a'",
          "Update" + ADD,
          "Update mode { effect: EFFECT_DELETE }",
          "Recall announce: false",
          "Recall announce: true",
          "Recall keep_fields: 'text'",
          "Recall keep_fields: 'a'");

  private static TestNode node;

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    node = TestNode.start(data);
    node.createStore("chat", SequenceMode.SEQUENCE_MODE_DENSE);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  /** Of its kind: with operations, or without. */
  @Test
  void everyUpdateOrRecallIsRefusedUnderTheIdOfEveryOther() throws Exception {
    for (String first : EDITS) {
      String room = "room" + EDITS.indexOf(first);
      node.append("chat", room, "hello");
      String answer = edit(room, first);
      List<Entry> entries = entries(room);

      for (String second : EDITS) {
        if (second.equals(first)) {
          assertThat(edit(room, second)).as(first).isEqualTo(answer);
        } else if (hasOperations(first) == hasOperations(second)) {
          assertReused(second + " after " + first, () -> edit(room, second));
        }
      }
      assertThat(entries(room)).as(first).isEqualTo(entries);
    }
  }

  @Test
  void operationsShareAnIdWithOneOtherEdit() throws Exception {
    String add = "Update" + ADD;
    List<List<String>> pairs =
        List.of(
            List.of(add, "Recall announce: true"),
            List.of(add, "Recall keep_fields: 'a'"),
            List.of(add, "Update" + SET_B),
            List.of("Update" + SET_B, add + " expected_revision: 1"));
    for (List<String> pair : pairs) {
      String room = "pair" + pairs.indexOf(pair);
      node.append("chat", room, "hello");
      String first = edit(room, pair.getFirst());
      String second = edit(room, pair.getLast());

      assertThat(edit(room, pair.getFirst())).isEqualTo(first);
      assertThat(edit(room, pair.getLast())).isEqualTo(second);
      assertReused("a third edit", () -> edit(room, "Update" + SET_A));
      assertReused("other operations", () -> edit(room, "Update mode { effect: EFFECT_DELETE }"));
      assertThat(entries(room).getFirst().getRevision()).as("%s", pair).isEqualTo(2);
    }
  }

  private static boolean hasOperations(String edit) {
    return edit.contains("operations") || edit.contains("mode");
  }

  @Test
  void aRetryMayHaveAnotherOrderAndAnotherCondition() throws Exception {
    node.append("chat", "order", "hello");
    String first =
        edit("order", "Update expected_revision: 0 remove_fields: ['x', 'y']" + SET_A + SET_B);
    assertThat(
            edit("order", "Update expected_revision: 1 remove_fields: ['y', 'x']" + SET_B + SET_A))
        .isEqualTo(first);
  }

  @Test
  void aDeleteMayHaveTheIdOfAnUpdateButNotOfAnotherDelete() throws Exception {
    node.append("chat", "job", "hello");
    String updated = edit("job", "Update" + SET_A);
    String deleted = edit("job", "Delete announce: false");

    assertThat(deleted).contains("changed: true");
    assertThat(edit("job", "Delete announce: false")).isEqualTo(deleted);
    assertThat(edit("job", "Update" + SET_A)).isEqualTo(updated);
    assertReused("announced", () -> edit("job", "Delete announce: true"));
    assertThat(entries("job")).map(Entry::getTargetSequenceId).containsExactly(1L, 1L);
  }

  @Test
  void otherMetaIsWritten() {
    assertThat(putMeta("one").getRevision()).isOne();
    assertThat(putMeta("two").getRevision()).isEqualTo(2);
    assertThat(putMeta("one").getRevision()).isOne();
  }

  @Test
  void anotherFormOfAStoreIsRefused() throws Exception {
    long id = createStore("user", 0);
    assertReused("schema", () -> createStore("room", 0));
    assertReused("options", () -> createStore("user", 5));
    assertThat(createStore("user", 0)).isEqualTo(id);
  }

  private static long createStore(String field, int maxEntries) throws Exception {
    String request =
        ("name: 'once' request_id: 'x' identifier_schema { name: '%s' type: IDENTIFIER_TYPE_STRING }"
                + " options { retention_max_entries: %d }")
            .formatted(field, maxEntries);
    return node.stores()
        .createStore(TextFormat.parse(request, CreateStoreRequest.class))
        .getStore()
        .getStoreId();
  }

  private static BatchPutMetaResult putMeta(String text) {
    BatchPutMetaItem.Builder item =
        BatchPutMetaItem.newBuilder()
            .setTimeline(TestNode.timeline("meta"))
            .setFields(TestNode.message(text));
    return node.metas()
        .batchPutMeta(
            BatchPutMetaRequest.newBuilder()
                .setStore("chat")
                .setRequestId("x")
                .addItems(item)
                .build())
        .getResults(0);
  }

  /** Sends a method and its fields for entry 1, always with the same request id. */
  private static String edit(String room, String edit) throws Exception {
    String[] parts = edit.split(" ", 2);
    String request =
        "store: 'chat' timeline { %s } sequence_id: 1 request_id: 'x' %s"
            .formatted(TestNode.timeline(room), parts[1]);
    Message.Builder answer =
        switch (parts[0]) {
          case "Update" ->
              node.timelines().update(TextFormat.parse(request, UpdateRequest.class)).toBuilder()
                  .clearDuplicate();
          case "Recall" ->
              node.timelines().recall(TextFormat.parse(request, RecallRequest.class)).toBuilder();
          default ->
              node.timelines().delete(TextFormat.parse(request, DeleteRequest.class)).toBuilder();
        };
    return answer
        .clearField(answer.getDescriptorForType().findFieldByName("session_token"))
        .toString();
  }

  private static List<Entry> entries(String room) {
    return node.timelines()
        .scan(
            ScanRequest.newBuilder().setStore("chat").setTimeline(TestNode.timeline(room)).build())
        .getEntriesList();
  }

  private static void assertReused(String what, ThrowingCallable call) {
    assertThatThrownBy(call, "%s", what).hasMessageContainingAll("ABORTED", "request_id was used");
  }
}
