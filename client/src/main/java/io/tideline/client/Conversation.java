package io.tideline.client;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One timeline of a conversation list. Immutable; later versions add methods. */
public final class Conversation {

  private final TimelineKey timeline;
  private final @Nullable Entry lastMessage;
  private final int unreadCount;
  private final boolean unreadCapped;
  private final long cursorSequenceId;
  private final Message meta;
  private final Message membership;
  private final Coverage coverage;
  private final @Nullable TidelineException error;
  private final Map<String, Integer> counts;

  /** A row without further counts. Each argument is as the method of its name. */
  public Conversation(
      TimelineKey timeline,
      @Nullable Entry lastMessage,
      int unreadCount,
      boolean unreadCapped,
      long cursorSequenceId,
      Message meta,
      Message membership,
      Coverage coverage,
      @Nullable TidelineException error) {
    this(
        timeline,
        lastMessage,
        unreadCount,
        unreadCapped,
        cursorSequenceId,
        meta,
        membership,
        coverage,
        error,
        Map.of());
  }

  Conversation(
      TimelineKey timeline,
      @Nullable Entry lastMessage,
      int unreadCount,
      boolean unreadCapped,
      long cursorSequenceId,
      Message meta,
      Message membership,
      Coverage coverage,
      @Nullable TidelineException error,
      Map<String, Integer> counts) {
    this.timeline = timeline;
    this.lastMessage = lastMessage;
    this.unreadCount = unreadCount;
    this.unreadCapped = unreadCapped;
    this.cursorSequenceId = cursorSequenceId;
    this.meta = meta;
    this.membership = membership;
    this.coverage = coverage;
    this.error = error;
    this.counts = counts;
  }

  /** The timeline that the row stands for. */
  public TimelineKey timeline() {
    return timeline;
  }

  /** The newest message that counts; null if none was found, or after an error. */
  public @Nullable Entry lastMessage() {
    return lastMessage;
  }

  /** The messages after the reader's cursor that count; 0 without a reader. */
  public int unreadCount() {
    return unreadCount;
  }

  /** Whether counting stopped early. Show the count with a "+" then. */
  public boolean unreadCapped() {
    return unreadCapped;
  }

  /**
   * The count that {@link ListOptions#counting} has given this name. There may be more if the
   * unread count is capped.
   */
  public int count(String name) {
    return counts.getOrDefault(name, 0);
  }

  /** The reader's last consumed id; 0 if none was committed. */
  public long cursorSequenceId() {
    return cursorSequenceId;
  }

  /**
   * The fields of the meta that were asked for; empty if there are none, and for a former member.
   */
  public Message meta() {
    return meta;
  }

  /** The fields of the membership record that were asked for. Read a role from {@link #shared}. */
  public Message membership() {
    return membership;
  }

  /**
   * The coverage, with the ids that the membership allows. MORE: the node gave up before it reached
   * the last message or the cursor. TRIMMED: entries are gone that might have counted. ERROR: see
   * {@link #error}.
   */
  public Coverage coverage() {
    return coverage;
  }

  /** Why it could not be read, with status ERROR only. */
  public @Nullable TidelineException error() {
    return error;
  }

  /**
   * Those fields of the membership that steps have {@linkplain ConversationChange.Builder#share
   * shared}, such as a role. The user may have set the others. A messenger's rows have them all.
   */
  public Message shared() {
    Message.Builder shared = Message.builder();
    for (String name : membership.getStringList("member_shared").orElse(List.of())) {
      Value value = membership.get(name);
      if (value != null) {
        membership
            .getJson(name)
            .ifPresentOrElse(json -> shared.putJson(name, json), () -> shared.put(name, value));
      }
    }
    return shared.build();
  }

  /** This one if it could be read, or the error thrown. */
  public Conversation orThrow() {
    if (error != null) {
      throw error;
    }
    return this;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Conversation row
        && timeline.equals(row.timeline)
        && Objects.equals(lastMessage, row.lastMessage)
        && unreadCount == row.unreadCount
        && unreadCapped == row.unreadCapped
        && cursorSequenceId == row.cursorSequenceId
        && meta.equals(row.meta)
        && membership.equals(row.membership)
        && coverage.equals(row.coverage)
        && Objects.equals(error, row.error)
        && counts.equals(row.counts);
  }

  @Override
  public int hashCode() {
    return Objects.hash(timeline, lastMessage, unreadCount, cursorSequenceId);
  }

  @Override
  public String toString() {
    return "Conversation[timeline=%s, lastMessage=%s, unreadCount=%s, unreadCapped=%s, cursorSequenceId=%s, meta=%s, membership=%s, coverage=%s, error=%s, counts=%s]"
        .formatted(
            timeline,
            lastMessage,
            unreadCount,
            unreadCapped,
            cursorSequenceId,
            meta,
            membership,
            coverage,
            error,
            counts);
  }
}
