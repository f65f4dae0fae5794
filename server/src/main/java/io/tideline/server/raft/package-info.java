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
 *
 * <h2>Lease reads</h2>
 *
 * <p>A lease lasts 80 % of the election timeout, from the sending of a message that a majority
 * accepted. Leases are off by default, because they rely on clocks. Nothing checks that all members
 * have the same settings, as they must. {@code MemberNode} and {@code LeaderLease} close the gaps
 * in JRaft's own leases.
 *
 * <p>Every group also has a {@link io.tideline.server.raft.election.ShortLease}, which only reads
 * of delivered data trust.
 *
 * <h2>Reads that wait</h2>
 *
 * <p>A session token holds a log index for each of up to 1,000 partitions; partitions that did not
 * fit are read as LINEARIZABLE. A replica that is behind the token waits briefly for the missing
 * entries, then asks the leader for a read index. {@code LeaderContact} explains how it keeps to
 * {@code reads.session_staleness_ms}.
 *
 * <p><b>During a membership change</b> reads are refused with a retry hint. {@code MemberNode}
 * explains why. A node waits up to half a second for such a change, a hand-over or a split to pass,
 * before it tells the caller. A conversation list waits up to two seconds, because it would
 * otherwise succeed with failed rows.
 *
 * <h2>What a read waits for</h2>
 *
 * <ul>
 *   <li><b>LINEARIZABLE:</b> The leader notes its commit index, and a majority confirms that it
 *       still leads. The replica waits until it has applied that <em>read index</em>. Reads that
 *       arrive during one round share the next. A sole voter skips the round.
 *   <li><b>LEASE:</b> The same, but a lease replaces the majority's confirmation.
 *   <li><b>SESSION:</b> The replica must have applied everything that the session has seen.
 * </ul>
 */
@NullMarked
package io.tideline.server.raft;

import org.jspecify.annotations.NullMarked;
