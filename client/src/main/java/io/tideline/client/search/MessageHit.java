package io.tideline.client.search;

import io.tideline.client.Entry;
import io.tideline.client.TimelineKey;
import java.util.List;

/**
 * A message that was found.
 *
 * @param timeline where it is
 * @param entry as a read would return it
 * @param score only if the hits are sorted by it; else 0
 * @param highlights if they were asked for, one for each TEXT field that has matched
 * @param before the entries before it that were asked for, of all kinds, by rising id
 * @param after likewise those after it
 * @param neighboursCut true if some of those are left out because they have more than 256 KiB
 */
public record MessageHit(
    TimelineKey timeline,
    Entry entry,
    float score,
    List<Highlight> highlights,
    List<Entry> before,
    List<Entry> after,
    boolean neighboursCut) {
  public MessageHit {
    highlights = List.copyOf(highlights);
    before = List.copyOf(before);
    after = List.copyOf(after);
  }
}
