/**
 * Serves tails, the streams that deliver new entries or cursors, and tells other nodes of changes
 * in this node's replicas. A tail reads from the source that it is given, and knows nothing of the
 * policies of end users.
 *
 * <p>Start reading at {@link io.tideline.server.service.tail.Tails}, then {@link
 * io.tideline.server.service.tail.TailStream}.
 */
@NullMarked
package io.tideline.server.service.tail;

import org.jspecify.annotations.NullMarked;
