package io.tideline.server.service.messenger.erase;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ERASURE_BLOCKED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INTERNAL;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REPLICA_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.OpenCleanup;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.erasure.Eraser;
import io.tideline.server.health.FailingWork;
import io.tideline.server.health.Work;
import io.tideline.server.service.error.Failure;
import java.util.List;
import java.util.Set;

/**
 * Tells health of the cleanups that fail. Each attempt begins with the first step again, so only
 * the end of its record in the catalog is a cleanup's success.
 *
 * <p>Threading: safe for many threads.
 */
public final class CleanupFailures {

  /** Their messages are about nodes, stores and partitions. Others may name what is erased. */
  private static final Set<ErrorReason> TOLD =
      Set.of(
          ERROR_REASON_ERASURE_BLOCKED,
          ERROR_REASON_INTERNAL,
          ERROR_REASON_PARTITION_UNAVAILABLE,
          ERROR_REASON_PERMISSION_DENIED,
          ERROR_REASON_REPLICA_FAILED,
          ERROR_REASON_STORE_NOT_FOUND);

  /** Identifies the wait of a cleanup for its stores. */
  private record Lack(List<Object> cleanupId) {}

  private final String nodeId;
  private final Catalog catalog;
  private final Eraser eraser;
  private final FailingWork failing;

  public CleanupFailures(String nodeId, Catalog catalog, Eraser eraser, FailingWork failing) {
    this.nodeId = nodeId;
    this.catalog = catalog;
    this.eraser = eraser;
    this.failing = failing;
  }

  /** An attempt has ended with a failure, or could not begin. */
  void failed(OpenCleanup cleanup, Failure failure) {
    List<Object> id = idOf(cleanup);
    failing.failed(task(cleanup, id), describe(failure), () -> isDue(id));
  }

  /** No attempt can begin. That is a task of its own, which ends when the stores are back. */
  void lacksStores(OpenCleanup cleanup) {
    List<Object> id = idOf(cleanup);
    Failure failure =
        Failure.of(
            ERROR_REASON_ERASURE_BLOCKED,
            "one of the messenger's stores was dropped, or its delivery was switched off");
    failing.ended(task(cleanup, id));
    failing.failed(task(cleanup, new Lack(id)), describe(failure), () -> isDue(id));
  }

  void hasStores(OpenCleanup cleanup) {
    failing.ended(task(cleanup, new Lack(idOf(cleanup))));
  }

  /** Its own node answers again, and goes on with it. */
  void handedBack(OpenCleanup cleanup) {
    failing.ended(task(cleanup, idOf(cleanup)));
    failing.ended(task(cleanup, new Lack(idOf(cleanup))));
  }

  /** A step has failed, and is retried within its attempt. */
  void stepFailed(Steps steps, Failure failure) {
    failing.failed(task(steps), describe(failure), () -> true);
  }

  void stepEnded(Steps steps) {
    failing.ended(task(steps));
  }

  private boolean isDue(List<Object> id) {
    return catalog.image().erasures().settings().getCleanupsList().stream()
        .filter(open -> idOf(open).equals(id))
        .anyMatch(open -> open.getNodeId().equals(nodeId) || eraser.isInCharge());
  }

  private Work.Task task(OpenCleanup cleanup, Object id) {
    String store =
        catalog
            .find(cleanup.getConversationStoreId())
            .map(StoreDescriptor::name)
            .orElse("that was purged");
    return Work.ERASURE.of("store " + store, id);
  }

  private static List<Object> idOf(OpenCleanup cleanup) {
    return List.of(cleanup.getStoreId(), cleanup.getLast().getRequestId());
  }

  private static Work.Task task(Steps steps) {
    return Work.ERASURE.of("store " + steps.store(), steps);
  }

  static String describe(Failure failure) {
    return failure.reason().name().replace("ERROR_REASON_", "")
        + (TOLD.contains(failure.reason())
            ? ", " + failure.message()
            : "; repeat the call, which tells the cause");
  }
}
