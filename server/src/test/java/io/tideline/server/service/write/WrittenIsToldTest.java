package io.tideline.server.service.write;

import static io.tideline.server.service.Samples.message;
import static io.tideline.server.service.Samples.timeline;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.manager.PartitionDescriptor;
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
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.Router;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.command.AppendResult;
import io.tideline.server.command.Command;
import io.tideline.server.command.CursorsResult;
import io.tideline.server.command.FanOutResult;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.service.Samples;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.records.CursorWrites;
import io.tideline.server.service.routing.StoreProtos;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.routing.VersionGate;
import io.tideline.server.service.validate.MessageValidator;
import io.tideline.server.service.validate.TimelineValidator;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.time.InstantSource;
import java.util.Collections;
import java.util.Optional;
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

  private final Partition partition =
      (Partition)
          Proxy.newProxyInstance(
              getClass().getClassLoader(),
              new Class<?>[] {Partition.class},
              (self, method, arguments) ->
                  switch (method.getName()) {
                    case "appendBatch" -> written(Collections.nCopies(ITEMS, APPENDED));
                    case "fanOut" ->
                        written(
                            new FanOutResult(
                                Collections.nCopies(
                                    ((Command.FanOut) arguments[0]).timelines().size(), APPENDED)));
                    case "commitCursors" ->
                        written(
                            new CursorsResult(
                                Collections.nCopies(
                                    ITEMS, new CursorsResult.Stored(1L << 60, 1L << 41))));
                    case "partitionId" -> 1L;
                    case "leads" -> true;
                    case "hashCode" -> 1;
                    case "equals" -> self == arguments[0];
                    default -> throw new UnsupportedOperationException(method.getName());
                  });

  private final Catalog catalog =
      (Catalog)
          Proxy.newProxyInstance(
              getClass().getClassLoader(),
              new Class<?>[] {Catalog.class},
              (self, method, arguments) ->
                  switch (method.getName()) {
                    case "find" -> Optional.of(store);
                    default -> throw new UnsupportedOperationException(method.getName());
                  });

  private final Router router =
      new Router() {
        @Override
        public Optional<Partition> route(StoreDescriptor of, byte[] identifier) {
          return Optional.of(partition);
        }

        @Override
        public Optional<Partition> route(PartitionDescriptor descriptor) {
          return Optional.of(partition);
        }
      };

  private final Members members = Members.alone("cluster", new Member("n1", "", ""));

  /** Has no local replicas: only a refusal asks for them. */
  private final Stores stores =
      new Stores(
          catalog,
          router,
          null,
          members,
          new StoreProtos(
              catalog,
              null,
              members,
              () -> {
                throw new UnsupportedOperationException();
              }));

  private final TimelineValidator validator =
      new TimelineValidator(new MessageValidator(1 << 20, () -> {}));
  private final InstantSource clock = InstantSource.system();
  private final AppendTimes times = new AppendTimes(new VersionGate(catalog, stores), clock);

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
            .append(new Batch.Parsed(request.build()), context);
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
        new FanOutWrites(stores, validator, times, clock).fanOut(request.build(), context);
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
    Reply reply = new CursorWrites(stores, null).commit(request.build(), context);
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
