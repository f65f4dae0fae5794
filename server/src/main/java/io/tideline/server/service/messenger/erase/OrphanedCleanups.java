package io.tideline.server.service.messenger.erase;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.EndedErasure;
import io.tideline.proto.internal.v1.ErasureChange;
import io.tideline.proto.internal.v1.OpenCleanup;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Timeout;
import io.tideline.server.erasure.Eraser;
import io.tideline.server.service.admin.ClusterNodes;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.routing.DeliveryStores;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the open cleanups that are this node's to finish: its own, as after a restart, and as the
 * catalog's leader those of silent nodes. Two nodes may work on one, for each step may be repeated.
 *
 * <p>Threading: confined to the thread that polls.
 */
public final class OrphanedCleanups {

  /** A job that has failed would most likely fail again. */
  private static final long RETRY_SECONDS = 60;

  private static final Logger LOG = LoggerFactory.getLogger(OrphanedCleanups.class);

  private final String nodeId;
  private final Catalog catalog;
  private final Handlers handlers;
  private final Eraser eraser;
  private final ClusterNodes cluster;
  private final MonotonicClock clock;
  private final Map<OpenCleanup, Timeout> pauses = new HashMap<>();

  public OrphanedCleanups(
      String nodeId,
      Catalog catalog,
      Handlers handlers,
      Eraser eraser,
      ClusterNodes cluster,
      MonotonicClock clock) {
    this.nodeId = nodeId;
    this.catalog = catalog;
    this.handlers = handlers;
    this.eraser = eraser;
    this.cluster = cluster;
    this.clock = clock;
  }

  void resume(CleanupJobs jobs) throws InterruptedException {
    if (catalog.image().activeVersion().isBelowFloor()) {
      return; // Older members would apply its steps in another way.
    }
    List<OpenCleanup> all = catalog.image().erasures().settings().getCleanupsList();
    pauses
        .entrySet()
        .removeIf(pause -> pause.getValue().isExpired() || !all.contains(pause.getKey()));
    List<OpenCleanup> due =
        all.stream()
            .filter(open -> open.getNodeId().equals(nodeId) || !pauses.containsKey(open))
            .toList();
    boolean looksAtOthers =
        eraser.isInCharge() && due.stream().anyMatch(open -> !open.getNodeId().equals(nodeId));
    List<String> answering = looksAtOthers ? cluster.answering() : List.of();
    for (OpenCleanup open : due) {
      if (open.getNodeId().equals(nodeId)
          || (looksAtOthers && !answering.contains(open.getNodeId()))) {
        resume(open, jobs);
      } else {
        jobs.failures().handedBack(open);
      }
    }
  }

  private void resume(OpenCleanup open, CleanupJobs jobs) {
    Optional<StoreDescriptor> conversations = unpurged(open.getConversationStoreId());
    Optional<StoreDescriptor> last = unpurged(open.getStoreId());
    if (conversations.isEmpty() || last.isEmpty()) {
      var _ =
          eraser.change(
              ErasureChange.newBuilder()
                  .setGiveUpCleanup(
                      EndedErasure.newBuilder()
                          .setStoreId(open.getStoreId())
                          .setRequestId(open.getLast().getRequestId())));
      return;
    }
    List<StoreDescriptor> targets =
        conversations.get().deliveryTargets().stream()
            .flatMap(name -> catalog.find(name).stream())
            .toList();
    if (conversations.get().state() != StoreState.LIVE
        || last.get().state() != StoreState.LIVE
        || targets.size() < 2) {
      pauses.remove(open);
      jobs.failures().lacksStores(open);
      return; // It goes on when the dropped store is recovered.
    }
    jobs.failures().hasStores(open);
    if (pauses.putIfAbsent(open, clock.after(RETRY_SECONDS, TimeUnit.SECONDS)) != null) {
      return;
    }
    try {
      DeliveryStores stores =
          new DeliveryStores(conversations.get(), targets.getFirst(), targets.getLast());
      jobs.resume(
          new Cleanup(handlers, stores, open.getLast(), open.hasUser() ? open.getUser() : null));
    } catch (FailureException refused) {
      jobs.failures().failed(open, refused.failure());
      LOG.warn(
          "an erasure in store {} is put off: {}",
          conversations.get().name(),
          refused.failure().reason());
    }
  }

  private Optional<StoreDescriptor> unpurged(long storeId) {
    return catalog.find(storeId).filter(store -> store.state() != StoreState.PURGING);
  }
}
