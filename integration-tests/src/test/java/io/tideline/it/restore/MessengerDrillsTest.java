package io.tideline.it.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.ChangeEvent;
import io.tideline.client.ChangePosition;
import io.tideline.client.ConsumerStatus;
import io.tideline.client.ConversationChange;
import io.tideline.client.Cursor;
import io.tideline.client.DeliverySettings;
import io.tideline.client.DevicePosition;
import io.tideline.client.Entry;
import io.tideline.client.ErasureSpec;
import io.tideline.client.Identifier;
import io.tideline.client.InPlaceRestore;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.PartitionBacklog;
import io.tideline.client.ReactionSpec;
import io.tideline.client.RetryPolicy;
import io.tideline.client.ScanSpec;
import io.tideline.client.SendOptions;
import io.tideline.client.StoreAlteration;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.InProcessCli;
import io.tideline.it.harness.ReactionSets;
import io.tideline.server.node.TestNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/** An operator undoes mistakes in a messenger. Old devices must end equal to new ones. */
@Tag("slow")
final class MessengerDrillsTest {

  @TempDir private static Path directory;
  private static TestNode node;
  private static TidelineClient client;

  private String prefix;
  private Messenger chat;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(directory.resolve("data"));
    client = Places.connect(node);
  }

  @AfterAll
  static void stop() {
    client.close();
    node.close();
  }

  @BeforeEach
  void createMessenger(TestInfo test) {
    new ChatStores(client).purgeAll();
    prefix = "m" + Integer.toHexString(test.getDisplayName().hashCode());
    chat = client.messenger(prefix).createStores();
    chat.join("team", "ana", "bob");
    chat.join("other", "ana", "bob");
    send("other", "calm");
  }

  @Test
  void aRestoreUndoesBadEditsOnPhonesAndASecondOneBringsLaterMessages() {
    List.of("one", "two", "three", "four").forEach(text -> send("team", text));
    long early = backUp();
    List<String> all = new ArrayList<>(List.of("one", "two", "three", "four"));
    IntStream.range(0, 10).forEach(i -> all.add("later " + i));
    all.stream().skip(4).forEach(text -> send("team", text));
    long late = backUp();
    chat.edit("team", 1, Message.of("text", "GARBAGE"));
    chat.recall("team", 2);
    var _ = client.delete(chat.conversation("team"), 3, true);
    chat.hide("other", "bob", 1);
    awaitDelivered();
    List<Phone> phones = Phone.of("bob", chat);

    restoreAll(early);
    phones.forEach(
        phone ->
            phone.assertShows(chat, Map.of("team", all.subList(0, 4), "other", List.of("calm"))));
    assertThat(phones.getFirst().rewound).containsExactlyInAnyOrder("team", "other");
    send("team", "after the first restore");
    phones.forEach(phone -> phone.sync(chat));

    restoreAll(late);
    phones.forEach(phone -> phone.assertShows(chat, Map.of("team", all, "other", List.of("calm"))));
  }

  @Test
  void aDeviceFromNowGetsNoEarlierMessageAfterARestore() {
    send("team", "old");
    DevicePosition position = chat.sync("bob", DevicePosition.NOW).position();
    var _ = Places.mark();
    send("team", "kept");
    long time = backUp();
    send("team", "lost");
    position = chat.sync("bob", position).position();

    restoreAll(time);

    assertThat(chat.sync("bob", position).events())
        .map(event -> event.entry().map(Phone::text).orElse(event.kind().name()))
        .containsExactly("REWOUND", "kept");
  }

  @Test
  void oneConversationIsPutBackInPlace() {
    TimelineKey team = chat.conversation("team");
    var _ =
        client
            .stores()
            .alter(chat.store(), StoreAlteration.builder().changes(Duration.ofDays(1)).build());
    List.of("one", "two", "three").forEach(text -> send("team", text));
    chat.addReaction("team", 1, "bob", "like");
    var _ = client.meta().put(team, Message.of("title", "Team"));
    client.cursors().commit(team, "bob", 2);
    long time = backUp();
    chat.edit("team", 1, Message.of("text", "GARBAGE"));
    awaitDelivered();
    List<Phone> phones = Phone.of("bob", chat);
    var _ = client.deleteTimeline(team);
    chat.join("team", "cyd");
    SendOptions once = SendOptions.defaults().withMessageKey("once");
    long later = chat.send("team", "ana", Message.of("text", "later"), once).sequenceId();
    awaitDelivered();
    phones.forEach(phone -> phone.sync(chat));
    List<Phone> newcomers = Phone.of("cyd", chat);
    ChangePosition stream = client.changes(chat.store()).read(ChangePosition.NOW).position();

    assertThat(run(0, "restore --messenger " + prefix + " --timeline team --in-place" + from(time)))
        .contains("Restored the conversation in place")
        .doesNotContain("Note", "closed");

    assertThat(chat.send("team", "ana", Message.of("text", "later"), once).sequenceId())
        .isEqualTo(later);
    assertThat(client.changes(chat.store()).read(stream).events())
        .map(ChangeEvent::kind)
        .contains(ChangeEvent.Kind.UPDATED)
        .doesNotContain(ChangeEvent.Kind.APPENDED);
    assertThat(send("team", "next")).isEqualTo(later + 1);
    for (Phone phone : phones) {
      phone.assertShows(
          chat,
          Map.of(
              "team", List.of("one", "two", "three", "later", "next"), "other", List.of("calm")));
      assertThat(phone.rewound).containsExactly("team");
    }
    newcomers.forEach(phone -> phone.assertShows(chat, Map.of("team", List.of("later", "next"))));
    assertThat(chat.history("bob", "team").entries()).map(Entry::sequenceId).endsWith(3L, 2L, 1L);
    assertThat(chat.reactions("team", ReactionSpec.to(1)).reactions()).hasSize(1);
    assertThat(chat.search("bob", "two").hits()).hasSize(1);
    assertThat(chat.search("cyd", "two").hits()).isEmpty();
    assertThat(client.meta().get(team).orElseThrow().fields())
        .isEqualTo(Message.of("title", "Team"));
    assertThat(client.cursors().list(team))
        .filteredOn(cursor -> cursor.reader().equals("bob"))
        .map(Cursor::sequenceId)
        .containsExactly(2L);
    assertThat(client.stores().listWithDropped()).hasSize(3);
  }

  @Test
  void aRestoreInPlaceSaysThatADissolvedConversationStaysClosed() {
    send("team", "one");
    long time = backUp();
    var _ =
        chat.change(
            "team", ConversationChange.by("ana").end(ConversationChange.Ending.DISSOLVE).build());
    awaitDelivered();

    assertThat(run(0, "restore --messenger " + prefix + " --timeline team --in-place" + from(time)))
        .contains("Restored the conversation in place", "is closed, and stays so");
  }

  @Test
  void anInterruptedRestoreInPlaceRefusesAllAndIsFinishedByTheNext() {
    List.of("one", "two").forEach(text -> send("team", text));
    long time = backUp();
    var _ = client.trim(chat.conversation("team"), 1);
    awaitDelivered();
    List<Phone> phones = Phone.of("bob", chat);
    InPlaceRestore steps =
        client.history().conversations(chat.store()).inPlace(Identifier.of("team"));
    steps.freeze(Instant.now());
    steps.clear();

    Messenger hasty = client.withRetryPolicy(RetryPolicy.never()).messenger(prefix);
    List<ThrowingCallable> calls =
        List.of(
            () -> hasty.send("team", "ana", Message.of("text", "lost")),
            () -> hasty.join("team", "cyd"),
            () -> hasty.history("bob", "team"));
    calls.forEach(call -> assertThatThrownBy(call).hasMessageContaining("being restored"));
    send("other", "goes on");
    assertThat(phones.getFirst().sync(chat)).containsEntry("other", List.of("calm", "goes on"));

    assertThat(run(1, "restore --messenger " + prefix + " --timeline team --in-place" + from(time)))
        .as("nobody has set later messages aside")
        .contains("Restored the conversation", "may be lost");

    phones.forEach(
        phone ->
            phone.assertShows(
                chat, Map.of("team", List.of("one", "two"), "other", List.of("calm", "goes on"))));
  }

  @Test
  void anErasedUsersTextsAreInNoRestoredStoreNorOnAnOldPhone() throws IOException {
    chat.join("team", "zed");
    long id = send("team", "hello");
    chat.send("team", "zed", Message.of("text", "zeds secret"));
    ReactionSets.add(client, chat.conversation("team"), id, "zed", "like");
    chat.addReaction("team", id, "zed", "star");
    awaitDelivered();
    List<Phone> phones = Phone.of("bob", chat);
    long time = backUp();
    var _ = chat.eraseUser("zed", true);
    chat.join("later", "ana");
    var _ = client.stores().erase(ErasureSpec.of(chat.store()).withTimeline("later"));

    // Without their conversations, no repair can have cleaned the inboxes.
    run(0, "restore --as copies --store " + prefix + "_inboxes" + from(time));
    assertThat(client.scan(ScanSpec.builder(TimelineKey.of("copies", "bob")).build()))
        .map(Entry::toString)
        .noneMatch(row -> row.contains("secret"));
    assertThat(restoreAll(time)).doesNotContain("erase-user");

    phones.forEach(
        phone ->
            phone.assertShows(
                chat, Map.of("team", List.of("hello", "(recalled)"), "other", List.of("calm"))));
    assertThat(chat.search("bob", "secret").hits()).isEmpty();
    assertThat(chat.members("team")).containsExactly("ana", "bob");
    assertThat(chat.history("bob", "team").entries().toString()).doesNotContain("zed", "star");
    assertThat(chat.reactions("team", ReactionSpec.to(id)).reactions()).isEmpty();
    for (Path file : Places.files(directory.resolve("data/partitions"))) {
      assertThat(new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1))
          .as("%s", file)
          .doesNotContain("zeds secret");
    }
  }

  @Test
  void aMessengerMovesWithMembersOptionsStreamAndPositions() {
    DeliverySettings delivery =
        client.stores().definition(chat.store()).delivery().orElseThrow().withFanOutMembersMax(7);
    var _ =
        client
            .stores()
            .alter(
                chat.store(),
                StoreAlteration.builder()
                    .delivery(delivery)
                    .changes(Duration.ofDays(2))
                    .ownedConsumers(true)
                    .build());
    client.changes(chat.store()).consumer("push").setOwner("pusher");
    chat.join("team", "eve");
    send("team", "one");
    List<Phone> phones = Phone.of("bob", chat);
    String copy = "messenger copy " + prefix + " --as moved --from " + endpoint();
    run(0, copy + " --prepare");
    chat.edit("team", 1, Message.of("text", "edited"));
    chat.leave("team", "eve");
    send("team", "two");

    assertThat(run(0, copy)).contains("Moved messenger moved", "Consumer push");

    chat = client.messenger("moved");
    send("team", "three");
    phones.forEach(
        phone ->
            phone.assertShows(
                chat, Map.of("team", List.of("edited", "two", "three"), "other", List.of("calm"))));
    assertThat(phones.getFirst().rewound).isEmpty();
    assertThat(chat.history("eve", "team").entries()).map(Phone::text).containsExactly("edited");
    assertThat(client.stores().definition(chat.store()).delivery().orElseThrow().fanOutMembersMax())
        .isEqualTo(7);
    assertThat(client.stores().definition(chat.store()).changeRetention())
        .hasValue(Duration.ofDays(2));
    assertThat(client.changes(chat.store()).consumers())
        .map(ConsumerStatus::owner)
        .containsExactly("pusher");
    assertThat(client.stores().definition(chat.store()).hasOwnedConsumers()).isTrue();
    assertThat(run(1, copy)).contains("is no unfinished copy");
  }

  @Test
  void aRestoreInPlaceKeepsLaterMessagesThatTheBackupsLimitsWouldNot() {
    var _ =
        client
            .stores()
            .alter(
                chat.store(),
                StoreAlteration.builder().retentionMaxEntries(2).ttl(Duration.ofDays(30)).build());
    send("team", "one");
    long time = backUp();
    var _ =
        client
            .stores()
            .alter(
                chat.store(),
                StoreAlteration.builder().retentionMaxEntries(0).ttl(Duration.ZERO).build());
    List.of("two", "three", "four").forEach(text -> send("team", text));

    run(0, "restore --messenger " + prefix + " --timeline team --in-place" + from(time));

    assertThat(chat.history("bob", "team").entries())
        .map(Phone::text)
        .containsExactlyInAnyOrder("one", "two", "three", "four");
    assertThat(run(0, "messenger copy " + prefix + " --as again --from " + endpoint()))
        .contains("they begin anew");
  }

  @Test
  void droppingTheInboxesWarns() {
    assertThat(run(0, "store drop " + prefix + "_inboxes --yes"))
        .contains(chat.store() + " cannot deliver");
  }

  private long send(String conversation, String text) {
    long id = chat.send(conversation, "ana", Message.of("text", text)).sequenceId();
    chat.awaitDelivery(conversation, id);
    return id;
  }

  private void awaitDelivered() {
    await()
        .atMost(Places.PATIENCE)
        .until(() -> chat.backlog().stream().allMatch(PartitionBacklog::isDelivered));
  }

  private long backUp() {
    return client.backups().create(directory.resolve(prefix).toString()).time().toEpochMilli();
  }

  private String from(long time) {
    return " --from " + directory.resolve(prefix) + " --time " + time;
  }

  private String restoreAll(long time) {
    new ChatStores(client).purgeAll();
    return run(0, "restore --messenger " + prefix + from(time));
  }

  private static String run(int exitCode, String command) {
    return InProcessCli.run(exitCode, command + " --timeout 90s --endpoint " + endpoint());
  }

  private static String endpoint() {
    return node.server().info().address().grpcAddress();
  }
}
