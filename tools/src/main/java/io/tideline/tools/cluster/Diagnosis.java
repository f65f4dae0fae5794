package io.tideline.tools.cluster;

import io.tideline.client.NodeInfo;
import io.tideline.client.PartitionStatus;
import io.tideline.server.host.ReplicaHost;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** What is wrong with a cluster, judged by what its nodes and replicas say. */
final class Diagnosis {

  /** From good to bad. */
  enum State {
    /** Every node answers, every partition has a leader and followers that keep up. */
    HEALTHY,
    /** A copy is missing, behind or damaged, or a node has something to warn of. */
    DEGRADED,
    /** Some partition has no leader. */
    UNAVAILABLE
  }

  /**
   * One thing that is wrong.
   *
   * @param state the best a cluster with it can be in
   * @param what for people
   * @param advice what to do
   */
  record Problem(State state, String what, String advice) {}

  private Diagnosis() {}

  /**
   * All that is wrong: nodes first, then partitions.
   *
   * @param lagMax log entries a follower may be behind
   */
  static List<Problem> of(List<NodeInfo> nodes, List<PartitionView> partitions, long lagMax) {
    List<Problem> problems = new ArrayList<>();
    nodes.stream().filter(node -> !node.alive()).forEach(node -> problems.add(down(node)));
    Set<String> down =
        nodes.stream()
            .filter(node -> !node.alive())
            .map(NodeInfo::nodeId)
            .collect(Collectors.toSet());
    for (NodeInfo node : nodes) {
      for (String warning : node.warnings()) {
        problems.add(warned(node, warning));
      }
    }
    partitions.forEach(partition -> judge(partition, down, lagMax, problems));
    return problems;
  }

  /**
   * Why a node should not be stopped now: trouble of any partition, and other nodes that could not
   * take its writes.
   *
   * @param lagMax log entries a follower may be behind
   */
  static List<Problem> againstStopping(
      String nodeId, List<NodeInfo> nodes, List<PartitionView> partitions, long lagMax) {
    List<Problem> problems = new ArrayList<>(of(nodes, partitions, lagMax));
    for (NodeInfo node : nodes) {
      boolean isStopped = node.nodeId().equals(nodeId);
      if (isStopped) {
        problems.remove(down(node));
      }
      node.warnings().stream()
          .filter(warning -> isStopped || !warning.startsWith(ReplicaHost.REFUSES_WRITES))
          .forEach(warning -> problems.remove(warned(node, warning)));
    }
    return problems;
  }

  private static Problem warned(NodeInfo node, String warning) {
    return new Problem(
        State.DEGRADED,
        "node " + node.nodeId() + ": " + warning,
        "if it lasts, look at that node's log");
  }

  /** The state of a cluster with these problems. */
  static State state(List<Problem> problems) {
    return problems.stream().map(Problem::state).max(Enum::compareTo).orElse(State.HEALTHY);
  }

  /** Whether a node is at an address that other machines can reach. */
  static boolean isOnNetwork(NodeInfo node) {
    return !node.grpcAddress().matches("(127\\.[0-9.]+|localhost|\\[::1]):[0-9]+");
  }

  private static Problem down(NodeInfo node) {
    return new Problem(
        State.DEGRADED,
        "node " + node.nodeId() + " does not answer on " + node.grpcAddress(),
        "look at its log, run 'tideline doctor' there, start it again");
  }

  private static void judge(
      PartitionView view, Set<String> down, long lagMax, List<Problem> problems) {
    String name =
        view.partition().partitionId() == 0
            ? "the catalog"
            : "partition " + view.partition().partitionId() + " of " + view.partition().store();
    if (view.leader().isEmpty()) {
      problems.add(noLeader(view, name));
    }
    long copies = view.partition().replicas().stream().filter(copy -> !copy.learner()).count();
    int wanted = view.partition().replicasWanted();
    if (copies < wanted) {
      problems.add(
          new Problem(
              State.DEGRADED,
              "%s has %d of the %d copies that its store asks for".formatted(name, copies, wanted),
              "the others are made by themselves; 'tideline cluster plan' says what is in the"
                  + " way"));
    }
    view.others().stream()
        .filter(replica -> replica.role().equals("FAILED") || !isArriving(view, replica.nodeId()))
        .forEach(replica -> judge(view, replica, name, lagMax, problems));
    for (String silent : view.silent()) {
      // Of a node that is down it is said once.
      if (!down.contains(silent) && !isArriving(view, silent)) {
        problems.add(
            new Problem(
                State.DEGRADED,
                name + " does not run on " + silent,
                "it is opened or copied by itself; if it lasts, look at that node's log"));
      }
    }
    List<PartitionStatus> all = new ArrayList<>(view.others());
    view.leader().ifPresent(all::add);
    for (PartitionStatus replica : all) {
      if (replica.damagedTableCount() > 0) {
        problems.add(
            new Problem(
                State.DEGRADED,
                name
                    + " has "
                    + replica.damagedTableCount()
                    + " damaged tables on "
                    + replica.nodeId(),
                hasCopies(view)
                    ? "it is copied from another replica by itself; if it lasts, look at that"
                        + " node's log"
                    : "there is no other copy. Save what can be read (docs/operating/recovery.md) before"
                        + " that node is stopped: the partition may not open again"));
      }
    }
  }

  /** Whether a node is getting a copy beside those that the partition has. */
  private static boolean isArriving(PartitionView view, String node) {
    return view.partition().replicas().stream()
        .anyMatch(replica -> replica.nodeId().equals(node) && replica.learner());
  }

  private static void judge(
      PartitionView view,
      PartitionStatus replica,
      String name,
      long lagMax,
      List<Problem> problems) {
    String where = name + " on " + replica.nodeId();
    switch (replica.role()) {
      case "FAILED" ->
          problems.add(
              new Problem(
                  State.DEGRADED,
                  name + " has failed on " + replica.nodeId() + ": " + replica.failure(),
                  hasCopies(view)
                      ? "it is copied from another replica if its data is damaged; else look at"
                          + " that node's log"
                      : "there is no other copy; look at that node's log"));
      case "LEARNER" ->
          problems.add(
              new Problem(
                  State.DEGRADED,
                  where + " has no vote until it has caught up",
                  "keep all other nodes and disks until then"));
      case "CATCHING_UP" ->
          problems.add(
              new Problem(
                  State.DEGRADED,
                  where + " is catching up and acknowledges no writes yet",
                  "keep all other nodes running until then; if it lasts, look at that node's log"));
      case "LEADER", "FOLLOWER" -> {
        if (view.isCutOff(replica)) {
          problems.add(
              new Problem(
                  State.DEGRADED,
                  where + " hears from no leader",
                  "if it lasts, see that %s reaches the Raft port of %s"
                      .formatted(view.leaderNode(), replica.nodeId())));
        } else if (view.lag(replica) > lagMax) {
          problems.add(
              new Problem(
                  State.DEGRADED,
                  where + " is " + view.lag(replica) + " entries behind",
                  "it catches up by itself; if the number grows, look at that node's disk"));
        }
      }
      default ->
          problems.add(
              new Problem(
                  State.DEGRADED,
                  where + " is " + replica.role(),
                  "it joins by itself; if it lasts, look at that node's log"));
    }
  }

  private static boolean hasCopies(PartitionView view) {
    return view.partition().replicas().stream().filter(copy -> !copy.learner()).count() > 1;
  }

  private static Problem noLeader(PartitionView view, String name) {
    String advice =
        view.silent().isEmpty()
            ? "an election takes seconds; if it lasts, look at the nodes' logs"
            : "an election takes seconds; if it lasts, start the nodes that are down: "
                + String.join(", ", view.silent());
    return new Problem(
        State.UNAVAILABLE,
        name + " has no leader",
        view.lacksMajority() ? advice + ". " + LostMajority.ADVICE : advice);
  }
}
