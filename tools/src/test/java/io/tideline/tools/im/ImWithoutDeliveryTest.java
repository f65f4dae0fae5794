package io.tideline.tools.im;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.AppendItem;
import io.tideline.client.Identifier;
import io.tideline.client.InboxState;
import io.tideline.client.Message;
import io.tideline.client.ReadConsistency;
import io.tideline.client.RetryPolicy;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.TlsOptions;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.Grant;
import io.tideline.client.access.Role;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The messenger on the stores of release 0.4, and their take-over. */
@Tag("slow")
class ImWithoutDeliveryTest {

  @TempDir static Path directory;

  private static ImNode node;
  private static Im im;

  @BeforeAll
  static void start() throws Exception {
    node = ImNode.withoutDelivery(directory, true);
    im = node.im;
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void aDeviceFromBeforeTheTakeOverTakesNoReactionForAnEdit(@TempDir Path own) throws Exception {
    try (ImNode old = ImNode.withoutDelivery(own, false)) {
      String chat = old.im.single("ana", "bob");
      long seen = old.im.send(chat, "ana", "seen", Im.newKey());
      ImNode.Phone phone = old.phone("bob").pull();
      old.im.createStores();
      long unseen = old.im.send(chat, "ana", "unseen", Im.newKey());
      old.im.react(chat, seen, "ana", "👍", true, Im.newKey());
      old.im.react(chat, unseen, "ana", "👍", true, Im.newKey());

      assertThat(phone.pull().messages.get(chat).values())
          .extracting(message -> ImLines.of("", message).strip())
          .containsExactly("#1 ana: seen [👍 1]", "#2 ana: unseen [👍 1]");
    }
  }

  @Test
  void storesAreTakenOverUnderRunningSendersAndDevices(@TempDir Path own) throws Exception {
    try (ImNode old = ImNode.withoutDelivery(own, false)) {
      String group = old.im.group("team", List.of("ana", "bob", "cy"));
      long secret = old.im.send(group, "ana", "secret", Im.newKey());
      ImNode.Phone phone = old.phone("bob").pull();
      old.im.leave(group, "cy");
      long twice = old.im.send(group, "ana", "twice", "key");
      // Its sender dies before the inboxes.
      old.client.append(ImStores.conversation(group), ImMessage.text("ana", "half"));

      new Im(old.client).createStores();

      assertThat(old.client.stores().annotations(ImStores.CONVERSATIONS)).isEmpty();
      assertThat(phone.pull().shown(group))
          .containsExactly("ana: secret", "* cy left", "ana: twice", "ana: half");
      assertThat(ImDeviceState.fromBytes(phone.state)).isInstanceOf(ImDeviceState.OfCluster.class);
      assertThat(old.im.send(group, "ana", "twice", "key")).isEqualTo(twice);
      old.im.join(group, "dan");
      old.im.recall(group, secret);
      Memberships memberships = new Memberships(old.client);
      new FanOutDelivery(old.client, new Members(old.client), memberships)
          .send(group, "bob", "by 0.4", Im.newKey());

      List<String> all =
          List.of(
              "(recalled)", "* cy left", "ana: twice", "ana: half", "* dan joined", "bob: by 0.4");
      assertThat(ImStores.messenger(old.client).members(group))
          .containsExactly("ana", "bob", "dan");
      assertThat(phone.pull().shown(group)).isEqualTo(all);
      assertThat(old.phone("ana").pull().shown(group)).isEqualTo(all);
      assertThat(old.phone("cy").pull().shown(group)).isEqualTo(all.subList(0, 2));
      assertThat(old.phone("dan").pull().shown(group)).isEqualTo(all.subList(4, 6));
      assertThat(texts(new InboxFeed(old.client, memberships, "bob", InboxState.of(0, Map.of()))))
          .as("by InboxSync")
          .containsExactly("", "cy left", "twice", "half", "dan joined", "by 0.4");
    }
  }

  private static List<String> texts(Feed feed) {
    List<String> texts = new ArrayList<>();
    ImDevice.Pulled pulled;
    do {
      pulled = feed.pull();
      for (ImUpdate update : pulled.updates()) {
        if (update instanceof ImUpdate.Received received) {
          texts.add(received.message().text());
        }
      }
    } while (pulled.hasMore());
    return texts;
  }

  @Test
  void anAccountThatMayNotTakeTheStoresOverGoesOnWithout() {
    node.client
        .access()
        .createAccount("chat", AccountKind.SERVICE, List.of(Grant.on("im_*", Role.EDITOR)));
    String token = node.client.access().createToken("chat", "", Duration.ZERO).token();
    try (TidelineClient client =
        TidelineClient.builder()
            .addresses(node.endpoint())
            .tls(TlsOptions.trusting(directory.resolve("certs/ca.crt")))
            .token(token)
            .build()) {
      Im editor = new Im(client);
      editor.createStores();
      String chat = editor.single("e1", "e2");
      editor.edit(chat, editor.send(chat, "e1", "frist", Im.newKey()), "first");

      assertThat(node.client.stores().delivery(ImStores.CONVERSATIONS)).isEmpty();
      assertThat(node.phone("e2").pull().shown(chat)).containsExactly("e1: first (edited)");
    }
  }

  @Test
  void aSearchGivesUpAmongHitsThatTheUserMayNotRead() {
    String group = im.group("busy", List.of("gus"));
    im.send(group, "gus", "tea for me", Im.newKey());
    im.leave(group, "gus");
    node.client.appendAll(
        Collections.nCopies(
            1_000, AppendItem.of(ImStores.conversation(group), ImMessage.text("hal", "tea"))));

    assertThat(im.search("gus", "tea", 10)).isEqualTo(new ImHits(List.of(), true));
  }

  @Test
  void aPullAfterOneThatFailedDoesNotSayThatThereIsNoMore(@TempDir Path own) throws Exception {
    // A relay takes only plain text.
    try (ImNode open = ImNode.withoutDelivery(own, false);
        Relay relay = new Relay(open.endpoint());
        TidelineClient client = TidelineClient.connect(relay.endpoint())) {
      String chat = open.im.single("f1", "f2");
      long id = open.im.send(chat, "f1", "frist", Im.newKey());
      ImDevice device =
          new ImReader(client.withRetryPolicy(RetryPolicy.defaults().withMaxAttempts(5)), "f2")
              .device(open.newDevice());
      assertThat(device.pull().updates()).hasSize(1);
      open.im.edit(chat, id, "first");
      relay.fail("tideline.v1.TimelineService/Get");
      assertThatThrownBy(device::pull).isInstanceOf(TidelineException.class);
      relay.fail("");
      open.im.send(chat, "f1", "second", Im.newKey());

      ImDevice.Pulled repeated = device.pull();
      assertThat(repeated.updates()).hasOnlyElementsOfType(ImUpdate.Changed.class).hasSize(1);
      assertThat(repeated.hasMore()).isTrue();
      assertThat(device.pull().updates()).hasOnlyElementsOfType(ImUpdate.Received.class).hasSize(1);
    }
  }

  @Test
  void aDeviceMissesNothingThoughItsClientMayReadAReplicaThatLags(@TempDir Path own)
      throws Exception {
    try (ImNode open = ImNode.withoutDelivery(own, false);
        Relay relay = new Relay(open.endpoint());
        TidelineClient client = TidelineClient.connect(relay.endpoint())) {
      String chat = open.im.single("l1", "l2");
      Im crashing = new Im(client.withRetryPolicy(RetryPolicy.never()));
      relay.fail("tideline.v1.TimelineService/FanOut");
      assertThatThrownBy(() -> crashing.send(chat, "l1", "first", Im.newKey()))
          .isInstanceOf(TidelineException.class);
      open.im.send(chat, "l1", "second", Im.newKey());
      relay.lag();

      ImDevice device =
          new ImReader(client.withReadConsistency(ReadConsistency.SESSION), "l2")
              .device(open.newDevice());

      assertThat(device.pull().updates())
          .extracting(update -> ((ImUpdate.Received) update).message().text())
          .containsExactly("first", "second");
    }
  }

  @Test
  void aLargeGroupTakesTwoWritesForAThousandMembersAndTheListOneCall(@TempDir Path own)
      throws Exception {
    List<String> calls = new CopyOnWriteArrayList<>();
    try (ImNode open = ImNode.withoutDelivery(own, false);
        TidelineClient client =
            TidelineClient.builder()
                .addresses(open.endpoint())
                .deadline(Duration.ofMinutes(2))
                .requestListener(
                    (method, status, _) -> calls.add(status.equals("OK") ? method : "failed"))
                .build()) {
      List<String> users = IntStream.range(0, 2_001).mapToObj(i -> "user" + i).toList();
      String group = new Im(client).group("large", users);

      assertThat(open.im.members(group)).containsExactlyInAnyOrderElementsOf(users);
      assertThat(calls).filteredOn(method -> method.contains("PutMeta")).hasSize(2 * 3 + 1);
      calls.clear();
      assertThat(new ImReader(client, "user2000").conversations()).hasSize(1);
      assertThat(calls).containsOnlyOnce("TimelineService/ListConversations");
    }
  }

  @Test
  void aLateRepeatOfAFoundingDoesNotBringBackWhoHasLeft() {
    List<String> founders = List.of("z1", "z2", "z1");
    String group = im.group("twice", founders);
    im.leave(group, "z2");

    new Members(node.client).addFounders(group, founders);
    im.send(group, "z1", "secret", Im.newKey());

    assertThat(im.members(group)).containsExactly("z1");
    assertThat(ImTest.history(node, "z2", group)).containsExactly("z2 left");
  }

  @Test
  void whoJoinsWhileOthersSendMissesNothingThatCameAfter() {
    String group = im.group("race", List.of("s1"));
    // A sender who looked up the members before the user joined.
    new Members(node.client).add(group, "s2", 0, new Members.Member(Im.newKey(), true));
    node.client.append(ImStores.conversation(group), ImMessage.text("s1", "in between"));
    im.join(group, "s3");
    im.send(group, "s1", "and on", Im.newKey());

    assertThat(node.phone("s2").pull().shown(group))
        .containsExactly("s1: in between", "* s3 joined", "s1: and on");
  }

  @Test
  void whoFailedToJoinOrLeaveDoesItAgainAndIsToldOfOnce() {
    String group = im.group("again", List.of("t1"));
    Members members = new Members(node.client);
    // Whoever joined him died before he told of it.
    members.add(group, "t2", 0, new Members.Member(Im.newKey(), false));
    im.send(group, "t1", "between", Im.newKey());
    im.join(group, "t2");
    im.join(group, "t2");
    // Whoever lets him leave dies after telling of it.
    String key = members.member(group, "t2").orElseThrow().key() + "-";
    TimelineKey timeline = ImStores.conversation(group);
    node.client.append(AppendItem.of(timeline, ImMessage.left("t2")).withMessageKey(key));
    im.leave(group, "t2");
    im.leave(group, "t2");

    List<String> all = List.of("t1: between", "* t2 joined", "* t2 left");
    assertThat(node.phone("t1").pull().shown(group)).isEqualTo(all);
    assertThat(node.phone("t2").pull().shown(group)).isEqualTo(all);
    assertThat(im.members(group)).containsExactly("t1");
  }

  @Test
  void inboxesHaveNothingThatTheDocumentDoesNotSay() {
    String group = im.group("layout", List.of("y1"));
    long id = im.send(group, "y1", "text", Im.newKey());
    im.edit(group, id, "edited");

    assertThat(node.client.scan(ScanSpec.of(ImStores.inbox("y1"))))
        .extracting(entry -> entry.message())
        .containsExactly(
            Message.builder()
                .put("sender", "y1")
                .put("text", "text")
                .put("conversation", group)
                .put("conversation_sequence_id", 1)
                .build(),
            Message.builder()
                .put("conversation", group)
                .put("conversation_sequence_id", 2)
                .build());
    assertThat(new Members(node.client).inboxes(group)).containsExactly(Identifier.of("y1"));
  }
}
