package io.tideline.client;

/**
 * What an update of meta gave.
 *
 * @param revision the meta's revision after it
 * @param values as {@link UpdateResult#values}
 * @param duplicate as {@link UpdateResult#duplicate}
 */
public record MetaUpdateResult(long revision, Message values, boolean duplicate) {}
