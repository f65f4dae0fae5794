package io.tideline.server.service.conversation;

import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.Comparison;
import io.tideline.proto.v1.ComparisonOperator;
import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.CursorResult;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.InitialPartitions;
import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.ListConversationsResponse;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.PutMetaRequest;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TimedMessage;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.UserMemberships;
import io.tideline.proto.v1.Value;
import io.tideline.server.node.TestNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Predicate;

/** The calls of a messenger to one store through one node, repeated as a client would. */
record Chat(TestNode node, String store) {

  static final String READER = "ana";

  private static final Set<Status.Code> PASSING =
      Set.of(
          Status.Code.UNAVAILABLE,
          Status.Code.UNKNOWN,
          Status.Code.DEADLINE_EXCEEDED,
          Status.Code.RESOURCE_EXHAUSTED);

  static <T> T repeated(Callable<T> call) {
    return repeated(call, Objects::nonNull);
  }

  private static <T> T repeated(Callable<T> call, Predicate<T> isFinal) {
    return await()
        .atMost(Duration.ofMinutes(2))
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsMatching(
            e ->
                e instanceof StatusRuntimeException told
                    && PASSING.contains(told.getStatus().getCode()))
        .until(call, isFinal);
  }

  static Value text(String text) {
    return Value.newBuilder().setStringValue(text).build();
  }

  static Value number(long number) {
    return Value.newBuilder().setInt64Value(number).build();
  }

  static Message said(String sender, String text) {
    return Message.newBuilder()
        .putFields("sender", text(sender))
        .putFields("text", text(text))
        .build();
  }

  static Filter exists(String field) {
    return Filter.newBuilder().setExists(field).build();
  }

  static Filter not(Filter filter) {
    return Filter.newBuilder().setNot(filter).build();
  }

  static Filter equal(String field, String text) {
    return Filter.newBuilder()
        .setComparison(
            Comparison.newBuilder()
                .setFieldName(field)
                .setOperator(ComparisonOperator.COMPARISON_OPERATOR_EQUAL)
                .setValue(text(text)))
        .build();
  }

  static Projection fields(String... names) {
    return Projection.newBuilder().addAllFieldNames(List.of(names)).build();
  }

  static TimelineId pair(String first, String second) {
    return timeline(first).toBuilder().mergeFrom(timeline(second)).build();
  }

  /** The last field of its identifier. */
  static String name(Conversation conversation) {
    return conversation.getTimeline().getFieldsList().getLast().getStringValue();
  }

  /** Creates a store whose identifiers are two strings. */
  static void createPairs(TestNode node, String name, StoreOptions options, TimelineId... splits) {
    IdentifierField.Builder text =
        IdentifierField.newBuilder().setType(IdentifierType.IDENTIFIER_TYPE_STRING);
    CreateStoreRequest request =
        CreateStoreRequest.newBuilder()
            .setName(name)
            .addIdentifierSchema(text.setName("first"))
            .addIdentifierSchema(text.setName("second"))
            .setOptions(options)
            .setInitialPartitions(InitialPartitions.newBuilder().addAllSplitPoints(List.of(splits)))
            .setRequestId(newId())
            .build();
    var _ = repeated(() -> node.stores().createStore(request));
  }

  private static String newId() {
    return UUID.randomUUID().toString();
  }

  String memberships() {
    return store + "_memberships";
  }

  /**
   * @param timeMillis 0 for now
   */
  AppendResponse send(TimelineId timeline, Message message, long timeMillis) {
    AppendRequest.Builder request =
        AppendRequest.newBuilder().setStore(store).setTimeline(timeline).setMessageKey(newId());
    if (timeMillis == 0) {
      request.setMessage(message);
    } else {
      request.setTimedMessage(
          TimedMessage.newBuilder().setMessage(message).setAppendTimeMs(timeMillis));
    }
    return repeated(() -> node.timelines().append(request.build()));
  }

  long send(String room, Message message) {
    return send(timeline(room), message, 0).getSequenceId();
  }

  /** Sets a field; the id of the CHANGE entry, as for the other edits. */
  long update(String room, long id, String field, Value value) {
    UpdateRequest request =
        UpdateRequest.newBuilder()
            .setStore(store)
            .setTimeline(timeline(room))
            .setSequenceId(id)
            .putSetFields(field, value)
            .setAnnounce(true)
            .setRequestId(newId())
            .build();
    return repeated(() -> node.timelines().update(request)).getChangeSequenceId();
  }

  long recall(String room, long id) {
    RecallRequest request =
        RecallRequest.newBuilder()
            .setStore(store)
            .setTimeline(timeline(room))
            .setSequenceId(id)
            .setAnnounce(true)
            .setRequestId(newId())
            .build();
    return repeated(() -> node.timelines().recall(request)).getChangeSequenceId();
  }

  long delete(String room, long id) {
    DeleteRequest request =
        DeleteRequest.newBuilder()
            .setStore(store)
            .setTimeline(timeline(room))
            .setSequenceId(id)
            .setAnnounce(true)
            .setRequestId(newId())
            .build();
    return repeated(() -> node.timelines().delete(request)).getChangeSequenceId();
  }

  void markRead(String room, long id) {
    CommitCursorsRequest request =
        CommitCursorsRequest.newBuilder()
            .setStore(store)
            .addCursors(
                Cursor.newBuilder().setTimeline(timeline(room)).setReader(READER).setSequenceId(id))
            .build();
    var _ =
        repeated(
            () ->
                CursorServiceGrpc.newBlockingStub(node.channel())
                    .commitCursors(request)
                    .getResults(0),
            CursorResult::hasCursor);
  }

  void putMeta(String room, Message fields) {
    putMeta(store, timeline(room), fields);
  }

  void putMembership(String user, String room, Message fields) {
    putMeta(memberships(), pair(user, room), fields);
  }

  private void putMeta(String into, TimelineId timeline, Message fields) {
    PutMetaRequest request =
        PutMetaRequest.newBuilder().setStore(into).setTimeline(timeline).setFields(fields).build();
    var _ = repeated(() -> node.metas().putMeta(request));
  }

  ListConversationsRequest.Builder request() {
    return ListConversationsRequest.newBuilder().setStore(store).setReader(READER);
  }

  ListConversationsRequest.Builder named(String... rooms) {
    ListConversationsRequest.Builder request = request();
    List.of(rooms).forEach(room -> request.getNamedBuilder().addTimelines(timeline(room)));
    return request;
  }

  ListConversationsRequest.Builder membershipsOf(String user) {
    return request()
        .setMemberships(
            UserMemberships.newBuilder()
                .setStore(memberships())
                .addAllPrefix(timeline(user).getFieldsList()));
  }

  /** One call, without a timeline that is away for the moment. */
  ListConversationsResponse page(ListConversationsRequest.Builder request) {
    return repeated(
        () -> node.timelines().listConversations(request.build()),
        page ->
            page.getConversationsList().stream()
                .map(one -> Status.fromCodeValue(one.getError().getCode()).getCode())
                .noneMatch(PASSING::contains));
  }

  Conversation only(ListConversationsRequest.Builder request) {
    List<Conversation> all = all(request);
    assertThat(all).hasSize(1);
    return all.getFirst();
  }

  /** Of all pages. */
  List<Conversation> all(ListConversationsRequest.Builder first) {
    ListConversationsRequest.Builder request = first.clone();
    List<Conversation> all = new ArrayList<>();
    do {
      ListConversationsResponse page = page(request);
      assertThat(page.getConversationsList().stream().filter(one -> !one.hasError()))
          .hasSizeLessThanOrEqualTo(request.hasLimit() ? request.getLimit() : 100);
      all.addAll(page.getConversationsList());
      request.setPageToken(page.getNextPageToken());
    } while (!request.getPageToken().isEmpty());
    return all;
  }
}
