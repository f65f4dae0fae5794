package io.tideline.server.courier;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.tideline.proto.v1.PartitionBacklog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/**
 * The series of each store with delivery. They count the partitions that this node leads.
 *
 * <p>Threading: safe for many threads.
 */
final class CourierMetrics {
  private final Dispatcher dispatcher;
  private final MeterRegistry registry;

  /** Guarded by this. */
  private final Map<String, List<Meter>> byStore = new HashMap<>();

  CourierMetrics(Dispatcher dispatcher, MeterRegistry registry) {
    this.dispatcher = dispatcher;
    this.registry = registry;
  }

  synchronized void followStores() {
    Set<String> stores = Set.copyOf(dispatcher.sentRows().keySet());
    byStore.forEach(
        (store, meters) -> {
          if (!stores.contains(store)) {
            meters.forEach(registry::remove);
          }
        });
    byStore.keySet().retainAll(stores);
    stores.forEach(store -> byStore.computeIfAbsent(store, this::register));
  }

  private List<Meter> register(String store) {
    return List.of(
        Gauge.builder(
                "tideline.delivery.backlog.entries",
                () -> backlogs(store).mapToLong(PartitionBacklog::getEntries).sum())
            .description("Entries that wait for delivery")
            .tag("store", store)
            .register(registry),
        Gauge.builder(
                "tideline.delivery.lag",
                () ->
                    backlogs(store).mapToLong(PartitionBacklog::getLagMs).max().orElse(0) / 1_000.0)
            .description("How long the oldest undelivered work has waited")
            .baseUnit("seconds")
            .tag("store", store)
            .register(registry),
        FunctionCounter.builder(
                "tideline.delivery.rows",
                dispatcher,
                it -> it.sentRows().getOrDefault(store, new LongAdder()).sum())
            .description("Entries sent to inboxes, including repetitions that they drop")
            .tag("store", store)
            .register(registry));
  }

  private Stream<PartitionBacklog> backlogs(String store) {
    return dispatcher.sources().values().stream()
        .filter(source -> source.route.store().name().equals(store))
        .map(source -> source.walk.backlog());
  }
}
