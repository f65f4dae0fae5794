package io.tideline.server.service.search;

import static io.tideline.server.service.search.Searches.ALL;
import static io.tideline.server.service.search.Searches.field;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.tideline.proto.v1.AggregateRequest;
import io.tideline.proto.v1.GeoPoint;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.MetricFunction;
import io.tideline.proto.v1.Query;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SearchScope;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Messages that a search reads from the rows give the same answers as after a refresh. */
@Tag("slow")
final class SearchWithoutRefreshTest {

  private static final String STORE = "chat";
  private static final SearchScope SCOPE = Searches.in("a", "b", "a");

  private static final IndexSchema SCHEMA =
      Searches.schema(
          field("text", IndexFieldType.INDEX_FIELD_TYPE_TEXT).setLanguage("en"),
          field("tags", IndexFieldType.INDEX_FIELD_TYPE_KEYWORD).setSuffixes(true),
          field("likes", IndexFieldType.INDEX_FIELD_TYPE_LONG),
          field("place", IndexFieldType.INDEX_FIELD_TYPE_GEO_POINT));

  private static final GeoPoint BERLIN =
      GeoPoint.newBuilder().setLatitude(52.5).setLongitude(13.4).build();

  private static final List<Message> MESSAGES =
      List.of(
          Searches.message("text", "今天天气不错, fine weather", "tags", "red", "likes", 3),
          Searches.message("text", List.of("fine", "", "weather reports"), "place", BERLIN),
          Searches.message("text", "fine weather elsewhere", "tags", "red"),
          Searches.message("text", "?!", "tags", List.of("red", "", "blue", "red"), "likes", -1),
          Searches.message("text", 7, "likes", "many"));

  private static final String QUERIES =
      """
      match { field: 'text' text: 'report' }
      match { field: 'text' text: '气' }
      search_box { field: 'text' text: '-reports "fine wea' prefix: true }
      phrase { field: 'text' text: 'fine weather' }
      phrase { field: 'text' text: 'weather fine' slop: 2 }
      wildcard { field: 'text' pattern: 'wea?h*' }
      suffix { field: 'tags' pattern: 'ue' }
      terms { field: 'tags' values { string_value: '' } }
      terms { field: 'tags' values { string_value: 'red' } values { string_value: 'x' } }
      terms { field: '_dirty' values { string_value: 'likes' } }
      terms { field: 'likes' values { int64_value: 3 } values { int64_value: 4 } }
      range { field: 'likes' to { int64_value: 0 } }
      range { field: 'tags' from { string_value: 'a' } to { string_value: 'c' } }
      range { field: '_id' from { int64_value: 2 } }
      search_box { field: 'text' text: 'fine -reports' }
      match { field: 'text' text: 'absent weather' minimum_match: 1 }
      exists: 'text'
      exists: 'tags'
      exists: 'place'
      exists: '_time'
      bool { must_not { exists: 'likes' } }
      geo_distance { field: 'place' center { latitude: 52.5 longitude: 13.41 } meters: 900 }
      """;

  @TempDir private static Path directory;

  private static TestNode node;
  private static Searches store;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(directory);
    store = Searches.create(node, STORE, SCHEMA);
    appendMessages();
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void queriesFindTheSame() throws Exception {
    for (String query : QUERIES.lines().toList()) {
      SearchMessagesRequest.Builder request = request(TextFormat.parse(query, Query.class));
      assertSameAfterRefresh(
          query, () -> store.search(request).toBuilder().clearCoverage().build());
      assertThat(store.search(request).getTotal()).as(query).isPositive();
    }
  }

  /** Lucene decides such ranges by the bounds of segments, which the new ones do not state. */
  @Test
  void timeRangesThatEndBetweenOldAndNewMessagesFindTheSame() {
    for (boolean isAfter : List.of(true, false)) {
      long newest = store.search(store.request(ALL)).getHits(0).getEntry().getAppendTimeMs();
      Query.Builder query = Query.newBuilder();
      query
          .getRangeBuilder()
          .setField("_time")
          .setFrom(Searches.value(isAfter ? newest + 1 : 0))
          .setTo(Searches.value(isAfter ? Long.MAX_VALUE : newest));
      assertSameAfterRefresh(
          query, () -> store.search(request(query.build())).toBuilder().clearCoverage().build());
    }
  }

  @Test
  void pagesHaveTheSameOrder() {
    for (String field : List.of("_time", "_id", "_timeline", "tags", "likes")) {
      for (boolean isDescending : List.of(true, false)) {
        SearchMessagesRequest.Builder request = request(ALL);
        request
            .getPageBuilder()
            .setLimit(25)
            .addSortBuilder()
            .setField(field)
            .setDescending(isDescending);
        assertSameAfterRefresh(request, () -> store.names(request));
      }
    }
  }

  @Test
  void aCappedTimelineShowsOnlyWhatItRetains() {
    Searches capped =
        Searches.create(
            node,
            "capped",
            StoreOptions.newBuilder().setRetentionMaxEntries(3).setMessageIndex(SCHEMA));
    capped.appendMany(3, _ -> "a", _ -> MESSAGES.getFirst());
    assertThat(capped.total(ALL)).isEqualTo(3);
    capped.appendMany(2, _ -> "a", _ -> MESSAGES.getFirst());

    assertThat(capped.search(capped.request(Searches.match("fine")).setScope(SCOPE)).getHitsList())
        .extracting(hit -> hit.getEntry().getSequenceId())
        .containsExactly(5L, 4L, 3L);
  }

  @Test
  void scoresAreTheSame() {
    SearchMessagesRequest.Builder request = request(Searches.match("fine"));
    request.getPageBuilder().addSortBuilder().setField("_score").setDescending(true);
    assertSameAfterRefresh(request, () -> store.search(request).getHitsList());
  }

  @Test
  void groupsAreTheSame() {
    AggregateRequest.Builder request =
        AggregateRequest.newBuilder().setStore(STORE).setScope(SCOPE);
    request.addGroupByBuilder().setField("tags");
    request.addMetricsBuilder().setField("likes").setFunction(MetricFunction.METRIC_FUNCTION_SUM);
    request
        .addMetricsBuilder()
        .setField("tags")
        .setFunction(MetricFunction.METRIC_FUNCTION_DISTINCT);
    assertSameAfterRefresh(request, () -> node.search().aggregate(request.build()).getGroupsList());
  }

  private static SearchMessagesRequest.Builder request(Query query) {
    SearchMessagesRequest.Builder request = store.request(query).setScope(SCOPE);
    request.getPageBuilder().setLimit(5).setExactTotal(true);
    return request;
  }

  /** A search of the whole store refreshes. */
  private static void assertSameAfterRefresh(Object what, Supplier<Object> search) {
    long before = store.total(ALL);
    appendMessages();
    Object fromRows = search.get();

    assertThat(store.total(ALL)).isEqualTo(before + MESSAGES.size());
    assertThat(fromRows).as("%s", what).isEqualTo(search.get());
  }

  private static void appendMessages() {
    store.appendMany(MESSAGES.size(), i -> List.of("a", "b", "c").get(i % 3), MESSAGES::get);
  }
}
