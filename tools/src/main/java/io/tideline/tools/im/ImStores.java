package io.tideline.tools.im;

import io.tideline.client.Identifier;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.StoreAlteration;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexSchema;
import io.tideline.tools.cli.StoreLookup;
import java.time.Duration;

/** The stores of the messenger and the timelines in them. */
final class ImStores {

  /** One timeline for each conversation, kept; its meta says what kind of conversation it is. */
  static final String CONVERSATIONS = "im_conversations";

  /** One timeline for each user, kept for some days. */
  static final String INBOXES = "im_inboxes";

  /** Meta only: for each user the conversations he is or was in. */
  static final String MEMBERSHIPS = "im_memberships";

  /** In a conversation's meta. */
  static final String TITLE = "title";

  /** In a membership record, while the user has muted the conversation. */
  static final String MUTED = "muted";

  /** The field of a membership record with the user's last id. Present members have none. */
  static final String THROUGH = "through";

  /** Longer than most holidays; a device that comes later reads the conversations. */
  static final Duration INBOX_TTL = Duration.ofDays(14);

  /** What of the conversations can be searched. Inboxes have only copies, and need no index. */
  static final IndexSchema INDEX =
      IndexSchema.builder().keyword(ImMessage.SENDER).text(ImMessage.TEXT).build();

  private ImStores() {}

  static Messenger messenger(TidelineClient client) {
    return client.messengerOn(CONVERSATIONS);
  }

  /** Creates those that are absent, and the index of the conversations. */
  static void create(TidelineClient client, Duration inboxTtl) {
    // Existing stores stay as their operator has them.
    MessengerSettings settings = MessengerSettings.defaults();
    settings =
        StoreLookup.find(client, INBOXES).isPresent() ? settings : settings.withInboxTtl(inboxTtl);
    settings =
        StoreLookup.find(client, CONVERSATIONS).isPresent() ? settings : settings.withIndex(INDEX);
    messenger(client).createStores(settings);
    if (client.stores().describe(CONVERSATIONS).store().options().messageIndex().isEmpty()) {
      client.stores().alter(CONVERSATIONS, StoreAlteration.builder().messageIndex(INDEX).build());
    }
  }

  static TimelineKey conversation(String conversation) {
    return TimelineKey.of(CONVERSATIONS, conversation);
  }

  static TimelineKey membership(String user, String conversation) {
    return TimelineKey.of(MEMBERSHIPS, user, conversation);
  }

  /** A text field of an identifier of one of these stores. */
  static String text(Identifier identifier, int index) {
    if (identifier.values().get(index) instanceof io.tideline.client.Value.Text text) {
      return text.value();
    }
    throw new IllegalArgumentException(
        "identifier " + identifier + " has no text in field " + index);
  }
}
