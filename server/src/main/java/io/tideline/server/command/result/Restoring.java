package io.tideline.server.command.result;

/** The conversation is being restored in place, so nothing was done. */
public record Restoring() implements AppendResult, EditResult, TrimResult, DeleteTimelineResult {}
