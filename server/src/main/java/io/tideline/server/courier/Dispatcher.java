package io.tideline.server.courier;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandTraits;
import io.tideline.server.health.FailingWork;
import io.tideline.server.health.Work;
import io.tideline.server.replica.ChangeListener;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The courier without its thread: follows stores and leaderships, and moves all work on in steps.
 *
 * <p>Threading: one thread calls {@link #step}. Any thread may call the other methods.
 */
final class Dispatcher implements ChangeListener {
  private static final Logger LOG = LoggerFactory.getLogger(Dispatcher.class);

  /** How often leaderships, lanes and held reactions are looked at. */
  private static final long TICK_MILLIS = 200;

  /** The same, while no store has delivery. */
  private static final long UNUSED_TICK_MILLIS = 1_000;

  /** After a start from what is settled, the same defect would be met within this time. */
  private static final long DEFECT_MILLIS = 15_000;

  final Mailbox mailbox = new Mailbox();

  private final Cluster cluster;
  private final FailingWork failing;
  private final Scheduler scheduler;
  private final Residents residents;
  private final Intake intake;
  private final Map<Long, Source> sources = new ConcurrentHashMap<>();
  private final Map<Long, FieldRelay> relays = new ConcurrentHashMap<>();
  private final Map<String, LongAdder> sentRows = new ConcurrentHashMap<>();

  /** The conversation partitions to ask in this step, once however many elections there were. */
  private final Set<Long> toRelease = new HashSet<>();

  private Lanes lanes;

  /** Written by the stepping thread. */
  private volatile List<StoreDescriptor> stores = List.of();

  /** By store id. An unchanged route stays the same object. */
  private Map<Long, Route> routes = Map.of();

  private long tickMillis = Long.MIN_VALUE;

  Dispatcher(
      Cluster cluster, FailingWork failing, Scheduler scheduler, int weightMax, int quietWrites) {
    this.intake = new Intake(quietWrites);
    this.failing = failing;
    this.cluster = cluster;
    this.scheduler = scheduler;
    this.residents = new Residents(weightMax);
    this.lanes = new Lanes(scheduler);
  }

  Map<Long, Source> sources() {
    return Collections.unmodifiableMap(sources);
  }

  /** As of the last step. */
  List<StoreDescriptor> stores() {
    return stores;
  }

  /** Has every store with delivery, by name. */
  Map<String, LongAdder> sentRows() {
    return Collections.unmodifiableMap(sentRows);
  }

  @Override
  public void applied(long partitionId, List<Command> commands) {
    FieldRelay relay = relays.get(partitionId);
    if (relay != null) {
      relay.applied(commands);
    }
    Source source = sources.get(partitionId);
    if (source == null || commands.isEmpty()) {
      return; // A new source begins with a walk.
    }
    if (CommandTraits.erasesTimelines(commands.getFirst())) {
      replaced(partitionId); // No settlement may bring an erased name back into the log.
    } else if (intake.news.add(source, commands)) {
      mailbox.wake();
    }
  }

  /** A new leader of inboxes may lack hints, so it asks for the copies. */
  @Override
  public void elected(long partitionId, long term) {
    mailbox.post(
        step -> {
          for (Route route : routes.values()) {
            if (route.isOpen()
                && route.hasHints()
                && route.inboxStore().partition(partitionId).isPresent()) {
              route.store().partitions().forEach(it -> toRelease.add(it.partitionId()));
            }
          }
        });
  }

  @Override
  public void released(long partitionId) {
    if (sources.containsKey(partitionId)) {
      mailbox.post(intake::takeAll);
    }
  }

  @Override
  public void replaced(long partitionId) {
    if (sources.containsKey(partitionId)) {
      mailbox.post(
          step -> {
            close(partitionId, step);
            findSources(step);
          });
    }
  }

  @Override
  public void split(long partitionId, List<Long> successors) {
    replaced(partitionId);
  }

  void await(Waiter waiter) {
    mailbox.post(
        step -> {
          if (!sources.containsKey(waiter.partitionId())) {
            findSources(step);
          }
          Source source = sources.get(waiter.partitionId());
          if (source == null) {
            waiter.done().complete(false);
          } else {
            source.look(waiter.conversation(), waiter, step);
          }
        });
  }

  /** Does what can be done now. Returns the milliseconds until the next step, unless mail comes. */
  long step() {
    List<Consumer<Step>> tasks = mailbox.take();
    try (Step step = new Step(cluster, mailbox, lanes, residents, scheduler.millis())) {
      try {
        return Math.max(step.nowMillis, work(tasks, step)) - step.nowMillis;
      } catch (RuntimeException defect) {
        LOG.error("delivery has failed, and starts again from what is settled", defect);
        failing.failedFor(
            Work.DELIVERY.of("its partitions"), defect.getClass().getSimpleName(), DEFECT_MILLIS);
        List.copyOf(sources.keySet()).forEach(id -> close(id, step));
        relays.clear();
        lanes = new Lanes(scheduler);
        tickMillis = step.nowMillis + UNUSED_TICK_MILLIS;
        return UNUSED_TICK_MILLIS;
      }
    }
  }

  private long work(List<Consumer<Step>> tasks, Step step) {
    boolean ticks = followCatalog() || step.nowMillis >= tickMillis;
    if (ticks) {
      tickMillis = step.nowMillis + (routes.isEmpty() ? UNUSED_TICK_MILLIS : TICK_MILLIS);
      findSources(step);
      sources.values().forEach(source -> source.tick(step));
      tickRelays(step);
    }
    tasks.forEach(task -> task.accept(step));
    toRelease.forEach(cluster::releaseDeliveries);
    toRelease.clear();
    long next = Math.min(tickMillis, intake.takeIfDue(step));
    for (Source source : sources.values()) {
      try {
        source.walk.advanceIfDue(step);
      } catch (IOException | RuntimeException e) {
        source.failed(e, step);
      }
      next = Math.min(next, source.walk.dueMillis());
    }
    step.reviewChanged();
    next = Math.min(next, lanes.send(step));

    sources.values().forEach(source -> source.settlements.sendIfDue(step));
    if (ticks) {
      lanes.reportTo(sources.values(), step);
    }
    return next;
  }

  /** Returns whether the catalog has changed. */
  private boolean followCatalog() {
    List<StoreDescriptor> present = cluster.stores();
    List<StoreDescriptor> before = stores;
    stores = present;
    if (present.equals(before)) {
      return false;
    }
    Map<String, StoreDescriptor> byName = new HashMap<>();
    stores.forEach(store -> byName.put(store.name(), store));
    Map<Long, Route> found = new HashMap<>();
    for (StoreDescriptor store : stores) {
      if (store.options().hasDelivery() && !store.clusterVersion().isBelowFloor()) {
        Route route = Route.of(store, byName);
        Route known = routes.get(store.storeId());
        found.put(store.storeId(), known != null && known.isLike(route) ? known : route);
      }
    }
    routes = found;
    lanes.retain(found.values());
    sentRows.keySet().retainAll(found.values().stream().map(it -> it.store().name()).toList());
    return true;
  }

  private void findSources(Step step) {
    Set<Long> lost = new HashSet<>(sources.keySet());
    for (StoreDescriptor store : stores) {
      Route route = routes.get(store.storeId());
      if (route == null) {
        continue;
      }
      LongAdder rows = sentRows.computeIfAbsent(store.name(), _ -> new LongAdder());
      for (PartitionDescriptor partition : store.partitions()) {
        long id = partition.partitionId();
        long term = cluster.ledTerm(id);
        if (term == 0) {
          continue;
        }
        lost.remove(id);
        Source known = sources.get(id);
        if (known == null || known.term != term || !known.route.equals(route)) {
          close(id, step);
          sources.put(id, new Source(id, term, route, intake.news, rows, failing));
        }
      }
    }
    lost.forEach(id -> close(id, step));
  }

  private void tickRelays(Step step) {
    Set<Long> led = new HashSet<>();
    for (Route route : routes.values()) {
      if (!route.isOpen()) {
        continue;
      }
      for (PartitionDescriptor partition : route.membershipStore().partitions()) {
        long term = cluster.ledTerm(partition.partitionId());
        if (term != 0 && led.add(partition.partitionId())) {
          relays
              .compute(
                  partition.partitionId(),
                  (id, known) ->
                      known != null && known.term == term && known.route.equals(route)
                          ? known
                          : new FieldRelay(id, term, route, failing))
              .tick(step);
        }
      }
    }
    relays.keySet().retainAll(led);
  }

  private void close(long partitionId, Step step) {
    Source source = sources.remove(partitionId);
    if (source != null) {
      source.close(step);
    }
  }
}
