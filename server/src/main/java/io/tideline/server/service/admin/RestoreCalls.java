package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_BACKUP_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SHUTTING_DOWN;

import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.SeedReplicaRequest;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.RestorePlan;
import io.tideline.proto.v1.RestoreRequest;
import io.tideline.proto.v1.RestoreResponse;
import io.tideline.proto.v1.RestoreStage;
import io.tideline.server.backup.restore.RestoreException;
import io.tideline.server.backup.restore.RestoreOrder;
import io.tideline.server.backup.restore.Restores;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.OpenStream;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.routing.VersionGate;
import io.tideline.server.service.validate.RestoreValidator;
import io.tideline.server.trace.Trace;
import java.io.IOException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * RestoreService and SeedService. Each restore has a thread of its own, which ends with its call.
 *
 * <p>Lifetime: {@link #stop}, then {@link #close}, before the node's replicas close.
 */
public final class RestoreCalls {

  private static final Logger LOG = LoggerFactory.getLogger(RestoreCalls.class);

  private final Restores restores;
  private final Stores stores;
  private final VersionGate gate;
  private final ClusterNodes cluster;
  private final RestoredIndexes indexes;
  private final MonotonicClock monotonic;
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("restore-", 0).factory());

  public RestoreCalls(
      Restores restores,
      Stores stores,
      VersionGate gate,
      ClusterNodes cluster,
      RestoredIndexes indexes,
      MonotonicClock monotonic) {
    this.restores = restores;
    this.stores = stores;
    this.gate = gate;
    this.cluster = cluster;
    this.indexes = indexes;
    this.monotonic = monotonic;
  }

  public OpenStream restore(RestoreRequest asked, CallContext context, Outbound out)
      throws InterruptedException {
    context.permit().requireAlso(Need.NEED_OPERATE);
    String target =
        asked.getTarget().isEmpty()
            ? restores.ownTarget()
            : BackupCalls.canonical(asked.getTarget());
    RestoreRequest request = RestoreValidator.settled(asked, target);
    gate.require(ClusterVersion.V0_3, "restore");
    stores.awaitCurrent();
    RestoreOrder order =
        new RestoreOrder(
            request,
            schema -> RestoreValidator.encodeTimelines(request, schema),
            cluster.answering());
    AtomicBoolean isGone = new AtomicBoolean();
    Future<?> job;
    try {
      job =
          threads.submit(
              Trace.carried(
                  () -> {
                    Failure failure = run(order, out);
                    if (!isGone.get()) {
                      out.close(failure);
                    }
                  }));
    } catch (RejectedExecutionException _) {
      throw Failure.of(ERROR_REASON_SHUTTING_DOWN, "the node is shutting down").toException();
    }
    return new OpenStream() {
      @Override
      public void ready() {
        // A caller who is slow misses reports of progress.
      }

      @Override
      public void ended() {
        isGone.set(true);
        job.cancel(true);
      }
    };
  }

  /** Returns why it failed; null if it did not. */
  private @Nullable Failure run(RestoreOrder order, Outbound out) {
    long startMillis = monotonic.millis();
    try {
      RestorePlan plan = restores.run(order, report -> send(report, out));
      if (!order.request().getDryRun()) {
        RestorePlan indexed = indexes.await(plan, out, report -> send(report, out));
        send(
            RestoreResponse.newBuilder()
                .setStage(RestoreStage.RESTORE_STAGE_DONE)
                .setPlan(indexed)
                .setFraction(1)
                .setBytesDone(RestoredIndexes.bytesOf(plan))
                .setDurationMs(monotonic.millis() - startMillis)
                .build(),
            out);
      }
      return null;
    } catch (InterruptedException _) {
      return ended();
    } catch (IOException e) {
      return threads.isShutdown() ? ended() : failed(e);
    } catch (Exception | Error e) {
      return CallErrors.toFailure(e);
    }
  }

  private static void send(RestoreResponse report, Outbound out) {
    if (report.hasPlan() || out.isReady()) {
      out.send(Reply.of(report));
    }
  }

  private static Failure ended() {
    return Failure.of(
        ERROR_REASON_OUTCOME_UNKNOWN,
        "the node stopped during the restore. Either all stores are restored or none is;"
            + " `tideline store list` shows which");
  }

  private static Failure failed(IOException e) {
    LOG.debug("a restore has failed", e);
    Failure failure =
        e instanceof RestoreException refusal
            ? Failure.of(refusal.reason(), String.valueOf(e.getMessage()))
                .withStore(refusal.store())
            : Failure.of(ERROR_REASON_BACKUP_FAILED, "nothing was restored: " + e.getMessage());
    // The message may name a timeline, which a log must not keep.
    LOG.info("a restore has ended with {}", failure.reason());
    return failure;
  }

  public Reply seedReplica(SeedReplicaRequest request, CallContext context)
      throws InterruptedException {
    stores.awaitCurrent();
    return Reply.of(restores.seeds().receive(request));
  }

  /** Cancels the restores that run. */
  public void stop() {
    threads.shutdownNow();
  }

  /** Waits until they have cleaned up. */
  public void close() {
    threads.close();
  }
}
