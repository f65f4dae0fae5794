package io.tideline.lab.torture;

import io.tideline.client.NodeInfo;
import io.tideline.client.TidelineClient;
import io.tideline.lab.torture.HealthChecker.Cause;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Grows and shrinks a cluster, by a step between each two faults. The oldest nodes leave first, so
 * that their data must move. A fault meets each removal while it is under way.
 *
 * <p>Threading: confined.
 */
final class Resizing implements Torture.Errand {

  private static final Duration REMOVAL_MAX = Duration.ofMinutes(5);

  /** At once: one for each zone. */
  private static final int JOINS_MAX = 3;

  private record Removal(int node, Thread thread) {}

  private final TortureCluster cluster;
  private final Queue<Integer> sizes;
  private final Optional<HealthWatch> health;
  private final Consumer<String> diary;
  private final List<String> findings = new ArrayList<>();
  private Optional<Removal> removal = Optional.empty();

  /**
   * @param sizes numbers of nodes that the cluster is to have, one after the other
   */
  Resizing(
      TortureCluster cluster,
      List<Integer> sizes,
      Optional<HealthWatch> health,
      Consumer<String> diary) {
    this.cluster = cluster;
    this.sizes = new ArrayDeque<>(sizes);
    this.health = health;
    this.diary = diary;
  }

  /** How many nodes it takes in all, since none comes back. */
  static int machines(int founders, List<Integer> sizes) {
    int machines = founders;
    int before = founders;
    for (int size : sizes) {
      machines += Math.max(0, size - before);
      before = size;
    }
    return machines;
  }

  @Override
  public boolean goesOn() {
    return !sizes.isEmpty() && findings.isEmpty();
  }

  @Override
  public void step() throws IOException, InterruptedException {
    if (removal.isPresent() && !hasEnded(removal.get())) {
      return;
    }
    removal = Optional.empty();
    if (cluster.size() == sizes.element()) {
      checkMembers(sizes.remove());
    }
    if (!goesOn()) {
      return;
    }
    List<Integer> members = cluster.members();
    if (members.size() < sizes.element()) {
      int first = members.getLast() + 1;
      int count = Math.min(JOINS_MAX, sizes.element() - members.size());
      List<Integer> nodes = IntStream.range(first, first + count).boxed().toList();
      health.ifPresent(watch -> nodes.forEach(node -> watch.begins(Fault.JOIN, node)));
      cluster.add(nodes);
      nodes.forEach(node -> diary.accept(LocalCluster.nodeId(node) + " has joined"));
    } else if (members.size() > sizes.element()) {
      int node = members.getFirst();
      health.ifPresent(watch -> watch.plant(Cause.LEAVING, LocalCluster.nodeId(node)));
      removal = Optional.of(new Removal(node, cluster.beginRemoval(node, diary)));
    }
  }

  private boolean hasEnded(Removal under) throws InterruptedException {
    String id = LocalCluster.nodeId(under.node());
    if (!under.thread().join(REMOVAL_MAX)) {
      under.thread().interrupt();
      findings.add(id + " has not left within " + REMOVAL_MAX.toSeconds() + " s of calm");
      return false;
    }
    health.ifPresent(watch -> watch.remove(Cause.LEAVING, id));
    return true;
  }

  private void checkMembers(int size) {
    try (TidelineClient client =
        cluster.client(cluster.endpoints()).deadline(Operations.DEADLINE).build()) {
      List<NodeInfo> nodes = client.admin().nodes();
      String replicas =
          nodes.stream()
              .map(node -> node.nodeId() + " " + node.replicaCount())
              .collect(Collectors.joining(", "));
      diary.accept("the cluster has " + nodes.size() + " nodes, with these replicas: " + replicas);
      if (nodes.size() != size) {
        findings.add("the cluster should have " + size + " nodes, but has " + replicas);
      }
    }
  }

  @Override
  public List<String> finish() {
    return List.copyOf(findings);
  }
}
