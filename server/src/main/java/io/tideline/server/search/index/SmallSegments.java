package io.tideline.server.search.index;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Which of the small segments that refreshes leave become one. A search pays for each of them as
 * for a large one. Lucene's tiers would take them all for equal, and rewrite the largest every few
 * refreshes.
 */
final class SmallSegments {
  static final long BYTES_MAX = 1 << 20;

  private static final int COUNT_MAX = 5;

  /** A segment waits until the smaller ones together are such a part of it. */
  private static final int GROWTH = 3;

  private SmallSegments() {}

  /**
   * Empty if no merge is due.
   *
   * @param bytes of each small segment that is not being merged
   * @param wantsOne whether all are to become one
   */
  static <S> List<S> toMerge(Map<S, Long> bytes, boolean wantsOne) {
    if (bytes.size() <= (wantsOne ? 1 : COUNT_MAX)) {
      return List.of();
    }
    List<S> chosen = new ArrayList<>();
    long sum = 0;
    for (Map.Entry<S, Long> segment :
        bytes.entrySet().stream().sorted(Map.Entry.comparingByValue()).toList()) {
      if (!wantsOne && chosen.size() >= 2 && segment.getValue() > GROWTH * sum) {
        break;
      }
      chosen.add(segment.getKey());
      sum += segment.getValue();
    }
    return chosen;
  }
}
