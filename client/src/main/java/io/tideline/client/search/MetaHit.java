package io.tideline.client.search;

import io.tideline.client.Meta;
import java.util.List;

/**
 * A timeline that was found by its meta.
 *
 * @param meta as a read would return it
 * @param score only if the hits are sorted by it; else 0
 * @param highlights if they were asked for, one for each TEXT field that has matched
 */
public record MetaHit(Meta meta, float score, List<Highlight> highlights) {
  public MetaHit {
    highlights = List.copyOf(highlights);
  }
}
