package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.FaultFileSystem;
import io.tideline.lsm.testing.FaultRule;
import io.tideline.lsm.testing.FaultRule.Fault;
import io.tideline.lsm.testing.FaultRule.Operation;
import io.tideline.proto.v1.DropStoreRequest;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TransferLeaderRequest;
import io.tideline.server.Transient;
import io.tideline.server.clock.MonotonicClock;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A follower whose disk has no room for tables, while its log has: that may be a disk of its own.
 */
@Tag("long")
class FullFollowerTest {

  private static final Duration LONG = Duration.ofSeconds(60);
  private static final int FULL = 2;
  private static final int POOL_MIB = 16;
  private static final String TEXT = "x".repeat(256 << 10);

  @TempDir Path directory;

  /** To drop a store is the way to get space. */
  @Test
  void aStoreIsDroppedThoughItsPartitionWaitsForMemory() throws Exception {
    FaultFileSystem disk = new FaultFileSystem(new RealFileSystem(), 1);
    try (TestCluster cluster =
        TestCluster.start(
                directory,
                3,
                i ->
                    new TestCluster.Machine(
                        InstantSource.system(),
                        MonotonicClock.SYSTEM,
                        i == FULL ? disk : new RealFileSystem()),
                "memory.memtable_pool_bytes=" + POOL_MIB + "MiB")
            .manual()) {
      TestNode writer = cluster.node(0);
      writer.createStore("big", threeReplicas());
      disk.arm(
          FaultRule.always(
              Fault.NO_SPACE, Set.of(Operation.WRITE), file -> file.toString().endsWith(".sst")));
      leadFrom(writer, "big");
      for (int i = 0; i < 2 * POOL_MIB * 4; i++) {
        writer.appendDespite(
            Transient.FAILOVER
                .or(Transient.OVERLOAD)
                .or(Transient.reasons(ErrorReason.ERROR_REASON_DISK_FULL)),
            "big",
            "a",
            TEXT);
      }
      TestNode follower = cluster.node(FULL);
      await()
          .during(Duration.ofSeconds(1))
          .atMost(LONG)
          .until(() -> applied(follower) < applied(writer));

      assertThat(writer.stores().dropStore(DropStoreRequest.newBuilder().setName("big").build()))
          .isNotNull();
      writer.createStore("next", threeReplicas());
      assertThat(writer.append("next", "a", "small")).isEqualTo(1);
      await()
          .atMost(LONG)
          .ignoreExceptionsMatching(Transient.REOPENING)
          .until(() -> follower.scanned("next", "a") == 1);
      assertThat(follower.server().whenFatal()).isNotDone();
    }
  }

  private static StoreOptions threeReplicas() {
    return StoreOptions.newBuilder()
        .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
        .setReplicas(3)
        .build();
  }

  private static void leadFrom(TestNode node, String store) {
    await()
        .atMost(LONG)
        .ignoreExceptionsMatching(Transient.FAILOVER)
        .until(
            () -> {
              PartitionStatus status = node.partitions(store).getFirst();
              if (!status.getRole().equals("LEADER")) {
                var _ =
                    node.admin()
                        .transferLeader(
                            TransferLeaderRequest.newBuilder()
                                .setPartitionId(status.getPartition().getPartitionId())
                                .setTargetNodeId(node.server().info().address().nodeId())
                                .build());
              }
              return status.getRole().equals("LEADER");
            });
  }

  private static long applied(TestNode node) {
    return node.partitions("big").getFirst().getAppliedIndex();
  }
}
