package io.tideline.client;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** How far a named consumer of a change stream has come. */
public final class ConsumerStatus {

  private final String name;
  private final int workers;
  private final int shares;
  private final Duration lag;
  private final long slowestPartitionId;
  private final boolean isExpired;
  private final boolean isInSnapshot;
  private final String owner;
  private final Duration busy;
  private final List<FailedPage> failures;

  /**
   * A page on which a handler keeps failing. Without the right to read, error and event are empty.
   *
   * @param firstEvent without content
   * @param events in the page; 1 once the worker has found the one at fault
   */
  public record FailedPage(String error, ChangeEvent firstEvent, int events, Instant since) {}

  ConsumerStatus(io.tideline.proto.v1.ConsumerStatus wire) {
    this.name = wire.getName();
    this.workers = wire.getWorkers();
    this.shares = wire.getShares();
    this.lag = Duration.ofMillis(wire.getLagMs());
    this.slowestPartitionId = wire.getSlowestPartitionId();
    this.isExpired = wire.getExpired();
    this.isInSnapshot = wire.getInSnapshot();
    this.owner = wire.getOwner();
    this.busy = Duration.ofMillis(wire.getBusyMs());
    this.failures =
        wire.getFailuresList().stream()
            .map(
                one ->
                    new FailedPage(
                        one.getError(),
                        new ChangeEvent(one.getEvent()),
                        one.getEvents(),
                        Instant.ofEpochMilli(one.getSinceMs())))
            .toList();
  }

  /** The only account whose workers it takes; empty for any. */
  public String owner() {
    return owner;
  }

  /** For how long a worker has been in one page, at most; zero below some seconds. */
  public Duration busy() {
    return busy;
  }

  /** One for each share that waits for a failing handler, at most ten. */
  public List<FailedPage> failures() {
    return failures;
  }

  public String name() {
    return name;
  }

  /** Those with a lease. */
  public int workers() {
    return workers;
  }

  /** Into how many parts the stream is divided. */
  public int shares() {
    return shares;
  }

  /** The age of the oldest committed position. */
  public Duration lag() {
    return lag;
  }

  /** Where that position begins. */
  public long slowestPartitionId() {
    return slowestPartitionId;
  }

  /** True if it can no longer be read. Delete the consumer, and begin with a snapshot. */
  public boolean isExpired() {
    return isExpired;
  }

  /** True until its snapshot is finished. The lag does not count what is left of that. */
  public boolean isInSnapshot() {
    return isInSnapshot;
  }

  @Override
  public String toString() {
    return "ConsumerStatus[name="
        + name
        + ", workers="
        + workers
        + ", shares="
        + shares
        + ", lag="
        + lag
        + ", slowestPartitionId="
        + slowestPartitionId
        + ", isExpired="
        + isExpired
        + ", isInSnapshot="
        + isInSnapshot
        + "]";
  }
}
