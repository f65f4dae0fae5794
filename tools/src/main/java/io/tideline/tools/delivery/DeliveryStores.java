package io.tideline.tools.delivery;

import io.tideline.client.IdentifierField;
import io.tideline.client.StoreInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.IdentifierText;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The stores that a check reads; empty for none. */
record DeliveryStores(String conversations, String memberships, String inboxes) {

  private static final DeliveryStores IM =
      new DeliveryStores("im_conversations", "im_memberships", "im_inboxes");

  /** Of the demo and the guides. */
  private static final String CHAT = "chat_conversations";

  /** Of import. */
  private static final String IMPORTED = "conversations";

  /**
   * The stores that usually go with a store of conversations, as far as they exist.
   *
   * @param store null to choose one
   */
  static DeliveryStores usual(TidelineClient client, @Nullable String store, String conversation) {
    Map<String, List<IdentifierField>> schemas =
        client.stores().list().stream()
            .collect(Collectors.toMap(StoreInfo::name, StoreInfo::identifierSchema));
    String chosen = store == null ? choose(client, schemas, conversation) : store;
    DeliveryStores usual =
        client
            .stores()
            .definition(chosen)
            .delivery()
            .map(named -> new DeliveryStores(chosen, named.membershipStore(), named.inboxStore()))
            .orElse(chosen.equals(IM.conversations) ? IM : new DeliveryStores(chosen, "", ""));
    return new DeliveryStores(
        chosen,
        schemas.containsKey(usual.memberships) ? usual.memberships : "",
        schemas.containsKey(usual.inboxes) ? usual.inboxes : "");
  }

  /** The first usual store that has the conversation, or else one that exists. */
  private static String choose(
      TidelineClient client, Map<String, List<IdentifierField>> schemas, String conversation) {
    List<String> present =
        Stream.of(IM.conversations, IMPORTED, CHAT).filter(schemas::containsKey).toList();
    if (present.isEmpty()) {
      throw new ToolException(
          ExitCode.FAILED,
          "there is no store "
              + CHAT
              + ", "
              + IM.conversations
              + " or "
              + IMPORTED
              + " that you may read",
          "Name the store of the conversations with --store; 'tideline store list' shows them.");
    }
    if (present.size() == 1) {
      return present.getFirst();
    }
    return present.stream()
        .filter(
            store -> has(store, conversation, Objects.requireNonNull(schemas.get(store)), client))
        .findFirst()
        .orElse(present.contains(IMPORTED) ? IMPORTED : present.getFirst());
  }

  private static boolean has(
      String store, String conversation, List<IdentifierField> schema, TidelineClient client) {
    TimelineKey timeline;
    try {
      timeline = new TimelineKey(store, IdentifierText.parse(conversation, schema));
    } catch (IllegalArgumentException doesNotFit) {
      return false;
    }
    return client.head(timeline).exists();
  }

  /** With the stores of the options: null keeps one, and "-" leaves it out. */
  DeliveryStores with(@Nullable String newMemberships, @Nullable String newInboxes) {
    return new DeliveryStores(
        conversations, either(newMemberships, memberships), either(newInboxes, inboxes));
  }

  private static String either(@Nullable String option, String usual) {
    if (option == null) {
      return usual;
    }
    return option.equals("-") ? "" : option;
  }
}
