/**
 * A seeded simulation of a messenger above Raft. Start reading at {@code Simulation}.
 *
 * <p>To add a call, write a method that makes it and changes the model, and name it in {@code
 * Step}. To add a read, write a method that compares it with the model, and name it in {@code
 * Check}. If either has a case that seeds seldom reach, name that in {@code Rare}.
 *
 * <p>The model must use no code of the server. It knows no ranges of ids: each message lists its
 * readers.
 */
@NullMarked
package io.tideline.server.simulation;

import org.jspecify.annotations.NullMarked;
