package io.tideline.tools.training;

import io.tideline.client.DevicePosition;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.TidelineClient;

/** A messenger's everyday calls, so that a restarted node loads no classes for its first users. */
final class MessengerTraining {
  private static final String CONVERSATION = "team";

  private MessengerTraining() {}

  static void run(String endpoint) {
    try (TidelineClient client = TidelineClient.connect(endpoint)) {
      Messenger chat = client.messenger("chat").createStores();
      chat.join(CONVERSATION, "ana", "bob");
      talk(chat);
      // Reads from tables need other classes than reads from memory.
      var _ = client.admin().flushPartitions();
      talk(chat);
    }
  }

  private static void talk(Messenger chat) {
    long id = chat.send(CONVERSATION, "ana", Message.of("text", "lunch? 午饭")).sequenceId();
    chat.awaitDelivery(CONVERSATION, id);
    var _ = chat.sync("bob", DevicePosition.START);
    var _ = chat.conversations("bob");
    var _ = chat.markRead(CONVERSATION, "bob", id);
    var _ = chat.search("bob", "lunch");
  }
}
