package io.tideline.server.service.rpc;

import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServiceDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tideline.proto.v1.SyncResult;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TailResponse;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.access.Doorkeeper;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.metrics.RpcMetrics;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.OpenStream;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.slowlog.SlowLog;
import io.tideline.server.tls.PlainNodes;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** What becomes of a stream whose caller takes nothing, through real gRPC. */
final class StreamResetsTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  /** Far more than the caller's window. */
  private static final int MESSAGES = 64;

  private final CallRunner runner =
      new CallRunner(
          new CallMemory(64 << 20, MonotonicClock.SYSTEM),
          new RpcMetrics(new SimpleMeterRegistry()),
          new SlowLog("n1", () -> 200, () -> 500, InstantSource.system(), MonotonicClock.SYSTEM),
          () -> 1_000,
          64 << 20,
          Optional::empty,
          MonotonicClock.SYSTEM);
  private final CompletableFuture<Outbound> opened = new CompletableFuture<>();
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

  private OpenStream open(Outbound out) {
    TailResponse large =
        TailResponse.newBuilder()
            .setEntries(SyncResult.newBuilder().setTimeline(timeline("x".repeat(60_000))))
            .build();
    for (int i = 0; i < MESSAGES; i++) {
      out.send(Reply.of(large));
    }
    opened.complete(out);
    return new OpenStream() {
      @Override
      public void ready() {}

      @Override
      public void ended() {
        ended.complete(true);
      }
    };
  }

  @Test
  void whatItsCallerHasNotTakenGoesWithIt() throws Exception {
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addStreamTracerFactory(new InboundBudget(64 << 20, MonotonicClock.SYSTEM))
            .intercept(new AccessGuard(Doorkeeper.open(), runner, PlainNodes.NEVER))
            .addService(
                EagerRequests.of(
                    new ServiceTable(
                            new ServiceDescriptor(
                                TimelineServiceGrpc.SERVICE_NAME,
                                TimelineServiceGrpc.getTailMethod()),
                            runner,
                            true)
                        .onStream(
                            TimelineServiceGrpc.getTailMethod(),
                            (request, context, out) -> open(out))
                        .build()))
            .build()
            .start();
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(server.getListenSockets().getFirst())
            .usePlaintext()
            .flowControlWindow(65_535)
            .build();
    try {
      Iterator<TailResponse> caller =
          TimelineServiceGrpc.newBlockingStub(channel).tail(TailRequest.getDefaultInstance());
      Outbound out = opened.get(LONG.toSeconds(), TimeUnit.SECONDS);
      out.close(null);
      assertThat(runner.untakenBytes()).isPositive();
      out.reset();
      await().atMost(LONG).until(() -> runner.untakenBytes() == 0);
      assertThat(ended.get(LONG.toSeconds(), TimeUnit.SECONDS)).isTrue();
      assertThatThrownBy(() -> caller.forEachRemaining(message -> {}))
          .hasMessageContaining("CANCELLED");
    } finally {
      channel.shutdownNow();
      server.shutdownNow();
    }
  }
}
