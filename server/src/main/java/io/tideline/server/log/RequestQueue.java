package io.tideline.server.log;

import io.tideline.server.handoff.HandOffs;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Requests on their way to the writer thread, bounded in bytes: who submits to a full queue waits.
 * Not with a term and vote: they are small, and he holds the lock of his group.
 *
 * <p>Threading: many submit, one takes; {@code lock} guards everything.
 */
final class RequestQueue {

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition arrived = lock.newCondition();
  private final Condition drained = lock.newCondition();
  private final ArrayDeque<LogRequest> waiting = new ArrayDeque<>();
  private final long bytesMax;
  private long bytes;
  private boolean closed;
  private boolean isWoken;
  private @Nullable Throwable failure;

  RequestQueue(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Adds a request, or fails its future if the log has been closed or has failed. */
  void submit(LogRequest request) {
    var _ = submit(request, /* mayWait= */ true);
  }

  /** As {@link #submit(LogRequest)}; false if the queue is full and the caller may not wait. */
  boolean submit(LogRequest request, boolean mayWait) {
    Throwable refusal;
    lock.lock();
    try {
      while (bytes > bytesMax && !closed && !(request instanceof LogRequest.SaveMeta)) {
        if (!mayWait) {
          return false;
        }
        drained.awaitUninterruptibly();
      }
      refusal = refusal();
      if (refusal == null) {
        waiting.add(request);
        bytes += request.bytes();
        if (mayWait) {
          arrived.signal();
        } else {
          HandOffs.run(this::signalArrival);
        }
        return true;
      }
    } finally {
      lock.unlock();
    }
    request.done().completeExceptionally(refusal);
    return true;
  }

  private void signalArrival() {
    lock.lock();
    try {
      arrived.signal();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Takes what is waiting, up to {@code bytesWanted} but at least one request.
   *
   * @param timeoutNanos how long to wait for the first, 0 for as long as it takes
   * @return empty if the time ran out or it was woken, null if the queue is closed and empty
   */
  @Nullable List<LogRequest> take(long bytesWanted, long timeoutNanos) throws InterruptedException {
    lock.lock();
    try {
      long left = timeoutNanos;
      while (waiting.isEmpty()) {
        if (closed) {
          return null;
        }
        if (isWoken) {
          isWoken = false;
          return List.of();
        } else if (timeoutNanos == 0) {
          arrived.await();
        } else if (left <= 0) {
          return List.of();
        } else {
          left = arrived.awaitNanos(left);
        }
      }
      List<LogRequest> taken = new ArrayList<>();
      long takenBytes = 0;
      while (!waiting.isEmpty() && takenBytes < bytesWanted) {
        LogRequest request = waiting.remove();
        takenBytes += request.bytes();
        taken.add(request);
      }
      bytes -= takenBytes;
      drained.signalAll();
      return taken;
    } finally {
      lock.unlock();
    }
  }

  /** Has the taker return once, instead of waiting. */
  void wake() {
    lock.lock();
    try {
      isWoken = true;
      arrived.signal();
    } finally {
      lock.unlock();
    }
  }

  /** Refuses new requests; those waiting can still be taken. */
  void close() {
    lock.lock();
    try {
      closed = true;
      arrived.signalAll();
      drained.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Refuses new requests with this error and returns those that were waiting. */
  List<LogRequest> fail(Throwable cause) {
    lock.lock();
    try {
      failure = cause;
      closed = true;
      List<LogRequest> stranded = new ArrayList<>(waiting);
      waiting.clear();
      bytes = 0;
      arrived.signalAll();
      drained.signalAll();
      return stranded;
    } finally {
      lock.unlock();
    }
  }

  /** What a request is refused with now, null if it is not. */
  private @Nullable Throwable refusal() {
    if (failure != null) {
      return new LogFailedException("the log has failed and takes no more writes", failure);
    }
    return closed ? new IllegalStateException("the log is closed") : null;
  }
}
