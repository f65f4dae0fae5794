package io.tideline.client;

import java.util.OptionalLong;

/**
 * A part of what was asked for that is gone for good: expired, trimmed or beyond retention. For an
 * end user also ids that are not his; then there may be entries below it.
 *
 * @param timeline the timeline
 * @param askedFrom the smallest of its ids that was asked for; empty if the scan asked from the
 *     first or from a time
 * @param firstRetainedSequenceId the smallest id above it that is still there; last + 1 if nothing
 *     is
 */
public record Gap(TimelineKey timeline, OptionalLong askedFrom, long firstRetainedSequenceId) {}
