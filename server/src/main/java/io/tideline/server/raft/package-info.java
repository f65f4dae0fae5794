/**
 * Replication by SOFAJRaft. No other {@code io.tideline} package uses JRaft types.
 *
 * <p>JRaft provides elections, commits and replication to other nodes. The node's {@link
 * io.tideline.server.log.GroupLog} stores the log and the votes. Snapshots are flushes of the
 * engine, so saving one writes no data. At start a synthetic snapshot gives JRaft the position of
 * the last flush, so only later entries are applied again.
 *
 * <p>This package opens, supervises and closes groups. Below it are {@code barrier} and {@code
 * election}, then {@code transport} and {@code storage}, then {@code jraft}; none of them uses a
 * package above it.
 *
 * <p>Start reading at {@link io.tideline.server.raft.JRaftGroups}, then {@code JRaftGroup}.
 *
 * <h2>Stuck groups</h2>
 *
 * <p>A JRaft node that is in {@code STATE_ERROR}, although log and engine are healthy, is recreated
 * on the same log and state, with growing pauses. After five failures the replica is FAILED.
 *
 * <p>A leader hands over if its log grows, but its commit index has not moved for two election
 * timeouts, and no entries are in transit. So does one that has sent a connected member nothing for
 * that long. If that does not help within two more timeouts, its JRaft node is recreated.
 */
@NullMarked
package io.tideline.server.raft;

import org.jspecify.annotations.NullMarked;
