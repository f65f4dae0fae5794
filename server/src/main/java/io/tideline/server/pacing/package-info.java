/**
 * What decides when a replica takes or proposes a write: its class, the work that its apply may
 * take, the entries that its log still lacks, and the intervals in which deliveries are gathered.
 * Nothing here knows Raft, or the load of the machine.
 */
@NullMarked
package io.tideline.server.pacing;

import org.jspecify.annotations.NullMarked;
