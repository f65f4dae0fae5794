package io.tideline.server.controller;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.CatalogLog;
import io.tideline.server.catalog.PartitionRouter;
import io.tideline.server.clock.Backoff;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.clock.Timeout;
import io.tideline.server.cluster.Members;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.partition.CatalogFollower;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Brings the options of stores to their partitions, through the partitions' logs.
 *
 * <p>Threading: safe for many threads, which it blocks.
 */
final class OptionsDelivery {

  /** A new partition is led within tens of milliseconds, a thousand take longer: pauses grow. */
  private static final long RETRY_STEP_MILLIS = 5;

  private final Catalog catalog;
  private final PartitionRouter router;
  private final PartitionHost partitions;
  private final Members members;
  private final Scheduler scheduler;

  OptionsDelivery(
      Catalog catalog,
      PartitionRouter router,
      PartitionHost partitions,
      Members members,
      Scheduler scheduler) {
    this.scheduler = scheduler;
    this.catalog = catalog;
    this.router = router;
    this.partitions = partitions;
    this.members = members;
  }

  /**
   * Has the partitions that are not this node's alone take their options, wherever they are led;
   * returns when all have, so all take writes. This node's own have them, unless they were sealed.
   */
  void await(StoreDescriptor store) throws IOException, InterruptedException {
    await(
        store,
        store.partitions().stream()
            .filter(
                partition ->
                    !members.isOnlySelf(partition.replicas())
                        || partitions.lacksOptions(partition.partitionId()))
            .toList());
  }

  /** As above, of some of the store's partitions. */
  void await(StoreDescriptor store, List<PartitionDescriptor> partitionsOfStore)
      throws IOException, InterruptedException {
    Command command = new Command.SetOptions(CatalogFollower.optionsOf(store));
    Timeout deadline = scheduler.after(CatalogLog.READY_SECONDS, TimeUnit.SECONDS);
    List<Future<?>> asked = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (PartitionDescriptor partition : partitionsOfStore) {
        asked.add(
            threads.submit(
                () -> {
                  await(partition, command, deadline);
                  return null;
                }));
      }
    }
    for (Future<?> one : asked) {
      try {
        one.get();
      } catch (ExecutionException e) {
        throw e.getCause() instanceof IOException io ? io : new IOException(e.getCause());
      }
    }
  }

  /** Setting options twice does no harm, so an unknown outcome is simply tried again. */
  private void await(PartitionDescriptor partition, Command command, Timeout deadline)
      throws IOException, InterruptedException, ExecutionException {
    WriteOutcome<CommandResult> outcome = router.routed(partition).execute(command).get();
    Backoff backoff = Backoff.linear(scheduler, RETRY_STEP_MILLIS, CatalogLog.READY_RETRY_MILLIS);
    while (!(outcome instanceof WriteOutcome.Applied)) {
      if (isSplit(outcome)) {
        List<PartitionDescriptor> successors = successors(partition.partitionId());
        for (PartitionDescriptor successor : successors) {
          await(successor, command, deadline);
        }
        if (!successors.isEmpty()) {
          return;
        }
      }
      if (deadline.isExpired()) {
        throw new IOException(
            "partition " + partition.partitionId() + " takes no writes: " + outcome);
      }
      backoff.pause();
      outcome = router.routed(partition).execute(command).get();
    }
  }

  /**
   * What has taken the place of a partition that was split; empty if this node does not know yet.
   */
  private List<PartitionDescriptor> successors(long partitionId) {
    return catalog
        .image()
        .storeOf(partitionId)
        .flatMap(store -> store.formerPartition(partitionId))
        .map(PartitionDescriptor::successors)
        .orElse(List.of());
  }

  private static boolean isSplit(WriteOutcome<CommandResult> outcome) {
    return outcome instanceof WriteOutcome.Refused<CommandResult>(Refusal refusal)
        && refusal.reason() == Refusal.Reason.SPLIT;
  }
}
