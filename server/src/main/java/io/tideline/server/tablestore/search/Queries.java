package io.tideline.server.tablestore.search;

import com.google.protobuf.Parser;
import io.tideline.proto.internal.tablestore.SearchBody;
import io.tideline.proto.internal.tablestore.SearchQuery;
import io.tideline.proto.v1.BoolQuery;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.MatchQuery;
import io.tideline.proto.v1.PatternQuery;
import io.tideline.proto.v1.PhraseQuery;
import io.tideline.proto.v1.Query;
import io.tideline.server.tablestore.wire.OtsException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes the search service's query of one of Tablestore's.
 *
 * <p>Threading: confined.
 */
final class Queries {

  static final Query ALL = Query.getDefaultInstance();
  static final Query NONE =
      Query.newBuilder().setBool(BoolQuery.newBuilder().addMustNot(ALL)).build();

  /** The service's limit. It bounds the recursion here too. */
  private static final int DEPTH_MAX = 10;

  private static final Pattern MINIMUM = Pattern.compile("(-?\\d{1,6})(%?)");
  private static final Pattern WILDCARD_SIGN = Pattern.compile("[*?\\\\]");

  private final SearchIndex index;
  private final boolean isScored;
  private boolean matchesText;
  private boolean ignoresWeight;

  /**
   * @param isScored whether rows are sorted by score; else a weight changes no order
   */
  Queries(SearchIndex index, boolean isScored) {
    this.index = index;
    this.isScored = isScored;
  }

  Query of(SearchBody body) {
    Query query = body.hasQuery() ? of(body.getQuery(), 1) : ALL;
    return body.getFilter().hasQuery()
        ? of(BoolQuery.newBuilder().addMust(query).addFilter(of(body.getFilter().getQuery(), 1)))
        : query;
  }

  /**
   * Whether the rows of the query that was made deserve scores in any order. Clients expect NaN of
   * a query that only filters.
   */
  boolean hasRelevance() {
    return matchesText && !ignoresWeight;
  }

  private Query of(SearchQuery query, int depth) {
    if (depth > DEPTH_MAX) {
      throw OtsException.invalid("The query is nested deeper than " + DEPTH_MAX + " levels.");
    }
    if (!query.hasType()) {
      throw OtsException.invalid("A query is of no known type.");
    }
    return switch (query.getType()) {
      case MATCH_ALL -> ALL;
      case MATCH -> match(body(SearchQuery.Match.parser(), query));
      case MATCH_PHRASE -> phrase(text(query));
      case PREFIX -> prefix(text(query));
      case SUFFIX -> suffix(text(query));
      case WILDCARD -> wildcard(text(query));
      case EXISTS -> exists(index.field(text(query).getField()));
      case TERM, TERMS -> terms(body(SearchQuery.Terms.parser(), query));
      case RANGE -> ValueQueries.range(index, body(SearchQuery.Range.parser(), query));
      case BOOL -> bool(body(SearchQuery.Bool.parser(), query), depth);
      case CONST_SCORE -> {
        SearchQuery inner = body(SearchQuery.Wrapper.parser(), query).getQuery();
        yield of(BoolQuery.newBuilder().addMust(ALL).addFilter(of(inner, depth + 1)));
      }
      case GEO_BOUNDING_BOX -> GeoQueries.box(index, body(SearchQuery.GeoBox.parser(), query));
      case GEO_DISTANCE ->
          GeoQueries.distance(index, body(SearchQuery.GeoDistance.parser(), query));
      case GEO_POLYGON -> GeoQueries.polygon(index, body(SearchQuery.GeoPolygon.parser(), query));
      case FUNCTION_SCORE, FUNCTIONS_SCORE, NESTED, KNN_VECTOR, DIS_MAX ->
          throw OtsException.unsupported("the query " + query.getType());
    };
  }

  private static Query of(BoolQuery.Builder bool) {
    return Query.newBuilder().setBool(bool).build();
  }

  private static <M> M body(Parser<M> parser, SearchQuery query) {
    return Embedded.parse(parser, query.getBody(), query.getType() + " query");
  }

  private SearchQuery.Text text(SearchQuery query) {
    SearchQuery.Text text = body(SearchQuery.Text.parser(), query);
    requireNoWeight(text.getWeight());
    return text;
  }

  private void requireNoWeight(float weight) {
    if (isScored && weight != 1) {
      throw OtsException.unsupported("the weight of a query");
    }
    ignoresWeight |= weight != 1;
  }

  private Query terms(SearchQuery.Terms terms) {
    requireNoWeight(terms.getWeight());
    return ValueQueries.terms(index, terms);
  }

  private Query match(SearchQuery.Match match) {
    requireNoWeight(match.getWeight());
    IndexField field = index.field(match.getField());
    if (field.getType() != IndexFieldType.INDEX_FIELD_TYPE_TEXT) {
      return ValueQueries.equal(field, match.getText());
    }
    matchesText = true;
    String minimum =
        match.hasMinimumText() ? match.getMinimumText() : Integer.toString(match.getMinimum());
    if (!minimum.matches("\\d{1,6}")) {
      throw OtsException.unsupported("a minimumShouldMatch of '" + minimum + "' in a match query");
    }
    boolean needsAll = match.getOperator() == SearchQuery.Match.Operator.AND;
    return Query.newBuilder()
        .setMatch(
            MatchQuery.newBuilder()
                .setField(field.getName())
                .setText(match.getText())
                .setEachWord(true)
                .setInnerWords(index.isMaxWord(match.getField()))
                .setMinimumMatch(needsAll ? 0 : Math.max(1, Integer.parseInt(minimum))))
        .build();
  }

  private Query phrase(SearchQuery.Text phrase) {
    IndexField field = index.field(phrase.getField());
    if (field.getType() != IndexFieldType.INDEX_FIELD_TYPE_TEXT) {
      return ValueQueries.equal(field, phrase.getText());
    }
    matchesText = true;
    return Query.newBuilder()
        .setPhrase(
            PhraseQuery.newBuilder()
                .setField(field.getName())
                .setText(phrase.getText())
                .setSlop(phrase.getSlop()))
        .build();
  }

  private Query prefix(SearchQuery.Text prefix) {
    return prefix.getText().isEmpty()
        ? exists(index.field(prefix.getField()))
        : Query.newBuilder().setPrefix(pattern(prefix)).build();
  }

  private Query suffix(SearchQuery.Text suffix) {
    if (index.field(suffix.getField()).getSuffixes() && !suffix.getText().isEmpty()) {
      return Query.newBuilder().setSuffix(pattern(suffix)).build();
    }
    String escaped = WILDCARD_SIGN.matcher(suffix.getText()).replaceAll("\\\\$0");
    return wildcard(suffix.toBuilder().setText("*" + escaped).build());
  }

  private Query wildcard(SearchQuery.Text wildcard) {
    return Query.newBuilder().setWildcard(pattern(wildcard).setAllowScan(true)).build();
  }

  private PatternQuery.Builder pattern(SearchQuery.Text text) {
    return PatternQuery.newBuilder()
        .setField(index.field(text.getField()).getName())
        .setPattern(text.getText());
  }

  private static Query exists(IndexField field) {
    return Query.newBuilder().setExists(field.getName()).build();
  }

  private Query bool(SearchQuery.Bool bool, int depth) {
    requireNoWeight(bool.getWeight());
    BoolQuery.Builder all = BoolQuery.newBuilder();
    bool.getMustList().forEach(part -> all.addMust(of(part, depth + 1)));
    bool.getFilterList().forEach(part -> all.addFilter(of(part, depth + 1)));
    bool.getMustNotList().forEach(part -> all.addMustNot(of(part, depth + 1)));
    bool.getShouldList().forEach(part -> all.addShould(of(part, depth + 1)));
    int minimum = minimum(bool);
    // Beside any other condition, those of should are optional unless a minimum is given.
    if (all.getMustCount() + all.getFilterCount() + all.getMustNotCount() == 0) {
      minimum = Math.max(minimum, Math.min(1, all.getShouldCount()));
    }
    return minimum > all.getShouldCount() ? NONE : of(all.setMinimumShouldMatch(minimum));
  }

  /** A count or a percentage. A negative one says how many may fail. */
  private static int minimum(SearchQuery.Bool bool) {
    String text =
        bool.hasMinimumText() ? bool.getMinimumText() : Integer.toString(bool.getMinimum());
    Matcher parts = MINIMUM.matcher(text);
    if (!parts.matches()) {
      throw OtsException.unsupported("a minimumShouldMatch of '" + text + "'");
    }
    long given = Long.parseLong(parts.group(1));
    long count = parts.group(2).isEmpty() ? given : given * bool.getShouldCount() / 100;
    return Math.clamp(given < 0 ? bool.getShouldCount() + count : count, 0, Integer.MAX_VALUE);
  }
}
