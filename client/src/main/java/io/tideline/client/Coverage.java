package io.tideline.client;

/**
 * What a read covers. Every read says it, so that an application never mistakes a part for the
 * whole.
 *
 * @param status whether the read is complete
 * @param lastSequenceId largest id ever given in the timeline, 0 if it never had an entry
 * @param firstRetainedSequenceId smallest id still readable; last + 1 if nothing is retained
 * @param nextSequenceId where to read on in the direction of the read: forward the first id not yet
 *     covered, backward the largest
 * @param timelineExists whether the timeline has, or ever had, an entry
 * @param hasMore whether entries beyond {@code nextSequenceId} may exist
 * @param epoch rises when the timeline is deleted or restored. If it is another one than before,
 *     forget what you have kept of the timeline
 * @param rewound whether a forward read began after an id that the timeline has lost in a restore:
 *     the reader has entries that no longer exist. A tail or sync also sets it when it goes back to
 *     the first entry, because the timeline was erased or its store was made again
 */
public record Coverage(
    CoverageStatus status,
    long lastSequenceId,
    long firstRetainedSequenceId,
    long nextSequenceId,
    boolean timelineExists,
    boolean hasMore,
    long epoch,
    boolean rewound) {

  /** Of a read that is not {@link #rewound}. */
  public Coverage(
      CoverageStatus status,
      long lastSequenceId,
      long firstRetainedSequenceId,
      long nextSequenceId,
      boolean timelineExists,
      boolean hasMore,
      long epoch) {
    this(
        status,
        lastSequenceId,
        firstRetainedSequenceId,
        nextSequenceId,
        timelineExists,
        hasMore,
        epoch,
        false);
  }

  /** True if the read began below what is retained: some of what was asked for is gone for good. */
  public boolean isTrimmed() {
    return status == CoverageStatus.TRIMMED;
  }
}
