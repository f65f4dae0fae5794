package io.tideline.server.service.changes;

import static io.tideline.proto.v1.ChangeStart.CHANGE_START_SNAPSHOT;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONSUMER_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FEATURE_NOT_ACTIVE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_POSITION_EXPIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_POSITION_RESET;
import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.service.Refusals.assertRefused;
import static io.tideline.server.service.Refusals.retried;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.ChangeEvent;
import io.tideline.proto.v1.ChangeServiceGrpc;
import io.tideline.proto.v1.ChangeStreamOptions;
import io.tideline.proto.v1.ConsumerServiceGrpc;
import io.tideline.proto.v1.ConsumerStatus;
import io.tideline.proto.v1.DeleteConsumerRequest;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.GetHealthRequest;
import io.tideline.proto.v1.LeaseSharesRequest;
import io.tideline.proto.v1.LeaseSharesResponse;
import io.tideline.proto.v1.ListConsumersRequest;
import io.tideline.proto.v1.MergePartitionsRequest;
import io.tideline.proto.v1.MergePartitionsResponse;
import io.tideline.proto.v1.ReadChangesRequest;
import io.tideline.proto.v1.ReadChangesResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.Share;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.Transient;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The change stream and its consumers through gRPC. */
@Tag("slow")
final class ChangeCallsTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @TempDir private Path directory;

  /** Each node has one of the three partitions, so calls are passed on. */
  @Test
  void anyNodeGoesOnThroughAnOutageASplitAndAMerge() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3).manual()) {
      TestNode node = cluster.node(0);
      node.createStore("s", options(1), "g", "m");
      cluster.awaitSettled();
      Follower follower = new Follower(node);
      Follower paused = new Follower(node);
      for (TestNode any : cluster.nodes()) {
        assertThat(retried(() -> consumers(any).leaseShares(lease().build())).getSharesList())
            .hasSize(3);
        assertThat(list(any).getFirst().getWorkers()).isEqualTo(1);
        appendTo(any, "a", "h", "x");
      }
      assertThat(follower.read(node, 0).getCaughtUp()).isFalse();

      cluster.stop(2);
      cluster.awaitSettled();
      while (follower.events.size() < 6) {
        follower.read(node, 0);
      }
      cluster.start(2);
      cluster.awaitSettled();
      splitAndMerge(node, () -> appendTo(node, "a", "c"));
      follower.catchUp(cluster.node(1));
      paused.catchUp(cluster.node(2));
      assertThat(follower.events)
          .hasSize(11)
          .doesNotHaveDuplicates()
          .containsExactlyInAnyOrderElementsOf(paused.events);

      for (TestNode any : cluster.nodes()) {
        CompletableFuture<ReadChangesResponse> waiting =
            CompletableFuture.supplyAsync(() -> follower.read(any, 30_000));
        appendTo(node, "x");
        assertThat(waiting.get().getEventsList()).hasSize(1);
      }
    }
  }

  @Tag("long")
  @Test
  void nothingIsMissingOrRepeatedWhileReplicasRestart() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3).manual()) {
      cluster.node(0).createStore("s", options(3));
      Follower follower = new Follower(cluster.node(0));
      for (int i = 0; i < 3; i++) {
        TestNode node = cluster.node((i + 1) % 3);
        splitAndMerge(
            node,
            () -> {
              appendTo(node, "a", "c", "a", "c");
              follower.read(node, 0);
            });
        cluster.stop(i);
        cluster.awaitSettled();
        appendTo(node, "a", "c");
        follower.read(node, 0);
        cluster.start(i);
        cluster.awaitSettled();
        follower.read(cluster.node(i), 0);
      }
      follower.catchUp(cluster.node(0));
      assertThat(follower.events).hasSize(18).doesNotHaveDuplicates();
    }
  }

  private static void splitAndMerge(TestNode node, Runnable between) {
    SplitPartitionRequest split =
        SplitPartitionRequest.newBuilder()
            .setPartitionId(partitionId(node, 0))
            .setSplitPoint(timeline("b"))
            .build();
    retried(() -> node.admin().splitPartition(split));
    between.run();
    MergePartitionsRequest.Builder merge =
        MergePartitionsRequest.newBuilder()
            .setLeftPartitionId(partitionId(node, 0))
            .setRightPartitionId(partitionId(node, 1));
    await()
        .atMost(PATIENCE)
        .ignoreExceptionsMatching(Transient.RESHAPING)
        .until(
            () -> {
              MergePartitionsResponse state = node.admin().mergePartitions(merge.build());
              merge.setMergeId(state.getMergeId());
              return state.hasMerged();
            });
  }

  private static long partitionId(TestNode node, int place) {
    return retried(
            () ->
                node.stores().describeStore(DescribeStoreRequest.newBuilder().setName("s").build()))
        .getPartitions(place)
        .getPartitionId();
  }

  @Test
  void noFileKeepsAnErasedNameFromAConsumersPosition() throws Exception {
    String name = "zoe-forgotten";
    try (TestNode node = TestNode.start(directory)) {
      node.createStore("s", options(1), "m");
      Share share = retried(() -> consumers(node).leaseShares(lease().build())).getShares(1);
      appendTo(node, "n", name, name, "zz");
      Follower follower = new Follower(share.getPosition());
      follower.read(node, 0);
      assertThat(follower.position.toStringUtf8()).contains(name);
      LeaseSharesRequest commit =
          lease().addShares(share.toBuilder().setPosition(follower.position)).build();
      assertThat(consumers(node).leaseShares(commit).getRefusedLeaseIdsList()).isEmpty();
      var _ = node.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
      assertThat(filesWith(name)).isNotEmpty();

      EraseRequest erase =
          EraseRequest.newBuilder()
              .setStore("s")
              .addTimelines(timeline(name))
              .setRequestId("once")
              .build();
      Refusals.paced(() -> ErasureServiceGrpc.newBlockingStub(node.channel()).erase(erase));

      LeaseSharesResponse after = consumers(node).leaseShares(commit);
      assertThat(after.getRefusedLeaseIdsList()).containsExactly(share.getLeaseId());
      follower.position = after.getShares(1).getPosition();
      follower.catchUp(node);
      assertThat(follower.copy.content.keySet())
          .extracting(Copy.Key::timeline)
          .containsExactlyInAnyOrder(timeline("n"), timeline("zz"));
      assertThat(filesWith(name)).isEmpty();
    }
  }

  private List<Path> filesWith(String name) {
    return await()
        .atMost(PATIENCE)
        .ignoreExceptionsMatching(Transient.MISSING_FILE)
        .until(() -> walkFor(name), _ -> true);
  }

  private List<Path> walkFor(String name) throws IOException {
    List<Path> found = new ArrayList<>();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (Files.readString(file, StandardCharsets.ISO_8859_1).contains(name)) {
          found.add(file);
        }
      }
    }
    return found;
  }

  @Test
  void aPositionThatCannotGoOnIsRefusedAndItsConsumerReported() throws Exception {
    try (TestNode node = TestNode.start(directory)) {
      node.createStore("s", options(1));
      node.createStore("other", options(1));
      Follower follower = new Follower(node);
      List<Share> shares = consumers(node).leaseShares(lease().build()).getSharesList();
      ByteString foreign =
          retried(
                  () ->
                      ChangeServiceGrpc.newBlockingStub(node.channel())
                          .readChanges(ReadChangesRequest.newBuilder().setStore("other").build()))
              .getPosition();
      ByteString ofAnotherCluster =
          Positions.encode(
              Positions.decode(Positions.POSITION, follower.position).toBuilder()
                  .setClusterId("x")
                  .build());
      for (ByteString wrong : List.of(foreign, ofAnotherCluster, follower.position.substring(1))) {
        assertRefused(ERROR_REASON_INVALID_TOKEN, () -> new Follower(wrong).read(node, 0));
      }

      alter(
          node,
          StoreOptions.newBuilder()
              .setChanges(ChangeStreamOptions.newBuilder().setRetentionMs(1_000))
              .build());
      await()
          .atMost(PATIENCE)
          .pollInterval(Duration.ofMillis(500))
          .untilAsserted(
              () ->
                  assertThat(
                          node.admin().getHealth(GetHealthRequest.getDefaultInstance()).toString())
                      .contains("consumer push of store s has missed changes"));
      assertThat(node.metrics()).contains("tideline_consumer_lag_seconds{consumer=\"push\"");
      assertThat(list(node).getFirst().getExpired()).isTrue();
      assertRefused(ERROR_REASON_POSITION_EXPIRED, () -> follower.read(node, 0));

      alter(node, StoreOptions.getDefaultInstance());
      assertRefused(
          ERROR_REASON_FEATURE_NOT_ACTIVE, () -> new Follower(ByteString.EMPTY).read(node, 0));
      alter(node, options(1));
      assertRefused(ERROR_REASON_POSITION_RESET, () -> follower.read(node, 0));

      assertThat(
              consumers(node)
                  .deleteConsumer(
                      DeleteConsumerRequest.newBuilder().setStore("s").setConsumer("push").build())
                  .getExisted())
          .isTrue();
      assertRefused(
          ERROR_REASON_CONSUMER_NOT_FOUND,
          () -> consumers(node).leaseShares(lease().addAllShares(shares).build()));
      assertRefused(
          ERROR_REASON_CONSUMER_NOT_FOUND,
          () -> consumers(node).leaseShares(lease().setRenewal(true).build()));
      assertThat(list(node)).isEmpty();
      var _ = consumers(node).leaseShares(lease().setStart(CHANGE_START_SNAPSHOT).build());
      assertThat(list(node).getFirst().getInSnapshot()).isTrue();
    }
  }

  /** Reads two events at a time. */
  private static final class Follower {
    final Copy copy = new Copy();
    final List<ChangeEvent> events = new ArrayList<>();
    ByteString position;

    Follower(ByteString position) {
      this.position = position;
    }

    /** Begins now. */
    Follower(TestNode node) {
      this(ByteString.EMPTY);
      read(node, 0);
    }

    ReadChangesResponse read(TestNode node, int waitMillis) {
      ReadChangesRequest request =
          ReadChangesRequest.newBuilder()
              .setStore("s")
              .setPosition(position)
              .setLimit(2)
              .setWaitMs(waitMillis)
              .build();
      ReadChangesResponse page =
          retried(() -> ChangeServiceGrpc.newBlockingStub(node.channel()).readChanges(request));
      page.getEventsList().forEach(copy::apply);
      events.addAll(page.getEventsList());
      position = page.getPosition();
      return page;
    }

    void catchUp(TestNode node) {
      await().atMost(PATIENCE).until(() -> read(node, 0).getCaughtUp());
    }
  }

  private static StoreOptions options(int replicas) {
    return StoreOptions.newBuilder()
        .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
        .setReplicas(replicas)
        .setChanges(ChangeStreamOptions.newBuilder().setRetentionMs(3_600_000))
        .build();
  }

  private static void alter(TestNode node, StoreOptions options) {
    var _ =
        node.stores()
            .alterStore(
                AlterStoreRequest.newBuilder()
                    .setName("s")
                    .setOptions(options)
                    .addUpdateFields("changes")
                    .build());
  }

  private static void appendTo(TestNode node, String... timelines) {
    for (String name : timelines) {
      retried(
          () ->
              node.timelines()
                  .append(
                      TestNode.appending("s", name, "text").toBuilder().clearMessageKey().build()));
    }
  }

  private static LeaseSharesRequest.Builder lease() {
    return LeaseSharesRequest.newBuilder().setStore("s").setConsumer("push").setWorker("w");
  }

  private static List<ConsumerStatus> list(TestNode node) {
    return consumers(node)
        .listConsumers(ListConsumersRequest.newBuilder().setStore("s").build())
        .getConsumersList();
  }

  private static ConsumerServiceGrpc.ConsumerServiceBlockingStub consumers(TestNode node) {
    return ConsumerServiceGrpc.newBlockingStub(node.channel());
  }
}
