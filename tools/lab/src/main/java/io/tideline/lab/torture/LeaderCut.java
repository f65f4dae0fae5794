package io.tideline.lab.torture;

import io.tideline.client.PartitionStatus;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.node.LocalCluster;
import io.tideline.tools.node.ReplicaWatch;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Cuts the leader of the busiest partition off from all other nodes. Clients still reach it, so the
 * history shows it if a deposed leader acknowledges a write or answers with an old state.
 */
final class LeaderCut {

  private static final Duration ELECTION_MAX = Duration.ofSeconds(120);
  private static final long POLL_MILLIS = 100;

  private final TortureCluster cluster;
  private final LongSupplier nanoClock;

  LeaderCut(TortureCluster cluster, LongSupplier nanoClock) {
    this.cluster = cluster;
    this.nanoClock = nanoClock;
  }

  /**
   * Returns with the lines mended.
   *
   * @param millis how long the cut lasts after another node has taken over
   * @param observer told of the node while it is cut off
   * @param diary told what happens, for people
   */
  void inject(long millis, Nemesis.Observer observer, Consumer<String> diary)
      throws IOException, InterruptedException {
    PartitionStatus leader =
        awaitLeader(
            cluster.members().getLast(),
            "the store",
            one -> one.partition().store().equals(TortureWorld.STORE));
    long id = leader.partition().partitionId();
    int node =
        IntStream.range(0, cluster.machines())
            .filter(one -> LocalCluster.nodeId(one).equals(leader.nodeId()))
            .findFirst()
            .orElseThrow();
    int[] peers = IntStream.range(0, cluster.machines()).filter(one -> one != node).toArray();
    observer.begins(Fault.CUT_LEADER, node);
    for (int peer : peers) {
      cluster.network().cut(node, peer);
    }
    diary.accept(leader.nodeId() + " leads partition " + id + " and is cut off");
    PartitionStatus next =
        awaitLeader(
            node,
            "partition " + id,
            one -> !one.nodeId().equals(leader.nodeId()) && isOrSucceeds(one, leader));
    diary.accept(next.nodeId() + " has taken over");
    observer.isSilent(node);
    TimeUnit.MILLISECONDS.sleep(millis);
    for (int peer : peers) {
      cluster.network().mend(node, peer);
    }
  }

  /** A split or merge may have replaced the partition meanwhile. */
  private static boolean isOrSucceeds(PartitionStatus replica, PartitionStatus earlier) {
    String key = earlier.partition().startKey();
    String end = replica.partition().endKey();
    return replica.partition().store().equals(earlier.partition().store())
        && replica.partition().startKey().compareTo(key) <= 0
        && (end.isEmpty() || key.compareTo(end) < 0);
  }

  private PartitionStatus awaitLeader(int notAsked, String of, Predicate<PartitionStatus> fits)
      throws InterruptedException {
    long begun = nanoClock.getAsLong();
    try (ReplicaWatch watch = cluster.watchBeside(notAsked)) {
      while (nanoClock.getAsLong() - begun < ELECTION_MAX.toNanos()) {
        Optional<PartitionStatus> leader =
            watch.replicas().stream()
                .filter(replica -> replica.role().equals("LEADER"))
                .filter(fits)
                .max(Comparator.comparingLong(PartitionStatus::appliedIndex));
        if (leader.isPresent()) {
          return leader.get();
        }
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    }
    throw new ToolException(
        ExitCode.FAILED,
        of + " gets no leader within " + ELECTION_MAX.toSeconds() + " s",
        "Look at the nodes' logs.");
  }
}
