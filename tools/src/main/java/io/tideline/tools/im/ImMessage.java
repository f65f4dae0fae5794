package io.tideline.tools.im;

import io.tideline.client.Entry;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.Value;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A message as people see it.
 *
 * @param id its id in the conversation
 * @param sender who wrote it; empty if it was recalled, for a recall takes this field too
 * @param text the text as it is now; empty if it was recalled
 * @param time when it was sent
 * @param kind what it is
 * @param isEdited whether the text is not the first
 * @param isRecalled whether it was taken back
 * @param reactions who has reacted with a set, by reaction
 * @param reactionCounts how many have reacted, with a set or with a record
 * @param earlierTexts those that edits have kept, the oldest first
 */
public record ImMessage(
    long id,
    String sender,
    String text,
    Instant time,
    Kind kind,
    boolean isEdited,
    boolean isRecalled,
    SortedMap<String, List<String>> reactions,
    SortedMap<String, Long> reactionCounts,
    List<String> earlierTexts) {

  /** What a message is. */
  public enum Kind {
    /** Somebody wrote it. */
    TEXT,
    /** It tells that somebody joined or left. */
    MEMBERSHIP,
    /** It was edited after the reader had left, who gets none of its fields. */
    WITHHELD
  }

  static final String SENDER = "sender";
  static final String TEXT = "text";

  /** Present in messages that tell of members. */
  static final String MEMBERSHIP = "membership";

  /** Begins the name of each field that has the users with one reaction. */
  static final String REACTION = Messenger.REACTION_PREFIX;

  /** True once the text was edited. */
  static final String EDITED = "edited";

  /** The root of a thread counts its replies, and each reply names the root. */
  static final String REPLIES = "replies";

  static final String THREAD = "thread";

  /** How many of a message's revisions come from this program's reactions in sets. */
  static final String REACTION_UPDATES = "reaction_updates";

  static Message text(String sender, String text) {
    return Message.builder().put(SENDER, sender).put(TEXT, text).build();
  }

  static Message joined(String user) {
    return membership(user, user + " joined");
  }

  static Message left(String user) {
    return membership(user, user + " left");
  }

  private static Message membership(String user, String text) {
    return text(user, text).toBuilder().put(MEMBERSHIP, true).build();
  }

  /** Takes a MESSAGE entry. */
  static ImMessage of(Entry entry) {
    // A reaction record that was added and taken back leaves nothing but two revisions, as do two
    // edits of release 0.4. An entry cannot tell them apart, so only an odd count is proof.
    long uncounted = entry.revision() - entry.message().getLong(REACTION_UPDATES).orElse(0);
    boolean hasOtherRevisions =
        !entry.reactions().isEmpty() || entry.areAdditionsWithheld() || uncounted % 2 == 0;
    boolean looksEdited =
        (hasOtherRevisions ? entry.editSequenceId() != 0 : hasUnmarkedEdit(entry))
            || !entry.earlier().isEmpty();
    Message message = entry.message();
    SortedMap<String, List<String>> sets = reactionsOf(message);
    SortedMap<String, Long> counts = new TreeMap<>();
    sets.forEach((kind, users) -> counts.put(kind, (long) users.size()));
    entry
        .reactions()
        .forEach((kind, one) -> counts.merge(Reactions.canonical(kind), one.count(), Long::sum));
    return new ImMessage(
        entry.sequenceId(),
        message.getString(SENDER).orElse(""),
        message.getString(TEXT).orElse(""),
        entry.appendTime(),
        kindOf(entry),
        !entry.recalled() && (message.getBoolean(EDITED).orElse(false) || looksEdited),
        entry.recalled(),
        sets,
        Collections.unmodifiableSortedMap(counts),
        entry.earlier().stream().flatMap(one -> one.fields().getString(TEXT).stream()).toList());
  }

  static Kind kindOf(Entry entry) {
    if (entry.message().isEmpty() && !entry.recalled()) {
      return Kind.WITHHELD;
    }
    return entry.message().get(MEMBERSHIP) == null ? Kind.TEXT : Kind.MEMBERSHIP;
  }

  /**
   * Releases before 0.5 mark no edit. The revision tells of theirs, unless counters or the
   * reactions of other programs have raised it too.
   */
  private static boolean hasUnmarkedEdit(Entry entry) {
    Message message = entry.message();
    long reactions = 0;
    for (Map.Entry<String, Value> field : message.fields().entrySet()) {
      if (field.getKey().startsWith(REACTION)) {
        reactions +=
            field.getValue() instanceof Value.TextList users
                ? Math.max(1, users.values().size())
                : 1;
      }
    }
    boolean hasOtherCounter =
        message.fields().keySet().stream()
            .anyMatch(
                name -> !name.equals(REACTION_UPDATES) && message.get(name) instanceof Value.Int64);
    long counted = message.getLong(REACTION_UPDATES).orElse(0);
    return !hasOtherCounter && reactions <= counted && counted < entry.revision();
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
                reactions.merge(
                    Reactions.canonical(name.substring(REACTION.length())),
                    users.values(),
                    (some, more) ->
                        Stream.concat(some.stream(), more.stream()).distinct().toList());
              }
            });
    return Collections.unmodifiableSortedMap(reactions);
  }
}
