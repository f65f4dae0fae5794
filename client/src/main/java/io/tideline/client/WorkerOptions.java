package io.tideline.client;

import java.time.Duration;

/**
 * For a worker that treats a handler which hangs like one that throws: it tries the event again,
 * and lets the other shares go on. Immutable.
 */
public final class WorkerOptions {

  private static final WorkerOptions RETRYING =
      new WorkerOptions(ChangePosition.NOW, Duration.ofSeconds(30));

  final ChangePosition start;
  final Duration patience;

  private WorkerOptions(ChangePosition start, Duration patience) {
    this.start = start;
    this.patience = patience;
  }

  /** A new consumer begins now, and a page may take 30 seconds. */
  public static WorkerOptions retrying() {
    return RETRYING;
  }

  /** A new consumer begins with a snapshot. */
  public WorkerOptions withSnapshot() {
    return new WorkerOptions(ChangePosition.SNAPSHOT, patience);
  }

  /**
   * A call of the handler that takes longer counts as failed. It is not interrupted, and its event
   * is tried again, so the handler then runs on several threads at once. Other shares wait this
   * long for a page, but not for the retries of an event on which the handler has hung.
   */
  public WorkerOptions withPatience(Duration time) {
    if (time.isNegative() || time.isZero()) {
      throw new IllegalArgumentException("patience is " + time + ", but must be positive");
    }
    return new WorkerOptions(start, time);
  }

  @Override
  public String toString() {
    return "WorkerOptions[start=" + start + ", patience=" + patience + "]";
  }
}
