package io.tideline.server.service.search;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FIELD_TYPE;
import static io.tideline.proto.v1.IndexFieldType.INDEX_FIELD_TYPE_BOOL;
import static io.tideline.proto.v1.IndexFieldType.INDEX_FIELD_TYPE_DATE;
import static io.tideline.proto.v1.IndexFieldType.INDEX_FIELD_TYPE_DOUBLE;
import static io.tideline.proto.v1.IndexFieldType.INDEX_FIELD_TYPE_GEO_POINT;
import static io.tideline.proto.v1.IndexFieldType.INDEX_FIELD_TYPE_KEYWORD;
import static io.tideline.proto.v1.IndexFieldType.INDEX_FIELD_TYPE_LONG;
import static io.tideline.proto.v1.IndexFieldType.INDEX_FIELD_TYPE_TEXT;
import static io.tideline.server.service.search.Searches.field;
import static io.tideline.server.service.search.Searches.match;
import static io.tideline.server.service.search.Searches.term;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.AggregateRequest;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Group;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.proto.v1.MetricFunction;
import io.tideline.proto.v1.Query;
import io.tideline.proto.v1.RangeQuery;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SearchPage;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.Value;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An index whose names are paths into JSON values. */
final class SearchJsonTest {

  private static final IndexSchema PATHS =
      Searches.schema(
          field("content", INDEX_FIELD_TYPE_TEXT),
          field("calls.args.query", INDEX_FIELD_TYPE_TEXT),
          field("calls.name", INDEX_FIELD_TYPE_KEYWORD),
          field("calls.tokens", INDEX_FIELD_TYPE_LONG),
          field("calls.cost", INDEX_FIELD_TYPE_DOUBLE),
          field("calls.ok", INDEX_FIELD_TYPE_BOOL),
          field("calls.day", INDEX_FIELD_TYPE_DATE),
          field("calls.at", INDEX_FIELD_TYPE_GEO_POINT));

  @TempDir private static Path directory;

  private static TestNode node;
  private static Searches store;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(directory);
    store = Searches.create(node, "agent", PATHS, "m");
    store.append(
        "a",
        "content",
        json("[{'type': 'text', 'text': 'Rain in \\u5317\\u4eac?', 'n': 5}]"),
        "calls",
        json(
            """
            [{'name': 'weather', 'tokens': 3, 'cost': 1, 'ok': true, 'day': '2026-03-01',
              'args': {'query': 'rain today'}, 'at': {'latitude': 40, 'longitude': 116.4}},
             {'name': 'map', 'tokens': [5, 25], 'cost': null, 'args': {'query': 'old harbour'}}]
            """));
    store.append("z", "content", "rain stops", "calls", json("{'name': 'map', 'tokens': 12}"));
    store.append("z", "calls.name", "flat", "calls", "{\"name\": \"only a string\"}");
    store.append(
        "z",
        "calls",
        json(
            "{'name': {}, 'tokens': [1, 'x'], 'ok': false, 'at': {'latitude': 91, 'longitude': 0}}"));
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static Value json(String text) {
    return Value.newBuilder().setJsonValue(text.replace('\'', '"')).build();
  }

  @Test
  void everyTypeIsFoundByItsPath() {
    assertThat(store.names(term("calls.name", "map"))).containsExactlyInAnyOrder("a1", "z1");
    assertThat(store.names(term("calls.name", "flat", "only a string"))).containsExactly("z2");
    assertThat(store.names(term("calls.tokens", 25))).containsExactly("a1");
    assertThat(store.names(term("calls.cost", 1.0))).containsExactly("a1");
    assertThat(store.names(term("calls.ok", false))).containsExactly("z3");
    assertThat(store.names(term("calls.day", "2026-03-01T00:00:00Z"))).containsExactly("a1");
    Query.Builder near = Query.newBuilder();
    near.getGeoDistanceBuilder()
        .setField("calls.at")
        .setMeters(100)
        .getCenterBuilder()
        .setLatitude(40)
        .setLongitude(116.4);
    assertThat(store.names(near.build())).containsExactly("a1");
  }

  @Test
  void textIsTheStringsBelowANameWithoutTheirSyntax() {
    assertThat(store.names(match("content", "rain"))).containsExactlyInAnyOrder("a1", "z1");
    assertThat(store.names(match("content", "type"))).isEmpty();
    assertThat(store.marked(store.request(match("content", "北京")))).containsExactly("北京");
    assertThat(store.marked(store.request(match("calls.args.query", "harbour"))))
        .containsExactly("harbour");
  }

  @Test
  void aWrongTypeMakesItsPathDirtyAndANullDoesNot() {
    for (String path : List.of("calls.name", "calls.tokens", "calls.at")) {
      assertThat(store.names(term("_dirty", path))).as(path).containsExactly("z3");
    }
    assertThat(store.names(term("_dirty", "calls.cost", "content"))).isEmpty();
    assertThat(store.names(term("calls.tokens", 1))).isEmpty();
  }

  @Test
  void aLongFieldTakesDoublesAndComparesThemExactly() throws Exception {
    Searches counters = Searches.create(node, "counters", PATHS, "m");
    counters.append("a", "calls.tokens", 1);
    counters.append("a", "calls", json("{'tokens': 1, 'day': 1e3}"));
    counters.append("a", "calls.tokens", 1.5);
    counters.append("a", "calls.tokens", 1e19);
    FieldOperation addOne =
        FieldOperation.newBuilder().setIncrement(Value.newBuilder().setDoubleValue(1)).build();
    for (int id = 1; id <= 4; id++) {
      node.timelines()
          .update(
              UpdateRequest.newBuilder()
                  .setStore("counters")
                  .setTimeline(TestNode.timeline("a"))
                  .setSequenceId(id)
                  .putOperations("calls.tokens", addOne)
                  .build());
    }

    assertThat(counters.names(term("calls.tokens", 2))).containsExactlyInAnyOrder("a1", "a2");
    assertThat(counters.names(term("calls.tokens", 2.0))).containsExactlyInAnyOrder("a1", "a2");
    assertThat(counters.names(term("calls.day", 1000))).containsExactly("a2");
    assertThat(counters.names(term("_dirty", "calls.tokens")))
        .containsExactlyInAnyOrder("a3", "a4");

    counters.append("a", "calls", json("{'tokens': [-0.5, 2]}"));
    assertThat(counters.names(term("calls.tokens", 2, -1)))
        .containsExactlyInAnyOrder("a1", "a2", "a9");
    assertThat(counters.names(tokens(1, false, 9, false)))
        .containsExactlyInAnyOrder("a1", "a2", "a3", "a9");
    assertThat(counters.names(tokens(2, true, 3, true))).containsExactly("a3");
    assertThat(counters.names(tokens(0, false, 2, false)))
        .containsExactlyInAnyOrder("a1", "a2", "a9");
    assertThat(counters.names(tokens(-1, true, 0, true))).containsExactly("a9");
    assertThat(counters.names(tokens(-9, false, -1, false))).isEmpty();
  }

  @Test
  void aLongFieldSumsFractionsExactlyAndRefusesToOrderThem() {
    Searches prices = Searches.create(node, "prices", PATHS, "m");
    prices.append("a", "calls.tokens", 5);
    prices.append("a", "calls", json("{'tokens': [5.25, -0.25, 2]}"));
    prices.append("z", "calls.tokens", 5.5);
    prices.append("z", "calls.tokens", -0.75);
    prices.append("z", "calls.tokens", 4);
    AggregateRequest.Builder all = AggregateRequest.newBuilder().setStore("prices");
    for (String function : List.of("SUM", "MIN", "MAX", "AVG")) {
      all.addMetricsBuilder()
          .setField("calls.tokens")
          .setFunction(MetricFunction.valueOf("METRIC_FUNCTION_" + function));
    }
    assertThat(groups(all).getFirst().getMetricsList())
        .extracting(metric -> metric.getValue().getDoubleValue())
        .containsExactly(20.75, -0.75, 5.5, 20.75 / 7);

    SearchMessagesRequest.Builder sorted = prices.request(Searches.ALL);
    sorted.getPageBuilder().addSortBuilder().setField("calls.tokens");
    AggregateRequest.Builder grouped = all.clone();
    grouped.addGroupByBuilder().setField("calls.tokens");
    all.getMetricsBuilder(3).setFunction(MetricFunction.METRIC_FUNCTION_DISTINCT);
    Map.<String, Runnable>of(
            "page.sort[0].field", () -> prices.search(sorted),
            "group_by[0].field", () -> groups(grouped),
            "metrics[3].field", () -> groups(all))
        .forEach(
            (path, search) ->
                assertThat(Refusals.assertRefused(ERROR_REASON_FIELD_TYPE, search::run).getField())
                    .isEqualTo(path));

    Query.Builder clean = Query.newBuilder();
    clean.getBoolBuilder().addMustNot(term("_dirty", "calls.tokens"));
    assertThat(prices.names(sorted.setQuery(clean))).containsExactly("z3", "a1");
  }

  private static Query tokens(long from, boolean excludesFrom, long to, boolean excludesTo) {
    return Query.newBuilder()
        .setRange(
            RangeQuery.newBuilder()
                .setField("calls.tokens")
                .setFrom(Value.newBuilder().setInt64Value(from))
                .setExcludeFrom(excludesFrom)
                .setTo(Value.newBuilder().setInt64Value(to))
                .setExcludeTo(excludesTo))
        .build();
  }

  @Test
  void anArraySortsByItsSmallestOrItsLargestNumber() {
    for (boolean descending : List.of(false, true)) {
      SearchMessagesRequest.Builder request = store.request(term("calls.name", "map"));
      request
          .getPageBuilder()
          .setLimit(1)
          .addSortBuilder()
          .setField("calls.tokens")
          .setDescending(descending);

      assertThat(store.names(request)).containsExactly("a1", "z1");
    }
  }

  @Test
  void metricsTakeEveryNumberAndGroupsCountADocumentOnce() {
    AggregateRequest.Builder request = AggregateRequest.newBuilder().setStore("agent");
    for (String function : List.of("COUNT", "SUM", "MAX", "DISTINCT")) {
      request
          .addMetricsBuilder()
          .setField("calls.tokens")
          .setFunction(MetricFunction.valueOf("METRIC_FUNCTION_" + function));
    }
    assertThat(groups(request).getFirst().getMetricsList())
        .extracting(metric -> metric.getValue().getInt64Value())
        .containsExactly(2L, 45L, 25L, 4L);

    request.setQuery(term("calls.name", "map"));
    request.addGroupByBuilder().setField("calls.tokens").setInterval(10);
    assertThat(groups(request))
        .extracting(group -> group.getKeys(0).getValue().getInt64Value() + ":" + group.getCount())
        .containsExactlyInAnyOrder("0:1", "10:1", "20:1");
  }

  private static List<Group> groups(AggregateRequest.Builder request) {
    return Refusals.retried(() -> node.search().aggregate(request.build())).getGroupsList();
  }

  @Test
  void aPathThatIsAddedLaterIsBuiltFromTheRowsAndTooLongAnArrayIsDirty() {
    Searches later = Searches.create(node, "later", Searches.CHAT);
    later.append("a", "calls", json("{'tokens': [7]}"));
    later.append("a", "calls", json("{'tokens': [" + "7,".repeat(32_000) + "7]}"));

    later.alter(PATHS);
    later.awaitReady();

    assertThat(later.names(term("calls.tokens", 7))).containsExactly("a1");
    assertThat(later.names(term("_dirty", "calls.tokens"))).containsExactly("a2");
  }

  @Test
  void aTextHasAnyNumberOfStringsAndLeavesRoomForOtherFields() {
    Searches many = Searches.create(node, "many", PATHS);
    String strings = "['first', 'second'," + "'x',".repeat(33_000) + "'last']";
    many.append(
        "a",
        "calls",
        json("{'args': {'query': " + strings + "}, 'name': ['b', 'c']}"),
        "content",
        List.of("one", "two"));

    assertThat(many.names(match("calls.args.query", "first last"))).containsExactly("a1");
    assertThat(many.names(match("content", "two"))).containsExactly("a1");
    assertThat(many.names(term("calls.name", "c"))).containsExactly("a1");
    assertThat(many.names(Query.newBuilder().setExists("_dirty").build())).isEmpty();
  }

  @Test
  void inlineBase64HasNoWordsButTheTextAroundItHas() {
    byte[] bytes = new byte[90_000];
    new Random(1).nextBytes(bytes);
    String picture = Base64.getEncoder().encodeToString(bytes) + "/cat/A==";
    Searches inline = Searches.create(node, "inline", PATHS);
    inline.append("a", "content", json("[{'data': '" + picture + "'}, {'text': 'harbour'}]"));
    inline.append("a", "content", "![](data:image/png;base64,iVBO/cat/A==) harbour");
    inline.append("a", "content", picture.replace('/', '_').replace('+', '-') + " harbour");
    inline.append("a", "content", "/home/Pictures2".repeat(100) + "/cat");
    inline.append("a", "content", "key " + picture.substring(picture.length() - 700));

    assertThat(inline.names(match("content", "cat"))).containsExactlyInAnyOrder("a4", "a5");
    assertThat(
            inline
                .search(
                    inline
                        .request(match("content", "harbour"))
                        .setPage(SearchPage.newBuilder().setHighlight(true)))
                .getHitsList())
        .hasSize(3)
        .allMatch(hit -> hit.getHighlightsCount() == 1);
  }
}
