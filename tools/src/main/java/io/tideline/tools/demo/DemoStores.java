package io.tideline.tools.demo;

import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.TidelineClient;
import java.util.function.Consumer;
import java.util.stream.Gatherers;

/** The demo's messenger, which has the name that the guides use. */
final class DemoStores {
  static final String MESSENGER = "chat";
  static final String CONVERSATIONS = MESSENGER + "_conversations";
  static final String INBOXES = MESSENGER + "_inboxes";
  static final String MEMBERSHIPS = MESSENGER + "_memberships";

  /** Calls that are made together share their syncs of the disk. */
  private static final int CALLS_AT_ONCE = 32;

  private final TidelineClient client;
  private final Expectations expected;

  DemoStores(TidelineClient client, Expectations expected) {
    this.client = client;
    this.expected = expected;
  }

  static Messenger messenger(TidelineClient client) {
    return client.messenger(MESSENGER);
  }

  /** Creates them, and the members of all conversations. */
  void create() {
    Messenger chat =
        messenger(client)
            .createStores(
                MessengerSettings.defaults().withFanOutMembersMax(expected.fanOutMembersMax()));
    forEachConversation(name -> chat.join(name, expected.members(name)));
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
