package io.tideline.kafka;

import java.time.Duration;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import org.apache.kafka.connect.source.SourceRecord;

/**
 * Passes one page at a time from the worker's handler to Connect, and the confirmations back.
 *
 * <p>A worker with exactly-once support confirms equal records once, and a page that was filtered
 * whole not at all. But it commits its transactions between polls, on the polling thread. So a page
 * also counts as confirmed after a poll, a commit on that thread, and another poll. The first poll
 * shows that the whole page was sent, and the second that the commit was not that of a stopping
 * task.
 *
 * <p>Threading: the worker delivers, the task's thread takes, and the producer's confirms. {@code
 * this} guards all fields.
 */
final class Handover {

  private enum Progress {
    DELIVERED,
    SENT,
    COMMITTED
  }

  /** By identity, for two events of a page may be equal. */
  private final Set<SourceRecord> unconfirmed = Collections.newSetFromMap(new IdentityHashMap<>());

  private List<SourceRecord> untaken = List.of();
  private boolean isClosed;
  private Progress progress = Progress.DELIVERED;
  private long pollingThreadId;

  /**
   * Returns only when Kafka has all of the records, because the worker then commits their page.
   *
   * @throws CancellationException if it is closed before that
   */
  synchronized void deliver(List<SourceRecord> records) throws InterruptedException {
    untaken = records;
    progress = Progress.DELIVERED;
    unconfirmed.addAll(records);
    notifyAll();
    while (!unconfirmed.isEmpty()) {
      if (isClosed) {
        throw new CancellationException("the task has stopped before Kafka confirmed the page");
      }
      wait();
    }
  }

  /** The records that are not yet taken; none if none come in time. */
  @SuppressWarnings("WaitNotInLoop") // Connect polls again.
  synchronized List<SourceRecord> take(Duration patience) throws InterruptedException {
    pollingThreadId = Thread.currentThread().threadId();
    if (progress == Progress.COMMITTED) {
      unconfirmed.clear();
      notifyAll();
    } else if (progress == Progress.DELIVERED && untaken.isEmpty() && !unconfirmed.isEmpty()) {
      progress = Progress.SENT;
      return List.of();
    }
    if (untaken.isEmpty() && !isClosed) {
      wait(patience.toMillis());
    }
    List<SourceRecord> taken = untaken;
    untaken = List.of();
    return taken;
  }

  synchronized void confirm(SourceRecord record) {
    if (unconfirmed.remove(record) && unconfirmed.isEmpty()) {
      notifyAll();
    }
  }

  /** Other workers commit on a thread of their own, and may still have records on their way. */
  synchronized void committed() {
    if (progress == Progress.SENT && Thread.currentThread().threadId() == pollingThreadId) {
      progress = Progress.COMMITTED;
    }
  }

  synchronized void close() {
    isClosed = true;
    notifyAll();
  }
}
