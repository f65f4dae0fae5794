package io.tideline.server.service;

import static io.tideline.server.node.TestNode.message;
import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.service.FiveNodes.ENTRIES;
import static io.tideline.server.service.FiveNodes.TIMELINES;
import static io.tideline.server.service.FiveNodes.cursors;
import static io.tideline.server.service.FiveNodes.sync;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.HandlerRegistry;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.tideline.proto.v1.BatchAppendItem;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.BatchAppendResult;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.CursorResult;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FanOutRequest;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.LatestRequest;
import io.tideline.proto.v1.LatestResult;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TailResponse;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.TransferLeaderRequest;
import io.tideline.server.FreePorts;
import io.tideline.server.Transient;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * One node is full, silent or gone: it costs what only it has, also those who ask a node without a
 * copy.
 */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TroubleElsewhereTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir static Path directory;
  private static FiveNodes nodes;
  private static TestCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    nodes = new FiveNodes(directory);
    cluster = nodes.cluster;
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  /** Its leader hands over; who wrote through it until then must find the new one. */
  @Test
  void aFullDiskOfOneCopyOfThreeIsNoTroubleToNodesWithoutACopy() {
    for (TestNode node : cluster.nodes()) {
      assertThat(appended(node, "with room")).isPositive();
    }
    int full = leaderOfThree();
    nodes.setDiskFull(full, true);
    try {
      await().atMost(LONG).until(() -> leaderOfThree() != full);
      for (TestNode node : cluster.nodes()) {
        assertThat(appended(node, "elsewhere")).isPositive();
      }
    } finally {
      nodes.setDiskFull(full, false);
    }
  }

  private static int leaderOfThree() {
    return await()
        .atMost(LONG)
        .until(
            () ->
                IntStream.range(0, 5)
                    .filter(
                        i ->
                            cluster.node(i).partitions("three").stream()
                                .anyMatch(status -> status.getRole().equals("LEADER")))
                    .findFirst(),
            OptionalInt::isPresent)
        .orElseThrow();
  }

  @Test
  void oneNodeThatTakesCallsAndAnswersNothingCostsItsOwnTimelines() throws Exception {
    int hanging = 0;
    while (cluster.node(hanging).partitions("spread").isEmpty()) {
      hanging++;
    }
    TestNode reader = cluster.node((hanging + 1) % 5);
    String address = cluster.grpcAddress(hanging);
    cluster.stop(hanging);
    Map<String, Long> positions = new HashMap<>();
    TIMELINES.forEach(name -> positions.put(name, 0L));
    LatestRequest.Builder latest = LatestRequest.newBuilder().setStore("spread");
    TIMELINES.forEach(name -> latest.addTimelines(timeline(name)));
    int port = Integer.parseInt(address.substring(address.indexOf(':') + 1));
    Server silent = silentServer(port);
    try {
      // A busy machine can make the other nodes miss the deadline, too.
      ConditionFactory inTime = await().atMost(LONG).ignoreExceptionsMatching(Transient.FAILOVER);
      // Until the reader's connection stands: one that was refused before is tried again later.
      int silentNode = hanging;
      inTime.untilAsserted(() -> writesAreAnsweredButFor(silentNode, reader));
      inTime.untilAsserted(
          () -> {
            assertThat(
                    reader
                        .timelines()
                        .withDeadlineAfter(2, TimeUnit.SECONDS)
                        .sync(sync(positions).build())
                        .getResultsList())
                .filteredOn(result -> result.getEntriesCount() == ENTRIES)
                .hasSize(TIMELINES.size() * 2 / 3);
            assertThat(
                    reader
                        .timelines()
                        .withDeadlineAfter(2, TimeUnit.SECONDS)
                        .latest(latest.build())
                        .getResultsList())
                .filteredOn(LatestResult::hasEntry)
                .hasSize(TIMELINES.size() * 2 / 3);
          });
    } finally {
      silent.shutdownNow().awaitTermination();
      FreePorts.awaitReleased(port);
      assertThat(cluster.beginStart(hanging).get(LONG.toSeconds(), TimeUnit.SECONDS)).isNotNull();
    }
  }

  /**
   * A mere socket would not do: once a connection was refused, gRPC fails calls unsent until
   * another one has come through its handshake.
   */
  private static Server silentServer(int port) throws IOException {
    return NettyServerBuilder.forAddress(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
        .fallbackHandlerRegistry(
            new HandlerRegistry() {
              @Override
              public ServerMethodDefinition<?, ?> lookupMethod(String method, String authority) {
                return ServerMethodDefinition.create(
                    TimelineServiceGrpc.getTailMethod().toBuilder()
                        .setFullMethodName(method)
                        .build(),
                    (call, headers) -> new ServerCall.Listener<>() {});
              }
            })
        .build()
        .start();
  }

  /** To one partition in three: who has not answered may have written it. */
  private static void writesAreAnsweredButFor(int hanging, TestNode writer) {
    BatchAppendRequest.Builder batch = BatchAppendRequest.newBuilder().setStore("spread");
    FanOutRequest.Builder fanOut =
        FanOutRequest.newBuilder()
            .setInboxStore("spread")
            .setMessageKey("key")
            .setMessage(message("to all"));
    CommitCursorsRequest.Builder cursors = CommitCursorsRequest.newBuilder().setStore("spread");
    for (String name : TIMELINES) {
      batch.addItems(
          BatchAppendItem.newBuilder()
              .setTimeline(timeline(name + " batch"))
              .setMessageKey("batch")
              .setMessage(message("one of many")));
      fanOut.addInboxes(timeline(name + " inbox"));
      cursors.addCursors(
          Cursor.newBuilder()
              .setTimeline(timeline(name))
              .setReader("of node " + hanging)
              .setSequenceId(1));
    }
    assertOneThirdIsUnknown(
        writer
            .timelines()
            .withDeadlineAfter(2, TimeUnit.SECONDS)
            .batchAppend(batch.build())
            .getResultsList()
            .stream()
            .map(BatchAppendResult::getError)
            .toList());
    assertOneThirdIsUnknown(
        writer
            .timelines()
            .withDeadlineAfter(2, TimeUnit.SECONDS)
            .fanOut(fanOut.build())
            .getInboxesList()
            .stream()
            .map(BatchAppendResult::getError)
            .toList());
    assertOneThirdIsUnknown(
        cursors(writer)
            .withDeadlineAfter(2, TimeUnit.SECONDS)
            .commitCursors(cursors.build())
            .getResultsList()
            .stream()
            .map(CursorResult::getError)
            .toList());
  }

  private static void assertOneThirdIsUnknown(List<ItemError> errors) {
    assertThat(errors).hasSize(TIMELINES.size());
    assertThat(errors)
        .filteredOn(ItemError.getDefaultInstance()::equals)
        .hasSize(TIMELINES.size() * 2 / 3);
    assertThat(errors)
        .filteredOn(
            error -> error.getDetail().getReason() == ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN)
        .hasSize(TIMELINES.size() / 3);
  }

  /** The last one: it takes a node away. The first of the copies is the first to be asked. */
  @Test
  @Order(Integer.MAX_VALUE)
  void theLossOfOneCopyOfThreeIsNoTroubleToNodesWithoutACopy() {
    List<TestNode> without =
        cluster.nodes().stream().filter(node -> node.partitions("three").isEmpty()).toList();
    assertThat(without).hasSize(2);
    without
        .getFirst()
        .appendDespite(
            Transient.FAILOVER
                .or(Transient.OVERLOAD)
                .or(Transient.reasons(ErrorReason.ERROR_REASON_DISK_FULL)),
            "three",
            "t",
            "first");
    PartitionDescriptor partition =
        cluster.nodes().stream()
            .flatMap(node -> node.partitions("three").stream())
            .findFirst()
            .orElseThrow()
            .getPartition();
    String lost = partition.getReplicas(0).getNodeId();
    cluster.nodes().stream()
        .filter(node -> node.server().info().address().nodeId().equals(lost))
        .forEach(node -> node.server().stop());
    for (TestNode node : without) {
      await()
          .atMost(LONG)
          .ignoreExceptionsMatching(Transient.FAILOVER)
          .untilAsserted(() -> assertThat(node.scanned("three", "t")).isPositive());
      await()
          .atMost(LONG)
          .ignoreExceptionsMatching(Transient.FAILOVER)
          .untilAsserted(
              () ->
                  assertThat(
                          node.admin()
                              .transferLeader(
                                  TransferLeaderRequest.newBuilder()
                                      .setPartitionId(partition.getPartitionId())
                                      .build())
                              .getLeaderNodeId())
                      .isNotEmpty()
                      .isNotEqualTo(lost));
      tellsOfNewsAtOnce(node);
    }
  }

  /** Long before a tail without news looks by itself. */
  private static void tellsOfNewsAtOnce(TestNode node) {
    TailRequest.Builder request = TailRequest.newBuilder().setStore("three");
    request
        .addPositionsBuilder()
        .setTimeline(timeline("t"))
        .setAfterSequenceId(appended(node, "before"));
    Iterator<TailResponse> tail =
        node.timelines().withDeadlineAfter(20, TimeUnit.SECONDS).tail(request.build());
    assertThat(tail.next().hasHeartbeat()).isTrue();
    long id = appended(node, "news");
    TailResponse news = tail.next();
    while (news.hasHeartbeat()) {
      news = tail.next();
    }
    assertThat(news.getEntries().getEntries(0).getSequenceId()).isEqualTo(id);
  }

  private static long appended(TestNode node, String text) {
    return node.appendDespite(
        Transient.FAILOVER.or(Transient.reasons(ErrorReason.ERROR_REASON_DISK_FULL)),
        "three",
        "t",
        text);
  }
}
