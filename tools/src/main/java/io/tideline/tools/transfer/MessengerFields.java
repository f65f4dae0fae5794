package io.tideline.tools.transfer;

import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.Value;
import io.tideline.server.text.ImportedReaction;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.formats.Fields;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The fields that a messenger expects of threads and reactions, from those of an imported message.
 */
final class MessengerFields {
  /** The source id of the root, because in a messenger {@link Fields#THREAD} is its sequence id. */
  static final String SOURCE_THREAD = "source_thread";

  /** Of a root: how many messages name it. */
  static final String REPLIES = "replies";

  /** What one operation can add to a set. Exports name far fewer. */
  private static final int USERS_MAX = 1_000;

  private MessengerFields() {}

  static boolean appliesTo(ChatMessage message) {
    return Stream.of(Fields.THREAD, SOURCE_THREAD, Fields.REACTIONS).anyMatch(message.extra()::has);
  }

  static Optional<String> sourceId(Message message) {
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

  /**
   * By field, the sets of users that the message lacks. One that it has is the messenger's by now.
   */
  static Map<String, List<String>> missingReactions(Message message, Outline outline) {
    Map<String, List<String>> sets = new LinkedHashMap<>();
    if (message.get(Fields.REACTIONS) instanceof Value.TextList list) {
      for (ImportedReaction reaction :
          list.values().stream().flatMap(text -> ImportedReaction.parse(text).stream()).toList()) {
        String field = Messenger.REACTION_PREFIX + reaction.emoji();
        List<String> users = reaction.users(outline::isNameWithBlanks);
        // More names than users are pieces of names, which no erasure would find.
        if (!users.isEmpty()
            && users.size() <= reaction.count()
            && message.get(field) == null
            && field.getBytes(StandardCharsets.UTF_8).length <= ChatFormat.FIELD_NAME_BYTES_MAX
            && message.fields().size() + sets.size() < ChatFormat.FIELDS_MAX) {
          sets.put(
              field,
              Stream.concat(sets.getOrDefault(field, List.of()).stream(), users.stream())
                  .distinct()
                  .limit(USERS_MAX)
                  .toList());
        }
      }
    }
    return sets;
  }
}
