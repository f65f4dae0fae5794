package io.tideline.tools.transfer;

import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.formats.UnstoredFields;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What a first reading of the input has found. It is empty for a pipe, which is read once.
 *
 * <p>Memory: about 100 bytes for each conversation. Not thread-safe.
 */
final class Survey {
  private final EntryTimes times;
  private final Map<String, Conversation> unfinished = new HashMap<>();
  private final SortedMap<String, Long> leftOut = new TreeMap<>();
  private final UnstoredFields unstored = new UnstoredFields();
  private final UnreadFiles unread = new UnreadFiles();
  private final BadRecords bad = new BadRecords();
  private final Tally future = new Tally();
  private long messages;
  private long conversations;
  private long expired;
  private long oldestMillis = Long.MAX_VALUE;
  private long newestMillis;
  private boolean timesFallInAConversation;

  private static final class Conversation {
    long messagesLeft;
    long lastMillis;
  }

  Survey(EntryTimes times) {
    this.times = times;
  }

  void add(ChatMessage message, String place) {
    long millis = message.timeMillis();
    Conversation conversation =
        unfinished.computeIfAbsent(message.conversation(), first -> new Conversation());
    conversations = unfinished.size();
    messages++;
    conversation.messagesLeft++;
    timesFallInAConversation |= millis < conversation.lastMillis;
    conversation.lastMillis = millis;
    newestMillis = Math.max(newestMillis, millis);
    oldestMillis = Math.min(oldestMillis, millis);
    if (times.hasExpired(millis)) {
      expired++;
    } else if (times.isInFuture(millis)) {
      future.add(place);
    }
  }

  void leaveOut(String reason) {
    leftOut.merge(reason, 1L, Long::sum);
  }

  /** Counts one message of the second reading; true if it is the last of its conversation. */
  boolean countDown(String name) {
    Conversation conversation = unfinished.get(name);
    if (conversation == null || --conversation.messagesLeft > 0) {
      return false;
    }
    unfinished.remove(name);
    return true;
  }

  /** What people should know before anything is written. */
  List<String> warnings(ChatTarget target) {
    List<String> warnings = new ArrayList<>();
    if (expired > 0 || (messages == 0 && times.conversationsFromMillis() > 0)) {
      warnings.add(
          ttlWarning(target.conversations(), expired, times.conversationsFromMillis())
              + ". They are left out. To keep them, add --import-time, or import into a new store"
              + " with a longer TTL or none: --conversations STORE.");
    }
    if (future.count() > 0) {
      warnings.add(
          "warning: messages dated in the future: "
              + future
              + ". Their entries will bear the time of the import.");
    }
    return warnings;
  }

  private String ttlWarning(String store, long count, long fromMillis) {
    return "warning: the TTL of store "
        + store
        + " drops "
        + (messages == 0 ? "all" : Humans.count(count) + " of " + Humans.count(messages))
        + " messages from before "
        + Humans.time(fromMillis);
  }

  long messages() {
    return messages;
  }

  long conversations() {
    return conversations;
  }

  /** Messages that the TTL of the conversations drops. */
  long expired() {
    return expired;
  }

  long oldestMillis() {
    return oldestMillis;
  }

  long newestMillis() {
    return newestMillis;
  }

  boolean timesFallInAConversation() {
    return timesFallInAConversation;
  }

  /** Counts of the records that are no messages, by a plural that names their kind. */
  SortedMap<String, Long> leftOut() {
    return new TreeMap<>(leftOut);
  }

  UnstoredFields unstored() {
    return unstored;
  }

  UnreadFiles unread() {
    return unread;
  }

  /** The malformed records that were skipped. Who reads the input adds those that it meets. */
  BadRecords bad() {
    return bad;
  }
}
