package io.tideline.server.node;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.CrashFileSystem;
import io.tideline.proto.internal.v1.JoinRequest;
import io.tideline.proto.internal.v1.JoinResponse;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.FreePorts;
import io.tideline.server.Transient;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.config.ClusterMember;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.tls.PeerTransport;
import io.tideline.server.tls.TestCertificates;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Founders and later nodes have the same cluster settings, and one certificate. */
final class OneConfigurationTest {

  @TempDir private Path directory;

  @Test
  void onlyANamedNodeMayBootstrapAndOnlyUntilItsTime() throws Exception {
    Instant end = Instant.parse("2027-03-10T12:00:00Z");
    Instant before = end.minusMillis(1);
    NodeConfig unallowed = founder("all:7420").with("node.data_directory=" + directory);
    NodeConfig named = unallowed.with("cluster.bootstrap=" + end);
    NodeConfig later = named.with("node.id=n", "network.advertised_address=later");
    FileSystem files = new RealFileSystem();

    assertThat(Bootstrap.isAllowed(named, files, before)).isTrue();
    assertThat(Bootstrap.isAllowed(named, files, end)).isFalse();
    assertThat(Bootstrap.isAllowed(unallowed, files, before)).isFalse();
    assertThat(Bootstrap.isAllowed(later, files, before)).isFalse();
    assertThatThrownBy(() -> unallowed.with("cluster.bootstrap=true"))
        .hasMessageContainingAll("cluster.bootstrap", "second cluster", "BOOTSTRAP");
    assertThat(later.members()).containsExactly(new ClusterMember("n", "later", 7421, 7420));
  }

  @Test
  @Tag("slow")
  void aFounderWaitsForANodeThatCannotAnswerYet() throws Exception {
    assertJoinsAtTheSecondAnswer(
        first -> first.onError(Status.UNAVAILABLE.asException()), FreePorts.take());
  }

  @Test
  @Tag("long")
  void aFounderWaitsForAnAddressThatDropsPackets() throws Exception {
    try (ServerSocket full = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        SocketChannel one = SocketChannel.open();
        SocketChannel two = SocketChannel.open()) {
      // With these in its queue, Linux ignores further attempts to connect.
      for (SocketChannel queued : List.of(one, two)) {
        queued.configureBlocking(false);
        queued.connect(full.getLocalSocketAddress());
      }

      assertJoinsAtTheSecondAnswer(
          first -> {
            first.onNext(JoinResponse.getDefaultInstance());
            first.onCompleted();
          },
          full.getLocalPort());
    }
  }

  @Test
  @Tag("long")
  void aJoinedNodeDoesNotDenyItsClusterAfterACrash() throws Exception {
    CrashFileSystem disk = new CrashFileSystem(CrashFileSystem.Order.ORDERED);
    FileSystem[] disks = {new HalfEmptyDisk(), disk};
    try (TestCluster cluster =
        TestCluster.start(
            directory,
            1,
            i ->
                new TestCluster.Machine(InstantSource.system(), MonotonicClock.SYSTEM, disks[i]))) {
      cluster.join(0);
      disks[1] = disk.crashClone(1, 0);
      cluster.stop(1, 0);
      var _ = cluster.beginStart(1);

      JoinRequest.Builder question = JoinRequest.newBuilder().setConfigured(true);
      question.getNodeBuilder().setNodeId("n1");
      ManagedChannel channel = PeerTransport.PLAIN.toAnyNode(cluster.grpcAddress(1)).build();
      try {
        var node = ReplicaServiceGrpc.newBlockingStub(channel).withWaitForReady();
        // It has the list only if its catalog was flushed.
        assertThat(node.join(question.build()).getNodesList()).isNotEmpty();
      } catch (StatusRuntimeException unsure) {
        assertThat(unsure).hasMessage("UNAVAILABLE: this node may be behind");
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  @Tag("slow")
  void theNamedNodeFoundsAndAnotherJoins() throws Exception {
    try (TestCluster cluster = alike(1, 2)) {
      cluster.start(0, 1);
      cluster.awaitNewestVersion();
      write(cluster, 1);

      assertThat(Bootstrap.isAllowed(cluster.config(0), new RealFileSystem(), Instant.now()))
          .as("the permission is used up")
          .isFalse();
      assertThat(cluster.node(1).scanned("chat", "a")).isEqualTo(1);
    }
  }

  @Test
  @Tag("long")
  void foundersOnEmptyDisksJoinOrWaitButNeverFoundAgain() throws Exception {
    try (TestCluster cluster = alike(3, 4)) {
      cluster.start(0, 1, 2, 3);
      cluster.awaitNewestVersion();
      write(cluster, 3);

      cluster.stop(0);
      cluster.configure(0, "node.data_directory=" + directory.resolve("new"));
      cluster.start(0);
      await()
          .ignoreExceptionsMatching(Transient.FAILOVER)
          .until(() -> cluster.node(0).scanned("chat", "a") == 1);

      cluster.stop(0, 1, 2, 3);
      for (int i = 0; i < 3; i++) {
        cluster.configure(i, "node.data_directory=" + directory.resolve("empty-" + i));
      }
      List<Future<TestNode>> starts = IntStream.range(0, 3).mapToObj(cluster::beginStart).toList();
      for (Future<TestNode> start : starts) {
        assertThatThrownBy(start::get)
            .hasMessageContaining("no node of the cluster accepted this node");
      }
    }
  }

  private static void assertJoinsAtTheSecondAnswer(
      Consumer<StreamObserver<JoinResponse>> firstAnswer, int otherPort) throws Exception {
    AtomicBoolean wasAsked = new AtomicBoolean();
    var late =
        new ReplicaServiceGrpc.ReplicaServiceImplBase() {
          @Override
          public void join(JoinRequest request, StreamObserver<JoinResponse> answer) {
            if (!wasAsked.getAndSet(true)) {
              firstAnswer.accept(answer);
              return;
            }
            answer.onNext(
                JoinResponse.newBuilder()
                    .setClusterId("existing")
                    .addNodes(request.getNode())
                    .build());
            answer.onCompleted();
          }
        };
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(late)
            .build()
            .start();
    try {
      NodeConfig config =
          founder("127.0.0.1:%d,127.0.0.1:%d".formatted(server.getPort(), otherPort));

      NodeIdentity begun =
          ClusterSetup.begin(config, ClusterSetup.members(config), true, PeerTransport.PLAIN);

      assertThat(begun.clusterId()).isEqualTo("existing");
    } finally {
      server.shutdownNow();
    }
  }

  private static NodeConfig founder(String join) throws Exception {
    return NodeConfig.defaults()
        .with("node.id=n1", "cluster.members=n1=127.0.0.1:7421/7420", "cluster.join=" + join);
  }

  /** Stopped nodes that differ only in id, ports and directory. */
  private TestCluster alike(int founders, int size) throws Exception {
    TestCluster cluster =
        TestCluster.stopped(
            directory,
            size,
            "tls.directory=" + new TestCertificates(directory.resolve("certs")).shared(),
            "tls.shared_certificate=true",
            "network.advertised_address=127.0.0.1");
    String members =
        Stream.of(cluster.config(0).text(ConfigKey.CLUSTER_MEMBERS).split(","))
            .limit(founders)
            .collect(joining(","));
    String all = IntStream.range(0, size).mapToObj(cluster::grpcAddress).collect(joining(","));
    for (int i = 0; i < size; i++) {
      cluster.configure(i, "cluster.members=" + members, "cluster.join=" + all);
      if (i < founders) {
        Path data = Files.createDirectories(cluster.config(i).dataDirectory());
        Files.createFile(data.resolve(Bootstrap.FILE));
      }
    }
    return cluster;
  }

  private static void write(TestCluster cluster, int replicas) {
    cluster.awaitSettled();
    cluster
        .node(0)
        .createStore(
            "chat",
            StoreOptions.newBuilder()
                .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
                .setReplicas(replicas)
                .build());
    cluster.node(0).append("chat", "a", "one");
  }
}
