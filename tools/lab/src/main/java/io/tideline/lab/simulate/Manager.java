package io.tideline.lab.simulate;

import io.tideline.manager.balance.Balancer;
import io.tideline.manager.balance.ClusterLoad;
import io.tideline.manager.balance.Decision;
import io.tideline.manager.balance.Due;
import io.tideline.manager.balance.Plan;
import io.tideline.proto.internal.v1.NodeReport;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/** The node that leads the catalog: it hears reports, and carries out what the balancer decides. */
final class Manager {

  private static final int LOOK_MILLIS = 1_000;

  /** How long a node is down before the manager knows. */
  private static final int DETECTION_MILLIS = 2_000;

  /** Without a leader of the catalog: an election. */
  private static final int CHANGE_MILLIS = 6_000;

  /** One in so many decisions is lost on its way to the catalog. */
  private static final int LOST = 100;

  /** Bytes and numbers of what was decided, by reason. */
  static final class Done {
    final Map<Due, Long> bytes = new EnumMap<>(Due.class);
    final Map<Due, Integer> moves = new EnumMap<>(Due.class);
    int leaders;
    int cancelled;

    long bytes(Due due) {
      return bytes.getOrDefault(due, 0L);
    }

    int moveCount() {
      return moves.values().stream().mapToInt(Integer::intValue).sum();
    }

    long byteCount() {
      return bytes.values().stream().mapToLong(Long::longValue).sum();
    }
  }

  private final Cluster cluster;
  private final EventQueue events;
  private final SplittableRandom random;
  private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();

  private ClusterLoad load = new ClusterLoad();
  private Balancer balancer = new Balancer(Settings.REPLACE_MILLIS);
  private boolean leads = true;
  private Done done = new Done();
  private long decisions;
  private long moves;
  private long leaders;
  private long loadBytes;
  private long cpuNanos;

  private int knownVersion = -1;
  private Set<String> all = Set.of();
  private Set<String> alive = Set.of();

  Manager(Cluster cluster, SplittableRandom random) {
    this.cluster = cluster;
    this.events = cluster.events;
    this.random = random;
  }

  void start() {
    events.in(LOOK_MILLIS, this::look);
  }

  /** Another node leads the catalog: it knows nothing but the catalog. */
  void change() {
    leads = false;
    events.in(
        CHANGE_MILLIS,
        () -> {
          leads = true;
          load = new ClusterLoad();
          balancer = new Balancer(Settings.REPLACE_MILLIS);
        });
  }

  /** Returns whether the report was taken; a node that has no answer must tell everything, too. */
  boolean hear(NodeReport report) {
    return leads && load.accept(report, events.nowMillis());
  }

  /** What was decided since the last call. */
  Done takeDone() {
    Done taken = done;
    done = new Done();
    return taken;
  }

  long decisions() {
    return decisions;
  }

  /** Of copies. */
  long moves() {
    return moves;
  }

  /** That were changed. */
  long leaders() {
    return leaders;
  }

  /** Of the copies that were moved because of load. */
  long loadBytes() {
    return loadBytes;
  }

  long cpuNanos() {
    return cpuNanos;
  }

  private void look() {
    events.in(LOOK_MILLIS, this::look);
    lookNow();
  }

  /** As once a second, but now: something has just become possible. */
  void lookNow() {
    if (knownVersion != cluster.nodesVersion()) {
      knownVersion = cluster.nodesVersion();
      events.in(DETECTION_MILLIS, this::learnNodes);
    }
    if (all.isEmpty()) {
      learnNodes();
    }
    if (!leads) {
      return;
    }
    long before = threads.getCurrentThreadCpuTime();
    Plan plan = balancer.look(cluster.image(), load, all, alive, events.nowMillis());
    cpuNanos += threads.getCurrentThreadCpuTime() - before;
    decisions += plan.decisions().size();
    int delay = 0;
    for (Decision decision : plan.decisions()) {
      delay++; // One after the other.
      if (!cluster.hasFaults || random.nextInt(LOST) > 0) {
        events.in(delay, () -> carryOut(decision));
      }
    }
  }

  private void learnNodes() {
    Set<String> joined = new HashSet<>();
    Set<String> up = new HashSet<>();
    for (Node node : cluster.nodes.values()) {
      if (node.hasJoined) {
        joined.add(node.id);
        if (node.isUp) {
          up.add(node.id);
        }
      }
    }
    all = Set.copyOf(joined);
    alive = Set.copyOf(up);
  }

  private void carryOut(Decision decision) {
    if (!cluster.apply(decision.change()).hasDone()) {
      return; // Something else was faster.
    }
    switch (decision) {
      case Decision.Move move -> {
        long bytes = move.to().isEmpty() ? 0 : cluster.partition(move.partitionId()).bytes;
        done.bytes.merge(move.due(), bytes, Long::sum);
        done.moves.merge(move.due(), 1, Integer::sum);
        moves++;
        loadBytes += move.due() == Due.LOAD ? bytes : 0;
        cluster.carryOut(move.partitionId());
      }
      case Decision.Lead lead -> {
        done.leaders++;
        leaders++;
      }
      case Decision.Cancel cancel -> done.cancelled++;
    }
  }
}
