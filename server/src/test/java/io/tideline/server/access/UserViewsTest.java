package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INDEX_REBUILDING;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_A_MEMBER;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;
import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.service.Refusals.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Channel;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EraseUserRequest;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.GetRequest;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.MemberMessage;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.NamedTimelines;
import io.tideline.proto.v1.PolicyRule;
import io.tideline.proto.v1.ReadHistoryRequest;
import io.tideline.proto.v1.ReadHistoryResponse;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SearchMessagesResponse;
import io.tideline.proto.v1.SearchScope;
import io.tideline.proto.v1.SetConversationTtlRequest;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TimelineList;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.TotalUnreadRequest;
import io.tideline.proto.v1.TotalUnreadResponse;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.proto.v1.Value;
import io.tideline.server.Transient;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.messenger.device.Chat;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * What a user sees of a store with delivery. In "team", Ana has the ids 2 to 4 and 6 to 7. After
 * she has left, 3 is recalled, and 4 and 7 are edited. All text that she must not see is "secret".
 */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class UserViewsTest {
  private static final String STORE = "chat";
  private static final TimelineId TEAM = timeline("team");
  private static final List<String> HERS =
      List.of("7 withheld", "6 word six", "4 withheld", "3 recalled", "2 word two");

  private final AtomicLong aheadMillis = new AtomicLong();
  private Callers callers;
  private TestNode node;
  private Chat chat;
  private Channel ana;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    InstantSource clock = () -> Instant.now().plusMillis(aheadMillis.get());
    callers = new Callers(directory);
    node = callers.start(directory.resolve("data"), clock);
    chat = new Chat(node, STORE, 10);
    AlterStoreRequest.Builder index =
        AlterStoreRequest.newBuilder().setName(STORE).addUpdateFields("message_index");
    index
        .getOptionsBuilder()
        .getMessageIndexBuilder()
        .addFieldsBuilder()
        .setName("text")
        .setType(IndexFieldType.INDEX_FIELD_TYPE_TEXT);
    var _ = node.stores().alterStore(index.build());
    PolicyRule member =
        TestIssuer.member(STORE).toBuilder().setMembershipStore(chat.memberships()).build();
    ana = callers.bearer(node, TestIssuer.create(node, "app", clock, member).token("ana"));
    chat.join("other", "bob");
    chat.send("other", "word secret");
    chat.join("team", "bob");
    chat.send("team", "word secret");
    chat.join("team", "ana");
    chat.send("team", "word two", "word secret", "word four");
    chat.leave("team", "ana");
    chat.send("team", "word secret");
    chat.join("team", "ana");
    chat.send("team", "word 6", "word seven");
    chat.edit("team", 6, "word six");
    chat.leave("team", "ana");
    chat.recall("team", 3);
    chat.edit("team", 4, "word secret");
    chat.edit("team", 7, "word secret");
    chat.send("team", "word secret");
  }

  @AfterAll
  void stop() throws Exception {
    node.close();
    callers.close();
  }

  @Test
  void historyHasTheUsersPeriodsAtEveryPageSize() {
    for (int limit = 1; limit <= HERS.size() + 1; limit++) {
      ReadHistoryRequest.Builder request = history("team").setLimit(limit);
      List<Entry> entries = new ArrayList<>();
      do {
        ReadHistoryResponse page = users(ana).readHistory(request.build());
        assertThat(page.getEntriesCount()).isLessThanOrEqualTo(limit);
        entries.addAll(page.getEntriesList());
        request.setBeforeSequenceId(page.getNextBeforeSequenceId());
      } while (request.getBeforeSequenceId() != 0);
      assertThat(describe(entries)).isEqualTo(HERS);
    }
    assertThat(
            describe(
                users(ana)
                    .readHistory(history("team").setBeforeSequenceId(Long.MAX_VALUE).build())
                    .getEntriesList()))
        .isEqualTo(HERS);
    assertRefused(
        ERROR_REASON_NOT_A_MEMBER, () -> users(ana).readHistory(history("other").build()));
  }

  @Test
  void anEndUserAsksOnlyAboutThemselves() {
    IdentifierValue bob = user("bob");
    assertRefused(
        ERROR_REASON_PERMISSION_DENIED,
        () -> users(ana).readHistory(history("team").setUser(bob).build()));
    assertRefused(
        ERROR_REASON_PERMISSION_DENIED,
        () ->
            users(ana)
                .totalUnread(TotalUnreadRequest.newBuilder().setStore(STORE).setUser(bob).build()));
    assertRefused(
        ERROR_REASON_PERMISSION_DENIED,
        () ->
            users(ana)
                .listUserConversations(
                    ListUserConversationsRequest.newBuilder()
                        .setStore(STORE)
                        .setUser(bob)
                        .build()));
    assertRefused(
        ERROR_REASON_PERMISSION_DENIED,
        () ->
            users(ana)
                .eraseUser(
                    EraseUserRequest.newBuilder()
                        .setStore(STORE)
                        .setUser(bob)
                        .setRequestId("one")
                        .build()));
  }

  @Test
  void noReadReturnsWhatWasEditedAfterTheUserLeft() {
    var reads = TimelineServiceGrpc.newBlockingStub(ana);
    assertThat(
            List.of(
                reads.get(
                    GetRequest.newBuilder()
                        .setStore(STORE)
                        .setTimeline(TEAM)
                        .setSequenceId(4)
                        .build()),
                reads.scan(ScanRequest.newBuilder().setStore(STORE).setTimeline(TEAM).build()),
                reads.sync(
                    SyncRequest.newBuilder()
                        .setStore(STORE)
                        .addPositions(SyncPosition.newBuilder().setTimeline(TEAM))
                        .build()),
                reads.listConversations(
                    ListConversationsRequest.newBuilder()
                        .setStore(STORE)
                        .setNamed(NamedTimelines.newBuilder().addTimelines(TEAM))
                        .build()),
                users(ana)
                    .listUserConversations(
                        ListUserConversationsRequest.newBuilder().setStore(STORE).build())))
        .allSatisfy(
            reply ->
                assertThat(reply.toString()).contains("withheld: true").doesNotContain("secret"));
  }

  @Test
  void aFilterDoesNotMatchWithheldContent() {
    Filter hasText = Filter.newBuilder().setExists("text").build();
    assertThat(filtered(hasText)).containsExactly("2 word two", "6 word six");
    assertThat(filtered(Filter.newBuilder().setNot(hasText).build()))
        .containsExactly("3 recalled", "4 withheld", "7 withheld");
  }

  private List<String> filtered(Filter filter) {
    ScanRequest.Builder scan =
        ScanRequest.newBuilder()
            .setStore(STORE)
            .setTimeline(TEAM)
            .setFilter(filter)
            .setMessagesOnly(true)
            .setLimit(1);
    List<Entry> entries = new ArrayList<>();
    ScanResponse page;
    do {
      page = TimelineServiceGrpc.newBlockingStub(ana).scan(scan.build());
      entries.addAll(page.getEntriesList());
      scan.setFromSequenceId(page.getCoverage().getNextSequenceId());
    } while (page.getCoverage().getHasMore());
    return describe(entries);
  }

  @Test
  void aSearchFindsCountsAndSurroundsOnlyWhatTheUserMaySee() {
    SearchMessagesResponse hers = search("ana", "word", SearchScope.newBuilder());
    assertThat(hers.getForUser()).isTrue();
    assertThat(hers.getTotal()).isEqualTo(2);
    assertThat(describe(hers.getHits(1).getAfterList()))
        .containsExactly("3 recalled", "4 withheld");
    assertThat(hers.toString()).doesNotContain("secret");
    assertThat(search("ana", "secret", SearchScope.newBuilder()).getTotal()).isZero();
    assertThat(search("nobody", "word", SearchScope.newBuilder()).getTotal()).isZero();
    assertThat(search("bob", "secret", SearchScope.newBuilder()).getTotal()).isEqualTo(6);
    for (SearchScope.Builder other :
        List.of(
            SearchScope.newBuilder().setPrefix(timeline("other")),
            SearchScope.newBuilder()
                .setTimelines(
                    TimelineList.newBuilder()
                        .addTimelines(timeline("other"))
                        .addTimelines(timeline("none"))))) {
      assertThat(search("bob", "word", other).getTotal()).isEqualTo(1);
      assertThat(search("ana", "word", other).getTotal()).isZero();
    }
  }

  @Test
  void aSearchDuringWhichTheUserLeavesFindsNothingFromAfterwards() {
    chat.join("door", "fay");
    CompletableFuture<Void> visits =
        CompletableFuture.runAsync(
            () -> {
              for (int i = 0; i < 15; i++) {
                chat.join("door", "eve");
                chat.send("door", "word");
                chat.leave("door", "eve");
                chat.send("door", "word secret");
              }
            });
    do {
      assertThat(search("eve", "secret", SearchScope.newBuilder()).getHitsList()).isEmpty();
    } while (!visits.isDone());
    visits.join();
  }

  @Test
  void theTotalLeavesOutOwnReadRecalledAndLeftMessages() {
    for (String conversation : List.of("books", "walks", "left")) {
      chat.join(conversation, "cat");
      chat.send(conversation, "one", "two", "three");
    }
    chat.leave("left", "cat");
    chat.recall("books", 2);
    var _ =
        node.timelines()
            .append(
                AppendRequest.newBuilder()
                    .setStore(STORE)
                    .setTimeline(timeline("books"))
                    .setMemberMessage(
                        MemberMessage.newBuilder()
                            .setSender(user("cat"))
                            .setMessage(TestNode.message("own")))
                    .build());
    CommitCursorsRequest.Builder read = CommitCursorsRequest.newBuilder().setStore(STORE);
    read.addCursorsBuilder().setTimeline(timeline("walks")).setReader("cat").setSequenceId(2);
    var _ = CursorServiceGrpc.newBlockingStub(node.channel()).commitCursors(read.build());
    TotalUnreadRequest.Builder total =
        TotalUnreadRequest.newBuilder().setStore(STORE).setUser(user("cat"));

    assertThat(users(node.channel()).totalUnread(total.build()))
        .isEqualTo(TotalUnreadResponse.newBuilder().setMessages(3).setConversations(2).build());
    total.getMembershipFilterBuilder().setExists("pinned");
    assertThat(users(node.channel()).totalUnread(total.build()).getMessages()).isZero();
  }

  @Test
  void anExpiredMessageLeavesHistoryAtOnceAndThenTheIndex() {
    chat.join("brief", "dan");
    var _ =
        MemberServiceGrpc.newBlockingStub(node.channel())
            .setConversationTtl(
                SetConversationTtlRequest.newBuilder()
                    .setStore(STORE)
                    .setTimeline(timeline("brief"))
                    .setTtlMs(120_000)
                    .build());
    chat.send("brief", "fleeting");
    assertThat(search("dan", "fleeting", SearchScope.newBuilder()).getTotal()).isEqualTo(1);

    aheadMillis.set(130_000);
    chat.send("brief", "new");

    assertThat(
            describe(
                users(node.channel())
                    .readHistory(history("brief").setUser(user("dan")).build())
                    .getEntriesList()))
        .containsExactly("2 new");
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> search("dan", "fleeting", SearchScope.newBuilder()).getTotal() == 0);
  }

  private SearchMessagesResponse search(String user, String word, SearchScope.Builder scope) {
    SearchMessagesRequest.Builder search =
        SearchMessagesRequest.newBuilder()
            .setStore(STORE)
            .setUser(user(user))
            .setScope(scope)
            .setEntriesBefore(5)
            .setEntriesAfter(5);
    search.getQueryBuilder().getMatchBuilder().setField("text").setText(word);
    search.getPageBuilder().setExactTotal(true);
    return await("the index is built")
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsMatching(
            Transient.NO_LEADER.or(Transient.reasons(ERROR_REASON_INDEX_REBUILDING)))
        .until(() -> node.search().searchMessages(search.build()), _ -> true);
  }

  private static UserServiceGrpc.UserServiceBlockingStub users(Channel channel) {
    return UserServiceGrpc.newBlockingStub(channel);
  }

  private static ReadHistoryRequest.Builder history(String conversation) {
    return ReadHistoryRequest.newBuilder().setStore(STORE).setTimeline(timeline(conversation));
  }

  private static IdentifierValue user(String name) {
    return timeline(name).getFields(0);
  }

  private static List<String> describe(List<Entry> entries) {
    return entries.stream()
        .map(
            entry ->
                entry.getSequenceId()
                    + " "
                    + (entry.getWithheld() ? "withheld" : "")
                    + (entry.getRecalled() ? "recalled" : "")
                    + entry
                        .getMessage()
                        .getFieldsOrDefault("text", Value.getDefaultInstance())
                        .getStringValue())
        .toList();
  }
}
