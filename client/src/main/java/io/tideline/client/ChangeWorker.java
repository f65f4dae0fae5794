package io.tideline.client;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One worker of a named consumer. Get it from {@link ChangeClient#consume}.
 *
 * <p>It calls its handler on a daemon thread of its own, one page at a time, and commits handled
 * pages about once a second. After a crash, another worker gets the rest again. Outages are waited
 * out. Thread-safe.
 */
public final class ChangeWorker implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ChangeWorker.class);

  /** How soon an idle worker sees that it is closed, or that a renewal is due. */
  private static final Duration TICK = Duration.ofMillis(100);

  /** What the application does with changes. */
  @FunctionalInterface
  public interface Handler {
    /**
     * Handles a page that has events. With {@link WorkerOptions}, a page that fails is tried again.
     * Without them it may take long, and if it throws, the worker ends without committing the page.
     */
    void handle(ChangePage page) throws Exception;
  }

  private final ClientCore core;
  private final ShareLease lease;
  private final ShareReads reads;
  private final Handler handler;
  private final @Nullable Duration patience;
  private final FailedShares failed;

  /** For calls of the handler that the worker may stop waiting for. */
  private final ExecutorService calls =
      Executors.newCachedThreadPool(ClientThreads.factory("tideline-handler"));

  private final Set<Thread> handling = ConcurrentHashMap.newKeySet();
  private final ClientCore.Follower follower = this::close;
  private final Thread thread = ClientThreads.factory("tideline-consumer").newThread(this::run);
  private final CountDownLatch ended = new CountDownLatch(1);
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private volatile boolean isStopping;
  private volatile boolean isCaughtUp;

  /**
   * @param patience null if a failure of the handler ends the worker
   */
  ChangeWorker(
      ClientCore core,
      ShareLease lease,
      ShareReads reads,
      Handler handler,
      @Nullable Duration patience) {
    this.patience = patience;
    this.failed = new FailedShares(core.caller().clock());
    this.core = core;
    this.lease = lease;
    this.reads = reads;
    this.handler = handler;
  }

  ChangeWorker begin() {
    core.opened(follower);
    thread.start();
    ClientThreads.factory("tideline-lease").newThread(this::keepAlive).start();
    return this;
  }

  /**
   * Completes when the worker has ended. It fails with what the handler threw, with a refusal such
   * as POSITION_EXPIRED, or if the last commit failed.
   */
  public CompletableFuture<Void> done() {
    return done.copy();
  }

  /** Whether the worker has shares, and the last page that it handled of each was caught up. */
  public boolean isCaughtUp() {
    return isCaughtUp;
  }

  /**
   * Lets the handler finish its page, commits, and hands the shares to other workers. Waits for
   * that, unless the handler calls it. Safe to call again.
   */
  @Override
  public void close() {
    isStopping = true;
    if (!handling.contains(Thread.currentThread()) && !Thread.currentThread().equals(thread)) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void run() {
    try {
      while (!isStopping) {
        step();
      }
    } catch (Exception | Error e) {
      fail(e);
    }
    reads.cancel();
    calls.shutdown();
    try {
      lease.leave();
    } catch (RuntimeException e) {
      fail(e);
    }
    ended.countDown();
    core.closed(follower);
    Throwable cause = failure.get();
    if (cause == null) {
      done.complete(null);
    } else {
      done.completeExceptionally(cause);
    }
  }

  private void step() throws Exception {
    lease.renewIfDue();
    failed.collectLate(lease::endPage);
    if (lease.isValid()) {
      reads.read(failed.readable(lease.positions()), failed::limit);
    }
    ShareReads.SharePage next = reads.next(TICK).orElse(null);
    if (next != null
        && !isStopping
        && lease.beginPage(next.leaseId())
        && (next.page().events().isEmpty() || handle(next.leaseId(), next.page()))) {
      lease.endPage(next.leaseId(), next.page().position());
      reads.handled(next);
      failed.handled(next.leaseId());
    }
    isCaughtUp = reads.isCaughtUp() && failed.isEmpty();
  }

  /** Whether the handler has succeeded. */
  private boolean handle(long leaseId, ChangePage page) throws Exception {
    if (patience == null) {
      try {
        handler.handle(page);
        return true;
      } catch (Exception | Error e) {
        lease.failPage(leaseId, page, e.toString());
        throw e;
      }
    }
    CompletableFuture<ChangePosition> call = new CompletableFuture<>();
    calls.execute(() -> call(page, call));
    try {
      call.get(patience.toNanos(), TimeUnit.NANOSECONDS);
      return true;
    } catch (ExecutionException e) {
      lease.failPage(leaseId, page, String.valueOf(e.getCause()));
    } catch (TimeoutException e) {
      lease.failPage(
          leaseId, page, "the handler has not returned within " + patience.toMillis() + " ms");
    }
    failed.failed(leaseId, page.events().size(), call);
    return false;
  }

  private void call(ChangePage page, CompletableFuture<ChangePosition> outcome) {
    handling.add(Thread.currentThread());
    try {
      handler.handle(page);
      outcome.complete(page.position());
    } catch (Exception | Error e) {
      LOG.debug("a handler has thrown", e);
      outcome.completeExceptionally(e);
    } finally {
      handling.remove(Thread.currentThread());
    }
  }

  private void keepAlive() {
    try {
      while (!ended.await(1, TimeUnit.SECONDS)) {
        lease.keepAlive();
      }
    } catch (InterruptedException | RuntimeException e) {
      fail(e);
    }
  }

  private void fail(Throwable cause) {
    LOG.warn("a worker of a consumer ends: {}", cause.toString());
    failure.compareAndSet(null, cause);
    isStopping = true;
  }
}
