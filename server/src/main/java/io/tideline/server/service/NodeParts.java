package io.tideline.server.service;

import io.tideline.server.access.Doorkeeper;
import io.tideline.server.backup.create.BackupDuty;
import io.tideline.server.backup.create.BackupOverview;
import io.tideline.server.backup.create.Backups;
import io.tideline.server.backup.restore.Restores;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.catalog.Router;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerAdmin;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.cluster.ReplicaWrites;
import io.tideline.server.controller.Controller;
import io.tideline.server.courier.Courier;
import io.tideline.server.courier.hint.HeldHints;
import io.tideline.server.erasure.Eraser;
import io.tideline.server.event.EventLog;
import io.tideline.server.health.FailingWork;
import io.tideline.server.job.Jobs;
import io.tideline.server.reclaim.Reclaimer;
import io.tideline.server.replica.TimelineWatchers;
import io.tideline.server.service.admin.ConfigCalls;
import io.tideline.server.service.routing.NodeInfo;
import io.tideline.server.service.rpc.CallRunner;
import io.tideline.server.service.tail.Tails;
import java.time.InstantSource;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/**
 * What the services need of their node.
 *
 * @param clock by which entries are stamped
 * @param messageBytesMax limit of an encoded message
 * @param storeBytesMax that of the store with a name, where it is higher
 * @param callsPerConnection how many calls a connection may have at once
 * @param peers asks the other nodes
 * @param calls passes calls on to them
 * @param watchers told of news in timelines
 * @param tailThreads what runs tails, and the calls of a Multiplex stream that have to wait
 * @param door knows who calls
 * @param info asked per call, for what is known only once the ports are open
 * @param logBytes bytes of the shared log on disk
 * @param replayedEntries log entries applied again at start
 * @param warnings what an operator should see to on this node
 */
public record NodeParts(
    Catalog catalog,
    Router router,
    LocalReplicas localReplicas,
    Controller controller,
    Jobs jobs,
    FailingWork failing,
    EventLog events,
    Restores restores,
    Reclaimer reclaimer,
    Members members,
    PeerAdmin peers,
    PeerCalls calls,
    ReplicaWrites replicaWrites,
    Backups backups,
    BackupDuty backupDuty,
    BackupOverview backupOverview,
    TimelineWatchers watchers,
    Tails.Threads tailThreads,
    CallRunner runner,
    Doorkeeper door,
    InstantSource clock,
    Eraser eraser,
    Courier courier,
    HeldHints hints,
    int messageBytesMax,
    ToIntFunction<String> storeBytesMax,
    int callsPerConnection,
    LongSupplier searchMillisMax,
    Supplier<NodeInfo> info,
    LongSupplier logBytes,
    LongSupplier replayedEntries,
    LongSupplier writtenEntries,
    Supplier<List<String>> warnings,
    ConfigCalls.Reloader reloader,
    Scheduler monotonic) {}
