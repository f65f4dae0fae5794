package io.tideline.client;

/**
 * What a reader has not consumed of a timeline.
 *
 * @param count never negative. Without an {@link UnreadFilter} the ids given after the cursor: in
 *     DENSE stores the exact number, entries that were deleted or have expired included
 * @param lastSequenceId the timeline's last id, 0 if it never had an entry
 * @param cursorSequenceId the last consumed id, 0 if none was committed
 * @param uncheckedCount so many of {@code count} are ids whose entries were not looked at: all
 *     without a filter, and with one only those of a long backlog. Show "99+" then
 */
public record Unread(long count, long lastSequenceId, long cursorSequenceId, long uncheckedCount) {}
