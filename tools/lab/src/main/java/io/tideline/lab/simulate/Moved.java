package io.tideline.lab.simulate;

/**
 * What was moved because of load, beside the {@link FairMinimum fewest bytes} that would have done.
 * Each time in which load stays as it is counts by itself: a good one does not make up for another.
 *
 * @param bytes of all times
 * @param minimum of all times, but of none more than was moved: some end before all is done
 * @param ratio of the worst time in which something had to move; 0 if there was none
 * @param needlessBytes of the times in which nothing had to
 */
record Moved(long bytes, double minimum, double ratio, long needlessBytes) {

  static final Moved NOTHING = new Moved(0, 0, 0, 0);

  /** With one more time. */
  Moved and(long moved, double fewest) {
    return new Moved(
        bytes + moved,
        minimum + Math.min(fewest, moved),
        fewest == 0 ? ratio : Math.max(ratio, moved / fewest),
        fewest == 0 ? needlessBytes + moved : needlessBytes);
  }
}
