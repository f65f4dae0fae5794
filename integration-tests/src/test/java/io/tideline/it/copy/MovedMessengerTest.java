package io.tideline.it.copy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.ChangeType;
import io.tideline.client.ConversationChange;
import io.tideline.client.DevicePosition;
import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.Feed;
import io.tideline.client.Filter;
import io.tideline.client.HistorySpec;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerRules;
import io.tideline.client.MessengerSettings;
import io.tideline.client.MetaListSpec;
import io.tideline.client.ReactionSpec;
import io.tideline.client.RosterMember;
import io.tideline.client.ScanSpec;
import io.tideline.client.SendOptions;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.TimelinePiece;
import io.tideline.it.harness.InProcessCli;
import io.tideline.it.harness.ReactionSets;
import io.tideline.server.node.TestNode;
import io.tideline.tools.dump.StoreItem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A messenger's stores are dumped and loaded, copied, or made anew. */
@Tag("slow")
final class MovedMessengerTest {
  private static final Message HELLO = Message.of("text", "hello");
  private static final AtomicLong SECONDS_AHEAD = new AtomicLong();

  @TempDir private static Path directory;
  private static TestNode node;
  private static TidelineClient client;

  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            TestNode.config(directory.resolve("data")),
            () -> Instant.now().plusSeconds(SECONDS_AHEAD.get()));
    client = TidelineClient.connect(endpoint()).withDeadline(Duration.ofMinutes(2));
  }

  @AfterAll
  static void stop() {
    client.close();
    node.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"load", "copy"})
  void aMessengerKeepsItsTtlsAndWithholdsLaterEdits(String way) {
    MessengerSettings settings = MessengerSettings.defaults().withoutIndex();
    Messenger chat = client.messenger(way).createStores(settings);
    chat.join("team", "ana", "bob");
    chat.edit("team", chat.send("team", "ana", HELLO).sequenceId(), Message.of("text", "seen"));
    long id = chat.send("team", "ana", HELLO).sequenceId();
    chat.leave("team", "bob");
    chat.edit("team", id, Message.of("text", "secret"));
    ReactionSets.add(client, chat.conversation("team"), 1, "ana", "like");
    Duration week = Duration.ofDays(7);
    List.of("ended", "silent", "team", "void").forEach(name -> chat.setTtl(name, week));
    List.of("ended", "timed").forEach(name -> chat.setTimer(name, week));
    if (way.equals("copy")) {
      move(way, chat.store());
    }
    chat.setTtl("ended", Duration.ZERO);
    chat.setTimer("ended", Duration.ZERO);

    move(way, chat.store());
    move(way, way + "_memberships");
    Messenger moved = client.messenger("new_" + way).createStores(settings);

    assertThat(client.history().conversations(moved.store()).ttls(List.of()))
        .containsExactlyElementsOf(
            Stream.of("silent", "team", "void")
                .map(name -> Map.entry(Identifier.of(name), week))
                .toList());
    assertThat(moved.describe("timed").timer()).hasValue(week);
    assertThat(moved.describe("ended").timer()).isEmpty();
    assertThat(moved.sync("bob", DevicePosition.START).events())
        .map(event -> event.entry().orElseThrow().message().getString("text"))
        .containsExactly(Optional.of("seen"), Optional.empty());
    if (way.equals("copy")) {
      moved.setTtl("team", week.multipliedBy(2));
      String again = "store copy %s --as %s --from %s --endpoint %3$s --timeout 2m";
      assertThat(InProcessCli.run(1, again.formatted(chat.store(), moved.store(), endpoint())))
          .contains("another TTL");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"load", "copy"})
  void whatWasHiddenOrForgottenStaysSoAndSecretsStillDisappear(String way) {
    MessengerSettings settings = MessengerSettings.defaults().withoutIndex();
    String prefix = "secret_" + way;
    Messenger chat = client.messenger(prefix).createStores(settings);
    Duration ttl = Duration.ofMinutes(4);
    chat.join("team", "ana", "bob", "eve");
    chat.send("team", "ana", HELLO);
    chat.send("team", "ana", HELLO, SendOptions.defaults().withTtl(ttl));
    chat.send("team", "ana", HELLO);
    chat.edit("team", 2, Message.of("text", "secret"));
    chat.leave("team", "eve");
    if (way.equals("copy")) {
      move(way, prefix + "_memberships");
    }
    chat.hide("team", "bob", 3);
    chat.forget("team", "eve");
    chat.awaitDelivery("team");

    move(way, chat.store());
    move(way, prefix + "_memberships");
    Messenger moved = client.messenger("new_" + prefix).createStores(settings);

    assertThat(moved.history("bob", "team").entries())
        .map(Entry::sequenceId)
        .containsExactly(2L, 1L);
    assertThat(moved.conversations("eve")).isEmpty();
    assertThatThrownBy(() -> moved.history("eve", "team")).hasMessageContaining("NOT_A_MEMBER");
    List<Entry> read = client.scanPage(ScanSpec.of(moved.conversation("team"))).entries();
    DevicePosition before = moved.sync("ana", DevicePosition.START).position();

    SECONDS_AHEAD.addAndGet(ttl.toSeconds());
    await()
        .atMost(Duration.ofMinutes(2))
        .untilAsserted(
            () ->
                assertThat(moved.sync("ana", before).events())
                    .map(event -> event.kind() + " " + event.sequenceId())
                    .contains("DELETED 2"));
    assertThat(moved.history("ana", "team").entries())
        .map(Entry::sequenceId)
        .containsExactly(3L, 1L);
    assertThat(
            StoreItem.Entries.of(
                    client.history().conversations(moved.store()), Identifier.of("team"), read)
                .entries())
        .as("a dump that has read the secret just before its end")
        .map(Entry::sequenceId)
        .containsExactly(1L, 3L, 4L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"load", "copy"})
  void rolesEditHistoryAndClosedGroupsAreCarried(String way) {
    MessengerSettings settings = MessengerSettings.defaults().withoutIndex();
    String prefix = "roles_" + way;
    Messenger chat = client.messenger(prefix).createStores(settings);
    Message admin = Message.of("role", "admin");
    for (String group : List.of("closed", "team")) {
      chat.change(
          group,
          ConversationChange.by("ana")
              .ifNew()
              .join("ana", "bob")
              .share("ana", admin)
              .message(HELLO)
              .build());
    }
    chat.updateMember("team", "bob", admin);
    chat.change(
        "team",
        ConversationChange.by("ana").edit(1, Message.of("text", "new")).keepEarlier(3).build());
    chat.change(
        "closed", ConversationChange.by("ana").end(ConversationChange.Ending.CLOSE).build());

    move(way, chat.store());
    move(way, prefix + "_memberships");
    Messenger moved = client.messenger("new_" + prefix).createStores(settings);

    assertThat(moved.roster("team"))
        .map(RosterMember::shared)
        .containsExactly(admin, Message.empty());
    assertThat(moved.history("bob", "team").entries().getFirst().earlier())
        .hasSize(1)
        .isEqualTo(chat.history("bob", "team").entries().getFirst().earlier());
    assertThat(moved.history("bob", "closed").entries()).hasSize(1);
    assertThatThrownBy(() -> moved.join("closed", "eve"))
        .hasMessageContaining("CONVERSATION_CLOSED");
  }

  @ParameterizedTest
  @ValueSource(strings = {"load", "copy"})
  void aFeedsMarkASilencingAndAnErasedUsersBanAreCarried(String way) {
    MessengerSettings settings = MessengerSettings.defaults().withoutIndex();
    String prefix = "barred_" + way;
    Feed feed = client.feed(prefix).createStores(settings);
    Messenger chat = feed.messenger();
    chat.setRules(MessengerRules.none().ifMember(Filter.not(Filter.exists("silenced"))));
    feed.post("ana", HELLO);
    feed.follow("cy", "ana");
    chat.change(
        "ana",
        ConversationChange.by("ana").share("cy", Message.of("silenced", "yes")).ban("eve").build());
    feed.unfollow("cy", "ana");
    chat.eraseUser("eve", true);

    move(way, chat.store());
    move(way, prefix + "_memberships");
    client.messenger("new_" + prefix).createStores(settings);
    Feed moved = client.feed("new_" + prefix);

    assertThatThrownBy(() -> moved.follow("eve", "ana")).hasMessageContaining("banned");
    moved.follow("cy", "ana");
    assertThatThrownBy(() -> moved.addReaction("ana", 1, "cy", "like"))
        .hasMessageContaining("rules");
  }

  @ParameterizedTest
  @ValueSource(strings = {"load", "copy"})
  void reactionsAreCarriedAndASecondCopyCatchesUp(String way) {
    MessengerSettings settings = MessengerSettings.defaults().withoutIndex();
    String prefix = "likes_" + way;
    Messenger chat = client.messenger(prefix).createStores(settings);
    for (String group : List.of("plain", "team")) {
      chat.join(group, "ana", "bob");
      // Together they are more than one log entry counts reactions in.
      for (int i = 0; i < 4; i++) {
        chat.send(group, "ana", Message.of("text", "x".repeat(600_000)));
      }
    }
    for (int fan = 0; fan < 8; fan++) {
      chat.change(
          "team",
          ConversationChange.builder().addReaction(1 + (fan % 4), "fan" + fan, "like").build());
    }
    chat.addReaction("team", 1, "bob", "👍");
    chat.addReaction("team", 2, "bob", "👍");
    chat.addReaction("plain", 1, "bob", "like");
    if (way.equals("copy")) {
      move(way, chat.store());
    }
    chat.removeReaction("plain", 1, "bob", "like");
    chat.removeReaction("team", 1, "fan0", "like");
    chat.removeReaction("team", 2, "bob", "👍");
    chat.addReaction("team", 2, "bob", "👍");
    chat.addReaction("team", 3, "ana", "like");
    chat.recall("team", 4);

    move(way, chat.store());
    move(way, prefix + "_memberships");
    Messenger moved = client.messenger("new_" + prefix).createStores(settings);

    for (long id = 1; id <= 4; id++) {
      HistorySpec one = HistorySpec.from(id).withLimit(1);
      assertThat(moved.history("bob", "team", one).entries().getFirst().reactions())
          .hasSize(id < 3 ? 2 : (int) (4 - id))
          .isEqualTo(chat.history("bob", "team", one).entries().getFirst().reactions());
      assertThat(moved.reactions("team", ReactionSpec.to(id)).reactions())
          .isEqualTo(chat.reactions("team", ReactionSpec.to(id)).reactions());
    }
    assertThat(moved.reactions("plain", ReactionSpec.to(1)).reactions()).isEmpty();
    assertThat(moved.addReaction("team", 1, "bob", "👍").isReactionChanged()).isFalse();
  }

  @Test
  void aMoveFollowsErasuresSinceItWasPreparedAndCarriesTheRules() {
    Messenger chat =
        client.messenger("late").createStores(MessengerSettings.defaults().withoutIndex());
    for (String group : List.of("gone", "team")) {
      chat.join(group, "ana", "eve");
      chat.send(group, "ana", HELLO);
      chat.send(group, "eve", Message.of("text", "private"));
      chat.addReaction(group, 1, "eve", "like");
      chat.markRead(group, "eve", 1);
    }
    String copy = "messenger copy late --as later --from " + endpoint();
    run(copy + " --prepare");
    chat.eraseUser("eve", true);
    chat.eraseConversation("gone", _ -> {});
    client.meta().put(chat.conversation("gone"), Message.of("title", "anew"));
    chat.setRules(MessengerRules.none().ifMeta(Filter.exists("open")));

    run(copy);

    Messenger moved = client.messenger("later");
    assertThat(run("messenger export-user later eve")).contains("Nothing is stored about eve");
    assertThat(moved.conversations("ana")).hasSize(1);
    assertThat(moved.history("ana", "team").entries())
        .map(entry -> entry.recalled() + " " + entry.reactions())
        .containsExactly("true {}", "false {}");
    assertThat(client.head(moved.conversation("gone")).exists()).isFalse();
    assertThat(client.meta().get(moved.conversation("gone"))).isPresent();
    assertThatThrownBy(() -> moved.send("team", "ana", HELLO)).hasMessageContaining("rules");
  }

  @Test
  void theCommandLineMakesStepsAndExportsWhatAUserMaySee() throws IOException {
    run("messenger create cli");
    run("messenger step cli team --if-new --by ana --join ana --join eve --share ana role=admin");
    run("messenger step cli team --by eve -f text=typo");
    run("messenger step cli team --by eve -f text=mine");
    run(
        "messenger step cli team --by eve --message 1 --set text=fixed --keep-earlier 1 --only-own");
    run("messenger step cli team --by eve --message 1 --react like");
    run(
        "messenger step cli team --by ana --ban eve --message 2 --set text=later --only-own-or role=admin");
    assertThat(run("messenger rules cli --unless-meta locked:bool=true"))
        .contains("Meta: NOT (locked = true)");

    assertThat(run("messenger roster cli team -o json"))
        .contains("\"shared\":{\"role\":\"admin\"}");
    assertThat(run("messenger roster cli team --banned")).contains("eve").doesNotContain("ana");
    assertThat(run("messenger roster cli team --where-shared role=admin")).contains("ana");
    assertThat(run("messenger roster cli team --where-shared role=guest")).doesNotContain("ana");
    run("messenger create pages --feed --no-index");
    assertThat(client.messenger("pages").isFeed()).isTrue();
    assertThat(run("timeline get cli_conversations team 1")).contains("fixed", "[like 1]", "typo");
    assertThat(run("messenger export-user cli eve -o json"))
        .contains("\"membership\"", "fixed", "typo", "\"like\"", "\"withheld\":true")
        .doesNotContain("later");

    Path log = directory.resolve("cli.jsonl");
    assertThat(run("export " + log + " --store cli_conversations -o json"))
        .contains("\"left_out_reactions\":0", "\"left_out_versions\":1");
    assertThat(Files.readString(log)).contains("\"reaction:like\":[\"eve\"]");
  }

  @Test
  void aLoadedTtlHidesMessagesAtOnceAndTheyStayGoneOnceTheStoreDelivers() {
    String store = "brief_conversations";
    client
        .stores()
        .create(
            StoreSpec.builder(store)
                .identifierField("conversation", IdentifierType.STRING)
                .build());
    TimelineKey team = TimelineKey.of(store, "team");
    Entry old =
        new Entry(
            1, Instant.ofEpochSecond(1), EntryKind.MESSAGE, HELLO, 0, false, 0, ChangeType.NONE);
    client
        .history()
        .load(store, List.of(TimelinePiece.of(team.identifier()).withEntries(List.of(old))));
    ScanSpec all = ScanSpec.builder(team).build();
    assertThat(client.scanPage(all).entries()).containsExactly(old);

    client.history().conversations(store).loadTtls(Map.of(team.identifier(), Duration.ofDays(1)));
    assertThat(client.scanPage(all).entries()).as("before the store delivers").isEmpty();

    Messenger chat =
        client.messenger("brief").createStores(MessengerSettings.defaults().withoutIndex());
    chat.setTtl("team", Duration.ZERO);
    assertThat(client.scanPage(all).entries()).as("without the TTL that hid it").isEmpty();
  }

  @Test
  void aRecreatedStoreWithEntriesDoesNotGetTheEarlierMembers() {
    Messenger chat =
        client.messenger("anew").createStores(MessengerSettings.defaults().withoutIndex());
    chat.join("team", "eve");
    client.stores().drop(chat.store());
    client.stores().purge(chat.store());
    client
        .stores()
        .create(
            StoreSpec.builder(chat.store())
                .identifierField("conversation", IdentifierType.STRING)
                .build());
    client.append(chat.conversation("team"), HELLO);

    assertThatThrownBy(chat::createStores)
        .hasMessageContaining("the members of an earlier conversation store");
  }

  @Test
  void eraseUserReachesTheMembersOfAnImThatWasTakenOver() {
    client
        .stores()
        .create(
            StoreSpec.builder("im_members")
                .identifierField("conversation", IdentifierType.STRING)
                .identifierField("user", IdentifierType.STRING)
                .build());
    List.of("ana", "bob")
        .forEach(user -> client.meta().put(TimelineKey.of("im_members", "team", user), HELLO));
    client.messenger("im").createStores(MessengerSettings.defaults().withoutIndex());

    run("messenger erase-user im bob --yes");

    assertThat(client.meta().list(MetaListSpec.of("im_members")))
        .map(meta -> meta.timeline().identifier())
        .containsExactly(Identifier.of("team", "ana"));
  }

  private static void move(String way, String store) {
    if (way.equals("copy")) {
      run("store copy " + store + " --as new_" + store + " --from " + endpoint());
    } else {
      Path file = directory.resolve(store + ".jsonl");
      run("store dump " + store + " " + file);
      run("store load " + file + " --as new_" + store);
    }
  }

  private static String run(String command) {
    return InProcessCli.run(0, command + " --timeout 2m --endpoint " + endpoint());
  }

  private static String endpoint() {
    return node.server().info().address().grpcAddress();
  }
}
