package io.tideline.server.service.write;

import static io.tideline.server.service.Samples.message;
import static io.tideline.server.service.Samples.timeline;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.BatchAppendItem;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.BatchAppendResponse;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CommitCursorsResponse;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.FanOutRequest;
import io.tideline.proto.v1.FanOutResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CursorsResult;
import io.tideline.server.command.result.FanOutResult;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.service.Samples;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.records.CursorWrites;
import io.tideline.server.service.routing.FakeStores;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.MessageValidator;
import io.tideline.server.service.validate.TimelineValidator;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Other calls fill the memory while a partition writes; what was written is told all the same. */
final class WrittenIsToldTest {

  private static final int ITEMS = 1_000;
  private static final int MEMORY_BYTES = 8 << 20;

  private static final AppendResult APPENDED =
      new AppendResult.Appended(1L << 60, 1L << 59, 1L << 41, false, 1L << 41);

  private final StoreDescriptor store = Samples.store(SequenceMode.SEQUENCE_MODE_DENSE);
  private final CallMemory memory = new CallMemory(MEMORY_BYTES, MonotonicClock.SYSTEM);
  private final CallContext context = new CallContext(null, 30_000, memory);
  private final CallContext others = new CallContext(null, 30_000, memory);

  private final FakeStores node =
      FakeStores.of(
          store,
          (_, method, command) ->
              switch (command) {
                case List<?> _ -> written(Collections.nCopies(ITEMS, APPENDED));
                case Command.FanOut fanOut ->
                    written(
                        new FanOutResult(Collections.nCopies(fanOut.timelines().size(), APPENDED)));
                case Command.CommitCursors _ ->
                    written(
                        new CursorsResult(
                            Collections.nCopies(
                                ITEMS, new CursorsResult.Stored(1L << 60, 1L << 41))));
                default -> throw new UnsupportedOperationException(method);
              });
  private final Stores stores = node.stores();

  private final TimelineValidator validator = new TimelineValidator(new MessageValidator(1 << 20));
  private final InstantSource clock = InstantSource.system();
  private final AppendTimes times = new AppendTimes(clock);

  private <R> CompletableFuture<WriteOutcome<R>> written(R result) {
    others.reserve(2 * MEMORY_BYTES);
    return CompletableFuture.completedFuture(new WriteOutcome.Applied<>(result, 1L << 40));
  }

  @Test
  void aBatch() throws Exception {
    BatchAppendRequest.Builder request = BatchAppendRequest.newBuilder().setStore(store.name());
    for (int i = 0; i < ITEMS; i++) {
      request.addItems(
          BatchAppendItem.newBuilder().setTimeline(timeline("c" + i)).setMessage(message("m")));
    }
    Reply reply =
        new BatchWrites(stores, validator, times, clock)
            .planAppend(new Batch.Parsed(request.build()), context)
            .run();
    assertThat(BatchAppendResponse.parseFrom(bytes(reply)).getResultsList())
        .hasSize(ITEMS)
        .allMatch(result -> result.hasOk());
    assertCounted(reply);
  }

  @Test
  void aFanOut() throws Exception {
    FanOutRequest.Builder request =
        FanOutRequest.newBuilder()
            .setInboxStore(store.name())
            .setMessageKey("k")
            .setMessage(message("m"));
    for (int i = 0; i < ITEMS; i++) {
      request.addInboxes(timeline("u" + i));
    }
    Reply reply =
        new FanOutWrites(stores, validator, times, clock)
            .planFanOut(request.build(), context)
            .run();
    assertThat(FanOutResponse.parseFrom(bytes(reply)).getInboxesList())
        .hasSize(ITEMS)
        .allMatch(result -> result.hasOk());
    assertCounted(reply);
  }

  @Test
  void cursors() throws Exception {
    CommitCursorsRequest.Builder request = CommitCursorsRequest.newBuilder().setStore(store.name());
    for (int i = 0; i < ITEMS; i++) {
      request.addCursors(
          Cursor.newBuilder().setTimeline(timeline("c" + i)).setReader("r").setSequenceId(1));
    }
    Reply reply = new CursorWrites(stores).commit(request.build(), context);
    assertThat(CommitCursorsResponse.parseFrom(bytes(reply)).getResultsList())
        .hasSize(ITEMS)
        .allMatch(result -> result.hasCursor());
    assertCounted(reply);
  }

  /** While it waits to be taken, it keeps others from coming. */
  private void assertCounted(Reply reply) {
    assertThat(reply.size()).isGreaterThan((int) CallMemory.SMALL_BYTES_MAX);
    others.releaseAll();
    context.keepOnly(reply.size());
    assertThat(memory.usedBytes()).isEqualTo(reply.size());
  }

  private static InputStream bytes(Reply reply) {
    return new ByteArrayInputStream(reply.bytes(), 0, reply.size());
  }
}
