package io.tideline.server.service.changes;

import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.tideline.lsm.ReadView;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ChangeRange;
import io.tideline.proto.internal.v1.ConsumerShare;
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
import java.util.Optional;
import java.util.function.ToDoubleFunction;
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

  private static final int FAILURES_SHOWN = 10;

  /** A handler that fails for less may just wait for a service that restarts. */
  private static final long FAILING_MILLIS_MAX = 5_000;

  private static final long BUSY_MILLIS_MAX = 5 * 60_000;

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
              .setOwner(state.getOwner())
              .addAllFailures(
                  state.getSharesList().stream()
                      .filter(ConsumerShare::hasFailure)
                      .map(ConsumerShare::getFailure)
                      .limit(FAILURES_SHOWN)
                      .toList())
              .setBusyMs(
                  state.getBusySinceMsMap().entrySet().stream()
                      .filter(busy -> state.getWorkersOrDefault(busy.getKey(), 0) > nowMillis)
                      .mapToLong(busy -> Math.max(0, nowMillis - busy.getValue()))
                      .max()
                      .orElse(0))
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

  /** Of the consumers that are stuck, or have used up half of the retention. */
  public List<String> warnings() {
    return samples.stream()
        .flatMap(
            one ->
                problem(one)
                    .map(
                        text ->
                            "consumer %s of store %s %s"
                                .formatted(one.consumer.getName(), one.store, text))
                    .stream())
        .toList();
  }

  /** It names no timeline and no error, for more accounts see health than may read the store. */
  private Optional<String> problem(Sample sample) {
    ConsumerStatus consumer = sample.consumer;
    String names = sample.store + " " + consumer.getName();
    if (consumer.getExpired()) {
      return Optional.of(
          "has missed changes; run `tideline consumer delete %s`, and begin it with a snapshot"
              .formatted(names));
    } else if (failingMillis(consumer) > FAILING_MILLIS_MAX) {
      return Optional.of(
          "waits for a handler that has failed for %d s; `tideline consumer list %s` names the event, and `tideline consumer skip %s` leaves it out"
              .formatted(failingMillis(consumer) / 1000, sample.store, names));
    } else if (consumer.getBusyMs() > BUSY_MILLIS_MAX) {
      return Optional.of(
          "has a worker that has been in one page for %d s, and holds up its shares; restart it"
              .formatted(consumer.getBusyMs() / 1000));
    } else if (consumer.getLagMs() > sample.retentionMillis / 2) {
      return Optional.of(
          "is %d s behind, and changes are kept for %d s; start workers, or delete it"
              .formatted(consumer.getLagMs() / 1000, sample.retentionMillis / 1000));
    }
    return Optional.empty();
  }

  private long failingMillis(ConsumerStatus consumer) {
    return consumer.getFailuresList().stream()
        .mapToLong(one -> clock.millis() - one.getSinceMs())
        .max()
        .orElse(0);
  }

  public void bindTo(NodeMetrics metrics) {
    MultiGauge lags =
        MultiGauge.builder("tideline.consumer.lag")
            .description(
                "Age of the oldest position that a consumer of a change stream has committed")
            .baseUnit("seconds")
            .register(metrics.registry());
    MultiGauge troubled =
        MultiGauge.builder("tideline.consumer.troubled")
            .description(
                "1 while a consumer's handler fails or hangs, or it has used up half of the retention")
            .register(metrics.registry());
    metrics.beforeScrape(
        () -> {
          lags.register(rows(one -> one.consumer.getLagMs() / 1000.0), true);
          troubled.register(rows(one -> problem(one).isPresent() ? 1 : 0), true);
        });
  }

  private List<MultiGauge.Row<?>> rows(ToDoubleFunction<Sample> value) {
    return samples.stream()
        .<MultiGauge.Row<?>>map(
            one ->
                MultiGauge.Row.of(
                    Tags.of("store", one.store, "consumer", one.consumer.getName()),
                    value.applyAsDouble(one)))
        .toList();
  }

  @Override
  public void close() {
    sampling.close();
  }
}
