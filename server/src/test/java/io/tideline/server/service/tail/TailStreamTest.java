package io.tideline.server.service.tail;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.SyncResponse;
import io.tideline.proto.v1.SyncResult;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TailResponse;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.error.Failure;
import java.time.InstantSource;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Which readers a tail gives up, and when it sends heartbeats. */
final class TailStreamTest {

  private static final int HEARTBEAT_MILLIS = 15_000;
  private static final int TICKS_MAX = (int) (TailStream.STALLED_MILLIS_MAX / HEARTBEAT_MILLIS);

  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final FakeReader reader = new FakeReader();
  private final TailStream stream =
      new TailStream(
          new EntryFeed(
              TailRequest.getDefaultInstance(),
              new long[0],
              (request, storeId, context) -> {
                throw new AssertionError("there is nothing to read");
              },
              1,
              StoreOptions.getDefaultInstance()),
          List.of(),
          HEARTBEAT_MILLIS,
          reader,
          new TailStream.Surroundings(
              new Tails.Threads(timer, Runnable::run, InstantSource.system()), () -> {}));

  /** Takes nothing, or all at once. */
  private static final class FakeReader implements Outbound {
    final List<TailResponse> sent = new CopyOnWriteArrayList<>();
    boolean isReady;
    boolean isClosed;
    boolean isReset;

    @Override
    public boolean isReady() {
      return isReady && !isClosed;
    }

    @Override
    public void send(Reply reply) {
      try {
        sent.add(TailResponse.parser().parseFrom(reply.bytes(), 0, reply.size()));
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError(e);
      }
    }

    @Override
    public void requireRoom(long bytes) {}

    @Override
    public void close(@Nullable Failure failure) {
      isClosed = true;
    }

    @Override
    public void reset() {
      isReset = true;
    }

    @Override
    public CallContext newContext() {
      return new CallContext(null, 1_000, new CallMemory(1 << 20, MonotonicClock.SYSTEM));
    }
  }

  @AfterEach
  void stop() {
    timer.shutdownNow();
  }

  private void tick(int times) {
    for (int i = 0; i < times; i++) {
      stream.tick();
    }
  }

  @Test
  void aReaderThatTakesNothingIsGivenUp() {
    tick(TICKS_MAX);
    assertThat(reader.isReset).isFalse();
    tick(1);
    assertThat(reader.isReset).isTrue();
  }

  @Test
  void aReaderThatTakesSomethingNowAndThenIsNot() {
    for (int i = 0; i < 10; i++) {
      tick(TICKS_MAX);
      stream.ready();
    }
    reader.isReady = true;
    tick(10 * TICKS_MAX);
    assertThat(reader.isReset).isFalse();
  }

  @Test
  void historyIsNotOverBeforeAllWasRead() {
    TailStream two = busyBesideAway();
    two.changed(0);
    assertThat(reader.sent).isNotEmpty().noneMatch(TailResponse::hasHeartbeat);
    two.begin();
    assertThat(reader.sent).anyMatch(TailResponse::hasHeartbeat);
  }

  @Test
  void aBusyTimelineDoesNotHideThatAnotherIsAway() {
    TailStream two = busyBesideAway();
    two.begin();
    two.changed(0);
    reader.sent.clear();
    two.tick();
    assertThat(reader.sent)
        .singleElement()
        .extracting(sent -> sent.getHeartbeat().getCoverages(1).getStatus())
        .isEqualTo(CoverageStatus.COVERAGE_STATUS_ERROR);
  }

  /** Of two partitions: each read of the first has an entry, and the second cannot be read. */
  private TailStream busyBesideAway() {
    reader.isReady = true;
    TailRequest.Builder request = TailRequest.newBuilder();
    request.addPositionsBuilder();
    request.addPositionsBuilder();
    long away = 100;
    EntryFeed.Source source =
        (sync, storeId, context) -> {
          long after = sync.getPositions(0).getAfterSequenceId();
          if (after == away) {
            throw Failure.of(ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE, "away").toException();
          }
          SyncResponse.Builder response = SyncResponse.newBuilder();
          SyncResult.Builder result = response.addResultsBuilder();
          result.addEntriesBuilder().setSequenceId(after + 1);
          result.getCoverageBuilder().setNextSequenceId(after + 2);
          return Reply.of(response.build());
        };
    return new TailStream(
        new EntryFeed(
            request.build(), new long[] {0, away}, source, 1, StoreOptions.getDefaultInstance()),
        List.of(
            new TailStream.Part(BitSet.valueOf(new long[] {0b01}), true, false),
            new TailStream.Part(BitSet.valueOf(new long[] {0b10}), false, true)),
        HEARTBEAT_MILLIS,
        reader,
        new TailStream.Surroundings(
            new Tails.Threads(timer, Runnable::run, InstantSource.system()), () -> {}));
  }

  /** The end of the stream waits behind what he does not take. */
  @Test
  void aReaderThatDoesNotTakeTheEndIsGivenUpToo() {
    reader.isReady = true;
    tick(TICKS_MAX);
    stream.close(null);
    tick(TICKS_MAX + 1);
    assertThat(reader.isReset).isTrue();
  }
}
