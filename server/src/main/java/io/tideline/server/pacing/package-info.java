/**
 * What decides when a leader proposes a write: its class, the work that its apply may take, and the
 * intervals in which deliveries are gathered. Nothing here knows Raft, or the load of the machine.
 */
@NullMarked
package io.tideline.server.pacing;

import org.jspecify.annotations.NullMarked;
