package io.tideline.server.service;

import static io.tideline.server.service.Refusals.retried;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.DelegatingFileSystem;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.ListOperatorsRequest;
import io.tideline.proto.v1.ListOperatorsResponse;
import io.tideline.proto.v1.MoveReplicaRequest;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Copies are moved through real gRPC. */
final class MoveEndToEndTest {

  private static final int COPY_BYTES = 400 << 10;

  /** On the full disk: more than the mebibyte that a node keeps in reserve, but no copy fits. */
  private static final long FREE_BYTES = (1 << 20) + COPY_BYTES / 4;

  @TempDir private Path directory;

  /** Accepted, such a move would be tried for minutes. */
  @Tag("slow")
  @Test
  void aCopyIsNotSentToANodeThatIsFullOrDown() throws Exception {
    AtomicInteger full = new AtomicInteger(-1);
    try (TestCluster cluster =
        TestCluster.start(
                directory,
                3,
                i ->
                    new TestCluster.Machine(
                        InstantSource.system(), MonotonicClock.SYSTEM, disk(i, full)))
            .manual()) {
      TestNode node = cluster.node(0);

      node.createStore(
          "im",
          StoreOptions.newBuilder()
              .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
              .setReplicas(1)
              .build());
      byte[] random = new byte[COPY_BYTES];
      new Random(1).nextBytes(random);
      node.append("im", "a", HexFormat.of().formatHex(random));
      for (TestNode each : cluster.nodes()) {
        var _ = each.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
      }
      PartitionDescriptor partition = partition(node);
      int from = Integer.parseInt(partition.getReplicas(0).getNodeId().substring(1)) - 1;
      int other = (from + 1) % 3;
      MoveReplicaRequest move =
          MoveReplicaRequest.newBuilder()
              .setPartitionId(partition.getPartitionId())
              .setFromNodeId("n" + (from + 1))
              .setToNodeId("n" + (other + 1))
              .build();
      TestNode asked = cluster.node(from);

      full.set(other);
      assertThatThrownBy(() -> retried(() -> asked.admin().moveReplica(move)))
          .hasMessageContaining("free space there, or name another node");
      cluster.stop(other);
      assertThatThrownBy(() -> asked.admin().moveReplica(move))
          .hasMessageContaining("start it, or name another one");
      assertThat(
              retried(() -> asked.admin().listOperators(ListOperatorsRequest.getDefaultInstance())))
          .as("nothing was begun")
          .isEqualTo(ListOperatorsResponse.getDefaultInstance());
      assertThat(retried(() -> partition(asked)).getReplicasList())
          .isEqualTo(partition.getReplicasList());

      full.set(-1);
      cluster.start(other);
      assertThat(retried(() -> asked.admin().moveReplica(move)).getPartition().getReplicasList())
          .as("the new one is on its way")
          .hasSize(2);
    }
  }

  private static PartitionDescriptor partition(TestNode asked) {
    return asked
        .stores()
        .describeStore(DescribeStoreRequest.newBuilder().setName("im").build())
        .getPartitions(0);
  }

  private static FileSystem disk(int node, AtomicInteger full) {
    FileSystem real = new RealFileSystem();
    return new DelegatingFileSystem() {
      @Override
      protected FileSystem delegate() {
        return real;
      }

      @Override
      public long usableBytes(Path directory) throws IOException {
        return full.get() == node ? FREE_BYTES : real.usableBytes(directory);
      }
    };
  }
}
