package io.tideline.server.replica;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.pacing.WriteClass;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * One partition of a store, for the services.
 *
 * <p>Nothing here blocks. Futures always complete, and normally: refusals and unknown outcomes are
 * values. An exception in a future is a defect. Futures may complete on the thread that applies log
 * entries: dependants must be short or go to another executor. Cancelling a future does not
 * withdraw the write.
 *
 * <p>Commands are taken as valid: sizes, names and identifiers were checked by the caller; the
 * caller made sure the timeline lies in this partition.
 *
 * <p>Threading: safe for many threads. Writes of one thread keep their order.
 */
public interface Partition {

  /** Unique in the cluster. */
  long partitionId();

  /** Whether writes are decided on this node; if not, they are passed on. */
  boolean leads();

  /** Whether the replica here leads in this term. */
  boolean leadsIn(long term);

  /** As {@link RaftGroup#termIfCurrent}, of the replica here. */
  long termIfCurrent();

  /** Whether an event loop may write: this node leads, and needs no file to admit a write. */
  boolean writesAtOnce();

  /**
   * Where a client should send its writes.
   *
   * @param store its name; empty if it has just been dropped
   * @param leaderAddress gRPC address of the node that leads
   */
  record Route(
      String store, PartitionDescriptor partition, String leaderId, String leaderAddress) {}

  /** By the newest that this node knows; empty if it leads, or does not know which node does. */
  default Optional<Route> route() {
    return Optional.empty();
  }

  <R extends CommandResult> CompletableFuture<WriteOutcome<R>> write(Command.Write<R> command);

  /**
   * Writes commands that become visible and durable together; one result for each, in their order.
   * One that the state refuses does not undo the others.
   *
   * @param commands at least one, and no more than a log entry takes
   */
  <R extends CommandResult> CompletableFuture<WriteOutcome<List<R>>> writeAll(
      List<? extends Command.Write<R>> commands);

  /**
   * As {@link #writeAll}, but the leader may hold the commands back: {@link WriteClass#GATHERED}.
   */
  <R extends CommandResult> CompletableFuture<WriteOutcome<List<R>>> writeGathered(
      List<? extends Command.Write<R>> commands);

  /**
   * Asks the leader to release the deliveries that it holds back, to the partition or from it. If
   * the request is lost, they only wait on.
   */
  void releaseGathered();

  /**
   * Whether a session that has seen these partitions may have been at one that takes the place of
   * this one. What it saw there cannot be compared with this one's log, so that only a linearizable
   * read is new enough.
   *
   * @param seen log index by partition
   */
  default boolean isBehind(SortedMap<Long, Long> seen) {
    return false;
  }

  /**
   * A view that shows at least what {@code freshness} asks for.
   *
   * @throws io.tideline.lsm.MemoryOnly.Miss within an attempt, unless the future is done
   */
  default CompletableFuture<ReadOutcome> read(Freshness freshness) {
    return read(freshness, null);
  }

  /**
   * As above.
   *
   * @param reader makes the view if a read index was needed; null for a thread that may block
   */
  CompletableFuture<ReadOutcome> read(Freshness freshness, @Nullable Executor reader);

  /** A view that shows at least every write acknowledged before this call. */
  default CompletableFuture<ReadOutcome> read() {
    return read(Freshness.LINEARIZABLE);
  }
}
