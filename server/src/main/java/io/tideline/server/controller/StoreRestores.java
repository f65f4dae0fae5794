package io.tideline.server.controller;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BeginRestore;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.RestoredStores;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.catalog.CatalogLog;
import io.tideline.server.catalog.Changed;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.clock.Timeout;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The catalog's side of restores: registers their stores as RESTORING, makes them live together,
 * and purges those of a restore that has ended otherwise.
 *
 * <p>Only the node that runs a restore can finish it. That node renews a lease in the catalog, and
 * purges the stores of restores that it does not run any more, also after a restart. If it stays
 * away, the catalog's leader purges them when the lease has ended.
 *
 * <p>Threading: safe for many threads, which it blocks.
 */
public final class StoreRestores {

  /** Longer than a restart of the catalog's leader and several elections. */
  static final long LEASE_MILLIS = 60_000;

  private static final long RENEW_MILLIS = LEASE_MILLIS / 4;

  private static final Logger LOG = LoggerFactory.getLogger(StoreRestores.class);

  private final CatalogLog log;
  private final OptionsDelivery options;
  private final String self;
  private final InstantSource clock;
  private final Scheduler scheduler;

  /** Ids of the restores that run on this node, which their stores have as request id. */
  private final Set<String> running = ConcurrentHashMap.newKeySet();

  private final AtomicBoolean isLooking = new AtomicBoolean();

  StoreRestores(
      CatalogLog log,
      OptionsDelivery options,
      String self,
      InstantSource clock,
      Scheduler scheduler) {
    this.log = log;
    this.options = options;
    this.self = self;
    this.clock = clock;
    this.scheduler = scheduler;
  }

  /** Begins a restore on this node. The caller closes it. */
  public Restore begin() {
    Restore restore = new Restore("restore-" + UUID.randomUUID());
    running.add(restore.id);
    return restore;
  }

  /** The stores of one restore. Confined to one thread. */
  public final class Restore implements AutoCloseable {
    private final String id;
    private final RestoredStores.Builder stores = RestoredStores.newBuilder();

    private Restore(String id) {
      this.id = id;
    }

    /** Registers a store, whose partitions are then to be seeded. */
    public WriteOutcome<Changed> register(BeginRestore store) throws InterruptedException {
      BeginRestore.Builder begin = store.toBuilder();
      begin.getStoreBuilder().setRequestId(id);
      begin.getRestoreBuilder().setNodeId(self);
      WriteOutcome<Changed> outcome = persist(CatalogChange.newBuilder().setBeginRestore(begin));
      Changed.storeOf(outcome).ifPresent(made -> stores.addStoreIds(made.storeId()));
      return outcome;
    }

    /** Returns when all partitions of a seeded store take writes. */
    public void awaitWritable(StoreDescriptor store) throws IOException, InterruptedException {
      options.await(store);
    }

    /** Makes a change of the catalog that may be repeated, until its outcome is known. */
    public WriteOutcome<Changed> persist(CatalogChange.Builder change) throws InterruptedException {
      Timeout deadline = scheduler.after(CatalogLog.READY_SECONDS, TimeUnit.SECONDS);
      WriteOutcome<Changed> worst = log.change(change);
      while (!(worst instanceof WriteOutcome.Applied) && !deadline.isExpired()) {
        scheduler.sleep(CatalogLog.READY_RETRY_MILLIS);
        WriteOutcome<Changed> next = log.change(change);
        // A refusal says nothing of an earlier attempt.
        if (!(worst instanceof WriteOutcome.Unknown && next instanceof WriteOutcome.Refused)) {
          worst = next;
        }
      }
      return worst;
    }

    /**
     * Makes all its stores live, or none.
     *
     * @param lastErasureMillis from cluster version 0.8 the outcome is invalid unless this is still
     *     the time of the cluster's last erasure
     */
    public WriteOutcome<Changed> end(long lastErasureMillis) throws InterruptedException {
      RestoredStores.Builder end = stores.clone();
      if (log.stored().activeVersion().isAtLeast(ClusterVersion.V0_8)) {
        end.setLastErasureMs(lastErasureMillis);
      }
      return persist(CatalogChange.newBuilder().setEndRestore(end));
    }

    /** Gives up the stores that are not live. Their names are free if the catalog answers. */
    @Override
    public void close() {
      running.remove(id);
      // An interrupt has cancelled the restore, and not this.
      boolean isInterrupted = Thread.interrupted();
      try {
        for (StoreDescriptor store : restoring(log.stored())) {
          if (store.facts().getRequestId().equals(id)) {
            purge(store, "its restore has failed");
          }
        }
      } catch (InterruptedException e) {
        isInterrupted = true; // The next look purges them.
      }
      if (isInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Whether {@link #look} may have something to do. */
  boolean isDue(CatalogImage image) {
    return !restoring(image).isEmpty();
  }

  /**
   * Renews the leases of this node's restores, and purges what nobody restores any more.
   *
   * @param leads whether this node leads the catalog
   */
  void look(boolean leads) throws InterruptedException {
    if (!isLooking.compareAndSet(false, true)) {
      return;
    }
    try {
      RestoredStores.Builder renewed = RestoredStores.newBuilder();
      for (StoreDescriptor store : restoring(log.stored())) {
        String node = store.facts().getRestore().getNodeId();
        long ageMillis = clock.millis() - store.facts().getRestore().getRenewTimeMs();
        if (!node.equals(self)) {
          if (leads && ageMillis >= LEASE_MILLIS) {
            purge(store, "node " + node + ", which restored it, is gone");
          }
        } else if (!running.contains(store.facts().getRequestId())) {
          purge(store, "its restore has ended");
        } else if (ageMillis >= RENEW_MILLIS) {
          renewed.addStoreIds(store.storeId());
        }
      }
      if (renewed.getStoreIdsCount() > 0) {
        log.change(CatalogChange.newBuilder().setRenewRestore(renewed));
      }
    } finally {
      isLooking.set(false);
    }
  }

  private static List<StoreDescriptor> restoring(CatalogImage image) {
    return image.stores().stream().filter(store -> store.state() == StoreState.RESTORING).toList();
  }

  private void purge(StoreDescriptor store, String why) throws InterruptedException {
    if (Changed.storeOf(log.change(CatalogChange.newBuilder().setPurgeStore(store.storeId())))
        .isPresent()) {
      LOG.info("the unfinished store {} is deleted: {}", store.name(), why);
    }
  }
}
