package io.tideline.client.search;

import java.util.List;

/**
 * What a search covers.
 *
 * @param isPartial true if a partition has not answered: hits may be missing, also from the next
 *     pages, and totals are lower bounds. Only if a partial answer was allowed
 * @param partitions those that have timelines of the scope, in key order
 */
public record SearchCoverage(boolean isPartial, List<Partition> partitions) {

  public SearchCoverage {
    partitions = List.copyOf(partitions);
  }

  /** The partitions of which nothing is in the answer. */
  public List<Partition> missing() {
    return partitions.stream().filter(partition -> partition.answer() != Answer.COMPLETE).toList();
  }

  /**
   * What one partition has answered.
   *
   * @param position with COMPLETE, the index in its log up to which every write is in the answer
   * @param detail otherwise why, for people; given for the first 20 such partitions
   */
  public record Partition(long partitionId, Answer answer, long position, String detail) {}

  /** Whether a partition has answered, or why not. */
  public enum Answer {
    COMPLETE,
    /** It did not finish in time. */
    TIMED_OUT,
    /** No replica answered. */
    UNAVAILABLE,
    /** No replica that answered has an index with the fields of the search yet. */
    REBUILDING,
    /** A reason that this client is too old to know. */
    UNKNOWN
  }
}
