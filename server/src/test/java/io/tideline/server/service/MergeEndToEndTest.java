package io.tideline.server.service;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.service.Refusals.retried;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.DelegatingFileSystem;
import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.CancelMoveRequest;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.MergePartitionsRequest;
import io.tideline.proto.v1.MergePartitionsResponse;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.ReadConsistency;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Partitions are merged through real gRPC. */
final class MergeEndToEndTest {

  @TempDir private Path directory;

  @Test
  void whatCannotBeMergedIsRefusedWithTheWayOut() throws Exception {
    try (TestNode node = TestNode.start(directory)) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE, "g", "p");
      assertThat(refused(node, 0, 1, ErrorReason.ERROR_REASON_OUT_OF_RANGE).getField())
          .isEqualTo("left_partition_id");
      assertThat(refused(node, 1, -1, ErrorReason.ERROR_REASON_OUT_OF_RANGE).getField())
          .isEqualTo("right_partition_id");
      refused(node, 9, 1, ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND);
      refused(node, 1, 9, ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND);
      assertThat(refused(node, 1, 3, ErrorReason.ERROR_REASON_OUT_OF_RANGE).getLimit())
          .as("the right neighbour")
          .isEqualTo("2");
      assertThat(refused(node, 3, 1, ErrorReason.ERROR_REASON_OUT_OF_RANGE).getLimit())
          .contains("the last of its store");
      Refusals.assertRefused(
          ErrorReason.ERROR_REASON_OUT_OF_RANGE,
          () -> {
            var _ = node.admin().mergePartitions(request(1, 2).toBuilder().setMergeId(9).build());
          });
      assertThat(node.partitions("im")).hasSize(3);
    }
  }

  /** The catalog keeps a merged partition for some seconds. */
  @Test
  void aPartitionThatWasJustMergedIsNotFound() throws Exception {
    try (TestNode node = TestNode.start(directory)) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE, "g");
      retried(() -> node.admin().mergePartitions(request(1, 2)).hasMerged() ? true : null);
      SplitPartitionRequest split = SplitPartitionRequest.newBuilder().setPartitionId(1).build();
      List<Supplier<?>> calls =
          List.of(
              () -> node.admin().splitPartition(split),
              () ->
                  node.admin()
                      .splitPartition(split.toBuilder().setSplitPoint(timeline("c")).build()),
              () ->
                  node.admin().cancelMove(CancelMoveRequest.newBuilder().setPartitionId(1).build()),
              () -> node.admin().mergePartitions(request(1, 3)));

      for (Supplier<?> call : calls) {
        Refusals.assertRefused(ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND, call::get);
      }
    }
  }

  private static ErrorDetail refused(TestNode node, long left, long right, ErrorReason reason) {
    return Refusals.assertRefused(
        reason,
        () -> {
          var _ = node.admin().mergePartitions(request(left, right));
        });
  }

  private static MergePartitionsRequest request(long left, long right) {
    return MergePartitionsRequest.newBuilder()
        .setLeftPartitionId(left)
        .setRightPartitionId(right)
        .build();
  }

  /** One has its only copy here, the other there. */
  @Tag("slow")
  @Test
  void copiesComeTogetherAndSessionsGoOn() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      cluster
          .node(0)
          .createStore(
              "im",
              StoreOptions.newBuilder()
                  .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
                  .setReplicas(1)
                  .build(),
              "m");
      ByteString session = write(cluster.node(0), ByteString.EMPTY);
      MergePartitionsRequest both = request(1, 2);
      MergePartitionsResponse begun = retried(() -> cluster.node(1).admin().mergePartitions(both));
      assertThat(begun.getWaitsFor()).contains("same nodes");
      MergePartitionsRequest same = both.toBuilder().setMergeId(begun.getMergeId()).build();
      PartitionDescriptor merged =
          retried(
                  () -> {
                    MergePartitionsResponse state = cluster.node(2).admin().mergePartitions(same);
                    return state.hasMerged() ? state : null;
                  })
              .getMerged();
      assertThat(merged.getPartitionId()).isEqualTo(begun.getMergeId());
      assertThat(merged.getReplicasList()).hasSize(1);
      for (int i = 2; i <= 6; i++) {
        session = write(cluster.node(i % 3), session);
        for (int node = 0; node < 3; node++) {
          // Also where nobody has told of the merge yet.
          assertThat(count(cluster.node(node), "a", session)).isEqualTo(i);
          assertThat(count(cluster.node(node), "z", session)).isEqualTo(i);
        }
      }
    }
  }

  @Test
  @Tag("long")
  void aMergeWithoutRoomForItsCopiesIsGivenUpAndWhoeverWaitsIsTold() throws Exception {
    FileSystem nearlyFull =
        new DelegatingFileSystem() {
          private final FileSystem real = new RealFileSystem();

          @Override
          protected FileSystem delegate() {
            return real;
          }

          @Override
          public long totalBytes(Path directory) throws IOException {
            return 10 * real.usableBytes(directory);
          }
        };
    TestCluster.Machine machine =
        new TestCluster.Machine(InstantSource.system(), MonotonicClock.SYSTEM, nearlyFull);
    try (TestCluster cluster = TestCluster.start(directory, 3, _ -> machine)) {
      TestNode node = cluster.node(0);
      node.createStore(
          "im",
          StoreOptions.newBuilder()
              .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
              .setReplicas(1)
              .build(),
          "m");
      long id = retried(() -> node.admin().mergePartitions(request(1, 2))).getMergeId();
      MergePartitionsRequest same = request(1, 2).toBuilder().setMergeId(id).build();
      await()
          .atMost(Duration.ofSeconds(15))
          .untilAsserted(
              () ->
                  assertThatThrownBy(() -> node.admin().mergePartitions(same))
                      .hasMessageContaining("cancelled or given up"));
    }
  }

  /** To both parts; returns what the session has seen. */
  private static ByteString write(TestNode node, ByteString session) throws Exception {
    ByteString seen = session;
    for (String name : List.of("a", "z")) {
      AppendResponse answer =
          retried(() -> node.timelines().append(TestNode.appending("im", name, "text")));
      seen = seen.concat(answer.getSessionToken());
    }
    return seen;
  }

  private static int count(TestNode node, String name, ByteString session) throws Exception {
    ScanRequest scan =
        ScanRequest.newBuilder()
            .setStore("im")
            .setTimeline(timeline(name))
            .setRead(
                ReadOptions.newBuilder()
                    .setConsistency(ReadConsistency.READ_CONSISTENCY_SESSION)
                    .setSessionToken(session))
            .build();
    return retried(() -> node.timelines().scan(scan)).getEntriesCount();
  }
}
