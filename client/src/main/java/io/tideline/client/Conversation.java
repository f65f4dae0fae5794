package io.tideline.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One timeline of a conversation list.
 *
 * @param timeline which one
 * @param lastMessage the newest message that counts; null if none was found, or after an error
 * @param unreadCount messages after the reader's cursor that count; 0 without a reader
 * @param unreadCapped whether counting stopped early. Show the count with a "+" then
 * @param cursorSequenceId the reader's last consumed id, 0 if none was committed
 * @param meta the fields that were asked for; empty if there are none, and for a former member
 * @param membership the fields of the membership record that were asked for; read a role from
 *     {@link #shared}
 * @param coverage with the ids that the membership allows. MORE: the node gave up before it reached
 *     the last message or the cursor. TRIMMED: entries are gone that might have counted. ERROR: see
 *     {@code error}
 * @param error why it could not be read, with status ERROR only
 */
public record Conversation(
    TimelineKey timeline,
    @Nullable Entry lastMessage,
    int unreadCount,
    boolean unreadCapped,
    long cursorSequenceId,
    Message meta,
    Message membership,
    Coverage coverage,
    @Nullable TidelineException error) {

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
}
