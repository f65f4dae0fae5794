package io.tideline.server.command.result;

/**
 * What a {@code Command.DeleteMeta} gave: the meta is gone.
 *
 * @param existed whether there was any
 */
public record DeleteMetaResult(boolean existed) implements CommandResult {}
