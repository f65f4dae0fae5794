package io.tideline.server.search.query;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FIELD_TYPE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVERTED_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_FINITE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_DEEP;
import static io.tideline.server.search.query.SearchFields.BOOL;
import static io.tideline.server.search.query.SearchFields.DATE;
import static io.tideline.server.search.query.SearchFields.DOUBLE;
import static io.tideline.server.search.query.SearchFields.GEO_POINT;
import static io.tideline.server.search.query.SearchFields.KEYWORD;
import static io.tideline.server.search.query.SearchFields.LONG;
import static io.tideline.server.search.query.SearchFields.TEXT;

import io.tideline.proto.v1.BoolQuery;
import io.tideline.proto.v1.GeoBoxQuery;
import io.tideline.proto.v1.GeoDistanceQuery;
import io.tideline.proto.v1.GeoPoint;
import io.tideline.proto.v1.GeoPolygonQuery;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.RangeQuery;
import io.tideline.proto.v1.TermsQuery;
import io.tideline.proto.v1.Value;
import io.tideline.server.identifier.Tuples;
import io.tideline.server.search.index.FieldSource;
import io.tideline.server.search.index.Fields;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.lucene.document.DoubleField;
import org.apache.lucene.document.KeywordField;
import org.apache.lucene.document.LatLonPoint;
import org.apache.lucene.document.LongField;
import org.apache.lucene.document.NumericDocValuesField;
import org.apache.lucene.geo.GeoEncodingUtils;
import org.apache.lucene.geo.Polygon;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.FieldExistsQuery;
import org.apache.lucene.search.MatchAllDocsQuery;
import org.apache.lucene.search.MatchNoDocsQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.TermRangeQuery;
import org.apache.lucene.util.BytesRef;

/**
 * Checks one query of the contract and makes Lucene's of it. Words and patterns are {@link
 * TextQueries}'.
 *
 * <p>Threading: confined.
 */
final class QueryCompiler {

  /** More than lies between any two places. */
  private static final long METERS_MAX = 40_000_000;

  private final SearchFields fields;
  private final Clauses clauses;
  private final TextQueries texts;

  QueryCompiler(SearchFields fields, Clauses clauses) {
    this.fields = fields;
    this.clauses = clauses;
    this.texts = new TextQueries(clauses);
  }

  /**
   * @throws InvalidSearchException if it breaks a rule
   */
  Query compile(io.tideline.proto.v1.Query query) {
    return compile("query", query, 1, true);
  }

  /** What is to be highlighted of the query that was compiled. */
  Map<IndexField, Set<Query>> marks() {
    return texts.marks();
  }

  /**
   * @param isWanted false below a must_not: such words are not highlighted
   */
  private Query compile(
      String parent, io.tideline.proto.v1.Query query, int depth, boolean isWanted) {
    if (depth > SearchLimits.DEPTH_MAX) {
      throw new InvalidSearchException(
          ERROR_REASON_TOO_DEEP,
          "query",
          "more than " + SearchLimits.DEPTH_MAX + " levels",
          SearchLimits.DEPTH_MAX + " levels",
          "is nested deeper than " + SearchLimits.DEPTH_MAX + " levels; flatten it");
    }
    clauses.add(1);
    String path = parent + "." + query.getKindCase().name().toLowerCase(Locale.ROOT);
    return switch (query.getKindCase()) {
      case MATCH ->
          texts.match(
              path, field(path, query.getMatch().getField(), TEXT), query.getMatch(), isWanted);
      case SEARCH_BOX ->
          texts.searchBox(
              field(path, query.getSearchBox().getField(), TEXT), query.getSearchBox(), isWanted);
      case PHRASE ->
          texts.phrase(
              path, field(path, query.getPhrase().getField(), TEXT), query.getPhrase(), isWanted);
      case PREFIX ->
          texts.prefix(
              path + ".pattern",
              field(path, query.getPrefix().getField(), KEYWORD, TEXT),
              query.getPrefix().getPattern(),
              isWanted);
      case SUFFIX ->
          texts.suffix(
              path,
              field(path, query.getSuffix().getField(), KEYWORD),
              query.getSuffix().getPattern());
      case WILDCARD ->
          texts.wildcard(
              path + ".pattern",
              field(path, query.getWildcard().getField(), KEYWORD, TEXT),
              query.getWildcard(),
              isWanted);
      case TERMS ->
          query.getTerms().getWords()
              ? words(path, query.getTerms(), isWanted)
              : terms(path, query.getTerms());
      case RANGE -> range(path, query.getRange());
      case EXISTS -> new FieldExistsQuery(fields.find(path, query.getExists()).getName());
      case BOOL -> bool(path, query.getBool(), depth, isWanted);
      case GEO_DISTANCE -> clauses.collecting(distance(path, query.getGeoDistance()));
      case GEO_BOX -> clauses.collecting(box(path, query.getGeoBox()));
      case GEO_POLYGON -> clauses.collecting(polygon(path, query.getGeoPolygon()));
      case KIND_NOT_SET -> MatchAllDocsQuery.INSTANCE;
    };
  }

  private IndexField field(String path, String name, IndexFieldType... types) {
    String kind = path.substring(path.lastIndexOf('.') + 1);
    return fields.require(path + ".field", name, "a " + kind + " query", types);
  }

  private Query bool(String path, BoolQuery bool, int depth, boolean isWanted) {
    int minimum =
        bool.hasMinimumShouldMatch()
            ? bool.getMinimumShouldMatch()
            : Math.min(1, bool.getShouldCount());
    InvalidSearchException.requireRange(
        path + ".minimum_should_match",
        minimum,
        0,
        bool.getShouldCount(),
        "it counts the queries in should");
    BooleanQuery.Builder all = new BooleanQuery.Builder().setMinimumNumberShouldMatch(minimum);
    add(all, path + ".must", bool.getMustList(), BooleanClause.Occur.MUST, depth, isWanted);
    add(all, path + ".filter", bool.getFilterList(), BooleanClause.Occur.FILTER, depth, isWanted);
    add(all, path + ".must_not", bool.getMustNotList(), BooleanClause.Occur.MUST_NOT, depth, false);
    add(all, path + ".should", bool.getShouldList(), BooleanClause.Occur.SHOULD, depth, isWanted);
    if (bool.getMustCount() + bool.getFilterCount() + minimum == 0) {
      all.add(MatchAllDocsQuery.INSTANCE, BooleanClause.Occur.FILTER);
    }
    return all.build();
  }

  private void add(
      BooleanQuery.Builder all,
      String path,
      List<io.tideline.proto.v1.Query> queries,
      BooleanClause.Occur occur,
      int depth,
      boolean isWanted) {
    for (int i = 0; i < queries.size(); i++) {
      all.add(compile(path + "[" + i + "]", queries.get(i), depth + 1, isWanted), occur);
    }
  }

  private Query terms(String path, TermsQuery terms) {
    IndexField field = field(path, terms.getField(), KEYWORD, LONG, DOUBLE, BOOL, DATE);
    int count = terms.getValuesCount();
    InvalidSearchException.require(count > 0, path + ".values", "give at least one");
    clauses.add(count - 1);
    String name = field.getName();
    if (field.getType() == KEYWORD) {
      List<BytesRef> keywords =
          IntStream.range(0, count)
              .mapToObj(i -> keyword(path + ".values[" + i + "]", field, terms.getValues(i)))
              .toList();
      return count == 1
          ? KeywordField.newExactQuery(name, keywords.getFirst())
          : clauses.collecting(KeywordField.newSetQuery(name, keywords));
    }
    long[] numbers =
        IntStream.range(0, count)
            .mapToLong(i -> number(path + ".values[" + i + "]", field, terms.getValues(i)))
            .toArray();
    Query whole =
        count == 1
            ? between(field, numbers[0], numbers[0])
            : SearchFields.isBuiltIn(field)
                ? NumericDocValuesField.newSlowSetQuery(name, numbers)
                : clauses.collecting(LongField.newSetQuery(name, numbers));
    return withFractions(
        field,
        whole,
        exact -> DoubleField.newSetQuery(exact, LongStream.of(numbers).asDoubleStream().toArray()));
  }

  /**
   * @param ofExact makes the same condition for a field of doubles
   */
  private static Query withFractions(
      IndexField field, Query whole, Function<String, Query> ofExact) {
    String exact = Fields.exact(field.getName());
    return field.getType() == LONG && !SearchFields.isBuiltIn(field)
        ? new FractionsQuery(exact, whole, ofExact.apply(exact))
        : whole;
  }

  private Query words(String path, TermsQuery terms, boolean isWanted) {
    IndexField field = fields.require(path + ".field", terms.getField(), "a query of words", TEXT);
    InvalidSearchException.require(
        terms.getValuesCount() > 0, path + ".values", "give at least one");
    clauses.add(terms.getValuesCount() - 1);
    BooleanQuery.Builder any = new BooleanQuery.Builder();
    for (int i = 0; i < terms.getValuesCount(); i++) {
      String word = keyword(path + ".values[" + i + "]", field, terms.getValues(i)).utf8ToString();
      any.add(texts.word(field, word, isWanted), BooleanClause.Occur.SHOULD);
    }
    return any.build();
  }

  private Query range(String path, RangeQuery range) {
    IndexField field = field(path, range.getField(), KEYWORD, LONG, DOUBLE, DATE);
    if (field.getType() == KEYWORD) {
      return keywordRange(path, field, range);
    }
    long from = range.hasFrom() ? number(path + ".from", field, range.getFrom()) : Long.MIN_VALUE;
    long to = range.hasTo() ? number(path + ".to", field, range.getTo()) : Long.MAX_VALUE;
    requireOrder(path, from <= to);
    int above = range.hasFrom() && range.getExcludeFrom() ? 1 : 0;
    int below = range.hasTo() && range.getExcludeTo() ? 1 : 0;
    if (from == to && above + below > 0) {
      return MatchNoDocsQuery.INSTANCE;
    }
    double least = above > 0 ? Math.nextUp((double) from) : (double) from;
    double most = below > 0 ? Math.nextDown((double) to) : (double) to;
    return withFractions(
        field,
        between(field, from + above, to - below),
        exact -> DoubleField.newRangeQuery(exact, least, most));
  }

  private Query keywordRange(String path, IndexField field, RangeQuery range) {
    BytesRef from = range.hasFrom() ? keyword(path + ".from", field, range.getFrom()) : null;
    BytesRef to = range.hasTo() ? keyword(path + ".to", field, range.getTo()) : null;
    requireOrder(path, from == null || to == null || from.compareTo(to) <= 0);
    if (isTuple(field)) {
      return clauses.collecting(
          TupleRange.of(field.getName(), from, to, range.getExcludeFrom(), range.getExcludeTo()));
    }
    return clauses.automaton(
        new TermRangeQuery(
            field.getName(), from, to, !range.getExcludeFrom(), !range.getExcludeTo()));
  }

  private static void requireOrder(String path, boolean isInOrder) {
    if (!isInOrder) {
      throw new InvalidSearchException(
          ERROR_REASON_INVERTED_RANGE,
          path + ".from",
          "",
          "at most to",
          "is beyond to; give the range from the smaller to the larger value");
    }
  }

  private Query between(IndexField field, long from, long to) {
    if (from > to) {
      return MatchNoDocsQuery.INSTANCE;
    }
    return SearchFields.isBuiltIn(field)
        ? NumericDocValuesField.newSlowRangeQuery(field.getName(), from, to)
        : clauses.collecting(LongField.newRangeQuery(field.getName(), from, to));
  }

  private static BytesRef keyword(String path, IndexField field, Value value) {
    if (!value.hasStringValue()) {
      throw wrongType(path, field, value, "a string");
    }
    int bytesMax = isTuple(field) ? Tuples.CHARS_MAX : Fields.KEYWORD_BYTES_MAX;
    return new BytesRef(Clauses.text(path, value.getStringValue(), bytesMax));
  }

  private static boolean isTuple(IndexField field) {
    return FieldSource.of(field.getName()) instanceof FieldSource.Tuple;
  }

  private static long number(String path, IndexField field, Value value) {
    if (!Double.isFinite(value.getDoubleValue())) {
      throw new InvalidSearchException(
          ERROR_REASON_NOT_FINITE,
          path,
          value.getDoubleValue(),
          "a finite number",
          "is " + value.getDoubleValue() + "; leave a bound unset to have none");
    }
    return (field.getType() != DOUBLE && Fields.hasFraction(value)
            ? OptionalLong.empty()
            : Fields.number(field.getType(), value))
        .orElseThrow(
            () ->
                wrongType(
                    path,
                    field,
                    value,
                    switch (field.getType()) {
                      case INDEX_FIELD_TYPE_DOUBLE -> "a double or an int64";
                      case INDEX_FIELD_TYPE_BOOL -> "a bool";
                      case INDEX_FIELD_TYPE_DATE ->
                          "milliseconds as an int64, or a string such as 2026-01-31T08:00:00Z";
                      default -> "an int64";
                    }));
  }

  private static InvalidSearchException wrongType(
      String path, IndexField field, Value value, String wanted) {
    return new InvalidSearchException(
        ERROR_REASON_FIELD_TYPE,
        path,
        value.hasStringValue()
            ? value.getStringValue()
            : value.getKindCase().name().toLowerCase(Locale.ROOT),
        wanted,
        "does not fit the %s field \"%s\"; give %s"
            .formatted(SearchFields.describe(field.getType()), field.getName(), wanted));
  }

  private Query distance(String path, GeoDistanceQuery near) {
    String name = field(path, near.getField(), GEO_POINT).getName();
    GeoPoint center = point(path + ".center", near.hasCenter(), near.getCenter());
    InvalidSearchException.requireRange(
        path + ".meters", near.getMeters(), 0, METERS_MAX, "give a distance in meters");
    return LatLonPoint.newDistanceQuery(
        name, center.getLatitude(), center.getLongitude(), near.getMeters());
  }

  private Query box(String path, GeoBoxQuery box) {
    String name = field(path, box.getField(), GEO_POINT).getName();
    GeoPoint southWest = point(path + ".south_west", box.hasSouthWest(), box.getSouthWest());
    GeoPoint northEast = point(path + ".north_east", box.hasNorthEast(), box.getNorthEast());
    if (southWest.getLatitude() > northEast.getLatitude()) {
      throw new InvalidSearchException(
          ERROR_REASON_INVERTED_RANGE,
          path + ".south_west.latitude",
          southWest.getLatitude(),
          "at most " + northEast.getLatitude(),
          "is %s, north of the %s of north_east; swap the latitudes"
              .formatted(southWest.getLatitude(), northEast.getLatitude()));
    }
    // Points are rounded down in the index. So are the edges, or a point on one would be outside.
    return LatLonPoint.newBoxQuery(
        name,
        GeoEncodingUtils.decodeLatitude(GeoEncodingUtils.encodeLatitude(southWest.getLatitude())),
        northEast.getLatitude(),
        GeoEncodingUtils.decodeLongitude(
            GeoEncodingUtils.encodeLongitude(southWest.getLongitude())),
        northEast.getLongitude());
  }

  private Query polygon(String path, GeoPolygonQuery polygon) {
    String name = field(path, polygon.getField(), GEO_POINT).getName();
    int count = polygon.getCornersCount();
    InvalidSearchException.requireRange(
        path + ".corners", count, 3, SearchLimits.CLAUSES_MAX, "give so many corners");
    clauses.add(count - 1);
    double[] latitudes = new double[count + 1];
    double[] longitudes = new double[count + 1];
    for (int i = 0; i <= count; i++) {
      GeoPoint corner = point(path + ".corners[" + i + "]", true, polygon.getCorners(i % count));
      latitudes[i] = corner.getLatitude();
      longitudes[i] = corner.getLongitude();
    }
    return LatLonPoint.newPolygonQuery(name, new Polygon(latitudes, longitudes));
  }

  private static GeoPoint point(String path, boolean present, GeoPoint point) {
    InvalidSearchException.require(present, path, "give a point");
    String whatToDo = "use WGS 84 degrees";
    InvalidSearchException.requireRange(path + ".latitude", point.getLatitude(), -90, 90, whatToDo);
    InvalidSearchException.requireRange(
        path + ".longitude", point.getLongitude(), -180, 180, whatToDo);
    return point;
  }
}
