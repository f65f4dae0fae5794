package io.tideline.server.replica;

import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.metrics.WrittenEntries;
import io.tideline.server.pacing.ApplyShares;
import io.tideline.server.transfer.SnapshotTransfers;
import java.time.InstantSource;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * What all replicas of a node share.
 *
 * @param transfers sends and receives snapshots
 * @param clock stamps proposals; never read while applying
 * @param passed the time that has surely passed, by which things expire: the clock's, but for some
 *     hours after that has stepped
 * @param timer for short tasks only
 * @param answers completes callers' futures
 * @param flushLogBytes how much of the node's log a replica may hold back by not being flushed, as
 *     {@link io.tideline.lsm.EngineOptions#flushLogBytes} of the engines
 * @param timelineEntriesMax entries a second that one timeline may get; 0 for any number
 * @param reads how replicas may be read
 * @param changes told of what is applied
 * @param fatal told of errors after which the node must stop
 * @param putBackMillis when the node's files were put in place as a copy; 0 if it has made them
 */
public record ReplicaContext(
    RaftGroups groups,
    Admission admission,
    ApplyShares applyShares,
    SnapshotTransfers transfers,
    InstantSource clock,
    InstantSource passed,
    ScheduledExecutorService timer,
    Executor answers,
    long flushLogBytes,
    LongSupplier timelineEntriesMax,
    ReadSettings reads,
    ChangeListener changes,
    WrittenEntries written,
    Consumer<Throwable> fatal,
    MonotonicClock monotonic,
    long putBackMillis) {}
