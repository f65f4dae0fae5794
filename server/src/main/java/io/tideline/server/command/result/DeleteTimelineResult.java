package io.tideline.server.command.result;

/** What a {@code Command.DeleteTimeline} gave. {@link TimelineNotFound} changed nothing. */
public sealed interface DeleteTimelineResult extends CommandResult
    permits DeleteTimelineResult.Done, DeleteTimelineResult.TimelineNotFound, Restoring {

  /**
   * Entries and meta are gone.
   *
   * @param lastSequenceId the last id ever given, 0 if none was; numbering goes on after it
   */
  record Done(long lastSequenceId, Effect effect) implements DeleteTimelineResult {}

  /** The timeline never had an entry and has no meta. */
  record TimelineNotFound() implements DeleteTimelineResult {}
}
