package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.AppendItem;
import io.tideline.client.Entry;
import io.tideline.client.EntryUpdate;
import io.tideline.client.ErrorCode;
import io.tideline.client.FanOut;
import io.tideline.client.Filter;
import io.tideline.client.Message;
import io.tideline.client.MetaBatch;
import io.tideline.client.MetaUpdate;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.Value;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.GetMetaRequest;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.json.JsonValues;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** JSON values through every call that writes a value, with the Java client and a real node. */
@Tag("slow")
final class JsonValuesTest {

  private static final String CALL =
      "{\"name\": \"天气\", \"result\": null, \"args\": [1.10, 18446744073709551617, {}]}";
  private static final Message FIRST = Message.of("call", "pending");

  @TempDir private static Path directory;

  private static TestNode node;
  private static TidelineClient client;

  /** Each writes the field "call", of the last entry or of the meta. */
  enum Write {
    APPEND((key, value) -> client.append(key, message(value))),
    APPEND_WITH_A_TIME(
        (key, value) ->
            client.append(
                AppendItem.of(key, message(value)).withAppendTime(Instant.ofEpochMilli(1)))),
    BATCH(
        (key, value) ->
            client.appendAll(List.of(AppendItem.of(key, message(value)))).getFirst().orThrow()),
    FAN_OUT(
        (key, value) ->
            client
                .fanOut(
                    FanOut.builder(message(value))
                        .inboxes(key.store(), List.of(key.identifier()))
                        .build())
                .orThrow()),
    PUT((key, value) -> client.put(key, 2, message(value))),
    UPDATE(
        (key, value) ->
            client.update(key, 1, EntryUpdate.builder().setJson("call", value).build())),
    UPDATE_WITH_OPERATIONS(
        (key, value) ->
            client.update(
                key, 1, EntryUpdate.builder().setJson("call", value).increment("n", 1).build())),
    UPDATE_META_WITH_OPERATIONS(
        (key, value) ->
            client
                .meta()
                .update(
                    key, MetaUpdate.builder().setJson("call", value).increment("n", 1).build())),
    META_BATCH(
        (key, value) ->
            client
                .meta()
                .putAll(
                    MetaBatch.builder(key.store()).put(key.identifier(), message(value)).build())
                .getFirst()
                .orThrow()),
    PUT_META((key, value) -> client.meta().put(key, message(value))),
    UPDATE_META(
        (key, value) ->
            client.meta().update(key, MetaUpdate.builder().setJson("call", value).build()));

    @SuppressWarnings("ImmutableEnumChecker") // The lambdas hold no state.
    private final BiConsumer<TimelineKey, String> call;

    Write(BiConsumer<TimelineKey, String> call) {
      this.call = call;
    }

    /** A timeline with one entry and meta. */
    TimelineKey prepare(String name) {
      TimelineKey key = TimelineKey.of(this == PUT ? "manual" : "agent", name + this);
      if (this == PUT) {
        var _ = client.put(key, 1, FIRST);
      } else {
        var _ = client.append(key, FIRST);
      }
      var _ = client.meta().put(key, FIRST);
      return key;
    }

    boolean isOfMeta() {
      return name().contains("META");
    }
  }

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(directory.resolve("shared"));
    node.createStore("agent", SequenceMode.SEQUENCE_MODE_DENSE);
    node.createStore("manual", SequenceMode.SEQUENCE_MODE_MANUAL);
    client = connect(node);
  }

  @AfterAll
  static void stop() {
    client.close();
    node.close();
  }

  private static TidelineClient connect(TestNode to) {
    return TidelineClient.builder()
        .addresses(to.server().info().address().grpcAddress())
        .deadline(Duration.ofMinutes(1))
        .build();
  }

  private static Message message(String call) {
    return Message.builder().putJson("call", call).build();
  }

  private static List<Message> messages(ScanSpec.Builder scan) {
    return client.scanPage(scan.messagesOnly().build()).entries().stream()
        .map(Entry::message)
        .toList();
  }

  @ParameterizedTest
  @EnumSource
  void theTextIsKeptAndOlderClientsAreSentAString(Write write) {
    TimelineKey key = write.prepare("kept");

    write.call.accept(key, CALL);

    Message read =
        write.isOfMeta()
            ? client.meta().get(key).orElseThrow().fields()
            : messages(ScanSpec.builder(key)).getLast();
    assertThat(read.getJson("call")).hasValue(CALL);
    assertThat(read.get("call")).isEqualTo(Value.of(CALL));
    assertThat(onTheWire(write, "kept" + write, key.store()).getFieldsOrThrow("call"))
        .isEqualTo(JsonValues.of(CALL));
  }

  private static io.tideline.proto.v1.Message onTheWire(Write write, String name, String store) {
    if (write.isOfMeta()) {
      GetMetaRequest get =
          GetMetaRequest.newBuilder().setStore(store).setTimeline(TestNode.timeline(name)).build();
      return node.metas().getMeta(get).getMeta().getFields();
    }
    ScanRequest scan =
        ScanRequest.newBuilder()
            .setStore(store)
            .setTimeline(TestNode.timeline(name))
            .setMessagesOnly(true)
            .build();
    return node.timelines().scan(scan).getEntriesList().getLast().getMessage();
  }

  @ParameterizedTest
  @EnumSource
  void badJsonIsRefusedByFieldAndLimitAndNothingIsWritten(Write write) {
    TimelineKey key = write.prepare("refused");

    assertRefused(write, key, "[".repeat(65) + "]".repeat(65), ErrorCode.TOO_DEEP, "64 levels");
    assertRefused(write, key, "{\"a\":", ErrorCode.MALFORMED_REQUEST, "one JSON value");

    assertThat(messages(ScanSpec.builder(key))).containsExactly(FIRST);
    assertThat(client.meta().get(key).orElseThrow().fields()).isEqualTo(FIRST);
  }

  private static void assertRefused(
      Write write, TimelineKey key, String text, ErrorCode code, String limit) {
    assertThatThrownBy(() -> write.call.accept(key, text))
        .isInstanceOfSatisfying(TidelineException.class, e -> assertThat(e.code()).isEqualTo(code))
        .hasMessageContainingAll("[\"call\"]", limit);
  }

  @Test
  void aMessageThatWasReadIsWrittenAgainAsJson() {
    TimelineKey key = TimelineKey.of("agent", "copied");
    Message mixed = message(CALL).toBuilder().put("plain", CALL).build();
    var _ = client.append(key, mixed);
    var _ = client.append(key, FIRST);
    Message read = messages(ScanSpec.builder(key)).getFirst();

    var _ = client.append(key, read);
    var _ = client.append(key, read.toBuilder().put("call", CALL).build());
    var _ = client.append(key, FIRST);
    var _ = client.update(key, 5, EntryUpdate.builder().setAll(read).build());

    Message strings = Message.of(mixed.fields());
    assertThat(strings).isNotEqualTo(mixed);
    assertThat(messages(ScanSpec.builder(key)))
        .containsExactly(mixed, FIRST, mixed, strings, mixed);
  }

  @Test
  void bothFormsAreTheSameMessageToAKey() {
    TimelineKey key = TimelineKey.of("agent", "repeated");
    AppendRequest.Builder asRead =
        AppendRequest.newBuilder()
            .setStore("agent")
            .setTimeline(TestNode.timeline("repeated"))
            .setMessageKey("k");
    asRead.getMessageBuilder().putFields("call", JsonValues.of(CALL));
    assertThat(node.timelines().append(asRead.build()).getDuplicate()).isFalse();

    assertThat(client.append(AppendItem.of(key, message(CALL)).withMessageKey("k")).duplicate())
        .isTrue();
  }

  @Test
  void scansAndConditionsFollowPathsAndEditsKeepOtherJson() {
    TimelineKey key = Write.APPEND.prepare("filtered");
    var _ = client.append(key, message(CALL));
    Filter isOpen = Filter.equalJson("call.result", "null");

    var _ = client.update(key, 2, EntryUpdate.builder().set("seen", true).onlyIf(isOpen).build());

    assertThat(messages(ScanSpec.builder(key).where(Filter.equal("call.name", "天气"))))
        .containsExactly(Message.builder().putJson("call", CALL).put("seen", true).build());
  }

  @Test
  void updatesOfMessagesAndMetaFollowPaths() {
    TimelineKey key = Write.APPEND.prepare("paths");
    Message running = message("{\"status\":\"running\",\"pid\":7,\"cost\":0}");
    Message done = message("{\"status\":\"done\",\"cost\":0.25}");
    var _ = client.append(key, running);
    var _ = client.meta().put(key, running);

    var _ =
        client.update(
            key, 2, EntryUpdate.builder().set("call.status", "done").remove("call.pid").build());
    var _ =
        client
            .meta()
            .update(
                key, MetaUpdate.builder().set("call.status", "done").remove("call.pid").build());
    var _ = client.update(key, 2, EntryUpdate.builder().increment("call.cost", 0.25).build());
    MetaUpdate charge = MetaUpdate.builder().increment("call.cost", 0.25).key("once").build();
    for (int i = 0; i < 2; i++) {
      assertThat(client.meta().updateAndGet(key, charge).values().getDouble("call.cost"))
          .hasValue(0.25);
    }

    assertThat(messages(ScanSpec.builder(key).where(Filter.equal("call.status", "done"))))
        .containsExactly(done);
    assertThat(client.meta().get(key).orElseThrow().fields()).isEqualTo(done);
    assertThatThrownBy(
            () -> client.update(key, 2, EntryUpdate.builder().set("call.status.code", 1).build()))
        .hasMessageContainingAll("FIELD_TYPE", "set_fields[\"call.status.code\"]");
  }

  @Test
  void jsonIsSetIfAbsentButIsNeitherACounterNorASet() {
    TimelineKey key = Write.APPEND.prepare("operated");
    MetaUpdate create =
        MetaUpdate.builder().setJsonIfAbsent("n", "1").setJsonIfAbsent("set", "[]").build();

    assertThat(client.meta().updateAndGet(key, create).values().getJson("n")).hasValue("1");
    for (MetaUpdate wrong :
        List.of(
            MetaUpdate.builder().increment("n", 1).build(),
            MetaUpdate.builder().addToSet("set", "a").build())) {
      assertThatThrownBy(() -> client.meta().update(key, wrong))
          .hasMessageContainingAll("FIELD_TYPE", "JSON");
    }
  }

  @Test
  void jsonOutlastsARestart() throws Exception {
    NodeConfig config = TestNode.config(directory.resolve("own"));
    TimelineKey key = TimelineKey.of("agent", "a");
    Message json = message(CALL);
    try (TestNode own = TestNode.start(config, InstantSource.system());
        TidelineClient early = connect(own)) {
      own.createStore("agent", SequenceMode.SEQUENCE_MODE_DENSE);
      assertThat(early.append(key, json).sequenceId()).isEqualTo(1);
    }
    try (TestNode own = TestNode.start(config, InstantSource.system());
        TidelineClient later = connect(own)) {
      assertThat(later.get(key, 1).orElseThrow().message()).isEqualTo(json);
    }
  }
}
