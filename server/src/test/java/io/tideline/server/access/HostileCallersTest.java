package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNAUTHENTICATED;
import static io.tideline.server.access.Callers.assertRefused;
import static io.tideline.server.access.Callers.scan;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.JoinRequest;
import io.tideline.proto.internal.v1.NodeReport;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.TellTimeRequest;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What callers who mean harm can do on the gRPC port of a closed node. */
final class HostileCallersTest {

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
    try (RawConnection stranger = RawConnection.toGrpc(callers, node)) {
      assertThat(stranger.bytesHeldByTrickles(RawConnection.HEALTH, null)).isLessThan(16 << 20);
    }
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
}
