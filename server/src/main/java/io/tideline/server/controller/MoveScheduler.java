package io.tideline.server.controller;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.balance.Balancer;
import io.tideline.manager.balance.ClusterLoad;
import io.tideline.manager.balance.Decision;
import io.tideline.manager.balance.Plan;
import io.tideline.server.catalog.CatalogLog;
import io.tideline.server.catalog.CatalogReplica;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.cluster.CallPeriod;
import io.tideline.server.cluster.Members;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the catalog changed as the {@link Balancer} decides: where copies are, and who leads. Works
 * where the catalog is led; a new leader gives silent nodes their time once more.
 *
 * <p>Threading: safe for many threads; one looks at a time, and waits for the catalog.
 */
final class MoveScheduler {

  private static final Logger LOG = LoggerFactory.getLogger(MoveScheduler.class);

  private final CatalogLog log;
  private final CatalogReplica replica;
  private final Members members;
  private final ClusterLoad load;
  private final Supplier<Duration> replaceAfter;
  private final MonotonicClock clock;
  private final AtomicBoolean looking = new AtomicBoolean();

  /** What it knows of the cluster; null while another node leads the catalog. */
  private volatile @Nullable Balancer balancer;

  private volatile long balancerReplaceAfterMillis;

  private volatile Plan last = Plan.NONE;
  private volatile Set<String> lost = Set.of();

  /** When this node began to lead the catalog. */
  private long leadsSinceMillis;

  /**
   * @param load what nodes tell
   * @param replaceAfter how long a node is silent before its copies are made elsewhere; 0 for ever
   */
  MoveScheduler(
      CatalogLog log,
      CatalogReplica replica,
      Members members,
      ClusterLoad load,
      Supplier<Duration> replaceAfter,
      MonotonicClock clock) {
    this.log = log;
    this.replica = replica;
    this.members = members;
    this.load = load;
    this.replaceAfter = replaceAfter;
    this.clock = clock;
  }

  /** Forgets everything: another node leads the catalog. */
  void stopLeading() {
    if (balancer != null) {
      balancer = null;
      last = Plan.NONE;
      lost = Set.of();
      load.clear();
    }
  }

  /** What the last look gave; nothing where the catalog is not led. */
  Plan last() {
    return last;
  }

  /** As {@link Balancer#lost}. */
  Set<String> lost() {
    return lost;
  }

  /** Begins what is due, if this node leads the catalog and is not alone. */
  void decide() {
    List<String> alive = replica.aliveNodes();
    if (!members.isAlone() && !alive.isEmpty()) {
      look(replica.image(), members.ids(), alive);
    }
  }

  /**
   * Begins what is due.
   *
   * @param all ids of all nodes
   * @param alive ids of those that run
   */
  private void look(CatalogImage image, Collection<String> all, Collection<String> alive) {
    if (!looking.compareAndSet(false, true)) {
      return; // The next one knows more.
    }
    try {
      Balancer present = balancer;
      long now = clock.millis();
      long replaceAfterMillis = replaceAfter.get().toMillis();
      // With another patience it begins anew, as a new leader of the catalog does.
      if (present == null || replaceAfterMillis != balancerReplaceAfterMillis) {
        present = new Balancer(replaceAfterMillis);
        balancerReplaceAfterMillis = replaceAfterMillis;
        balancer = present;
        leadsSinceMillis = now;
      }
      Plan plan = present.look(image, load, all, serving(alive, now), now);
      last = plan;
      lost = present.lost();
      carryOut(plan);
    } finally {
      looking.set(false);
    }
  }

  /**
   * Those that do more than run: a node that hangs while it starts has no working copies, though
   * its groups answer.
   */
  private Collection<String> serving(Collection<String> alive, long now) {
    long silenceMillis = ClusterLoad.REPORT_MILLIS_MAX + (CallPeriod.factor(members) - 1) * 1_000L;
    return now - leadsSinceMillis < silenceMillis
        ? alive // They have had no time to report.
        : alive.stream().filter(node -> load.hasHeard(node, now - silenceMillis)).toList();
  }

  /** All at once, so that they share entries of the log; returns when the catalog has answered. */
  private void carryOut(Plan plan) {
    if (plan.decisions().isEmpty()) {
      return;
    }
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("decision-", 0).factory())) {
      for (Decision decision : plan.decisions()) {
        LOG.info("{}: {}", decision, decision.reason());
        threads.execute(() -> carryOut(decision));
      }
    }
  }

  private void carryOut(Decision decision) {
    try {
      // Refused, or lost: the next look finds things as they are, and decides anew.
      var _ = log.change(decision.change().toBuilder());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
