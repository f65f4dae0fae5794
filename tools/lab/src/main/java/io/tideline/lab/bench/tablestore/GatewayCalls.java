package io.tideline.lab.bench.tablestore;

import com.google.protobuf.ByteString;
import io.tideline.lab.bench.BenchStore;
import io.tideline.proto.internal.tablestore.BatchReply;
import io.tideline.proto.internal.tablestore.BatchWriteRowRequest;
import io.tideline.proto.internal.tablestore.Capacity;
import io.tideline.proto.internal.tablestore.Condition;
import io.tideline.proto.internal.tablestore.CreateTableRequest;
import io.tideline.proto.internal.tablestore.GetRangeReply;
import io.tideline.proto.internal.tablestore.GetRangeRequest;
import io.tideline.proto.internal.tablestore.KeyColumn;
import io.tideline.proto.internal.tablestore.ReturnContent;
import io.tideline.proto.internal.tablestore.Throughput;
import io.tideline.proto.internal.tablestore.WriteRowReply;
import io.tideline.proto.internal.tablestore.WriteRowRequest;
import io.tideline.server.tablestore.wire.Cell;
import io.tideline.server.tablestore.wire.PlainBuffer;
import io.tideline.server.tablestore.wire.Row;
import io.tideline.server.tablestore.wire.Variant;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * The workload as Tablestore's Timeline library sends it. The number of a call chooses timelines
 * and messages.
 *
 * <p>Threading: immutable.
 */
final class GatewayCalls {

  private static final String TIMELINE = "timeline";
  private static final String SEQUENCE_ID = "sequence_id";

  private static final Condition ALWAYS =
      Condition.newBuilder().setExistence(Condition.Existence.IGNORE).build();
  private static final ReturnContent KEY =
      ReturnContent.newBuilder().setType(ReturnContent.Type.PRIMARY_KEY).build();

  private final List<List<Cell>> messages;
  private final List<Cell> timelines =
      IntStream.range(0, Workload.TIMELINES)
          .mapToObj(number -> Cell.of(TIMELINE, Variant.Text.of(BenchStore.name(number))))
          .toList();

  /** Of a page of rows. All timelines have names, and all messages have columns, of one size. */
  private final int pageBytes;

  GatewayCalls(List<Map<String, String>> contents) {
    messages = contents.stream().map(content -> cells(content, Cell.NO_TIME)).toList();
    Row read = Row.of(key(0, new Variant.Int(1)), cells(contents.getFirst(), 1));
    pageBytes = PlainBuffer.write(Collections.nCopies(Workload.PAGE_ROWS, read)).size();
  }

  private static List<Cell> cells(Map<String, String> content, long timeMillis) {
    return content.entrySet().stream()
        .map(column -> Cell.of(column.getKey(), Variant.Text.of(column.getValue()), timeMillis))
        .toList();
  }

  /** Its store is {@link BenchStore#NAME}. */
  static void createTable(GatewayConnection connection) throws IOException {
    CreateTableRequest.Builder request =
        CreateTableRequest.newBuilder()
            .setThroughput(Throughput.newBuilder().setCapacity(Capacity.getDefaultInstance()));
    request.getOptionsBuilder().setTimeToLive(-1).setMaxVersions(1);
    request
        .getMetaBuilder()
        .setTable(BenchStore.NAME)
        .addPrimaryKey(KeyColumn.newBuilder().setName(TIMELINE).setType(KeyColumn.Type.STRING))
        .addPrimaryKey(
            KeyColumn.newBuilder()
                .setName(SEQUENCE_ID)
                .setType(KeyColumn.Type.INTEGER)
                .setOption(KeyColumn.Option.AUTO_INCREMENT));
    var _ = connection.call("CreateTable", request.build());
  }

  void putRow(GatewayConnection connection, int number) throws IOException {
    WriteRowRequest request =
        WriteRowRequest.newBuilder()
            .setTable(BenchStore.NAME)
            .setRow(row(number))
            .setCondition(ALWAYS)
            .setReturns(KEY)
            .build();
    WriteRowReply reply = WriteRowReply.parseFrom(connection.call("PutRow", request));
    Workload.requireRows("PutRow", reply.hasRow() ? 1 : 0, 1);
  }

  void batchWriteRow(GatewayConnection connection, int number) throws IOException {
    BatchWriteRowRequest.Builder request = BatchWriteRowRequest.newBuilder();
    BatchWriteRowRequest.TableWrites.Builder table =
        request.addTablesBuilder().setTable(BenchStore.NAME);
    for (int i = 0; i < Workload.BATCH_ROWS; i++) {
      table
          .addWritesBuilder()
          .setType(BatchWriteRowRequest.Write.Type.PUT)
          .setRow(row(number * Workload.BATCH_ROWS + i))
          .setCondition(ALWAYS)
          .setReturns(KEY);
    }
    List<BatchReply.RowResult> results =
        BatchReply.parseFrom(connection.call("BatchWriteRow", request.build()))
            .getTables(0)
            .getRowsList();
    for (BatchReply.RowResult result : results) {
      if (!result.getIsOk()) {
        throw GatewayConnection.failed("BatchWriteRow", result.getError());
      }
    }
    Workload.requireRows("BatchWriteRow", results.size(), Workload.BATCH_ROWS);
  }

  void getRange(GatewayConnection connection, int number) throws IOException {
    GetRangeRequest request =
        GetRangeRequest.newBuilder()
            .setTable(BenchStore.NAME)
            .setDirection(GetRangeRequest.Direction.FORWARD)
            .setMaxVersions(1)
            .setLimit(Workload.PAGE_ROWS)
            .setInclusiveStart(bound(number, 0))
            .setExclusiveEnd(bound(number, Long.MAX_VALUE))
            .build();
    int bytes = GetRangeReply.parseFrom(connection.call("GetRange", request)).getRows().size();
    if (bytes != pageBytes) {
      throw new IOException("GetRange has answered " + bytes + " bytes of rows, not " + pageBytes);
    }
  }

  private ByteString row(int number) {
    return PlainBuffer.write(
        Row.of(
            key(number, Variant.Placeholder.AUTO_INCREMENT),
            messages.get(number % messages.size())));
  }

  private ByteString bound(int number, long sequenceId) {
    return PlainBuffer.write(Row.of(key(number, new Variant.Int(sequenceId)), List.of()));
  }

  private List<Cell> key(int number, Variant sequenceId) {
    return List.of(timelines.get(number % timelines.size()), Cell.of(SEQUENCE_ID, sequenceId));
  }
}
