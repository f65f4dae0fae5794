/**
 * The other nodes of the cluster: their names, their addresses, and the routing of calls to the
 * replica that can serve them.
 *
 * <p>The configuration names the first members. The catalog lists them once a node has joined or
 * left. Addresses may change. Each member sends its own to the others, and new connections use the
 * latest one. Start reading at {@link io.tideline.server.cluster.Members} and {@link
 * io.tideline.server.cluster.RoutedPartition}. {@code ClusterClock} compares the members' clocks.
 * {@code NodeHeartbeat} carries a member's addresses and detects a stale disk.
 *
 * <p>Over gRPC, forwarded requests above 64 KiB have a connection of their own, and so do the calls
 * by which nodes watch each other. Large requests end when such a call has had no answer for 10 s.
 *
 * <h2>Nodes without a replica</h2>
 *
 * <p>A node without a replica forwards the call, and divides a call about many timelines by
 * partition. It asks the node that answered last, and moves on after a failure or 3 s. Each
 * partition gets a share of the reply's size and half of the caller's time. A partition that hangs
 * affects only its own timelines, which are marked UNAVAILABLE.
 *
 * <p>Lists, heads, cursors and a user's short searches first go to a few nodes that cover their
 * partitions, with one call to each. Whatever those leave out is then asked for by partition.
 *
 * <p>Forwarded calls share one gRPC stream to each node, and the commands for its leaders another.
 * Calls that come together leave in one message, and the other node serves them as it serves a
 * client's {@code Multiplex} stream. If a stream breaks, the outcome of each write that was sent is
 * unknown. Requests above 30 KiB and the cluster's own commands are plain calls. So is everything
 * while a node starts or has 500 open calls on the stream. A read whose reply exceeds 256 KiB is
 * repeated as a plain call, so that it holds up no others on a thin link.
 *
 * <h2>Clocks</h2>
 *
 * <p>In a cluster, a node asks the others for their time at start-up, every 10 s, and after its
 * clock steps. If it is more than 5 s from the median, the median counts. So a wrong minority
 * changes an entry's life by at most 10 s, and a wrong majority is believed. Above nine nodes, a
 * periodic round asks only a sample, unless that disagrees.
 */
@NullMarked
package io.tideline.server.cluster;

import org.jspecify.annotations.NullMarked;
