package io.tideline.lab.torture;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * What a long run has done, and what it has found.
 *
 * <p>Threading: safe for many threads.
 */
final class Tally {

  /** Findings that are told in words; the count has all. */
  private static final int EXAMPLES_MAX = 200;

  private final Consumer<String> diary;
  private final Map<String, Long> counts = new TreeMap<>();
  private final List<String> examples = new ArrayList<>();
  private long findings;

  /**
   * @param diary told each finding at once
   */
  Tally(Consumer<String> diary) {
    this.diary = diary;
  }

  synchronized void add(String what, long count) {
    counts.merge(what, count, Long::sum);
  }

  synchronized long count(String what) {
    return counts.getOrDefault(what, 0L);
  }

  synchronized Map<String, Long> counts() {
    return new TreeMap<>(counts);
  }

  /** Notes a broken promise. */
  synchronized void find(String finding) {
    if (++findings <= EXAMPLES_MAX) {
      examples.add(finding);
      diary.accept("FINDING: " + finding);
    }
  }

  synchronized long findings() {
    return findings;
  }

  synchronized List<String> examples() {
    return List.copyOf(examples);
  }
}
