package io.tideline.server.service.rpc;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServiceDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.access.Doorkeeper;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.metrics.RpcMetrics;
import io.tideline.server.service.Refusals;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Limits;
import io.tideline.server.slowlog.SlowLog;
import io.tideline.server.tls.PlainNodes;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Requests that arrive while no thread is free for them, through real gRPC. */
final class CallThreadsTest {

  private static final Duration LONG = Duration.ofSeconds(60);
  private static final Duration SOON = Duration.ofSeconds(20);
  private static final int NETWORK_BYTES = 16 << 20;
  private static final int CALLS = 20;
  private static final int REQUEST_BYTES = 1_000_000;

  private final InboundBudget budget = new InboundBudget(NETWORK_BYTES, MonotonicClock.SYSTEM);
  private final CompletableFuture<Void> threadsAreFree = new CompletableFuture<>();

  private Server server;
  private ManagedChannel channel;

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  @Test
  void areCountedAndRefusedByName() {
    List<Future<AppendResponse>> calls =
        Stream.generate(() -> send(REQUEST_BYTES)).limit(CALLS).toList();
    long fit = budget.limitBytes() / REQUEST_BYTES;

    await().atMost(LONG).until(() -> calls.stream().filter(Future::isDone).count() >= CALLS - fit);
    threadsAreFree.complete(null);

    await().atMost(LONG).until(() -> calls.stream().allMatch(Future::isDone));
    assertThat(calls).anyMatch(call -> call.state() == Future.State.SUCCESS);
    calls.stream()
        .filter(call -> call.state() != Future.State.SUCCESS)
        .forEach(CallThreadsTest::assertRefused);
  }

  /** A caller that is only told so keeps the stream, and what it has not sent, for ever. */
  @Test
  void refusedOnesLeaveTheConnectionFreeForOthers() {
    var _ = send((int) budget.limitBytes() - REQUEST_BYTES);
    await().atMost(LONG).until(() -> budget.usedBytes() > budget.limitBytes() - REQUEST_BYTES);

    for (int i = 0; i <= CALLS; i++) {
      Future<AppendResponse> call = send(4 * REQUEST_BYTES);
      await().atMost(SOON).pollInterval(Duration.ofMillis(5)).until(call::isDone);
      assertRefused(call);
    }
  }

  private Future<AppendResponse> send(int bytes) {
    return TimelineServiceGrpc.newFutureStub(channel)
        .append(AppendRequest.newBuilder().setStore("x".repeat(bytes)).build());
  }

  private static void assertRefused(Future<?> call) {
    Throwable refusal = catchThrowable(call::get).getCause();
    assertThat(Refusals.detail((StatusRuntimeException) refusal).getReason())
        .isEqualTo(ERROR_REASON_IN_FLIGHT_BYTES);
  }

  @BeforeEach
  void start() throws Exception {
    CallRunner runner =
        new CallRunner(
            new CallMemory(64 << 20, MonotonicClock.SYSTEM),
            new RpcMetrics(new SimpleMeterRegistry()),
            new SlowLog("n1", () -> 200, () -> 500, InstantSource.system(), MonotonicClock.SYSTEM),
            () -> 1_000,
            NETWORK_BYTES,
            Optional::empty,
            MonotonicClock.SYSTEM);
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .maxInboundMessageSize(Limits.TRANSPORT_MESSAGE_BYTES_MAX)
            .maxConcurrentCallsPerConnection(CALLS)
            .flowControlWindow(REQUEST_BYTES)
            .addStreamTracerFactory(budget)
            .intercept(new AccessGuard(Doorkeeper.open(), runner, PlainNodes.NEVER))
            .addService(
                EagerRequests.of(
                    new ServiceTable(
                            new ServiceDescriptor(
                                TimelineServiceGrpc.SERVICE_NAME,
                                TimelineServiceGrpc.getAppendMethod()),
                            runner,
                            true)
                        .on(
                            TimelineServiceGrpc.getAppendMethod(),
                            (request, context) -> Reply.of(AppendResponse.getDefaultInstance()))
                        .build()));
    CallThreads.use(
        builder,
        step -> {
          var _ = threadsAreFree.thenRunAsync(step);
        });
    server = builder.build().start();
    channel =
        NettyChannelBuilder.forAddress(server.getListenSockets().getFirst()).usePlaintext().build();
  }
}
