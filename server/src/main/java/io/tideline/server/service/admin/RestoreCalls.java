package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SHUTTING_DOWN;

import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.SeedReplicaRequest;
import io.tideline.proto.v1.JobKind;
import io.tideline.proto.v1.ListTimelinesRequest;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.RestoreRequest;
import io.tideline.proto.v1.TimelineHead;
import io.tideline.server.backup.restore.RestoreOrder;
import io.tideline.server.backup.restore.Restores;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.job.Jobs;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.OpenStream;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.read.TimelineListing;
import io.tideline.server.service.routing.Listing;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.routing.VersionGate;
import io.tideline.server.service.validate.RestoreValidator;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * RestoreService and SeedService. Each restore is a job.
 *
 * <p>Lifetime: {@link #stop}, then {@link #close}, before the node's replicas close.
 */
public final class RestoreCalls {

  private static final Logger LOG = LoggerFactory.getLogger(RestoreCalls.class);

  private final Restores restores;
  private final Stores stores;
  private final TimelineListing listing;
  private final VersionGate gate;
  private final ClusterNodes cluster;
  private final RestoredIndexes indexes;
  private final RestoredDelivery delivery;
  private final MonotonicClock monotonic;
  private final Jobs jobs;

  public RestoreCalls(
      Restores restores,
      Stores stores,
      TimelineListing listing,
      VersionGate gate,
      ClusterNodes cluster,
      RestoredIndexes indexes,
      RestoredDelivery delivery,
      MonotonicClock monotonic,
      Jobs jobs) {
    this.restores = restores;
    this.stores = stores;
    this.listing = listing;
    this.gate = gate;
    this.cluster = cluster;
    this.indexes = indexes;
    this.delivery = delivery;
    this.monotonic = monotonic;
    this.jobs = jobs;
  }

  public OpenStream restore(RestoreRequest asked, CallContext context, Outbound out)
      throws InterruptedException {
    context.permit().requireAlso(Need.NEED_OPERATE);
    String target =
        asked.getTarget().isEmpty()
            ? restores.ownTarget()
            : BackupCalls.canonical(asked.getTarget());
    RestoreRequest request = RestoreValidator.settled(asked, target);
    if (request.getReplace()) {
      gate.require(ClusterVersion.V0_8, "a restore that replaces stores");
    }
    stores.awaitCurrent();
    RestoreOrder order =
        new RestoreOrder(
            request,
            schema -> RestoreValidator.encodeTimelines(request, schema),
            cluster.answering(),
            store -> hasHadEntries(store, out));
    try {
      return new RunningRestore(restores, indexes, delivery, monotonic, order, out)
          .start(jobs, context);
    } catch (RejectedExecutionException _) {
      throw Failure.of(ERROR_REASON_SHUTTING_DOWN, "the node is shutting down").toException();
    }
  }

  /** True also if the store cannot be asked: the restore then claims no success. */
  private boolean hasHadEntries(String name, Outbound out) {
    CallContext context = out.newContext();
    ListTimelinesRequest.Builder first =
        ListTimelinesRequest.newBuilder().setStore(name).setLimit(1);
    try {
      Listing.Page<TimelineHead> page;
      do {
        page = listing.page(first.build(), stores.require(name, context), context);
        first.setPageToken(page.nextPageToken());
      } while (page.items().isEmpty() && !page.nextPageToken().isEmpty());
      return !page.items().isEmpty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return true;
    } catch (Exception e) {
      LOG.warn("restored store {} cannot be listed: {}", name, CallErrors.toFailure(e).reason());
      return true;
    } finally {
      context.releaseAll();
    }
  }

  public Reply seedReplica(SeedReplicaRequest request, CallContext context)
      throws InterruptedException {
    stores.awaitCurrent();
    return Reply.of(restores.seeds().receive(request));
  }

  /** Cancels the restores that run. */
  public void stop() {
    jobs.stop(JobKind.JOB_KIND_RESTORE);
  }

  /** Waits until they have cleaned up. */
  public void close() {
    jobs.running(JobKind.JOB_KIND_RESTORE).forEach(job -> job.outcome().join());
  }
}
