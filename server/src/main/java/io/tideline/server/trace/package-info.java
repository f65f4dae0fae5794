/**
 * The W3C trace that a call belongs to. {@link io.tideline.server.trace.Trace} lives in the call's
 * gRPC context, where logs, the audit log and calls to other nodes find it.
 *
 * <p>It knows nothing else of the server, and records no spans.
 */
@NullMarked
package io.tideline.server.trace;

import org.jspecify.annotations.NullMarked;
