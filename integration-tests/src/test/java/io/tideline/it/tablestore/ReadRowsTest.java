package io.tideline.it.tablestore;

import static io.tideline.it.tablestore.GatewayNodes.assertRefused;
import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;

import com.alicloud.openservices.tablestore.ClientConfiguration;
import com.alicloud.openservices.tablestore.SyncClient;
import com.alicloud.openservices.tablestore.core.protocol.OTSProtocolBuilder;
import com.alicloud.openservices.tablestore.model.BatchGetRowRequest;
import com.alicloud.openservices.tablestore.model.BatchGetRowResponse;
import com.alicloud.openservices.tablestore.model.CapacityUnit;
import com.alicloud.openservices.tablestore.model.Column;
import com.alicloud.openservices.tablestore.model.ColumnValue;
import com.alicloud.openservices.tablestore.model.Condition;
import com.alicloud.openservices.tablestore.model.DefaultRetryStrategy;
import com.alicloud.openservices.tablestore.model.Direction;
import com.alicloud.openservices.tablestore.model.GetRangeRequest;
import com.alicloud.openservices.tablestore.model.GetRangeResponse;
import com.alicloud.openservices.tablestore.model.GetRowRequest;
import com.alicloud.openservices.tablestore.model.MultiRowQueryCriteria;
import com.alicloud.openservices.tablestore.model.PrimaryKey;
import com.alicloud.openservices.tablestore.model.PrimaryKeyColumn;
import com.alicloud.openservices.tablestore.model.PrimaryKeyValue;
import com.alicloud.openservices.tablestore.model.PutRowRequest;
import com.alicloud.openservices.tablestore.model.RangeRowQueryCriteria;
import com.alicloud.openservices.tablestore.model.RetryStrategy;
import com.alicloud.openservices.tablestore.model.Row;
import com.alicloud.openservices.tablestore.model.RowExistenceExpectation;
import com.alicloud.openservices.tablestore.model.RowPutChange;
import com.alicloud.openservices.tablestore.model.SingleRowQueryCriteria;
import com.alicloud.openservices.tablestore.model.TimeRange;
import com.alicloud.openservices.tablestore.model.filter.ColumnPaginationFilter;
import com.alicloud.openservices.tablestore.model.filter.ColumnValueFilter;
import com.alicloud.openservices.tablestore.model.filter.CompositeColumnValueFilter;
import com.alicloud.openservices.tablestore.model.filter.CompositeColumnValueFilter.LogicOperator;
import com.alicloud.openservices.tablestore.model.filter.Filter;
import com.alicloud.openservices.tablestore.model.filter.RegexRule;
import com.alicloud.openservices.tablestore.model.filter.RegexRule.CastType;
import com.alicloud.openservices.tablestore.model.filter.SingleColumnValueFilter;
import com.alicloud.openservices.tablestore.model.filter.SingleColumnValueFilter.CompareOperator;
import com.alicloud.openservices.tablestore.model.filter.SingleColumnValueRegexFilter;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.GetRequest;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.proto.v1.Value;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class ReadRowsTest {

  private static final String INVALID = "OTSParameterInvalid";
  private static final PrimaryKey FIRST = key(PrimaryKeyValue.INF_MIN, PrimaryKeyValue.INF_MIN);
  private static final PrimaryKey LAST = key(PrimaryKeyValue.INF_MAX, PrimaryKeyValue.INF_MAX);

  @TempDir private static Path directory;
  private static GatewayNodes nodes;
  private static SyncClient client;

  /** It does not ask again. */
  private static SyncClient impatient;

  @BeforeAll
  static void start() throws Exception {
    nodes = GatewayNodes.start(directory, 1, "memory.call_bytes=8MiB");
    client = nodes.client();
    ClientConfiguration once = GatewayNodes.configuration();
    once.setRetryStrategy(
        new DefaultRetryStrategy() {
          @Override
          public RetryStrategy clone() {
            return this;
          }

          @Override
          public long nextPause(String action, Exception failure) {
            return 0;
          }
        });
    impatient = nodes.newClient(0, GatewayNodes.INSTANCE, once);
    create("wide");
    put(
        "wide",
        "t",
        Map.of(
            "a", ColumnValue.fromLong(7),
            "b", ColumnValue.fromString("\uD83D\uDE00"),
            "c", ColumnValue.fromBinary(new byte[] {(byte) 0x80}),
            "d", ColumnValue.fromDouble(-0.0),
            "e", ColumnValue.fromString("id:42;price:1.5")));
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  @Test
  void columnsAreChosenByNameRangeAndPage() {
    assertThat(columns(_ -> {})).containsExactly("a", "b", "c", "d", "e");
    assertThat(columns(read -> read.addColumnsToGet(List.of("d", "a", "x"))))
        .containsExactly("a", "d");
    assertThat(columns(read -> read.setFilter(new ColumnPaginationFilter(2, 1))))
        .containsExactly("b", "c");
    assertThat(
            columns(
                read -> {
                  read.setStartColumn("b");
                  read.setEndColumn("d");
                }))
        .containsExactly("b", "c");
    assertThat(columns(read -> read.addColumnsToGet("timeline"))).isEmpty();
    assertThat(wide(read -> read.addColumnsToGet("x"))).isNull();
  }

  @Test
  void cellsHaveTheTimeOfTheirEntry() {
    long time =
        nodes
            .node()
            .timelines()
            .get(
                GetRequest.newBuilder()
                    .setStore("test-wide")
                    .setTimeline(timeline("t"))
                    .setSequenceId(1)
                    .build())
            .getEntry()
            .getAppendTimeMs();
    assertThat(wide(_ -> {}).getLatestColumn("a").getTimestamp()).isEqualTo(time);
    assertThat(wide(read -> read.setTimestamp(time))).isNotNull();
    assertThat(wide(read -> read.setTimeRange(new TimeRange(time, time + 1)))).isNotNull();
    assertThat(wide(read -> read.setTimeRange(new TimeRange(0, time)))).isNull();
  }

  @Test
  void filtersCompareValuesOfOneType() {
    assertThat(passes(is("b", CompareOperator.GREATER_THAN, ColumnValue.fromString("\uFFFD"))))
        .isTrue();
    assertThat(
            passes(is("c", CompareOperator.GREATER_THAN, ColumnValue.fromBinary(new byte[] {1}))))
        .isTrue();
    assertThat(passes(is("d", CompareOperator.EQUAL, ColumnValue.fromDouble(0)))).isTrue();
    assertThat(passes(is("id", CompareOperator.LESS_THAN, ColumnValue.fromLong(1)))).isFalse();
    for (CompareOperator operator : CompareOperator.values()) {
      assertThat(passes(is("a", operator, ColumnValue.fromDouble(7))))
          .isEqualTo(operator == CompareOperator.NOT_EQUAL);
      assertThat(passes(is("x", operator, ColumnValue.fromLong(7)))).isTrue();
      assertThat(passes(is("x", operator, ColumnValue.fromLong(7)).setPassIfMissing(false)))
          .isFalse();
    }
  }

  @Test
  void filtersCombineAndSeeOnlyTheColumnsAskedFor() {
    ColumnValueFilter yes = is("a", CompareOperator.LESS_EQUAL, ColumnValue.fromLong(7));
    ColumnValueFilter no = of(LogicOperator.NOT, List.of(yes));
    assertThat(passes(of(LogicOperator.OR, List.of(no, no, yes)))).isTrue();
    assertThat(passes(of(LogicOperator.AND, List.of(yes, yes, no)))).isFalse();
    assertThat(
            wide(
                read -> {
                  read.addColumnsToGet("b");
                  read.setFilter(is("a", CompareOperator.EQUAL, ColumnValue.fromLong(8)));
                }))
        .isNotNull();
  }

  @Test
  void regularExpressionsExtractAndCast() {
    assertThat(passes(extracts("id:(\\d+)", CastType.VT_INTEGER, ColumnValue.fromLong(42))))
        .isTrue();
    assertThat(passes(extracts("price:(.*)", CastType.VT_DOUBLE, ColumnValue.fromDouble(1.5))))
        .isTrue();
    assertThat(passes(extracts("p[a-z]{4}", CastType.VT_STRING, ColumnValue.fromString("price"))))
        .isTrue();
    assertThat(passes(extracts("price:(.*)", CastType.VT_INTEGER, ColumnValue.fromLong(1))))
        .isFalse();
    // A matcher that backtracks would try 2^60 ways.
    assertThat(
            passes(
                extracts("(|)".repeat(60) + "!", CastType.VT_STRING, ColumnValue.fromString(""))))
        .isFalse();
  }

  @Test
  void aLongValueDoesNotStopARangeWithARegularExpression() {
    create("texts");
    put("texts", "t", Map.of("e", ColumnValue.fromString("x".repeat(200_000) + "id:42")));
    RangeRowQueryCriteria range = range("texts", Direction.FORWARD, FIRST, LAST);
    range.setFilter(extracts("id:(\\d{1,400})", CastType.VT_INTEGER, ColumnValue.fromLong(42)));
    assertThat(page(range).getRows()).hasSize(1);
  }

  @Test
  void theMemoryOfFiltersIsCounted() {
    ColumnValueFilter one = extracts("a", CastType.VT_STRING, ColumnValue.fromString("a"));
    BatchGetRowRequest request = new BatchGetRowRequest();
    for (int i = 0; i < 20; i++) {
      MultiRowQueryCriteria table = keys("absent" + i, 1);
      table.setFilter(of(LogicOperator.OR, Collections.nCopies(32, one)));
      request.addMultiRowQueryCriteria(table);
    }
    assertRefused(() -> impatient.batchGetRow(request), "OTSServerBusy", "bytes");
  }

  @Test
  void filtersOverALimitAreRefused() {
    ColumnValueFilter one = is("a", CompareOperator.EQUAL, ColumnValue.fromLong(7));
    assertThat(passes(of(LogicOperator.AND, Collections.nCopies(32, one)))).isTrue();
    assertRefused(
        () -> passes(of(LogicOperator.AND, Collections.nCopies(33, one))),
        INVALID,
        "32 conditions");
    assertRefused(() -> passes(of(LogicOperator.OR, List.of(one))), INVALID, "2 filters or more");
    ColumnValueFilter deep =
        Stream.iterate(one, inner -> of(LogicOperator.NOT, List.of(inner)))
            .skip(64)
            .findFirst()
            .orElseThrow();
    assertRefused(() -> passes(deep), INVALID, "64 deep");
    Map.of(
            "(a",
            "RE2's syntax",
            "((a{1000}){1000}){1000}",
            "repeats too much",
            "a".repeat(257),
            "limit is 256")
        .forEach(
            (regex, text) ->
                assertRefused(
                    () -> passes(extracts(regex, CastType.VT_INTEGER, ColumnValue.fromLong(1))),
                    INVALID,
                    text));
  }

  @Test
  void keysThatNoRowCanHaveFindNothing() {
    for (PrimaryKey key :
        List.of(key("", 1), key("t", 0), key("t", Long.MIN_VALUE), key("t", Long.MAX_VALUE))) {
      assertThat(get("wide", key, _ -> {})).isNull();
    }
  }

  @Test
  void wrongReadsAreRefused() {
    assertRefused(() -> get("absent", key("t", 1), _ -> {}), INVALID, "table not exist");
    assertRefused(
        () -> page(range("absent", Direction.FORWARD, FIRST, LAST)), INVALID, "table not exist");
    assertRefused(() -> get("wide", FIRST, _ -> {}), INVALID, "INF_MIN");
    assertRefused(
        () -> get("wide", key(PrimaryKeyValue.fromLong(1), PrimaryKeyValue.fromLong(1)), _ -> {}),
        "OTSInvalidPK",
        "Validate PK type fail. Input: VT_INTEGER, Meta: VT_STRING.");
    assertRefused(
        () -> client.getRow(new GetRowRequest(new SingleRowQueryCriteria("wide", key("t", 1)))),
        INVALID,
        "max_versions");
    assertRefused(
        () -> page(range("wide", Direction.FORWARD, FIRST, FIRST)),
        INVALID,
        "Begin key must less than end key in FORWARD");
    assertRefused(
        () -> page(range("wide", Direction.BACKWARD, FIRST, LAST)),
        INVALID,
        "Begin key must more than end key in BACKWARD");
    assertRefused(() -> batch(keys("wide", 101)), INVALID, "100 rows, not 101");
  }

  @Test
  void aBatchNeedsATableButNoRow() throws Exception {
    var request = io.tideline.proto.internal.tablestore.BatchGetRowRequest.newBuilder();
    request.addTablesBuilder().setTable("wide").setMaxVersions(1);
    try (RawConnection connection = new RawConnection(nodes.endpoint())) {
      assertThat(
              connection
                  .call(new RawRequest("BatchGetRow", request.build().toByteArray()))
                  .outcome())
          .isEqualTo("OK");
      assertThat(connection.call(new RawRequest("BatchGetRow", new byte[0])).outcome())
          .isEqualTo(INVALID + ": No row specified in the request of BatchGetRow.");
    }
  }

  @Test
  void eachStarted4KiBOfNamesAndValuesIsACapacityUnit() {
    create("units");
    int fitting =
        4_096 - "timeline".length() - "t".length() - "id".length() - Long.BYTES - "v".length();
    put("units", "t", Map.of());
    put("units", "t", Map.of());
    for (int id = 1; id <= 2; id++) {
      RowPutChange row =
          new RowPutChange("units", key("t", id))
              .addColumn("v", ColumnValue.fromString("x".repeat(fitting + id - 1)));
      row.setCondition(new Condition(RowExistenceExpectation.EXPECT_EXIST));
      assertThat(client.putRow(new PutRowRequest(row)).getConsumedCapacity().getCapacityUnit())
          .isEqualTo(new CapacityUnit(1, id));
    }

    assertThat(batch(keys("units", 3)).getBatchGetRowResult("units"))
        .map(row -> row.getConsumedCapacity().getCapacityUnit().getReadCapacityUnit())
        .containsExactly(1, 2, 1);
    assertThat(
            page(range("units", Direction.FORWARD, FIRST, LAST))
                .getConsumedCapacity()
                .getCapacityUnit())
        .isEqualTo(new CapacityUnit(3, 0));
  }

  @Test
  void aBatchAnswersEachRowInOrder() {
    BatchGetRowResponse reply = batch(keys("wide", 99), keys("absent", 1));
    assertThat(reply.getBatchGetRowResult("wide"))
        .hasSize(99)
        .allMatch(BatchGetRowResponse.RowResult::isSucceed);
    assertThat(reply.getBatchGetRowResult("wide").getFirst().getRow().getPrimaryKey())
        .isEqualTo(key("t", 1));
    assertThat(reply.getBatchGetRowResult("wide").subList(1, 99))
        .allMatch(row -> row.getRow() == null);
    assertThat(reply.getBatchGetRowResult("absent").getFirst().getError().getCode())
        .isEqualTo(INVALID);
  }

  @Test
  void recalledEntriesAndChangeNoticesAreNoRows() {
    create("edited");
    for (int id = 1; id <= 3; id++) {
      nodes.node().append("test-edited", "t", "hello");
    }
    for (int id = 2; id <= 3; id++) {
      var _ =
          nodes
              .node()
              .timelines()
              .recall(
                  RecallRequest.newBuilder()
                      .setStore("test-edited")
                      .setTimeline(timeline("t"))
                      .setSequenceId(id)
                      .setAnnounce(true)
                      .build());
    }
    RangeRowQueryCriteria latest =
        range("edited", Direction.BACKWARD, key("t", Long.MAX_VALUE), key("t", 0));
    latest.setLimit(1);
    assertThat(page(latest).getRows()).extracting(Row::getPrimaryKey).containsExactly(key("t", 1));
    assertThat(get("edited", key("t", 3), _ -> {})).isNull();
    assertThat(get("edited", key("t", 4), _ -> {})).isNull();
  }

  @Test
  void largeRowsComeInSeveralPagesAndBatches() {
    create("large");
    for (int i = 0; i < 20; i++) {
      put("large", "t", Map.of("v", ColumnValue.fromBinary(new byte[1_000_000])));
    }
    List<List<Row>> pages = pages(range("large", Direction.BACKWARD, LAST, FIRST));
    assertThat(pages).allMatch(rows -> rows.size() <= 5);
    assertThat(pages.stream().flatMap(List::stream).map(Row::getPrimaryKey))
        .isEqualTo(IntStream.range(0, 20).mapToObj(i -> key("t", 20 - i)).toList());
    assertThat(batch(keys("large", 20)).getSucceedRows())
        .hasSize(20)
        .allMatch(row -> row.getRow() != null);
  }

  @Test
  void aBatchKeepsOnlyTheColumnsAskedFor() {
    create("bulky");
    put("bulky", "t", Map.of("v", ColumnValue.fromBinary(new byte[200_000])));
    MultiRowQueryCriteria onlyKeys = keys("bulky", 0);
    Collections.nCopies(100, key("t", 1)).forEach(onlyKeys::addRow);
    onlyKeys.addColumnsToGet("id");
    BatchGetRowRequest request = new BatchGetRowRequest();
    request.addMultiRowQueryCriteria(onlyKeys);
    assertThat(impatient.batchGetRow(request).getSucceedRows()).hasSize(100);
  }

  @Test
  void rowsOfManyColumnsNeedNoMoreMemoryThanAPage() {
    create("columns");
    Message.Builder row = Message.newBuilder();
    for (int i = 0; i < 1_000; i++) {
      row.putFields("c" + i, Value.newBuilder().setBoolValue(true).build());
    }
    BatchAppendRequest.Builder appends = BatchAppendRequest.newBuilder().setStore("test-columns");
    for (int i = 0; i < 50; i++) {
      appends.addItemsBuilder().setTimeline(timeline("t")).setMessage(row);
    }
    for (int i = 0; i < 7; i++) {
      var _ = nodes.node().timelines().batchAppend(appends.build());
    }
    assertThat(
            pages(range("columns", Direction.FORWARD, FIRST, LAST)).stream().flatMap(List::stream))
        .hasSize(350);
  }

  @Test
  void aRangeGoesOnAtANativeNameThatIsTooLongForAKey() {
    create("names");
    List<String> names = List.of("a", "b".repeat(2_000), "c");
    names.forEach(name -> nodes.node().append("test-names", name, "hello"));
    List<PrimaryKey> keys = names.stream().map(name -> key(name, 1)).toList();
    for (boolean isForward : List.of(true, false)) {
      RangeRowQueryCriteria range =
          isForward
              ? range("names", Direction.FORWARD, FIRST, LAST)
              : range("names", Direction.BACKWARD, LAST, FIRST);
      range.setLimit(1);
      assertThat(pages(range).stream().flatMap(List::stream).map(Row::getPrimaryKey))
          .isEqualTo(isForward ? keys : keys.reversed());
    }
  }

  @Test
  void emptyPagesLeadOnThroughManyTimelinesAndRows() {
    create("sparse");
    for (int batch = 0; batch < 7; batch++) {
      BatchAppendRequest.Builder appends = BatchAppendRequest.newBuilder().setStore("test-sparse");
      for (int i = 0; i < 1_000; i++) {
        appends
            .addItemsBuilder()
            .setTimeline(timeline(batch < 1 ? "a" + i : "b"))
            .setMessage(TestNode.message("hello"));
      }
      var _ = nodes.node().timelines().batchAppend(appends.build());
    }
    put("sparse", "c", Map.of("v", ColumnValue.fromLong(1)));
    RangeRowQueryCriteria range = range("sparse", Direction.FORWARD, FIRST, LAST);
    range.setFilter(
        is("v", CompareOperator.EQUAL, ColumnValue.fromLong(1)).setPassIfMissing(false));
    range.setLimit(1);
    List<List<Row>> pages = pages(range);
    assertThat(pages.getFirst()).isEmpty();
    assertThat(pages.stream().flatMap(List::stream).map(Row::getPrimaryKey))
        .containsExactly(key("c", 1));
  }

  @Test
  void aHeaderTellsOfTrimmedRows() throws Exception {
    create("trimmed");
    for (int id = 1; id <= 3; id++) {
      nodes.node().append("test-trimmed", "t", "hello");
    }
    var _ =
        nodes
            .node()
            .timelines()
            .trim(
                TrimRequest.newBuilder()
                    .setStore("test-trimmed")
                    .setTimeline(timeline("t"))
                    .setThroughSequenceId(2)
                    .build());
    assertThat(headersOfRangeFrom(2)).containsEntry("x-tideline-coverage", "TRIMMED");
    assertThat(headersOfRangeFrom(3)).doesNotContainKey("x-tideline-coverage");
  }

  /** The SDK does not show the headers of a reply. */
  private static Map<String, String> headersOfRangeFrom(long id) throws Exception {
    byte[] body =
        OTSProtocolBuilder.buildGetRangeRequest(
                new GetRangeRequest(range("trimmed", Direction.FORWARD, key("t", id), LAST)))
            .toByteArray();
    RawConnection.Reply reply =
        RawConnection.call(nodes.endpoint(), new RawRequest("GetRange", body));
    assertThat(reply.outcome()).isEqualTo("OK");
    return reply.headers();
  }

  private static void create(String table) {
    nodes.createDenseTable(table, "timeline", "id");
  }

  private static void put(String table, String timeline, Map<String, ColumnValue> columns) {
    RowPutChange row =
        new RowPutChange(
            table, key(PrimaryKeyValue.fromString(timeline), PrimaryKeyValue.AUTO_INCREMENT));
    columns.forEach(row::addColumn);
    client.putRow(new PutRowRequest(row));
  }

  private static PrimaryKey key(String timeline, long id) {
    return key(PrimaryKeyValue.fromString(timeline), PrimaryKeyValue.fromLong(id));
  }

  private static PrimaryKey key(PrimaryKeyValue timeline, PrimaryKeyValue id) {
    return new PrimaryKey(
        List.of(new PrimaryKeyColumn("timeline", timeline), new PrimaryKeyColumn("id", id)));
  }

  private static Row get(String table, PrimaryKey key, Consumer<SingleRowQueryCriteria> options) {
    SingleRowQueryCriteria read = new SingleRowQueryCriteria(table, key);
    read.setMaxVersions(1);
    options.accept(read);
    return client.getRow(new GetRowRequest(read)).getRow();
  }

  private static Row wide(Consumer<SingleRowQueryCriteria> options) {
    return get("wide", key("t", 1), options);
  }

  private static List<String> columns(Consumer<SingleRowQueryCriteria> options) {
    return Stream.of(wide(options).getColumns()).map(Column::getName).toList();
  }

  private static boolean passes(Filter filter) {
    return wide(read -> read.setFilter(filter)) != null;
  }

  private static SingleColumnValueFilter is(
      String column, CompareOperator operator, ColumnValue value) {
    return new SingleColumnValueFilter(column, operator, value);
  }

  private static ColumnValueFilter of(LogicOperator operator, List<ColumnValueFilter> operands) {
    CompositeColumnValueFilter filter = new CompositeColumnValueFilter(operator);
    operands.forEach(filter::addFilter);
    return filter;
  }

  private static ColumnValueFilter extracts(String regex, CastType type, ColumnValue value) {
    return new SingleColumnValueRegexFilter(
        "e", new RegexRule(regex, type), SingleColumnValueRegexFilter.CompareOperator.EQUAL, value);
  }

  private static MultiRowQueryCriteria keys(String table, int count) {
    MultiRowQueryCriteria keys = new MultiRowQueryCriteria(table);
    keys.setMaxVersions(1);
    IntStream.rangeClosed(1, count).forEach(id -> keys.addRow(key("t", id)));
    return keys;
  }

  private static BatchGetRowResponse batch(MultiRowQueryCriteria... tables) {
    BatchGetRowRequest request = new BatchGetRowRequest();
    Stream.of(tables).forEach(request::addMultiRowQueryCriteria);
    return client.batchGetRow(request);
  }

  private static RangeRowQueryCriteria range(
      String table, Direction direction, PrimaryKey start, PrimaryKey end) {
    RangeRowQueryCriteria range = new RangeRowQueryCriteria(table);
    range.setMaxVersions(1);
    range.setDirection(direction);
    range.setInclusiveStartPrimaryKey(start);
    range.setExclusiveEndPrimaryKey(end);
    return range;
  }

  private static GetRangeResponse page(RangeRowQueryCriteria range) {
    return client.getRange(new GetRangeRequest(range));
  }

  private static List<List<Row>> pages(RangeRowQueryCriteria range) {
    List<List<Row>> pages = new ArrayList<>();
    while (true) {
      GetRangeResponse page = page(range);
      pages.add(page.getRows());
      if (page.getNextStartPrimaryKey() == null) {
        return pages;
      }
      assertThat(page.getNextStartPrimaryKey()).isNotEqualTo(range.getInclusiveStartPrimaryKey());
      range.setInclusiveStartPrimaryKey(page.getNextStartPrimaryKey());
    }
  }
}
