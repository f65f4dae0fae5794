package io.tideline.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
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
     * Handles a page that has events. It may take long. If it throws, the worker ends without
     * committing the page.
     */
    void handle(ChangePage page) throws Exception;
  }

  private final ClientCore core;
  private final ShareLease lease;
  private final ShareReads reads;
  private final Handler handler;
  private final ClientCore.Follower follower = this::close;
  private final Thread thread = ClientThreads.factory("tideline-consumer").newThread(this::run);
  private final CountDownLatch ended = new CountDownLatch(1);
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private volatile boolean isStopping;
  private volatile boolean isCaughtUp;

  ChangeWorker(ClientCore core, ShareLease lease, ShareReads reads, Handler handler) {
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
    if (!Thread.currentThread().equals(thread)) {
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
    if (lease.isValid()) {
      reads.read(lease.positions());
    }
    ShareReads.SharePage next = reads.next(TICK).orElse(null);
    if (next != null && !isStopping && lease.beginPage(next.leaseId())) {
      if (!next.page().events().isEmpty()) {
        handler.handle(next.page());
      }
      lease.endPage(next.leaseId(), next.page().position());
      reads.handled(next);
    }
    isCaughtUp = reads.isCaughtUp();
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
