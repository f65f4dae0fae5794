package io.tideline.server.service.repair;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.v1.ClusterEventKind;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.Router;
import io.tideline.server.clock.Periodic;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.event.EventLog;
import io.tideline.server.health.FailingWork;
import io.tideline.server.health.Work;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.routing.Stores;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs the partitions that this node leads and that lack their {@link RepairOrder}'s stamp, and
 * then stamps them. Progress is kept only in memory: after a split or an election, a partition's
 * repair begins again.
 *
 * <p>Threading: one thread of its own, with one page under way.
 */
public final class Repairer implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Repairer.class);

  private static final long POLL_MILLIS = 500;

  /** For a partition that does not answer. The node's stop may wait so long. */
  private static final long WAIT_MILLIS_MAX = 5_000;

  /** Elections and splits fail a few steps; so many in a row are worth a warning. */
  private static final int FAILURES_TO_WARN = 20;

  private record Key(long partitionId, long stamp) {}

  private static final class Task {
    final Walk walk;
    int failures;

    Task(Walk walk) {
      this.walk = walk;
    }
  }

  private final Catalog catalog;
  private final Router router;
  private final Stores stores;
  private final EventLog events;
  private final Inspections inspections;
  private final RepairStatus status;
  private final FailingWork failing;
  private final CallMemory memory;
  private final Map<Key, Task> tasks = new ConcurrentHashMap<>();
  private final Periodic polls;
  private volatile boolean isStopped;

  /** Starts the thread. */
  public Repairer(
      Catalog catalog,
      Router router,
      Stores stores,
      EventLog events,
      Inspections inspections,
      RepairStatus status,
      FailingWork failing,
      CallMemory memory,
      Scheduler scheduler) {
    this.catalog = catalog;
    this.router = router;
    this.stores = stores;
    this.events = events;
    this.inspections = inspections;
    this.status = status;
    this.failing = failing;
    this.memory = memory;
    this.polls =
        scheduler.repeat(
            Thread.ofPlatform().daemon().name("delivery-repair"),
            POLL_MILLIS,
            POLL_MILLIS,
            this::poll);
  }

  /** Begins no further page. */
  public void stop() {
    isStopped = true;
  }

  @Override
  public void close() {
    stop();
    polls.close();
  }

  private void poll() throws InterruptedException {
    if (catalog.image().activeVersion().isBelowFloor()) {
      return;
    }
    Set<Key> due = new HashSet<>();
    for (StoreDescriptor conversations : catalog.image().stores()) {
      Optional<RepairOrder> order = RepairOrder.of(conversations, catalog);
      if (order.isPresent()) {
        repairLed(order.get(), due);
      }
    }
    tasks.keySet().retainAll(due);
    status.forgetEndedPartitions();
  }

  private void repairLed(RepairOrder order, Set<Key> due) throws InterruptedException {
    for (StoreDescriptor store : order.stores()) {
      for (PartitionDescriptor descriptor : store.partitions()) {
        Partition led =
            status.mayNeedRepair(order, store, descriptor)
                ? router.route(descriptor).filter(Partition::leads).orElse(null)
                : null;
        if (led == null) {
          continue;
        }
        Key key = new Key(descriptor.partitionId(), order.stamp());
        due.add(key);
        Task task = tasks.computeIfAbsent(key, _ -> new Task(walkOf(store, order)));
        Work.Task work = Work.DELIVERY_REPAIR.of("partition " + key.partitionId, key);
        try {
          while (!isStopped && led.leads() && step(task.walk, order, store, descriptor, led)) {
            task.failures = 0;
            failing.ended(work);
          }
          failing.ended(work);
        } catch (InterruptedException e) {
          throw e;
        } catch (Exception e) {
          // A failure's own text may name a conversation.
          String cause =
              e instanceof FailureException refused
                  ? refused.failure().reason().name()
                  : e.getClass().getSimpleName();
          failing.failed(work, cause, () -> tasks.containsKey(key));
          if (++task.failures == FAILURES_TO_WARN) {
            LOG.warn("the repair of partition {} is held up, and is retried", key.partitionId, e);
          }
        }
      }
    }
  }

  private Walk walkOf(StoreDescriptor store, RepairOrder order) {
    if (store.storeId() == order.conversations().storeId()) {
      return store.facts().getMembershipRepairs() > 0
          ? new RosterWalk(stores, order.hasLostWrites())
          : new ConversationWalk();
    }
    return store.storeId() == order.inboxes().storeId()
        ? new InboxWalk(inspections)
        : new MembershipWalk(inspections);
  }

  private void report(Walk walk, StoreDescriptor store, PartitionDescriptor partition) {
    if (!walk.report().isEmpty()) {
      String text =
          "the repair of partition %d of %s %s"
              .formatted(partition.partitionId(), store.name(), walk.report());
      LOG.warn(text);
      events.add(
          events.now(ClusterEventKind.CLUSTER_EVENT_KIND_STORE, text).setStore(store.name()));
    }
  }

  /** Whether another step is due at once. */
  private boolean step(
      Walk walk,
      RepairOrder order,
      StoreDescriptor store,
      PartitionDescriptor descriptor,
      Partition partition)
      throws Exception {
    CallContext context = new CallContext(null, WAIT_MILLIS_MAX, memory);
    try {
      OptionalLong missing = status.missingStamp(order, store, descriptor, context);
      if (missing.isEmpty()) {
        return false;
      }
      Walk.Progress progress = walk.step(partition, order.conversations(), context);
      if (progress == Walk.Progress.DONE) {
        report(walk, store, descriptor);
        DeliveryWrite stamp =
            DeliveryWrite.newBuilder().setRepairedStamp(missing.getAsLong()).build();
        Walk.write(partition, List.of(stamp), context);
        LOG.info(
            "partition {} of store {} is checked for delivery",
            descriptor.partitionId(),
            store.name());
      }
      return progress == Walk.Progress.MOVED;
    } finally {
      context.releaseAll();
    }
  }
}
