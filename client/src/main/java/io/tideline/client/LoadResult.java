package io.tideline.client;

/**
 * What a {@linkplain HistoryClient#load load} did. What the store already had counts nowhere, also
 * if an attempt whose answer was lost wrote it.
 *
 * @param writtenCount entries that were added or replaced
 * @param leftOutEntryCount entries whose id is used up: the timeline has passed it, and has no
 *     entry there because that was deleted or trimmed, has expired, or was not sent in order. Also
 *     entries that are lost because the store had a shorter TTL before
 * @param leftOutCursorCount cursors beyond their timeline's last id
 */
public record LoadResult(long writtenCount, long leftOutEntryCount, long leftOutCursorCount) {}
