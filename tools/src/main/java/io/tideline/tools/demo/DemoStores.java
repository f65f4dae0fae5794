package io.tideline.tools.demo;

import io.tideline.client.DeliverySettings;
import io.tideline.client.IdentifierType;
import io.tideline.client.Messenger;
import io.tideline.client.StoreClient;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.stream.Gatherers;

/** The demo's stores, with the names that {@code import} and {@code export} use by default. */
final class DemoStores {
  static final String CONVERSATIONS = "conversations";
  static final String INBOXES = "inbox";
  private static final String MEMBERSHIPS = "memberships";
  private static final Duration INBOX_TTL = Duration.ofDays(14);

  /** Calls that are made together share their syncs of the disk. */
  private static final int CALLS_AT_ONCE = 32;

  private final TidelineClient client;
  private final Expectations expected;

  DemoStores(TidelineClient client, Expectations expected) {
    this.client = client;
    this.expected = expected;
  }

  static Messenger messenger(TidelineClient client) {
    return client.messengerOn(CONVERSATIONS);
  }

  /** Creates them, and the members of all conversations. */
  void create() {
    StoreClient stores = client.stores();
    DeliverySettings delivery =
        DeliverySettings.of(INBOXES, MEMBERSHIPS).withFanOutMembersMax(expected.fanOutMembersMax());
    stores.create(spec(INBOXES, "user").ttl(INBOX_TTL).build());
    stores.create(
        spec(MEMBERSHIPS, "user").identifierField("conversation", IdentifierType.STRING).build());
    stores.create(spec(CONVERSATIONS, "conversation").delivery(delivery).build());
    forEachConversation(name -> messenger(client).join(name, expected.members(name)));
  }

  private static StoreSpec.Builder spec(String store, String field) {
    return StoreSpec.builder(store).identifierField(field, IdentifierType.STRING);
  }

  void awaitDelivery() {
    forEachConversation(messenger(client)::awaitDelivery);
  }

  private void forEachConversation(Consumer<String> call) {
    var _ =
        expected.conversations().keySet().stream()
            .gather(
                Gatherers.mapConcurrent(
                    CALLS_AT_ONCE,
                    name -> {
                      call.accept(name);
                      return name;
                    }))
            .toList();
  }
}
