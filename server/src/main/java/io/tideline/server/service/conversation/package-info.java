/**
 * Lists timelines by their last message. It knows which ids count in a timeline, but nothing of
 * issuers or policies.
 *
 * <p>Start reading at {@link io.tideline.server.service.conversation.ConversationCalls}.
 *
 * <h2>Costs</h2>
 *
 * <p>Without delivery, no index orders timelines by activity, so appends pay nothing for the list.
 * The called node reads each timeline backward. With delivery, the replica takes the user's ranges
 * of ids from the conversation's roster.
 *
 * <p>In DENSE stores, a node caches each listed timeline's newest senders and last message, so a
 * later list reads only new or edited rows. The cache serves lists without a {@code
 * message_filter}, whose {@code unread_filter} is at most one equality or its negation.
 *
 * <h2>Feeds</h2>
 *
 * <p><b>A home feed</b> merges a user's conversations backward. The user's index offers them by
 * their newest message, so the merge stops once no further one can reach the page.
 *
 * <h2>Before delivery</h2>
 *
 * <p>The index lacks what is {@code Undelivered}. So its answer begins with the conversations that
 * hints or the caller's own writes may bring onto the page, or give something unread. A feed and a
 * badge read those conversations as they read all others.
 *
 * <h2>Lists from the inbox</h2>
 *
 * <p>A list {@code fromInbox} takes its rows from the user's own partition. It still reads a
 * conversation if the inbox cannot give its row. The row is right then, and only costs more:
 *
 * <ul>
 *   <li><b>Always:</b> for large groups, conversations with a TTL, meta above 2 KiB, and lists with
 *       a filter on messages or with counts.
 *   <li><b>Until delivery:</b> after a lost hint, or a read mark that leaves delivered messages
 *       unread.
 *   <li><b>Until the next message:</b> after an edit or a reaction.
 *   <li><b>Until the user next marks it as read:</b> for unread messages that have no sender, or
 *       are older than the inbox's TTL or than cluster version 0.7. The same holds after a repair,
 *       and after a change of meta or members that meets 64 unread messages or races with a send.
 * </ul>
 *
 * <p>The list takes a barrier if another node leads the user's memberships. A join, a removal and a
 * write of a record return before the inbox hears of them, so only the barrier lets the next list
 * show them. The call waits for it without a thread.
 *
 * <p>A store's TTL sends no notice. So a row's coverage may still name a first message that has
 * since expired. If an unread one has expired, the row comes from the conversation, and says
 * TRIMMED.
 */
@NullMarked
package io.tideline.server.service.conversation;

import org.jspecify.annotations.NullMarked;
