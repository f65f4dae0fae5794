package io.tideline.lsm;

/**
 * Where the rows of a timeline end and begin.
 *
 * @param firstRetainedSequenceId see {@link ReadView#firstRetainedSequenceId}
 */
public record TimelineBounds(TimelineHead head, long firstRetainedSequenceId) {}
