package io.tideline.client;

import io.tideline.proto.v1.ChangeServiceGrpc;
import io.tideline.proto.v1.ReadChangesRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Long polls of a store's change stream. */
record ChangeReads(Caller caller, CallSettings settings, String store) {

  /** The server's default. */
  static final int LIMIT = 500;

  private static final Logger LOG = LoggerFactory.getLogger(ChangeReads.class);

  private static final Duration WAIT_MAX = Duration.ofSeconds(30);

  /** Between calls that have used up their own retries. */
  private static final Duration PAUSE = Duration.ofSeconds(1);

  CompletableFuture<ChangePage> read(ChangePosition position, int limit, Duration wait) {
    if (Limits.notNegative("wait", wait).compareTo(WAIT_MAX) > 0) {
      throw new IllegalArgumentException("wait is " + wait + "; give at most " + WAIT_MAX);
    }
    ReadChangesRequest request =
        ReadChangesRequest.newBuilder()
            .setStore(store)
            .setPosition(position.bytes)
            .setStart(position.start())
            .setLimit(limit)
            .setWaitMs((int) wait.toMillis())
            .build();
    return caller.read(
        ChangeServiceGrpc.getReadChangesMethod(),
        request,
        store,
        settings.ofLongPoll(wait),
        ChangePage::new);
  }

  /** Empty, after a pause, if the read failed and may be tried again. */
  CompletableFuture<Optional<ChangePage>> tryRead(
      ChangePosition position, int limit, Duration wait) {
    CompletableFuture<ChangePage> read = read(position, limit, wait);
    return Futures.then(
        Futures.handle(read, page -> false, this::mayRetry),
        retry -> retry ? pause() : Futures.map(read, Optional::of));
  }

  private boolean mayRetry(Throwable failure) {
    if (failure instanceof TidelineException e
        && (e.isRetryable() || BearerToken.hasFailed(e.failure()))) {
      LOG.warn("reading the changes of {} failed, and is retried: {}", store, e.getMessage());
      return true;
    }
    return false;
  }

  private static CompletableFuture<Optional<ChangePage>> pause() {
    // Not on the client's timer, which drops its tasks when the client is closed.
    return new CompletableFuture<Optional<ChangePage>>()
        .completeOnTimeout(Optional.empty(), PAUSE.toMillis(), TimeUnit.MILLISECONDS);
  }
}
