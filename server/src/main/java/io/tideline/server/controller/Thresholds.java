package io.tideline.server.controller;

import java.time.Duration;

/**
 * When a node acts by itself. They may change while it runs, so their users ask for them each time.
 *
 * @param dropGrace how long a dropped store keeps its data
 * @param splitBytes size of files above which a partition is split; 0 for never
 * @param splitLoad load above which one is, as {@link io.tideline.server.replica.PartitionLoad}
 *     counts it; 0 for never
 * @param timelineEntriesMax entries a second that one timeline may get; 0 for any number
 * @param costlyWritesPercent of a partition's time, for writes whose apply may take long
 * @param replaceAfter how long a node is silent before its copies are made elsewhere; 0 for ever
 * @param mergeAfter how long neighbours are small and quiet before they are merged; 0 for never
 * @param mergeAbandonedAfter how long a merge stays undecided before the catalog's leader takes it
 *     over
 */
public record Thresholds(
    Duration dropGrace,
    long splitBytes,
    long splitLoad,
    long timelineEntriesMax,
    int costlyWritesPercent,
    Duration replaceAfter,
    Duration mergeAfter,
    Duration mergeAbandonedAfter) {

  /** With the usual time for abandoned merges, which has no setting. */
  public Thresholds(
      Duration dropGrace,
      long splitBytes,
      long splitLoad,
      long timelineEntriesMax,
      int costlyWritesPercent,
      Duration replaceAfter,
      Duration mergeAfter) {
    this(
        dropGrace,
        splitBytes,
        splitLoad,
        timelineEntriesMax,
        costlyWritesPercent,
        replaceAfter,
        mergeAfter,
        Duration.ofMillis(PartitionMerges.ABANDONED_MILLIS));
  }
}
