package io.tideline.tools.formats;

/**
 * An export shows that a user came into a conversation or went out of it, by their own act or
 * another's.
 *
 * @param user spelled as a sender
 * @param isMember whether they are one afterwards
 */
public record MemberEvent(String conversation, String user, long timeMillis, boolean isMember) {}
