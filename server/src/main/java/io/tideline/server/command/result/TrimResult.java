package io.tideline.server.command.result;

/** What a {@code Command.Trim} gave. Everything but {@link Done} changed nothing. */
public sealed interface TrimResult extends CommandResult
    permits TrimResult.Done, TrimResult.BeyondLast, TrimResult.TimelineNotFound, Restoring {

  /**
   * All entries up to the given id are gone.
   *
   * @param firstRetainedSequenceId smallest id that is retained; the last id + 1 if none is. If
   *     damage hides which one it is, the id after the last that is trimmed
   */
  record Done(long firstRetainedSequenceId) implements TrimResult {}

  /** The id is beyond the timeline's last one. */
  record BeyondLast(long throughSequenceId, long lastSequenceId) implements TrimResult {}

  /** The timeline never had an entry. */
  record TimelineNotFound() implements TrimResult {}
}
