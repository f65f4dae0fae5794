package io.tideline.client;

import java.util.OptionalLong;

/**
 * What an update gave.
 *
 * @param revision the entry's revision after it; 1 after the first update
 * @param changeSequenceId id of the CHANGE entry that tells of it, if it was announced
 * @param values the new values of the fields that a {@link FieldOperation} names; empty if the
 *     caller may not read the store. A duplicate has the sums of the first attempt, and the present
 *     values of the other fields
 * @param duplicate whether an earlier attempt had applied these {@link FieldOperation}s
 */
public record UpdateResult(
    int revision, OptionalLong changeSequenceId, Message values, boolean duplicate) {

  /** Of an update that only sets and removes fields. */
  public UpdateResult(int revision, OptionalLong changeSequenceId) {
    this(revision, changeSequenceId, Message.empty(), false);
  }
}
