/**
 * How Tideline runs JRaft: its settings, executors and timers for thousands of groups, and the uses
 * of its internals.
 *
 * <p>This package knows no other part of {@code raft}. Start reading at {@link
 * io.tideline.server.raft.jraft.JRaftProcess}.
 *
 * <p>What JRaft would create per group is shared or small:
 *
 * <ul>
 *   <li>One timer wheel serves the process, and sleeps until something is due.
 *   <li>Queues have 256 slots instead of 16,384. With fewer, JRaft can deadlock.
 *   <li>Executors start a virtual thread per task and never reject one, because a rejected task
 *       ends a group's replication for good.
 *   <li>Heartbeats go out every fifth of the election timeout.
 * </ul>
 *
 * <h2>Why a fork</h2>
 *
 * <p>By default JRaft starts about ten threads per group, which rules out a thousand groups per
 * node. It has no setting for this, so Tideline treats JRaft as a fork. The module {@code
 * server/jraft} builds JRaft and SOFABolt with Tideline's patches, each with its reason. JRaft's
 * threads become virtual there.
 *
 * <p>Flushes, compactions and the log's writer run on platform threads. {@code jstack} does not
 * show virtual threads; {@code jcmd PID Thread.dump_to_file FILE} does.
 */
@NullMarked
package io.tideline.server.raft.jraft;

import org.jspecify.annotations.NullMarked;
