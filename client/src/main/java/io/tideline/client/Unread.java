package io.tideline.client;

/**
 * What a reader has not consumed of a timeline.
 *
 * @param count the messages after the cursor that can be read and were not recalled. Exact unless
 *     {@link #isCapped}
 * @param lastSequenceId the timeline's last id, 0 if it never had an entry
 * @param cursorSequenceId the last consumed id, 0 if none was committed
 * @param uncheckedCount so many of {@code count} were not looked at, because counting reached its
 *     cap. In a DENSE store these are all remaining ids; in other stores more entries may follow
 */
public record Unread(long count, long lastSequenceId, long cursorSequenceId, long uncheckedCount) {

  /** Whether counting stopped before the end. Show {@link #atLeast} with a "+" then. */
  public boolean isCapped() {
    return uncheckedCount > 0;
  }

  /** How many are unread for certain; {@link #count} unless counting was capped. */
  public long atLeast() {
    return count - uncheckedCount;
  }
}
