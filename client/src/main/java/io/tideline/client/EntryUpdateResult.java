package io.tideline.client;

import java.util.OptionalLong;

/**
 * What an update of an entry gave, with the values of its operations.
 *
 * @param revision as {@link UpdateResult#revision}
 * @param changeSequenceId as {@link UpdateResult#changeSequenceId}
 * @param values the new values of the fields that a {@link FieldOperation} names; empty if the
 *     caller may not read the store. A duplicate has the sums of the first attempt, and the present
 *     values of the other fields
 * @param duplicate whether an earlier attempt had applied these {@link FieldOperation}s
 */
public record EntryUpdateResult(
    int revision, OptionalLong changeSequenceId, Message values, boolean duplicate) {}
