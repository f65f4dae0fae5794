package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tideline.client.testing.FakeServer;
import io.tideline.client.testing.FakeStreams;
import io.tideline.client.testing.Fault;
import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.MultiplexRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** When calls leave, with an executor that runs its tasks only when the test says so. */
final class MultiplexStreamTest implements Attempt.Outcome<AppendResponse> {

  private static final Duration LONG = Duration.ofMinutes(1);

  private final FakeServer server = FakeServer.started();
  private final FakeStreams streams = server.services().streams();
  private final ManagedChannel channel =
      Grpc.newChannelBuilder(server.address(), InsecureChannelCredentials.create()).build();
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final List<String> outcomes = new ArrayList<>();
  private final MultiplexStream stream = open();

  private MultiplexStream open() {
    streams.mode(FakeStreams.Mode.ACCEPTED);
    server.faults().always("Append", Fault::hang);
    NodeStreams node = new NodeStreams(channel, new Peers(ManualClock.stepped()), tasks::add);
    return await()
        .atMost(LONG)
        .until(() -> node.accepted(new Multiplexing.Headers("", 0), true), Objects::nonNull);
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    server.close();
  }

  private List<Attempt> append(int count) {
    return append(count, "hello");
  }

  private List<Attempt> append(int count, String text) {
    AppendItem item = AppendItem.of(TimelineKey.of("chat", "room"), Message.of("text", text));
    CallSettings settings = CallSettings.of(LONG.toNanos(), RetryPolicy.never());
    List<Attempt> attempts = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      StreamedAttempt<AppendResponse> attempt =
          new StreamedAttempt<>(
              stream,
              WireMultiplex.APPEND,
              WireBatches.single(item, 0),
              settings,
              null,
              List.of(),
              this);
      assertThat(attempt.start()).isTrue();
      attempts.add(attempt);
    }
    return attempts;
  }

  private void runTasks() {
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
    }
  }

  private void assertMessagesOf(Integer... calls) {
    await().atMost(LONG).until(() -> streams.messages().size() >= calls.length);
    assertThat(streams.messages()).map(MultiplexRequest::getCallsCount).containsExactly(calls);
  }

  @Test
  void theFirstCallsLeaveAtOnceAndThoseBehindThemTogether() {
    append(2 + MultiplexStream.MESSAGE_CALLS + 5);
    assertMessagesOf(1, 1, MultiplexStream.MESSAGE_CALLS);

    runTasks();

    assertMessagesOf(1, 1, MultiplexStream.MESSAGE_CALLS, 5);
  }

  @Test
  void aMessageStaysWithinTheRoomThatANodeKeepsForSmallRequests() {
    append(12, "x".repeat(4_000));

    await()
        .atMost(LONG)
        .pollInSameThread()
        .until(
            () -> {
              runTasks();
              return streams.calls().size() == 12;
            });

    assertThat(streams.messages()).allMatch(message -> message.getSerializedSize() <= 32 << 10);
  }

  @Test
  void aCallThatIsCancelledBeforeItLeavesIsNotSent() {
    append(5).get(3).cancel();

    runTasks();

    assertMessagesOf(1, 1, 2);
    assertThat(outcomes).containsExactly("CANCELLED, unsent");
  }

  @Test
  void aStreamThatDiesTellsWhichCallsHadLeft() {
    append(3);

    streams.end(Status.INTERNAL);

    // The write that is due, the end of the stream, and three outcomes.
    await().atMost(LONG).until(() -> tasks.size() >= 5);
    runTasks();
    assertThat(outcomes)
        .containsExactlyInAnyOrder("UNAVAILABLE, sent", "UNAVAILABLE, sent", "UNAVAILABLE, unsent");
  }

  @Override
  public void succeeded(AppendResponse response, boolean passedOn, byte @Nullable [] route) {
    outcomes.add("OK");
  }

  @Override
  public void failed(
      Attempt attempt, Status status, Metadata trailers, boolean sent, Peers.@Nullable Peer node) {
    outcomes.add(status.getCode() + (sent ? ", sent" : ", unsent"));
  }

  @Override
  public boolean keeps(Attempt attempt) {
    return false;
  }
}
