/**
 * A seeded simulation of a messenger above Raft. Start reading at {@code Simulation}.
 *
 * <p>To add a call, write a method that makes it and changes the model, and name it in {@code
 * Step}. To add a read, write a method that compares it with the model, and name it in {@code
 * Check}. If either has a case that seeds seldom reach, name that in {@code Rare}.
 *
 * <p>The model must use no code of the server. It knows no ranges of ids: each message lists its
 * readers.
 *
 * <h2>What it covers</h2>
 *
 * <p>{@code MessengerModelTest} checks that each user's history, scan, search, list, badge, feed,
 * inbox and devices agree with one model, as do the roster and the change stream. A seed orders
 * about 400 steps:
 *
 * <ul>
 *   <li>messages, edits, cursors, hiding, TTLs, a cap, reactions, guarded steps, and changes of
 *       members and meta;
 *   <li>direct writes to the inbox and membership stores;
 *   <li>lost, repeated and late writes of the courier, and new leaders;
 *   <li>lost, repeated, late and reordered hints;
 *   <li>reads from a deposed leader whose clock stands still;
 *   <li>splits, expired inboxes, erasures, a load and a restore.
 * </ul>
 *
 * <p>Devices pull with state, without it, or alternately. Lowered limits ({@code SmallLimit}) let a
 * few entries fill a page. The node is real and secured, but gets one call at a time, and the test
 * moves its clock and its courier. So a seed repeats its run, and a failure prints every step. A
 * new leader is only a new term for the courier, and a run has one tail. Other tests cover
 * elections, forwarding, tails and concurrency.
 *
 * <ul>
 *   <li><b>{@code -Dseed=N}:</b> runs 15 seeds from N on; {@code -Dtideline.simulation.seeds}
 *       changes that number
 *   <li><b>{@code -Dtideline.simulation.without=SPLIT,SEARCH}:</b> leaves out steps and checks
 *   <li><b>{@code -Dtideline.simulation.stepsPerLag=1}:</b> reads from a deposed leader after each
 *       step, instead of after one in four
 * </ul>
 *
 * <p>The gate's three seeds must reach every case in {@code Rare}, and the long tier verifies that
 * they find the messenger's bugs in {@code SeededBug}. A new step changes what seeds do, so you may
 * have to choose others.
 *
 * <h2>Broken leases</h2>
 *
 * <p>{@code SimulatedLease} keeps frozen views of some partitions, and gives them to the reads that
 * trust the short lease. {@code LeaseFaults} decides when, and {@code LagChecks} says what such a
 * read may show. A device is set back falsely if a sync from the same position is not with a whole
 * lease. The last step of a run reaches the rare cases of leases whatever the seed.
 *
 * <p>A frozen view ends before a split, a store's restore or an erasure. It does not catch up
 * within a call.
 */
@NullMarked
package io.tideline.server.simulation;

import org.jspecify.annotations.NullMarked;
