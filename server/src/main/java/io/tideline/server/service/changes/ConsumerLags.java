package io.tideline.server.service.changes;

import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.tideline.lsm.ReadView;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ChangeRange;
import io.tideline.proto.internal.v1.ConsumerState;
import io.tideline.proto.v1.ConsumerStatus;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.Router;
import io.tideline.server.clock.Periodic;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.command.changes.ConsumerRecords;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.replica.Freshness;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.ReadOutcome;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells how far consumers are behind. A store's metrics and warnings come from the node that leads
 * its first partition.
 *
 * <p>Threading: safe for many threads; it samples on one of its own.
 */
public final class ConsumerLags implements AutoCloseable {

  private static final long SAMPLE_MILLIS = 2_000;

  private static final Logger LOG = LoggerFactory.getLogger(ConsumerLags.class);

  private record Sample(String store, long retentionMillis, ConsumerStatus consumer) {}

  private final Catalog catalog;
  private final Router router;
  private final InstantSource clock;
  private final Periodic sampling;

  /** Written by the sampling thread. */
  private volatile List<Sample> samples = List.of();

  /** Starts the thread. */
  public ConsumerLags(Catalog catalog, Router router, InstantSource clock, Scheduler scheduler) {
    this.catalog = catalog;
    this.router = router;
    this.clock = clock;
    this.sampling =
        scheduler.repeat(
            Thread.ofVirtual().name("consumer-lags"), SAMPLE_MILLIS, SAMPLE_MILLIS, this::sample);
  }

  /**
   * @param view of the store's first partition
   */
  static List<ConsumerStatus> describe(StoreDescriptor store, ReadView view, long nowMillis)
      throws IOException {
    List<ConsumerStatus> consumers = new ArrayList<>();
    for (String name : ConsumerRecords.names(view)) {
      ConsumerState state = ConsumerRecords.read(view, name).orElseThrow();
      List<ChangeRange> ranges =
          state.getSharesList().stream()
              .flatMap(share -> share.getPosition().getRangesList().stream())
              .toList();
      ChangeRange slowest =
          ranges.stream()
              .min(Comparator.comparingLong(ChangeRange::getCompleteTimeMs))
              .orElseThrow();
      long lagMillis = Math.max(0, nowMillis - slowest.getCompleteTimeMs());
      consumers.add(
          ConsumerStatus.newBuilder()
              .setName(name)
              .setWorkers(
                  (int)
                      state.getWorkersMap().values().stream()
                          .filter(end -> end > nowMillis)
                          .count())
              .setShares(state.getSharesCount())
              .setLagMs(lagMillis)
              .setInSnapshot(ranges.stream().anyMatch(ChangeRange::hasSnapshot))
              .setSlowestPartitionId(PartitionChanges.partitionOf(store, slowest).partitionId())
              .setExpired(
                  !Positions.isOf(state.getShares(0).getPosition(), store)
                      || lagMillis
                          > Positions.retentionMillis(slowest, store.options().getChanges()))
              .build());
    }
    return consumers;
  }

  private void sample() {
    List<Sample> found = new ArrayList<>();
    for (StoreDescriptor store : catalog.list(false)) {
      if (store.options().hasChanges()) {
        router
            .route(store.partitions().getFirst())
            .filter(Partition::leads)
            .ifPresent(first -> sample(store, first, found));
      }
    }
    samples = found;
  }

  private void sample(StoreDescriptor store, Partition first, List<Sample> found) {
    if (first.read(Freshness.LEASE).join() instanceof ReadOutcome.Ready(ReadView view)) {
      try (view) {
        for (ConsumerStatus consumer : describe(store, view, clock.millis())) {
          found.add(
              new Sample(store.name(), store.options().getChanges().getRetentionMs(), consumer));
        }
      } catch (IOException e) {
        LOG.warn("the consumers of store {} cannot be read: {}", store.name(), e.toString());
      }
    }
  }

  /** Of the consumers that have used up half of the retention. */
  public List<String> warnings() {
    return samples.stream()
        .filter(
            one -> one.consumer.getExpired() || one.consumer.getLagMs() > one.retentionMillis / 2)
        .map(ConsumerLags::warning)
        .toList();
  }

  private static String warning(Sample sample) {
    String name = sample.consumer.getName();
    String problem =
        sample.consumer.getExpired()
            ? "has missed changes; run `tideline consumer delete %s %s`, and begin it with a snapshot"
                .formatted(sample.store, name)
            : "is %d s behind, and changes are kept for %d s; start workers, or delete it"
                .formatted(sample.consumer.getLagMs() / 1000, sample.retentionMillis / 1000);
    return "consumer " + name + " of store " + sample.store + " " + problem;
  }

  public void bindTo(NodeMetrics metrics) {
    MultiGauge lags =
        MultiGauge.builder("tideline.consumer.lag")
            .description(
                "Age of the oldest position that a consumer of a change stream has committed")
            .baseUnit("seconds")
            .register(metrics.registry());
    metrics.beforeScrape(
        () ->
            lags.register(
                samples.stream().<MultiGauge.Row<?>>map(ConsumerLags::row).toList(), true));
  }

  private static MultiGauge.Row<?> row(Sample sample) {
    return MultiGauge.Row.of(
        Tags.of("store", sample.store, "consumer", sample.consumer.getName()),
        sample.consumer.getLagMs() / 1000.0);
  }

  @Override
  public void close() {
    sampling.close();
  }
}
