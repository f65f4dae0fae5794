package io.tideline.server.health;

import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.v1.HealthProblem;
import io.tideline.proto.v1.HealthState;
import io.tideline.proto.v1.ReplicaState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Judges partitions. One cause may hit thousands, so like problems are named once and counted. */
final class PartitionProblems {

  private static final int NAMED_MAX = 5;

  private enum Kind {
    NO_LEADER,
    NO_MAJORITY,
    FEW_COPIES,
    ONLY_AT_HOME,
    NOT_RUNNING,
    DAMAGED,
    FAILED,
    LEARNER,
    CATCHING_UP,
    CUT_OFF,
    BEHIND,
    NOT_FOLLOWING
  }

  /** The catalog and only copies stand apart, because more is at stake with them. */
  private record Likeness(Kind kind, String nodeId, boolean isCatalog, boolean isOnlyCopy) {}

  private final Set<String> down;
  private final long lagMax;
  private final Map<Likeness, List<HealthProblem>> found = new LinkedHashMap<>();

  private PartitionProblems(Set<String> down, long lagMax) {
    this.down = down;
    this.lagMax = lagMax;
  }

  /**
   * @param down the nodes that do not answer
   */
  static List<HealthProblem> of(List<PartitionState> partitions, Set<String> down, long lagMax) {
    PartitionProblems problems = new PartitionProblems(down, lagMax);
    partitions.forEach(problems::judge);
    return problems.all();
  }

  /** The partitions that the loss of the cluster's home would take whole. */
  static List<HealthProblem> onlyAtHome(List<PartitionState> partitions, ClusterNodes nodes) {
    PartitionProblems problems = new PartitionProblems(Set.of(), 0);
    ZoneLosses losses = new ZoneLosses(nodes);
    for (PartitionState state : partitions) {
      if (nodes.getHomeCount() > 0 && losses.votersOutside(nodes.getHome(0), state).isEmpty()) {
        problems.add(
            Kind.ONLY_AT_HOME,
            state,
            "",
            "has no replica outside the home zone " + nodes.getHome(0),
            state.voters() <= 1
                ? "give it more replicas, and have a node in another zone"
                : "have a node with room in another zone, and balancing on; 'tideline cluster plan' says what is in the way");
      }
    }
    return problems.all();
  }

  private List<HealthProblem> all() {
    return found.values().stream().flatMap(like -> summed(like).stream()).toList();
  }

  private static List<HealthProblem> summed(List<HealthProblem> like) {
    if (like.size() <= NAMED_MAX) {
      return like;
    }
    HealthProblem first = like.getFirst();
    int more = like.size() - 1;
    return List.of(
        first.toBuilder()
            .setWhat(first.getWhat() + " (and " + more + " more partitions like it)")
            .setMorePartitions(more)
            .build());
  }

  private void judge(PartitionState state) {
    Optional<ReplicaState> leader = state.leader();
    if (leader.isEmpty()) {
      noLeader(state);
    }
    int wanted = state.partition().getReplicasWanted();
    if (state.voters() < wanted) {
      add(
          Kind.FEW_COPIES,
          state,
          "",
          "has %d of the %d copies that its store asks for".formatted(state.voters(), wanted),
          "the others are made by themselves; 'tideline cluster plan' says what is in the way");
    }
    for (ReplicaState replica : state.replicas()) {
      if (replica.getRole().equals("FAILED")) {
        failed(state, replica);
      } else if (!leader.equals(Optional.of(replica)) && !state.isArriving(replica.getNodeId())) {
        judgeFollower(state, replica, leader);
      }
    }
    for (String silent : state.silent()) {
      // Of a node that is down it is said once.
      if (!down.contains(silent) && !state.isArriving(silent)) {
        add(
            Kind.NOT_RUNNING,
            state,
            silent,
            "does not run on " + silent,
            "it is opened or copied by itself; if it lasts, look at that node's log");
      }
    }
    for (ReplicaState replica : state.replicas()) {
      if (replica.getDamagedTableCount() > 0) {
        damaged(state, replica);
      }
    }
  }

  private void noLeader(PartitionState state) {
    List<String> silent = state.silent();
    String advice =
        silent.isEmpty()
            ? "an election takes seconds; if it lasts, look at the nodes' logs"
            : "an election takes seconds; if it lasts, start the nodes that are down: "
                + String.join(", ", silent);
    boolean isLost = state.lacksMajority();
    add(
        isLost ? Kind.NO_MAJORITY : Kind.NO_LEADER,
        state,
        "",
        "has no leader",
        isLost ? advice + ". " + Diagnosis.LOST_MAJORITY_ADVICE : advice);
  }

  private void failed(PartitionState state, ReplicaState replica) {
    add(
        Kind.FAILED,
        state,
        replica.getNodeId(),
        "has failed on " + replica.getNodeId() + ": " + replica.getFailure(),
        state.voters() > 1
            ? "it is copied from another replica if its data is damaged; else look at that node's"
                + " log"
            : "there is no other copy; look at that node's log");
  }

  private void damaged(PartitionState state, ReplicaState replica) {
    add(
        Kind.DAMAGED,
        state,
        replica.getNodeId(),
        "has " + replica.getDamagedTableCount() + " damaged tables on " + replica.getNodeId(),
        state.voters() > 1
            ? "it is copied from another replica by itself; if it lasts, look at that node's log"
            : "there is no other copy. Save what can be read (docs/operating/recovery.md) before"
                + " that node is stopped: the partition may not open again");
  }

  private void judgeFollower(
      PartitionState state, ReplicaState replica, Optional<ReplicaState> leader) {
    String node = replica.getNodeId();
    switch (replica.getRole()) {
      case "LEARNER" ->
          add(
              Kind.LEARNER,
              state,
              node,
              "on " + node + " has no vote until it has caught up",
              "keep all other nodes and disks until then");
      case "CATCHING_UP" ->
          add(
              Kind.CATCHING_UP,
              state,
              node,
              "on " + node + " is catching up and acknowledges no writes yet",
              "keep all other nodes running until then; if it lasts, look at that node's log");
      case "LEADER", "FOLLOWER" -> leader.ifPresent(led -> compare(state, replica, led));
      default ->
          add(
              Kind.NOT_FOLLOWING,
              state,
              node,
              "on " + node + " is " + replica.getRole(),
              "it joins by itself; if it lasts, look at that node's log");
    }
  }

  private void compare(PartitionState state, ReplicaState follower, ReplicaState leader) {
    String node = follower.getNodeId();
    long lag = Math.max(0, leader.getAppliedIndex() - follower.getAppliedIndex());
    if (!follower.getKnowsLeader()) {
      add(
          Kind.CUT_OFF,
          state,
          node,
          "on " + node + " hears from no leader",
          "if it lasts, see that " + leader.getNodeId() + " reaches the Raft port of " + node);
    } else if (lag > lagMax) {
      add(
          Kind.BEHIND,
          state,
          node,
          "on " + node + " is " + lag + " entries behind",
          "it catches up by itself; if the number grows, look at that node's disk");
    }
  }

  /**
   * @param what follows the partition's name
   */
  private void add(Kind kind, PartitionState state, String nodeId, String what, String advice) {
    long id = state.partition().getPartitionId();
    found
        .computeIfAbsent(
            new Likeness(kind, nodeId, id == 0, state.voters() <= 1), _ -> new ArrayList<>())
        .add(
            HealthProblem.newBuilder()
                .setState(
                    kind == Kind.NO_LEADER || kind == Kind.NO_MAJORITY
                        ? HealthState.HEALTH_STATE_UNAVAILABLE
                        : HealthState.HEALTH_STATE_DEGRADED)
                .setTopic(HealthProblem.Topic.TOPIC_PARTITION)
                .setWhat(state.name() + " " + what)
                .setAdvice(advice)
                .setNodeId(nodeId)
                .setStore(state.partition().getStore())
                .setPartitionId(id)
                .build());
  }
}
