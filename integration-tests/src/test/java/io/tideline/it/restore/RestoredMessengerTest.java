package io.tideline.it.restore;

import static io.tideline.it.restore.ChatStores.CONVERSATIONS;
import static io.tideline.it.restore.ChatStores.INBOXES;
import static io.tideline.it.restore.ChatStores.MEMBERSHIPS;
import static io.tideline.it.restore.Places.connect;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.DeliveryReport;
import io.tideline.client.DeliverySettings;
import io.tideline.client.DeliverySpec;
import io.tideline.client.DevicePosition;
import io.tideline.client.ErasureSpec;
import io.tideline.client.Identifier;
import io.tideline.client.MemberChange;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.PartitionBacklog;
import io.tideline.client.RestoreSpec;
import io.tideline.client.StoreAlteration;
import io.tideline.client.TidelineClient;
import io.tideline.it.harness.InProcessCli;
import io.tideline.server.node.Recovery;
import io.tideline.server.node.TestNode;
import io.tideline.server.node.TidelineServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The stores of a messenger come from two backups, as partitions come from different moments. */
@Tag("slow")
final class RestoredMessengerTest {

  @TempDir private static Path directory;

  private static TestNode node;
  private static TidelineClient client;
  private static ChatStores stores;
  private static Messenger chat;
  private static RestoreSpec early;
  private static RestoreSpec late;

  @BeforeAll
  static void chatAndBackUpTwice() throws Exception {
    node = TestNode.start(directory.resolve("data"));
    client = connect(node);
    stores = new ChatStores(client);
    chat =
        stores
            .chat()
            .createStores(MessengerSettings.defaults().withoutIndex().withFanOutMembersMax(3));
    chat.join("team", "ana", "bob");
    chat.join("crowd", "ana", "eve");
    chat.join("erased", "ana", "bob");
    chat.join("silent", "ana");
    send("erased", "secret");
    send("team", "kept");
    long recalled = send("team", "recalled");
    early = stores.backUp(directory.resolve("early"));

    chat.recall("team", recalled);
    chat.leave("team", "bob");
    chat.join("team", "cyd");
    chat.join("crowd", "x", "y");
    send("team", "later");
    send("crowd", "to all");
    late = stores.backUp(directory.resolve("late"));
    var _ =
        client
            .stores()
            .erase(ErasureSpec.of(CONVERSATIONS).withTimeline("erased").withTimeline("silent"));
  }

  @AfterAll
  static void stop() {
    client.close();
    node.close();
  }

  @Test
  void olderInboxesGetWhatTheyMissedAndLoseWhatWasRecalledOrErased() {
    restore(late, early);

    assertThat(stores.copies("ana"))
        .isEqualTo(Map.of("team", List.of("kept", "later"), "crowd", List.of()));
    assertThat(stores.copies("bob")).isEqualTo(Map.of("team", List.of("kept")));
    assertThat(stores.copies("cyd")).isEqualTo(Map.of("team", List.of("later")));
    assertThat(check("team", "bob").verdict()).isEqualTo("LEFT_BEFORE");
    assertThat(check("team", "cyd").membership().finding()).isEqualTo("MEMBER");
    assertThat(chat.members("silent")).isEmpty();
    assertThat(check("crowd", "x").inbox().finding()).isEqualTo("LARGE_GROUP");
    chat.changeMembers("team", MemberChange.builder().join("dan").withHistory().build());
    assertThat(
            InProcessCli.run(
                0,
                "delivery dan team --store "
                    + CONVERSATIONS
                    + " --endpoint "
                    + node.server().info().address().grpcAddress()))
        .contains("joined later, with history", INBOXES, MEMBERSHIPS);
  }

  @Test
  void newerInboxesAndMembershipsGoBackWithTheirConversations() {
    restore(early, late);

    assertThat(stores.copies("ana")).isEqualTo(Map.of("team", List.of("kept")));
    assertThat(stores.copies("cyd")).isEmpty();
    List<String> texts = new ArrayList<>();
    DevicePosition position = stores.sync("ana", DevicePosition.START, texts);
    send("team", "new");
    assertThat(stores.copies("bob")).isEqualTo(Map.of("team", List.of("kept", "new")));
    assertThat(check("team", "bob").membership().finding()).isEqualTo("MEMBER");
    assertThat(check("team", "cyd").verdict()).isEqualTo("NEVER_MEMBER");

    chat.join("crowd", "x", "y");
    send("crowd", "large again");
    var _ = stores.sync("ana", position, texts);
    assertThat(texts).containsExactly("kept", "recalled", "new", "large again");
  }

  @Test
  void aCopyThatHasDeliveredRefusesErasureWhileDeliveryIsOff() {
    stores.purgeAll();
    var _ = stores.restore(late, INBOXES);
    var _ = stores.restore(late, MEMBERSHIPS);
    var _ = stores.restore(late.withStore(CONVERSATIONS).withNewName("heir"), CONVERSATIONS);
    DeliverySettings delivery = DeliverySettings.of(INBOXES, MEMBERSHIPS);
    var _ = client.stores().alter("heir", StoreAlteration.builder().delivery(delivery).build());
    node.switchDeliveryOff("heir");

    assertThatThrownBy(() -> client.stores().erase(ErasureSpec.of("heir").withTimeline("team")))
        .hasMessageContaining("is switched off");
  }

  @Test
  void lostTargetsAreFilledAgainAndACopyDeliversNothing() {
    stores.purgeAll();
    assertThat(
            stores
                .restore(late.withStore(CONVERSATIONS).withNewName("copy"), CONVERSATIONS)
                .warnings())
        .anyMatch(warning -> warning.contains("gets no delivery"));
    assertThat(client.stores().definition("copy").delivery()).isEmpty();
    assertThat(stores.restore(late, CONVERSATIONS).warnings())
        .anyMatch(warning -> warning.contains("cannot deliver until"));

    chat.createStores(MessengerSettings.defaults().withoutIndex());
    stores.awaitDelivered();

    assertThat(stores.copies("bob")).isEqualTo(Map.of("team", List.of("kept")));
    assertThat(check("team", "bob").verdict()).isEqualTo("LEFT_BEFORE");
  }

  @Test
  @Tag("long")
  void aUserWhoCameBackAfterAnErasureStaysAMember(@TempDir Path own) throws Exception {
    try (TestNode alone = TestNode.start(own.resolve("data"));
        TidelineClient other = connect(alone)) {
      ChatStores all = new ChatStores(other);
      Messenger team = all.chat().createStores(MessengerSettings.defaults().withoutIndex());
      team.join("team", "ana", "bob");
      RestoreSpec backup = all.backUp(own.resolve("backup"));
      team.leave("team", "bob");
      var _ = other.stores().erase(ErasureSpec.of(MEMBERSHIPS).withPrefix("bob"));
      team.join("team", "bob");
      var _ = other.stores().erase(ErasureSpec.of(MEMBERSHIPS).withPrefix("ana"));

      var _ = other.stores().drop(MEMBERSHIPS);
      other.stores().purge(MEMBERSHIPS);
      var _ = all.restore(backup, MEMBERSHIPS);
      all.awaitDelivered();

      assertThat(team.members("team")).containsExactly("bob");
    }
  }

  @Test
  @Tag("long")
  void aNodeThatLostItsLogFillsTheInboxesThatWereNotFlushed(@TempDir Path own) throws Exception {
    Path data = own.resolve("data");
    long inboxes;
    try (TestNode alone = TestNode.start(data);
        TidelineClient before = connect(alone)) {
      Messenger first =
          before.messenger("chat").createStores(MessengerSettings.defaults().withoutIndex());
      first.join("team", "ana", "bob");
      first.send("team", "ana", Message.of("text", "flushed"));
      new ChatStores(before).awaitDelivered();
      var _ = before.admin().flushPartitions();
      inboxes = before.stores().describe(INBOXES).partitions().getFirst().partitionId();
    }
    Files.move(data.resolve("log"), own.resolve("log"));
    Files.move(data.resolve("partitions/" + inboxes), own.resolve("inboxes"));
    TidelineServer.start(TestNode.config(data), Recovery.ACCEPT_LOSS).close();

    try (TestNode alone = TestNode.start(data);
        TidelineClient after = connect(alone)) {
      ChatStores recovered = new ChatStores(after);
      recovered.awaitDelivered();
      assertThat(recovered.copies("bob")).isEqualTo(Map.of("team", List.of("flushed")));
    }
  }

  private static void restore(RestoreSpec conversations, RestoreSpec targets) {
    stores.purgeAll();
    var _ = stores.restore(targets, INBOXES);
    var _ = stores.restore(targets, MEMBERSHIPS);
    assertThat(stores.restore(conversations, CONVERSATIONS).warnings()).isEmpty();
    assertThat(chat.backlog()).noneMatch(PartitionBacklog::isRepairing);
  }

  private static long send(String conversation, String text) {
    long id = chat.send(conversation, "ana", Message.of("text", text)).sequenceId();
    chat.awaitDelivery(conversation, id);
    return id;
  }

  private static DeliveryReport check(String conversation, String user) {
    return client.checkDelivery(
        DeliverySpec.of(chat.conversation(conversation), Identifier.of(user))
            .withMemberships(MEMBERSHIPS)
            .withInbox(INBOXES, List.of("conversation"), "conversation_sequence_id"));
  }
}
