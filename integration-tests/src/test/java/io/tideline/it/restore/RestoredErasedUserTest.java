package io.tideline.it.restore;

import static io.tideline.it.restore.ChatStores.CONVERSATIONS;
import static io.tideline.it.restore.ChatStores.INBOXES;
import static io.tideline.it.restore.ChatStores.MEMBERSHIPS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.ConversationChange;
import io.tideline.client.Cursor;
import io.tideline.client.DeliverySettings;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.RestorePlan;
import io.tideline.client.RestoreSpec;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A messenger is backed up while its delivery is off. Then a user is erased, and all is restored.
 */
@Tag("slow")
final class RestoredErasedUserTest {
  @TempDir private static Path directory;
  private static TestNode node;
  private static TidelineClient client;
  private static RestorePlan plan;

  @BeforeAll
  static void eraseAndRestore() throws Exception {
    node = TestNode.start(directory.resolve("data"));
    client = Places.connect(node);
    ChatStores stores = new ChatStores(client);
    Messenger chat = stores.chat().createStores(MessengerSettings.defaults().withoutIndex());
    chat.join("team", "bob", "bobby");
    long id = chat.send("team", "bob", Message.of("text", "hi")).sequenceId();
    List.of("bob", "bob/phone", "bobby")
        .forEach(reader -> client.cursors().commit(chat.conversation("team"), reader, id));
    chat.change("club", ConversationChange.builder().ban("bob").build());
    node.switchDeliveryOff(CONVERSATIONS);
    RestoreSpec backup = stores.backUp(directory.resolve("backup"));
    deliverTo(INBOXES);
    var _ = chat.eraseUser("bob", false);
    stores.purgeAll();
    plan = client.restores().restore(backup);
    var _ =
        client
            .stores()
            .create(
                StoreSpec.builder("other").identifierField("user", IdentifierType.STRING).build());
  }

  @AfterAll
  static void stop() {
    client.close();
    node.close();
  }

  @Test
  void theCursorsStayRemovedAndNothingIsLeftToRepeat() {
    assertThat(client.cursors().list(TimelineKey.of(CONVERSATIONS, "team")))
        .map(Cursor::reader)
        .containsExactly("bobby");
    assertThat(plan.warnings()).filteredOn(warning -> warning.contains("erase-user")).isEmpty();
  }

  @Test
  void theUsersBanIsKeptWithoutTheirName() {
    assertThat(client.history().conversations(CONVERSATIONS).expiries(List.of()))
        .filteredOn(one -> one.erasedBans().length > 0)
        .map(one -> one.conversation().getString(0))
        .containsExactly("club");
  }

  @Test
  void theStoreIsStillBoundToTheInboxesThatHaveItsCopies() {
    assertThatThrownBy(() -> deliverTo("other"))
        .hasMessageContaining("the store delivers to " + INBOXES);
  }

  private static void deliverTo(String inboxes) {
    var _ =
        client
            .stores()
            .alter(
                CONVERSATIONS,
                StoreAlteration.builder()
                    .delivery(DeliverySettings.of(inboxes, MEMBERSHIPS))
                    .build());
  }
}
