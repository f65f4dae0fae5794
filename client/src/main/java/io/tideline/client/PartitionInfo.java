package io.tideline.client;

import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * A partition: the timelines of one store whose encoded identifiers lie in {@code [startKey,
 * endKey)}.
 *
 * @param partitionId unique in the cluster, never reused
 * @param store the store's name
 * @param startKey encoded identifier, inclusive, in hexadecimal; empty for "from the first"
 * @param endKey encoded identifier, exclusive, in hexadecimal; empty for "to the last"
 * @param membershipVersion changes with the set of replicas
 * @param rangeVersion changes with split and merge
 * @param replicas its copies
 * @param leaderNodeId the leader as last known, empty if none is
 * @param replicasWanted how many copies its store asks for; while they are made, or given up, there
 *     are fewer or more; 0 for the catalog
 */
public record PartitionInfo(
    long partitionId,
    String store,
    String startKey,
    String endKey,
    long membershipVersion,
    long rangeVersion,
    List<Replica> replicas,
    String leaderNodeId,
    int replicasWanted) {
  public PartitionInfo {
    replicas = List.copyOf(replicas);
  }

  /** The first timeline that it may have; empty for "from the first". */
  public Optional<Identifier> start() {
    return identifier(startKey);
  }

  /** The first timeline behind those it may have; empty for "to the last". */
  public Optional<Identifier> end() {
    return identifier(endKey);
  }

  private static Optional<Identifier> identifier(String key) {
    return key.isEmpty()
        ? Optional.empty()
        : Optional.of(EncodedIdentifier.decode(HexFormat.of().parseHex(key)));
  }

  /**
   * One copy of a partition.
   *
   * @param nodeId the node that has it
   * @param grpcAddress the node's gRPC address, "host:port"
   * @param learner true if it receives the log but does not vote
   */
  public record Replica(String nodeId, String grpcAddress, boolean learner) {}
}
