/**
 * Decides where copies and leaders should be, from the load that nodes report. It does no I/O and
 * reads no clock. Start reading at {@link io.tideline.manager.balance.Balancer}.
 *
 * <h2>Load and size</h2>
 *
 * <p>Load is the cost of leading a partition. Followers bear a part of it.
 *
 * <ul>
 *   <li><b>An overloaded node</b> serves 35% more than the mean. Clients wait for it, so it gives
 *       up leaders within seconds, and replicas if that is not enough. Smaller differences are
 *       corrected once load is steady.
 *   <li><b>Size</b> is a replica's tables and indexes. Differences up to a tenth of the mean stay.
 *       Nodes with smaller disks get less. In a store that cools, hot bytes need room on SSD, and
 *       cold ones on HDD.
 * </ul>
 *
 * <h2>Stability</h2>
 *
 * <p>A partition moves only if that clearly narrows the difference between two nodes, so under
 * constant load the moves end. A moved replica then stays for ten minutes, so that oscillating load
 * is not chased. If steady load suddenly doubles, leaders and small replicas move at once.
 *
 * <h2>Few partitions</h2>
 *
 * <ul>
 *   <li>With only 20 partitions per node, balancing load can move over three times the necessary
 *       bytes, because a whole replica must move where a fraction would do.
 * </ul>
 *
 * <h2>Who leads</h2>
 *
 * <p>The balancer gives each partition a preferred leader. If another node has led for a minute,
 * for example after a restart, leadership returns, provided that the preferred node was reachable
 * throughout.
 *
 * <h2>Limits</h2>
 *
 * <ul>
 *   <li>A node receives two replicas at a time and sends four. For size and mild imbalance, it
 *       receives one and sends two.
 *   <li>No replica goes to a disk that would be under 15% free, even after a node is lost. Only a
 *       partition's second replica may leave 5%.
 *   <li>A partition without a leader is not copied.
 * </ul>
 */
@NullMarked
package io.tideline.manager.balance;

import org.jspecify.annotations.NullMarked;
