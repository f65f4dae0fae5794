package io.tideline.client.search;

/**
 * One key of the order of hits. Hits without the field come last. Of a list the smallest value
 * counts when ascending, the largest when descending.
 *
 * @param field one that is not TEXT or GEO_POINT, or "_time", "_id", "_timeline", "_score"
 * @param isDescending whether the largest comes first
 */
public record SortKey(String field, boolean isDescending) {

  public static SortKey ascending(String field) {
    return new SortKey(field, false);
  }

  public static SortKey descending(String field) {
    return new SortKey(field, true);
  }

  /** By score, which hits then tell: BM25, by the statistics of each partition. */
  public static SortKey bestFirst() {
    return descending(IndexField.SCORE);
  }
}
