/**
 * Tideline's fork of JRaft: its settings, threads and timers for thousands of groups, and every use
 * of its private fields and package-private methods. Only the classes that Java requires in a
 * package of JRaft are elsewhere, under {@code com.alipay.sofa.jraft}.
 *
 * <p>This package knows no other part of {@code raft}. Start reading at {@link
 * io.tideline.server.raft.jraft.JRaftProcess}, then {@code PrivateFields}.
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
 */
@NullMarked
package io.tideline.server.raft.jraft;

import org.jspecify.annotations.NullMarked;
