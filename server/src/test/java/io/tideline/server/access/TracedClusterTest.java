package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;
import static io.tideline.server.access.Callers.assertRefused;
import static io.tideline.server.access.Callers.scan;
import static io.tideline.server.access.Callers.timelines;
import static io.tideline.server.node.TestNode.appending;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.grpc.Channel;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.ListPartitionsRequest;
import io.tideline.proto.v1.MultiplexCall;
import io.tideline.proto.v1.MultiplexReply;
import io.tideline.proto.v1.MultiplexRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.rpc.InboundBudget;
import io.tideline.server.service.rpc.TracedCalls;
import io.tideline.server.trace.Trace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Two secured nodes, and a store whose only copies make each of them pass calls on. */
@Tag("slow")
final class TracedClusterTest {
  private static final Logger LOG = (Logger) LoggerFactory.getLogger(TracedCalls.class);

  /** A log line of an ended call; the account is empty if a node has called. */
  private record Line(String traceId, String account, String message) {}

  private static final List<Line> LINES = new CopyOnWriteArrayList<>();

  @TempDir private static Path directory;
  private static Callers callers;
  private static TestCluster cluster;
  private static int traces;

  private final String id = "%032x".formatted(++traces);
  private final String traceparent = "00-" + id + "-1d7e3a90c4b2f658-01";

  @BeforeAll
  static void start() throws Exception {
    AppenderBase<ILoggingEvent> lines =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            String account = InboundBudget.currentAccount();
            LINES.add(
                new Line(
                    Trace.currentId(),
                    account == null ? "" : account,
                    event.getFormattedMessage()));
          }
        };
    lines.start();
    LOG.addAppender(lines);
    LOG.setLevel(Level.DEBUG);
    callers = new Callers(directory);
    cluster = TestCluster.startSecure(directory, 2, callers.certificates());
    cluster.node(0).createStore("im", StoreOptions.newBuilder().setReplicas(1).build(), "m");
    cluster.node(0).append("im", "a", "hello");
    cluster.node(0).append("im", "z", "hello");
  }

  @AfterAll
  static void stop() {
    LOG.detachAndStopAllAppenders();
    LOG.setLevel(null);
    callers.close();
    cluster.close();
  }

  private Channel traced(Channel channel) {
    return Callers.with(channel, "traceparent", traceparent);
  }

  private Channel traced(int node) {
    return traced(cluster.node(node).channel());
  }

  private List<String> passedOn() {
    return LINES.stream()
        .filter(line -> line.traceId().equals(id) && line.account().isEmpty())
        .map(line -> line.message().split(" ", 2)[0])
        .toList();
  }

  @Test
  void writesReadsAndAdminCallsKeepTheirTraceOnTheOtherNode() {
    for (int node = 0; node < 2; node++) {
      var _ = timelines(traced(node)).append(appending("im", "c", "hello"));
      scan(traced(node), "im");
    }
    var _ =
        AdminServiceGrpc.newBlockingStub(traced(0))
            .listPartitions(ListPartitionsRequest.newBuilder().setAllNodes(true).build());

    assertThat(passedOn()).contains("Write", "Scan", "ListPartitions");
    assertThat(LINES).contains(new Line(id, "admin", "Append has ended with OK"));
  }

  @Test
  void readOfSeveralPartitionsKeepsItInItsThreads() {
    SyncRequest.Builder sync = SyncRequest.newBuilder().setStore("im");
    Stream.of("a", "z")
        .map(TestNode::timeline)
        .forEach(timeline -> sync.addPositions(SyncPosition.newBuilder().setTimeline(timeline)));
    for (int node = 0; node < 2; node++) {
      var _ = timelines(traced(node)).sync(sync.build());
    }

    assertThat(passedOn()).contains("Sync");
  }

  @Test
  void errorsAndTheAuditLogNameIt() {
    Channel nobody = callers.bearer(cluster.node(0), Callers.service(cluster.node(0), "nobody"));

    assertThat(
            assertRefused(ERROR_REASON_STORE_NOT_FOUND, () -> scan(traced(0), "no")).getTraceId())
        .isEqualTo(id);
    assertThat(
            assertRefused(ERROR_REASON_PERMISSION_DENIED, () -> scan(traced(nobody), "im"))
                .getTraceId())
        .isEqualTo(id);
    awaitAudited("\"result\":\"NOT_FOUND\"");
    awaitAudited("\"result\":\"PERMISSION_DENIED\"");
  }

  @Test
  void invalidOneIsIgnored() {
    Channel wrong = Callers.with(cluster.node(0).channel(), "traceparent", traceparent + "0");

    assertThat(assertRefused(ERROR_REASON_STORE_NOT_FOUND, () -> scan(wrong, "no")).getTraceId())
        .isEmpty();
  }

  @Test
  void eachCallOfAMultiplexStreamHasItsOwn() throws Exception {
    for (TestNode node : cluster.nodes()) {
      MultiplexCall.Builder missing =
          MultiplexCall.newBuilder().setAppend(appending("no", "c", ""));
      // As from an instrumented channel, which names the trace of whoever causes the stream.
      Channel channel =
          Callers.with(
              node.channel(), "traceparent", "00-" + "f".repeat(32) + "-1d7e3a90c4b2f658-01");
      var stream = TimelineServiceGrpc.newBlockingV2Stub(channel).multiplex();
      stream.write(
          MultiplexRequest.newBuilder()
              .addCalls(missing.clone().setId(1).setTraceparent(traceparent))
              .addCalls(missing.clone().setId(2))
              .addCalls(
                  MultiplexCall.newBuilder()
                      .setId(3)
                      .setAppend(appending("im", "c", "hello"))
                      .setTraceparent(traceparent))
              .build());
      stream.halfClose();
      List<MultiplexReply> replies = new ArrayList<>();
      while (stream.hasNext()) {
        replies.addAll(stream.read().getRepliesList());
      }

      assertThat(replies)
          .map(reply -> reply.getId() + ":" + reply.getError().getDetail().getTraceId())
          .containsExactlyInAnyOrder("1:" + id, "2:", "3:");
    }
    assertThat(passedOn()).contains("Write");
    awaitAudited("\"result\":\"OK\"");
  }

  private void awaitAudited(String text) {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () ->
                assertThat(auditLines())
                    .anyMatch(
                        line -> line.contains("\"trace_id\":\"" + id) && line.contains(text)));
  }

  private static List<String> auditLines() throws IOException {
    List<String> lines = new ArrayList<>();
    try (Stream<Path> files =
        Files.list(cluster.config(0).dataDirectory().resolve(AuditLog.DIRECTORY))) {
      for (Path file : files.toList()) {
        lines.addAll(Files.readAllLines(file));
      }
    }
    return lines;
  }
}
