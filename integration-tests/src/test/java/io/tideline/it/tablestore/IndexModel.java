package io.tideline.it.tablestore;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.alicloud.openservices.tablestore.SyncClient;
import com.alicloud.openservices.tablestore.model.BatchGetRowRequest;
import com.alicloud.openservices.tablestore.model.Column;
import com.alicloud.openservices.tablestore.model.ColumnValue;
import com.alicloud.openservices.tablestore.model.Condition;
import com.alicloud.openservices.tablestore.model.CreateIndexRequest;
import com.alicloud.openservices.tablestore.model.CreateTableRequest;
import com.alicloud.openservices.tablestore.model.DefinedColumnType;
import com.alicloud.openservices.tablestore.model.DeleteRowRequest;
import com.alicloud.openservices.tablestore.model.Direction;
import com.alicloud.openservices.tablestore.model.GetRangeRequest;
import com.alicloud.openservices.tablestore.model.GetRangeResponse;
import com.alicloud.openservices.tablestore.model.IndexMeta;
import com.alicloud.openservices.tablestore.model.IndexType;
import com.alicloud.openservices.tablestore.model.IndexUpdateMode;
import com.alicloud.openservices.tablestore.model.MultiRowQueryCriteria;
import com.alicloud.openservices.tablestore.model.PrimaryKey;
import com.alicloud.openservices.tablestore.model.PrimaryKeyColumn;
import com.alicloud.openservices.tablestore.model.PrimaryKeyType;
import com.alicloud.openservices.tablestore.model.PrimaryKeyValue;
import com.alicloud.openservices.tablestore.model.PutRowRequest;
import com.alicloud.openservices.tablestore.model.RangeRowQueryCriteria;
import com.alicloud.openservices.tablestore.model.ReturnType;
import com.alicloud.openservices.tablestore.model.Row;
import com.alicloud.openservices.tablestore.model.RowDeleteChange;
import com.alicloud.openservices.tablestore.model.RowExistenceExpectation;
import com.alicloud.openservices.tablestore.model.RowPutChange;
import com.alicloud.openservices.tablestore.model.RowUpdateChange;
import com.alicloud.openservices.tablestore.model.TableMeta;
import com.alicloud.openservices.tablestore.model.TableOptions;
import com.alicloud.openservices.tablestore.model.UpdateRowRequest;
import com.alicloud.openservices.tablestore.model.filter.SingleColumnValueFilter;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.server.node.TestNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A table with secondary indexes and random writes, and a map of the same rows. */
final class IndexModel {

  /** An index, with its whole key. */
  private record Index(String name, List<String> key) {}

  /** By this the Timeline library marks a queue. */
  private static final long QUEUE_DEVIATION = 3_153_600_000L;

  /** A table's key cannot have the first. */
  private static final List<String> TEXTS =
      List.of("", "\0", "a", "a\0", "a.", "é", "z".repeat(1_024));

  private static final List<Long> NUMBERS = List.of(Long.MIN_VALUE, -1L, 0L, 256L, Long.MAX_VALUE);

  private static final List<String> KEY = List.of("k0", "k1", "k2");

  private final RangeModel.Kind kind;
  private final String table;
  private final SyncClient client;
  private final SplittableRandom random;
  private final Map<PrimaryKey, Map<String, PrimaryKeyValue>> rows = new TreeMap<>();
  private final List<Index> indexes = new ArrayList<>();

  IndexModel(RangeModel.Kind kind, SyncClient client, SplittableRandom random) {
    this.kind = kind;
    this.table = kind.name().toLowerCase(Locale.ROOT);
    this.client = client;
    this.random = random;
    TableMeta meta = new TableMeta(table);
    for (String column : KEY) {
      if (isGiven(column)) {
        meta.addAutoIncrementPrimaryKeyColumn(column);
      } else {
        meta.addPrimaryKeyColumn(column, type(column));
      }
    }
    meta.addDefinedColumn("s", DefinedColumnType.STRING);
    meta.addDefinedColumn("b", DefinedColumnType.BINARY);
    meta.addDefinedColumn("i", DefinedColumnType.INTEGER);
    meta.addDefinedColumn("v", DefinedColumnType.INTEGER);
    TableOptions options =
        kind == RangeModel.Kind.ROWS
            ? new TableOptions(-1, 1)
            : new TableOptions(-1, 1, QUEUE_DEVIATION);
    client.createTable(
        new CreateTableRequest(
            meta, options, List.of(index("k1"), index("k0", "i"), index("b", "k2", "s"))));
  }

  void addIndex(String... key) {
    client.createIndex(new CreateIndexRequest(table, index(key), true));
  }

  private IndexMeta index(String... key) {
    IndexMeta meta = new IndexMeta(table + "_" + String.join("_", key));
    Stream.of(key).forEach(meta::addPrimaryKeyColumn);
    meta.addDefinedColumn("v");
    if (key[0].equals("k0")) {
      meta.setIndexType(IndexType.IT_LOCAL_INDEX);
      meta.setIndexUpdateMode(IndexUpdateMode.IUM_SYNC_INDEX);
    }
    indexes.add(
        new Index(
            meta.getIndexName(), Stream.concat(Stream.of(key), KEY.stream()).distinct().toList()));
    return meta;
  }

  void split(TestNode node) {
    PrimaryKey middle = List.copyOf(rows.keySet()).get(rows.size() / 2);
    long partition =
        node.partitions(GatewayNodes.INSTANCE + "-" + table)
            .getFirst()
            .getPartition()
            .getPartitionId();
    var _ =
        node.admin()
            .splitPartition(
                SplitPartitionRequest.newBuilder()
                    .setPartitionId(partition)
                    .setSplitPoint(RangeModel.timeline(kind, middle))
                    .build());
  }

  void write(int count) {
    for (int n = 0; n < count; n++) {
      switch (rows.isEmpty() ? -1 : random.nextInt(8)) {
        case 0 -> delete(any(List.copyOf(rows.keySet())));
        case 1, 2 -> update(any(List.copyOf(rows.keySet())));
        default -> put();
      }
    }
  }

  private void put() {
    RowPutChange put =
        new RowPutChange(
            table,
            key(
                KEY,
                column -> isGiven(column) ? PrimaryKeyValue.AUTO_INCREMENT : value(column, 1)));
    put.setReturnType(ReturnType.RT_PK);
    Map<String, PrimaryKeyValue> row = new HashMap<>();
    for (String column : List.of("s", "b", "i", "v", "other")) {
      if (random.nextInt(5) > 0) {
        row.put(column, value(column, 0));
        put.addColumn(column, attribute(row.get(column)));
      }
    }
    PrimaryKey key = client.putRow(new PutRowRequest(put)).getRow().getPrimaryKey();
    KEY.forEach(column -> row.put(column, key.getPrimaryKeyColumn(column).getValue()));
    rows.put(key, row);
  }

  private void update(PrimaryKey key) {
    RowUpdateChange update = new RowUpdateChange(table, key);
    update.setCondition(new Condition(RowExistenceExpectation.EXPECT_EXIST));
    String column = any(List.of("s", "b", "i", "v"));
    if (random.nextInt(3) == 0) {
      update.deleteColumns(column);
      rows.get(key).remove(column);
    } else {
      PrimaryKeyValue value = value(column, 0);
      update.put(column, attribute(value));
      rows.get(key).put(column, value);
    }
    client.updateRow(new UpdateRowRequest(update));
  }

  private void delete(PrimaryKey key) {
    client.deleteRow(new DeleteRowRequest(new RowDeleteChange(table, key)));
    rows.remove(key);
  }

  /** Reads random keys, and the range between them page by page; returns how many rows that has. */
  int compare(SyncClient reader) {
    Index index = any(indexes);
    NavigableMap<PrimaryKey, Map<String, Long>> sorted = new TreeMap<>();
    for (Map<String, PrimaryKeyValue> row : rows.values()) {
      if (row.keySet().containsAll(index.key())) {
        sorted.put(
            key(index.key(), row::get),
            row.containsKey("v") ? Map.of("v", row.get("v").asLong()) : Map.of());
      }
    }
    List<PrimaryKey> keys = new ArrayList<>(sorted.keySet());
    keys.add(key(index.key(), column -> value(column, 0)));
    PrimaryKey near = any(keys);
    compareRows(reader, index, List.of(near, keys.getLast()), sorted);
    PrimaryKey start = bound(index, near);
    PrimaryKey end = bound(index, random.nextBoolean() ? near : any(keys));
    return start.compareTo(end) == 0 ? 0 : compareRange(reader, index, start, end, sorted);
  }

  private static void compareRows(
      SyncClient reader,
      Index index,
      List<PrimaryKey> keys,
      Map<PrimaryKey, Map<String, Long>> sorted) {
    MultiRowQueryCriteria criteria = new MultiRowQueryCriteria(index.name());
    criteria.setMaxVersions(1);
    keys.stream().distinct().forEach(criteria::addRow);
    BatchGetRowRequest request = new BatchGetRowRequest();
    request.addMultiRowQueryCriteria(criteria);
    var results = reader.batchGetRow(request).getBatchGetRowResult(index.name());
    assertThat(results).extracting(result -> result.getError()).containsOnlyNulls();
    assertThat(results)
        .extracting(result -> result.getRow() == null ? null : columns(result.getRow()))
        .isEqualTo(keys.stream().distinct().map(sorted::get).toList());
  }

  private int compareRange(
      SyncClient reader,
      Index index,
      PrimaryKey start,
      PrimaryKey end,
      NavigableMap<PrimaryKey, Map<String, Long>> sorted) {
    boolean isForward = start.compareTo(end) < 0;
    var expected =
        new ArrayList<>(
            (isForward ? sorted : sorted.descendingMap()).subMap(start, end).entrySet());
    RangeRowQueryCriteria range = new RangeRowQueryCriteria(index.name());
    range.setMaxVersions(1);
    range.setDirection(isForward ? Direction.FORWARD : Direction.BACKWARD);
    range.setExclusiveEndPrimaryKey(end);
    range.setLimit(any(List.of(1, 3, 5_000)));
    if (random.nextInt(3) == 0) {
      range.setFilter(
          new SingleColumnValueFilter(
                  "v",
                  SingleColumnValueFilter.CompareOperator.GREATER_THAN,
                  ColumnValue.fromLong(0))
              .setPassIfMissing(false));
      expected.removeIf(row -> row.getValue().getOrDefault("v", 0L) <= 0);
    }
    List<Map.Entry<PrimaryKey, Map<String, Long>>> found = new ArrayList<>();
    for (PrimaryKey next = start; next != null; ) {
      range.setInclusiveStartPrimaryKey(next);
      GetRangeResponse page = reader.getRange(new GetRangeRequest(range));
      assertThat(page.getRows()).hasSizeLessThanOrEqualTo(range.getLimit());
      page.getRows().forEach(row -> found.add(Map.entry(row.getPrimaryKey(), columns(row))));
      next = page.getNextStartPrimaryKey();
    }
    assertThat(found).as("%s from %s to %s", index, start, end).isEqualTo(expected);
    return found.size();
  }

  private static Map<String, Long> columns(Row row) {
    return Stream.of(row.getColumns())
        .collect(Collectors.toMap(Column::getName, column -> column.getValue().asLong()));
  }

  /** Begins as a key does. */
  private PrimaryKey bound(Index index, PrimaryKey near) {
    List<String> kept = index.key().subList(0, random.nextInt(index.key().size() + 1));
    return key(
        index.key(),
        column ->
            kept.contains(column)
                ? near.getPrimaryKeyColumn(column).getValue()
                : any(List.of(PrimaryKeyValue.INF_MIN, PrimaryKeyValue.INF_MAX, value(column, 0))));
  }

  /**
   * @param margin 1 leaves out the values that a table's key cannot have
   */
  private PrimaryKeyValue value(String column, int margin) {
    String text = any(TEXTS.subList(margin, TEXTS.size()));
    return switch (type(column)) {
      case BOOLEAN -> throw new AssertionError("the gateway has no boolean keys");
      case STRING -> PrimaryKeyValue.fromString(text);
      case BINARY -> PrimaryKeyValue.fromBinary(text.getBytes(ISO_8859_1));
      case INTEGER ->
          PrimaryKeyValue.fromLong(any(NUMBERS.subList(margin, NUMBERS.size() - margin)));
    };
  }

  private static ColumnValue attribute(PrimaryKeyValue value) {
    return switch (value.getType()) {
      case BOOLEAN -> throw new AssertionError("the gateway has no boolean keys");
      case STRING -> ColumnValue.fromString(value.asString());
      case BINARY -> ColumnValue.fromBinary(value.asBinary());
      case INTEGER -> ColumnValue.fromLong(value.asLong());
    };
  }

  private PrimaryKeyType type(String column) {
    return switch (column) {
      case "k0", "k1", "k2" -> kind.type(KEY.indexOf(column));
      case "s" -> PrimaryKeyType.STRING;
      case "b" -> PrimaryKeyType.BINARY;
      default -> PrimaryKeyType.INTEGER;
    };
  }

  private boolean isGiven(String column) {
    return kind == RangeModel.Kind.AUTO_QUEUE && column.equals(KEY.getLast());
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static PrimaryKey key(List<String> columns, Function<String, PrimaryKeyValue> value) {
    return new PrimaryKey(
        columns.stream().map(column -> new PrimaryKeyColumn(column, value.apply(column))).toList());
  }
}
