/**
 * What decides when a replica takes or proposes a write: its class, the work that its apply may
 * take, and the entries that its log still lacks. Nothing here knows Raft, or the load of the
 * machine.
 *
 * <h2>Why the leader paces costly writes</h2>
 *
 * <p><b>Context.</b> Guards and operations run during apply, where a small command can read a large
 * value a thousand times. Reads and other writes of the partition wait meanwhile. The limits on
 * that work are part of the log's format, and released programs may use all of them.
 *
 * <p><b>Choice.</b> The leader estimates from a command alone whether it may be costly. Ordinary
 * commands are never held. Costly ones draw on a token bucket, which is charged with the time that
 * their apply has really taken. While it is empty they wait before admission, and their timelines
 * take turns.
 *
 * <p><b>Alternatives.</b>
 *
 * <ul>
 *   <li><em>Lower limits:</em> calls that work today would fail for good.
 *   <li><em>Charging the account on the called node:</em> an open cluster has no accounts, and each
 *       node would see only a part of a partition's load.
 *   <li><em>Charging counted bytes:</em> a byte of JSON numbers takes many times as long as a byte
 *       of text. Any rate would be too strict for one, or too lax for the other.
 * </ul>
 *
 * <p><b>Consequences.</b> Apply stays deterministic, and no format changes. Followers are relieved
 * as much as the leader. A read can still wait for one costly write. An ordinary write can pass a
 * costly one of its timeline that has not been answered yet. A conditional update keeps its lock
 * while it waits, so edits and updates of a 64th of the partition wait with it.
 *
 * <h2>Which writes are costly</h2>
 *
 * <p>A write is <em>costly</em> if it can take long to apply:
 *
 * <ul>
 *   <li>a step whose guards have more than about 25 comparisons, or fewer on large meta or
 *       messages;
 *   <li>a step or an update with operations on a value above about 100 KiB;
 *   <li>one with operations on more than three JSON paths, or on fewer in a value above 8 KiB;
 *   <li>a step that sets shared fields of more than about 250 members.
 * </ul>
 */
@NullMarked
package io.tideline.server.pacing;

import org.jspecify.annotations.NullMarked;
