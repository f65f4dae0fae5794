package io.tideline.client;

import java.util.List;

/**
 * A node of the cluster.
 *
 * @param nodeId its id
 * @param grpcAddress where clients connect, "host:port"
 * @param raftAddress where replicas connect
 * @param httpAddress metrics and health
 * @param alive whether it answers
 * @param warnings what an operator should see to on this node, a text each
 * @param drained whether it is to have no copies of partitions
 * @param replicaCount copies it has, the catalog's aside
 * @param diskBytes size of its disks with partitions; 0 if it did not answer
 * @param freeBytes what is free on them
 * @param zone where it stands; empty if it was not configured
 * @param rack likewise
 * @param disks each of them, that of the data directory first
 */
public record NodeInfo(
    String nodeId,
    String grpcAddress,
    String raftAddress,
    String httpAddress,
    boolean alive,
    List<String> warnings,
    boolean drained,
    int replicaCount,
    long diskBytes,
    long freeBytes,
    String zone,
    String rack,
    List<NodeDisk> disks) {

  public NodeInfo {
    warnings = List.copyOf(warnings);
    disks = List.copyOf(disks);
  }
}
