package io.tideline.server.service.search;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FIELD_TYPE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.IndexFieldType.INDEX_FIELD_TYPE_DOUBLE;
import static io.tideline.proto.v1.IndexFieldType.INDEX_FIELD_TYPE_GEO_POINT;
import static io.tideline.proto.v1.IndexFieldType.INDEX_FIELD_TYPE_KEYWORD;
import static io.tideline.proto.v1.IndexFieldType.INDEX_FIELD_TYPE_TEXT;
import static io.tideline.server.service.Refusals.assertRefused;
import static io.tideline.server.service.search.Searches.field;
import static io.tideline.server.service.search.Searches.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.GeoPolygonQuery;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.proto.v1.Query;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SearchPage;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fields of the identifier and of parsed strings, and the queries for them. */
final class SearchSourcesTest {

  private static final IndexSchema SOURCES =
      Searches.schema(
          field("text", INDEX_FIELD_TYPE_TEXT),
          field("tags", INDEX_FIELD_TYPE_KEYWORD),
          field("_identifier.1", INDEX_FIELD_TYPE_KEYWORD),
          field("_parsed.tags", INDEX_FIELD_TYPE_KEYWORD),
          field("_parsed.sizes", INDEX_FIELD_TYPE_DOUBLE),
          field("_parsed.at", INDEX_FIELD_TYPE_GEO_POINT));

  @TempDir private static Path directory;

  private static TestNode node;
  private static Searches store;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(directory.resolve("shared"));
    store = Searches.create(node, "sources", SOURCES, "m");
    store.append(
        "a",
        "text",
        "北京的天气",
        "tags",
        "[\"red\", null, \"blue\"]",
        "sizes",
        "[1, 2.5]",
        "at",
        "1, 1");
    store.append("a", "text", "Hello world", "tags", "red", "at", "[\"9,9\", \"50,50\"]");
    store.append("z", "text", "天气, hello", "tags", List.of("blue"), "_identifier.1", "a");
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void fieldOfTheIdentifierComesFromNowhereElse() {
    assertThat(store.names(term("_identifier.1", "a"))).containsExactlyInAnyOrder("a1", "a2");
  }

  @Test
  void fieldBeyondTheIdentifierIsRefused() {
    IndexSchema beyond = Searches.schema(field("_identifier.2", INDEX_FIELD_TYPE_KEYWORD));
    assertRefused(ERROR_REASON_INVALID_NAME, () -> Searches.create(node, "beyond", beyond));
    assertRefused(ERROR_REASON_INVALID_NAME, () -> store.alter(beyond));
  }

  @Test
  void onlyParsedFieldReadsArraysOutOfStrings() {
    assertThat(store.names(term("_parsed.tags", "red"))).containsExactlyInAnyOrder("a1", "a2");
    assertThat(store.names(term("_parsed.tags", "blue"))).containsExactlyInAnyOrder("a1", "z1");
    assertThat(store.names(term("_parsed.sizes", 2.5))).containsExactly("a1");
    assertThat(store.names(term("tags", "red"))).containsExactly("a2");
  }

  @Test
  void unreadableStringIsDirtyAndTheRestIsIndexed() {
    Searches dirty = Searches.create(node, "dirty", SOURCES);
    List<String> tags =
        List.of("[", "[\"a\"", "[\"a\"] x", "[[\"a\"]]", "[{}]", "[1]", "[\"\\ud800\"]");
    tags.forEach(tag -> dirty.append("a", "text", "kept", "tags", tag));
    List<String> places = List.of("", "91,0", "0,181", "1", "NaN,0", "1,2,3");
    places.forEach(place -> dirty.append("a", "text", "kept", "at", place));
    dirty.append("a", "text", "kept", "sizes", "[1e999]");
    dirty.append("a", "text", "kept", "sizes", "[" + "1,".repeat(40_000) + "1]");

    assertThat(dirty.total(term("_dirty", "_parsed.tags"))).isEqualTo(tags.size());
    assertThat(dirty.total(term("_dirty", "_parsed.at"))).isEqualTo(places.size());
    assertThat(dirty.total(term("_dirty", "_parsed.sizes"))).isEqualTo(2);
    assertThat(dirty.total(Searches.match("kept"))).isEqualTo(tags.size() + places.size() + 2);
  }

  @Test
  void tupleHasItsSpecifiedFormOrIsDirty() {
    String name = "_tuple.s.owner+1+id";
    Searches owned =
        Searches.create(node, "owned", Searches.schema(field(name, INDEX_FIELD_TYPE_KEYWORD)));
    owned.append("a", "owner", "foo");
    owned.append("a", "text", "without an owner");
    owned.append("a", "owner", 1.5);
    owned.append("a", "owner", "x".repeat(10_000));

    assertThat(owned.names(term(name, "CPNMU.C4.G000000000002."))).containsExactly("a1");
    assertThat(owned.names(term("_dirty", name))).containsExactlyInAnyOrder("a3", "a4");
    assertRefused(
        ErrorReason.ERROR_REASON_FIELD_TYPE,
        () -> owned.alter(Searches.schema(field(name, INDEX_FIELD_TYPE_DOUBLE))));
  }

  @Test
  void otherNamesWithAnUnderscoreAreRefused() {
    for (String name :
        List.of(
            "_identifier.0",
            "_identifier.5",
            "_identifier.11",
            "_parsed.",
            "_tuple.",
            "_tuple.1+",
            "_tuple.x.a",
            "_tuple.4")) {
      assertRefused(
          ERROR_REASON_INVALID_NAME,
          () -> store.alter(Searches.schema(field(name, INDEX_FIELD_TYPE_KEYWORD))));
    }
  }

  @Test
  void eachWordIsAPiece() {
    assertThat(store.names(eachWord("北京天气", 1))).containsExactlyInAnyOrder("a1", "z1");
    assertThat(store.names(eachWord("天气北京", 0))).containsExactly("a1");
    for (String sign : List.of(",", "+", "^", "～")) {
      assertThat(store.names(eachWord("world" + sign + "hello", 0))).containsExactly("a2");
    }
  }

  @Test
  void termsFindWords() {
    assertThat(store.names(words("text", "world", "北京"))).containsExactlyInAnyOrder("a1", "a2");
    assertThat(store.names(words("text", "hello world", "hell", ""))).isEmpty();
    assertRefused(ERROR_REASON_FIELD_TYPE, () -> store.names(words("tags", "red")));
  }

  @Test
  void wildcardMayScan() {
    assertThat(store.names(scan("text", "*ORL?"))).containsExactly("a2");
    assertThat(store.names(scan("_parsed.tags", "?lu*"))).containsExactlyInAnyOrder("a1", "z1");
  }

  @Test
  void polygonFindsWhatIsInside() {
    assertThat(store.names(polygon(0, 0, 0, 10, 10, 0))).containsExactly("a1");
    assertThat(store.names(polygon(10, 10, 0, 10, 10, 0))).containsExactly("a2");
    assertRefused(ERROR_REASON_OUT_OF_RANGE, () -> store.names(polygon(0, 0, 1, 1)));
    assertRefused(ERROR_REASON_OUT_OF_RANGE, () -> store.names(polygon(0, 0, 1, 1, 91, 0)));
  }

  @Test
  void newestHitsHaveScoresOnRequest() {
    Query query = term("_parsed.tags", "red");

    assertThat(store.names(scored(store, query))).isEqualTo(store.names(query));
    assertThat(store.search(scored(store, query)).getHitsList())
        .hasSize(2)
        .allMatch(hit -> hit.getScore() > 0);
  }

  private static SearchMessagesRequest.Builder scored(Searches in, Query query) {
    return in.request(query).setPage(SearchPage.newBuilder().setScores(true));
  }

  private static Query eachWord(String text, int minimum) {
    Query.Builder query = Searches.match(text).toBuilder();
    query.getMatchBuilder().setEachWord(true).setMinimumMatch(minimum);
    return query.build();
  }

  private static Query words(String field, Object... words) {
    Query.Builder query = term(field, words).toBuilder();
    query.getTermsBuilder().setWords(true);
    return query.build();
  }

  private static Query scan(String field, String pattern) {
    return Query.newBuilder()
        .setWildcard(Searches.pattern(field, pattern).setAllowScan(true))
        .build();
  }

  private static Query polygon(double... degrees) {
    GeoPolygonQuery.Builder polygon = GeoPolygonQuery.newBuilder().setField("_parsed.at");
    for (int i = 0; i < degrees.length; i += 2) {
      polygon.addCornersBuilder().setLatitude(degrees[i]).setLongitude(degrees[i + 1]);
    }
    return Query.newBuilder().setGeoPolygon(polygon).build();
  }
}
