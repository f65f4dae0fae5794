package io.tideline.tools.im;

import io.tideline.client.Entry;
import io.tideline.client.Message;
import io.tideline.client.Value;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A message as people see it.
 *
 * @param id its id in the conversation
 * @param sender who wrote it; empty if it was recalled, for a recall takes all fields
 * @param text the text as it is now; empty if it was recalled
 * @param time when it was sent
 * @param kind what it is
 * @param isEdited whether the text is not the first
 * @param isRecalled whether it was taken back
 * @param reactions who has reacted, by reaction
 */
public record ImMessage(
    long id,
    String sender,
    String text,
    Instant time,
    Kind kind,
    boolean isEdited,
    boolean isRecalled,
    SortedMap<String, List<String>> reactions) {

  /** What a message is. */
  public enum Kind {
    /** Somebody wrote it. */
    TEXT,
    /** It tells that somebody joined or left. */
    MEMBERSHIP
  }

  static final String SENDER = "sender";
  static final String TEXT = "text";

  /** Present in messages that tell of members. */
  static final String MEMBERSHIP = "membership";

  /** Begins the name of each field that has the users with one reaction. */
  static final String REACTION = "reaction:";

  /** How many of a message's revisions come from reactions. The others are edits. */
  static final String REACTION_UPDATES = "reaction_updates";

  /** Conversation and id there, in inbox entries. */
  static final String CONVERSATION = "conversation";

  static final String SEQUENCE_ID = "conversation_sequence_id";

  static Message text(String sender, String text) {
    return Message.builder().put(SENDER, sender).put(TEXT, text).build();
  }

  static Message membership(String user, String text) {
    return text(user, text).toBuilder().put(MEMBERSHIP, true).build();
  }

  /** A MESSAGE entry of a conversation. */
  static ImMessage of(Entry entry) {
    Message message = entry.message();
    return new ImMessage(
        entry.sequenceId(),
        message.getString(SENDER).orElse(""),
        message.getString(TEXT).orElse(""),
        entry.appendTime(),
        message.get(MEMBERSHIP) == null ? Kind.TEXT : Kind.MEMBERSHIP,
        entry.revision() > message.getLong(REACTION_UPDATES).orElse(0) && !entry.recalled(),
        entry.recalled(),
        reactionsOf(message));
  }

  private static SortedMap<String, List<String>> reactionsOf(Message message) {
    SortedMap<String, List<String>> reactions = new TreeMap<>();
    message
        .fields()
        .forEach(
            (name, value) -> {
              if (name.startsWith(REACTION)
                  && value instanceof Value.TextList users
                  && !users.values().isEmpty()) {
                reactions.put(name.substring(REACTION.length()), users.values());
              }
            });
    return Collections.unmodifiableSortedMap(reactions);
  }
}
