package io.tideline.tools.export;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.tideline.client.Entry;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.Reaction;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.Value;
import io.tideline.tools.chat.ChatFormat;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * Gives the reaction records of one conversation the form that a chat log can hold: sets of users
 * in their message. Ask for messages by rising id.
 */
final class ExportedReactions {
  /**
   * Of a message with the names that it gains, so that its line stays far below the limit of a log.
   */
  private static final int MESSAGE_BYTES_MAX = 256 << 10;

  /** What a set takes. */
  private static final int USERS_MAX = 10_000;

  record Merged(Message message, long leftOutCount) {}

  /** It makes its first call when a message has a reaction. */
  private final PeekingIterator<Reaction> records;

  ExportedReactions(TidelineClient client, TimelineKey conversation) {
    this.records =
        Iterators.peekingIterator(
            client
                .history()
                .conversations(conversation.store())
                .reactions(conversation.identifier())
                .iterator());
  }

  Merged mergeInto(Entry entry) {
    Message message = entry.message();
    if (entry.reactions().isEmpty()) {
      return new Merged(message, 0);
    }
    long id = entry.sequenceId();
    Map<String, Set<String>> sets = new TreeMap<>();
    long bytes = message.encodedBytes();
    long leftOutCount = 0;
    while (records.hasNext() && Objects.requireNonNull(records.peek()).sequenceId() <= id) {
      Reaction reaction = Objects.requireNonNull(records.next());
      if (reaction.sequenceId() < id) {
        continue;
      }
      String field = Messenger.REACTION_PREFIX + reaction.kind();
      bytes += utf8Length(reaction.user());
      if (bytes > MESSAGE_BYTES_MAX || !canHold(message, field, sets)) {
        leftOutCount++;
      } else {
        sets.computeIfAbsent(field, _ -> new LinkedHashSet<>(usersIn(message, field)))
            .add(reaction.user());
      }
    }
    Message.Builder merged = message.toBuilder();
    sets.forEach((field, users) -> merged.put(field, Value.of(List.copyOf(users))));
    return new Merged(merged.build(), leftOutCount);
  }

  private static boolean canHold(Message message, String field, Map<String, Set<String>> sets) {
    if (sets.get(field) instanceof Set<String> users) {
      return users.size() < USERS_MAX;
    }
    return message.get(field) == null
        ? utf8Length(field) <= ChatFormat.FIELD_NAME_BYTES_MAX
            && message.fields().size() + sets.size() < ChatFormat.FIELDS_MAX
        : message.get(field) instanceof Value.TextList;
  }

  private static List<String> usersIn(Message message, String field) {
    return message.get(field) instanceof Value.TextList users ? users.values() : List.of();
  }

  private static int utf8Length(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }
}
