package io.tideline.server.service.conversation;

import static io.tideline.proto.v1.CoverageStatus.COVERAGE_STATUS_COMPLETE;
import static io.tideline.proto.v1.CoverageStatus.COVERAGE_STATUS_MORE;
import static io.tideline.proto.v1.CoverageStatus.COVERAGE_STATUS_TRIMMED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IDENTIFIER_ARITY;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IDENTIFIER_TYPE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REQUIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;
import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.service.conversation.Chat.exists;
import static io.tideline.server.service.conversation.Chat.fields;
import static io.tideline.server.service.conversation.Chat.not;
import static io.tideline.server.service.conversation.Chat.number;
import static io.tideline.server.service.conversation.Chat.pair;
import static io.tideline.server.service.conversation.Chat.said;
import static io.tideline.server.service.conversation.Chat.text;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.BatchAppendResult;
import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.DeleteTimelineRequest;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.GetRequest;
import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.ListConversationsResponse;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.PutRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TimelinePrefix;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.proto.v1.Value;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The list's rules and limits, on one node. */
final class ListConversationsTest {

  @TempDir private static Path directory;
  private static TestNode node;
  private static Chat chat;
  private static Chat sessions;

  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            TestNode.config(directory)
                .with("limits.message_bytes_max=2097152", "partition.timeline_entries_max=0"),
            InstantSource.system());
    chat = new Chat(node, "rooms");
    sessions = new Chat(node, "sessions");
    node.createStore(chat.store(), SequenceMode.SEQUENCE_MODE_DENSE, "m");
    Chat.createPairs(node, chat.memberships(), StoreOptions.getDefaultInstance());
    Chat.createPairs(node, sessions.store(), StoreOptions.getDefaultInstance());
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static void appendAll(Chat to, int count, IntFunction<TimelineId> id, Message message) {
    for (int from = 0; from < count; from += 1_000) {
      BatchAppendRequest.Builder batch = BatchAppendRequest.newBuilder().setStore(to.store());
      for (int i = from; i < Math.min(count, from + 1_000); i++) {
        batch.addItemsBuilder().setTimeline(id.apply(i)).setMessage(message);
      }
      assertThat(Refusals.paced(() -> node.timelines().batchAppend(batch.build())).getResultsList())
          .allMatch(BatchAppendResult::hasOk);
    }
  }

  private static ListConversationsRequest.Builder sessionsOf(String agent) {
    return sessions
        .request()
        .setPrefix(TimelinePrefix.newBuilder().addAllFields(timeline(agent).getFieldsList()));
  }

  @Test
  void reactionsToAReadMessageAreNotUnreadAndMoveNothing() {
    chat.send(timeline("old"), said("bob", "lunch?"), 1_000);
    chat.send(timeline("new"), said("bob", "hello"), 2_000);
    chat.markRead("old", 1);
    for (int i = 0; i < 50; i++) {
      chat.update("old", 1, "likes", number(i + 1));
    }

    List<Conversation> list = chat.all(chat.named("never", "old", "new", "old"));

    assertThat(list).extracting(Chat::name).containsExactly("new", "old", "never");
    assertThat(list).extracting(Conversation::getUnreadCount).containsExactly(1, 0, 0);
    assertThat(list.get(1).getLastMessage().getMessage().getFieldsMap())
        .containsEntry("likes", number(50));
    assertThat(list.get(1).getCoverage().getLastSequenceId()).isEqualTo(51);
    assertThat(list.get(2).getCoverage().getTimelineExists()).isFalse();
  }

  @Test
  void countIsCappedOnlyIfAnotherMessageFollowsTheLimit() {
    appendAll(chat, 101, _ -> timeline("busy"), said("bob", "hello"));

    Conversation over = chat.only(chat.named("busy"));
    Conversation exact = chat.only(chat.named("busy").setUnreadLimit(101));
    Conversation uncounted = chat.only(chat.named("busy").clearReader());

    assertThat(List.of(over, exact, uncounted))
        .extracting(one -> one.getUnreadCount() + (one.getUnreadCapped() ? "+" : ""))
        .containsExactly("100+", "101", "0");
    assertThat(over.getCoverage().getStatus()).isEqualTo(COVERAGE_STATUS_COMPLETE);
  }

  @Test
  void scanThatGivesUpSaysWhereToGoOn() {
    chat.send("noisy", said("bob", "hello"));
    appendAll(
        chat,
        9_999,
        _ -> timeline("noisy"),
        Message.newBuilder().putFields("like", number(1)).build());
    ListConversationsRequest.Builder request = chat.named("noisy").setMessageFilter(exists("text"));
    assertThat(chat.only(request).getLastMessage().getSequenceId()).isOne();

    chat.update("noisy", 2, "like", number(2));
    assertThat(chat.only(request).getLastMessage().getSequenceId())
        .as("a change is no message")
        .isOne();

    chat.send("noisy", Message.newBuilder().putFields("like", number(1)).build());
    Conversation beyond = chat.only(request);

    assertThat(beyond.hasLastMessage()).isFalse();
    assertThat(beyond.getUnreadCapped()).isTrue();
    assertThat(beyond.getCoverage().getStatus()).isEqualTo(COVERAGE_STATUS_MORE);
    assertThat(beyond.getCoverage().getNextSequenceId()).isOne();
    request.getPrefixBuilder().addAllFields(timeline("noisy").getFieldsList());
    assertThat(chat.only(request)).isEqualTo(beyond);
  }

  @Test
  @Tag("slow")
  void filterGivesUpAfterSixteenMebibytes() {
    chat.send("files", said("bob", "hello"));
    Message file = Message.newBuilder().putFields("file", text("x".repeat(1 << 20))).build();
    for (int i = 0; i < 15; i++) {
      chat.send("files", file);
    }
    ListConversationsRequest.Builder request = chat.named("files").setMessageFilter(exists("text"));
    assertThat(chat.only(request).getLastMessage().getSequenceId()).isOne();

    chat.send("files", file);
    Conversation beyond = chat.only(request);
    Conversation counted = chat.only(chat.named("files").setUnreadFilter(exists("file")));
    Conversation unfiltered = chat.only(chat.named("files"));

    assertThat(beyond.hasLastMessage()).isFalse();
    assertThat(List.of(beyond, counted, unfiltered))
        .extracting(one -> one.getUnreadCount() + (one.getUnreadCapped() ? "+" : ""))
        .containsExactly("0+", "16+", "17");
    assertThat(List.of(beyond.getCoverage(), counted.getCoverage()))
        .allMatch(one -> one.getStatus() == COVERAGE_STATUS_MORE && one.getNextSequenceId() == 1);
  }

  /** The limits are below and above the number of timelines that a token names. */
  @ParameterizedTest
  @ValueSource(ints = {15, 35})
  void conversationsThatGetMessagesBetweenPagesComeOnceInTheirPlaces(int limit) {
    String agent = "moving" + limit;
    List<String> rooms = IntStream.range(0, 41).mapToObj(i -> "r" + i).toList();
    for (int i = 0; i < 40; i++) {
      sessions.send(pair(agent, rooms.get(i)), said("bob", "old"), 9_000 - i);
    }
    ListConversationsRequest.Builder request = sessionsOf(agent).setLimit(limit);
    ListConversationsResponse first = sessions.page(request);
    // As from a partition whose clock is behind.
    sessions.send(pair(agent, "r38"), said("bob", "new"), 8_999);
    appendAll(sessions, rooms.size(), i -> pair(agent, rooms.get(i)), said("bob", "new"));

    List<Conversation> later = sessions.all(request.setPageToken(first.getNextPageToken()));

    assertThat(first.getConversationsList())
        .extracting(Chat::name)
        .isEqualTo(rooms.subList(0, limit));
    assertThat(later).extracting(Chat::name).isEqualTo(rooms.subList(limit, rooms.size()));
    assertThat(later)
        .extracting(one -> one.getLastMessage().getMessage())
        .containsOnly(said("bob", "new"));
  }

  @Test
  void namedConversationThatGetsItsFirstMessageBetweenPagesIsListed() {
    ListConversationsRequest.Builder request = chat.named("empty1", "empty2", "empty3").setLimit(1);
    request.setPageToken(chat.page(request).getNextPageToken());
    chat.send("empty1", said("bob", "hello"));
    chat.send("empty3", said("bob", "hello"));

    assertThat(chat.all(request)).extracting(Chat::name).containsExactly("empty2", "empty3");
  }

  @Test
  void pageTokenThatIsCutShortIsRefused() {
    sessions.send(pair("pager", "first"), said("bob", "hello"), 0);
    sessions.send(pair("pager", "second"), said("bob", "hello"), 0);
    ByteString token = sessions.page(sessionsOf("pager").setLimit(1)).getNextPageToken();

    assertThat(token).isNotEmpty();
    for (int size = 1; size < token.size(); size++) {
      assertRefused(
          sessionsOf("pager").setPageToken(token.substring(0, size)),
          ERROR_REASON_INVALID_TOKEN,
          "page_token",
          "next_page_token of the same listing");
    }
  }

  @Test
  void goneEntriesAreToldOnlyIfTheyMightHaveCounted() {
    appendAll(chat, 5, _ -> timeline("cut"), said("bob", "hello"));
    chat.markRead("cut", 1);
    var _ =
        node.timelines()
            .trim(
                TrimRequest.newBuilder()
                    .setStore(chat.store())
                    .setTimeline(timeline("cut"))
                    .setThroughSequenceId(2)
                    .build());
    Conversation behind = chat.only(chat.named("cut"));
    chat.markRead("cut", 2);
    Conversation caughtUp = chat.only(chat.named("cut"));

    assertThat(List.of(behind, caughtUp)).extracting(Conversation::getUnreadCount).containsOnly(3);
    assertThat(behind.getCoverage().getStatus()).isEqualTo(COVERAGE_STATUS_TRIMMED);
    assertThat(caughtUp.getCoverage().getStatus()).isEqualTo(COVERAGE_STATUS_COMPLETE);
  }

  @Test
  void deletedTimelineLeavesAPrefixAndForgetsItsCursor() {
    chat.markRead("dropped", chat.send("dropped", said("bob", "hello")));
    var _ =
        node.timelines()
            .deleteTimeline(
                DeleteTimelineRequest.newBuilder()
                    .setStore(chat.store())
                    .setTimeline(timeline("dropped"))
                    .build());
    ListConversationsRequest.Builder request = chat.request();
    request.getPrefixBuilder().addAllFields(timeline("dropped").getFieldsList());
    assertThat(chat.all(request)).isEmpty();

    chat.send("dropped", said("bob", "again"));

    assertThat(chat.only(request).getCursorSequenceId()).isZero();
    assertThat(chat.only(request).getCoverage().getEpoch()).isOne();
  }

  @Test
  void projectionsGiveWhatGetGives() {
    chat.update("shown", chat.send("shown", said("bob", "hello")), "é", text("x".repeat(300)));
    Projection idsOnly = Projection.newBuilder().setIdsOnly(true).build();
    for (Projection projection : List.of(fields(), fields("é", "sender"), fields("no"), idsOnly)) {
      GetRequest get =
          GetRequest.newBuilder()
              .setStore(chat.store())
              .setTimeline(timeline("shown"))
              .setSequenceId(1)
              .setProjection(projection)
              .build();
      assertThat(chat.only(chat.named("shown").setProjection(projection)).getLastMessage())
          .isEqualTo(node.timelines().get(get).getEntry());
    }
  }

  @Test
  void filterReachesIntoJson() {
    for (String role : List.of("user", "tool")) {
      Value json = Value.newBuilder().setJsonValue("{\"role\":\"" + role + "\"}").build();
      chat.send("json", Message.newBuilder().putFields("turn", json).build());
    }

    Conversation found =
        chat.only(chat.named("json").setMessageFilter(Chat.equal("turn.role", "user")));

    assertThat(found.getLastMessage().getSequenceId()).isOne();
  }

  @Test
  void idsBelowOneCountInAManualStore() {
    Chat manual = new Chat(node, "manual");
    node.createStore(manual.store(), SequenceMode.SEQUENCE_MODE_MANUAL);
    for (long id : new long[] {-3, Long.MIN_VALUE + 1, -7}) {
      var _ =
          node.timelines()
              .put(
                  PutRequest.newBuilder()
                      .setStore(manual.store())
                      .setTimeline(timeline("a"))
                      .setSequenceId(id)
                      .setMessage(said("bob", "hello"))
                      .build());
    }

    Conversation found = manual.all(manual.named("a", "b").setLimit(1)).getFirst();

    assertThat(found.getLastMessage().getSequenceId()).isEqualTo(-3);
    assertThat(found.getUnreadCount()).isEqualTo(3);
  }

  @Test
  void membershipsAreFilteredAndAMalformedOneIsAnError() {
    chat.putMembership("cy", "in", Message.newBuilder().putFields("muted", number(1)).build());
    chat.putMembership("cy", "out", Message.newBuilder().putFields("through", number(0)).build());
    chat.putMembership("cy", "bad", Message.newBuilder().putFields("after", text("7")).build());
    ListConversationsRequest.Builder request = chat.membershipsOf("cy");
    request.getMembershipsBuilder().setFilter(not(exists("through"))).setProjection(fields());

    List<Conversation> list = chat.all(request);

    assertThat(list).extracting(Chat::name).containsExactly("in", "bad");
    assertThat(list.getFirst().getMembership().getFieldsMap()).containsOnlyKeys("muted");
    assertThat(list.getLast().getError().getDetail().getReason())
        .isEqualTo(ERROR_REASON_CONDITION_FAILED);
  }

  @Test
  void sessionsOfAnAgentComeByRecentActivityAlsoBeyondAThousand() {
    sessions.send(pair("agent", "s0700"), said("bob", "oldest"), 1_000);
    appendAll(sessions, 2_100, i -> pair("agent", "t%04d".formatted(i)), said("bob", "hello"));
    sessions.send(pair("agent2", "other"), said("bob", "hello"), 0);

    List<Conversation> list = sessions.all(sessionsOf("agent").setLimit(800));

    assertThat(list)
        .extracting(Chat::name)
        .hasSize(2_101)
        .doesNotHaveDuplicates()
        .endsWith("s0700");
    assertThat(list).extracting(one -> -one.getLastMessage().getAppendTimeMs()).isSorted();
  }

  @Test
  void largeMessagesEndPagesEarlyAndComeWhole() {
    List<Integer> sizes = List.of(10, 700_000, 10, 1_500_000, 400_000, 400_000, 400_000, 10);
    for (int i = 0; i < sizes.size(); i++) {
      sessions.send(pair("wordy", "s" + i), said("bob", "x".repeat(sizes.get(i))), 9_000 - i);
    }

    ListConversationsResponse first = sessions.page(sessionsOf("wordy"));

    assertThat(first.getConversationsList())
        .extracting(Chat::name)
        .containsExactly("s0", "s1", "s2");
    for (int limit : new int[] {2, 100}) {
      assertThat(sessions.all(sessionsOf("wordy").setLimit(limit)))
          .extracting(one -> one.getLastMessage().getMessage().getFieldsOrThrow("text"))
          .extracting(text -> text.getStringValue().length())
          .isEqualTo(sizes);
    }
  }

  @Test
  void conversationThatFitsNoReplyIsAnErrorUntilFewerFieldsAreAskedFor() {
    Message large = said("bob", "x".repeat(2_000_000));
    chat.send("huge", large);
    chat.putMeta("huge", large);

    ErrorDetail error = chat.only(chat.named("huge").setMeta(fields())).getError().getDetail();

    assertThat(error.getReason()).isEqualTo(ERROR_REASON_TOO_LARGE);
    assertThat(error.getLimit()).isEqualTo("3407872 bytes");
    assertThat(chat.only(chat.named("huge").setMeta(fields("sender"))).getMeta().getFieldsMap())
        .containsOnlyKeys("sender");
  }

  @Test
  @Tag("long")
  void prefixOfTooManyTimelinesIsRefused() {
    appendAll(sessions, 100_000, i -> pair("many", "s" + i), said("bob", "hello"));
    assertThat(sessions.page(sessionsOf("many").setLimit(5)).getConversationsList()).hasSize(5);

    sessions.send(pair("many", "one more"), said("bob", "hello"), 0);

    assertRefused(sessionsOf("many"), ERROR_REASON_TOO_MANY, "prefix", "100000");
  }

  @Test
  void wrongRequestsAreRefusedByFieldAndLimit() {
    String[] tooMany = Collections.nCopies(1_001, "a").toArray(String[]::new);
    Filter empty = Filter.getDefaultInstance();
    assertRefused(chat.request(), ERROR_REASON_REQUIRED, "selection", "required");
    assertRefused(chat.named(tooMany), ERROR_REASON_TOO_MANY, "named.timelines", "1000");
    assertRefused(chat.named("a").setLimit(0), ERROR_REASON_OUT_OF_RANGE, "limit", "1..1000");
    assertRefused(
        chat.named("a").setUnreadLimit(1_001),
        ERROR_REASON_OUT_OF_RANGE,
        "unread_limit",
        "1..1000");
    assertRefused(
        chat.named("a").clearReader().setUnreadLimit(5),
        ERROR_REASON_REQUIRED,
        "reader",
        "required");
    assertRefused(
        chat.named("a").setReader("r".repeat(129)), ERROR_REASON_TOO_LARGE, "reader", "128 bytes");
    assertRefused(
        chat.named("a").setMessageFilter(empty),
        ERROR_REASON_REQUIRED,
        "message_filter",
        "required");
    assertRefused(
        chat.named("a").setUnreadFilter(empty), ERROR_REASON_REQUIRED, "unread_filter", "required");
    assertRefused(
        chat.named("a").setMeta(fields("")),
        ERROR_REASON_INVALID_NAME,
        "meta.field_names[0]",
        "1..255 bytes");
    assertRefused(
        chat.named("a").setPageToken(ByteString.copyFromUtf8("\2 of no listing")),
        ERROR_REASON_INVALID_TOKEN,
        "page_token",
        "next_page_token of the same listing");
  }

  @Test
  void membershipStoreAndPrefixMustFit() {
    ListConversationsRequest.Builder request = chat.membershipsOf("ana");
    request.getMembershipsBuilder().getPrefixBuilder(0).setInt64Value(7);
    assertRefused(request, ERROR_REASON_IDENTIFIER_TYPE, "memberships.prefix[0]", "STRING");
    request.getMembershipsBuilder().clearPrefix();
    assertRefused(
        request, ERROR_REASON_IDENTIFIER_ARITY, "memberships.prefix", "at least 1 fields");
    request.getMembershipsBuilder().setStore(chat.store());
    assertRefused(request, ERROR_REASON_IDENTIFIER_ARITY, "memberships.store", "(a user, STRING)");
  }

  private static void assertRefused(
      ListConversationsRequest.Builder request, ErrorReason reason, String field, String limit) {
    ErrorDetail detail =
        Refusals.assertRefused(reason, () -> node.timelines().listConversations(request.build()));
    assertThat(List.of(detail.getField(), detail.getLimit())).containsExactly(field, limit);
  }
}
