package io.tideline.lab.torture;

import java.util.List;

/**
 * What the checker of searches found.
 *
 * @param checked searches that were answered
 * @param due messages that they had to find
 * @param missed those of them that they did not
 * @param wrongHits hits that came twice, were not asked for, never written, refused, somewhere else
 *     than they were written, or trimmed before the search began
 * @param indexMismatches in the end, over all nodes: rows that are not found, and hits too many
 * @param examples some of the findings, for people
 */
record SearchVerdict(
    long checked,
    long due,
    long missed,
    long wrongHits,
    long indexMismatches,
    List<String> examples) {

  boolean isGood() {
    return missed == 0 && wrongHits == 0 && indexMismatches == 0;
  }
}
