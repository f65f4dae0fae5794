package io.tideline.client.search;

import java.util.List;

/**
 * What an aggregation has found.
 *
 * @param groups all of them, by their keys ascending; those without the field last
 * @param total messages or metas that were found
 * @param coverage which partitions have answered
 */
public record AggregateResult(List<Group> groups, long total, SearchCoverage coverage) {
  public AggregateResult {
    groups = List.copyOf(groups);
  }
}
