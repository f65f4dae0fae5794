package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.it.harness.InProcessCli;
import io.tideline.it.harness.InProcessCli.Told;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.lsm.testing.DelegatingFileSystem;
import io.tideline.lsm.testing.FaultFileSystem;
import io.tideline.lsm.testing.FaultRule;
import io.tideline.lsm.testing.FaultRule.Fault;
import io.tideline.lsm.testing.FaultRule.Operation;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.GetHealthRequest;
import io.tideline.proto.v1.GetHealthResponse;
import io.tideline.proto.v1.ListNodesRequest;
import io.tideline.proto.v1.NodeDescriptor;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TransferLeaderRequest;
import io.tideline.server.Transient;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.tools.cli.ExitCode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** {@code cluster health} must not let an operator stop a node that writes cannot do without. */
@Tag("long")
class ClusterHealthTest {

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final String STORE = "chat";
  private static final StoreOptions THREE_COPIES =
      StoreOptions.newBuilder()
          .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
          .setReplicas(3)
          .build();

  @TempDir Path directory;

  @Test
  void withOneZoneDeadTheLossOfAnotherCostsARecovery() throws Exception {
    try (TestCluster cluster =
        TestCluster.startWith(
            directory,
            5,
            _ ->
                new TestCluster.Machine(
                    InstantSource.system(), MonotonicClock.SYSTEM, new RealFileSystem()),
            i -> List.of("node.zone=z" + (i % 3 + 1)))) {
      cluster.awaitNewestVersion();
      // The store is spread over the zones that the catalog knows at its creation.
      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () ->
                  assertThat(
                          cluster
                              .node(0)
                              .admin()
                              .listNodes(ListNodesRequest.getDefaultInstance())
                              .getNodesList())
                      .extracting(NodeDescriptor::getZone)
                      .containsExactly("z1", "z2", "z3", "z1", "z2"));
      cluster.node(0).createStore(STORE, THREE_COPIES, "m");
      awaitHealthy(cluster);
      assertThat(health(cluster, ExitCode.OK)).contains("The loss of z1 would cost nothing.");

      cluster.stop(2);

      assertThat(health(cluster, ExitCode.FAILED))
          .containsPattern("loss of z1 would cost a recovery of 3 partitions.* Down or behind: n3")
          .containsPattern("loss of z2 would cost a recovery of 3 partitions.* Down or behind: n3");
    }
  }

  @Test
  void aCopyThatWaitsForASnapshotDegradesThoughFewEntriesBehind() throws Exception {
    FaultFileSystem disk = new FaultFileSystem(new RealFileSystem(), 1);
    try (TestCluster cluster =
        TestCluster.start(
            directory,
            3,
            i ->
                new TestCluster.Machine(
                    InstantSource.system(),
                    MonotonicClock.SYSTEM,
                    i == 2 ? disk : new RealFileSystem()))) {
      TestNode writer = cluster.node(0);
      writer.createStore(STORE, THREE_COPIES);
      awaitHealthy(cluster);
      cluster.stop(2);
      for (int i = 0; i < 3; i++) {
        writer.appendDespite(Transient.FAILOVER, STORE, "a", "x");
        long partition = writer.partitions(STORE).getFirst().getPartition().getPartitionId();
        var cut = FlushPartitionsRequest.newBuilder().setPartitionId(partition).build();
        for (TestNode node : cluster.nodes()) {
          var _ = node.admin().flushPartitions(cut);
        }
      }
      // Where snapshots arrive.
      disk.arm(
          FaultRule.always(
              Fault.NO_SPACE, Set.of(Operation.WRITE), file -> file.toString().contains("/in/")));
      cluster.start(2);
      await("a snapshot is tried").atMost(PATIENCE).until(() -> disk.faultsFired() > 0);

      await()
          .atMost(PATIENCE)
          .during(Duration.ofSeconds(1))
          .untilAsserted(
              () ->
                  assertThat(health(cluster, ExitCode.FAILED))
                      .contains("DEGRADED", "of chat on n3 is catching up"));

      disk.disarm();
      awaitHealthy(cluster);
    }
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs 127.0.0.3")
  void aCopyThatItsLeaderCannotReachDegrades() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      cluster.stop(2);
      String hidden = "127.0.0.3";
      cluster.configure(2, "network.bind_address=" + hidden);
      try (Relay _ = new Relay(cluster.config(2).count(ConfigKey.GRPC_PORT), hidden);
          Relay raft = new Relay(cluster.config(2).count(ConfigKey.RAFT_PORT), hidden)) {
        cluster.start(2);
        await()
            .atMost(PATIENCE)
            .ignoreExceptionsMatching(Transient.FAILOVER)
            .until(() -> leadsCatalog(cluster.node(0)));
        awaitHealthy(cluster);

        raft.cut();

        await()
            .atMost(PATIENCE)
            .during(Duration.ofSeconds(1))
            .untilAsserted(
                () ->
                    assertThat(health(cluster, ExitCode.FAILED))
                        .contains("DEGRADED: 3 of 3", "the catalog on n3 hears from no leader"));
      }
    }
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs 127.0.0.3")
  void aNodeWithoutAVoteDoesNotVouchForACatalogThatItHasMissed() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      cluster.join(0, "network.advertised_address=localhost");
      cluster.stop(3);
      String hidden = "127.0.0.3";
      cluster.configure(3, "network.bind_address=" + hidden);
      try (Relay _ = new Relay(cluster.config(3).count(ConfigKey.GRPC_PORT), hidden);
          Relay raft = new Relay(cluster.config(3).count(ConfigKey.RAFT_PORT), hidden)) {
        cluster.start(3);
        Callable<GetHealthResponse> verdict =
            () -> cluster.node(3).admin().getHealth(GetHealthRequest.getDefaultInstance());
        await().atMost(PATIENCE).until(verdict, health -> health.getProblemsCount() == 0);

        raft.cut();
        cluster.node(0).createStore(STORE, THREE_COPIES);

        await()
            .atMost(PATIENCE)
            .untilAsserted(
                () ->
                    assertThat(verdict.call().toString())
                        .contains("DEGRADED", "n4 cannot confirm"));
      }
    }
  }

  @Test
  void aBusyClusterStaysHealthy() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      TestNode writer = cluster.node(0);
      writer.createStore(STORE, THREE_COPIES);
      awaitHealthy(cluster);
      CompletableFuture<Void> writes =
          CompletableFuture.runAsync(
              () -> {
                for (int i = 0; i < 500; i++) {
                  var _ = writer.append(STORE, "a", "x");
                }
              });
      do {
        // A node that the machine holds up for a second makes it DEGRADED, but for other reasons.
        assertThat(health(cluster).text()).doesNotContain("catching up");
      } while (!writes.isDone());
      writes.get();
      awaitHealthy(cluster);
    }
  }

  @Test
  void aLeaderWhoseDiskHangsHandsOverAndSaysSo() throws Exception {
    SlowDisk disk = new SlowDisk();
    try (TestCluster cluster = start(3, disk);
        SlowDisk _ = disk) {
      TestNode well = cluster.node(0);
      TestNode ill = cluster.node(2);
      well.createStore(STORE, THREE_COPIES, "b");
      await()
          .atMost(PATIENCE)
          .ignoreExceptionsMatching(Transient.FAILOVER)
          .until(() -> leadsAll(ill));
      awaitHealthy(cluster);

      disk.forceMillis = SlowDisk.HANGS;

      // More than JRaft queues for the disk.
      for (int i = 0; i < 300; i++) {
        appendPatiently(well, "a");
      }
      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () ->
                  assertThat(health(cluster, ExitCode.FAILED))
                      .contains("DEGRADED: 3 of 3", "n3: refuses writes: the disk of the log"));
      await("also the catalog and the idle partition").atMost(PATIENCE).until(() -> led(ill) == 0);
      // It cannot save the new terms, and still answers and passes calls on.
      appendPatiently(ill, "a");
      appendPatiently(ill, "b");
      assertThat(ill.metrics()).containsPattern("tideline_writes_stopped\\S* 1");

      disk.forceMillis = 0;
      awaitHealthy(cluster);
    }
  }

  @Test
  void aLoneNodeWhoseDiskHangsSaysSoAndGoesOnAfterwards() throws Exception {
    SlowDisk disk = new SlowDisk();
    try (TestCluster cluster = start(1, disk);
        SlowDisk _ = disk) {
      TestNode node = cluster.node(0);
      node.createStore(STORE, SequenceMode.SEQUENCE_MODE_DENSE);
      appendPatiently(node, "a");

      disk.forceMillis = SlowDisk.HANGS;
      CompletableFuture<Long> held =
          CompletableFuture.supplyAsync(() -> node.append(STORE, "a", "held"));

      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () ->
                  assertThat(health(cluster, ExitCode.FAILED))
                      .contains("n1: refuses writes: the disk of the log"));
      assertThatThrownBy(() -> node.append(STORE, "a", "x")).hasMessageContaining("the disk");
      assertThat(node.scanned(STORE, "a")).isEqualTo(1);

      disk.forceMillis = 0;
      assertThat(held.get()).isEqualTo(2);
      awaitHealthy(cluster);
      appendPatiently(node, "a");
    }
  }

  @Test
  void aLeaderWhoseDiskIsSlowKeepsLittleInMemoryAndHandsOver() throws Exception {
    SlowDisk disk = new SlowDisk();
    try (TestCluster cluster = start(3, disk, "memory.write_bytes=8MiB");
        SlowDisk _ = disk) {
      TestNode ill = cluster.node(2);
      ill.createStore(STORE, THREE_COPIES, "1", "2", "3", "4", "5", "6", "7");
      await()
          .atMost(PATIENCE)
          .ignoreExceptionsMatching(Transient.FAILOVER)
          .until(() -> leadsAll(ill));
      String mebibyte = "x".repeat(1_000_000);

      disk.forceMillis = 3_000;

      assertThatThrownBy(
              () -> {
                for (int i = 0; i < 24; i++) {
                  var _ = ill.append(STORE, Integer.toString(i % 8), mebibyte);
                }
              })
          .hasMessageContaining("wait for the disk of the log");
      await()
          .atMost(PATIENCE)
          .until(
              () ->
                  led(ill) == 0
                      || ill.appendDespite(
                              Transient.FAILOVER.or(Transient.OVERLOAD), STORE, "0", mebibyte)
                          < 0);
    }
  }

  /** Its forces take longer; closing ends that, so that its node can stop. */
  private static final class SlowDisk extends DelegatingFileSystem implements AutoCloseable {
    static final long HANGS = Long.MAX_VALUE;

    private final FileSystem disk = new RealFileSystem();
    volatile long forceMillis;

    @Override
    protected FileSystem delegate() {
      return disk;
    }

    @Override
    public StorageFile open(Path path, Mode mode) throws IOException {
      return new DelegatingFile(disk.open(path, mode)) {
        @Override
        public void force() throws IOException {
          for (long waited = 0; waited < forceMillis; waited += 10) {
            LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
          }
          super.force();
        }
      };
    }

    @Override
    public void close() {
      forceMillis = 0;
    }
  }

  /** The last node has the disk. */
  private TestCluster start(int size, FileSystem disk, String... settings) throws Exception {
    return TestCluster.start(
        directory,
        size,
        i ->
            new TestCluster.Machine(
                InstantSource.system(),
                MonotonicClock.SYSTEM,
                i == size - 1 ? disk : new RealFileSystem()),
        settings);
  }

  private static void appendPatiently(TestNode node, String conversation) {
    node.appendDespite(Transient.FAILOVER.or(Transient.OVERLOAD), STORE, conversation, "x");
  }

  private static long led(TestNode node) {
    return node.partitions("").stream().filter(copy -> copy.getRole().equals("LEADER")).count();
  }

  /** Asks for that where it does not. */
  static boolean leadsAll(TestNode node) {
    return node.partitions("").stream().allMatch(copy -> leads(node, copy));
  }

  /** Asks for that if it does not. */
  private static boolean leadsCatalog(TestNode node) {
    return leads(node, node.partitions("").getFirst());
  }

  private static boolean leads(TestNode node, PartitionStatus copy) {
    if (copy.getRole().equals("LEADER")) {
      return true;
    }
    var _ =
        node.admin()
            .transferLeader(
                TransferLeaderRequest.newBuilder()
                    .setPartitionId(copy.getPartition().getPartitionId())
                    .setTargetNodeId(copy.getNodeId())
                    .build());
    return false;
  }

  static void awaitHealthy(TestCluster cluster) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(health(cluster, ExitCode.OK)).startsWith("HEALTHY"));
  }

  static String health(TestCluster cluster, int exitCode) {
    return health(cluster).ended(exitCode);
  }

  private static Told health(TestCluster cluster) {
    return InProcessCli.run(List.of("cluster", "health", "--endpoint", cluster.grpcAddress(0)));
  }
}
