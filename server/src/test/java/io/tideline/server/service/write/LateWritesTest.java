package io.tideline.server.service.write;

import static io.tideline.server.service.Samples.message;
import static io.tideline.server.service.Samples.timeline;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Context;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.BatchPutMetaRequest;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FanOutRequest;
import io.tideline.proto.v1.LoadTimelinesRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.service.Samples;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.call.Handler;
import io.tideline.server.service.call.WriteHandler;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.records.CursorWrites;
import io.tideline.server.service.records.MembershipWrites;
import io.tideline.server.service.records.MetaBatches;
import io.tideline.server.service.routing.FakeStores;
import io.tideline.server.service.validate.MessageValidator;
import io.tideline.server.service.validate.MetaValidator;
import io.tideline.server.service.validate.TimelineValidator;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;

/** The caller goes at the last moment, while the partition is looked up; nothing is written. */
final class LateWritesTest {

  private final StoreDescriptor store = Samples.store(SequenceMode.SEQUENCE_MODE_DENSE);
  private final Context.CancellableContext caller = Context.ROOT.withCancellation();
  private final FakeStores node =
      FakeStores.of(
          store,
          _ -> caller.close(),
          (_, method, _) -> {
            throw new AssertionError("the partition got " + method);
          });
  private final MessageValidator messages = new MessageValidator(1 << 20);
  private final TimelineValidator validator = new TimelineValidator(messages);
  private final InstantSource clock = InstantSource.system();
  private final AppendTimes times = new AppendTimes(clock);

  @Test
  void aBatch() throws Exception {
    BatchAppendRequest.Builder request = BatchAppendRequest.newBuilder().setStore(store.name());
    request.addItemsBuilder().setTimeline(timeline("c")).setMessage(message("m"));
    BatchWrites writes = new BatchWrites(node.stores(), validator, times, clock);
    assertPlanRefused(writes::planAppend, new Batch.Parsed(request.build()));
  }

  @Test
  void aFanOut() throws Exception {
    FanOutRequest.Builder request = FanOutRequest.newBuilder().setInboxStore(store.name());
    request.setMessageKey("k").setMessage(message("m")).addInboxes(timeline("u"));
    assertPlanRefused(
        new FanOutWrites(node.stores(), validator, times, clock)::planFanOut, request.build());
  }

  @Test
  void aLoad() throws Exception {
    LoadTimelinesRequest.Builder request = LoadTimelinesRequest.newBuilder().setStore(store.name());
    request.addPiecesBuilder().setTimeline(timeline("c")).setDeleteMeta(true);
    HistoryWrites writes = new HistoryWrites(node.stores(), node.versions(), messages, clock);
    assertRefused(writes::load, request.build());
  }

  @Test
  void cursors() throws Exception {
    CommitCursorsRequest.Builder request = CommitCursorsRequest.newBuilder().setStore(store.name());
    request.addCursorsBuilder().setTimeline(timeline("c")).setReader("r").setSequenceId(1);
    assertRefused(new CursorWrites(node.stores())::commit, request.build());
  }

  @Test
  void meta() throws Exception {
    BatchPutMetaRequest.Builder request = BatchPutMetaRequest.newBuilder().setStore(store.name());
    request.addItemsBuilder().setTimeline(timeline("c")).setFields(message("m"));
    MetaBatches batches =
        new MetaBatches(
            node.stores(),
            null,
            new MetaValidator(messages),
            new MembershipWrites(node.stores(), null));
    assertPlanRefused(batches::planPut, request.build());
  }

  private <Q> void assertPlanRefused(WriteHandler<Q> handler, Q request) throws Exception {
    assertRefused(handler, request);
  }

  private <Q> void assertRefused(Handler<Q> handler, Q request) throws Exception {
    CallMemory memory = new CallMemory(1 << 20, MonotonicClock.SYSTEM);
    CallContext context = caller.call(() -> new CallContext(null, 30_000, memory));

    assertThatThrownBy(() -> handler.handle(request, context))
        .isInstanceOfSatisfying(
            FailureException.class,
            refusal ->
                assertThat(refusal.failure().reason())
                    .isEqualTo(ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED));
  }
}
