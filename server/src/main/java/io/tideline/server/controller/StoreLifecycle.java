package io.tideline.server.controller;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.AlterStore;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.CreateStore;
import io.tideline.proto.internal.v1.DropStore;
import io.tideline.proto.internal.v1.RecoverStore;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.catalog.CatalogLog;
import io.tideline.server.catalog.Changed;
import io.tideline.server.health.FailingWork;
import io.tideline.server.health.Work;
import io.tideline.server.partition.CatalogFollower;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.Admission;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, alters, drops, recovers and deletes stores.
 *
 * <p>Creating a store is three steps: it is registered as CREATING, its partitions are opened, it
 * becomes LIVE. A crash between them is made good at the next start, by going on from where it
 * stood. Dropping hides the store; after the grace period its data is deleted and then it is
 * forgotten, each step again resumed after a crash.
 *
 * <p>Threading: one change after the other; each blocks its thread.
 */
final class StoreLifecycle {

  /** A store that is in the making for so long was left by a node that stopped. */
  private static final long ABANDONED_MILLIS = 2 * CatalogLog.READY_SECONDS * 1_000;

  private static final Logger LOG = LoggerFactory.getLogger(StoreLifecycle.class);

  private final CatalogLog log;
  private final PartitionHost partitions;
  private final CatalogFollower follower;
  private final OptionsDelivery options;
  private final Admission admission;
  private final Supplier<Duration> dropGrace;
  private final FailingWork failing;
  private final InstantSource clock;

  StoreLifecycle(
      CatalogLog log,
      PartitionHost partitions,
      CatalogFollower follower,
      OptionsDelivery options,
      Admission admission,
      Supplier<Duration> dropGrace,
      FailingWork failing,
      InstantSource clock) {
    this.failing = failing;
    this.log = log;
    this.partitions = partitions;
    this.follower = follower;
    this.options = options;
    this.admission = admission;
    this.dropGrace = dropGrace;
    this.clock = clock;
  }

  /** As {@link Controller#createStore}, on the nodes that the request names. */
  WriteOutcome<Changed> create(CreateStore placed) throws InterruptedException {
    Refusal refusal = admission.nodeRefusal();
    if (refusal != null) {
      return new WriteOutcome.Refused<>(refusal);
    }
    if (placed.getNodesCount() == 0) {
      return new WriteOutcome.Refused<>(
          Refusal.of(
              Refusal.Reason.UNAVAILABLE, "no node has the disks that the store asks for", 0));
    }
    WriteOutcome<Changed> registered =
        log.change(CatalogChange.newBuilder().setCreateStore(placed));
    if (registered instanceof WriteOutcome.Applied<Changed> applied
        && isRolledBack(applied.result())) {
      return new WriteOutcome.Refused<>(
          Refusal.of(
              Refusal.Reason.UNAVAILABLE,
              "store "
                  + placed.getName()
                  + " could not be made and was rolled back; the nodes' logs say why",
              0));
    }
    Optional<StoreDescriptor> creating =
        Changed.storeOf(registered).filter(store -> store.state() == StoreState.CREATING);
    return creating.isPresent() ? makeLive(creating.get()) : registered;
  }

  /** Whether another node has given the creation up, and the store is forgotten here by now. */
  private static boolean isRolledBack(Changed creation) {
    return creation.outcome().hasDone()
        && creation.outcome().getDone().getState() == StoreState.CREATING
        && creation.store().isEmpty();
  }

  /** As {@link Controller#alterStore}. */
  WriteOutcome<Changed> alter(AlterStore request) throws InterruptedException {
    return whenServed(
        log.change(CatalogChange.newBuilder().setAlterStore(request)),
        "the options are stored, but not all partitions use them");
  }

  /** As {@link Controller#recoverStore}. */
  WriteOutcome<Changed> recover(RecoverStore request) throws InterruptedException {
    return whenServed(
        log.change(CatalogChange.newBuilder().setRecoverStore(request)),
        "the store is recovered, but not all partitions serve yet");
  }

  /** The outcome of a change, once all partitions of its store take writes with its options. */
  private WriteOutcome<Changed> whenServed(WriteOutcome<Changed> outcome, String otherwise)
      throws InterruptedException {
    if (Changed.storeOf(outcome).isPresent()) {
      StoreDescriptor store = Changed.storeOf(outcome).get();
      try {
        follower.open(List.of(store), partitions::openUnlessFailed);
        options.await(store);
      } catch (IOException e) {
        LOG.warn("store {}: {}", store.name(), otherwise, e);
        return new WriteOutcome.Unknown<>(otherwise + ": " + e.getMessage());
      }
    }
    return outcome;
  }

  /** As {@link Controller#purgeStore}. */
  WriteOutcome<Changed> purge(long storeId) throws InterruptedException {
    WriteOutcome<Changed> outcome = log.change(CatalogChange.newBuilder().setPurgeStore(storeId));
    Optional<StoreDescriptor> purging = Changed.storeOf(outcome);
    if (purging.isPresent()) {
      delete(purging.get());
    }
    return outcome;
  }

  /** As {@link Controller#dropStore}. */
  WriteOutcome<Changed> drop(DropStore request) throws InterruptedException {
    WriteOutcome<Changed> outcome = log.change(CatalogChange.newBuilder().setDropStore(request));
    Changed.storeOf(outcome).ifPresent(follower::close);
    return outcome;
  }

  /** As {@link Controller#dataKeptUntilMillis}. */
  long dataKeptUntilMillis(StoreDescriptor dropped) {
    return dropped.dropTimeMillis() + dropGrace.get().toMillis();
  }

  /** Whether {@link #lookAfter} has something to do. */
  boolean isDue(CatalogImage image) {
    return image.stores().stream().anyMatch(store -> isReapable(store) || isAbandoned(store));
  }

  /** Deletes what was dropped long enough ago, and finishes what was left half made. */
  void lookAfter(CatalogImage image) throws InterruptedException {
    for (StoreDescriptor store : image.stores()) {
      if (isReapable(store)) {
        delete(store);
      } else if (isAbandoned(store)) {
        goOn(store);
      }
    }
  }

  void goOn(StoreDescriptor creating) throws InterruptedException {
    LOG.info("resuming the creation of store {} after a node stopped", creating.name());
    WriteOutcome<Changed> outcome = makeLive(creating);
    if (Changed.storeOf(outcome).isEmpty()) {
      LOG.warn("store {} was not created: {}", creating.name(), outcome);
    }
  }

  private boolean isAbandoned(StoreDescriptor store) {
    return store.state() == StoreState.CREATING
        && clock.millis() >= store.createTimeMillis() + ABANDONED_MILLIS;
  }

  private boolean isReapable(StoreDescriptor store) {
    return switch (store.state()) {
      case PURGING -> true;
      case DROPPED -> clock.millis() >= dataKeptUntilMillis(store);
      case CREATING, RESTORING, LIVE, UNRECOGNIZED -> false;
    };
  }

  private void delete(StoreDescriptor store) throws InterruptedException {
    if (store.state() == StoreState.DROPPED
        && Changed.storeOf(log.change(CatalogChange.newBuilder().setPurgeStore(store.storeId())))
            .isEmpty()) {
      return;
    }
    try {
      follower.destroy(store);
      log.change(CatalogChange.newBuilder().setForgetStore(store.storeId()));
      LOG.info("store {} (id {}) is deleted", store.name(), store.storeId());
    } catch (IOException e) {
      LOG.warn("store {} is not deleted yet and will be tried again", store.name(), e);
      failing.failed(
          Work.STORE_DELETION.of("store " + store.name(), store.storeId()),
          e.toString(),
          () -> log.leads() && log.stored().find(store.storeId()).isPresent());
    }
  }

  /** Several nodes may be at it, if the request was repeated: the first to get there counts. */
  private WriteOutcome<Changed> makeLive(StoreDescriptor creating) throws InterruptedException {
    WriteOutcome<Changed> ended;
    String problem;
    try {
      follower.open(List.of(creating), partitions::open);
      options.await(creating);
      ended = log.change(CatalogChange.newBuilder().setStoreReady(creating.storeId()));
      problem = "was rolled back by another node while it was created";
    } catch (IOException e) {
      LOG.warn("store {} cannot be created and is rolled back", creating.name(), e);
      ended = log.change(CatalogChange.newBuilder().setPurgeStore(creating.storeId()));
      problem = "could not be made: " + e.getMessage();
    }
    boolean live =
        Changed.storeOf(ended).filter(store -> store.state() == StoreState.LIVE).isPresent();
    return ended instanceof WriteOutcome.Applied && !live
        ? new WriteOutcome.Refused<>(
            Refusal.of(Refusal.Reason.UNAVAILABLE, "store " + creating.name() + " " + problem, 0))
        : ended;
  }
}
