/**
 * Compares the server with a model. The model is written only from the protos and the docs.
 *
 * <p>{@link io.tideline.server.model.ServerModelTest} makes random calls through gRPC. {@link
 * io.tideline.server.model.ServerWorld} generates them from a seed. {@link
 * io.tideline.server.model.Cluster} runs the nodes and simulates failures. {@link
 * io.tideline.server.model.ModelTimeline} checks the answers of a timeline, and {@link
 * io.tideline.server.model.ModelEntry} those of edits. Reads continue from the coverage of the last
 * page, as a client does, and not from the model.
 *
 * <h2>What it covers</h2>
 *
 * <p>{@code ServerModelTest} makes random gRPC calls to one, three and four nodes, and compares
 * each answer with a model that is written from the protos and this manual. It combines the
 * sequence modes, caps and TTLs with storms of reactions, JSON paths, racing deletes, and writes
 * between the pages of a list. It repeats requests, and reuses their ids for others. Between any
 * two calls:
 *
 * <ul>
 *   <li>time passes, or a clock is a month off;
 *   <li>options change, or a store is dropped and recreated;
 *   <li>a node flushes, restarts or loses its leadership;
 *   <li>the power fails on one node or all;
 *   <li>{@code log/}, {@code partitions/} or a whole disk goes missing.
 * </ul>
 *
 * <p>The nodes run in one process, with manual clocks and in-memory disks that simulate power cuts.
 * A failure prints the few calls that reproduce it, for {@code -Dtideline.worlds.calls=…}.
 *
 * <p>The model has blind spots, which other tests cover:
 *
 * <ul>
 *   <li><b>Memory and time of large calls:</b> {@code LargestCallsIT}
 *   <li><b>A full or pinned log:</b> {@code LogBacklogTest}, {@code GroupLogStorageTest}
 *   <li><b>Settings and members that change between starts:</b> {@code ClusterStartTest}, {@code
 *       MissingPartsTest}
 *   <li><b>Concurrent appends:</b> {@code ClusterHostTest}
 *   <li><b>The Java client:</b> {@code AppenderUnderFaultsTest}, {@code RoutesTest}
 *   <li><b>Malformed requests:</b> {@code HostileRequestTest}, {@code WireDiagnosisTest}, {@code
 *       PlainBatchTest}
 *   <li><b>Tens of thousands of tails:</b> {@code TimelineWatchersTest}
 * </ul>
 *
 * <p>{@code SearchClusterIT} similarly compares random searches with brute force, across kills,
 * splits, merges and moves.
 */
@NullMarked
package io.tideline.server.model;

import org.jspecify.annotations.NullMarked;
