package io.tideline.server.host;

import static io.tideline.server.host.ArchivedCluster.soon;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.Engine;
import io.tideline.lsm.ReclaimScope;
import io.tideline.lsm.Reclaimed;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.HangingFileSystem;
import io.tideline.proto.internal.v1.LogRead;
import io.tideline.proto.internal.v1.ReadLogRequest;
import io.tideline.server.replica.PartitionReplica;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A view that comes after its reader has given up would keep its tables on the disk. */
@Tag("slow")
final class LateReadIndexTest {

  private static final int NODES = 3;

  @TempDir Path directory;
  private ClusterFixture cluster;
  private long partitionId;

  @Test
  void aBackupThatStopsWaitingForAReplicaDoesNotKeepItsTables() throws Exception {
    List<HangingFileSystem> disks = new ArrayList<>();
    FileSystem files = new RealFileSystem();
    for (int node = 1; node <= NODES; node++) {
      disks.add(new HangingFileSystem(files, directory.resolve("n" + node)));
      files = disks.getLast();
    }
    try (ClusterFixture nodes = new ClusterFixture(directory, NODES, files).manual()) {
      cluster = nodes;
      WrittenRows rows = new WrittenRows(cluster);
      partitionId = rows.create();
      rows.write(0, "a");
      int leader =
          soon()
              .until(
                  () -> IntStream.range(0, NODES).boxed().filter(i -> replica(i).leads()).findAny(),
                  Optional::isPresent)
              .orElseThrow();
      int follower = (leader + 1) % NODES;
      catchUpAndFlush(follower);

      disks.get(follower).hang();
      try {
        rows.write(leader, "a");
        assertThat(confirm(follower)).isEqualTo("no read index in time");
      } finally {
        disks.get(follower).answer();
      }

      catchUpAndFlush(follower);
      Engine engine = replica(follower).engine();
      engine.compactAll().get();
      FutureTask<Reclaimed> reclaim = new FutureTask<>(() -> engine.reclaim(ReclaimScope.ALL));
      Thread.ofVirtual().start(reclaim);
      assertThat(reclaim).succeedsWithin(Duration.ofMinutes(1));
    }
  }

  private PartitionReplica replica(int node) {
    return (PartitionReplica)
        cluster.host(node).localReplicas().partition(partitionId).orElseThrow();
  }

  private void catchUpAndFlush(int node) throws Exception {
    soon().until(() -> confirm(node).isEmpty());
    replica(node).flush().get();
  }

  /** Asks as a backup does, and returns why the replica cannot confirm its log. */
  private String confirm(int node) throws IOException {
    ReadLogRequest request =
        ReadLogRequest.newBuilder()
            .addPartitions(LogRead.newBuilder().setPartitionId(partitionId).setConfirm(true))
            .build();
    return cluster
        .host(node)
        .logs()
        .read(cluster.member(node), request)
        .getPartitions(0)
        .getProblem();
  }
}
