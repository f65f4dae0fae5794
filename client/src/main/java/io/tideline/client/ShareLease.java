package io.tideline.client;

import io.tideline.proto.v1.ConsumerServiceGrpc;
import io.tideline.proto.v1.HandlerFailure;
import io.tideline.proto.v1.LeaseSharesRequest;
import io.tideline.proto.v1.LeaseSharesResponse;
import io.tideline.proto.v1.Share;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The shares that one worker of a consumer holds, and how far it has handled them.
 *
 * <p>Thread-safe. The lock is held during calls, so no page begins while a share may be given away.
 */
final class ShareLease {

  private static final Logger LOG = LoggerFactory.getLogger(ShareLease.class);

  /** Between commits. */
  private static final long RENEW_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A lease lasts ten seconds, but the cluster does not extend one that has more than six left. */
  private static final long VALID_NANOS = TimeUnit.SECONDS.toNanos(6);

  /** The cluster keeps no more. */
  private static final int ERROR_CHARS_MAX = 300;

  private final StoreCalls calls;
  private final ClientClock clock;
  private final LeaseSharesRequest identity;

  /** By lease id. */
  private final Map<Long, ChangePosition> positions = new LinkedHashMap<>();

  private final Map<Long, HandlerFailure> failures = new HashMap<>();

  /** When the last successful call began. */
  private long grantedNanoTime;

  /** When the last call between pages ended. Only such a call lets other workers have shares. */
  private long renewedNanoTime;

  private boolean isHandling;
  private boolean isAcquired;

  ShareLease(StoreCalls calls, String consumer, String worker, ChangePosition start) {
    this.calls = calls;
    this.clock = calls.caller().clock();
    this.identity =
        LeaseSharesRequest.newBuilder()
            .setStore(calls.store())
            .setConsumer(consumer)
            .setWorker(worker)
            .setStart(start.start())
            .build();
  }

  synchronized void acquire() {
    call(false);
    isAcquired = true;
    renewedNanoTime = clock.nanoTime();
  }

  synchronized Map<Long, ChangePosition> positions() {
    return new LinkedHashMap<>(positions);
  }

  /** Commits if it is time. To be called between pages. */
  synchronized void renewIfDue() {
    if (clock.nanoTime() - renewedNanoTime >= RENEW_NANOS) {
      tryRenew();
      renewedNanoTime = clock.nanoTime();
    }
  }

  /** Keeps the lease while a page takes long. To be called often, by another thread. */
  synchronized void keepAlive() {
    if (isHandling && clock.nanoTime() - grantedNanoTime >= 2 * RENEW_NANOS) {
      tryRenew();
    }
  }

  /** False if other workers may have taken the shares. */
  synchronized boolean isValid() {
    return clock.nanoTime() - grantedNanoTime < VALID_NANOS;
  }

  /** Whether a page of this share may be handled now. */
  synchronized boolean beginPage(long leaseId) {
    isHandling = isValid() && positions.containsKey(leaseId);
    return isHandling;
  }

  synchronized void endPage(long leaseId, ChangePosition handled) {
    isHandling = false;
    positions.replace(leaseId, handled);
    failures.remove(leaseId);
  }

  /** The worker does not wait for the page that it has begun, so shares may be given away. */
  synchronized void leavePage() {
    isHandling = false;
  }

  /** Logs which page has failed, and tells the cluster with the next renewals. */
  synchronized void failPage(long leaseId, ChangePage page, String error) {
    isHandling = false;
    ChangeEvent first = page.events().get(0);
    int count = page.events().size();
    LOG.warn(
        "the handler of consumer {} has failed on {}{}: {}",
        identity.getConsumer(),
        first,
        count == 1 ? "" : " or one of the next " + (count - 1) + " events",
        error);
    failures.put(
        leaseId,
        HandlerFailure.newBuilder()
            .setError(error.substring(0, Math.min(error.length(), ERROR_CHARS_MAX)))
            .setEvent(first.named())
            .setEvents(count)
            .build());
  }

  /** Commits, and gives all shares back. */
  synchronized void leave() {
    isHandling = false;
    call(true);
  }

  private void tryRenew() {
    try {
      call(false);
    } catch (TidelineException e) {
      if (!e.isRetryable() && !BearerToken.hasFailed(e.failure())) {
        throw e;
      }
      LOG.warn(
          "renewing the lease of consumer {} failed, and is retried: {}",
          identity.getConsumer(),
          e.getMessage());
    }
  }

  private void call(boolean leave) {
    LeaseSharesRequest.Builder request =
        identity.toBuilder().setLeave(leave).setBusy(isHandling).setRenewal(isAcquired);
    positions.forEach(
        (id, position) -> {
          Share.Builder share =
              request.addSharesBuilder().setLeaseId(id).setPosition(position.bytes);
          Optional.ofNullable(failures.get(id)).ifPresent(share::setFailure);
        });
    long began = clock.nanoTime();
    LeaseSharesResponse response;
    try {
      response = calls.write(ConsumerServiceGrpc.getLeaseSharesMethod(), request.build(), null);
    } catch (TidelineException e) {
      grantedNanoTime = began - VALID_NANOS; // The call may have given shares away.
      throw e;
    }
    grantedNanoTime = began;
    Map<Long, ChangePosition> handled = positions();
    positions.clear();
    for (Share share : response.getSharesList()) {
      positions.put(
          share.getLeaseId(),
          handled.getOrDefault(share.getLeaseId(), ChangePosition.of(share.getPosition())));
    }
    failures.keySet().retainAll(positions.keySet());
  }
}
