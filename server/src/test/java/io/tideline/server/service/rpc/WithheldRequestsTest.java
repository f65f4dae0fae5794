package io.tideline.server.service.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServiceDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.Transient;
import io.tideline.server.access.Doorkeeper;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.metrics.RpcMetrics;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.slowlog.SlowLog;
import io.tideline.server.tls.PlainNodes;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A caller who makes his HTTP/2 frames by hand, and keeps the last byte of his requests. */
final class WithheldRequestsTest {

  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int SETTINGS = 4;
  private static final int END_HEADERS = 4;

  /** Four of them fill the budget and its reserve. */
  private static final int SENT_BYTES = 12_500;

  private final InboundBudget budget = new InboundBudget(160_000, MonotonicClock.SYSTEM);
  private final CallRunner runner =
      new CallRunner(
          new CallMemory(64 << 20, MonotonicClock.SYSTEM),
          new RpcMetrics(new SimpleMeterRegistry()),
          new SlowLog("n1", () -> 200, () -> 500, InstantSource.system(), MonotonicClock.SYSTEM),
          () -> 1_000,
          64 << 20,
          Optional::empty,
          MonotonicClock.SYSTEM);

  @Test
  void heLosesHisRoomToOthers() throws Exception {
    MethodDescriptor<AppendRequest, AppendResponse> append = TimelineServiceGrpc.getAppendMethod();
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addStreamTracerFactory(budget)
            .intercept(new AccessGuard(Doorkeeper.open(), runner, PlainNodes.NEVER))
            .addService(
                EagerRequests.of(
                    new ServiceTable(
                            new ServiceDescriptor(TimelineServiceGrpc.SERVICE_NAME, append),
                            runner,
                            true)
                        .on(
                            append,
                            (request, context) -> Reply.of(AppendResponse.getDefaultInstance()))
                        .build()));
    CallThreads.use(builder, Thread::startVirtualThread);
    Server server = builder.build().start();
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(server.getListenSockets().getFirst()).usePlaintext().build();
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.getPort())) {
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
      frame(out, SETTINGS, 0, 0, new byte[0]);
      for (int stream : List.of(1, 3, 5, 7)) {
        frame(out, HEADERS, END_HEADERS, stream, headers(append));
        byte[] part = ByteBuffer.allocate(5 + SENT_BYTES).putInt(1, SENT_BYTES + 1).array();
        frame(out, DATA, 0, stream, part);
      }
      await().until(() -> budget.usedBytes() == 4 * SENT_BYTES);

      AppendRequest large = AppendRequest.newBuilder().setStore("x".repeat(39_000)).build();
      await()
          .atMost(Duration.ofSeconds(20))
          .ignoreExceptionsMatching(Transient.reasons(ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES))
          .until(() -> TimelineServiceGrpc.newBlockingStub(channel).append(large).isInitialized());

      assertThat(budget.usedBytes()).isZero();
    } finally {
      channel.shutdownNow();
      server.shutdownNow();
    }
  }

  private static void frame(DataOutputStream out, int type, int flags, int stream, byte[] payload)
      throws IOException {
    out.writeInt((payload.length << 8) | type);
    out.writeByte(flags);
    out.writeInt(stream);
    out.write(payload);
  }

  /** In HPACK, as literals. */
  private static byte[] headers(MethodDescriptor<?, ?> method) {
    ByteArrayOutputStream block = new ByteArrayOutputStream();
    for (String header :
        List.of(
            ":method POST",
            ":scheme http",
            ":authority localhost",
            ":path /" + method.getFullMethodName(),
            "content-type application/grpc",
            "te trailers")) {
      block.write(0);
      for (String text : header.split(" ", 2)) {
        block.write(text.length());
        block.writeBytes(text.getBytes(StandardCharsets.US_ASCII));
      }
    }
    return block.toByteArray();
  }
}
