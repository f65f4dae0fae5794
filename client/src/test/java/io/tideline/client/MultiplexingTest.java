package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.tideline.client.testing.FakeServer;
import io.tideline.client.testing.FakeStreams;
import io.tideline.client.testing.Fault;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.MultiplexCall;
import io.tideline.proto.v1.MultiplexReply;
import io.tideline.proto.v1.MultiplexResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A busy client's calls share a stream, and nobody can tell by their outcomes. */
@Timeout(120)
final class MultiplexingTest {

  private static final Duration DEADLINE = Duration.ofMinutes(1);
  private static final TimelineKey ROOM = TimelineKey.of("chat", "room");
  private static final TimelineKey EMPTY = TimelineKey.of("chat", "empty");
  private static final Message HELLO = Message.of("text", "hello");

  private final FakeServer server = FakeServer.started();
  private final FakeStreams streams = server.services().streams();
  private final ManualClock clock = ManualClock.stepped();
  private final List<CompletableFuture<?>> stuck = new ArrayList<>();
  private final List<String> heard = new CopyOnWriteArrayList<>();
  private TidelineClient client = connect(builder -> builder);

  private TidelineClient connect(UnaryOperator<TidelineClientBuilder> settings) {
    streams.mode(FakeStreams.Mode.ACCEPTED);
    return settings
        .apply(TidelineClient.builder().addresses(server.address()))
        .deadline(DEADLINE)
        .requestListener((method, status, duration) -> heard.add(method + " " + status))
        .build(clock, () -> {});
  }

  private void reconnect(UnaryOperator<TidelineClientBuilder> settings) {
    client.close();
    client = connect(settings);
  }

  @AfterEach
  void close() {
    beIdle();
    client.close();
    server.close();
  }

  private static void until(Callable<Boolean> condition) {
    await()
        .atMost(DEADLINE)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(2))
        .until(condition);
  }

  /** With calls that never share a stream. */
  private void beBusy() {
    for (int i = 1; i < Multiplexing.BUSY_CALLS; i++) {
      server.faults().always("Get", Fault::hang);
      stuck.add(client.withRetryPolicy(RetryPolicy.never()).getAsync(ROOM, 1));
    }
  }

  private void beIdle() {
    stuck.forEach(call -> call.cancel(true));
  }

  private Page scan() {
    return client.scanPage(ScanSpec.of(EMPTY));
  }

  private boolean isStreamed(Runnable call) {
    int before = streams.calls().size();
    call.run();
    return streams.calls().size() > before;
  }

  private void openStream() {
    beBusy();
    until(() -> isStreamed(this::scan));
  }

  /** An append that the node has got and does not answer. */
  private CompletableFuture<AppendResult> hanging(TidelineClient view) throws InterruptedException {
    server.faults().next("Append", Fault.hang());
    CompletableFuture<AppendResult> append = view.appendAsync(ROOM, HELLO);
    server.faults().awaitUsed("Append");
    assertThat(lastCall().hasAppend()).isTrue();
    return append;
  }

  private MultiplexCall lastCall() {
    List<MultiplexCall> calls = streams.calls();
    return calls.get(calls.size() - 1);
  }

  private static MultiplexReply appended(MultiplexCall call, long sequenceId) {
    return MultiplexReply.newBuilder()
        .setId(call.getId())
        .setAppend(AppendResponse.newBuilder().setSequenceId(sequenceId))
        .build();
  }

  private void reply(MultiplexReply... replies) {
    streams.send(MultiplexResponse.newBuilder().addAllReplies(List.of(replies)).build());
  }

  private static TidelineException failureOf(CompletableFuture<?> call) {
    return (TidelineException) catchThrowable(call::join).getCause();
  }

  private <T> T afterRetries(CompletableFuture<T> call) {
    until(
        () -> {
          clock.advance(TimeUnit.MILLISECONDS.toNanos(1));
          return call.isDone();
        });
    return call.join();
  }

  @Test
  void eachCallHasTheTraceOfItsThread() {
    String traceparent = "00-5c1e0f7a9b3d42e68a0c7d19f2b4e653-1d7e3a90c4b2f658-01";
    AtomicReference<String> current = new AtomicReference<>();
    reconnect(builder -> builder.traceparent(current::get));
    openStream();
    assertThat(lastCall().getTraceparent()).isEmpty();

    current.set(traceparent);
    assertThat(isStreamed(this::scan)).isTrue();
    assertThat(lastCall().getTraceparent()).isEqualTo(traceparent);

    current.set(traceparent + "-more");
    assertThat(isStreamed(this::scan)).isTrue();
    assertThat(lastCall().getTraceparent()).isEmpty();
  }

  @Test
  void callsOneAfterTheOtherOpenNoStream() {
    for (int i = 1; i <= 10; i++) {
      assertThat(client.append(ROOM, HELLO).sequenceId()).isEqualTo(i);
    }
    assertThat(streams.asked()).isZero();
  }

  @Test
  void eachCallGetsItsOwnReplyThoughTheClockStandsStill() {
    openStream();
    int before = streams.calls().size();
    List<TimelineKey> rooms =
        IntStream.range(0, 20).mapToObj(n -> TimelineKey.of("chat", "room" + n)).toList();
    List<CompletableFuture<AppendResult>> appends = new ArrayList<>();
    for (int n = 0; n < rooms.size(); n++) {
      for (int i = 0; i <= n; i++) {
        appends.add(client.appendAsync(rooms.get(n), HELLO));
      }
    }
    appends.forEach(CompletableFuture::join);

    var pages = rooms.stream().map(room -> client.scanPageAsync(ScanSpec.of(room))).toList();
    var news =
        rooms.stream()
            .map(room -> SyncSpec.builder("chat").after(room.identifier(), 1).build())
            .map(client::syncAsync)
            .toList();

    for (int n = 0; n < rooms.size(); n++) {
      assertThat(pages.get(n).join().entries()).hasSize(n + 1);
      assertThat(news.get(n).join().get(0).entries()).hasSize(n);
    }
    assertThat(streams.calls()).hasSize(before + appends.size() + 2 * rooms.size());
    assertThat(streams.asked()).isOne();
  }

  @Test
  void aRefusalIsThatOfACallOfItsOwnAndListenersHearOfBoth() {
    Fault refusal =
        Fault.refuse(
            Status.Code.INVALID_ARGUMENT,
            ErrorDetail.newBuilder()
                .setReason(ErrorReason.ERROR_REASON_TOO_LARGE)
                .setField("message")
                .setValue("9")
                .setLimit("8")
                .build());
    server.faults().next("Append", refusal, refusal);
    AppendItem item = AppendItem.of(ROOM, HELLO).withMessageKey("k");
    Failure alone = failureOf(client.appendAsync(item)).failure();
    openStream();

    assertThat(failureOf(client.appendAsync(item)).failure()).isEqualTo(alone);

    assertThat(lastCall().hasAppend()).isTrue();
    assertThat(heard)
        .filteredOn(line -> !line.equals("TimelineService/Scan OK"))
        .containsExactly(
            "TimelineService/Append INVALID_ARGUMENT", "TimelineService/Append INVALID_ARGUMENT");
  }

  @Test
  void eachCallHasItsOwnDeadlineAndHoldsUpNoOther() throws InterruptedException {
    openStream();
    var patient = hanging(client);
    MultiplexCall first = lastCall();
    var hasty = hanging(client.withDeadline(Duration.ofSeconds(2)));
    MultiplexCall second = lastCall();
    assertThat(first.getTimeoutMs()).isEqualTo(60_000);
    assertThat(second.getTimeoutMs()).isEqualTo(2_000);
    assertThat(isStreamed(this::scan)).isTrue();

    clock.advance(TimeUnit.SECONDS.toNanos(2));

    assertThat(failureOf(hasty).code()).isEqualTo(ErrorCode.DEADLINE_EXCEEDED);
    assertThat(failureOf(hasty).isOutcomeUnknown()).isTrue();
    reply(appended(second, 8), appended(first, 7));
    assertThat(patient.join().sequenceId()).isEqualTo(7);
  }

  @Test
  void whenTheStreamDiesOnlyAnAppendWithAKeyIsSentAgain() throws InterruptedException {
    reconnect(builder -> builder.autoMessageKeys(false));
    openStream();
    var keyless = hanging(client);
    server.faults().next("Append", Fault.hang());
    var keyed = client.appendAsync(AppendItem.of(ROOM, HELLO).withMessageKey("k"));
    server.faults().awaitUsed("Append");

    // Of a call, this status would say that nothing was written.
    streams.end(
        Fault.refuse(Status.Code.RESOURCE_EXHAUSTED, ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES));

    assertThat(failureOf(keyless).code()).isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(failureOf(keyless).isOutcomeUnknown()).isTrue();
    assertThat(afterRetries(keyed).sequenceId()).isOne();
    assertThat(server.services().received("Append", AppendRequest.class))
        .extracting(AppendRequest::getMessageKey)
        .containsExactly("", "k", "k");
  }

  @Test
  void anAppendWithoutAKeyThatAStoppingNodeHasNotBegunIsSentAgain() throws InterruptedException {
    reconnect(builder -> builder.autoMessageKeys(false));
    openStream();
    var keyless = hanging(client);

    streams.end(Fault.refuse(Status.Code.UNAVAILABLE, ErrorReason.ERROR_REASON_SHUTTING_DOWN));

    assertThat(afterRetries(keyless).sequenceId()).isOne();
  }

  @Test
  void aNodeThatIsGoingAwayGetsNoMoreCallsAndAnswersThoseItHas() throws InterruptedException {
    openStream();
    var append = hanging(client);
    MultiplexCall sent = lastCall();

    var last = hanging(client);

    streams.send(
        MultiplexResponse.newBuilder()
            .addReplies(appended(lastCall(), 8))
            .setGoingAway(true)
            .build());

    assertThat(last.join().sequenceId()).isEqualTo(8);
    assertThat(isStreamed(this::scan)).isFalse();
    reply(appended(sent, 7));
    assertThat(append.join().sequenceId()).isEqualTo(7);
    until(() -> streams.openCount() == 0);
  }

  @Test
  void aRefusedStreamLeavesCallsPlainAndIsTriedAgainLater() {
    streams.mode(FakeStreams.Mode.UNIMPLEMENTED);
    beBusy();
    until(() -> !isStreamed(this::scan) && streams.asked() == 1);
    streams.mode(FakeStreams.Mode.ACCEPTED);

    for (int i = 1; i <= 20; i++) {
      assertThat(client.append(ROOM, HELLO).sequenceId()).isEqualTo(i);
    }
    assertThat(streams.asked()).isOne();

    until(
        () -> {
          clock.advance(TimeUnit.SECONDS.toNanos(1));
          return isStreamed(this::scan);
        });
  }

  @Test
  void aStreamThatIsNeverAcceptedHoldsUpNothing() {
    streams.mode(FakeStreams.Mode.IGNORED);
    beBusy();
    until(() -> !isStreamed(this::scan) && streams.asked() == 1);

    assertThat(client.append(ROOM, HELLO).sequenceId()).isOne();

    assertThat(streams.calls()).isEmpty();
  }

  @Test
  void anOldStreamEndsWithItsLastCallAndOnlyABusyClientOpensAnother() throws InterruptedException {
    openStream();
    var append = hanging(client);
    MultiplexCall sent = lastCall();
    beIdle();

    clock.advance(MultiplexStream.LIFE_NANOS);

    reply(appended(sent, 7));
    assertThat(append.join().sequenceId()).isEqualTo(7);
    until(() -> streams.openCount() == 0);
    assertThat(isStreamed(this::scan)).isFalse();
    assertThat(streams.asked()).isOne();
    openStream();
    assertThat(streams.asked()).isEqualTo(2);
  }

  @Test
  void theNodeHearsOfACancellationAlsoOnAnOldStream() throws InterruptedException {
    openStream();
    stuck.add(hanging(client));
    var append = hanging(client);
    long id = lastCall().getId();
    clock.advance(MultiplexStream.LIFE_NANOS);
    until(() -> scan().entries().isEmpty() && streams.asked() == 2);

    append.cancel(true);

    until(
        () ->
            streams.messages().stream()
                .anyMatch(message -> message.getCancelledIdsList().contains(id)));
  }

  @Test
  void aCancelledCallKeepsNoStreamOpen() throws InterruptedException {
    openStream();
    hanging(client).cancel(true);

    clock.advance(MultiplexStream.LIFE_NANOS);

    until(() -> streams.openCount() == 0);
    until(() -> heard.contains("TimelineService/Append CANCELLED"));
  }

  @Test
  void aCallbackThatBlocksHoldsUpNoOtherReplyOfItsMessage() throws InterruptedException {
    openStream();
    CountDownLatch allRun = new CountDownLatch(3);
    List<MultiplexReply> replies = new ArrayList<>();
    List<CompletableFuture<String>> threads = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      threads.add(
          hanging(client)
              .thenApply(
                  result -> {
                    scan();
                    allRun.countDown();
                    until(() -> allRun.getCount() == 0);
                    return Thread.currentThread().getName();
                  }));
      replies.add(appended(lastCall(), i));
    }

    reply(replies.toArray(MultiplexReply[]::new));

    allRun.await();
    assertThat(threads).allMatch(name -> name.join().startsWith("tideline-client-io"));
  }

  @Test
  void closeLetsACallOnTheStreamFinish() throws InterruptedException {
    openStream();
    var append = hanging(client);
    MultiplexCall sent = lastCall();
    beIdle();

    CompletableFuture<Void> closed = CompletableFuture.runAsync(client::close);
    until(() -> catchThrowable(this::scan) != null);
    reply(appended(sent, 7));

    assertThat(append.join().sequenceId()).isEqualTo(7);
    closed.join();
  }

  @Test
  void aWriteThatWasPassedOnMakesTheClientAskForRoutes() {
    openStream();
    streams.passOn();

    assertThat(isStreamed(() -> client.append(ROOM, HELLO))).isTrue();

    until(() -> !server.services().received("DescribeStore", DescribeStoreRequest.class).isEmpty());
  }

  @Test
  void aNodeThatNamesNoMethodsGetsTheOthersAsPlainCalls() {
    openStream();

    assertThat(isStreamed(() -> client.heads("chat", List.of(ROOM.identifier())))).isFalse();
  }

  @Test
  void aLargeRequestIsACallOfItsOwn() {
    openStream();
    Message large = Message.of("text", "x".repeat(WireMultiplex.REQUEST_BYTES_MAX));

    assertThat(isStreamed(() -> client.append(ROOM, large))).isFalse();
  }

  @Test
  void readsAreSharedOutAmongTheNodesAndLeaveOneThatHangs() throws InterruptedException {
    try (FakeServer other = FakeServer.started()) {
      FakeStreams others = other.services().streams();
      others.mode(FakeStreams.Mode.ACCEPTED);
      other.faults().always("Get", Fault::hang);
      reconnect(builder -> builder.addresses(other.address()));
      openStream();
      until(() -> scan().entries().isEmpty() && !others.calls().isEmpty());
      int before = others.calls().size();
      other.faults().always("Scan", Fault::hang);

      var pages =
          List.of(
              client.scanPageAsync(ScanSpec.of(EMPTY)), client.scanPageAsync(ScanSpec.of(EMPTY)));
      until(
          () ->
              others.calls().size() > before && pages.stream().anyMatch(CompletableFuture::isDone));
      clock.advance(DEADLINE.toNanos() / 3 + TimeUnit.SECONDS.toNanos(1));

      pages.forEach(page -> assertThat(page.join().entries()).isEmpty());
    }
  }

  @Test
  void itCanBeTurnedOff() {
    reconnect(builder -> builder.multiplex(false));
    beBusy();
    scan();
    client.append(ROOM, HELLO);
    scan();
    assertThat(streams.asked()).isZero();
  }

  @Test
  void itCanBeTurnedOffForReads() {
    reconnect(builder -> builder.gatherReads(false));
    beBusy();
    until(() -> isStreamed(() -> client.append(ROOM, HELLO)));

    assertThat(isStreamed(this::scan)).isFalse();
  }
}
