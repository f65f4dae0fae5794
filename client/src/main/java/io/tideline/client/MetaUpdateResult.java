package io.tideline.client;

/**
 * What an update of meta gave.
 *
 * @param revision the meta's revision after it
 * @param values as {@link EntryUpdateResult#values}
 * @param duplicate as {@link EntryUpdateResult#duplicate}
 */
public record MetaUpdateResult(long revision, Message values, boolean duplicate) {}
