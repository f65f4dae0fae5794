package io.tideline.client.search;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * One page of a search.
 *
 * @param <H> {@link MessageHit} or {@link MetaHit}
 * @param hits in the order asked for
 * @param nextPageToken for {@link SearchSpec#withPageToken}, safe in a URL; empty after the last
 *     page
 * @param total all hits, those of other pages too; only if an exact total was asked for
 * @param coverage which partitions have answered
 */
public record SearchResult<H>(
    List<H> hits, Optional<String> nextPageToken, OptionalLong total, SearchCoverage coverage) {
  public SearchResult {
    hits = List.copyOf(hits);
  }
}
