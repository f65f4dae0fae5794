package io.tideline.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.tideline.proto.internal.v1.PeerCall;
import io.tideline.proto.internal.v1.PeerRequest;
import io.tideline.proto.internal.v1.PeerStreamServiceGrpc;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.WriteRequest;
import io.tideline.proto.internal.v1.WriteResponse;
import io.tideline.proto.internal.v1.WriteUnknown;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.MultiplexReply;
import io.tideline.proto.v1.MultiplexResponse;
import io.tideline.server.cluster.PeerCalls.PeerCallException;
import io.tideline.server.command.Command;
import io.tideline.server.pacing.WriteClass;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.rpc.CallRunner;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Against a node that a test scripts. Its plain calls answer "plain". */
final class PeerStreamsTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final WriteResponse PLAIN =
      WriteResponse.newBuilder().setUnknown(WriteUnknown.newBuilder().setWhy("plain")).build();

  private final BlockingQueue<PeerCall> arrived = new LinkedBlockingQueue<>();
  private final BlockingQueue<Long> cancelled = new LinkedBlockingQueue<>();
  private final AtomicInteger plainCalls = new AtomicInteger();
  private volatile StreamObserver<MultiplexResponse> replies;
  private Server node;
  private Member other;
  private PeerChannels channels;
  private PeerStreams streams;

  @AfterEach
  void close() {
    channels.close();
    node.shutdownNow();
  }

  @Test
  void repliesFindTheirCallsInAnyOrderAndTheEnvelopeHasTheFlags() throws Exception {
    startWithStream();
    var first = call(PeerCall.newBuilder().setByLease(true).setEntryBytesMax(7), 60_000);
    var second = call(PeerCall.newBuilder(), 60_000);
    PeerCall one = arrived.take();
    PeerCall two = arrived.take();

    reply(MultiplexReply.newBuilder().setId(two.getId()).setResponse(ByteString.copyFromUtf8("2")));
    assertThat(second).succeedsWithin(PATIENCE).isEqualTo(new byte[] {'2'});
    assertThat(first).isNotDone();
    refuse(one, ErrorReason.ERROR_REASON_STORE_NOT_FOUND);

    assertThat(PeerCallException.toldByNode(failureOf(first).status()).getReason())
        .isEqualTo(ErrorReason.ERROR_REASON_STORE_NOT_FOUND);
    assertThat(List.of(one.getByLease(), one.getEntryBytesMax())).containsExactly(true, 7);
    assertThat(one.getTimeoutMs()).isBetween(1, 60_000);
  }

  @Test
  void afterABreakAWriteThatWasSentIsUnknownAndIsNotRepeated() throws Exception {
    startWithStream();
    int before = plainCalls.get();
    var write =
        new RemoteWrites(streams)
            .write(other, 1, List.of(new Command.Trim(new byte[] {1}, 1)), WriteClass.GATHERED);
    assertThat(WriteRequest.parseFrom(arrived.take().getRequest()).getMayWait()).isTrue();

    replies.onError(Status.RESOURCE_EXHAUSTED.asException());

    assertThat(write)
        .succeedsWithin(PATIENCE)
        .matches(answer -> answer.outcome() instanceof WriteOutcome.Unknown && !answer.isOfNode());
    assertThat(plainCalls).hasValue(before);
  }

  @Test
  void whatAStoppingNodeHasNotBegunBecomesAPlainCall() throws Exception {
    startWithStream();
    var refused = call(PeerCall.newBuilder(), 60_000);
    var unread = call(PeerCall.newBuilder(), 60_000);
    refuse(arrived.take(), ErrorReason.ERROR_REASON_SHUTTING_DOWN);
    var _ = arrived.take();

    replies.onError(ErrorMapper.toStatus(CallRunner.shuttingDown()));

    assertThat(refused).succeedsWithin(PATIENCE).isEqualTo(PLAIN.toByteArray());
    assertThat(unread).succeedsWithin(PATIENCE).isEqualTo(PLAIN.toByteArray());
  }

  @Test
  void aCallEndsWithItsTimeOrItsCallerAndTheNodeHearsOfThat() throws Exception {
    startWithStream();
    CompletableFuture<byte[]> left;
    long leftId;
    try (Context.CancellableContext caller = Context.current().withCancellation()) {
      left = caller.call(() -> call(PeerCall.newBuilder(), 60_000));
      leftId = arrived.take().getId();
    }
    assertThat(failureOf(left).status().getStatus().getCode()).isEqualTo(Status.Code.CANCELLED);
    assertThat(failureOf(left).wasSent()).isTrue();
    assertThat(cancelled.take()).isEqualTo(leftId);

    assertThat(failureOf(call(PeerCall.newBuilder(), 50)).status().getStatus().getCode())
        .isEqualTo(Status.Code.DEADLINE_EXCEEDED);
  }

  @Test
  void aLargeRequestIsAPlainCall() throws Exception {
    startWithStream();
    ByteString large =
        WriteRequest.newBuilder()
            .setCommands(ByteString.copyFrom(new byte[40_000]))
            .build()
            .toByteString();

    assertThat(call(PeerCall.newBuilder().setRequest(large), 60_000))
        .succeedsWithin(PATIENCE)
        .isEqualTo(PLAIN.toByteArray());
  }

  @Test
  void aCallThatTheNodeMightLeaveUnreadIsAPlainCall() throws Exception {
    startWithStream(); // Leaves one call open.
    for (int open = 1; open < PeerStream.CALLS_MAX; open++) {
      var _ = call(PeerCall.newBuilder(), 60_000);
      assertThat(arrived.poll(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isNotNull();
    }

    assertThat(call(PeerCall.newBuilder(), 60_000))
        .succeedsWithin(PATIENCE)
        .isEqualTo(PLAIN.toByteArray());
  }

  @Test
  void aCallThatWasGivenUpStaysOpenUntilTheNodeAnswers() throws Exception {
    startWithStream(); // Leaves one call open.
    long lastId = 0;
    for (int open = 1; open < PeerStream.CALLS_MAX; open++) {
      try (Context.CancellableContext caller = Context.current().withCancellation()) {
        var _ = caller.call(() -> call(PeerCall.newBuilder(), 60_000));
        lastId = arrived.take().getId();
      }
    }
    assertThat(call(PeerCall.newBuilder(), 60_000))
        .succeedsWithin(PATIENCE)
        .isEqualTo(PLAIN.toByteArray());

    reply(MultiplexReply.newBuilder().setId(lastId));

    awaitCallOnStream();
  }

  @Test
  void aNodeWithoutStreamsGetsPlainCalls() throws Exception {
    start(List.of());

    for (int i = 0; i < 20; i++) {
      assertThat(call(PeerCall.newBuilder(), 60_000))
          .succeedsWithin(PATIENCE)
          .isEqualTo(PLAIN.toByteArray());
    }
    assertThat(plainCalls).hasValue(20);
  }

  private void startWithStream() throws Exception {
    start(List.of(new Carrier()));
    awaitCallOnStream();
  }

  private void awaitCallOnStream() {
    await()
        .until(
            () -> {
              var probe = call(PeerCall.newBuilder(), 60_000);
              await()
                  .pollInterval(Duration.ofMillis(1))
                  .until(() -> probe.isDone() || !arrived.isEmpty());
              return arrived.poll() != null;
            });
  }

  private void start(List<BindableService> more) throws IOException {
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(
                new ReplicaServiceGrpc.ReplicaServiceImplBase() {
                  @Override
                  public void write(WriteRequest request, StreamObserver<WriteResponse> answer) {
                    plainCalls.incrementAndGet();
                    answer.onNext(PLAIN);
                    answer.onCompleted();
                  }
                });
    more.forEach(builder::addService);
    node = builder.build().start();
    Member self = new Member("n1", "", "");
    other = new Member("n2", "", "127.0.0.1:" + node.getPort());
    channels = new PeerChannels(new Members("cluster", self, List.of(self, other)));
    streams = new PeerStreams(channels, "n1");
  }

  private CompletableFuture<byte[]> call(PeerCall.Builder envelope, long millis) {
    return streams.call(
        other, PeerChannels.Use.WRITES, ReplicaServiceGrpc.getWriteMethod(), envelope, millis);
  }

  private void refuse(PeerCall call, ErrorReason reason) {
    reply(
        MultiplexReply.newBuilder()
            .setId(call.getId())
            .setError(ErrorMapper.toMultiplexError(Failure.of(reason, "planted"), "")));
  }

  private void reply(MultiplexReply.Builder reply) {
    replies.onNext(MultiplexResponse.newBuilder().addReplies(reply).build());
  }

  private static PeerCallException failureOf(CompletableFuture<byte[]> call) {
    assertThat(call).failsWithin(PATIENCE);
    return (PeerCallException) call.exceptionNow();
  }

  private final class Carrier extends PeerStreamServiceGrpc.PeerStreamServiceImplBase {
    @Override
    public StreamObserver<PeerRequest> carry(StreamObserver<MultiplexResponse> out) {
      replies = out;
      out.onNext(MultiplexResponse.getDefaultInstance()); // Sends the headers.
      return new StreamObserver<>() {
        @Override
        public void onNext(PeerRequest request) {
          arrived.addAll(request.getCallsList());
          cancelled.addAll(request.getCancelledIdsList());
        }

        @Override
        public void onError(Throwable ended) {}

        @Override
        public void onCompleted() {}
      };
    }
  }
}
