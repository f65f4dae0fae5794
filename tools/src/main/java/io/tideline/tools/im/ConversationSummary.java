package io.tideline.tools.im;

import io.tideline.client.Conversation;
import io.tideline.client.Value;
import java.util.Optional;

/**
 * A line of a user's list of conversations.
 *
 * @param conversation its id
 * @param lastSequenceId the last id that belongs to the user
 * @param unread messages of others after the cursor, as far as they were counted
 * @param isCapped whether counting stopped early, so that there may be more
 * @param lastMessage the newest one that the user may read and that was not recalled
 * @param title empty if it has none
 */
public record ConversationSummary(
    String conversation,
    long lastSequenceId,
    long unread,
    boolean isCapped,
    Optional<ImMessage> lastMessage,
    String title,
    boolean isMuted) {

  static ConversationSummary of(Conversation row) {
    return new ConversationSummary(
        ImStores.text(row.timeline().identifier(), 0),
        row.coverage().lastSequenceId(),
        row.unreadCount(),
        row.unreadCapped(),
        Optional.ofNullable(row.lastMessage()).map(ImMessage::of),
        row.meta().get(ImStores.TITLE) instanceof Value.Text(String title) ? title : "",
        Value.of(true).equals(row.membership().get(ImStores.MUTED)));
  }
}
