package io.tideline.server.backup.restore;

import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.controller.StoreRestores;
import io.tideline.server.partition.SeededPartitions;
import io.tideline.server.transfer.SnapshotTransfers;
import java.nio.file.Path;
import java.time.InstantSource;

/**
 * What restores use of their node.
 *
 * @param directory for their files, on the disk of the data directory's partitions
 * @param clock by which entries are stamped
 */
public record RestoreParts(
    Catalog catalog,
    StoreRestores stores,
    SeededPartitions seeded,
    SnapshotTransfers transfers,
    Members members,
    PeerCalls peers,
    EngineResources resources,
    EngineOptions engineOptions,
    Path directory,
    InstantSource clock,
    Scheduler monotonic) {}
