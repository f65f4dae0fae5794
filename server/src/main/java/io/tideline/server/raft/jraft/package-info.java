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
 *
 * <h2>Why a fork</h2>
 *
 * <p>By default JRaft starts about ten threads per group, which rules out a thousand groups per
 * node. It has no setting for this, so Tideline treats JRaft as a fork. It replaces three of its
 * classes, and SOFABolt's timer and network threads, under {@code server/src/main/java/com/alipay},
 * and adds {@code NodeAccess} there for package-private methods. The other workarounds are in this
 * package, each with its reason. JRaft's threads become virtual, which needs JDK 24 or newer, where
 * {@code synchronized} no longer pins them.
 *
 * <p><b>The jar of {@code tideline-server} must come before {@code jraft-core} and {@code bolt} on
 * the class path.</b> The launcher and Maven keep that order, and a node refuses to start if JRaft
 * comes first. It also refuses another version of JRaft than {@code JRaftVersion} names.
 *
 * <p>Flushes, compactions and the log's writer run on platform threads. {@code jstack} does not
 * show virtual threads; {@code jcmd PID Thread.dump_to_file FILE} does.
 */
@NullMarked
package io.tideline.server.raft.jraft;

import org.jspecify.annotations.NullMarked;
