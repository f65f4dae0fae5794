package io.tideline.tools.im;

import java.util.List;

/**
 * What a search has found.
 *
 * @param hits the newest first
 * @param gaveUp whether it ended before its limit, among too many hits that the user may not read
 */
public record ImHits(List<ImHit> hits, boolean gaveUp) {

  public ImHits {
    hits = List.copyOf(hits);
  }
}
