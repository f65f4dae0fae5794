package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNAUTHENTICATED;
import static io.tideline.server.access.Callers.assertRefused;
import static io.tideline.server.access.Callers.scan;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.net.HostAndPort;
import io.grpc.Channel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.netty.util.internal.PlatformDependent;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.JoinRequest;
import io.tideline.proto.internal.v1.NodeReport;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.TellTimeRequest;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.node.TestNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What callers who mean harm can do on the gRPC port of a closed node. */
final class HostileCallersTest {

  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int SETTINGS = 4;
  private static final int UNKNOWN_TYPE = 99;
  private static final int END_HEADERS = 4;

  @TempDir private static Path directory;
  private static Callers callers;
  private static TestNode node;

  @BeforeAll
  static void start() throws Exception {
    callers = new Callers(directory);
    node = callers.start(directory.resolve("data"), InstantSource.system());
    node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
  }

  @AfterAll
  static void stop() {
    callers.close();
    node.close();
  }

  /** Each byte of these health checks would keep the 16 KiB with which it has come. */
  @Test
  void aStrangersFramesOfOneByteHoldNoMemory() throws Exception {
    long before = networkBytes();
    long most = before;
    try (SSLSocket socket = stranger()) {
      OutputStream out = socket.getOutputStream();
      out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
      out.write(frame(SETTINGS, 0, 0, new byte[0]));
      try {
        for (int stream = 1; stream < 80; stream += 2) {
          out.write(frame(HEADERS, END_HEADERS, stream, healthHeaders()));
          out.write(frame(DATA, 0, stream, new byte[] {0, 0, 0, 0, 120}));
          for (int i = 0; i < 100; i++) {
            ByteArrayOutputStream record = new ByteArrayOutputStream();
            record.writeBytes(frame(DATA, 0, stream, new byte[1]));
            record.writeBytes(frame(UNKNOWN_TYPE, 0, 0, new byte[16_000]));
            record.writeTo(out);
          }
          most = Math.max(most, networkBytes());
        }
        assertThat(most - before).isLessThan(16 << 20);
        socket.getInputStream().transferTo(OutputStream.nullOutputStream());
      } catch (IOException cutOff) {
        assertThat(cutOff).hasMessageNotContaining("timed out");
      }
    }
    assertThat(most - before).isLessThan(16 << 20);
  }

  @Test
  void whoIsSentAwayLosesNoAnswer() {
    Channel stranger = callers.stranger(node);
    HealthCheckRequest request = HealthCheckRequest.getDefaultInstance();
    for (int i = 0; i < 100; i++) {
      Channel wordy = Callers.with(stranger, "padding", (i + "-").repeat(300));
      assertThat(HealthGrpc.newBlockingStub(wordy).check(request).getStatus().name())
          .isEqualTo("SERVING");
      assertRefused(ERROR_REASON_UNAUTHENTICATED, () -> scan(wordy, "im"));
    }
  }

  @Test
  void s4NoNodeCallsInTheNameOfAnother() {
    var second =
        ReplicaServiceGrpc.newBlockingStub(
            callers.certified(node, callers.certificates().node("n2")));
    JoinRequest join =
        JoinRequest.newBuilder().setNode(ClusterNode.newBuilder().setNodeId("n3")).build();
    for (Runnable forged :
        List.<Runnable>of(
            () -> second.tellTime(TellTimeRequest.newBuilder().setNodeId("n3").build()),
            () -> second.report(NodeReport.newBuilder().setNodeId("n3").build()),
            () -> second.join(join))) {
      assertThatThrownBy(forged::run).hasMessageContainingAll("PERMISSION_DENIED", "n3", "node n2");
    }

    assertThat(second.tellTime(TellTimeRequest.newBuilder().setNodeId("n2").build()).getTimeMs())
        .isPositive();
    assertThat(
            node.admin()
                .listNodes(ListNodesRequest.getDefaultInstance())
                .getNodes(0)
                .getWarningsList())
        .anyMatch(warning -> warning.contains("node n2 that claims to be from n3"));
  }

  private static long networkBytes() {
    return PlatformDependent.usedDirectMemory();
  }

  private static SSLSocket stranger() throws Exception {
    HostAndPort at = HostAndPort.fromString(node.server().info().address().grpcAddress());
    SSLSocket socket =
        (SSLSocket)
            callers
                .certificates()
                .clientContext(null)
                .getSocketFactory()
                .createSocket(at.getHost(), at.getPort());
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setApplicationProtocols(new String[] {"h2"});
    socket.setSSLParameters(parameters);
    socket.setSoTimeout(30_000);
    return socket;
  }

  private static byte[] healthHeaders() {
    ByteArrayOutputStream block = new ByteArrayOutputStream();
    for (String header :
        List.of(
            ":method POST",
            ":scheme https",
            ":authority node",
            ":path /grpc.health.v1.Health/Check",
            "content-type application/grpc",
            "te trailers")) {
      block.write(0);
      for (String part : header.split(" ", 2)) {
        block.write(part.length());
        block.writeBytes(part.getBytes(US_ASCII));
      }
    }
    return block.toByteArray();
  }

  private static byte[] frame(int type, int flags, int stream, byte[] payload) {
    return ByteBuffer.allocate(9 + payload.length)
        .putInt((payload.length << 8) | type)
        .put((byte) flags)
        .putInt(stream)
        .put(payload)
        .array();
  }
}
