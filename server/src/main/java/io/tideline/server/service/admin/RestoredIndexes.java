package io.tideline.server.service.admin;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.IndexReplica;
import io.tideline.proto.v1.IndexState;
import io.tideline.proto.v1.RestorePlan;
import io.tideline.proto.v1.RestoreResponse;
import io.tideline.proto.v1.RestoreStage;
import io.tideline.proto.v1.RestoredStore;
import io.tideline.server.backup.restore.Shortfall;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.clock.Backoff;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.clock.Timeout;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.search.IndexDescriptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Waits until all replicas of restored stores have built their indexes. Holds no state. */
public final class RestoredIndexes {

  private static final long POLL_MILLIS = 100;

  /** For a replica that is not building: its node may be busy, or its build may start again. */
  private static final long PATIENCE_SECONDS = 30;

  private final Catalog catalog;
  private final IndexDescriptions descriptions;
  private final Scheduler monotonic;

  public RestoredIndexes(Catalog catalog, IndexDescriptions descriptions, Scheduler monotonic) {
    this.catalog = catalog;
    this.descriptions = descriptions;
    this.monotonic = monotonic;
  }

  static long bytesOf(RestorePlan plan) {
    return plan.getStoresList().stream().mapToLong(RestoredStore::getBytes).sum();
  }

  /** Returns the plan, with a warning if a replica has not built its index. */
  RestorePlan await(RestorePlan plan, Outbound out, Consumer<RestoreResponse> progress)
      throws Exception {
    Timeout patience = monotonic.after(PATIENCE_SECONDS, TimeUnit.SECONDS);
    Backoff poll = Backoff.fixed(monotonic, POLL_MILLIS);
    while (true) {
      List<IndexReplica> all = describe(plan, out);
      List<IndexReplica> lacking =
          all.stream().filter(one -> one.getState() != IndexState.INDEX_STATE_READY).toList();
      if (lacking.isEmpty()) {
        return plan;
      }
      if (lacking.stream().anyMatch(one -> one.getState() == IndexState.INDEX_STATE_BUILDING)) {
        patience = monotonic.after(PATIENCE_SECONDS, TimeUnit.SECONDS);
      } else if (patience.isExpired()) {
        IndexReplica first = lacking.getFirst();
        return plan.toBuilder()
            .addWarnings(
                "node %s %s of partition %d: %s. `tideline store index show` tells more"
                    .formatted(
                        first.getNodeId(),
                        Shortfall.NO_INDEX.phrase(),
                        first.getPartitionId(),
                        first.getDetail()))
            .build();
      }
      progress.accept(
          RestoreResponse.newBuilder()
              .setStage(RestoreStage.RESTORE_STAGE_INDEXING)
              .setFraction(all.stream().mapToDouble(RestoredIndexes::fraction).sum() / all.size())
              .setBytesDone(bytesOf(plan))
              .build());
      poll.pause();
    }
  }

  private static double fraction(IndexReplica replica) {
    return replica.getState() == IndexState.INDEX_STATE_READY
        ? 1
        : Math.min(
            1, (double) replica.getTimelinesBuilt() / Math.max(1, replica.getTimelinesTotal()));
  }

  private List<IndexReplica> describe(RestorePlan plan, Outbound out) throws Exception {
    List<IndexReplica> replicas = new ArrayList<>();
    for (RestoredStore restored : plan.getStoresList()) {
      Optional<StoreDescriptor> store = catalog.find(restored.getStore().getName());
      if (store.isPresent()) {
        CallContext context = out.newContext();
        try {
          replicas.addAll(descriptions.replicasOf(store.get(), context));
        } finally {
          context.releaseAll();
        }
      }
    }
    return replicas;
  }
}
