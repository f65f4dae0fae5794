/**
 * Confirms linearizable reads and announces commits, with one message between two nodes for all
 * their groups. Whatever it cannot confirm is left to JRaft's own read index.
 *
 * <p>Start reading at {@link io.tideline.server.raft.barrier.ReadBarriers}.
 */
@NullMarked
package io.tideline.server.raft.barrier;

import org.jspecify.annotations.NullMarked;
