package io.tideline.client;

import io.tideline.client.search.Query;
import io.tideline.client.search.SearchScope;
import io.tideline.proto.v1.BoolQuery;
import io.tideline.proto.v1.PatternQuery;
import io.tideline.proto.v1.RangeQuery;
import io.tideline.proto.v1.TimelineList;
import java.util.List;

/** Queries and scopes to the wire. */
final class WireQueries {

  private WireQueries() {}

  static io.tideline.proto.v1.Query toWire(Query query) {
    return toWire(query, 1);
  }

  private static io.tideline.proto.v1.Query toWire(Query query, int depth) {
    if (depth > Limits.QUERY_DEPTH_MAX) {
      throw new IllegalArgumentException(
          "the query is nested deeper than " + Limits.QUERY_DEPTH_MAX + " levels; flatten it");
    }
    var out = io.tideline.proto.v1.Query.newBuilder();
    switch (query) {
      case Query.SearchBox q ->
          out.getSearchBoxBuilder().setField(q.field()).setText(q.text()).setPrefix(q.isPrefix());
      case Query.Match q ->
          out.getMatchBuilder()
              .setField(q.field())
              .setText(q.text())
              .setMinimumMatch(q.minimumMatch())
              .setPrefix(q.isPrefix());
      case Query.Phrase q ->
          out.getPhraseBuilder().setField(q.field()).setText(q.text()).setSlop(q.slop());
      case Query.Terms q ->
          out.getTermsBuilder()
              .setField(q.field())
              .addAllValues(q.values().stream().map(WireValues::toWire).toList());
      case Query.Range q -> out.setRange(range(q));
      case Query.Prefix q -> out.setPrefix(pattern(q.field(), q.prefix()));
      case Query.Suffix q -> out.setSuffix(pattern(q.field(), q.suffix()));
      case Query.Wildcard q -> out.setWildcard(pattern(q.field(), q.pattern()));
      case Query.Exists q -> out.setExists(q.field());
      case Query.GeoDistance q ->
          out.getGeoDistanceBuilder()
              .setField(q.field())
              .setCenter(WireValues.toWire(q.center()))
              .setMeters(q.meters());
      case Query.GeoBox q ->
          out.getGeoBoxBuilder()
              .setField(q.field())
              .setSouthWest(WireValues.toWire(q.southWest()))
              .setNorthEast(WireValues.toWire(q.northEast()));
      case Query.Bool q -> out.setBool(bool(q, depth + 1));
      case Query.All _ -> {}
    }
    return out.build();
  }

  private static RangeQuery range(Query.Range range) {
    RangeQuery.Builder out = RangeQuery.newBuilder().setField(range.field());
    range
        .lower()
        .ifPresent(b -> out.setFrom(WireValues.toWire(b.value())).setExcludeFrom(!b.inclusive()));
    range
        .upper()
        .ifPresent(b -> out.setTo(WireValues.toWire(b.value())).setExcludeTo(!b.inclusive()));
    return out.build();
  }

  private static PatternQuery pattern(String field, String pattern) {
    return PatternQuery.newBuilder().setField(field).setPattern(pattern).build();
  }

  private static BoolQuery bool(Query.Bool bool, int depth) {
    BoolQuery.Builder out =
        BoolQuery.newBuilder()
            .addAllMust(toWire(bool.must(), depth))
            .addAllFilter(toWire(bool.filter(), depth))
            .addAllMustNot(toWire(bool.mustNot(), depth))
            .addAllShould(toWire(bool.should(), depth));
    if (!bool.should().isEmpty()) {
      out.setMinimumShouldMatch(bool.minimumShouldMatch());
    }
    return out.build();
  }

  private static List<io.tideline.proto.v1.Query> toWire(List<Query> queries, int depth) {
    return queries.stream().map(query -> toWire(query, depth)).toList();
  }

  static io.tideline.proto.v1.SearchScope toWire(SearchScope scope) {
    var out = io.tideline.proto.v1.SearchScope.newBuilder();
    switch (scope) {
      case SearchScope.Timelines s ->
          out.setTimelines(
              TimelineList.newBuilder()
                  .addAllTimelines(s.timelines().stream().map(WireValues::toWire).toList()));
      case SearchScope.Prefix s -> out.setPrefix(WireValues.toWire(s.leadingFields()));
      case SearchScope.ByMeta s ->
          out.getMetaBuilder().setStore(s.store()).setQuery(toWire(s.query()));
      case SearchScope.WholeStore _ -> {}
    }
    return out.build();
  }
}
