package io.tideline.tools.transfer;

import io.tideline.client.DeliverySettings;
import io.tideline.client.ErrorCode;
import io.tideline.client.IdentifierField;
import io.tideline.client.IdentifierType;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.SequenceMode;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreInfo;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.search.IndexSchema;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.StoreLookup;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.formats.Fields;
import java.util.List;
import java.util.Optional;

/** The stores that chat lives in: made if absent, checked if present. */
final class ChatStores {
  private ChatStores() {}

  /** DENSE, one timeline per conversation, kept for ever. */
  static StoreInfo conversations(TidelineClient client, String name) {
    StoreInfo store = StoreLookup.find(client, name).orElseGet(() -> create(client, name));
    requireFit(store);
    return store;
  }

  /** Makes sender, texts and time of a store's chat searchable, unless it has an index already. */
  static void index(TidelineClient client, String name) {
    if (client.stores().describe(name).store().options().messageIndex().isEmpty()) {
      client.stores().alter(name, StoreAlteration.builder().messageIndex(schema()).build());
    }
  }

  private static IndexSchema schema() {
    return IndexSchema.builder()
        .keyword(ChatFormat.SENDER)
        .text(ChatFormat.TEXT)
        .text(Fields.CARD_TEXT)
        .date(ChatFormat.TIME_MILLIS)
        .build();
  }

  /**
   * Creates the stores of a messenger, or takes them over.
   *
   * @return a warning if the account may not do that
   */
  static Optional<String> messenger(TidelineClient client, String prefix) {
    Messenger chat = client.messenger(prefix);
    // The index is no request of the user, so an existing store may have another.
    MessengerSettings settings =
        StoreLookup.find(client, chat.store()).isPresent()
            ? MessengerSettings.defaults()
            : MessengerSettings.defaults().withIndex(schema());
    boolean isNew = delivery(client, chat.store()).isEmpty();
    try {
      chat.createStores(settings);
      if (isNew) {
        index(client, chat.store());
      }
      return Optional.empty();
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.PERMISSION_DENIED) {
        throw refused;
      }
      return Optional.of(
          "warning: members and read marks are left out: "
              + refused.getMessage()
              + ". Repeat the command afterwards to add them.");
    }
  }

  /** Empty if the store does not exist, or the cluster does not deliver its messages. */
  static Optional<DeliverySettings> delivery(TidelineClient client, String name) {
    try {
      return client.stores().definition(name).delivery();
    } catch (TidelineException absent) {
      if (absent.code() != ErrorCode.STORE_NOT_FOUND) {
        throw absent;
      }
      return Optional.empty();
    }
  }

  private static StoreInfo create(TidelineClient client, String name) {
    StoreSpec.Builder spec =
        StoreSpec.builder(name)
            .identifierField("conversation", IdentifierType.STRING)
            .sequenceMode(SequenceMode.DENSE);
    try {
      return client.stores().create(spec.build()).store();
    } catch (TidelineException raced) {
      // Another client was faster, or the answer to our first try was lost.
      if (raced.code() == ErrorCode.STORE_ALREADY_EXISTS || raced.isOutcomeUnknown()) {
        return client.stores().describe(name).store();
      }
      throw raced;
    }
  }

  static void requireFit(StoreInfo store) {
    List<IdentifierField> schema = store.identifierSchema();
    boolean oneString = schema.size() == 1 && schema.getFirst().type() == IdentifierType.STRING;
    if (!oneString || store.options().sequenceMode() != SequenceMode.DENSE) {
      throw new ToolException(
          ExitCode.FAILED,
          "store "
              + store.name()
              + " does not fit chat: it must be dense with one identifier field of type string",
          "See it with 'tideline store describe " + store.name() + "', or name another store.");
    }
  }
}
