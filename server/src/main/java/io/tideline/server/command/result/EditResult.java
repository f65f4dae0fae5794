package io.tideline.server.command.result;

/**
 * What a {@code Command.ReplaceEntry} or {@code Command.DeleteEntry} gave. Everything but {@link
 * Done} changed nothing.
 */
public sealed interface EditResult extends CommandResult
    permits EditResult.Done,
        EditResult.Missing,
        EditResult.Conflict,
        EditResult.NoIdForAnnouncement,
        Restoring {

  /**
   * The entry is changed or gone.
   *
   * @param changeSequenceId id of the announcement, 0 if there is none
   */
  record Done(long changeSequenceId, Effect effect) implements EditResult {

    /** By the rules before cluster version 0.5. */
    public Done(long changeSequenceId) {
      this(changeSequenceId, Effect.UNKNOWN);
    }
  }

  /** No entry of this id is readable: never given, deleted, expired or trimmed. */
  record Missing() implements EditResult {}

  /** The content is not the expected one, or the request id was used before. */
  record Conflict() implements EditResult {}

  /** The store's ids come from the caller, so there is none for an announcement. */
  record NoIdForAnnouncement() implements EditResult {}
}
