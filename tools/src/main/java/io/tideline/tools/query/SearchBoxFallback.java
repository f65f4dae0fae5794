package io.tideline.tools.query;

import io.tideline.client.ErrorCode;
import io.tideline.client.TidelineException;
import io.tideline.client.search.Query;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Searches with matches where cluster version 0.2 refuses search boxes. */
public final class SearchBoxFallback {
  private SearchBoxFallback() {}

  /**
   * Runs a search, and once more without boxes if it is refused. Asking for the cluster's version
   * first would need the permission to monitor.
   *
   * @param search passes each of its queries through the operator that it is given
   */
  public static <T> T run(Function<UnaryOperator<Query>, T> search) {
    try {
      return search.apply(UnaryOperator.identity());
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.FEATURE_NOT_ACTIVE) {
        throw refused;
      }
      return search.apply(SearchBoxFallback::withoutBoxes);
    }
  }

  private static Query withoutBoxes(Query query) {
    if (query instanceof Query.Bool bool) {
      return new Query.Bool(
          withoutBoxes(bool.must()),
          withoutBoxes(bool.filter()),
          withoutBoxes(bool.mustNot()),
          withoutBoxes(bool.should()),
          bool.minimumShouldMatch());
    }
    return query instanceof Query.SearchBox box ? matches(box) : query;
  }

  private static List<Query> withoutBoxes(List<Query> queries) {
    return queries.stream().map(SearchBoxFallback::withoutBoxes).toList();
  }

  /** Only the last word of a match can be a prefix, so each "word*" ends one. */
  private static Query matches(Query.SearchBox box) {
    String text = box.isPrefix() ? box.text() + "*" : box.text();
    List<Query> parts =
        Arrays.stream(text.split("(?<=\\*)\\s+")).map(words -> match(box.field(), words)).toList();
    return parts.size() == 1 ? parts.getFirst() : Query.and(parts);
  }

  private static Query match(String field, String words) {
    Query.Match match = Query.match(field, words);
    return words.endsWith("*") ? match.prefix() : match;
  }
}
