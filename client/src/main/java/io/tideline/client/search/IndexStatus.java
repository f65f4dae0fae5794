package io.tideline.client.search;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How far the indexes of a store are.
 *
 * @param replicas one for each index and replica, by partition in key order; none without an index
 */
public record IndexStatus(List<IndexReplica> replicas) {

  public IndexStatus {
    replicas = List.copyOf(replicas);
  }

  /** Of one of the indexes only. */
  public IndexStatus of(IndexKind kind) {
    return new IndexStatus(replicas.stream().filter(replica -> replica.kind() == kind).toList());
  }

  /**
   * Whether every replica that can be reached is READY, and each partition has one. A node that is
   * down is not waited for: it builds its indexes when it is back.
   */
  public boolean isBuilt() {
    return reachedByIndex()
        .allMatch(copies -> !copies.isEmpty() && copies.stream().allMatch(IndexStatus::isReady));
  }

  /** About which part is built, 0 to 1. A partition that cannot be reached counts as not built. */
  public double fractionBuilt() {
    return reachedByIndex()
        .mapToDouble(
            copies -> copies.stream().mapToDouble(IndexStatus::fraction).average().orElse(0))
        .average()
        .orElse(1);
  }

  /** For each index of each partition, the replicas that can be reached. */
  private Stream<List<IndexReplica>> reachedByIndex() {
    return replicas.stream()
        .collect(Collectors.groupingBy(replica -> List.of(replica.partitionId(), replica.kind())))
        .values()
        .stream()
        .map(IndexStatus::reached);
  }

  private static List<IndexReplica> reached(List<IndexReplica> replicas) {
    return replicas.stream().filter(r -> r.state() != IndexReplica.State.UNREACHABLE).toList();
  }

  private static boolean isReady(IndexReplica replica) {
    return replica.state() == IndexReplica.State.READY;
  }

  private static double fraction(IndexReplica replica) {
    return isReady(replica)
        ? 1
        : Math.min(1, (double) replica.timelinesBuilt() / Math.max(1, replica.timelinesTotal()));
  }
}
