package io.tideline.tools.transfer;

import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.Value;
import io.tideline.server.text.ImportedReaction;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.formats.Fields;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The fields that a messenger expects of threads and reactions, from those of an imported message.
 */
public final class MessengerFields {
  /** The source id of the root, because in a messenger {@link Fields#THREAD} is its sequence id. */
  public static final String SOURCE_THREAD = "source_thread";

  /** Of a root: how many messages name it. */
  static final String REPLIES = "replies";

  private MessengerFields() {}

  static boolean appliesTo(ChatMessage message) {
    return Stream.of(Fields.THREAD, SOURCE_THREAD, Fields.REACTIONS).anyMatch(message.extra()::has)
        || hasSets(message);
  }

  static boolean hasSets(ChatMessage message) {
    return message.extra().properties().stream()
        .anyMatch(field -> field.getKey().startsWith(Messenger.REACTION_PREFIX));
  }

  public static Optional<String> sourceId(Message message) {
    return id(message, Fields.SOURCE_ID);
  }

  /** Empty unless it is a reply. Without source ids, a field "thread" has a meaning of its own. */
  static Optional<String> sourceThread(Message message) {
    return sourceId(message)
        .flatMap(_ -> id(message, SOURCE_THREAD).or(() -> id(message, Fields.THREAD)));
  }

  private static Optional<String> id(Message message, String field) {
    return switch (message.get(field)) {
      case Value.Text text -> Optional.of(text.value());
      case Value.Int64 number -> Optional.of(Long.toString(number.value()));
      case null, default -> Optional.empty();
    };
  }

  /** By field, the users in a message's sets of reactions. An export writes reactions so. */
  static Map<String, List<String>> sets(Message message) {
    Map<String, List<String>> sets = new TreeMap<>();
    message
        .fields()
        .forEach(
            (field, value) -> {
              if (field.startsWith(Messenger.REACTION_PREFIX)
                  && value instanceof Value.TextList users) {
                sets.put(field, users.values());
              }
            });
    return sets;
  }

  /** As {@link #sets}, from the list that the readers of other programs' exports write. */
  static Map<String, List<String>> listedReactions(Message message, Outline outline) {
    Map<String, List<String>> sets = new LinkedHashMap<>();
    if (message.get(Fields.REACTIONS) instanceof Value.TextList list) {
      for (ImportedReaction reaction :
          list.values().stream().flatMap(text -> ImportedReaction.parse(text).stream()).toList()) {
        List<String> users = reaction.users(outline::isNameWithBlanks);
        // More names than users are pieces of names, which no erasure would find.
        if (!users.isEmpty() && users.size() <= reaction.count()) {
          sets.merge(
              Messenger.REACTION_PREFIX + reaction.emoji(),
              users,
              (held, more) -> Stream.concat(held.stream(), more.stream()).distinct().toList());
        }
      }
    }
    return sets;
  }
}
