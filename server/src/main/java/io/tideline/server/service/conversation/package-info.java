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
 */
@NullMarked
package io.tideline.server.service.conversation;

import org.jspecify.annotations.NullMarked;
