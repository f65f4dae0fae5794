package io.tideline.client.search;

import java.util.List;
import java.util.stream.Collectors;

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
    return replicas.stream()
        .collect(Collectors.groupingBy(replica -> List.of(replica.partitionId(), replica.kind())))
        .values()
        .stream()
        .map(IndexStatus::reached)
        .allMatch(copies -> !copies.isEmpty() && copies.stream().allMatch(IndexStatus::isReady));
  }

  /** About which part is built, 0 to 1. Each replica that can be reached weighs the same. */
  public double fractionBuilt() {
    return reached(replicas).stream()
        .mapToDouble(IndexStatus::fraction)
        .average()
        .orElse(replicas.isEmpty() ? 1 : 0);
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
