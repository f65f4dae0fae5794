package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EnginePart;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.EngineState;
import io.tideline.lsm.KeyRange;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.NodePlace;
import io.tideline.proto.internal.v1.JoinRequest;
import io.tideline.proto.internal.v1.JoinResponse;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.DrainNodeRequest;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.proto.v1.ListPartitionsRequest;
import io.tideline.proto.v1.ListStoresRequest;
import io.tideline.proto.v1.NodeDescriptor;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.PlanClusterRequest;
import io.tideline.proto.v1.RemoveNodeRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SetBalanceRequest;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TransferLeaderRequest;
import io.tideline.server.FreePorts;
import io.tideline.server.Transient;
import io.tideline.server.cluster.JoinCall;
import io.tideline.server.cluster.Member;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.host.NotAMemberException;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.tls.PeerTransport;
import io.tideline.server.tls.TestCertificates;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes join a running cluster and leave it, while it serves. */
final class ClusterGrowthTest {

  private static final StoreOptions THREE =
      StoreOptions.newBuilder()
          .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
          .setReplicas(3)
          .build();

  private static final String[] POINTS = {"c", "f", "i", "l", "o", "r"};

  private static final String CLUSTER_ID = "6f1c2a34-0b5d-4e7f-8a90-123456789abc";

  @TempDir private Path directory;

  @Tag("slow")
  @Test
  void copiesSpreadOverNodesThatJoinAndComeBackBeforeTheyLeave() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      cluster.node(0).createStore("chat", THREE, POINTS);
      int written = write(cluster.node(0), 0);
      cluster.join(0);
      TestNode fifth = cluster.join(1);
      await(Duration.ofMinutes(2))
          .until(() -> nodes(fifth).stream().allMatch(node -> node.getReplicaCount() >= 4));
      await(Duration.ofMinutes(1)).until(() -> voters(fifth, 0) == 5);
      written = write(fifth, written);

      cluster.stop(0, 1, 2, 3, 4);
      cluster.start(0, 1, 2, 3, 4);
      written = write(cluster.node(3), written);

      for (String leaving : List.of("n1", "n4")) {
        TestNode other = cluster.node(1);
        assertThatThrownBy(() -> remove(other, leaving)).hasMessageContaining("drain it first");
        await(Duration.ofMinutes(2)).until(() -> drain(other, leaving) == 0);
        remove(other, leaving);
        int left = leaving.equals("n1") ? 0 : 3;
        assertThat(cluster.node(left).server().whenFatal().get(1, TimeUnit.MINUTES))
            .hasMessageContaining("was removed from the cluster");
        cluster.stop(left);
      }
      assertThat(nodes(cluster.node(1)))
          .extracting(NodeDescriptor::getNodeId)
          .containsExactly("n2", "n3", "n5");
      write(cluster.node(4), written);
      assertThatThrownBy(() -> cluster.start(0))
          .isInstanceOf(ExecutionException.class)
          .hasCauseInstanceOf(NotAMemberException.class)
          .hasMessageContaining("was removed from the cluster");
    }
  }

  @Tag("slow")
  @Test
  void aSingleNodeGrowsToThreeAndMayThenFail() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 1)) {
      cluster.node(0).createStore("old", THREE.toBuilder().clearReplicas().build(), "h", "p");
      cluster.node(0).append("old", "a", "one");
      cluster.join(0);
      TestNode third = cluster.join(1);
      await(Duration.ofMinutes(1)).until(() -> voters(third, 0) == 3);
      assertThat(third.scanned("old", "a")).isEqualTo(1);
      third.createStore("chat", THREE);
      int written = write(third, 0);
      await(Duration.ofMinutes(1))
          .until(() -> nodes(third).stream().allMatch(node -> node.getReplicaCount() == 4));
      await(Duration.ofMinutes(1)).until(() -> voters(third, 1) == 3);
      // Not only when others have led in their place for a minute.
      await(Duration.ofSeconds(30)).until(() -> leaders(third, "old").size() > 1);
      third.admin().setBalance(SetBalanceRequest.getDefaultInstance());
      for (int node = 0; node < 3; node++) {
        AdminServiceGrpc.AdminServiceBlockingStub asked = cluster.node(node).admin();
        await(Duration.ofSeconds(30))
            .until(
                () -> asked.planCluster(PlanClusterRequest.getDefaultInstance()).getNotesList(),
                notes -> notes.stream().anyMatch(note -> note.contains("switched off")));
      }
      cluster.stop(0);
      write(third, written);
      assertThat(third.scanned("old", "a")).isEqualTo(1);
      assertThat(third.append("old", "a", "two")).isEqualTo(2);
    }
  }

  /** One votes on the catalog, and the other one only follows it. */
  @Test
  @Tag("long")
  void twoNodesStartAgainInTurnWhileNothingChanges() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 1)) {
      cluster.node(0).createStore("old", SequenceMode.SEQUENCE_MODE_DENSE);
      cluster.node(0).append("old", "a", "one");
      cluster.join(0);
      for (int node : new int[] {1, 0, 1}) {
        cluster.stop(node);
        cluster.beginStart(node).get(15, TimeUnit.SECONDS);
        await(Duration.ofSeconds(30)).until(() -> cluster.node(1).scanned("old", "a") == 1);
        // It is answered when the second one has all of the catalog's log.
        await(Duration.ofSeconds(30))
            .until(
                () ->
                    cluster
                            .node(1)
                            .stores()
                            .listStores(ListStoresRequest.getDefaultInstance())
                            .getStoresCount()
                        == 1);
      }
    }
  }

  /** None has joined, left or said where it stands, so the catalog has no list of them at first. */
  @Test
  @Tag("long")
  void fourFoundersBearTheLossOfTwoInTurnAndTakeThemBack() throws Exception {
    try (TestCluster cluster =
        TestCluster.start(directory, 4, null, "partition.replace_after_ms=1s")) {
      TestNode first = cluster.node(0);
      cluster.stop(3);
      await(Duration.ofSeconds(25)).until(() -> isLearnerOfCatalog(first, "n4"));
      cluster.stop(2);
      await(Duration.ofSeconds(30))
          .untilAsserted(() -> first.admin().setBalance(SetBalanceRequest.getDefaultInstance()));

      cluster.configure(3, "node.data_directory=" + directory.resolve("new-disk"));
      cluster.start(3);
      cluster.start(2);
      cluster.node(3).createStore("chat", THREE);
      write(cluster.node(2), 0);
    }
  }

  /** Its certificate gives it the id of the cluster that the others still are. */
  @Test
  @Tag("long")
  void theFirstNodeOfAClosedClusterDoesNotFoundItAgainOnAnEmptyDisk() throws Exception {
    TestCertificates certificates = new TestCertificates(directory.resolve("certs"));
    try (TestCluster cluster = TestCluster.startSecure(directory, 1, certificates)) {
      cluster.join(0, "tls.directory=" + certificates.node("n2"));
      TestNode third = cluster.join(0, "tls.directory=" + certificates.node("n3"));
      await(Duration.ofMinutes(1)).until(() -> voters(third, 0) == 3);
      third.createStore("chat", THREE);
      third.append("chat", "a", "one");
      cluster.stop(0);
      cluster.configure(0, "node.data_directory=" + directory.resolve("new-disk"));
      assertThatThrownBy(() -> cluster.start(0)).hasMessageContaining("set cluster.join");

      cluster.configure(0, "cluster.join=" + cluster.grpcAddress(2));
      cluster.start(0);
      await(Duration.ofMinutes(1)).until(() -> cluster.node(0).scanned("chat", "a") == 1);
    }
  }

  @Test
  void aLoneMemberWithoutDataDoesNotBeginUnderAnIdThatOthersMayHave() throws Exception {
    int raft = FreePorts.take();
    int grpc = FreePorts.take();
    NodeConfig lone =
        TestNode.config(directory.resolve("data"))
            .with(
                "raft.port=" + raft,
                "grpc.port=" + grpc,
                "cluster.members=node-1=127.0.0.1:" + raft + "/" + grpc);
    TestCertificates certificates = new TestCertificates(directory.resolve("certs"));
    for (String id :
        List.of(
            "tls.directory=" + certificates.node("node-1"),
            "cluster.id=" + certificates.clusterId())) {
      assertThatThrownBy(() -> TidelineServer.start(lone.with(id)).close())
          .isInstanceOf(StartException.class)
          .hasMessageContainingAll("set cluster.join", "without cluster.members");
    }
  }

  @Tag("slow")
  @Test
  void copiesGoToTheZonesThatNodesSayTheyAreIn() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 1, null, "node.zone=a")) {
      cluster.join(0, "node.zone=a", "node.rack=2");
      TestNode third = cluster.join(1, "node.zone=b");
      cluster.join(2, "node.zone=c");
      await(Duration.ofSeconds(30))
          .until(
              () -> nodes(third).stream().map(node -> node.getZone() + node.getRack()).toList(),
              List.of("a", "a2", "b", "c")::equals);
      await(Duration.ofSeconds(30))
          .until(() -> nodes(third).stream().allMatch(NodeDescriptor::getAlive));
      third.createStore("chat", THREE, POINTS);
      assertThat(replicas(third))
          .filteredOn(replica -> replica.getPartition().getPartitionId() > 0)
          .filteredOn(replica -> List.of("n3", "n4").contains(replica.getNodeId()))
          .as("one copy of each is in zone b, and one in zone c")
          .hasSize(2 * (POINTS.length + 1));
    }
  }

  /** It needs files of the catalog, and has yet to hear of the node that offers them. */
  @Tag("long")
  @Test
  void aNodeThatWasAwayStartsThoughOneLeadsThatHasJoinedMeanwhile() throws Exception {
    returnAfterTwoHaveJoined();
  }

  /** Nobody can read the catalog until it has those files. */
  @Test
  @Tag("long")
  void aNodeThatWasAwayMakesAMajorityWithThoseThatHaveJoinedMeanwhile() throws Exception {
    returnAfterTwoHaveJoined(0, 1);
  }

  private void returnAfterTwoHaveJoined(int... stopped) throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      cluster.stop(2);
      TestNode fourth = cluster.join(0);
      cluster.join(0);
      await(Duration.ofMinutes(1)).until(() -> voters(fourth, 0) == 4);
      // Twice, so that no log has what it lacks.
      for (boolean isOn : new boolean[] {false, true}) {
        var _ = fourth.admin().setBalance(SetBalanceRequest.newBuilder().setEnabled(isOn).build());
        for (TestNode node : cluster.nodes()) {
          var _ = node.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
        }
      }
      await(Duration.ofSeconds(30))
          .until(
              () ->
                  fourth
                      .admin()
                      .transferLeader(
                          TransferLeaderRequest.newBuilder().setTargetNodeId("n4").build())
                      .getLeaderNodeId()
                      .equals("n4"));
      cluster.stop(stopped);
      if (stopped.length > 0) {
        // A leader that is still in office would answer as soon as the node is back.
        await(Duration.ofSeconds(30)).until(() -> !leadsTheCatalog(fourth));
      }
      var _ = cluster.beginStart(2).get(60, TimeUnit.SECONDS);
      assertThat(nodes(cluster.node(2))).hasSize(5);
    }
  }

  /** What it lacks of the split is made without it. Another node votes on the catalog for it. */
  @Tag("long")
  @Test
  void copiesOfAPartitionThatWasSplitWithoutALostNodeAreMadeElsewhere() throws Exception {
    try (TestCluster cluster =
        TestCluster.start(directory, 3, null, "partition.replace_after_ms=5s")) {
      TestNode first = cluster.node(0);
      var _ = first.admin().setBalance(SetBalanceRequest.getDefaultInstance());
      first.createStore("chat", THREE);
      int written = write(first, 0);
      cluster.join(0, "partition.replace_after_ms=5s");
      cluster.stop(2);
      var _ =
          first
              .admin()
              .splitPartition(
                  SplitPartitionRequest.newBuilder()
                      .setPartitionId(1)
                      .setSplitPoint(TestNode.timeline("k"))
                      .build());
      written = write(first, written);
      await(Duration.ofMinutes(1))
          .until(
              () ->
                  first.partitions("chat").size() == 2
                      && first.partitions("chat").stream()
                          .map(copy -> copy.getPartition().getReplicasList())
                          .allMatch(
                              copies ->
                                  copies.size() == 3
                                      && copies.stream()
                                          .noneMatch(copy -> copy.getNodeId().equals("n3"))));
      await(Duration.ofMinutes(1)).until(() -> voters(first, 0) == 3);
      cluster.start(2);
      write(cluster.node(2), written);
    }
  }

  /** Its log does not know the parts that it had made, and nobody has what they were made of. */
  @Tag("long")
  @Test
  void aNodeThatEndedWhileItSplitAPartitionMayReturnWhenTheOthersHaveForgottenIt()
      throws Exception {
    try (TestCluster cluster =
        TestCluster.start(directory, 3, null, "partition.replace_after_ms=1s")) {
      TestNode first = cluster.node(0);
      first.createStore("chat", THREE);
      int written = write(first, 0);
      cluster.stop(2);
      var _ =
          first
              .admin()
              .splitPartition(
                  SplitPartitionRequest.newBuilder()
                      .setPartitionId(1)
                      .setSplitPoint(TestNode.timeline("k"))
                      .build());
      makeParts(directory.resolve("n3").resolve("partitions"), TestNode.timeline("k"));
      written = write(first, written);
      await(Duration.ofMinutes(1))
          .until(() -> Files.notExists(directory.resolve("n1").resolve("partitions").resolve("1")));
      cluster.start(2);
      write(cluster.node(2), written);
      await(Duration.ofMinutes(1)).until(() -> voters(first, 2) == 3 && voters(first, 3) == 3);
    }
  }

  /** Leaves partitions 2 and 3 beside partition 1, as a node does that ends right after that. */
  private static void makeParts(Path partitions, TimelineId splitPoint) throws Exception {
    byte[] point = IdentifierCodec.encode(splitPoint.getFieldsList());
    try (EngineResources resources =
            EngineResources.create(new RealFileSystem(), 16L << 20, 1L << 20, 1);
        Engine engine = Engine.open(partitions.resolve("1"), EngineOptions.DEFAULTS, resources)) {
      EngineState last = engine.durableState();
      LogPosition split = new LogPosition(last.position().index() + 1, last.position().term());
      engine.split(
          List.of(
              new EnginePart(
                  partitions.resolve("2"),
                  KeyRange.between(new byte[0], point),
                  split,
                  last.configuration()),
              new EnginePart(
                  partitions.resolve("3"),
                  KeyRange.between(point, new byte[0]),
                  split,
                  last.configuration())),
          Set.of(RecordTables.PARTITION));
    }
  }

  /** The labels begin the catalog's list of nodes: they must find themselves on it. */
  @Tag("long")
  @Test
  void configuredNodesThatSayWhereTheyAreStartAgain() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3, null, "node.zone=a")) {
      cluster.node(0).createStore("chat", THREE, POINTS);
      int written = write(cluster.node(0), 0);
      await(Duration.ofSeconds(30))
          .until(
              () -> nodes(cluster.node(2)).stream().allMatch(node -> node.getZone().equals("a")));
      cluster.stop(1);
      cluster.start(1);
      written = write(cluster.node(1), written);
      cluster.stop(0, 1, 2);
      cluster.start(0, 1, 2);
      write(cluster.node(2), written);
      assertThat(nodes(cluster.node(1))).hasSize(3).allMatch(node -> node.getZone().equals("a"));
    }
  }

  @Tag("long")
  @Test
  void theOnlyCopyMovesWhenItsNodeIsDrained() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 1)) {
      cluster.node(0).createStore("old", SequenceMode.SEQUENCE_MODE_DENSE);
      cluster.node(0).append("old", "a", "one");
      TestNode second = cluster.join(0);
      await(Duration.ofMinutes(1)).until(() -> drain(second, "n1") == 0);
      assertThat(second.append("old", "a", "two")).isEqualTo(2);
      assertThat(cluster.node(0).scanned("old", "a")).isEqualTo(2);
      remove(second, "n1");
      cluster.stop(0);
      assertThat(second.append("old", "a", "three")).isEqualTo(3);
      cluster.stop(1);
      cluster.start(1);
      assertThat(cluster.node(1).scanned("old", "a")).isEqualTo(3);
      // The node's incarnation in the catalog's group is not that of each of its copies.
      cluster.node(1).createStore("new", SequenceMode.SEQUENCE_MODE_DENSE);
      cluster.stop(1);
      Files.move(directory.resolve("n2").resolve("log"), directory.resolve("lost"));
      TestNode alone = cluster.beginStart(1, Recovery.ACCEPT_LOSS).get(15, TimeUnit.SECONDS);
      assertThat(alone.append("old", "a", "four")).isGreaterThan(1_000_000_000_000_000L);
      assertThat(alone.append("new", "a", "one")).isGreaterThan(1_000_000_000_000_000L);
    }
  }

  @Tag("slow")
  @Test
  void aNodeThatCannotJoinIsToldWhy() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 1)) {
      assertThatThrownBy(() -> cluster.join(0, "node.id=n1"))
          .hasMessageContainingAll("the cluster has a node n1", "give this one another node.id");
      assertThatThrownBy(() -> cluster.join(0, "cluster.id=00000000-0000-0000-0000-000000000000"))
          .hasMessageContainingAll("this is cluster", "correct cluster.id or cluster.join");
      try (TestNode alone = TestNode.start(directory.resolve("alone"))) {
        String address = alone.server().info().address().grpcAddress();
        assertThatThrownBy(() -> cluster.join(0, "cluster.join=" + address))
            .hasMessageContaining("has no address for others");
      }
      int raft = FreePorts.take();
      int grpc = FreePorts.take();
      NodeConfig withAddress =
          TestNode.config(directory.resolve("alone"))
              .with(
                  "raft.port=" + raft,
                  "grpc.port=" + grpc,
                  "cluster.members=node-1=127.0.0.1:" + raft + "/" + grpc);
      try (TestNode named = TestNode.start(withAddress, InstantSource.system())) {
        cluster.join(0, "node.id=second", "cluster.join=127.0.0.1:" + grpc);
        assertThat(nodes(named)).hasSize(2);
      }
      assertThat(nodes(cluster.node(0))).hasSize(1);
    }
  }

  /** On a machine of its own, as the new address in its list of members says. */
  @Tag("slow")
  @Test
  void neitherANewNorAnOldDiskTakesThePlaceOfAFounderThatRuns() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3, null, "cluster.id=" + CLUSTER_ID)) {
      cluster.node(0).createStore("chat", THREE);
      int raft = FreePorts.take();
      int grpc = FreePorts.take();
      NodeConfig replaced = cluster.config(2);
      String members =
          replaced
              .text(ConfigKey.CLUSTER_MEMBERS)
              .replaceFirst("n3=.*", "n3=127.0.0.1:" + raft + "/" + grpc);
      cluster.configure(
          2,
          "node.data_directory=" + directory.resolve("new-disk"),
          "cluster.members=" + members,
          "raft.port=" + raft,
          "grpc.port=" + grpc);
      assertThatThrownBy(() -> TidelineServer.start(cluster.config(2)).close())
          .hasMessageContainingAll("node n3 runs already", "another node.id");
      int written = write(cluster.node(2), 0);

      cluster.stop(2);
      cluster.start(2);
      written = write(cluster.node(2), written);
      assertThatThrownBy(() -> TidelineServer.start(replaced, Recovery.REJOIN).close())
          .isInstanceOf(NotAMemberException.class)
          .hasMessageContainingAll("node n3 runs already", "do not start it again");
      Path old = replaced.dataDirectory();
      Files.move(old.resolve("log"), directory.resolve("lost"));
      String identity = Files.readString(old.resolve("IDENTITY"));
      assertThatThrownBy(() -> TidelineServer.start(replaced, Recovery.REJOIN).close())
          .hasMessageContaining("node n3 runs already");
      assertThat(old.resolve("IDENTITY")).hasContent(identity);
      write(cluster.node(2), written);
    }
  }

  /** The others have restarted, and so forgotten which disks they have seen it with. */
  @Test
  @Tag("long")
  void aRemovedNodeDoesNotStartAgainWhenAnotherOneHasItsId() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 1)) {
      cluster.join(0);
      cluster.stop(1);
      remove(cluster.node(0), "n2");
      cluster.join(0, "node.id=n2");
      cluster.stop(2, 0);
      cluster.start(0, 2);
      assertThatThrownBy(() -> cluster.start(1)).hasMessageContaining("node n2 runs already");
      cluster.stop(2);
      assertThatThrownBy(() -> cluster.start(1)).hasMessageContaining("was removed");
      new DataParts(new RealFileSystem(), cluster.config(1).dataDirectory()).deleteCatalog();
      assertThatThrownBy(() -> cluster.start(1)).hasMessageContaining("was removed");
      cluster.start(2);
      assertThat(nodes(cluster.node(2))).hasSize(2);
    }
  }

  /** A start that is refused for its disk leaves a directory so, and so does an early kill. */
  @Tag("slow")
  @Test
  void aRemovedNodeWithoutACatalogDoesNotJoinAgainByItself() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 1)) {
      cluster.join(0);
      cluster.stop(1);
      remove(cluster.node(0), "n2");
      new DataParts(new RealFileSystem(), cluster.config(1).dataDirectory()).deleteCatalog();

      assertThatThrownBy(() -> TidelineServer.start(cluster.config(1)).close())
          .isInstanceOf(NotAMemberException.class)
          .hasMessageContaining("node n2 was removed");
      assertThat(nodes(cluster.node(0))).hasSize(1);
    }
  }

  /** While it waits for a majority, a node believes the list of any that calls. */
  @Test
  @Tag("long")
  void aRemovedNodeThatCallsDuringAStartIsForgottenAfterIt() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      cluster.join(0);
      cluster.stop(3);
      remove(cluster.node(0), "n4");
      await(Duration.ofSeconds(30)).until(() -> nodes(cluster.node(0)).size() == 3);
      cluster.stop(2, 1, 0);
      Future<TestNode> first = cluster.beginStart(0);
      var _ = cluster.beginStart(3);
      Path identity = directory.resolve("n1").resolve("IDENTITY");
      await(Duration.ofMinutes(1)).until(() -> Files.readString(identity).contains("n4="));

      cluster.start(1, 2);

      assertThat(nodes(first.get())).hasSize(3);
    }
  }

  /** By its incarnation it is told from a node that is given its id later. */
  @Tag("slow")
  @Test
  void aNodeWhoseFirstStartFailsKnowsAsWhichMemberItHasJoined() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 1);
        ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertThatThrownBy(() -> cluster.join(0, "raft.port=" + taken.getLocalPort()))
          .hasMessageContaining("in use");

      assertThat(IdentityFile.read(new RealFileSystem(), directory.resolve("n2")).incarnation())
          .isEqualTo(2);
    }
  }

  /** Its start fails after the join, so nothing else can have recorded them. */
  @Tag("long")
  @Test
  void aNodeHasItsZoneAndRackAsSoonAsItHasJoined() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 1, null, "node.zone=a");
        ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String port = "raft.port=" + taken.getLocalPort();
      assertThatThrownBy(() -> cluster.join(0, port, "node.zone=b", "node.rack=2"))
          .hasMessageContaining("in use");

      await(Duration.ofSeconds(30))
          .until(
              () -> nodes(cluster.node(0)).stream().map(n -> n.getZone() + n.getRack()).toList(),
              List.of("a", "b2")::equals);
    }
  }

  /** The test speaks for the other nodes, so that none of them gets as far as to tell its disk. */
  @Tag("slow")
  @Test
  void aNodeIsToldToStopIfItWasRemovedWhoeverHasItsIdNow() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 1)) {
      JoinCall call = new JoinCall(PeerTransport.PLAIN);
      List<String> founder = List.of(cluster.grpcAddress(0));
      Function<JoinRequest, Optional<String>> dismissal = asks -> call.dismissal(founder, asks);
      JoinRequest first = joinedAsOther(call, founder);
      assertThat(dismissal.apply(first)).isEmpty();

      remove(cluster.node(0), "other");
      await(Duration.ofSeconds(30)).until(() -> dismissal.apply(first).isPresent());
      assertThat(dismissal.apply(first).orElseThrow()).contains("was removed");
      JoinRequest.Builder neverKnown = first.toBuilder();
      neverKnown.getNodeBuilder().setIncarnation(first.getNode().getIncarnation() + 1);
      assertThat(dismissal.apply(neverKnown.build())).as("of an earlier catalog").isEmpty();

      JoinRequest second = joinedAsOther(call, founder);
      assertThat(dismissal.apply(second)).isEmpty();
      assertThat(dismissal.apply(first)).get().asString().contains("was replaced");
    }
  }

  /** Joins with a new disk; returns the question whether that node is still a member. */
  private static JoinRequest joinedAsOther(JoinCall call, List<String> asked) throws Exception {
    Member other =
        new Member("other", "127.0.0.1:" + FreePorts.take(), "127.0.0.1:" + FreePorts.take());
    JoinResponse told =
        call.ask(
            asked, ClusterBook.request("", other, DataDirectory.newDataId(), NodePlace.UNKNOWN));
    return JoinRequest.newBuilder()
        .setServing(true)
        .setSupportedVersion(ClusterVersion.NEWEST.number())
        .setClusterId(told.getClusterId())
        .setNode(told.getNodesList().getLast())
        .build();
  }

  private static ConditionFactory await(Duration atMost) {
    return org.awaitility.Awaitility.await()
        .atMost(atMost)
        .ignoreExceptionsMatching(Transient.REOPENING);
  }

  /** Appends to each partition, and reads all that was written so far. */
  private static int write(TestNode node, int before) {
    for (String conversation : List.of("a", "d", "g", "j", "m", "p", "s")) {
      node.appendDespite(Transient.FAILOVER, "chat", conversation, "message " + before);
      await(Duration.ofSeconds(30)).until(() -> node.scanned("chat", conversation) == before + 1);
    }
    return before + 1;
  }

  private static boolean leadsTheCatalog(TestNode node) {
    return node
        .admin()
        .listPartitions(ListPartitionsRequest.getDefaultInstance())
        .getPartitionsList()
        .stream()
        .anyMatch(
            replica ->
                replica.getPartition().getPartitionId() == 0 && replica.getRole().equals("LEADER"));
  }

  private static List<NodeDescriptor> nodes(TestNode asked) {
    return asked.admin().listNodes(ListNodesRequest.getDefaultInstance()).getNodesList();
  }

  private static Set<String> leaders(TestNode asked, String store) {
    return asked
        .admin()
        .listPartitions(
            ListPartitionsRequest.newBuilder().setAllNodes(true).setStore(store).build())
        .getPartitionsList()
        .stream()
        .filter(replica -> replica.getRole().equals("LEADER"))
        .map(PartitionStatus::getNodeId)
        .collect(Collectors.toSet());
  }

  private static long voters(TestNode asked, long partition) {
    return replicas(asked).stream()
        .filter(replica -> replica.getPartition().getPartitionId() == partition)
        .filter(replica -> List.of("LEADER", "FOLLOWER").contains(replica.getRole()))
        .count();
  }

  private static boolean isLearnerOfCatalog(TestNode asked, String node) {
    return replicas(asked).stream()
        .map(PartitionStatus::getPartition)
        .filter(partition -> partition.getPartitionId() == 0)
        .flatMap(partition -> partition.getReplicasList().stream())
        .anyMatch(copy -> copy.getNodeId().equals(node) && copy.getLearner());
  }

  private static List<PartitionStatus> replicas(TestNode asked) {
    return asked
        .admin()
        .listPartitions(ListPartitionsRequest.newBuilder().setAllNodes(true).build())
        .getPartitionsList();
  }

  private static int drain(TestNode asked, String node) {
    return asked
        .admin()
        .drainNode(DrainNodeRequest.newBuilder().setNodeId(node).build())
        .getReplicasLeft();
  }

  private static void remove(TestNode asked, String node) {
    asked.admin().removeNode(RemoveNodeRequest.newBuilder().setNodeId(node).build());
  }
}
