package io.tideline.server.command.result;

/** What an append gave. Everything but {@link Appended} wrote nothing. */
public sealed interface AppendResult extends CommandResult
    permits AppendResult.Appended,
        AppendResult.ConditionFailed,
        AppendResult.MessageKeyReused,
        AppendResult.DedupWindowExpired,
        AppendResult.TimeExpired,
        AppendResult.IdRequired,
        AppendResult.NotAMember,
        AppendResult.AgainstRules,
        AppendResult.Banned,
        AppendResult.Ended,
        AppendResult.Backlogged,
        AppendResult.TooManyEntries,
        Restoring {

  /**
   * The entry is in the timeline.
   *
   * @param sequenceId id given to the entry
   * @param previousSequenceId the timeline's last id before it, 0 if it is the first
   * @param appendTimeMillis the time that the entry bears, milliseconds since the epoch
   * @param duplicate true if this message key was appended before: the other fields tell of that
   *     append, and nothing was written now
   * @param dedupSinceMillis appends before this time are outside the dedup window; 0 without a
   *     message key
   */
  record Appended(
      long sequenceId,
      long previousSequenceId,
      long appendTimeMillis,
      boolean duplicate,
      long dedupSinceMillis)
      implements AppendResult {}

  /** The timeline's last id is not the expected one. */
  record ConditionFailed(long expectedLastSequenceId, long lastSequenceId)
      implements AppendResult {}

  /** The message key belongs to another message, whose id and time these are. */
  record MessageKeyReused(long sequenceId, long appendTimeMillis) implements AppendResult {}

  /**
   * The first attempt is older than what is remembered, so nobody knows whether it succeeded.
   *
   * @param dedupSinceMillis attempts since this time are recognised
   */
  record DedupWindowExpired(long firstAttemptTimeMillis, long dedupSinceMillis)
      implements AppendResult {}

  /**
   * The store's TTL would keep an entry of its own time, but an earlier TTL has expired that time.
   * Expiry never goes back, so nobody could read the entry.
   */
  record TimeExpired(long appendTimeMillis, long expireBeforeMillis) implements AppendResult {}

  /** A MANUAL store takes entries with {@code Command.Put} only. */
  record IdRequired() implements AppendResult {}

  /** The sender is not a member of the conversation, or that is being erased. */
  record NotAMember() implements AppendResult {}

  /** The store's rules refuse the sender, or else the conversation's meta. */
  record AgainstRules(boolean isOfMeta) implements AppendResult {}

  /** The message names a banned user as its sender. From cluster version 0.8. */
  record Banned() implements AppendResult {}

  /** The conversation was closed or dissolved. */
  record Ended() implements AppendResult {}

  /** So many entries of the conversation wait for delivery. */
  record Backlogged(long entries, long entriesMax) implements AppendResult {}

  /**
   * The timeline gets more entries than one may. This one never entered the log: it is the
   * partition's leader that says so, and not the state.
   *
   * @param perSecond entries that come for the timeline
   * @param perSecondMax how many of them are taken
   * @param retryAfterMillis when this one may be tried again
   */
  record TooManyEntries(long perSecond, long perSecondMax, long retryAfterMillis)
      implements AppendResult {}
}
