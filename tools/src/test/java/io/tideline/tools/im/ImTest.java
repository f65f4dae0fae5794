package io.tideline.tools.im;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.EntryUpdate;
import io.tideline.client.Messenger;
import io.tideline.client.RetryPolicy;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreAlteration;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexKind;
import io.tideline.tools.cli.Json;
import java.net.URI;
import java.nio.file.Path;
import java.text.Normalizer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The messenger on a real node, each test with users and groups of its own. */
@Tag("slow")
class ImTest {

  @TempDir static Path directory;

  private static ImNode node;
  private static Im im;

  @BeforeAll
  static void start() throws Exception {
    node = ImNode.closed(directory, Duration.ofDays(14));
    im = node.im;
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void twoUsersTalkAndEveryDeviceHasAllOfIt() {
    String chat = im.single("ana", "bo");
    assertThat(im.single("bo", "ana")).isEqualTo(chat);
    ImNode.Phone early = node.phone("bo").pull();
    im.send(chat, "ana", "hi", Im.newKey());
    early.pull();
    im.send(chat, "bo", "你好", Im.newKey());

    List<String> all = List.of("ana: hi", "bo: 你好");
    assertThat(early.pull().shown(chat)).isEqualTo(all);
    assertThat(node.phone("bo").pull().shown(chat)).isEqualTo(all);
    assertThat(node.phone("ana").pull().shown(chat)).isEqualTo(all);
    assertThat(node.phone("nobody").pull().messages).isEmpty();
  }

  @Test
  void aSearchFindsOnlyWhatTheUserMayRead() {
    String group = im.group("search", List.of("s1"));
    im.send(group, "s1", "tea before", Im.newKey());
    im.join(group, "s2");
    im.send(group, "s1", "tea during", Im.newKey());
    im.recall(group, im.send(group, "s1", "tea recalled", Im.newKey()));
    im.leave(group, "s2");
    im.send(group, "s1", "tea after", Im.newKey());
    im.send(im.single("s2", "s3"), "s3", "Tea for two", Im.newKey());
    im.send(im.single("s1", "s3"), "s3", "tea of others", Im.newKey());

    assertThat(im.search("s2", "tea", 10).hits())
        .extracting(hit -> hit.message().text())
        .containsExactlyInAnyOrder("Tea for two", "tea during");
    assertThat(im.search("s2", "tea", 1).hits()).hasSize(1);
    assertThat(im.search("s2", "joined", 10).hits()).isEmpty();
    assertThat(im.search("nobody", "tea", 10).hits()).isEmpty();
  }

  @Test
  void aSearchGivesUpAmongHitsThatAreNotShown() {
    String group = im.group("crowd", List.of("gus"));
    im.send(group, "gus", "walrus for me", Im.newKey());
    AppendItem joined = AppendItem.of(ImStores.conversation(group), ImMessage.joined("walrus"));
    node.client.appendAll(Collections.nCopies(1_000, joined)).forEach(AppendOutcome::orThrow);

    assertThat(im.search("gus", "walrus", 10)).isEqualTo(new ImHits(List.of(), true));
  }

  @Test
  void aHitHasTheReactionsThatItsReaderMaySeeAndTheyAreNoEdit() {
    String group = im.group("hits", List.of("h1", "h2"));
    long liked = im.send(group, "h1", "cake liked", Im.newKey());
    long unliked = im.send(group, "h1", "cake unliked", Im.newKey());
    long late = im.send(group, "h1", "cake late", Im.newKey());
    im.edit(group, im.send(group, "h1", "caek", Im.newKey()), "cake");
    im.react(group, liked, "h2", "👍", true, Im.newKey());
    im.react(group, unliked, "h2", "👍", true, Im.newKey());
    im.react(group, unliked, "h2", "👍", false, Im.newKey());
    im.leave(group, "h2");
    im.react(group, late, "h1", "🎉", true, Im.newKey());

    assertThat(im.search("h2", "cake", 10).hits())
        .extracting(hit -> ImLines.of("", hit.message()).strip())
        .containsExactlyInAnyOrder(
            "#1 h1: cake liked [👍 1]",
            "#2 h1: cake unliked",
            "#3 h1: cake late",
            "#4 h1: cake (edited)");
  }

  @Test
  void aSearchTakesWhatIsTypedIntoASearchBox() {
    String chat = im.single("b1", "b2");
    List.of("the #launch is on friday", "launch it on monday", "fatal: can't open D:\\logs")
        .forEach(text -> im.send(chat, "b1", text, Im.newKey()));

    assertThat(found(im.search("b2", "#launch", 10))).containsExactly("the #launch is on friday");
    assertThat(found(im.search("b2", "laun* -friday", 10))).containsExactly("launch it on monday");
    assertThat(found(im.search("b2", "\"on launch\"", 10))).isEmpty();
    assertThat(found(im.search("b2", "word ".repeat(5_000), 10))).isEmpty();
    String typed = "fatal: \"can't open\" D:\\logs";
    for (int end = 1; end <= typed.length(); end++) {
      assertThat(found(im.searchWhileTyping("b2", typed.substring(0, end), 10)))
          .as(typed.substring(0, end))
          .contains("fatal: can't open D:\\logs");
    }
  }

  private static List<String> found(ImHits found) {
    return found.hits().stream().map(hit -> hit.message().text()).toList();
  }

  @Test
  void conversationsWithoutAnIndexGetOne() {
    im.send(im.single("i1", "i2"), "i1", "from before", Im.newKey());
    node.client
        .stores()
        .alter(
            ImStores.CONVERSATIONS,
            StoreAlteration.builder().dropIndex(IndexKind.MESSAGES).build());
    im.createStores();

    assertThat(im.search("i2", "before", 10).hits()).hasSize(1);
  }

  @Test
  void aSendThatIsRepeatedIsThereOnceForEverybody() {
    String group = im.group("repeat", List.of("r1", "r2", "r3"));
    String key = Im.newKey();
    long id = im.send(group, "r1", "once", key);
    assertThat(im.send(group, "r1", "once", key)).isEqualTo(id);

    assertThat(node.phone("r2").pull().shown(group)).containsExactly("r1: once");
    assertThat(node.client.head(TimelineKey.of(ImStores.INBOXES, "r3")).lastSequenceId())
        .isEqualTo(1);
  }

  @Test
  void aSendThatIsRepeatedDoesNotReachWhoJoinedInBetween() {
    String group = im.group("late", List.of("j1"));
    String key = Im.newKey();
    im.send(group, "j1", "secret", key);
    im.join(group, "j2");
    im.send(group, "j1", "secret", key);

    im.awaitDelivery(group);
    assertThat(node.client.scan(ScanSpec.of(TimelineKey.of(ImStores.INBOXES, "j2"))))
        .extracting(entry -> entry.message().getString(ImMessage.TEXT).orElseThrow())
        .containsExactly("j2 joined");
  }

  @Test
  void aGroupIsWholeOrItsFounderIsToldWhicheverCallIsCut(@TempDir Path own) throws Exception {
    try (ImNode open = new ImNode(own, Duration.ofDays(1));
        Relay relay = new Relay(open.endpoint());
        TidelineClient client =
            TidelineClient.builder()
                .addresses(relay.endpoint())
                .retryPolicy(RetryPolicy.never())
                .build()) {
      Im cut = new Im(client);
      int round = 0;
      int failures = 0;
      do {
        String name = "cut" + round;
        List<String> founders = List.of("founder" + round);
        relay.cut(round / 2, round % 2 == 1);
        try {
          cut.group(name, founders);
        } catch (TidelineException told) {
          failures++;
          open.im.group(name, founders);
        }
        String group = Im.groupId(name);
        assertThat(open.client.meta().get(ImStores.conversation(group))).as(name).isPresent();
        open.im.send(group, founders.getFirst(), "secret", Im.newKey());
        open.im.enter(name, "guest");

        assertThat(history(open, "guest", group)).containsExactly("guest joined");
        assertThat(history(open, founders.getFirst(), group))
            .containsExactly("guest joined", "secret");
        round++;
      } while (relay.hasCut());
      assertThat(failures).isPositive();
      assertThatWhoLeavesAfterACutJoinReadsNoMore(open, relay, cut);
    }
  }

  private static void assertThatWhoLeavesAfterACutJoinReadsNoMore(
      ImNode open, Relay relay, Im cut) {
    String group = open.im.group("half", List.of("host"));
    int round = 0;
    int failures = 0;
    do {
      String user = "half" + round;
      relay.cut(round / 2, round % 2 == 1);
      try {
        cut.join(group, user);
      } catch (TidelineException told) {
        failures++;
      }
      open.im.leave(group, user);
      open.im.send(group, "host", "secret", Im.newKey());
      assertThat(history(open, user, group)).as(user).doesNotContain("secret");

      open.im.join(group, user);
      assertThat(history(open, user, group))
          .as(user)
          .contains(user + " joined")
          .doesNotContain("secret");
      round++;
    } while (relay.hasCut());
    assertThat(failures).isPositive();
  }

  @Test
  void whoEntersAGroupThatHasLostItsMetaDoesNotReadWhatWasBefore() {
    String group = im.group("dropped", List.of("o1"));
    im.send(group, "o1", "gone", Im.newKey());
    node.client.deleteTimeline(ImStores.conversation(group));
    im.send(group, "o1", "secret", Im.newKey());

    im.enter("dropped", "o2");

    assertThat(history(node, "o2", group)).containsExactly("o2 joined");
    assertThat(im.members(group)).containsExactly("o1", "o2");
  }

  private static List<String> history(ImNode of, String user, String conversation) {
    return of.reader(user).history(conversation, Long.MAX_VALUE, 10).stream()
        .map(ImMessage::text)
        .toList();
  }

  @Test
  void editsAndRecallsReachDevicesThatHaveTheMessageAndThoseThatHaveNot() {
    String group = im.group("edits", List.of("e1", "e2"));
    ImNode.Phone phone = node.phone("e2");
    long first = im.send(group, "e1", "frist", Im.newKey());
    long second = im.send(group, "e1", "secret", Im.newKey());
    phone.pull();
    im.edit(group, first, "first");
    im.recall(group, second);

    List<String> now = List.of("e1: first (edited)", "(recalled)");
    assertThat(phone.pull().shown(group)).isEqualTo(now);
    assertThat(node.phone("e2").pull().shown(group)).isEqualTo(now);
    assertThat(node.reader("e1").history(group, Long.MAX_VALUE, 10))
        .extracting(ImMessage::text)
        .containsExactly("", "first");
  }

  @Test
  void aThreadOutlivesItsRootAndOnlyAnEditMarksAMessage() {
    String group = im.group("threads", List.of("th1", "th2"));
    TimelineKey room = ImStores.conversation(group);
    long root = im.send(group, "th1", "lunch?", Im.newKey());
    long old = im.send(group, "th1", "frist", Im.newKey());
    EntryUpdate reply = EntryUpdate.builder().increment("replies", 1).build();
    TidelineClient client = node.client;

    var _ = client.update(room, root, EntryUpdate.builder().addToSet("reaction:+1", "th2").build());
    assertThat(im.message(group, root).orElseThrow().isEdited()).isFalse();
    var _ = client.update(room, root, reply);
    assertThat(im.message(group, root).orElseThrow().isEdited()).isFalse();
    im.edit(group, root, "dinner?");
    assertThat(im.message(group, root).orElseThrow().isEdited()).isTrue();
    var _ = client.update(room, old, EntryUpdate.builder().set("text", "first").build());
    im.react(group, old, "th2", "+1", true, Im.newKey());
    assertThat(im.message(group, old).orElseThrow().isEdited()).as("by release 0.4").isTrue();

    im.recall(group, root);
    assertThat(client.updateAndGet(room, root, reply).values().getLong("replies")).hasValue(2);
    assertThat(client.get(room, root).orElseThrow().message().fields()).containsOnlyKeys("replies");
  }

  @Test
  void whoHasLeftMayMarkAsReadWhatStillReachedHim() {
    String group = im.group("gone", List.of("m1", "m2"));
    im.send(group, "m1", "unread", Im.newKey());
    im.leave(group, "m2");
    long late = im.send(group, "m1", "on its way", Im.newKey());

    node.reader("m2").markRead(group, late);

    assertThat(node.list("m2")).extracting(ConversationSummary::unread).containsExactly(0L);
  }

  @Test
  void aChangeOfWhatWasSaidBeforeHeJoinedShowsHimNothing() {
    String group = im.group("before", List.of("b1"));
    long id = im.send(group, "b1", "secret", Im.newKey());
    im.join(group, "b2");
    im.edit(group, id, "top secret");

    im.send(group, "b1", "welcome", Im.newKey());
    im.awaitDelivery(group);

    for (ImReader reader : List.of(node.reader("b2"), new ImReader(node.client, "b2"))) {
      assertThat(reader.device(ImDeviceState.ofNewDevice()).pull().updates())
          .hasSize(2)
          .hasOnlyElementsOfType(ImUpdate.Received.class);
    }
  }

  @Test
  void membersSeeWhatWasWrittenWhileTheyWereThere() {
    String group = im.group("door", List.of("d1"));
    im.send(group, "d1", "before", Im.newKey());
    im.join(group, "d2");
    ImNode.Phone guest = node.phone("d2");
    im.send(group, "d1", "welcome", Im.newKey());
    im.leave(group, "d2");
    im.send(group, "d1", "after", Im.newKey());

    assertThat(im.members(group)).containsExactly("d1");
    List<String> his = List.of("* d2 joined", "d1: welcome", "* d2 left");
    assertThat(guest.pull().shown(group)).isEqualTo(his);
    assertThat(node.phone("d2").pull().shown(group)).isEqualTo(his);
    assertThat(node.reader("d2").history(group, Long.MAX_VALUE, 10)).hasSize(3);
    assertThat(node.reader("stranger").history(group, Long.MAX_VALUE, 10)).isEmpty();
    assertThat(node.phone("d1").pull().shown(group)).hasSize(5);
  }

  @Test
  void whoLeavesAndComesBackMissesNothingOfEitherTime() {
    String group = im.group("back", List.of("v1", "v2"));
    im.send(group, "v1", "first", Im.newKey());
    ImNode.Phone phone = node.phone("v2").pull();
    im.send(group, "v1", "unread", Im.newKey());
    im.leave(group, "v2");
    im.send(group, "v1", "without him", Im.newKey());
    im.join(group, "v2");
    im.send(group, "v1", "again", Im.newKey());

    List<String> his = List.of("v1: first", "v1: unread", "* v2 left", "* v2 joined", "v1: again");
    assertThat(node.phone("v2").pull().shown(group)).isEqualTo(his);
    assertThat(phone.pull().shown(group)).isEqualTo(his);
    assertThat(node.reader("v2").history(group, Long.MAX_VALUE, 10)).hasSize(5);
    assertThat(node.reader("v2").history(group, Long.MAX_VALUE, 3)).hasSize(3);
    node.reader("v2").markRead(group, 1);
    assertThat(node.list("v2"))
        .containsExactly(
            new ConversationSummary(group, 6, 2, false, im.message(group, 6), "", false));
  }

  @Test
  void ownMessagesEditsAndWhatWasRecalledAreNotUnread() {
    String chat = im.single("u1", "u2");
    im.send(chat, "u1", "mine", Im.newKey());
    im.edit(chat, im.send(chat, "u2", "one", Im.newKey()), "one, edited");
    im.recall(chat, im.send(chat, "u2", "two", Im.newKey()));
    im.send(chat, "u2", "three", Im.newKey());

    assertThat(node.list("u1")).extracting(ConversationSummary::unread).containsExactly(2L);
    assertThat(node.list("u2")).extracting(ConversationSummary::unread).containsExactly(1L);
  }

  @Test
  void theListIsByActivityWithWhatIsUnread() {
    String quiet = im.single("l1", "l2");
    String busy = im.group("busy", List.of("l1", "l2", "l3"));
    im.send(quiet, "l2", "one", Im.newKey());
    for (int i = 0; i < 5; i++) {
      im.send(busy, "l2", "m" + i, Im.newKey());
    }
    node.reader("l1").markRead(busy, 3);
    node.reader("l1").markRead(busy, 2); // Another device, later than the first.

    assertThat(node.list("l1"))
        .extracting(ConversationSummary::conversation, ConversationSummary::unread)
        .containsExactly(
            org.assertj.core.groups.Tuple.tuple(busy, 2L),
            org.assertj.core.groups.Tuple.tuple(quiet, 1L));
    im.send(quiet, "l1", "two", Im.newKey());
    assertThat(node.list("l1"))
        .extracting(ConversationSummary::conversation)
        .containsExactly(quiet, busy);
  }

  @Test
  void aReactionIsNoEditNorUnreadAndDoesNotMoveItsConversation() {
    String old = im.single("k1", "k2");
    long id = im.send(old, "k2", "old news", Im.newKey());
    node.reader("k1").markRead(old, id);
    // Of two that end in the same millisecond, the smaller name is first.
    String recent = im.group("recent", List.of("k1", "k2"));
    im.send(recent, "k1", "newer", Im.newKey());
    im.react(old, id, "k2", "👍", true, Im.newKey());

    assertThat(node.list("k1"))
        .extracting(row -> row.unread() + " " + row.lastMessage().orElseThrow().text())
        .containsExactly("0 newer", "0 old news");
    assertThat(node.phone("k1").pull().shown(old)).containsExactly("k2: old news");
    im.react(old, id, "k2", "👍", false, Im.newKey());
    assertThat(node.phone("k1").pull().shown(old)).containsExactly("k2: old news");
    im.edit(old, id, "news");
    assertThat(node.phone("k1").pull().shown(old)).containsExactly("k2: news (edited)");
  }

  @Test
  void simultaneousReactionsCountOnceAndALateRepeatUndoesNothing() throws Exception {
    List<String> fans = IntStream.range(0, 10).mapToObj(i -> "fan" + i).toList();
    String group = im.group("fans", fans);
    long id = im.send(group, "fan0", "goal", Im.newKey());
    ImNode.Phone phone = node.phone("fan1").pull();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<?>> calls = new ArrayList<>();
      for (String fan : Stream.concat(fans.stream(), fans.stream()).toList()) {
        calls.add(threads.submit(() -> im.react(group, id, fan, "🎉", true, "on-" + fan)));
      }
      for (Future<?> call : calls) {
        call.get();
      }
    }
    im.react(group, id, "fan0", "🎉", false, Im.newKey());
    im.react(group, id, "fan0", "🎉", true, "on-fan0");

    assertThat(phone.pull().messages.get(group).get(id).reactionCounts())
        .isEqualTo(Map.of("🎉", 9L));
    assertThat(fans)
        .filteredOn(fan -> !im.hasReacted(group, id, fan, "🎉"))
        .containsExactly("fan0");
    assertThat(node.client.head(ImStores.conversation(group)).lastSequenceId()).isEqualTo(12);
  }

  @Test
  void allEncodingsOfAnEmojiAreOneReaction() {
    String group = im.group("hearts", List.of("enc1", "enc2", "enc3"));
    for (String shown :
        List.of("❤\uFE0F", "👍", "1\uFE0F\u20E3", "☝🏽", "🏳\uFE0F\u200D🌈", "olé")) {
      String typed = Normalizer.normalize(shown.replace("\uFE0F", ""), Normalizer.Form.NFD);
      long id = im.send(group, "enc1", "look", Im.newKey());
      im.react(group, id, "enc1", typed, true, Im.newKey());
      im.react(group, id, "enc2", shown + "\uFE0F", true, Im.newKey());
      var _ =
          node.client.update(
              ImStores.conversation(group),
              id,
              EntryUpdate.builder().addToSet(ImMessage.REACTION + typed, "enc3").build());
      im.react(group, id, "enc3", shown, true, Im.newKey());
      assertThat(im.message(group, id).orElseThrow().reactionCounts()).isEqualTo(Map.of(shown, 3L));

      im.react(group, id, "enc2", typed, false, Im.newKey());
      im.react(group, id, "enc3", shown, false, Im.newKey());

      assertThat(im.message(group, id).orElseThrow().reactionCounts()).isEqualTo(Map.of(shown, 1L));
      assertThat(im.hasReacted(group, id, "enc1", typed)).isTrue();
    }
  }

  @Test
  void aRecordInAnotherSpellingIsTheSameReaction() {
    String group = im.group("spellings", List.of("sp1", "sp2"));
    long id = im.send(group, "sp1", "look", Im.newKey());
    Messenger messenger = ImStores.messenger(node.client);
    var _ = messenger.addReaction(group, id, "sp1", "❤");
    var _ = messenger.addReaction(group, id, "sp1", "❤\uFE0E");
    var _ = messenger.addReaction(group, id, "sp2", "❤");

    assertThat(im.hasReacted(group, id, "sp1", "❤")).isTrue();
    im.react(group, id, "sp2", "❤", true, Im.newKey());
    im.react(group, id, "sp1", "❤", false, Im.newKey());

    assertThat(im.hasReacted(group, id, "sp1", "❤")).isFalse();
    assertThat(im.message(group, id).orElseThrow().reactionCounts())
        .isEqualTo(Map.of("❤\uFE0F", 1L));
  }

  @Test
  void aReactionNeedsAMessageThatTheUserMayReadAndAShortText() {
    String group = im.group("picky", List.of("p1"));
    long id = im.send(group, "p1", "before", Im.newKey());
    im.join(group, "p2");

    assertThatThrownBy(() -> im.react(group, id, "p2", "👍", true, Im.newKey()))
        .hasMessageContaining("p2 may not read #1");
    for (String wrong : List.of("", "a b", "a\n", "x".repeat(17))) {
      assertThatThrownBy(() -> im.react(group, id, "p1", wrong, true, Im.newKey()))
          .hasMessageContaining("1 to 16 characters");
    }
    assertThat(im.message(group, id).orElseThrow().reactionCounts()).isEmpty();
  }

  @Test
  void markingAsUnreadGoesBackToTheLastMessageOfAnotherAndNeverForward() {
    String group = im.group("later", List.of("w1"));
    im.send(group, "w1", "before", Im.newKey());
    im.join(group, "w2");
    ImReader reader = node.reader("w2");
    assertThat(reader.markUnread(group)).isFalse();
    im.send(group, "w1", "one", Im.newKey());
    im.send(group, "w1", "two", Im.newKey());
    long own = im.send(group, "w2", "mine", Im.newKey());

    assertThat(reader.markUnread(group)).isTrue();
    assertThat(node.list(reader.user()).getFirst().unread()).isEqualTo(2);
    reader.markRead(group, own);
    assertThat(reader.markUnread(group)).isTrue();
    assertThat(node.list(reader.user()).getFirst().unread()).isEqualTo(1);
  }

  @Test
  void aDeviceThatBeginsNowSeesNothingOld() {
    String chat = im.single("n1", "n2");
    im.send(chat, "n1", "old", Im.newKey());
    ImDevice device = node.reader("n2").device(node.reader("n2").stateNow());
    im.send(chat, "n1", "new", Im.newKey());
    im.awaitDelivery(chat);

    assertThat(device.pull().updates())
        .extracting(update -> ((ImUpdate.Received) update).message().text())
        .containsExactly("new");
  }

  @Test
  void aLateRepeatOfAFoundingDoesNotBringBackWhoHasLeft() {
    String group = im.group("twice", List.of("z1", "z2", "z1"));
    im.leave(group, "z2");

    im.addFounders(group, List.of("z2", "z1"));

    assertThat(im.members(group)).containsExactly("z1");
    assertThat(im.isMember(group, "z1")).isTrue();
    assertThat(im.isMember(group, "z2")).isFalse();
    assertThatThrownBy(() -> im.send(group, "z2", "boo", Im.newKey()))
        .hasMessageContaining("NOT_A_MEMBER");
  }

  @Test
  void whoHasLeftReadsNoLaterEditAndNoInboxKeepsARecalledText() {
    String group = im.group("former", List.of("q1", "q2"));
    long edited = im.send(group, "q1", "draft", Im.newKey());
    long recalled = im.send(group, "q1", "secret", Im.newKey());
    im.leave(group, "q2");
    im.awaitDelivery(group);
    im.edit(group, edited, "secret too");
    im.recall(group, recalled);

    assertThat(node.phone("q2").pull().shown(group))
        .hasSize(3)
        .noneMatch(line -> line.contains("secret"));
    assertThat(new ImReader(node.client, "q2").history(group, recalled, 10))
        .extracting(ImMessage::kind)
        .containsExactly(ImMessage.Kind.WITHHELD);
    assertThat(im.search("q2", "secret", 10).hits()).isEmpty();
    assertThat(node.client.scan(ScanSpec.of(TimelineKey.of(ImStores.INBOXES, "q2"))))
        .noneMatch(
            entry -> entry.message().getString(ImMessage.TEXT).orElse("").contains("secret"));
  }

  @Test
  void aDeviceWithAForeignStateBeginsAgain() {
    String chat = im.single("g1", "g2");
    im.send(chat, "g1", "hi", Im.newKey());
    ImNode.Phone phone = node.phone("g2");
    phone.state = node.phone("g1").pull().state;

    assertThat(phone.pull().shown(chat)).containsExactly("g1: hi");
  }

  @ParameterizedTest
  @ValueSource(ints = {91, 92, 128})
  void aUserWithALongNameWritesFromTheBrowser(int bytes) {
    String user = "é" + "x".repeat(bytes - 2);
    String chat = im.single(user, "short");
    var calls =
        new ImCalls(
            im, URI.create("http://localhost"), Optional.empty(), Duration.ZERO, Optional.empty());
    var request = Json.object().put("user", user).put("conversation", chat).put("text", "hi");
    request.put("key", new UUID(0, 1).toString());

    long id = calls.answer("/send", request).path("id").asLong();
    assertThat(calls.answer("/send", request).path("id").asLong()).isEqualTo(id);
    request.put("key", new UUID(0, 2).toString());
    calls.answer("/react", request.put("id", id).put("reaction", "ok").put("on", true));

    assertThat(im.hasReacted(chat, id, user, "ok")).isTrue();
  }

  @Test
  void namesAreChecked() {
    assertThatThrownBy(() -> im.single("ana", "b:o")).hasMessageContaining("'b:o'");
    assertThatThrownBy(() -> im.group("", List.of())).hasMessageContaining("''");
    assertThatThrownBy(() -> im.group("g", List.of("x".repeat(129)))).hasMessageContaining("128");
  }
}
