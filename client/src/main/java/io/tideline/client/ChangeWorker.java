package io.tideline.client;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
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
     * Handles a page that has events. If it throws, the worker repeats the events one by one, and
     * tries the one that fails again with growing pauses. Only that event's share waits.
     */
    void handle(ChangePage page) throws Exception;
  }

  private final ClientCore core;
  private final ShareLease lease;
  private final ShareReads reads;
  private final Handler handler;
  private final Duration patience;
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

  ChangeWorker(
      ClientCore core, ShareLease lease, ShareReads reads, Handler handler, Duration patience) {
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
   * Completes when the worker has ended. It fails with a refusal such as POSITION_EXPIRED, or if
   * the last commit failed.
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
   * that, unless the handler calls it. With {@link WorkerOptions}, it waits for the handler no
   * longer than their patience. Safe to call again.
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
      while (!isStopping || failed.isRetrying()) {
        step();
      }
      failed.decided().forEach(this::settle);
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
    failed.decided().forEach(this::settle);
    if (isStopping) {
      reads.cancel();
    } else if (lease.isValid()) {
      reads.read(failed.readable(lease.positions()), failed::limit);
    }
    ShareReads.SharePage next = reads.next(TICK).orElse(null);
    if (next != null && !isStopping && lease.beginPage(next.leaseId()) && handle(next)) {
      reads.handled(next);
    }
    isCaughtUp = reads.isCaughtUp() && failed.isEmpty();
  }

  /** Whether the page is handled when this returns. */
  private boolean handle(ShareReads.SharePage next) throws Exception {
    long leaseId = next.leaseId();
    ChangePage page = next.page();
    if (page.events().isEmpty()) {
      advance(leaseId, page);
      return true;
    }
    HandlerCall call = new HandlerCall(leaseId, page, patience, core.caller().clock());
    calls.execute(() -> call(call));
    if (failed.hasHung(leaseId)) {
      failed.retrying(call);
      lease.leavePage();
      return false;
    }
    call.await();
    return settle(call);
  }

  private void call(HandlerCall call) {
    handling.add(Thread.currentThread());
    try {
      handler.handle(call.page);
      call.end(null);
    } catch (Exception | Error e) {
      LOG.debug("a handler has thrown", e);
      call.end(e);
    } finally {
      handling.remove(Thread.currentThread());
    }
  }

  /** Whether a decided call has succeeded. */
  private boolean settle(HandlerCall call) {
    Optional<String> error = call.error();
    if (error.isPresent()) {
      lease.failPage(call.leaseId, call.page, error.get());
      failed.failed(call);
    } else {
      advance(call.leaseId, call.page);
    }
    return error.isEmpty();
  }

  private void advance(long leaseId, ChangePage handled) {
    lease.endPage(leaseId, handled.position());
    failed.handled(leaseId);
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
