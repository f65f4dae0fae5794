package io.tideline.it;

import static io.tideline.client.ConversationChange.by;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Lists;
import com.google.common.collect.Streams;
import io.tideline.client.Conversation;
import io.tideline.client.ConversationChange;
import io.tideline.client.ConversationChangeResult;
import io.tideline.client.DeviceEvent;
import io.tideline.client.DevicePosition;
import io.tideline.client.EarlierVersion;
import io.tideline.client.Entry;
import io.tideline.client.EntryUpdate;
import io.tideline.client.ErrorCode;
import io.tideline.client.Filter;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.MetaUpdate;
import io.tideline.client.Projection;
import io.tideline.client.RosterMember;
import io.tideline.client.RosterSpec;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.ReactionSets;
import io.tideline.server.node.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** ChangeConversation through the Java client, on three nodes. */
@Tag("slow")
final class GuardedStepsTest {
  private static final Filter IS_ADMIN = Filter.equal("role", "admin");
  private static final Message ADMIN = Message.of("role", "admin");
  private static final Message HELLO = Message.of("text", "hello");

  @TempDir private static Path directory;
  private static TestCluster cluster;
  private static TidelineClient client;
  private static Messenger chat;

  @BeforeAll
  static void start() throws Exception {
    cluster = TestCluster.start(directory, 3).manual();
    cluster.awaitNewestVersion();
    client = connect(0);
    chat = client.messenger("im").createStores(MessengerSettings.defaults().withoutIndex());
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  private static TidelineClient connect(int node) {
    return TidelineClient.connect(cluster.grpcAddress(node)).withDeadline(Duration.ofMinutes(2));
  }

  /** Ana and Bob are admins, and Cy is a plain member. Its first message has id 1. */
  private static ConversationChangeResult create(String group) {
    return chat.change(
        group,
        by("ana")
            .ifNew()
            .join("ana", "bob", "cy")
            .share("ana", ADMIN)
            .share("bob", ADMIN)
            .meta(Message.of("title", "Hikers"))
            .message(HELLO)
            .build());
  }

  @Test
  void aGroupIsCreatedOnceWithItsRolesAndItsTitle() {
    ConversationChangeResult created = create("new");

    assertThat(List.of(created.sequenceId(), created.memberCount())).containsExactly(1L, 3L);
    assertThat(created.changedCount()).isEqualTo(3);
    assertThat(chat.roster("new", RosterSpec.present().whereShared(IS_ADMIN)))
        .extracting(RosterMember::user, RosterMember::shared)
        .containsExactly(tuple("ana", ADMIN), tuple("bob", ADMIN));
    Conversation row = row("bob", "new");
    assertThat(row.meta()).isEqualTo(Message.of("title", "Hikers"));
    assertThat(row.membership().getString("role")).hasValue("admin");
    assertThat(row.lastMessage().message().getString("sender")).hasValue("ana");
    assertRefused("new", ErrorCode.CONDITION_FAILED, "guard.is_new", () -> create("new"));
  }

  @Test
  void ofTwoAdminsWhoRemoveEachOtherExactlyOneSucceedsThroughChangesOfLeader() throws Exception {
    long partition = client.stores().describe(chat.store()).partitions().getFirst().partitionId();
    try (TidelineClient second = connect(1);
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int round = 0; round < 30; round++) {
        String group = "duel-" + round;
        create(group);
        Future<?> handOver =
            round % 3 == 0
                ? threads.submit(() -> client.admin().transferLeader(partition, ""))
                : CompletableFuture.completedFuture(null);
        Future<Boolean> ana = threads.submit(() -> removes(chat, group, "ana", "bob"));
        Future<Boolean> bob =
            threads.submit(() -> removes(second.messenger("im"), group, "bob", "ana"));

        assertThat(ana.get()).as(group).isNotEqualTo(bob.get());
        assertThat(chat.members(group)).containsExactly(ana.get() ? "ana" : "bob", "cy");
        handOver.get();
      }
    }
  }

  private static boolean removes(Messenger through, String group, String admin, String other) {
    try {
      through.change(group, by(admin).ifMember(IS_ADMIN).leave(other).message(HELLO).build());
      return true;
    } catch (TidelineException refused) {
      assertThat(refused.code()).isEqualTo(ErrorCode.NOT_A_MEMBER);
      return false;
    }
  }

  @Test
  void aRemovedAdminReturnsWithoutTheRoleAndCannotGiveItToThemselves() {
    create("back");
    chat.updateMember("back", "bob", Message.builder().put("muted", true).build());
    assertRefused(
        "back",
        ErrorCode.INVALID_NAME,
        "operations",
        () -> chat.updateMember("back", "bob", ADMIN));
    TimelineKey record = TimelineKey.of("im_memberships", "bob", "back");
    Message asAdmin = client.meta().get(record).orElseThrow().fields();

    chat.leave("back", "bob");
    chat.join("back", "bob");
    client.meta().put(record, asAdmin);

    assertThat(row("bob", "back").membership().fields())
        .containsKey("muted")
        .doesNotContainKey("role");
    chat.updateMember("back", "bob", ADMIN);
    assertRefused(
        "back",
        ErrorCode.CONDITION_FAILED,
        "guard.member_filter",
        () -> chat.change("back", by("bob").ifMember(IS_ADMIN).leave("ana").build()));
  }

  @Test
  void aRosterNeverTakesAnOwnFieldForARole() {
    create("mixed");
    chat.updateMember("mixed", "cy", ADMIN);

    assertThat(chat.roster("mixed"))
        .extracting(RosterMember::fields, RosterMember::shared)
        .containsExactly(
            tuple(Message.empty(), ADMIN),
            tuple(Message.empty(), ADMIN),
            tuple(ADMIN, Message.empty()));
    assertThat(row("bob", "mixed").shared()).isEqualTo(ADMIN);
    assertThat(row("cy", "mixed").shared()).isEqualTo(Message.empty());
    assertThat(chat.roster("mixed", RosterSpec.present().whereShared(IS_ADMIN)))
        .map(RosterMember::user)
        .containsExactly("ana", "bob");
    assertRefused(
        "mixed",
        ErrorCode.INVALID_NAME,
        "filter",
        () -> Lists.newArrayList(chat.roster("mixed", RosterSpec.present().whereMember(IS_ADMIN))));
  }

  @Test
  void aStepThatFailsInAnyPartChangesNothing() {
    create("whole");
    Map<String, UnaryOperator<ConversationChange.Builder>> faults =
        Map.of(
            "guard.meta_filter", step -> step.ifMeta(Filter.exists("frozen")),
            "guard.member_filter", step -> step.ifMember(Filter.exists("owner")),
            "members[1].user", step -> step.share("eve", ADMIN),
            "members[1].operations",
                step -> step.share("bob", Message.of("bio", "x".repeat(1_100))),
            "meta[\"title\"].increment",
                step -> step.meta(MetaUpdate.builder().increment("title", 1).build()),
            "update.sequence_id", step -> step.recall(99),
            "update.only_own", step -> step.delete(1),
            "update.condition",
                step ->
                    step.edit(1, EntryUpdate.builder().increment("a", 1).onlyIf(IS_ADMIN).build()),
            "update.operations[\"text\"].increment",
                step -> step.edit(1, EntryUpdate.builder().increment("text", 1).build()));
    faults.forEach(
        (field, fault) -> {
          ConversationChange.Builder step =
              by("bob")
                  .join("dora")
                  .share("cy", ADMIN)
                  .meta(Message.of("topic", "x"))
                  .message(HELLO)
                  .leave("ana");
          List<Object> before = snapshot("whole");
          assertThat(failureOf(() -> chat.change("whole", fault.apply(step).build())).field())
              .isEqualTo(field);
          assertThat(snapshot("whole")).as(field).isEqualTo(before);
        });
  }

  @Test
  void aReplyIsCountedOnceAndItsRepetitionPassesAGuardThatNowFails() {
    create("thread");
    ConversationChange.Builder reply =
        by("cy")
            .ifMember(Filter.not(Filter.exists("blocked")))
            .edit(1, EntryUpdate.builder().increment("replies", 1).build())
            .message(HELLO)
            .key("reply");
    ConversationChangeResult first = chat.change("thread", reply.build());
    chat.change("thread", by("ana").share("cy", Message.of("blocked", "yes")).build());

    ConversationChangeResult again = chat.change("thread", reply.build());

    assertThat(again.isDuplicate()).isTrue();
    assertThat(again.sequenceId()).isEqualTo(first.sequenceId());
    assertThat(again.editSums().getLong("replies")).hasValue(1);
    assertThat(entry("thread", 1).message().getLong("replies")).hasValue(1);
    assertRefused(
        "thread",
        ErrorCode.CONDITION_FAILED,
        "guard.member_filter",
        () -> chat.change("thread", reply.key("other").build()));
    assertRefused(
        "thread",
        ErrorCode.MESSAGE_KEY_REUSED,
        "request_id",
        () -> chat.change("thread", by("cy").message(HELLO).key("reply").build()));
  }

  @Test
  void largeMetaAndMessagesGetTheRoomThatTheyNeed() {
    create("large");
    String text = "x".repeat(500_000);
    chat.change(
        "large",
        by("ana").meta(Message.of("about", text)).edit(1, Message.of("text", text)).build());

    chat.change(
        "large",
        by("ana")
            .ifMeta(Filter.exists("about"))
            .meta(MetaUpdate.builder().addToSet("pinned", "1").build())
            .edit(1, EntryUpdate.builder().increment("pins", 1).build())
            .onlyOwn()
            .build());

    assertThat(entry("large", 1).message().getLong("pins")).hasValue(1);
    assertRefused(
        "large",
        ErrorCode.TOO_LARGE,
        "update.keep_earlier",
        () -> chat.change("large", by("ana").edit(1, HELLO).keepEarlier(1).build()));
    Filter slow =
        Filter.or(Collections.nCopies(20, Filter.contains("about", "y")).toArray(Filter[]::new));
    assertRefused(
        "large",
        ErrorCode.TOO_LARGE,
        "guard",
        () -> chat.change("large", by("ana").ifMeta(slow).message(HELLO).build()));
  }

  @Test
  void editHistoryKeepsTheNewestVersionsAndGoesWithTheContent() {
    create("edits");
    chat.leave("edits", "cy");
    for (String text : List.of("two", "three", "four")) {
      chat.change(
          "edits", by("ana").edit(1, Message.of("text", text)).onlyOwn().keepEarlier(2).build());
    }
    ReactionSets.add(client, chat.conversation("edits"), 1, "bob", "like");
    chat.edit("edits", 1, Message.of("mood", "fine"));
    chat.awaitDelivery("edits");

    List<EarlierVersion> earlier = chat.history("bob", "edits").entries().getFirst().earlier();
    assertThat(earlier)
        .extracting(EarlierVersion::revision, EarlierVersion::fields)
        .containsExactly(
            tuple(1, Message.of("text", "two")), tuple(2, Message.of("text", "three")));
    assertThat(events("bob", "edits").getLast().entry().orElseThrow().earlier()).isEqualTo(earlier);
    Entry withheld = chat.history("cy", "edits").entries().getFirst();
    assertThat(withheld.isWithheld()).isTrue();
    assertThat(withheld.earlier()).isEmpty();
    assertThat(events("cy", "edits"))
        .allMatch(event -> event.entry().orElseThrow().earlier().isEmpty());
    ScanSpec projected =
        ScanSpec.builder(chat.conversation("edits")).projection(Projection.of("mood")).build();
    assertThat(client.scanPage(projected).entries().getFirst().earlier()).isEmpty();

    chat.change("edits", by("bob").recall(1, "mood").onlyOwnOr(IS_ADMIN).build());

    assertThat(entry("edits", 1).message()).isEqualTo(Message.of("mood", "fine"));
    assertThat(entry("edits", 1).earlier()).isEmpty();
  }

  @Test
  void aClosedGroupKeepsItsHistoryAndADissolvedOneLosesIt() {
    create("over");
    chat.change(
        "over",
        by("ana")
            .ifMember(IS_ADMIN)
            .message(Message.of("text", "bye"))
            .end(ConversationChange.Ending.CLOSE)
            .build());

    assertThat(chat.describe("over").isClosed()).isTrue();
    assertThat(chat.members("over")).isEmpty();
    assertThat(chat.history("cy", "over").entries()).hasSize(2);
    List<ThrowingCallable> refused =
        List.of(
            () -> chat.join("over", "ana"),
            () -> chat.send("over", "ana", HELLO),
            () -> client.append(chat.conversation("over"), HELLO),
            () -> create("over"));
    refused.forEach(call -> assertRefused("over", ErrorCode.CONVERSATION_CLOSED, "timeline", call));

    chat.change(
        "over", ConversationChange.builder().end(ConversationChange.Ending.DISSOLVE).build());

    assertThat(chat.history("cy", "over").entries()).isEmpty();
    assertThat(row("cy", "over").meta().isEmpty()).isTrue();
  }

  @Test
  void aClosedGroupTakesWhatOnlyTakesAway() {
    create("shut");
    long second = chat.send("shut", "cy", HELLO).sequenceId();
    chat.addReaction("shut", 1, "cy", "like");
    chat.join("shut", "dora");
    chat.leave("shut", "dora");
    chat.change("shut", by("ana").end(ConversationChange.Ending.CLOSE).build());

    for (String user : List.of("cy", "dora")) {
      assertRefused(
          "shut",
          ErrorCode.CONDITION_FAILED,
          "update.only_own",
          () -> chat.change("shut", by(user).recall(1).build()));
    }
    for (ConversationChange.Builder step :
        List.of(
            by("dora").recall(1).onlyOwnOr(Filter.not(IS_ADMIN)),
            by("dora").removeReaction(1, "cy", "like"),
            by("ana").edit(1, HELLO).onlyOwn(),
            by("ana").recall(1).onlyOwn().message(HELLO))) {
      assertRefused(
          "shut",
          ErrorCode.CONVERSATION_CLOSED,
          "timeline",
          () -> chat.change("shut", step.build()));
    }
    chat.change("shut", by("cy").removeReaction(1, "cy", "like").build());
    assertThat(entry("shut", 1).reactions()).isEmpty();
    chat.change("shut", by("ana").recall(1).build());
    chat.change("shut", ConversationChange.builder().delete(second).build());

    assertThat(chat.history("bob", "shut").entries())
        .map(one -> one.sequenceId() + " " + one.recalled())
        .containsExactly("1 true");
  }

  @Test
  void anEditInAUsersNameKeepsTheSender() {
    create("forged");
    long id = chat.send("forged", "cy", HELLO).sequenceId();

    for (EntryUpdate.Builder forgery :
        List.of(
            EntryUpdate.builder().set("sender", "ana"), EntryUpdate.builder().remove("sender"))) {
      assertRefused(
          "forged",
          ErrorCode.CONDITION_FAILED,
          "update.operations",
          () -> chat.change("forged", by("cy").edit(id, forgery.build()).onlyOwn().build()));
    }
    Message whole = Message.builder().put("sender", "cy").put("text", "moderated").build();
    chat.change("forged", by("ana").edit(id, whole).onlyOwnOr(IS_ADMIN).build());

    assertThat(entry("forged", id).message()).isEqualTo(whole);
  }

  @Test
  void aStepChangesOnlyItsUsersMessagesUnlessTheyAreAModerator() {
    create("owed");
    Message debt = Message.of("text", "I owe bob 100");
    chat.change("owed", by("ana").edit(1, adding("files", "a.pdf")).build());
    chat.addReaction("owed", 1, "ana", "like");
    List<UnaryOperator<ConversationChange.Builder>> changes =
        List.of(
            step -> step.edit(1, debt),
            step -> step.edit(1, EntryUpdate.builder().increment("n", 1).remove("text").build()),
            step -> step.edit(1, EntryUpdate.builder().setIfAbsent("note", "paid").build()),
            step -> step.edit(1, EntryUpdate.builder().increment("amount", 99).build()),
            step -> step.edit(1, adding("votes", "cy")),
            step -> step.edit(1, EntryUpdate.builder().removeFromSet("files", "a.pdf").build()),
            step -> step.removeReaction(1, "ana", "like"),
            step -> step.purgeEarlier(1),
            step -> step.recall(1),
            step -> step.delete(1));

    for (UnaryOperator<ConversationChange.Builder> change : changes) {
      for (ConversationChange.Builder step : List.of(by("bob"), by("bob").ifMember(IS_ADMIN))) {
        assertRefused(
            "owed",
            ErrorCode.CONDITION_FAILED,
            "update.only_own",
            () -> chat.change("owed", change.apply(step).build()));
      }
    }
    assertRefused(
        "owed",
        ErrorCode.CONDITION_FAILED,
        "update.only_own",
        () -> chat.change("owed", by("ana").addReaction(1, "cy", "x").onlyOwnOr(IS_ADMIN).build()));

    chat.change("owed", by("cy").edit(1, adding("votes", "cy")).build());
    assertThat(entry("owed", 1).message().fields()).containsKey("votes");
    changes.forEach(one -> chat.change("owed", one.apply(by("bob")).onlyOwnOr(IS_ADMIN).build()));
    assertThat(chat.history("ana", "owed").entries()).isEmpty();
  }

  private static EntryUpdate adding(String set, String value) {
    return EntryUpdate.builder().addToSet(set, value).build();
  }

  @Test
  void aUserReactsOnlyToWhatTheyWereGiven() {
    create("late");
    chat.join("late", "dora");

    for (ConversationChange.Builder step :
        List.of(
            by("dora").addReaction(1, "dora", "like"),
            by("dora").edit(1, adding("reaction:like", "dora")),
            by("dora").edit(1, adding("votes", "dora")),
            by("dora").edit(1, EntryUpdate.builder().increment("replies", 1).build()))) {
      assertRefused(
          "late",
          ErrorCode.ENTRY_NOT_FOUND,
          "update.sequence_id",
          () -> chat.change("late", step.build()));
    }
    chat.change("late", by("ana").join("dora").withHistory().build());

    assertThat(chat.addReaction("late", 1, "dora", "like").isReactionChanged()).isTrue();
  }

  @Test
  void aRemovedUserGetsTheStepsMessageButNeitherItsMetaNorItsEdit() {
    create("code");
    Message secret = Message.of("title", "new code");

    chat.change(
        "code",
        by("ana")
            .leave("cy")
            .meta(secret)
            .edit(1, secret)
            .message(Message.of("text", "bye"))
            .build());
    chat.awaitDelivery("code");

    assertThat(row("bob", "code").meta()).isEqualTo(secret);
    assertThat(row("cy", "code").meta()).isEqualTo(Message.of("title", "Hikers"));
    assertThat(chat.history("cy", "code").entries())
        .map(one -> one.message().getString("text").orElse("") + " " + one.isWithheld())
        .containsExactly("bye false", " true");
    assertThat(events("cy", "code").toString()).contains("bye").doesNotContain("new code");
  }

  @Test
  void allMembersOfALargeGroupLeaveWhenItIsDissolved() {
    create("crowd");
    chat.join("crowd", IntStream.range(0, 2_100).mapToObj(i -> "fan-" + i).toList());

    chat.change(
        "crowd", by("ana").ifMember(IS_ADMIN).end(ConversationChange.Ending.DISSOLVE).build());

    assertThat(failureOf(() -> chat.send("crowd", "fan-999", HELLO)).code())
        .isEqualTo(ErrorCode.CONVERSATION_CLOSED);
    await().atMost(Duration.ofMinutes(2)).until(() -> chat.describe("crowd").memberCount() == 0);
    chat.awaitDelivery("crowd");
    assertThat(row("fan-999", "crowd").membership().fields()).containsKey("through");
  }

  private static Entry entry(String group, long id) {
    return client.get(chat.conversation(group), id).orElseThrow();
  }

  private static List<DeviceEvent> events(String user, String group) {
    return chat.sync(user, DevicePosition.START, 1_000).events().stream()
        .filter(event -> event.conversation().equals(group))
        .toList();
  }

  private static Conversation row(String user, String group) {
    return Streams.stream(chat.conversations(user))
        .filter(row -> row.timeline().equals(chat.conversation(group)))
        .findFirst()
        .orElseThrow();
  }

  private static List<Object> snapshot(String group) {
    return List.of(
        Lists.newArrayList(chat.roster(group)).toString(),
        client.meta().get(chat.conversation(group)),
        client.scanPage(ScanSpec.of(chat.conversation(group))).entries());
  }

  private static TidelineException failureOf(ThrowingCallable call) {
    TidelineException failure = catchThrowableOfType(TidelineException.class, call);
    assertThat(failure).as("the call's failure").isNotNull();
    return failure;
  }

  private static void assertRefused(
      String group, ErrorCode code, String field, ThrowingCallable call) {
    List<Object> before = snapshot(group);
    TidelineException failure = failureOf(call);
    assertThat(failure.code()).as("%s", failure).isEqualTo(code);
    assertThat(failure.field()).isEqualTo(field);
    assertThat(snapshot(group)).isEqualTo(before);
  }
}
