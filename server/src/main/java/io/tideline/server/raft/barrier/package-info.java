/**
 * Confirms linearizable reads and announces commits, with one message between two nodes for all
 * their groups. Whatever it cannot confirm is left to JRaft's own read index.
 *
 * <p>Start reading at {@link io.tideline.server.raft.barrier.ReadBarriers}.
 *
 * <h2>Fallbacks and commit notices</h2>
 *
 * <p>A partition falls back to a round of its own if it has five voters, while its members change,
 * and if the other node is silent. Learners and LEASE reads always use such rounds. {@code
 * tideline_raft_read_fallbacks_total} counts the fallbacks.
 *
 * <p>The barriers' messages tell followers of commits, so a tail on a follower does not wait for
 * the next heartbeat. While no follower of a partition reads or has a tail, these notices go out
 * every 200 ms. Such a follower ignores the commit index that comes with short entries, and so
 * applies them together. A first SESSION read or tail may meet that delay once.
 */
@NullMarked
package io.tideline.server.raft.barrier;

import org.jspecify.annotations.NullMarked;
