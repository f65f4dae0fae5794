package io.tideline.client;

import org.jspecify.annotations.Nullable;

/**
 * How far a merge of two partitions is.
 *
 * @param merged the partition that has taken their place; null while something is waited for
 * @param waitsFor what that is, for people: a copy that moves to the nodes of the other partition;
 *     empty if it is over
 * @param mergeId names the merge that is waited for, for {@link AdminClient#mergePartitions(long,
 *     long, long)}; 0 if none has begun yet, or it is over
 */
public record MergeState(@Nullable PartitionInfo merged, String waitsFor, long mergeId) {}
