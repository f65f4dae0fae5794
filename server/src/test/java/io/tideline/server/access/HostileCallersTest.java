package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNAUTHENTICATED;
import static io.tideline.server.access.Callers.assertRefused;
import static io.tideline.server.access.Callers.scan;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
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
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.StreamHandler;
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

  /** gRPC warns of each with a stack trace: 4 KiB for a frame of 13 bytes. */
  @Test
  void aStrangersBrokenStreamsDoNotFillTheLog() throws Exception {
    Queue<LogRecord> events = new ConcurrentLinkedQueue<>();
    Handler trap =
        new StreamHandler() {
          @Override
          public void publish(LogRecord event) {
            events.add(event);
          }
        };
    Logger grpc = Logger.getLogger("io.grpc");
    grpc.addHandler(trap);
    try (RawConnection stranger = RawConnection.toGrpc(callers, node)) {
      stranger.begin(RawConnection.HEALTH, null);
      stranger.breakStream();
    } finally {
      grpc.removeHandler(trap);
    }

    LoggerContext ofANode = new LoggerContext();
    JoranConfigurator configurator = new JoranConfigurator();
    configurator.setContext(ofANode);
    configurator.doConfigure(TestNode.class.getResource("logback-node.xml"));
    assertThat(events)
        .filteredOn(event -> event.getLevel().equals(Level.WARNING))
        .extracting(LogRecord::getLoggerName)
        .isNotEmpty()
        .noneMatch(name -> ofANode.getLogger(name).isWarnEnabled());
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
