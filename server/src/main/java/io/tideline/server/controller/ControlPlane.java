package io.tideline.server.controller;

import io.tideline.server.catalog.CatalogLog;
import io.tideline.server.catalog.CatalogParts;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.cluster.Joins;
import io.tideline.server.cluster.LoadReceiver;
import io.tideline.server.cluster.Peers;
import io.tideline.server.health.FailingWork;
import io.tideline.server.partition.CatalogFollower;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.Admission;
import java.io.IOException;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The controller of one node, wired: what callers, the node's timer and other nodes may use of it.
 *
 * <p>Lifetime: {@link #stop} comes before the node's replicas close.
 *
 * <p>Threading: safe for many threads.
 */
public final class ControlPlane {

  private static final Logger LOG = LoggerFactory.getLogger(ControlPlane.class);

  private final ControllerThreads threads;
  private final CatalogLog log;
  private final CatalogFollower follower;
  private final Workflows workflows;
  private final Controller controller;
  private final ControlLoop loop;

  /**
   * @param clock the time that has surely passed
   */
  public ControlPlane(
      ControllerSettings settings,
      CatalogParts parts,
      PartitionHost partitions,
      CatalogFollower follower,
      Peers peers,
      Admission admission,
      FailingWork failing,
      InstantSource clock,
      Scheduler monotonic) {
    this.threads = new ControllerThreads(failing);
    this.log = parts.log();
    this.follower = follower;
    this.workflows =
        Workflows.wire(
            settings,
            parts,
            partitions,
            follower,
            peers,
            admission,
            threads,
            failing,
            clock,
            monotonic);
    this.controller =
        new Controller(parts.catalog(), log, peers.members(), admission, threads, workflows);
    this.loop =
        new ControlLoop(
            parts.replica(),
            parts.router(),
            partitions,
            follower,
            peers.members(),
            controller,
            workflows,
            threads,
            clock);
  }

  public Controller controller() {
    return controller;
  }

  public ControlLoop loop() {
    return loop;
  }

  /** Checks at the start that this node runs on its newest disk. */
  public OwnDisk disk() {
    return workflows.disk();
  }

  /** Registers restored stores, and makes them live. */
  public StoreRestores restores() {
    return workflows.restores();
  }

  /** Takes nodes into the cluster. */
  public Joins joins() {
    return workflows.joins();
  }

  /** Receives the load reports of all nodes. */
  public LoadReceiver reports() {
    return workflows.reports();
  }

  /** As {@link io.tideline.server.cluster.Merges#make}. */
  public CompletableFuture<Boolean> makeMerged(long mergedPartitionId) {
    return log.current()
        .thenApplyAsync(
            isCurrent -> {
              try {
                return isCurrent && workflows.merges().makeAlone(mergedPartitionId);
              } catch (IOException e) {
                LOG.debug("partition {} is not made here yet", mergedPartitionId, e);
                return false;
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
              }
            },
            threads.work());
  }

  /** Finishes the change under way, if it can; takes no more. */
  public void stop() {
    follower.stop();
    threads.stop();
  }
}
