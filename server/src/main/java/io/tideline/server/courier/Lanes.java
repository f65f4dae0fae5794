package io.tideline.server.courier;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.server.clock.Scheduler;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** All lanes of a node, and the bound on what they have in flight. */
final class Lanes {
  /** Lanes that are down do not count, or a few of them would stop all others. */
  private static final long IN_FLIGHT_BYTES_MAX = 16L << 20;

  private final Scheduler scheduler;
  private final Map<Long, Lane> byPartition = new HashMap<>();

  /** Those with work; the one that has sent last is last. */
  private final LinkedHashSet<Lane> active = new LinkedHashSet<>();

  Lanes(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  Lane of(StoreDescriptor store, PartitionDescriptor partition) {
    return byPartition.computeIfAbsent(
        partition.partitionId(), id -> new Lane(store.name(), id, scheduler));
  }

  /** Forgets the lanes that none of these routes leads to. */
  void retain(Collection<Route> routes) {
    Set<Long> used = new HashSet<>();
    for (Route route : routes) {
      if (route.isOpen()) {
        route.inboxStore().partitions().forEach(it -> used.add(it.partitionId()));
        route.membershipStore().partitions().forEach(it -> used.add(it.partitionId()));
      }
    }
    byPartition.keySet().retainAll(used);
  }

  void enqueue(Leg leg, Step step) {
    leg.lane.enqueue(leg, step);
    active.add(leg.lane);
  }

  /** Has each lane that can send one batch. Returns when there will be more to send. */
  long send(Step step) {
    long bytes = 0;
    for (Lane lane : active) {
      bytes += lane.isDown(step.nowMillis) ? 0 : lane.bytesInFlight();
    }
    for (Lane lane : List.copyOf(active)) {
      if (bytes < IN_FLIGHT_BYTES_MAX && lane.dueMillis() <= step.nowMillis) {
        lane.send(step);
        bytes += lane.bytesInFlight();
        active.addLast(lane);
      }
    }
    step.reviewChanged();
    active.removeIf(Lane::isIdle);
    long due = Long.MAX_VALUE;
    for (Lane lane : active) {
      due = Math.min(due, lane.dueMillis());
    }
    return bytes < IN_FLIGHT_BYTES_MAX ? due : Long.MAX_VALUE;
  }

  /** Tells each source how its lanes are doing. */
  void reportTo(Collection<Source> sources, Step step) {
    Map<Source, String> problems = new HashMap<>();
    Map<Source, Long> queuedMillis = new HashMap<>();
    active.forEach(lane -> lane.report(step.nowMillis, problems, queuedMillis));
    for (Source source : sources) {
      source.noteLanes(
          problems.getOrDefault(source, ""), queuedMillis.getOrDefault(source, 0L), step);
    }
  }
}
