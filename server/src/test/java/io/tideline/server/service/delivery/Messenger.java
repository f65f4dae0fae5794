package io.tideline.server.service.delivery;

import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.WriteRequest;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.BatchAppendResult;
import io.tideline.proto.v1.CheckDeliveryRequest;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.PutMetaRequest;
import io.tideline.proto.v1.PutRequest;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TimedMessage;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.command.CommandFormat;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import java.util.List;

/** One user in one conversation, both with this name, in the stores of a small messenger. */
record Messenger(TestNode node, String name) {

  static final String ROOMS = "rooms";
  static final String JOINED = "joined";
  static final String INBOXES = "inboxes";

  static void createStore(
      TestNode node, String store, StoreOptions.Builder options, IdentifierType... types) {
    CreateStoreRequest.Builder request =
        CreateStoreRequest.newBuilder().setName(store).setOptions(options).setRequestId(store);
    for (IdentifierType type : types) {
      request
          .addIdentifierSchemaBuilder()
          .setName("f" + request.getIdentifierSchemaCount())
          .setType(type);
    }
    var _ = Refusals.paced(() -> node.stores().createStore(request.build()));
  }

  /** Does to a store of one partition what a restore does last. */
  static void loseWrites(TestNode node, String store) {
    DescribeStoreRequest describe = DescribeStoreRequest.newBuilder().setName(store).build();
    Command raise = new Command.RaiseIdFloor(System.currentTimeMillis());
    WriteRequest request =
        WriteRequest.newBuilder()
            .setPartitionId(node.stores().describeStore(describe).getPartitions(0).getPartitionId())
            .setCommands(
                ByteString.copyFrom(CommandFormat.encode(new CommandBatch(0, List.of(raise)))))
            .setInternal(true)
            .build();
    assertThat(ReplicaServiceGrpc.newBlockingStub(node.channel()).write(request).hasApplied())
        .isTrue();
  }

  /** Of names and values in turn. */
  static Message fields(Object... pairs) {
    Message.Builder message = Message.newBuilder();
    for (int i = 0; i < pairs.length; i += 2) {
      Value.Builder value = Value.newBuilder();
      switch (pairs[i + 1]) {
        case Number number -> value.setInt64Value(number.longValue());
        case List<?> texts ->
            texts.forEach(text -> value.getStringListValueBuilder().addValues((String) text));
        case Object text -> value.setStringValue((String) text);
      }
      message.putFields((String) pairs[i], value.build());
    }
    return message.build();
  }

  CheckDeliveryRequest.Builder question() {
    return CheckDeliveryRequest.newBuilder()
        .setStore(ROOMS)
        .setTimeline(timeline(name))
        .setUser(timeline(name))
        .setMembershipStore(JOINED)
        .setInboxStore(INBOXES)
        .addConversationFields("room")
        .setSequenceIdField("n");
  }

  long append(String store, long timeMillis, Message message) {
    AppendRequest request =
        AppendRequest.newBuilder()
            .setStore(store)
            .setTimeline(timeline(name))
            .setTimedMessage(
                TimedMessage.newBuilder().setMessage(message).setAppendTimeMs(timeMillis))
            .build();
    return Refusals.paced(() -> node.timelines().append(request)).getSequenceId();
  }

  void put(String store, long id, Message message) {
    PutRequest request =
        PutRequest.newBuilder()
            .setStore(store)
            .setTimeline(timeline(name))
            .setSequenceId(id)
            .setMessage(message)
            .build();
    var _ = Refusals.paced(() -> node.timelines().put(request));
  }

  Messenger inbox(long timeMillis, Object... pairs) {
    append(INBOXES, timeMillis, fields(pairs));
    return this;
  }

  /** Fills the inbox with entries of another conversation. */
  Messenger crowd(long timeMillis, int thousands) {
    BatchAppendRequest.Builder batch = BatchAppendRequest.newBuilder().setStore(INBOXES);
    for (int i = 0; i < 1_000; i++) {
      batch
          .addItemsBuilder()
          .setTimeline(timeline(name))
          .getTimedMessageBuilder()
          .setAppendTimeMs(timeMillis)
          .setMessage(fields("room", "other", "n", i));
    }
    for (int i = 0; i < thousands; i++) {
      assertThat(Refusals.paced(() -> node.timelines().batchAppend(batch.build())).getResultsList())
          .allMatch(BatchAppendResult::hasOk);
    }
    return this;
  }

  Messenger membership(Object... pairs) {
    PutMetaRequest request =
        PutMetaRequest.newBuilder()
            .setStore(JOINED)
            .setTimeline(timeline(name).toBuilder().mergeFrom(timeline(name)))
            .setFields(fields(pairs))
            .build();
    var _ = Refusals.paced(() -> node.metas().putMeta(request));
    return this;
  }

  /**
   * @param suffix what the reader has after the user's name
   */
  Messenger cursor(String store, String suffix, long id) {
    CommitCursorsRequest.Builder request = CommitCursorsRequest.newBuilder().setStore(store);
    request
        .addCursorsBuilder()
        .setTimeline(timeline(name))
        .setReader(name + suffix)
        .setSequenceId(id);
    assertThat(
            CursorServiceGrpc.newBlockingStub(node.channel())
                .commitCursors(request.build())
                .getResults(0)
                .hasCursor())
        .isTrue();
    return this;
  }

  Messenger trim(String store, long through) {
    var _ =
        node.timelines()
            .trim(
                TrimRequest.newBuilder()
                    .setStore(store)
                    .setTimeline(timeline(name))
                    .setThroughSequenceId(through)
                    .build());
    return this;
  }

  Messenger recall(long id) {
    var _ =
        node.timelines()
            .recall(
                RecallRequest.newBuilder()
                    .setStore(ROOMS)
                    .setTimeline(timeline(name))
                    .setSequenceId(id)
                    .setAnnounce(true)
                    .build());
    return this;
  }

  Messenger delete(String store, long id) {
    var _ =
        node.timelines()
            .delete(
                DeleteRequest.newBuilder()
                    .setStore(store)
                    .setTimeline(timeline(name))
                    .setSequenceId(id)
                    .build());
    return this;
  }

  Messenger edit(long id) {
    var _ =
        node.timelines()
            .update(
                UpdateRequest.newBuilder()
                    .setStore(ROOMS)
                    .setTimeline(timeline(name))
                    .setSequenceId(id)
                    .putAllSetFields(fields("text", "edited").getFieldsMap())
                    .setAnnounce(true)
                    .build());
    return this;
  }
}
