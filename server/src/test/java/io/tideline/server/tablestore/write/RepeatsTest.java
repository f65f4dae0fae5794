package io.tideline.server.tablestore.write;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_HOT_TIMELINE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.tideline.proto.internal.tablestore.BatchReply;
import io.tideline.proto.internal.tablestore.BatchWriteRowRequest;
import io.tideline.proto.internal.tablestore.BatchWriteRowRequest.Write;
import io.tideline.proto.internal.tablestore.Condition;
import io.tideline.proto.v1.BatchAppendItem;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.BatchAppendResponse;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.Store;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.UpdateResponse;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.local.LocalCalls;
import io.tideline.server.tablestore.call.Call;
import io.tideline.server.tablestore.table.Tables;
import io.tideline.server.tablestore.wire.Cell;
import io.tideline.server.tablestore.wire.PlainBuffer;
import io.tideline.server.tablestore.wire.Row;
import io.tideline.server.tablestore.wire.Variant;
import java.io.ByteArrayInputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a batch repeats and answers when native calls fail: as appends, and as updates. */
final class RepeatsTest {

  private static final String OK = "ok";

  private final ScriptedNode node = new ScriptedNode();

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void refusalsOfAllRowsGoToTheClient(boolean appends) {
    node.fails("a", ERROR_REASON_PARTITION_UNAVAILABLE);
    node.fails("b", ERROR_REASON_HOT_TIMELINE);

    assertThat(write(appends, "a", "b"))
        .containsExactly("OTSPartitionUnavailable", "OTSServerBusy");
    assertThat(node.written).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void refusalsBesideAWrittenRowAreRepeatedUnderTheSameKey(boolean appends) {
    node.fails("b", ERROR_REASON_HOT_TIMELINE, ERROR_REASON_PARTITION_UNAVAILABLE);

    assertThat(write(appends, "a", "b")).containsExactly(OK, OK);
    assertThat(node.written).containsExactly("a", "b");
    assertThat(node.ids).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anUnknownOutcomeIsRepeatedThroughRefusals(boolean appends) {
    node.fails("a", ERROR_REASON_OUTCOME_UNKNOWN, ERROR_REASON_HOT_TIMELINE);

    assertThat(write(appends, "a")).containsExactly(OK);
    assertThat(node.ids).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRowInDoubtEndsInATimeoutAndNotInItsLastRefusal(boolean appends) {
    node.fails("a", ERROR_REASON_OUTCOME_UNKNOWN, ERROR_REASON_PARTITION_UNAVAILABLE);
    node.callsLeft = 2;

    assertThat(write(appends, "a")).containsExactly("OTSTimeout");
  }

  @Test
  void aLaterWriteOfAKeyDoesNotOvertakeARefusedOne() {
    node.fails("a", ERROR_REASON_HOT_TIMELINE);

    assertThat(write(false, "a", "a")).containsExactly("OTSServerBusy", "OTSServerBusy");
    assertThat(node.written).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRepetitionDoesNotGoToATableThatWasMadeAnew(boolean appends) {
    node.fails("a", ERROR_REASON_OUTCOME_UNKNOWN);
    node.isMadeAnewByACall = true;

    assertThat(write(appends, "a")).containsExactly("OTSObjectNotExist");
    assertThat(node.written).isEmpty();
  }

  @Test
  void rowsThatAnotherCopyWritesMeanwhileAreNotReportedAsFailed() {
    // The first look finds nothing. By the second, both rows are written.
    node.fails("a", ErrorReason.ERROR_REASON_CONDITION_FAILED);

    assertThat(write(false, Condition.Existence.EXPECT_EXIST, "a", "a")).containsExactly(OK, OK);
  }

  private List<String> write(boolean appends, String... timelines) {
    return write(appends, Condition.Existence.IGNORE, timelines);
  }

  /** Puts a row into each timeline, and returns the outcomes. */
  private List<String> write(boolean appends, Condition.Existence existence, String... timelines) {
    BatchWriteRowRequest.Builder request = BatchWriteRowRequest.newBuilder();
    var table = request.addTablesBuilder().setTable("t");
    Variant id = appends ? Variant.Placeholder.AUTO_INCREMENT : new Variant.Int(1);
    for (String timeline : timelines) {
      List<Cell> key = List.of(Cell.of("k", Variant.Text.of(timeline)), Cell.of("sequence_id", id));
      table
          .addWritesBuilder()
          .setType(Write.Type.PUT)
          .setRow(PlainBuffer.write(Row.of(key, List.of())))
          .setCondition(Condition.newBuilder().setExistence(existence));
    }
    Call call = new Call("tideline", "key", "request", node, Map.of());
    BatchReply reply = BatchWrite.read(request.build(), new Tables(), call).write();
    return reply.getTables(0).getRowsList().stream()
        .map(row -> row.getIsOk() ? OK : row.getError().getCode())
        .toList();
  }

  /** Has one DENSE store. The writes to a timeline fail as planned, and then succeed. */
  private static final class ScriptedNode implements LocalCalls {
    final List<String> written = new ArrayList<>();
    final Set<String> ids = new HashSet<>();
    int callsLeft = Integer.MAX_VALUE;
    boolean isMadeAnewByACall;

    private final Map<String, Deque<ErrorReason>> failures = new HashMap<>();

    void fails(String timeline, ErrorReason... reasons) {
      failures.put(timeline, new ArrayDeque<>(List.of(reasons)));
    }

    private @Nullable ErrorReason write(TimelineId timeline, String id) {
      ids.add(id);
      String name = timeline.getFields(0).getStringValue();
      ErrorReason failure = failures.getOrDefault(name, new ArrayDeque<>()).poll();
      if (failure == null) {
        written.add(name);
      }
      return failure;
    }

    @Override
    public <Q extends Message, R extends Message> R call(MethodDescriptor<Q, R> method, Q request) {
      return callEncoded(method, request.toByteArray());
    }

    @Override
    public <R extends Message> R callEncoded(MethodDescriptor<?, R> method, byte[] bytes) {
      callsLeft--;
      Object request = method.parseRequest(new ByteArrayInputStream(bytes));
      Message reply =
          request instanceof UpdateRequest one ? update(one) : append((BatchAppendRequest) request);
      return method.parseResponse(reply.toByteString().newInput());
    }

    private UpdateResponse update(UpdateRequest request) {
      ErrorReason failure = write(request.getTimeline(), request.getRequestId());
      if (failure != null) {
        throw Failure.of(failure, "as planned").toException();
      }
      return UpdateResponse.getDefaultInstance();
    }

    private BatchAppendResponse append(BatchAppendRequest request) {
      BatchAppendResponse.Builder reply = BatchAppendResponse.newBuilder();
      for (BatchAppendItem item : request.getItemsList()) {
        ErrorReason failure = write(item.getTimeline(), item.getMessageKey());
        if (failure == null) {
          reply.addResultsBuilder().getOkBuilder().setSequenceId(written.size());
        } else {
          reply.addResultsBuilder().getErrorBuilder().getDetailBuilder().setReason(failure);
        }
      }
      return reply.build();
    }

    @Override
    public <T, R> List<R> mapConcurrently(List<T> items, Function<? super T, ? extends R> work) {
      return items.stream().<R>map(work).toList();
    }

    @Override
    public Scope scope() {
      throw new UnsupportedOperationException("no row has a column condition");
    }

    @Override
    public Store store(String name) {
      Store.Builder store =
          Store.newBuilder().setName(name).setStoreId(isMadeAnewByACall && !ids.isEmpty() ? 2 : 1);
      store
          .addIdentifierSchemaBuilder()
          .setName("k")
          .setType(IdentifierType.IDENTIFIER_TYPE_STRING);
      store.getOptionsBuilder().setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE);
      return store.build();
    }

    @Override
    public void reserve(long bytes) {}

    @Override
    public long remainingMillis() {
      return callsLeft > 0 ? 20_000 : 0;
    }
  }
}
