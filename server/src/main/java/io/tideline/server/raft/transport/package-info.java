/**
 * Carries Raft messages between nodes, over links that all groups of a node share, with or without
 * TLS.
 *
 * <p>This package knows neither how a group stores its log nor how it elects its leader. Start
 * reading at {@link io.tideline.server.raft.transport.SharedClient}, then {@code PeerLink}.
 *
 * <p>A link has a bulk connection for entries, and a control connection for heartbeats, votes and
 * read indexes. It goes down when either closes, or when a peer is pinged and sends no byte for 5
 * s. It is retried with pauses of up to a second.
 *
 * <h2>Slow links</h2>
 *
 * <ul>
 *   <li>A link that makes progress is alive. While a long message arrives, its receiver sends a
 *       sign of life every half second. The timeout for entries begins when they have arrived, so
 *       they are not sent twice. Other timeouts, and the leader's check of its majority, grow by
 *       two measured round trips.
 *   <li>Memory is bounded. Requests are encoded only while less than 1 MiB waits for the socket;
 *       the others wait on the heap. A group has at most nine unanswered requests per member.
 *       Beyond 64 MiB per link, or an eighth of the heap, it gets one. Beyond twice that it gets
 *       only a small one.
 *   <li>Groups take turns. Small requests of other groups overtake a busy bulk connection by the
 *       control connection, up to 64 KiB at a time.
 * </ul>
 *
 * <h2>Idle groups</h2>
 *
 * <p>A node sends the heartbeats of its idle groups as one message to each follower's node.
 * Timeouts and leases are the same as for busy groups; {@code SharedHeartbeats} explains why. Idle
 * links are pinged less often, and unused connections close.
 *
 * <p>The catalog's heartbeats detect failed nodes. Above 32 nodes, they and other periodic calls
 * are sent less often, so detecting a failure takes up to 2 s longer.
 *
 * <h2>The Raft port</h2>
 *
 * <p>Members talk over SOFABolt on the Raft port. All groups share one link to each other node;
 * snapshots use gRPC instead.
 *
 * <ul>
 *   <li><b>Entries, heartbeats and read barriers travel in Tideline's own frames,</b> so that those
 *       of many groups share one write to the socket. Each has its own answer, so no group waits
 *       for another.
 *   <li><b>Every message has a checksum.</b>
 *   <li><b>Only Raft's own messages are accepted.</b> JRaft's administration calls, its file
 *       service and Hessian deserialization are disabled.
 *   <li><b>Members are named by node id,</b> not by address. A node that moves announces its new
 *       address, and the others store it in {@code IDENTITY}.
 * </ul>
 *
 * <p>Without TLS the port accepts anyone, so only members should be able to reach it.
 */
@NullMarked
package io.tideline.server.raft.transport;

import org.jspecify.annotations.NullMarked;
