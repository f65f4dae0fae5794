package io.tideline.it.tablestore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.alicloud.openservices.tablestore.SyncClient;
import com.alicloud.openservices.tablestore.model.Column;
import com.alicloud.openservices.tablestore.model.ColumnValue;
import com.alicloud.openservices.tablestore.model.CreateTableRequest;
import com.alicloud.openservices.tablestore.model.DeleteRowRequest;
import com.alicloud.openservices.tablestore.model.Direction;
import com.alicloud.openservices.tablestore.model.GetRangeRequest;
import com.alicloud.openservices.tablestore.model.GetRangeResponse;
import com.alicloud.openservices.tablestore.model.PrimaryKey;
import com.alicloud.openservices.tablestore.model.PrimaryKeyColumn;
import com.alicloud.openservices.tablestore.model.PrimaryKeyType;
import com.alicloud.openservices.tablestore.model.PrimaryKeyValue;
import com.alicloud.openservices.tablestore.model.PutRowRequest;
import com.alicloud.openservices.tablestore.model.RangeRowQueryCriteria;
import com.alicloud.openservices.tablestore.model.ReturnType;
import com.alicloud.openservices.tablestore.model.Row;
import com.alicloud.openservices.tablestore.model.RowDeleteChange;
import com.alicloud.openservices.tablestore.model.RowPutChange;
import com.alicloud.openservices.tablestore.model.TableMeta;
import com.alicloud.openservices.tablestore.model.TableOptions;
import com.alicloud.openservices.tablestore.model.filter.SingleColumnValueFilter;
import com.google.protobuf.ByteString;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.node.TestNode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;

/** A table of random rows in several partitions, and a sorted map of the same rows. */
final class RangeModel {

  enum Kind {
    AUTO_QUEUE,
    MANUAL_QUEUE,
    ROWS;

    PrimaryKeyType type(int column) {
      return switch (column) {
        case 0 -> this == ROWS ? PrimaryKeyType.INTEGER : PrimaryKeyType.STRING;
        case 1 -> this == AUTO_QUEUE ? PrimaryKeyType.INTEGER : PrimaryKeyType.BINARY;
        default -> PrimaryKeyType.INTEGER;
      };
    }
  }

  /** By this the Timeline library marks a queue. */
  private static final long QUEUE_DEVIATION = 3_153_600_000L;

  /** The first is only for bounds. */
  private static final List<String> TEXTS = List.of("", "\0", "a", "a\0", "a\1", "ab", "é");

  private static final List<Long> NUMBERS =
      List.of(
          Long.MIN_VALUE, Long.MIN_VALUE + 1, -1L, 0L, 1L, 2L, Long.MAX_VALUE - 1, Long.MAX_VALUE);

  /** The value of a row without the column. */
  private static final long MISSING = -1;

  private final Kind kind;
  private final String table;
  private final SplittableRandom random;
  private final NavigableMap<PrimaryKey, Long> rows = new TreeMap<>();

  RangeModel(Kind kind, SplittableRandom random) {
    this.kind = kind;
    this.table = kind.name().toLowerCase(Locale.ROOT);
    this.random = random;
  }

  /** Writes before and after the splits, so that rows lie in files and in memory. */
  void fill(GatewayNodes nodes) {
    TableMeta meta = new TableMeta(table);
    for (int i = 0; i < 3; i++) {
      if (kind == Kind.AUTO_QUEUE && i == 2) {
        meta.addAutoIncrementPrimaryKeyColumn("k" + i);
      } else {
        meta.addPrimaryKeyColumn("k" + i, kind.type(i));
      }
    }
    TableOptions options =
        kind == Kind.ROWS ? new TableOptions(-1, 1) : new TableOptions(-1, 1, QUEUE_DEVIATION);
    nodes.client().createTable(new CreateTableRequest(meta, options));
    write(nodes.client(), 60);
    split(nodes.node());
    write(nodes.client(), 20);
  }

  private void write(SyncClient client, int count) {
    for (int n = 0; n < count; n++) {
      long value = random.nextLong(MISSING, 5);
      RowPutChange put = new RowPutChange(table, key(this::storedValue));
      put.setReturnType(ReturnType.RT_PK);
      if (value != MISSING) {
        put.addColumn("v", ColumnValue.fromLong(value));
      }
      PrimaryKey key = client.putRow(new PutRowRequest(put)).getRow().getPrimaryKey();
      rows.put(key, value);
      if (random.nextInt(5) == 0) {
        PrimaryKey gone = List.copyOf(rows.keySet()).get(random.nextInt(rows.size()));
        client.deleteRow(new DeleteRowRequest(new RowDeleteChange(table, gone)));
        rows.remove(gone);
      }
    }
  }

  private void split(TestNode node) {
    String store = GatewayNodes.INSTANCE + "-" + table;
    List<TimelineId> timelines =
        rows.keySet().stream().map(key -> timeline(kind, key)).distinct().toList();
    for (int part = 1; part < 3; part++) {
      int before = part;
      await().until(() -> node.partitions(store).size() == before);
      var _ =
          node.admin()
              .splitPartition(
                  SplitPartitionRequest.newBuilder()
                      .setPartitionId(
                          node.partitions(store).getLast().getPartition().getPartitionId())
                      .setSplitPoint(timelines.get(part * timelines.size() / 3))
                      .build());
    }
  }

  static TimelineId timeline(Kind kind, PrimaryKey key) {
    TimelineId.Builder timeline = TimelineId.newBuilder();
    for (int i = 0; i < (kind == Kind.ROWS ? 3 : 2); i++) {
      PrimaryKeyValue value = key.getPrimaryKeyColumn(i).getValue();
      IdentifierValue.Builder field = IdentifierValue.newBuilder();
      timeline.addFields(
          switch (value.getType()) {
            case BOOLEAN -> throw new AssertionError("the gateway has no boolean keys");
            case STRING -> field.setStringValue(value.asString());
            case INTEGER -> field.setInt64Value(value.asLong());
            case BINARY -> field.setBytesValue(ByteString.copyFrom(value.asBinary()));
          });
    }
    return timeline.build();
  }

  /** Reads a random range page by page; returns how many rows it has. */
  int compareRandomRange(SyncClient client) {
    PrimaryKey start = key(this::boundValue);
    int shared = random.nextInt(3);
    PrimaryKey end = key(i -> i < shared ? start.getPrimaryKeyColumn(i).getValue() : boundValue(i));
    int order = start.compareTo(end);
    if (order == 0) {
      return 0;
    }
    RangeRowQueryCriteria range = new RangeRowQueryCriteria(table);
    range.setMaxVersions(1);
    range.setDirection(order < 0 ? Direction.FORWARD : Direction.BACKWARD);
    range.setExclusiveEndPrimaryKey(end);
    int limit = random.nextBoolean() ? 1 << random.nextInt(6) : Integer.MAX_VALUE;
    if (limit != Integer.MAX_VALUE) {
      range.setLimit(limit);
    }
    LongPredicate passes = random.nextBoolean() ? addFilter(range) : _ -> true;
    List<Map.Entry<PrimaryKey, Long>> expected =
        (order < 0 ? rows : rows.descendingMap())
            .subMap(start, true, end, false).entrySet().stream()
                .filter(row -> passes.test(row.getValue()))
                .map(Map.Entry::copyOf)
                .toList();
    String what = "%s from %s to %s, limit %d".formatted(table, start, end, limit);
    List<Map.Entry<PrimaryKey, Long>> found = new ArrayList<>();
    for (PrimaryKey at = start; at != null; ) {
      range.setInclusiveStartPrimaryKey(at);
      GetRangeResponse page = client.getRange(new GetRangeRequest(range));
      assertThat(page.getRows()).as(what).hasSize(Math.min(limit, expected.size() - found.size()));
      for (Row row : page.getRows()) {
        Column value = row.getLatestColumn("v");
        found.add(
            Map.entry(row.getPrimaryKey(), value == null ? MISSING : value.getValue().asLong()));
      }
      assertThat(page.getNextStartPrimaryKey()).as(what).isNotEqualTo(at);
      at = page.getNextStartPrimaryKey();
    }
    assertThat(found).as(what).isEqualTo(expected);
    return found.size();
  }

  private LongPredicate addFilter(RangeRowQueryCriteria range) {
    long least = random.nextLong(5);
    boolean passesIfMissing = random.nextBoolean();
    range.setFilter(
        new SingleColumnValueFilter(
                "v",
                SingleColumnValueFilter.CompareOperator.GREATER_EQUAL,
                ColumnValue.fromLong(least))
            .setPassIfMissing(passesIfMissing));
    return value -> value == MISSING ? passesIfMissing : value >= least;
  }

  private PrimaryKey key(IntFunction<PrimaryKeyValue> values) {
    return new PrimaryKey(
        IntStream.range(0, 3)
            .mapToObj(i -> new PrimaryKeyColumn("k" + i, values.apply(i)))
            .toList());
  }

  private PrimaryKeyValue storedValue(int column) {
    if (column < 2 || kind == Kind.ROWS) {
      return value(column, 1);
    }
    return kind == Kind.AUTO_QUEUE
        ? PrimaryKeyValue.AUTO_INCREMENT
        : PrimaryKeyValue.fromLong(NUMBERS.get(random.nextInt(1, NUMBERS.size() - 1)));
  }

  private PrimaryKeyValue boundValue(int column) {
    return switch (random.nextInt(8)) {
      case 0 -> PrimaryKeyValue.INF_MIN;
      case 1 -> PrimaryKeyValue.INF_MAX;
      default ->
          kind == Kind.AUTO_QUEUE && column == 2 && random.nextBoolean()
              ? givenId()
              : value(column, 0);
    };
  }

  private PrimaryKeyValue givenId() {
    return List.copyOf(rows.keySet())
        .get(random.nextInt(rows.size()))
        .getPrimaryKeyColumn(2)
        .getValue();
  }

  private PrimaryKeyValue value(int column, int firstText) {
    String text = TEXTS.get(random.nextInt(firstText, TEXTS.size()));
    return switch (kind.type(column)) {
      case BOOLEAN -> throw new AssertionError("the gateway has no boolean keys");
      case STRING -> PrimaryKeyValue.fromString(text);
      case BINARY -> PrimaryKeyValue.fromBinary(text.getBytes(StandardCharsets.UTF_8));
      case INTEGER -> PrimaryKeyValue.fromLong(NUMBERS.get(random.nextInt(NUMBERS.size())));
    };
  }
}
