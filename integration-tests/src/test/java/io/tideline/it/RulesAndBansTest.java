package io.tideline.it;

import static io.tideline.client.ConversationChange.by;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.tideline.client.ConversationChange;
import io.tideline.client.ConversationView;
import io.tideline.client.Departure;
import io.tideline.client.DeviceOptions;
import io.tideline.client.DevicePage;
import io.tideline.client.DeviceState;
import io.tideline.client.Entry;
import io.tideline.client.EntryUpdate;
import io.tideline.client.ErrorCode;
import io.tideline.client.Filter;
import io.tideline.client.HistorySpec;
import io.tideline.client.ListOptions;
import io.tideline.client.MemberChange;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerRules;
import io.tideline.client.MessengerSettings;
import io.tideline.client.MetaUpdate;
import io.tideline.client.RosterMember;
import io.tideline.client.RosterSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.ReactionSets;
import io.tideline.server.node.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A messenger with rules, and what its former members learn; on three nodes. */
@Tag("slow")
final class RulesAndBansTest {

  private static final Filter IS_ADMIN = Filter.equal("role", "admin");
  private static final Message HELLO = Message.of("text", "hello");
  private static final DeviceOptions STATE = DeviceOptions.defaults().withState();
  private static final MessengerRules RULES =
      MessengerRules.none()
          .ifMember(Filter.not(Filter.exists("silenced")))
          .ifMeta(Filter.not(Filter.exists("locked")));

  @TempDir private static Path directory;
  private static TestCluster cluster;
  private static TidelineClient client;
  private static Messenger chat;

  @BeforeAll
  static void start() throws Exception {
    cluster = TestCluster.start(directory, 3).manual();
    cluster.awaitNewestVersion();
    client = TidelineClient.connect(cluster.grpcAddress(0)).withDeadline(Duration.ofMinutes(2));
    chat = client.messenger("im").createStores(MessengerSettings.defaults().withoutIndex());
    chat.setRules(RULES);
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  /** Ana is the founder, Bob an admin, and Cy has sent message 1. */
  private static void create(String group) {
    chat.change(
        group,
        by("ana")
            .ifNew()
            .join("ana", "bob", "cy")
            .share("ana", Message.builder().put("role", "admin").put("founder", true).build())
            .share("bob", Message.of("role", "admin"))
            .build());
    chat.send(group, "cy", HELLO);
  }

  @Test
  void sendsStepsAndBothFormsOfReactionsObeyTheRules() {
    create("ruled");
    List<ThrowingCallable> ofCy =
        List.of(
            () -> chat.send("ruled", "cy", HELLO),
            () -> client.append(chat.conversation("ruled"), from("cy")),
            () -> chat.change("ruled", ConversationChange.builder().message(from("cy")).build()),
            () -> chat.change("ruled", by("cy").message(HELLO).build()),
            () -> chat.change("ruled", by("cy").edit(1, HELLO).onlyOwn().build()),
            () -> chat.change("ruled", by("cy").join("eve").build()),
            () -> chat.change("ruled", by("cy").leave("cy").message(HELLO).build()),
            () -> chat.addReaction("ruled", 1, "cy", "like"),
            () ->
                chat.change(
                    "ruled", ConversationChange.builder().addReaction(1, "cy", "like").build()),
            () -> ReactionSets.add(client, chat.conversation("ruled"), 1, "cy", "like"));

    chat.change("ruled", by("ana").meta(Message.of("locked", "yes")).build());
    ofCy.forEach(write -> assertRefused("ruled", "rules.meta_filter", write));
    chat.change(
        "ruled",
        by("ana")
            .ignoreRules()
            .meta(MetaUpdate.builder().remove("locked").build())
            .share("cy", Message.of("silenced", "yes"))
            .build());
    ofCy.forEach(write -> assertRefused("ruled", "rules.member_filter", write));

    chat.send("ruled", "bob", HELLO);
    chat.change("ruled", by("cy").recall(1, "sender").onlyOwnOr(IS_ADMIN).build());
    chat.change("ruled", by("cy").delete(1).build());
    chat.change("ruled", by("cy").leave("cy").build());
    assertThat(chat.members("ruled")).containsExactly("ana", "bob");
    assertThat(chat.rules()).isEqualTo(RULES);
  }

  @Test
  void aBanOutlastsForgettingAndKeepsOutAUserWhoWasNeverAMember() {
    create("banning");
    chat.change("banning", by("ana").ban("cy", "eve").build());
    chat.forget("banning", "cy");

    for (String user : List.of("cy", "eve")) {
      assertRefused("banning", "ban", () -> chat.join("banning", "dora", user));
      assertRefused("banning", "ban", () -> chat.change("banning", by("bob").join(user).build()));
      assertRefused(
          "banning",
          "ban",
          () -> ReactionSets.add(client, chat.conversation("banning"), 1, user, "like"));
      assertThat(
              failureOf(() -> chat.history(user, "banning", HistorySpec.newest().asVisitor()))
                  .code())
          .isEqualTo(ErrorCode.NOT_A_MEMBER);
      assertThat(chat.conversations(user))
          .noneMatch(row -> row.timeline().equals(chat.conversation("banning")));
    }
    assertThat(chat.roster("banning", RosterSpec.banned()))
        .map(RosterMember::user)
        .containsExactly("cy", "eve");

    chat.change("banning", by("ana").unban("cy", "eve").join("eve").build());
    assertThat(chat.members("banning")).containsExactly("ana", "bob", "eve");
    assertThat(chat.roster("banning", RosterSpec.banned())).isEmpty();
  }

  @Test
  void noWriteNamesABannedUserAsItsSenderEvenAfterTheirErasure() {
    create("forged");
    chat.join("forged", "mallory");
    long own = chat.send("forged", "mallory", HELLO).sequenceId();
    chat.change("forged", by("ana").ban("mallory").build());
    TimelineKey group = chat.conversation("forged");
    Message forged = from("mallory");
    EntryUpdate counted = EntryUpdate.builder().setAll(forged).increment("n", 1).build();
    List<ThrowingCallable> writes =
        List.of(
            () -> client.append(group, forged),
            () -> chat.edit("forged", 1, forged),
            () -> client.update(group, 1, counted),
            () -> chat.change("forged", ConversationChange.builder().edit(1, forged).build()),
            () -> chat.change("forged", ConversationChange.builder().message(forged).build()),
            () ->
                chat.changeMembers(
                    "forged", MemberChange.builder().join("dora").message(forged).build()),
            () -> chat.join("forged", "mallory"));

    writes.forEach(write -> assertRefused("forged", "ban", write));
    client.append(group, from("system"));
    chat.edit("forged", own, forged);

    chat.eraseUser("mallory", true);
    writes.forEach(write -> assertRefused("forged", "ban", write));
    assertThat(chat.roster("forged", RosterSpec.banned())).isEmpty();
    assertThat(
            failureOf(() -> chat.history("mallory", "forged", HistorySpec.newest().asVisitor()))
                .code())
        .isEqualTo(ErrorCode.NOT_A_MEMBER);

    chat.change("forged", ConversationChange.builder().unban("mallory").message(forged).build());
    assertThat(chat.join("forged", "mallory").changedCount()).isEqualTo(1);
  }

  private static Message from(String sender) {
    return HELLO.toBuilder().put("sender", sender).build();
  }

  @Test
  void aSilencingOutlastsLeavingAndForgettingButARoleDoesNot() {
    create("quiet");
    Message silenced = Message.of("silenced", "yes");
    chat.change("quiet", by("ana").share("bob", silenced).share("cy", silenced).build());

    chat.leave("quiet", "bob", "cy");
    chat.forget("quiet", "cy");
    chat.join("quiet", "bob", "cy");

    for (String user : List.of("bob", "cy")) {
      assertRefused("quiet", "rules.member_filter", () -> chat.send("quiet", user, HELLO));
    }
    assertThat(chat.roster("quiet")).map(RosterMember::shared).endsWith(silenced, silenced);
    chat.change(
        "quiet", by("ana").share("cy", MetaUpdate.builder().remove("silenced").build()).build());
    assertThat(chat.send("quiet", "cy", HELLO).sequenceId()).isEqualTo(2);
  }

  @Test
  void aSilencingOutlastsAnErasureAndAJoinThatGivesOtherFields() {
    create("hushed");
    Message silenced = Message.of("silenced", "yes");
    Message guest = Message.of("role", "guest");
    chat.change(
        "hushed", by("ana").join("oscar").share("oscar", silenced).share("cy", silenced).build());
    chat.leave("hushed", "cy");
    chat.eraseUser("oscar", true);
    TimelineKey group = chat.conversation("hushed");
    assertRefused("hushed", "rules.member_filter", () -> client.append(group, from("oscar")));

    chat.change(
        "hushed", by("ana").join("cy", "oscar").share("cy", guest).share("oscar", guest).build());

    MetaUpdate lift = MetaUpdate.builder().remove("silenced").build();
    for (String user : List.of("cy", "oscar")) {
      assertRefused("hushed", "rules.member_filter", () -> chat.send("hushed", user, HELLO));
      chat.change("hushed", by("ana").share(user, lift).build());
      chat.leave("hushed", user);
      chat.join("hushed", user);
      assertThat(chat.send("hushed", user, HELLO).duplicate()).isFalse();
    }
  }

  @Test
  void aBanInAdvanceLeavesAGroupNewAndShowsItsUserNoLaterMeta() {
    chat.change("early", ConversationChange.builder().ban("eve").build());
    create("early");
    chat.leave("early", "cy");

    chat.change("early", by("ana").ban("cy").meta(Message.of("code", "secret")).build());
    chat.leave("early", "bob");

    assertRefused("early", "ban", () -> chat.join("early", "eve"));
    assertThat(chat.conversations("cy"))
        .filteredOn(row -> row.timeline().equals(chat.conversation("early")))
        .singleElement()
        .matches(row -> row.meta().isEmpty());
  }

  @Test
  void whatIsTakenAwayInAClosedGroupLeavesOldAndNewDevicesAndTheRestStays() {
    create("tidy");
    chat.send("tidy", "cy", Message.builder().put("text", "look").put("file", "x").build());
    chat.addReaction("tidy", 1, "bob", "like");
    chat.change("tidy", by("ana").end(ConversationChange.Ending.CLOSE).build());
    chat.awaitDelivery("tidy");
    DeviceState old = synced(new DeviceState("ana"), "ana", STATE);

    chat.removeReaction("tidy", 1, "bob", "like");
    chat.change("tidy", by("cy").edit(2, EntryUpdate.builder().remove("file").build()).build());
    chat.awaitDelivery("tidy");

    long last = client.head(chat.conversation("tidy")).lastSequenceId();
    EntryUpdate nothing = EntryUpdate.builder().removeFromSet("reaction:like", "cy").build();
    chat.change("tidy", by("cy").edit(1, nothing).build());
    assertThat(client.head(chat.conversation("tidy")).lastSequenceId()).isEqualTo(last);
    for (DeviceState device : List.of(old, new DeviceState("ana"))) {
      assertThat(synced(device, "ana", STATE).messages("tidy"))
          .hasSize(2)
          .allMatch(held -> held.reactions().isEmpty())
          .allMatch(held -> held.message().fields().keySet().equals(Set.of("text", "sender")));
    }
  }

  @Test
  void noMessageFollowsABanThatRacesWithAThousandSendsThroughAChangeOfLeader() throws Exception {
    create("flood");
    long partition = client.stores().describe(chat.store()).partitions().getFirst().partitionId();
    Semaphore ended = new Semaphore(0);
    List<Future<Long>> sends = new ArrayList<>();
    long notice;
    try (ExecutorService senders = Executors.newFixedThreadPool(16);
        ExecutorService operator = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < 1_000; i++) {
        sends.add(senders.submit(() -> sendAsCy(ended)));
      }
      ended.acquire(100);
      Future<?> handOver = operator.submit(() -> client.admin().transferLeader(partition, ""));
      ended.acquire(16);
      notice = chat.change("flood", by("ana").ban("cy").message(HELLO).build()).sequenceId();
      handOver.get();
    }

    List<Long> ids = new ArrayList<>();
    for (Future<Long> send : sends) {
      ids.add(send.get());
    }
    ids.removeIf(id -> id == 0);
    assertThat(ids).hasSize((int) notice - 2).doesNotHaveDuplicates().allMatch(id -> id < notice);
    assertThat(client.head(chat.conversation("flood")).lastSequenceId()).isEqualTo(notice);
  }

  /** Returns 0 if Cy is refused. */
  private static long sendAsCy(Semaphore ended) {
    try {
      return chat.send("flood", "cy", HELLO).sequenceId();
    } catch (TidelineException refused) {
      assertThat(refused.code()).isEqualTo(ErrorCode.NOT_A_MEMBER);
      return 0;
    } finally {
      ended.release();
    }
  }

  @Test
  void anAdminRemovesAnyMessageButNotTheFounder() {
    create("founded");
    long ofBob = chat.send("founded", "bob", HELLO).sequenceId();
    Filter isPlain = Filter.not(Filter.exists("founder"));

    for (ConversationChange.Builder step :
        List.of(
            by("bob").leave("ana"),
            by("bob").ban("cy", "ana"),
            by("bob").share("ana", Message.of("role", "guest")))) {
      assertRefused(
          "founded",
          "guard.target_filter",
          () -> chat.change("founded", step.ifTargets(isPlain).build()));
    }
    assertRefused(
        "founded",
        "update.only_own",
        () -> chat.change("founded", by("cy").recall(ofBob).onlyOwnOr(IS_ADMIN).build()));

    chat.change("founded", by("cy").recall(1).onlyOwnOr(IS_ADMIN).build());
    chat.change(
        "founded",
        by("ana").recall(ofBob).onlyOwnOr(IS_ADMIN).ifTargets(isPlain).leave("bob").build());
    assertThat(chat.history("ana", "founded").entries()).hasSize(2).allMatch(Entry::recalled);
  }

  @Test
  void nothingThatIsAddedAfterARemovalReachesTheRemovedUser() {
    create("counted");
    ReactionSets.add(client, chat.conversation("counted"), 1, "bob", "early");
    chat.change(
        "counted",
        by("ana")
            .leave("cy")
            .edit(1, EntryUpdate.builder().addToSet("codes", "secret").build())
            .onlyOwnOr(IS_ADMIN)
            .build());
    chat.addReaction("counted", 1, "bob", "secret");
    chat.awaitDelivery("counted");

    Entry told = chat.history("cy", "counted").entries().getFirst();
    assertThat(told.message().fields()).containsOnlyKeys("text", "sender", "reaction:early");
    assertThat(told.reactions()).isEmpty();
    assertThat(told.areAdditionsWithheld()).isTrue();
    assertThat(
            chat.history("cy", "counted", HistorySpec.newest().whereMessage(Filter.exists("codes")))
                .entries())
        .isEmpty();
    assertThat(synced(new DeviceState("cy"), "cy", STATE).messages("counted"))
        .singleElement()
        .matches(held -> held.equals(told) && held.reactions().isEmpty());
    for (ListOptions options :
        List.of(ListOptions.defaults(), ListOptions.defaults().fromInbox())) {
      assertThat(chat.conversations("cy", options))
          .filteredOn(row -> row.timeline().equals(chat.conversation("counted")))
          .map(row -> row.lastMessage())
          .containsExactly(told);
    }
  }

  @Test
  void aClosedGroupTakesAPurgeWhichReachesDevicesAndTheyKnowWhyTheyLeft() {
    create("ending");
    chat.join("ending", "dora");
    chat.change("ending", by("cy").edit(1, Message.of("text", "clean")).keepEarlier(3).build());
    chat.change("ending", by("ana").ban("dora").build());
    chat.change("ending", by("ana").end(ConversationChange.Ending.CLOSE).build());
    chat.awaitDelivery("ending");
    DeviceState cy = synced(new DeviceState("cy"), "cy", STATE);
    assertThat(cy.messages("ending").getFirst().earlier()).hasSize(1);
    assertThat(cy.conversation("ending").flatMap(ConversationView::departure))
        .hasValue(Departure.CLOSED);

    chat.change("ending", by("bob").purgeEarlier(1).onlyOwnOr(IS_ADMIN).build());
    chat.awaitDelivery("ending");
    assertThat(synced(cy, "cy", STATE).messages("ending").getFirst().earlier()).isEmpty();

    chat.change(
        "ending", by("ana").ifMember(IS_ADMIN).end(ConversationChange.Ending.DISSOLVE).build());
    chat.awaitDelivery("ending");
    assertThat(synced(cy, "cy", STATE).conversation("ending").flatMap(ConversationView::departure))
        .hasValue(Departure.DISSOLVED);
    ConversationView ofDora =
        synced(new DeviceState("dora"), "dora", STATE).conversation("ending").orElseThrow();
    assertThat(ofDora.departure()).hasValue(Departure.REMOVED);
    assertThat(ofDora.isBanned()).isTrue();
  }

  @Test
  void aDeviceWithAFilterCountsAsTheListDoes() {
    Filter roots = Filter.not(Filter.exists("thread"));
    DeviceOptions options = STATE.whereMessage(roots);
    chat.join("threads", "fay", "gus");
    DeviceState device = synced(new DeviceState("gus"), "gus", options);
    chat.send("threads", "fay", Message.of("text", "root"));
    chat.send("threads", "fay", Message.builder().put("text", "reply").put("thread", 1).build());
    chat.awaitDelivery("threads");

    for (DeviceState one : List.of(device, new DeviceState("gus"))) {
      ConversationView view = synced(one, "gus", options).conversation("threads").orElseThrow();
      assertThat(view.row().lastMessage().message().getString("text")).hasValue("root");
      assertThat(one.unread())
          .hasToString(chat.unread("gus", ListOptions.defaults().whereMessage(roots)).toString());
      assertThat(one.messages("threads")).hasSize(2);
    }
    assertThat(synced(device, "gus", STATE).unread().messages())
        .as("without the filter")
        .isEqualTo(2);
  }

  private static DeviceState synced(DeviceState device, String user, DeviceOptions options) {
    DevicePage page;
    do {
      page = chat.sync(user, device.position(), options);
      device.apply(page);
    } while (page.hasMore());
    return device;
  }

  private static TidelineException failureOf(ThrowingCallable call) {
    TidelineException failure = catchThrowableOfType(TidelineException.class, call);
    assertThat(failure).as("the call's failure").isNotNull();
    return failure;
  }

  private static void assertRefused(String group, String field, ThrowingCallable call) {
    long last = client.head(chat.conversation(group)).lastSequenceId();
    long members = chat.describe(group).memberCount();
    TidelineException failure = failureOf(call);
    assertThat(failure.code()).as("%s", failure).isEqualTo(ErrorCode.CONDITION_FAILED);
    assertThat(failure.field()).isEqualTo(field);
    assertThat(client.head(chat.conversation(group)).lastSequenceId()).isEqualTo(last);
    assertThat(chat.describe(group).memberCount()).isEqualTo(members);
  }
}
