/**
 * Opens, finds, closes and deletes the partitions of one node. Repairs them from other members and
 * hands leadership over. Moves them between disks, and makes the files of split and merged ones.
 *
 * <p>The catalog decides which partitions are open, and {@code CatalogFollower} follows its image.
 * This package does not know how the catalog is kept. Start reading at {@link
 * io.tideline.server.partition.PartitionHost}. {@code ReplicaRepair} handles damage.
 *
 * <h2>Repairs</h2>
 *
 * <p>A repair replaces only the engine's content. Log, term and vote stay, so the member keeps its
 * Raft obligations and counts in every majority. Two members can therefore repair the same
 * partition at once. A snapshot that ends before the member's log begins is refused, because
 * acknowledged entries would be missing.
 *
 * <h2>A leader without room</h2>
 *
 * <p>A node whose disk is full hands over its leaderships within a second. It does the same if its
 * log or its memtable memory has been at the limit for 5 s. It picks an undamaged voter that has
 * room. If there is none, it stays leader for a while, so that leadership does not circle. While
 * its disk is full, it accepts no entries.
 *
 * <h2>A leader with a slow disk</h2>
 *
 * <p>Raft does not notice a leader's slow disk, because the followers form a majority without it
 * and heartbeats need no disk. So the node watches its own log. In both of these cases it refuses
 * writes with LOG_BACKLOG and hands over:
 *
 * <ul>
 *   <li><b>The disk hangs:</b> one write takes longer than both the election timeout and 5 s. The
 *       node also stops voting. It keeps leading if the other voters that answer are not a
 *       majority, so that reads continue.
 *   <li><b>The disk is slower than the others:</b> entries stay on the heap until the node's own
 *       log has them. Once applied but unsynced entries take half of {@code memory.write_bytes},
 *       the node accepts no more. It hands over if that happens in five consecutive seconds.
 * </ul>
 *
 * <h2>A replica that has stopped</h2>
 *
 * <p>The node reopens a FAILED replica at once, and then with growing pauses. After three attempts
 * it repairs it, since its content may differ without being damaged. A single node whose catalog
 * fails exits instead.
 *
 * <p>JRaft itself can stall in ways that a restart would cure. {@code GroupSupervisor} then hands
 * over the leadership, or recreates the JRaft node.
 *
 * <h2>Damage on one member</h2>
 *
 * <p>Damage is found by a read, a compaction, a snapshot transfer or the weekly scrub. A needed
 * table that stays unreadable for 20 s also counts as damaged. The node keeps serving everything
 * else, and repairs the replica. It hands over any leadership, and asks another member, the leader
 * first, for a fresh snapshot. It fetches only missing or damaged files.
 *
 * <p>A node repairs one replica at a time. The catalog is repaired in the same way, and meanwhile
 * answers from its last state.
 *
 * <p>Damage to the shared log affects all partitions. Any damage but a torn last write stops the
 * node from starting, because it must not vote without entries that it acknowledged. So does a
 * missing or foreign {@code IDENTITY} file in {@code log/} or {@code partitions/}. If only one
 * partition's directory is missing or outdated, the node replays it from the log, or repairs it if
 * the log does not reach back far enough.
 *
 * <h2>Several disks</h2>
 *
 * <ul>
 *   <li>Merging partitions on different disks of a node copies the hot files of one first, and
 *       writers may wait for it. One disk needs room for both.
 *   <li>A partition stays on its disk while it changes faster than it can be copied.
 *   <li>A replica stops accepting entries once half of {@code disk.reserve_bytes} is used. If a
 *       majority does, writers wait.
 * </ul>
 */
@NullMarked
package io.tideline.server.partition;

import org.jspecify.annotations.NullMarked;
