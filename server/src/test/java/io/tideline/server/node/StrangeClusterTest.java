package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.MetadataUtils;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.proto.v1.ListStoresRequest;
import io.tideline.proto.v1.NodeDescriptor;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.FreePorts;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.config.ConfigKey;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Addresses pass from one cluster to another; data does not. */
final class StrangeClusterTest {

  private static final List<String> TIMELINES = List.of("a", "h", "p");

  @TempDir Path directory;

  @Tag("slow")
  @Test
  void writesPassedOnToAMembersAddressDoNotLandInTheClusterThatHasItNow() throws Exception {
    StoreOptions one =
        StoreOptions.newBuilder()
            .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
            .setReplicas(1)
            .build();
    try (TestCluster cluster = TestCluster.start(directory, 2)) {
      TestNode first = cluster.node(0);
      first.createStore("chat", one, "h", "p");
      cluster.stop(1);
      try (TestNode stranger =
          TestNode.start(
              TestNode.config(directory.resolve("stranger"))
                  .with(
                      "node.id=n2",
                      "raft.port=" + cluster.config(1).count(ConfigKey.RAFT_PORT),
                      "grpc.port=" + cluster.config(1).count(ConfigKey.GRPC_PORT)),
              InstantSource.system())) {
        stranger.createStore("chat", one, "h", "p");
        int refused = 0;
        for (String timeline : TIMELINES) {
          try {
            var _ =
                first
                    .timelines()
                    .append(TestNode.appending("chat", timeline, "of the first cluster"));
          } catch (StatusRuntimeException e) {
            assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            refused++;
          }
          assertThat(stranger.scanned("chat", timeline)).as(timeline).isZero();
        }
        assertThat(refused).isPositive();
      }
    }
  }

  @Test
  @Tag("long")
  void aNewNodeAtTheAddressOfAMemberDoesNotAnswerInItsName() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 1)) {
      cluster.join(0);
      cluster.stop(1);
      cluster.join(
          0,
          "raft.port=" + cluster.config(1).count(ConfigKey.RAFT_PORT),
          "grpc.port=" + cluster.config(1).count(ConfigKey.GRPC_PORT));
      var admin = cluster.node(0).admin();
      await()
          .during(Duration.ofSeconds(3)) // Connections that have failed are tried each second.
          .untilAsserted(
              () ->
                  assertThat(admin.listNodes(ListNodesRequest.getDefaultInstance()).getNodesList())
                      .extracting(NodeDescriptor::getNodeId, NodeDescriptor::getAlive)
                      .containsExactly(tuple("n1", true), tuple("n2", false), tuple("n3", true)));
      cluster.configure(1, "raft.port=" + FreePorts.take(), "grpc.port=" + FreePorts.take());
      cluster.configure(1, "node.data_directory=" + directory.resolve("new-disk"));
      cluster.start(1); // Nor is it taken for a namesake that runs.
    }
  }

  @Test
  void aCallForAnotherClusterIsRefusedAndOneForNoneIsToldWhichThisIs() throws Exception {
    try (TestNode node = TestNode.start(directory)) {
      String id = node.server().info().clusterId();
      AtomicReference<Metadata> headers = new AtomicReference<>();
      var unused =
          node.stores()
              .withInterceptors(
                  MetadataUtils.newCaptureMetadataInterceptor(headers, new AtomicReference<>()))
              .listStores(ListStoresRequest.getDefaultInstance());
      assertThat(headers.get().get(PeerCalls.CLUSTER_ID)).isEqualTo(id);
      list(node, id, "node-1");
      assertThatThrownBy(() -> list(node, id, "node-2"))
          .hasMessageContaining("the call is for node node-2, but node node-1");

      StatusRuntimeException refusal =
          catchThrowableOfType(StatusRuntimeException.class, () -> list(node, "another", "node-1"));
      assertThat(refusal.getStatus().getCode()).isEqualTo(Status.Code.FAILED_PRECONDITION);
      ErrorDetail detail =
          StatusProto.fromThrowable(refusal).getDetails(0).unpack(ErrorDetail.class);
      assertThat(detail.getReason()).isEqualTo(ErrorReason.ERROR_REASON_WRONG_CLUSTER);
      assertThat(detail.getValue()).isEqualTo(id);
    }
  }

  private static void list(TestNode node, String clusterId, String nodeId) {
    Metadata headers = new Metadata();
    headers.put(PeerCalls.CLUSTER_ID, clusterId);
    headers.put(PeerCalls.RECIPIENT, nodeId);
    var unused =
        node.stores()
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
            .listStores(ListStoresRequest.getDefaultInstance());
  }
}
