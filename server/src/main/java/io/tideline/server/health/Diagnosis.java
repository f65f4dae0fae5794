package io.tideline.server.health;

import static java.util.stream.Collectors.toSet;

import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.v1.HealthProblem;
import io.tideline.proto.v1.HealthState;
import io.tideline.proto.v1.NodeHealth;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/** What is wrong with a cluster, judged by what its nodes and replicas say. */
public final class Diagnosis {

  /** Log entries that a follower may be behind, unless the caller says otherwise. */
  public static final long LAG_MAX_DEFAULT = 10_000;

  /** How those warnings of a node begin that say that clients cannot write. */
  public static final String REFUSES_WRITES = "refuses writes";

  /** How the warning of a node begins whose cluster version is too old for applications. */
  public static final String BELOW_FLOOR = "serves only administration";

  /** What to do if a majority cannot come back. */
  public static final String LOST_MAJORITY_ADVICE =
      "If most disks are lost for good, 'tideline cluster unsafe-recover' goes on from the rest";

  private Diagnosis() {}

  /**
   * All that is wrong: nodes first, then partitions.
   *
   * @param lagMax log entries that a follower may be behind
   */
  public static List<HealthProblem> of(
      List<NodeHealth> nodes, List<PartitionState> partitions, long lagMax) {
    List<NodeHealth> down = nodes.stream().filter(node -> !node.getAlive()).toList();
    List<HealthProblem> problems = new ArrayList<>();
    down.forEach(node -> problems.add(NodeProblems.down(node)));
    for (NodeHealth node : nodes) {
      node.getWarningsList().forEach(warning -> problems.add(NodeProblems.warned(node, warning)));
    }
    if (down.size() < nodes.size()
        && nodes.stream().filter(NodeHealth::getAlive).allMatch(Diagnosis::isBelowFloor)) {
      problems.add(NodeProblems.allBelowFloor());
    }
    Set<String> downIds = down.stream().map(NodeHealth::getNodeId).collect(toSet());
    problems.addAll(PartitionProblems.of(partitions, downIds, lagMax));
    return problems;
  }

  private static boolean isBelowFloor(NodeHealth node) {
    return node.getWarningsList().stream().anyMatch(warning -> warning.startsWith(BELOW_FLOOR));
  }

  /**
   * Why a node should not be stopped now: trouble of any partition, and other nodes that could not
   * take its writes.
   */
  public static List<HealthProblem> againstStopping(
      String nodeId, List<NodeHealth> nodes, List<PartitionState> partitions, long lagMax) {
    List<HealthProblem> problems = new ArrayList<>(of(nodes, partitions, lagMax));
    for (NodeHealth node : nodes) {
      boolean isStopped = node.getNodeId().equals(nodeId);
      if (isStopped) {
        problems.remove(NodeProblems.down(node));
      }
      node.getWarningsList().stream()
          .filter(
              warning ->
                  isStopped
                      || !(warning.startsWith(REFUSES_WRITES) || warning.startsWith(BELOW_FLOOR)))
          .forEach(warning -> problems.remove(NodeProblems.warned(node, warning)));
    }
    return problems;
  }

  /** What is wrong only because the cluster has a home. */
  public static List<HealthProblem> ofHome(List<PartitionState> partitions, ClusterNodes nodes) {
    return PartitionProblems.onlyAtHome(partitions, nodes);
  }

  /** Of a node that judges, and may not know all partitions. */
  public static HealthProblem unconfirmed(String nodeId) {
    return HealthProblem.newBuilder()
        .setState(HealthState.HEALTH_STATE_DEGRADED)
        .setTopic(HealthProblem.Topic.TOPIC_NODE)
        .setNodeId(nodeId)
        .setWhat("node " + nodeId + " cannot confirm that it knows all stores and partitions")
        .setAdvice(
            "ask another node; if it lasts, see that the catalog's leader reaches the Raft port of "
                + nodeId)
        .build();
  }

  /** The state of a cluster with these problems. */
  public static HealthState state(List<HealthProblem> problems) {
    return problems.stream()
        .map(HealthProblem::getState)
        .max(Comparator.comparingInt(HealthState::getNumber))
        .orElse(HealthState.HEALTH_STATE_HEALTHY);
  }
}
