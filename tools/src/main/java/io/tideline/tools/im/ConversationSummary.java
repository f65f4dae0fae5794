package io.tideline.tools.im;

import java.util.Optional;

/**
 * A line of a user's list of conversations.
 *
 * @param conversation its id
 * @param lastSequenceId the last id that belongs to the user
 * @param unread messages of others after the cursor, as far as they were counted
 * @param isCapped whether counting stopped early, so that there may be more
 * @param lastMessage the newest one that the user may read and that was not recalled
 */
public record ConversationSummary(
    String conversation,
    long lastSequenceId,
    long unread,
    boolean isCapped,
    Optional<ImMessage> lastMessage) {}
