package io.tideline.server.service.admin;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.RestorePlan;
import io.tideline.server.backup.restore.Shortfall;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.clock.Backoff;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.clock.Timeout;
import io.tideline.server.job.Job;
import io.tideline.server.job.Job.Progress;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.repair.RepairStatus;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Waits until restored conversations, inboxes and memberships agree again. Holds no state. */
public final class RestoredDelivery {

  private static final long POLL_MILLIS = 200;

  /** For the next partition to finish. The repair goes on without the restore. */
  private static final long PATIENCE_MINUTES = 5;

  private final Catalog catalog;
  private final RepairStatus status;
  private final Scheduler monotonic;

  public RestoredDelivery(Catalog catalog, RepairStatus status, Scheduler monotonic) {
    this.catalog = catalog;
    this.status = status;
    this.monotonic = monotonic;
  }

  /** Returns the plan, with a warning for each conversation store that is not repaired. */
  RestorePlan await(RestorePlan plan, Outbound out, Job<?> job) throws Exception {
    List<String> restored =
        plan.getStoresList().stream().map(one -> one.getStore().getName()).toList();
    RestorePlan.Builder result = plan.toBuilder();
    for (StoreDescriptor store : catalog.list(false)) {
      DeliveryOptions delivery = store.options().getDelivery();
      List<String> names =
          List.of(store.name(), delivery.getInboxStore(), delivery.getMembershipStore());
      if (!store.options().hasDelivery() || Collections.disjoint(names, restored)) {
        continue;
      }
      List<String> missing = names.stream().filter(name -> catalog.find(name).isEmpty()).toList();
      if (!missing.isEmpty()) {
        result.addWarnings(
            "store %s cannot deliver until you restore or create %s, and its users cannot sync or list"
                .formatted(store.name(), String.join(" and ", missing)));
        continue;
      }
      job.report(Progress.of("comparing inboxes and memberships with " + store.name()));
      if (!awaitRepair(store.name(), out)) {
        result.addWarnings(
            "the inboxes and memberships of store %s %s, and may show recalled messages. `tideline messenger backlog` tells when that has ended"
                .formatted(store.name(), Shortfall.UNREPAIRED.phrase()));
      }
    }
    return result.build();
  }

  private boolean awaitRepair(String name, Outbound out) throws Exception {
    Backoff poll = Backoff.fixed(monotonic, POLL_MILLIS);
    for (int left = unrepaired(name, out); left > 0; left = unrepaired(name, out)) {
      int before = left;
      Timeout patience = monotonic.after(PATIENCE_MINUTES, TimeUnit.MINUTES);
      if (!poll.until(patience, () -> unrepaired(name, out) < before)) {
        return false;
      }
    }
    return true;
  }

  private int unrepaired(String name, Outbound out) throws Exception {
    Optional<StoreDescriptor> store = catalog.find(name);
    CallContext context = out.newContext();
    try {
      return store.isPresent() ? status.unrepaired(store.get(), context).size() : 0;
    } finally {
      context.releaseAll();
    }
  }
}
