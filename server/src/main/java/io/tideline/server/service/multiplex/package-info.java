/**
 * TimelineService.Multiplex: many unary calls on one stream. This package runs the handlers of the
 * plain methods, and decides nothing about stores or timelines itself.
 *
 * <p>Other nodes send their frequent calls in the same way, by PeerStreamService.Carry.
 *
 * <p>Start reading at {@link io.tideline.server.service.multiplex.MultiplexStream}.
 *
 * <p>{@code MultiplexStream} runs the plain calls' handlers. The network thread attempts reads, and
 * plans and proposes writes; those that arrive together share log entries, and the apply thread
 * hands back their results. Searches, waits for delivery, member changes, and writes that are
 * forwarded or repeated get a virtual thread. The node stops reading a stream that has {@code
 * grpc.calls_per_connection_max} open calls, or 1 MiB of small replies that the caller has not
 * taken. Small replies overtake those above 32 KiB.
 */
@NullMarked
package io.tideline.server.service.multiplex;

import org.jspecify.annotations.NullMarked;
