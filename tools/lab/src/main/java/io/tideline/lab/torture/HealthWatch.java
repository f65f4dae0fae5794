package io.tideline.lab.torture;

import io.tideline.client.ClusterHealth;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.lab.torture.HealthChecker.Cause;
import io.tideline.server.health.Diagnosis;
import io.tideline.tools.node.LocalCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Asks the nodes in turn for the cluster's health, and has a {@link HealthChecker} judge the
 * answers. Every node must report each planted cause, and must say HEALTHY in the end.
 *
 * <p>Threading: {@link #begins} and {@link #healed} are confined. Lifetime: it asks from its
 * creation until {@link #finish} or {@link #close}.
 */
final class HealthWatch implements Nemesis.Observer, AutoCloseable {

  /** Of the nodes, so that they tell of a planted cause within seconds. */
  static final String SETTING = "health.patience_ms=5s";

  private static final Duration PAUSE = Duration.ofMillis(500);
  private static final Duration CALL_MAX = Duration.ofSeconds(10);

  /** For a node to answer at all, to notice what takes time, and to recover. */
  private static final Duration AWAIT_MAX = Duration.ofSeconds(150);

  private record Hit(Cause cause, String node) {}

  private final TortureCluster cluster;
  private final Tally tally;
  private final LongSupplier nanoClock;
  private final HealthChecker checker = new HealthChecker();
  private final Map<Integer, TidelineClient> clients = new ConcurrentHashMap<>();
  private final Actors actors;

  /** By the fault under way. */
  private final List<Hit> hits = new ArrayList<>();

  /** Confined to the actor. */
  private int turn;

  /**
   * @param tally gets the findings, and counts answers and reported causes
   */
  HealthWatch(TortureCluster cluster, Tally tally, LongSupplier nanoClock) {
    this.cluster = cluster;
    this.tally = tally;
    this.nanoClock = nanoClock;
    this.actors = new Actors(tally);
    actors.start("health", PAUSE, this::askNext);
  }

  private void askNext() {
    List<Integer> members = cluster.members();
    var _ = ask(members.get(turn++ % members.size()));
  }

  /** Empty if the node is in trouble. */
  private Optional<ClusterHealth> ask(int node) {
    TidelineClient client =
        clients.computeIfAbsent(
            node, _ -> cluster.client(cluster.endpoint(node)).deadline(CALL_MAX).build());
    long begun = nanoClock.getAsLong();
    ClusterHealth health;
    try {
      health = client.admin().health(Diagnosis.LAG_MAX_DEFAULT);
    } catch (TidelineException e) {
      if (!ChatCalls.isTrouble(e)) {
        throw e;
      }
      return Optional.empty();
    }
    tally.add("answers", 1);
    for (String problem : checker.unexplained(problems(health), begun)) {
      find(node, "has a problem without a cause: " + problem);
    }
    return Optional.of(health);
  }

  private static List<String> problems(ClusterHealth health) {
    return health.problems().stream().map(ClusterHealth.Problem::what).toList();
  }

  void plant(Cause cause, String subject) {
    checker.plant(cause, subject);
  }

  void remove(Cause cause, String subject) {
    checker.remove(cause, subject, nanoClock.getAsLong());
  }

  @Override
  public void begins(Fault fault, int node) {
    Hit hit = new Hit(Cause.of(fault), LocalCluster.nodeId(node));
    hits.add(hit);
    plant(hit.cause(), hit.node());
  }

  /** Health asks all nodes anew, so already the first answer must tell. */
  @Override
  public void isSilent(int silent) {
    if (!cluster.members().contains(silent)) {
      return; // It may have left by now.
    }
    String id = LocalCluster.nodeId(silent);
    throughEach(
        node -> {
          if (node != silent) {
            require(node, _ -> true, health -> reports(health, Cause.AWAY, id), id + " is silent");
          }
        });
    tally.add("silent_nodes", 1);
  }

  /** Waits until every node reports a cause that stays until it is removed. */
  void awaitReport(Cause cause, String subject) {
    Predicate<ClusterHealth> tells = health -> reports(health, cause, subject);
    String word = cause.name().toLowerCase(Locale.ROOT);
    throughEach(node -> require(node, tells, tells, "there is this " + word + ": " + subject));
    tally.add(word + "s", 1);
  }

  private static boolean reports(ClusterHealth health, Cause cause, String subject) {
    return health.state() != ClusterHealth.State.HEALTHY
        && HealthChecker.reports(problems(health), cause, subject);
  }

  @Override
  public void healed() {
    hits.forEach(hit -> remove(hit.cause(), hit.node()));
    hits.clear();
  }

  @Override
  public List<String> finish() {
    Predicate<ClusterHealth> isWell = health -> health.state() == ClusterHealth.State.HEALTHY;
    throughEach(node -> require(node, isWell, isWell, "all is healed"));
    actors.close();
    return tally.examples();
  }

  /**
   * Asks until an answer counts, which must then be right.
   *
   * @param fact what the answer should say, for people
   */
  private void require(
      int node, Predicate<ClusterHealth> counts, Predicate<ClusterHealth> isRight, String fact) {
    long begun = nanoClock.getAsLong();
    Optional<ClusterHealth> last;
    try {
      last = ask(node);
      while (last.filter(counts).isEmpty() && nanoClock.getAsLong() - begun < AWAIT_MAX.toNanos()) {
        Thread.sleep(PAUSE);
        last = ask(node);
      }
    } catch (InterruptedException | RuntimeException e) {
      find(node, "could not be asked: " + e);
      return;
    }
    if (last.filter(isRight).isEmpty()) {
      String said = last.map(health -> health.state() + " " + problems(health)).orElse("nothing");
      find(node, "misses that " + fact + "; it says " + said);
    }
  }

  private void throughEach(IntConsumer question) {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      cluster.members().forEach(node -> threads.execute(() -> question.accept(node)));
    }
  }

  private void find(int node, String what) {
    tally.find("health through " + LocalCluster.nodeId(node) + " " + what);
  }

  @Override
  public void close() {
    actors.close();
    clients.values().forEach(TidelineClient::close);
  }
}
