package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.server.replica.PartitionStatus;
import io.tideline.server.replica.Replica;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A range of timelines that is written to much more than all others is shared by the nodes. */
class HotRangeTest {

  private static final Duration LONG = Duration.ofSeconds(90);

  /** So few that a busy machine reaches it. */
  private static final long SPLIT_LOAD = 20;

  @TempDir Path directory;

  @Tag("long")
  @Test
  void aHotTenthOfTheTimelinesIsDividedAmongTheNodesByItself() throws Exception {
    try (ClusterFixture cluster =
        ClusterFixture.splitting(directory, 3, new RealFileSystem(), SPLIT_LOAD)) {
      WrittenRows rows = new WrittenRows(cluster);
      long first = rows.create();
      // "a" to "j" are written once for every 90 writes to those that begin with "e".
      List<String> cold = IntStream.range(0, 10).mapToObj(i -> "" + (char) ('a' + i)).toList();
      List<String> hot = IntStream.range(10, 100).mapToObj(i -> "e" + i).toList();
      String[] all = Stream.concat(cold.stream(), hot.stream()).toArray(String[]::new);
      try (var _ = rows.keepWriting(all)) {
        await().atMost(LONG).until(() -> leadersOfHotRange(cluster, rows).size() > 1);
      }
      assertThat(rows.store(0).partitions()).noneMatch(part -> part.partitionId() == first);
      for (int node = 0; node < 3; node++) {
        rows.assertAllThere(node);
      }
      assertThat(cluster.fatal).isEmpty();
    }
  }

  /** Nodes that lead partitions with timelines from "e10" to "e99". */
  private static Set<String> leadersOfHotRange(ClusterFixture cluster, WrittenRows rows) {
    Set<String> leaders = new TreeSet<>();
    for (PartitionDescriptor partition : rows.store(0).partitions()) {
      if (IntStream.range(10, 100).anyMatch(i -> partition.contains(HostFixture.bytes("e" + i)))) {
        for (int node = 0; node < cluster.size(); node++) {
          if (cluster
              .host(node)
              .localReplicas()
              .partition(partition.partitionId())
              .map(Replica::status)
              .filter(status -> status.role() == PartitionStatus.Role.LEADER)
              .isPresent()) {
            leaders.add(cluster.member(node).nodeId());
          }
        }
      }
    }
    return leaders;
  }
}
