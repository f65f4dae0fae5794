package io.tideline.tools.im;

import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.MetaBatch;
import io.tideline.client.MetaPutResult;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexSchema;
import io.tideline.tools.cli.StoreLookup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The stores of the messenger and the timelines in them. */
final class ImStores {

  /** One timeline for each conversation, kept; its meta says what kind of conversation it is. */
  static final String CONVERSATIONS = "im_conversations";

  /** One timeline for each user, kept for some days. */
  static final String INBOXES = "im_inboxes";

  /** Meta only: for each conversation its members now. Only {@link FanOutDelivery} uses it. */
  static final String MEMBERS = "im_members";

  /** Meta only: for each user the conversations he is or was in. */
  static final String MEMBERSHIPS = "im_memberships";

  /** In a conversation's meta. */
  static final String TITLE = "title";

  /** In a membership record, while the user has muted the conversation. */
  static final String MUTED = "muted";

  /** Longer than most holidays; a device that comes later reads the conversations. */
  static final Duration INBOX_TTL = Duration.ofDays(14);

  /** What of the conversations can be searched. Inboxes have only copies, and need no index. */
  static final IndexSchema INDEX =
      IndexSchema.builder().keyword(ImMessage.SENDER).text(ImMessage.TEXT).build();

  private ImStores() {}

  static Messenger messenger(TidelineClient client) {
    return client.messengerOn(CONVERSATIONS);
  }

  /** Whether a call of the {@link #messenger} failed because the stores or the node are older. */
  static boolean lacksDelivery(TidelineException refused) {
    return refused.code() == ErrorCode.FEATURE_NOT_ACTIVE
        || refused.code() == ErrorCode.NOT_IMPLEMENTED;
  }

  /**
   * Creates those that are absent, and the index of the conversations. They go without delivery
   * until the cluster is finalized and somebody who may manage them calls this.
   */
  static void create(TidelineClient client, Duration inboxTtl) {
    try {
      // Existing stores stay as their operator has them.
      MessengerSettings settings = MessengerSettings.defaults();
      settings =
          StoreLookup.find(client, INBOXES).isPresent()
              ? settings
              : settings.withInboxTtl(inboxTtl);
      settings =
          StoreLookup.find(client, CONVERSATIONS).isPresent()
              ? settings
              : settings.withIndex(INDEX);
      messenger(client).createStores(settings);
    } catch (TidelineException refused) {
      if (!lacksDelivery(refused) && refused.code() != ErrorCode.PERMISSION_DENIED) {
        throw refused;
      }
      createWithoutDelivery(client, inboxTtl);
    }
    if (client.stores().describe(CONVERSATIONS).store().options().messageIndex().isEmpty()) {
      client.stores().alter(CONVERSATIONS, StoreAlteration.builder().messageIndex(INDEX).build());
    }
  }

  static void createWithoutDelivery(TidelineClient client, Duration inboxTtl) {
    List.of(
            StoreSpec.builder(CONVERSATIONS)
                .identifierField("conversation", IdentifierType.STRING)
                .messageIndex(INDEX),
            StoreSpec.builder(INBOXES).identifierField("user", IdentifierType.STRING).ttl(inboxTtl),
            StoreSpec.builder(MEMBERS)
                .identifierField("conversation", IdentifierType.STRING)
                .identifierField("user", IdentifierType.STRING),
            StoreSpec.builder(MEMBERSHIPS)
                .identifierField("user", IdentifierType.STRING)
                .identifierField("conversation", IdentifierType.STRING))
        .forEach(store -> createIfAbsent(client, store.build()));
  }

  private static void createIfAbsent(TidelineClient client, StoreSpec store) {
    if (StoreLookup.find(client, store.name()).isPresent()) {
      return;
    }
    try {
      client.stores().create(store);
    } catch (TidelineException raced) {
      // Another was faster, or the answer to our first try was lost: then it is there.
      if (raced.code() != ErrorCode.STORE_ALREADY_EXISTS && !raced.isOutcomeUnknown()) {
        throw raced;
      }
      client.stores().describe(store.name());
    }
  }

  /** Gives meta to those of up to 1,000 timelines that have none. Returns the others. */
  static List<Identifier> insertAbsent(
      TidelineClient client, String store, Map<Identifier, Message> metas) {
    if (metas.isEmpty()) {
      return List.of();
    }
    MetaBatch.Builder batch = MetaBatch.builder(store);
    metas.forEach(batch::insert);
    List<Identifier> present = new ArrayList<>();
    for (MetaPutResult result : client.meta().putAll(batch.build())) {
      TidelineException error = result.error();
      if (error != null) {
        if (error.code() != ErrorCode.META_ALREADY_EXISTS) {
          throw error;
        }
        present.add(result.timeline().identifier());
      }
    }
    return present;
  }

  static TimelineKey conversation(String conversation) {
    return TimelineKey.of(CONVERSATIONS, conversation);
  }

  static TimelineKey inbox(String user) {
    return TimelineKey.of(INBOXES, user);
  }

  static TimelineKey member(String conversation, String user) {
    return TimelineKey.of(MEMBERS, conversation, user);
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
