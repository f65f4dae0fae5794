/**
 * The rules of what a user sees of a conversation. History, sync, lists, counts, search and end
 * users' reads all ask {@link io.tideline.server.messenger.Sight}. It reads no storage.
 *
 * <h2>Why the roster decides</h2>
 *
 * <p><b>Context.</b> A member has two records. One lies beside the conversation, in its roster. The
 * other lies under the user, in the membership store, so that a list can find their conversations.
 * Applications keep fields such as {@code muted} in the second.
 *
 * <p><b>Choice.</b> Reads use the membership record only to find conversations. {@code
 * MemberStatus} reads the roster in the partition that has the messages, and {@code Sight} holds
 * the rules. A replica that has a message also has every removal before it, so nothing is cached.
 *
 * <p>The application's fields stay in the membership record. A meta write to it carries a flag, and
 * the partition then keeps the cluster's fields.
 *
 * <p><b>Alternatives.</b>
 *
 * <ul>
 *   <li><em>Moving the fields into the roster:</em> revisions, conditions and batches of meta
 *       writes would change their meaning. Each send would parse the fields.
 *   <li><em>Refusing a stranger's record:</em> programs that mute before they join would fail.
 * </ul>
 *
 * <p><b>Consequences.</b> A list reads one more record for each conversation. An end user's read
 * through a node without a replica takes three calls between nodes. {@code roster} reads the
 * members' fields from the membership store's partitions.
 */
@NullMarked
package io.tideline.server.messenger;

import org.jspecify.annotations.NullMarked;
