package io.tideline.it.tablestore;

import static com.alicloud.openservices.tablestore.model.ColumnValue.fromDouble;
import static com.alicloud.openservices.tablestore.model.ColumnValue.fromLong;
import static com.alicloud.openservices.tablestore.model.ColumnValue.fromString;
import static com.alicloud.openservices.tablestore.model.RowExistenceExpectation.EXPECT_EXIST;
import static com.alicloud.openservices.tablestore.model.RowExistenceExpectation.EXPECT_NOT_EXIST;
import static com.alicloud.openservices.tablestore.model.RowExistenceExpectation.IGNORE;
import static io.tideline.it.tablestore.GatewayNodes.assertRefused;
import static io.tideline.it.tablestore.WrittenTable.is;
import static io.tideline.it.tablestore.WrittenTable.n;
import static io.tideline.it.tablestore.WrittenTable.when;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.alicloud.openservices.tablestore.SyncClient;
import com.alicloud.openservices.tablestore.model.BatchWriteRowRequest;
import com.alicloud.openservices.tablestore.model.BatchWriteRowResponse;
import com.alicloud.openservices.tablestore.model.Column;
import com.alicloud.openservices.tablestore.model.CreateTableRequest;
import com.alicloud.openservices.tablestore.model.DeleteTableRequest;
import com.alicloud.openservices.tablestore.model.GetRangeRequest;
import com.alicloud.openservices.tablestore.model.GetRangeResponse;
import com.alicloud.openservices.tablestore.model.GetRowRequest;
import com.alicloud.openservices.tablestore.model.PrimaryKey;
import com.alicloud.openservices.tablestore.model.PrimaryKeyColumn;
import com.alicloud.openservices.tablestore.model.PrimaryKeyType;
import com.alicloud.openservices.tablestore.model.PrimaryKeyValue;
import com.alicloud.openservices.tablestore.model.PutRowRequest;
import com.alicloud.openservices.tablestore.model.RangeRowQueryCriteria;
import com.alicloud.openservices.tablestore.model.ReturnType;
import com.alicloud.openservices.tablestore.model.Row;
import com.alicloud.openservices.tablestore.model.RowChange;
import com.alicloud.openservices.tablestore.model.RowDeleteChange;
import com.alicloud.openservices.tablestore.model.RowExistenceExpectation;
import com.alicloud.openservices.tablestore.model.RowPutChange;
import com.alicloud.openservices.tablestore.model.RowUpdateChange;
import com.alicloud.openservices.tablestore.model.SingleRowQueryCriteria;
import com.alicloud.openservices.tablestore.model.TableMeta;
import com.alicloud.openservices.tablestore.model.TableOptions;
import com.alicloud.openservices.tablestore.model.TimeRange;
import com.alicloud.openservices.tablestore.model.UpdateRowRequest;
import com.alicloud.openservices.tablestore.model.UpdateTableRequest;
import com.alicloud.openservices.tablestore.model.condition.ColumnCondition;
import com.alicloud.openservices.tablestore.model.condition.CompositeColumnValueCondition;
import io.tideline.it.tablestore.WrittenTable.Kind;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.GetRequest;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.StringList;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.Value;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The rules of PutRow, UpdateRow, DeleteRow and BatchWriteRow, on each kind of table. */
@Tag("slow")
class RowWritesTest {

  private static final String FAILED = "OTSConditionCheckFail";
  private static final String INVALID = "OTSParameterInvalid";
  private static final Map<String, Object> NO_COLUMNS = Map.of("$empty", true);

  private static final Map<Kind, WrittenTable> TABLES = new EnumMap<>(Kind.class);
  private static GatewayNodes nodes;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    nodes = GatewayNodes.start(directory, 1);
    for (Kind kind : Kind.values()) {
      TABLES.put(kind, WrittenTable.create(nodes, kind));
    }
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  private enum Operation {
    PUT,
    UPDATE,
    DELETE
  }

  /** A condition on a row that has n = 1, or on none. */
  private enum Columns {
    NONE(true, true),
    HOLDS(true, false),
    FAILS(false, false),
    HOLDS_OR_MISSING(true, true),
    FAILS_OR_MISSING(false, true);

    final boolean onPresent;
    final boolean onAbsent;

    Columns(boolean onPresent, boolean onAbsent) {
      this.onPresent = onPresent;
      this.onAbsent = onAbsent;
    }

    @Nullable ColumnCondition condition() {
      return this == NONE ? null : is("n", fromLong(onPresent ? 1 : 2)).setPassIfMissing(onAbsent);
    }
  }

  private record Case(
      Operation operation, RowExistenceExpectation existence, Columns columns, boolean isPresent) {

    static List<Case> all() {
      List<Case> all = new ArrayList<>();
      for (Operation operation : Operation.values()) {
        for (RowExistenceExpectation existence : RowExistenceExpectation.values()) {
          for (Columns columns : Columns.values()) {
            all.add(new Case(operation, existence, columns, true));
            all.add(new Case(operation, existence, columns, false));
          }
        }
      }
      return all;
    }

    RowChange change(WrittenTable table, String k) {
      return when(
          existence,
          columns.condition(),
          switch (operation) {
            case PUT -> table.put(k).addColumn("m", fromLong(2));
            case UPDATE -> table.update(k).put("m", fromLong(2));
            case DELETE -> table.delete(k);
          });
    }

    boolean succeeds(Kind kind) {
      return isPresent
          ? existence != EXPECT_NOT_EXIST && columns.onPresent
          : existence != EXPECT_EXIST
              && columns.onAbsent
              && (kind != Kind.AUTO || operation == Operation.DELETE);
    }

    Map<String, Object> fieldsAfter(Kind kind) {
      if (!succeeds(kind)) {
        return isPresent ? Map.of("n", 1L) : Map.of();
      }
      return switch (operation) {
        case PUT -> Map.of("m", 2L);
        case UPDATE -> isPresent ? Map.of("n", 1L, "m", 2L) : Map.of("m", 2L);
        case DELETE -> Map.of();
      };
    }
  }

  @ParameterizedTest
  @EnumSource
  void conditionsOfSingleWrites(Kind kind) {
    WrittenTable table = table(kind);
    insertPresent(table, "single");
    for (Case one : Case.all()) {
      RowChange change = one.change(table, "single" + one);
      if (one.succeeds(kind)) {
        table.write(change);
      } else {
        assertRefused(() -> table.write(change), FAILED, "Condition check failed.");
      }
      assertThat(table.fields("single" + one)).as("%s", one).isEqualTo(one.fieldsAfter(kind));
    }
  }

  @ParameterizedTest
  @EnumSource
  void conditionsInABatch(Kind kind) {
    WrittenTable table = table(kind);
    insertPresent(table, "batch");
    List<Case> all = Case.all();

    var results = table.batch(all.stream().map(one -> one.change(table, "batch" + one)).toList());

    for (int i = 0; i < all.size(); i++) {
      Case one = all.get(i);
      assertThat(WrittenTable.outcome(results.get(i)))
          .as("%s", one)
          .isEqualTo(one.succeeds(kind) ? "ok" : FAILED);
      assertThat(table.fields("batch" + one)).as("%s", one).isEqualTo(one.fieldsAfter(kind));
    }
  }

  private static void insertPresent(WrittenTable table, String prefix) {
    table.batch(
        Case.all().stream()
            .filter(Case::isPresent)
            .map(one -> table.insertion(prefix + one).addColumn("n", fromLong(1)))
            .toList());
  }

  @ParameterizedTest
  @EnumSource
  void aDeletedRowIsAbsent(Kind kind) {
    WrittenTable table = table(kind);
    table.insert("deleted", 1);
    table.write(table.delete("deleted"));

    table.write(table.delete("deleted"));
    assertRefused(() -> table.write(when(EXPECT_EXIST, null, table.delete("deleted"))), FAILED);
  }

  @ParameterizedTest
  @EnumSource
  void incrementsReturnTheirSums(Kind kind) {
    WrittenTable table = table(kind);
    table.write(table.insertion("sums").addColumn("text", fromString("t")));

    assertThat(n(table.write(table.increment("sums", 5)))).isEqualTo(5);
    Row row = table.write(table.increment("sums", -7).increment(new Column("d", fromDouble(0.5))));

    assertThat(row.getPrimaryKey()).isEqualTo(table.key("sums"));
    assertThat(row.getColumnsMap()).containsOnlyKeys("n");
    assertThat(row.getLatestColumn("n").getTimestamp()).isPositive();
    assertThat(n(row)).isEqualTo(-2);
    assertRefused(
        () -> table.write(table.increment("sums", 1).increment(new Column("text", fromLong(1)))),
        INVALID,
        "text");
    assertRefused(() -> table.write(table.increment("sums", Long.MIN_VALUE)), INVALID, "sum");
    assertRefused(
        () -> table.write(table.update("sums").increment(new Column("n", fromDouble(0.5)))),
        INVALID,
        "int64");
    assertThat(table.fields("sums")).isEqualTo(Map.of("n", -2L, "d", 0.5, "text", "t"));
  }

  @ParameterizedTest
  @EnumSource
  void aRowLivesOnWithoutColumns(Kind kind) {
    WrittenTable table = table(kind);
    table.write(table.insertion("bare"));
    assertThat(table.fields("bare")).isEqualTo(NO_COLUMNS);

    table.write(table.update("bare").put("a", fromLong(1)).put("b", fromLong(2)));
    table.write(table.update("bare").deleteColumns("a"));
    assertThat(table.fields("bare")).isEqualTo(Map.of("b", 2L));

    table.write(when(IGNORE, is("b", fromLong(2)), table.update("bare").deleteColumns("b")));
    table.write(when(EXPECT_EXIST, null, table.update("bare").deleteColumns("c")));
    assertThat(table.fields("bare")).isEqualTo(NO_COLUMNS);
  }

  @ParameterizedTest
  @EnumSource(names = {"MANUAL", "ROWS"})
  void anUpdateCreatesARowUnlessItOnlyDeletes(Kind kind) {
    WrittenTable table = table(kind);
    table.write(table.update("upsert").deleteColumns("n"));
    assertThat(table.fields("upsert")).isEmpty();

    assertThat(n(table.write(table.increment("upsert", 3).deleteColumns("m")))).isEqualTo(3);
    assertThat(table.fields("upsert")).isEqualTo(Map.of("n", 3L));
  }

  @ParameterizedTest
  @EnumSource
  void conditionsSeeNativeValuesAsReadsShowThem(Kind kind) {
    WrittenTable table = table(kind);
    table.insert("native", 0);
    Value list =
        Value.newBuilder().setStringListValue(StringList.newBuilder().addValues("a")).build();
    Value json = Value.newBuilder().setJsonValue(" {\"a\": 1}\n").build();
    table.operate("native", "list", FieldOperation.newBuilder().setSet(list));
    table.operate("native", "json", FieldOperation.newBuilder().setSet(json));
    ColumnCondition all =
        new CompositeColumnValueCondition(CompositeColumnValueCondition.LogicOperator.AND)
            .addCondition(is("list", fromString("[\"a\"]")))
            .addCondition(is("json", fromString(json.getJsonValue())))
            .addCondition(is("k", fromString("native")))
            .addCondition(is("missing", fromLong(1)).setPassIfMissing(true));

    assertThat(n(table.write(when(IGNORE, all, table.increment("native", 1))))).isEqualTo(1);
  }

  @Test
  void aRecalledEntryIsAbsentAndATrimmedIdIsRefused() {
    WrittenTable table = table(Kind.MANUAL);
    table.insert("recalled", 1);
    TimelineId timeline = TestNode.timeline("recalled");
    var timelines = nodes.node().timelines();
    timelines.recall(
        RecallRequest.newBuilder()
            .setStore(table.store())
            .setTimeline(timeline)
            .setSequenceId(1)
            .build());

    assertRefused(() -> table.write(when(EXPECT_EXIST, null, table.delete("recalled"))), FAILED);
    assertThat(n(table.write(when(EXPECT_NOT_EXIST, null, table.increment("recalled", 4)))))
        .isEqualTo(4);

    timelines.trim(
        TrimRequest.newBuilder()
            .setStore(table.store())
            .setTimeline(timeline)
            .setThroughSequenceId(1)
            .build());
    table.write(table.delete("recalled"));
    assertRefused(() -> table.insert("recalled", 1), INVALID, "trimmed");
  }

  @Test
  void autoIncrementKeysAddRows() {
    WrittenTable table = table(Kind.AUTO);
    PrimaryKey auto = table.key("auto", PrimaryKeyValue.AUTO_INCREMENT);
    RowUpdateChange update =
        new RowUpdateChange(table.name(), auto).increment(new Column("n", fromLong(3)));
    update.setReturnType(ReturnType.RT_AFTER_MODIFY);
    update.addReturnColumn("n");

    Row row = table.write(update);
    assertThat(row.getPrimaryKey()).isEqualTo(table.key("auto"));
    assertThat(n(row)).isEqualTo(3);
    assertThat(table.write(when(EXPECT_NOT_EXIST, null, table.insertion("auto")))).isNull();

    assertRefused(() -> table.write(when(EXPECT_EXIST, null, table.insertion("auto"))), FAILED);
    assertRefused(
        () -> table.write(new RowDeleteChange(table.name(), auto)), INVALID, "AUTO_INCREMENT");
    PrimaryKey neverGiven = table.key("auto", PrimaryKeyValue.fromLong(0));
    table.write(new RowDeleteChange(table.name(), neverGiven));
    assertRefused(() -> table.write(new RowPutChange(table.name(), neverGiven)), FAILED);
    assertThat(table.entryCount("auto")).isEqualTo(2);
  }

  @ParameterizedTest
  @EnumSource
  void theWritesOfOneKeyInABatchKeepTheirOrder(Kind kind) {
    WrittenTable table = table(kind);
    table.insert("order", 0);
    List<RowChange> changes = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      changes.add(table.put("order").addColumn("n", fromLong(10L * i)));
      changes.add(when(EXPECT_NOT_EXIST, null, table.delete("order")));
      changes.add(table.increment("order", 1));
    }

    var results = table.batch(changes);

    for (int i = 0; i < 10; i++) {
      assertThat(WrittenTable.outcome(results.get(3 * i + 1))).isEqualTo(FAILED);
      assertThat(n(results.get(3 * i + 2).getRow())).isEqualTo(10L * i + 1);
    }
    assertThat(table.fields("order")).isEqualTo(Map.of("n", 91L));
  }

  @Test
  void aBadRowOrAMissingTableFailsAlone() {
    WrittenTable table = table(Kind.AUTO);
    BatchWriteRowRequest request = new BatchWriteRowRequest();
    for (RowPutChange change :
        List.of(
            table.insertion("alone"),
            table
                .insertion("alone")
                .addColumn("t", fromString("x".repeat(1_600_000)))
                .addColumn("u", fromString("x".repeat(1_600_000))),
            new RowPutChange(table.name(), table(Kind.ROWS).key("alone")),
            table.insertion("alone"),
            new RowPutChange("missing", table.key("alone")))) {
      change.setReturnType(ReturnType.RT_PK);
      request.addRowChange(change);
    }

    BatchWriteRowResponse response = nodes.client().batchWriteRow(request);

    var results = response.getRowStatus(table.name());
    assertThat(results)
        .map(WrittenTable::outcome)
        .containsExactly("ok", INVALID, "OTSInvalidPK", "ok");
    assertThat(results.get(3).getRow().getPrimaryKey())
        .isEqualTo(table.key("alone", PrimaryKeyValue.fromLong(2)));
    assertThat(response.getRowStatus("missing"))
        .map(WrittenTable::outcome)
        .containsExactly("OTSObjectNotExist");
    assertThat(table.entryCount("alone")).isEqualTo(2);
  }

  @Test
  void aBatchMayHave200RowsAnd4MiB() {
    WrittenTable table = table(Kind.AUTO);
    int keyAndNameBytes = "k".length() + "full".length() + "s".length() + "t".length();
    String text = "x".repeat((4 << 20) / 200 - keyAndNameBytes);
    RowPutChange row = table.insertion("full").addColumn("t", fromString(text));
    RowPutChange longer = table.insertion("full").addColumn("t", fromString(text + "x"));

    assertRefused(
        () -> table.batch(Collections.nCopies(201, table.insertion("full"))),
        INVALID,
        "201",
        "200");
    assertRefused(() -> table.batch(Collections.nCopies(200, longer)), INVALID, "4194304");
    assertThat(table.entryCount("full")).isZero();
    assertThat(table.batch(Collections.nCopies(200, row)))
        .map(WrittenTable::outcome)
        .containsOnly("ok")
        .hasSize(200);
  }

  @ParameterizedTest
  @EnumSource(names = {"AUTO", "MANUAL"})
  void aTimeRangeFindsEachColumnOfAMessageWhenItWasWritten(Kind kind) {
    WrittenTable table = table(kind);
    table.write(table.insertion("times").addColumn("m", fromLong(0)).addColumn("n", fromLong(0)));
    long put = between(table, 0, Long.MAX_VALUE).getLatestColumn("m").getTimestamp();

    long updated =
        await()
            .until(
                () -> table.write(table.increment("times", 1)).getLatestColumn("n").getTimestamp(),
                time -> time > put);

    assertThat(between(table, put, updated).getColumnsMap()).containsOnlyKeys("m");
    assertThat(between(table, updated, updated + 1).getColumnsMap()).containsOnlyKeys("n");
    assertThat(between(table, updated + 1, Long.MAX_VALUE)).isNull();
  }

  @Test
  void anEntryHasTimesOnlyOfTheFieldsThatItShows() {
    WrittenTable table = table(Kind.MANUAL);
    table.insert("shown", 0);
    RowUpdateChange update = table.update("shown");
    List.of("a", "b", "c", "d").forEach(name -> update.put(name, fromLong(1)));
    table.write(update);
    var timelines = table.node().timelines();
    GetRequest.Builder get = GetRequest.newBuilder().setStore(table.store()).setSequenceId(1);
    get.getTimelineBuilder().addFieldsBuilder().setStringValue("shown");

    table.operate("shown", "a", FieldOperation.newBuilder().setRemove(true));
    assertThat(timelines.get(get.build()).getEntry().getFieldTimesMsMap())
        .containsOnlyKeys("b", "c", "d");

    timelines.update(
        UpdateRequest.newBuilder()
            .setStore(table.store())
            .setTimeline(get.getTimeline())
            .setSequenceId(1)
            .addRemoveFields("b")
            .build());
    assertThat(timelines.get(get.build()).getEntry().getFieldTimesMsMap())
        .containsOnlyKeys("c", "d");

    get.getProjectionBuilder().addFieldNames("d");
    assertThat(timelines.get(get.build()).getEntry().getFieldTimesMsMap()).containsOnlyKeys("d");
  }

  private static Row between(WrittenTable table, long startMillis, long endMillis) {
    SingleRowQueryCriteria read = new SingleRowQueryCriteria(table.name(), table.key("times"));
    read.setTimeRange(new TimeRange(startMillis, endMillis));
    return table.client().getRow(new GetRowRequest(read)).getRow();
  }

  @Test
  void aRowMayHaveFourKeysOf1024Bytes() {
    SyncClient client = table(Kind.ROWS).client();
    TableMeta meta = new TableMeta("long_keys");
    List<String> names = List.of("a", "b", "c", "d");
    names.forEach(name -> meta.addPrimaryKeyColumn(name, PrimaryKeyType.BINARY));
    client.createTable(new CreateTableRequest(meta, new TableOptions(-1, 1)));
    Random random = new Random(1);
    Function<Supplier<PrimaryKeyValue>, PrimaryKey> keyOf =
        value ->
            new PrimaryKey(
                names.stream().map(name -> new PrimaryKeyColumn(name, value.get())).toList());
    List<PrimaryKey> keys = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      keys.add(keyOf.apply(() -> PrimaryKeyValue.fromBinary(bytes(random, 1_024))));
      client.putRow(
          new PutRowRequest(
              new RowPutChange("long_keys", keys.get(i)).addColumn("n", fromLong(i))));
    }

    RangeRowQueryCriteria range = new RangeRowQueryCriteria("long_keys");
    range.setMaxVersions(1);
    range.setLimit(1);
    range.setExclusiveEndPrimaryKey(keyOf.apply(() -> PrimaryKeyValue.INF_MAX));
    List<PrimaryKey> found = new ArrayList<>();
    for (PrimaryKey next = keyOf.apply(() -> PrimaryKeyValue.INF_MIN); next != null; ) {
      range.setInclusiveStartPrimaryKey(next);
      GetRangeResponse page = client.getRange(new GetRangeRequest(range));
      page.getRows().forEach(row -> found.add(row.getPrimaryKey()));
      next = page.getNextStartPrimaryKey();
    }
    assertThat(found).containsExactlyInAnyOrderElementsOf(keys);
  }

  private static byte[] bytes(Random random, int size) {
    byte[] bytes = new byte[size];
    random.nextBytes(bytes);
    return bytes;
  }

  @Test
  void aRowMayHave1024Columns() {
    WrittenTable table = table(Kind.ROWS);
    RowUpdateChange wide = table.update("wide");
    IntStream.range(0, 1_024).forEach(i -> wide.put("c" + i, fromLong(i)));

    table.write(wide);
    assertRefused(() -> table.write(wide.put("more", fromLong(0))), INVALID, "1024");
    assertThat(table.fields("wide")).hasSize(1_024);
  }

  @Test
  void badAndUnsupportedWritesWriteNothing() {
    WrittenTable table = table(Kind.ROWS);
    Supplier<RowUpdateChange> update = () -> table.update("bad").put("m", fromLong(1));
    RowUpdateChange notIncremented = table.increment("bad", 1).put("m", fromLong(1));
    notIncremented.addReturnColumn("m");
    RowUpdateChange namesWithKey = table.increment("bad", 1);
    namesWithKey.setReturnType(ReturnType.RT_PK);
    Map<String, RowChange> refused =
        Map.of(
            "at least one column", table.update("bad"),
            "one version", update.get().deleteColumn("n", 5),
            "NaN", update.get().put("d", fromDouble(Double.NaN)),
            "Invalid column name", update.get().put("$empty", fromLong(1)),
            "primary key column", update.get().put("k", fromLong(1)),
            "2097152", update.get().put("t", fromString("x".repeat((2 << 20) + 1))),
            "twice", table.increment("bad", 1).put("n", fromLong(1)),
            "INTEGER or a DOUBLE", update.get().increment(new Column("t", fromString("1"))),
            "not incremented", notIncremented,
            "AFTER_MODIFY", namesWithKey);
    refused.forEach(
        (text, change) -> {
          assertRefused(() -> table.write(change), INVALID, text);
          assertRefused(() -> table.batch(List.of(update.get(), change)), INVALID, text);
        });

    BatchWriteRowRequest atomic = new BatchWriteRowRequest();
    atomic.addRowChange(update.get());
    atomic.setAtomic(true);
    assertRefused(() -> nodes.client().batchWriteRow(atomic), INVALID, "atomic batches");
    UpdateRowRequest inTransaction = new UpdateRowRequest(update.get());
    inTransaction.setTransactionId("t");
    assertRefused(() -> nodes.client().updateRow(inTransaction), INVALID, "transactions");
    assertThat(table.fields("bad")).isEmpty();
  }

  @Test
  void aTableMayForbidUpdatesAndADroppedOneTakesNoWrite() {
    WrittenTable table = WrittenTable.create(nodes, Kind.ROWS);
    UpdateTableRequest forbid = new UpdateTableRequest(table.name());
    TableOptions options = new TableOptions();
    options.setAllowUpdate(false);
    forbid.setTableOptionsForUpdate(options);
    nodes.client().updateTable(forbid);

    table.insert("a", 1);
    assertRefused(() -> table.write(table.increment("a", 1)), INVALID, "allow_update");
    assertThat(table.batch(List.of(table.increment("a", 1), table.delete("b"))))
        .map(WrittenTable::outcome)
        .containsExactly(INVALID, "ok");
    assertThat(table.fields("a")).isEqualTo(Map.of("n", 1L));

    nodes.client().deleteTable(new DeleteTableRequest(table.name()));
    assertRefused(() -> table.insert("a", 1), "OTSObjectNotExist", "does not exist");
  }

  private static WrittenTable table(Kind kind) {
    return requireNonNull(TABLES.get(kind));
  }
}
