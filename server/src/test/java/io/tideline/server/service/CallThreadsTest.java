package io.tideline.server.service;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.metrics.RpcMetrics;
import io.tideline.server.service.Marshallers.Reply;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Requests that arrive while no thread is free for them, through real gRPC. */
final class CallThreadsTest {

  private static final Duration LONG = Duration.ofSeconds(60);
  private static final int NETWORK_BYTES = 16 << 20;
  private static final int CALLS = 20;

  private final InboundBudget budget = new InboundBudget(NETWORK_BYTES);
  private final CompletableFuture<Void> threadsAreFree = new CompletableFuture<>();

  @Test
  void areCountedAndRefusedByName() throws Exception {
    Server server = start();
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(server.getListenSockets().getFirst()).usePlaintext().build();
    try {
      AppendRequest large = AppendRequest.newBuilder().setStore("x".repeat(1_000_000)).build();
      List<? extends Future<AppendResponse>> calls =
          Stream.generate(() -> TimelineServiceGrpc.newFutureStub(channel).append(large))
              .limit(CALLS)
              .toList();
      long fit = budget.limitBytes() / large.getSerializedSize();

      await()
          .atMost(LONG)
          .until(() -> calls.stream().filter(Future::isDone).count() >= CALLS - fit);
      threadsAreFree.complete(null);

      int served = 0;
      for (Future<AppendResponse> call : calls) {
        try {
          call.get(LONG.toSeconds(), TimeUnit.SECONDS);
          served++;
        } catch (ExecutionException refused) {
          assertThat(Refusals.detail((StatusRuntimeException) refused.getCause()).getReason())
              .isEqualTo(ERROR_REASON_IN_FLIGHT_BYTES);
        }
      }
      assertThat(served).isPositive();
    } finally {
      channel.shutdownNow();
      server.shutdownNow();
    }
  }

  private Server start() throws Exception {
    CallRunner runner =
        new CallRunner(
            new CallMemory(64 << 20),
            new RpcMetrics(new SimpleMeterRegistry()),
            1_000,
            NETWORK_BYTES);
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addStreamTracerFactory(budget)
            .addService(
                new ServiceTable(TimelineServiceGrpc.getServiceDescriptor(), runner, true)
                    .on(
                        TimelineServiceGrpc.getAppendMethod(),
                        (request, context) -> Reply.of(AppendResponse.getDefaultInstance()))
                    .build());
    CallThreads.use(
        builder,
        step -> {
          var _ = threadsAreFree.thenRunAsync(step);
        });
    return builder.build().start();
  }
}
