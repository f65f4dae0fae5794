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
 *   <li>splits, expired inboxes, erasures, a load and a restore.
 * </ul>
 *
 * <p>Devices pull with state, without it, or alternately. Lowered limits ({@code SmallLimit}) let a
 * few entries fill a page. The node is real and secured, but gets one call at a time, and the test
 * moves its clock and its courier. So a seed repeats its run, and a failure prints every step. A
 * new leader is only a new term for the courier: other tests cover elections, forwarding, tails and
 * concurrency.
 *
 * <ul>
 *   <li><b>{@code -Dseed=N}:</b> runs 15 seeds from N on; {@code -Dtideline.simulation.seeds}
 *       changes that number
 *   <li><b>{@code -Dtideline.simulation.without=SPLIT,SEARCH}:</b> leaves out steps and checks
 * </ul>
 *
 * <p>The gate's three seeds must reach every case in {@code Rare}, and the long tier verifies that
 * they find the messenger's bugs in {@code SeededBug}. A new step changes what seeds do, so you may
 * have to choose others.
 */
@NullMarked
package io.tideline.server.simulation;

import org.jspecify.annotations.NullMarked;
