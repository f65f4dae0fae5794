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
 * <p>Threading: the worker delivers, the task's thread takes, and the producer's confirms. {@code
 * this} guards all fields.
 */
final class Handover {

  /** By identity, for two events of a page may be equal. */
  private final Set<SourceRecord> unconfirmed = Collections.newSetFromMap(new IdentityHashMap<>());

  private List<SourceRecord> untaken = List.of();
  private boolean isClosed;

  /**
   * Returns only when Kafka has all of the records, because the worker then commits their page.
   *
   * @throws CancellationException if it is closed before that
   */
  synchronized void deliver(List<SourceRecord> records) throws InterruptedException {
    untaken = records;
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

  synchronized void close() {
    isClosed = true;
    notifyAll();
  }
}
