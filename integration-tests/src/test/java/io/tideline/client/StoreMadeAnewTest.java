package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.it.harness.ClientFailures;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows what docs/reference/older-calls.md tells devices to do after the conversations were made
 * anew.
 */
@Tag("slow")
final class StoreMadeAnewTest {

  private static final TimelineKey ROOM = TimelineKey.of("conversations", "room");
  private static final TimelineKey INBOX = TimelineKey.of("inbox", "ana");

  private static final InboxSyncSpec SPEC =
      InboxSyncSpec.builder(INBOX, ROOM.store())
          .reference(
              entry ->
                  entry.message().getLong("seq").stream()
                      .mapToObj(id -> InboxReference.copyOf(ROOM.identifier(), id))
                      .findFirst())
          .conversations(() -> Map.of(ROOM.identifier(), Membership.all()))
          .build();

  @TempDir private Path directory;

  @Test
  void aDeviceGetsTheNewMessagesAndNoneOfTheOld() throws Exception {
    try (TestNode node =
            TestNode.start(
                TestNode.config(directory).with("store.drop_grace_ms=0"), InstantSource.system());
        TidelineClient client =
            TidelineClient.connect(node.server().info().address().grpcAddress())) {
      create(client, ROOM);
      create(client, INBOX);
      send(client, "old 1", "old 2");
      var _ = client.stores().drop(ROOM.store());
      create(client, ROOM);
      send(client, "new 1", "new 2", "new 3");

      assertThat(texts(client, InboxState.ofNewDevice(), false))
          .as("what the docs warn of")
          .containsExactly("old 1", "old 2", "new 3");
      InboxState behindCopies = InboxState.of(client.head(INBOX).lastSequenceId(), Map.of());
      send(client, "new 4");
      assertThat(texts(client, behindCopies, true))
          .containsExactly("new 1", "new 2", "new 3", "new 4");

      var _ = client.stores().drop(INBOX.store());
      create(client, INBOX);
      assertThat(texts(client, InboxState.ofNewDevice(), true))
          .containsExactly("new 1", "new 2", "new 3", "new 4");
    }
  }

  private static void create(TidelineClient client, TimelineKey of) {
    StoreSpec spec =
        StoreSpec.builder(of.store()).identifierField("id", IdentifierType.STRING).build();
    // A dropped store holds its name until its data is deleted.
    await()
        .atMost(Duration.ofSeconds(60))
        .ignoreExceptionsMatching(ClientFailures.failoverOr(ErrorCode.STORE_ALREADY_EXISTS))
        .untilAsserted(() -> assertThat(client.stores().create(spec)).isNotNull());
  }

  private static void send(TidelineClient client, String... texts) {
    for (String text : texts) {
      Message message = Message.of("text", text);
      long id = client.append(ROOM, message).sequenceId();
      var _ = client.append(INBOX, message.toBuilder().put("seq", id).build());
    }
  }

  @SuppressWarnings("deprecation") // Older programs sync their own inboxes.
  private static List<String> texts(
      TidelineClient client, InboxState state, boolean readsConversations) {
    InboxSync sync = client.inboxSync(SPEC, state);
    if (readsConversations) {
      sync.readConversations();
    }
    List<String> texts = new ArrayList<>();
    InboxBatch batch;
    do {
      batch = sync.pull();
      for (InboxEvent event : batch.events()) {
        if (event instanceof InboxEvent.Delivered delivered) {
          texts.add(delivered.entry().message().getString("text").orElseThrow());
        }
      }
    } while (batch.hasMore());
    return texts;
  }
}
