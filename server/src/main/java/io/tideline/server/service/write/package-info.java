/**
 * Serves the writes of timelines: appends, batches, fan-outs, edits and trims. This package turns
 * requests into commands for partitions, and knows nothing of how they are replicated.
 *
 * <p>Start reading at {@link io.tideline.server.service.write.TimelineWrites}.
 *
 * <h2>Fan-out</h2>
 *
 * <p>The node groups a fan-out's targets by partition. Each partition gets one command, with the
 * message once and the list of timelines. Partitions are written in parallel, and a large command
 * takes several log entries.
 *
 * <p><b>Each log entry is atomic; the whole fan-out is not.</b> Repeating it completes it, even
 * after a split, because each partition remembers which timelines got the key.
 *
 * <h2>Edits</h2>
 *
 * <p><b>Update and Recall</b> read the entry, compute its new content, and write that only if the
 * entry has not changed meanwhile. Otherwise they start again. The command carries the whole new
 * content and a fingerprint of the old. So their filters cost apply nothing.
 *
 * <h2>Batches</h2>
 *
 * <p>{@code PlainBatch} reads a valid, canonically encoded batch straight into commands, unless it
 * has geo points, JSON or a message of over 64 fields.
 */
@NullMarked
package io.tideline.server.service.write;

import org.jspecify.annotations.NullMarked;
