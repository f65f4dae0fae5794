/**
 * Holds <i>hints</i>: messages and read marks that are committed in their conversation, and not yet
 * delivered to an inbox. Start at {@link io.tideline.server.courier.hint.HeldHints}. The courier's
 * {@code HintSender} makes them.
 *
 * <p>A hint may be lost, repeated, delayed or overtaken. Delivery brings the same a window later.
 *
 * <h2>Why nothing cancels a hint</h2>
 *
 * <p><b>Context.</b> Once a removal is delivered, no read may show the text. A hint with that text
 * may still be on its way.
 *
 * <p><b>Choice.</b> The inbox decides, in the view that is read. A hint counts only if the user's
 * index names its conversation, the last notice there is older than the hint, and the mark is below
 * its id. A withdrawal first moves the mark. Hiding, leaving and a new TTL each send a notice. An
 * erasure takes the name out of the index. A restore changes the stamp under which hints are held.
 *
 * <p><b>Alternative.</b> <em>A second frame that drops the first:</em> it may be lost too, and each
 * kind of removal would need one.
 *
 * <p><b>Consequences.</b> A read looks up one mark for each conversation with hints. A new member
 * gets no hints until their join is delivered. Removed text stays in memory for some seconds.
 *
 * <h2>Why every replica gets them</h2>
 *
 * <p>Tails, and the nodes that ask for news, are spread over all replicas of an inbox. So no hint
 * has to be passed on, and a new leader already holds them.
 */
@NullMarked
package io.tideline.server.courier.hint;

import org.jspecify.annotations.NullMarked;
