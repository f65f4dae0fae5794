package io.tideline.server.controller;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.catalog.CatalogReplica;
import io.tideline.server.catalog.PartitionRouter;
import io.tideline.server.cluster.Members;
import io.tideline.server.partition.CatalogFollower;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings this node's partitions in line with the catalog, and starts the steps of workflows that
 * are due. Where this node leads the catalog, that includes the work for the whole cluster.
 *
 * <p>Threading: {@link #resume} first; then {@link #followChange} and {@link #tick} by one thread.
 * The steps run on the {@link ControllerThreads}.
 */
public final class ControlLoop {

  private static final Logger LOG = LoggerFactory.getLogger(ControlLoop.class);

  private final CatalogReplica catalog;
  private final PartitionRouter router;
  private final PartitionHost partitions;
  private final CatalogFollower follower;
  private final Members members;
  private final Controller controller;
  private final Workflows workflows;
  private final ControllerThreads threads;
  private final InstantSource clock;

  ControlLoop(
      CatalogReplica catalog,
      PartitionRouter router,
      PartitionHost partitions,
      CatalogFollower follower,
      Members members,
      Controller controller,
      Workflows workflows,
      ControllerThreads threads,
      InstantSource clock) {
    this.catalog = catalog;
    this.router = router;
    this.partitions = partitions;
    this.follower = follower;
    this.members = members;
    this.controller = controller;
    this.workflows = workflows;
    this.threads = threads;
    this.clock = clock;
  }

  /** Makes this node's partitions what the catalog says. Called once, before anything is served. */
  public void resume() throws IOException, InterruptedException {
    CatalogImage image = catalog.image();
    follower.startWith(image);
    Collection<StoreDescriptor> all = image.stores();
    follower.open(
        all.stream().filter(store -> store.state() == StoreState.LIVE).toList(),
        (partition, options, isNew) -> {
          // One that is still being made keeps no node from starting: tick() opens it.
          if (!partition.members().isArrivingOn(members.self().nodeId())) {
            partitions.openUnlessDamaged(partition, options, isNew);
          }
        });
    if (members.isAlone()) {
      // Other nodes may not take calls yet, so in their company tick() sees to it. Those that
      // were dropped stay closed; tick() deletes them when it is time.
      for (StoreDescriptor store : all) {
        if (store.state() == StoreState.CREATING) {
          workflows.stores().goOn(store);
        }
      }
      for (Step due :
          workflows.merges().lookAfter(catalog.image(), partitions.replicas(), false, List::of)) {
        due.run();
      }
      // Deletes what a crash has left of partitions that were split or merged.
      follower.follow(catalog.image());
    }
  }

  /**
   * Does at once what a change of the catalog asks for: makes this node's partitions what it says,
   * and takes the next steps of moves and splits. Called soon after a change; returns at once.
   *
   * @param changed what is different since the last call; empty if nobody can say
   */
  public void followChange(CatalogImage image, Optional<CatalogImage.Changed> changed) {
    if (!members.isAlone() && !threads.isStopped()) {
      // All partitions are gone through, and most changes are about other nodes.
      if (changed.isEmpty()
          || changed.get().partitions().stream().anyMatch(id -> isHere(image, id))) {
        follower.follow(image);
        carryOnMoves(image);
      }
      if (catalog.leads()) {
        workflows.splitUpkeep().look(image);
      }
    }
  }

  /**
   * Opens and closes what changed, and where this node leads the catalog, deletes what was dropped
   * long enough ago and finishes what was left half made. Called every second or so; returns at
   * once.
   *
   * @param awake all partitions here that were used or have changed since the last call
   */
  public void tick(List<PartitionReplica> awake) {
    CatalogImage image = catalog.image();
    if (!members.isAlone()) {
      follower.follow(image);
      router.retain(image);
    }
    if (threads.isStopped()) {
      return;
    }
    controller.raiseVersionIfDue();
    workflows.heat().look(image, awake);
    threads.start(() -> splitIfDue(awake));
    threads.start(() -> workflows.reports().look(image, awake));
    if (workflows.diskMoves().arePossible()) {
      threads.start(() -> workflows.diskMoves().look(image));
    }
    if (workflows.restores().isDue(image)) {
      threads.start(() -> workflows.restores().look(catalog.leads()));
    }
    if (!members.isAlone()) {
      workflows.labels().labelIfDue(image);
      if (workflows.disk().isUntold()) {
        threads.start(workflows.disk()::tellOfFirst);
      }
      carryOnMoves(image);
    }
    workflows
        .merges()
        .lookAfter(image, awake, catalog.leads(), catalog::aliveNodes)
        .forEach(threads::start);
    boolean mayMerge = catalog.leads() && image.isBalanced();
    if (workflows.coldMerges().poll(mayMerge)) {
      threads.start(workflows.coldMerges()::look);
    }
    if (!catalog.leads()) {
      workflows.scheduler().stopLeading();
      workflows.group().stopLeading();
      workflows.reports().stopLeading();
      return;
    }
    Set<String> lost = workflows.scheduler().lost();
    workflows.labels().listNodesIfDue(image, lost);
    if (workflows.group().isDue(image.nodes(), lost)) {
      catalog
          .replica()
          .ifPresent(
              here -> threads.start(() -> workflows.group().look(image.nodes(), lost, here)));
    }
    threads.start(workflows.scheduler()::decide);
    endBalancePauseIfDue(image);
    workflows.splitUpkeep().look(image);
    if (workflows.stores().isDue(image)) {
      var _ =
          threads.submitInOrder(
              () -> {
                workflows.stores().lookAfter(catalog.image());
                return new WriteOutcome.Unknown<>("no caller");
              });
    }
  }

  private boolean isHere(CatalogImage image, long partitionId) {
    String self = members.self().nodeId();
    return partitions.find(partitionId).isPresent()
        || image.partition(partitionId).filter(one -> one.isOn(self)).isPresent();
  }

  private void carryOnMoves(CatalogImage image) {
    image.changing().stream()
        .filter(workflows.moves()::isDue)
        .forEach(partition -> threads.start(() -> workflows.moves().carryOn(partition)));
  }

  /** Reads the indexes of a large partition, which the thread of {@link #tick} must not. */
  private void splitIfDue(Collection<PartitionReplica> awake) {
    workflows
        .splits()
        .due(awake)
        .ifPresent(
            due -> {
              var _ = controller.splitPartition(due);
            });
  }

  private void endBalancePauseIfDue(CatalogImage image) {
    long until = image.nodes().getBalanceOffUntilMs();
    if (until > 0 && clock.millis() >= until) {
      LOG.info("balance is switched on again: the time for which it was off is over");
      var _ = controller.change(CatalogChange.newBuilder().setEndBalancePause(until));
    }
  }
}
