package io.tideline.server.command.result;

/**
 * What a {@code Command.Load} did. What the partition already had counts nowhere.
 *
 * @param written rows that were added or replaced
 * @param leftOutRows rows whose id is used up and has no row, or that an earlier TTL has expired
 * @param leftOutCursors cursors beyond the last id
 */
public record LoadResult(int written, int leftOutRows, int leftOutCursors)
    implements CommandResult {}
