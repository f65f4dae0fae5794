/**
 * Serves tails, the streams that deliver new entries or cursors, and tells other nodes of changes
 * in this node's replicas. A tail reads from the source that it is given, and knows nothing of the
 * policies of end users.
 *
 * <p>Start reading at {@link io.tideline.server.service.tail.Tails}, then {@link
 * io.tideline.server.service.tail.TailStream}.
 *
 * <p>A stream is reset if its reader accepts nothing for a minute while entries wait. When unread
 * data fills a quarter of the network memory, long entries wait; at half, all do.
 *
 * <h2>Failures and limits</h2>
 *
 * <ul>
 *   <li>Failures. Each partition is read separately, so a missing one does not delay the others.
 *       Every tail is read once a minute even without changes. It ends within a second after its
 *       node learns that the store was dropped.
 *   <li>Stalled replicas. If a replica has applied nothing for ten seconds while another node
 *       serves its partition, its tails are ended, and their clients resume elsewhere.
 *   <li>Cursors. A tail of cursors lists a timeline's readers once. After that, a change names the
 *       readers that moved, and the tail reads only those, at most ten times a second. If more than
 *       256 wait, it lists them all again.
 *   <li>Remote timelines. A node without a replica subscribes to changes on a node that has one,
 *       over one stream per pair of nodes. It switches to another node after two seconds of
 *       silence.
 * </ul>
 *
 * <p>Each read serves the timeline with the newest entry first. Timelines that did not fit go first
 * the next time, so one backlog does not hold up the rest.
 *
 * <h2>One path for history and live entries</h2>
 *
 * <p>The server stores only a tail's position in each timeline:
 *
 * <pre>
 *  log entry applied ──▶ "timeline changed" ──▶ read after the position, as Sync does ──▶ send ──▶ move the position
 * </pre>
 *
 * <p>History and live entries therefore take the same path, and a slow reader is served from the
 * tables instead of a buffer.
 */
@NullMarked
package io.tideline.server.service.tail;

import org.jspecify.annotations.NullMarked;
