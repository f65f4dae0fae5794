package io.tideline.client;

import static io.tideline.client.search.Query.all;
import static io.tideline.client.search.Query.and;
import static io.tideline.client.search.Query.exists;
import static io.tideline.client.search.Query.filter;
import static io.tideline.client.search.Query.inBox;
import static io.tideline.client.search.Query.match;
import static io.tideline.client.search.Query.near;
import static io.tideline.client.search.Query.not;
import static io.tideline.client.search.Query.or;
import static io.tideline.client.search.Query.phrase;
import static io.tideline.client.search.Query.prefix;
import static io.tideline.client.search.Query.range;
import static io.tideline.client.search.Query.suffix;
import static io.tideline.client.search.Query.term;
import static io.tideline.client.search.Query.wildcard;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.google.protobuf.TextFormat;
import io.tideline.client.search.AggregateSpec;
import io.tideline.client.search.FieldType;
import io.tideline.client.search.Group;
import io.tideline.client.search.GroupBy;
import io.tideline.client.search.IndexField;
import io.tideline.client.search.IndexKind;
import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.MessageHit;
import io.tideline.client.search.Metric;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchCoverage;
import io.tideline.client.search.SearchResult;
import io.tideline.client.search.SearchScope;
import io.tideline.client.search.SearchSpec;
import io.tideline.client.search.SortKey;
import io.tideline.client.search.TextAnalyzer;
import io.tideline.client.search.TextFolding;
import io.tideline.client.testing.FakeServer;
import io.tideline.proto.v1.AggregateRequest;
import io.tideline.proto.v1.AggregateResponse;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.DescribeIndexesResponse;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SearchMessagesResponse;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Searches ask for what the caller said, and answer what the server said. */
class SearchMappingTest {

  private static final String ROOM = "timeline { fields { string_value: 'room' } }";

  private final FakeServer server = FakeServer.started();
  private final TidelineClient client = TidelineClient.connect(server.address());

  @AfterEach
  void close() {
    client.close();
    server.close();
  }

  static Stream<Arguments> queries() {
    return Stream.of(
        arguments(all(), ""),
        arguments(
            match("t", "a b").any().prefix(),
            "match { field: 't' text: 'a b' minimum_match: 1 prefix: true }"),
        arguments(Query.searchBox("t", "a -b"), "search_box { field: 't' text: 'a -b' }"),
        arguments(
            Query.searchBox("t", "a").prefix(), "search_box { field: 't' text: 'a' prefix: true }"),
        arguments(phrase("t", "a b").slop(2), "phrase { field: 't' text: 'a b' slop: 2 }"),
        arguments(term("n", 7), "terms { field: 'n' values { int64_value: 7 } }"),
        arguments(
            range("d").from(Instant.ofEpochMilli(5)).below(9),
            "range { field: 'd' from { int64_value: 5 } to { int64_value: 9 } exclude_to: true }"),
        arguments(
            range("x").above(0.5),
            "range { field: 'x' from { double_value: 0.5 } exclude_from: true }"),
        arguments(prefix("k", "a"), "prefix { field: 'k' pattern: 'a' }"),
        arguments(suffix("k", "a"), "suffix { field: 'k' pattern: 'a' }"),
        arguments(wildcard("k", "ab?"), "wildcard { field: 'k' pattern: 'ab?' }"),
        arguments(
            near("g", new GeoPoint(1, 2), 3),
            "geo_distance { field: 'g' center { latitude: 1 longitude: 2 } meters: 3 }"),
        arguments(
            inBox("g", new GeoPoint(1, 0), new GeoPoint(2, 0)),
            "geo_box { field: 'g' south_west { latitude: 1 } north_east { latitude: 2 } }"),
        arguments(
            and(exists("a"), not(exists("b")), filter(exists("c"))),
            "bool { must { exists: 'a' } must_not { exists: 'b' } filter { exists: 'c' } }"),
        arguments(
            and(or(exists("a"))),
            "bool { must { bool { should { exists: 'a' } minimum_should_match: 1 } } }"),
        arguments(or(), "bool { must_not {} }"));
  }

  @ParameterizedTest
  @MethodSource("queries")
  void aQueryIsSentAsItReads(Query query, String expected) throws Exception {
    assertThat(WireQueries.toWire(query))
        .isEqualTo(wire(io.tideline.proto.v1.Query.class, expected));
  }

  @Test
  void aSearchHasAllItsPartsAndSoHasItsAnswer() {
    answer(
        "SearchMessages",
        SearchMessagesResponse.class,
        """
        hits { %s entry { sequence_id: 2 } score: 1.5 before { sequence_id: 1 }
          highlights { field: 't' fragments { spans { text: 'a ' } spans { text: 'b' matched: true } } } }
        total: 0
        coverage { partial: true
          partitions { partition_id: 1 answer: PARTITION_ANSWER_COMPLETE position: 9 }
          partitions { partition_id: 2 answer: PARTITION_ANSWER_TIMED_OUT detail: 'slow' } }
        """
            .formatted(ROOM));
    SearchSpec spec =
        SearchSpec.builder("chat", exists("t"))
            .scope(SearchScope.meta("rooms", exists("m")))
            .sort(SortKey.bestFirst())
            .limit(0)
            .offset(3)
            .exactTotal()
            .projection(Projection.of("t"))
            .highlight()
            .neighbours(1, 2)
            .allowPartial()
            .build();
    SearchResult<MessageHit> result = client.search().messages(spec.withPageToken("YQ"));

    assertAsked(
        "SearchMessages",
        SearchMessagesRequest.class,
        """
        store: 'chat' query { exists: 't' } scope { meta { store: 'rooms' query { exists: 'm' } } }
        page { sort { field: '_score' descending: true } limit: 0 page_token: 'a' offset: 3
          exact_total: true projection { field_names: 't' } highlight: true }
        entries_before: 1 entries_after: 2 allow_partial: true
        """);
    MessageHit hit = result.hits().get(0);
    assertThat(hit.timeline()).isEqualTo(TimelineKey.of("chat", "room"));
    assertThat(hit.score()).isEqualTo(1.5f);
    assertThat(hit.before()).extracting(Entry::sequenceId).containsExactly(1L);
    assertThat(hit.highlights().get(0).marked("<", ">")).isEqualTo("a <b>");
    assertThat(result.total()).hasValue(0);
    assertThat(result.nextPageToken()).isEmpty();
    assertThat(result.coverage().missing())
        .containsExactly(
            new SearchCoverage.Partition(2, SearchCoverage.Answer.TIMED_OUT, 0, "slow"));
  }

  @Test
  void allPagesAreFetchedWithTheirTokensButNeverPartially() {
    answer(
        "SearchMessages",
        SearchMessagesResponse.class,
        "hits { " + ROOM + " entry { sequence_id: 2 } } next_page_token: '\\377\\376'",
        "hits { " + ROOM + " entry { sequence_id: 1 } }");
    List<Long> ids = new ArrayList<>();
    client
        .search()
        .allMessages(SearchSpec.of("chat", all()))
        .forEach(hit -> ids.add(hit.entry().sequenceId()));

    assertThat(ids).containsExactly(2L, 1L);
    assertThat(server.services().received("SearchMessages", SearchMessagesRequest.class))
        .extracting(request -> request.getPage().getPageToken().toByteArray())
        .containsExactly(new byte[0], new byte[] {-1, -2});
    SearchSpec partial = SearchSpec.builder("chat", all()).allowPartial().build();
    assertThatThrownBy(() -> client.search().allMessages(partial))
        .hasMessageContaining("page by page");
  }

  @Test
  void groupsTellAnAbsentFieldAndAnEstimate() {
    answer(
        "Aggregate",
        AggregateResponse.class,
        "groups { keys { "
            + ROOM
            + " } keys {} count: 3 metrics { value { int64_value: 2 } approximate: true } }");
    AggregateSpec spec =
        AggregateSpec.builder("chat", all())
            .index(IndexKind.META)
            .scope(SearchScope.timelines(List.of()))
            .groupBy(GroupBy.timeline())
            .groupBy(GroupBy.histogram("d", GroupBy.Unit.WEEK, ZoneId.of("Asia/Shanghai")))
            .metric(Metric.distinct("k"))
            .build();

    assertThat(client.search().aggregate(spec).groups())
        .containsExactly(
            new Group(
                List.of(
                    new Group.Key(Optional.empty(), Optional.of(Identifier.of("room"))),
                    new Group.Key(Optional.empty(), Optional.empty())),
                3,
                List.of(new Group.Figure(Optional.of(Value.of(2)), true))));
    assertAsked(
        "Aggregate",
        AggregateRequest.class,
        """
        store: 'chat' query {} scope { timelines {} } index: INDEX_KIND_META
        group_by { field: '_timeline' }
        group_by { field: 'd' unit: CALENDAR_UNIT_WEEK time_zone: 'Asia/Shanghai' }
        metrics { function: METRIC_FUNCTION_DISTINCT field: 'k' }
        """);
  }

  @Test
  void anIndexIsSetWithItsSchemaAndDroppedByItsName() {
    IndexSchema schema =
        IndexSchema.builder()
            .keywordWithSuffixes("k")
            .text("t", TextAnalyzer.NGRAM)
            .textInLanguage("e", "en")
            .field(IndexField.of("c", FieldType.TEXT).withFolding(TextFolding.CASE))
            .field(IndexField.of("f", FieldType.TEXT).withFolding(TextFolding.FULL))
            .longField("n")
            .doubleField("x")
            .bool("b")
            .date("d")
            .geoPoint("g")
            .build()
            .nextGeneration();
    AlterStoreRequest request =
        WireStores.toRequest(
            "chat",
            StoreAlteration.builder().messageIndex(schema).dropIndex(IndexKind.META).build());

    assertThat(request.getUpdateFieldsList()).containsExactly("message_index", "meta_index");
    assertThat(StoreOptions.of(request.getOptions()).messageIndex()).hasValue(schema);
    assertThat(StoreOptions.of(request.getOptions()).metaIndex()).isEmpty();
  }

  @Test
  void waitingEndsWhenEveryReplicaThatAnswersIsReady() {
    String down = "replicas { partition_id: 1 state: INDEX_STATE_UNREACHABLE } ";
    answer(
        "DescribeIndexes",
        DescribeIndexesResponse.class,
        down,
        down
            + "replicas { partition_id: 1 state: INDEX_STATE_BUILDING timelines_built: 1 timelines_total: 4 }",
        down + "replicas { partition_id: 1 state: INDEX_STATE_READY }");
    List<Double> seen = new ArrayList<>();
    assertThatThrownBy(
            () ->
                client
                    .stores()
                    .awaitIndexes(
                        "chat", Duration.ZERO, status -> seen.add(status.fractionBuilt())))
        .hasMessageStartingWith("INDEX_REBUILDING");
    client
        .stores()
        .awaitIndexes("chat", Duration.ofMinutes(1), status -> seen.add(status.fractionBuilt()));
    assertThat(seen).containsExactly(0.0, 0.25, 1.0);
  }

  /** The calls of a method get these answers, one after the other. */
  private void answer(
      String method, Class<? extends com.google.protobuf.Message> type, String... answers) {
    Iterator<String> next = List.of(answers).iterator();
    server.services().script(method, request -> wire(type, next.next()));
  }

  private <Q extends com.google.protobuf.Message> void assertAsked(
      String method, Class<Q> type, String expected) {
    assertThat(server.services().received(method, type)).containsExactly(wire(type, expected));
  }

  private static <M extends com.google.protobuf.Message> M wire(Class<M> type, String text) {
    try {
      return TextFormat.parse(text, type);
    } catch (TextFormat.ParseException e) {
      throw new AssertionError(text, e);
    }
  }

  @Test
  void aQueryThatWouldOverflowTheStackIsRefused() {
    Query deep = Stream.iterate(Query.all(), Query::not).skip(1_000).findFirst().orElseThrow();

    assertThatThrownBy(() -> WireQueries.toWire(deep))
        .hasMessageContaining("deeper than 40 levels");
  }
}
