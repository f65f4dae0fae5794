/**
 * A node of the cluster: its gRPC services and its partition replicas (Raft over the engine).
 *
 * <p>Only {@code io.tideline.server.raft} uses JRaft types. {@code io.tideline.server.command} uses
 * no gRPC request or response types.
 *
 * <h2>Terms beyond the glossary</h2>
 *
 * <ul>
 *   <li><b>applied index:</b> the last log entry that a replica has executed.
 *   <li><b>command:</b> a deterministic change, carried by a Raft log entry.
 *   <li><b>commit index:</b> the last log entry known to be on a majority.
 *   <li><b>epoch of a partition:</b> the versions of its membership and range.
 *   <li><b>GroupLog:</b> the log that all partitions of a node share.
 *   <li><b>incarnation:</b> one stay of a node in a Raft group. A new disk starts another, called a
 *       renewal.
 *   <li><b>receipt:</b> one record that remembers the idempotency keys of many appends.
 *   <li><b>record:</b> a key-value pair stored beside the rows, such as meta.
 *   <li><b>scrubbing:</b> verifying files against their checksums in the background.
 *   <li><b>seal:</b> the log entry that stops a partition's writes before a merge.
 *   <li><b>view:</b> a frozen engine state for reading.
 *   <li><b>watermark:</b> the replicated time before which entries have expired.
 * </ul>
 */
@NullMarked
package io.tideline.server;

import org.jspecify.annotations.NullMarked;
