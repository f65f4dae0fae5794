/**
 * Delivers the entries of conversations to their members' inboxes, and writes their membership
 * records. Start at {@code Courier}, then read {@code Dispatcher} and {@code InboxLeg}.
 *
 * <pre>
 *   Source         a conversation partition that this node leads
 *   Conversation   one of its conversations, while it is in memory
 *   Lane           an inbox or membership partition, with one write in flight
 *   Leg            one conversation's work for the users of one lane
 * </pre>
 *
 * <p>All memory here is a cache. The table DUE says what is left to do, and every write may be
 * repeated or come late. So any conversation, or a whole source, may be forgotten at any time. That
 * is the one answer to splits, merges, new leaders, altered stores, read errors and lack of room.
 *
 * <p>Each target partition has its own queue, in which conversations take turns and share log
 * entries.
 *
 * <p>Threading: confined to the courier's thread, where a class says nothing else.
 *
 * <h2>Terms</h2>
 *
 * <ul>
 *   <li><b>Lane:</b> The queue for one inbox or membership partition. One write is in flight, and
 *       what becomes ready meanwhile forms the next.
 *   <li><b>Leg:</b> One conversation's work for the users of one lane. Legs advance separately, so
 *       an inbox partition that is down delays no other.
 *   <li><b>Round:</b> A leg's work up to a goal that is fixed at its start. So a round ends however
 *       much is sent meanwhile.
 *   <li><b>Turn:</b> A bounded part of a round: the leg plans some commands, and waits for all
 *       answers. Turns let conversations share a lane.
 *   <li><b>Stretch:</b> The range of a conversation's ids that one turn reads.
 *   <li><b>Withdrawal:</b> Replacing the copy of an edited or removed message by a
 *       <em>reference</em>, which makes a sync read the conversation instead.
 *   <li><b>Forerunner:</b> An extra leg that only withdraws. It runs while a full disk or a missing
 *       membership partition blocks appends, so that recalled text still disappears. The ordinary
 *       leg repeats its withdrawals later.
 * </ul>
 *
 * <h2>Example: a leader change and a recall</h2>
 *
 * <p>Ana and Zoe are the members of {@code team}. Their inboxes lie in different partitions, so the
 * conversation has two inbox legs. Everything through id 6 is delivered.
 *
 * <ol>
 *   <li>Ana sends "lunch?", which gets id 7. Node A leads the conversation, and each of its legs
 *       sends a copy.
 *   <li>Ana's inbox appends the copy, and moves its mark to 7. The write to Zoe's inbox is held up
 *       in the network.
 *   <li>Node B becomes the leader. The recorded progress is still 6, because it covers only what
 *       all legs have done.
 *   <li>Ana recalls the message. Entry 7 loses its text, and the CHANGE entry 8 announces that.
 *   <li>B's legs read the stretch from 7 to 8, and append it. Ana's inbox ignores 7, and takes 8.
 *       Zoe's takes both, and 7 is already without text. Both marks are now 8.
 *   <li>Once its append is answered, each leg withdraws the copy of 7. That removes "lunch?" from
 *       Ana's inbox.
 *   <li>A's delayed write reaches Zoe's inbox, which ignores it because 7 is below the mark.
 *   <li>B records the progress 8.
 * </ol>
 *
 * <p>Step 5 must come before step 6. Otherwise the withdrawal would find nothing in Zoe's inbox,
 * and A's write could arrive before B's append. The recalled text would then stay there.
 *
 * <h2>The window</h2>
 *
 * <p>{@code Intake} alone makes work wait, by leaving the {@code News} unread. Once the courier has
 * looked at a conversation, all its work leaves as fast as the lanes take it. The writes at the end
 * of a window wait another 20 ms at the inbox's leader, for those of the other nodes.
 *
 * <p>Only sends and read marks wait for the window, because hints show them meanwhile. These wait
 * only for the short window:
 *
 * <ul>
 *   <li>every other write, and with it the earlier sends of its conversation;
 *   <li>a conversation with more than 256 waiting writes, or a 16th of its {@code
 *       backlog_entries_max};
 *   <li>everything, once 1,000 conversations of the node wait;
 *   <li>everything in a store with a cap, or before cluster version 0.8.
 * </ul>
 *
 * <p>Nothing waits on a quiet node, or in a conversation that a caller awaits. A window ends early
 * when an inbox partition has a new leader, or a call asks for the backlog.
 *
 * <h2>Other work</h2>
 *
 * <ul>
 *   <li><b>Members.</b> The courier writes a changed member's record before it delivers later
 *       messages to their inbox partition.
 *   <li><b>Notices</b> tell each user's index of changed members, cursors, meta and trims.
 *   <li><b>Reactions</b> without messages go out every 1 to 10 s, depending on the group's size.
 *   <li><b>Expiry.</b> The courier removes messages when they are due. Until then, {@code
 *       UnexpiredView} hides them from readers.
 * </ul>
 *
 * <h2>Why the conversation is the queue</h2>
 *
 * <p><b>Context.</b> An acknowledged message must reach each inbox once and in order, whoever
 * crashes.
 *
 * <p><b>Choice.</b> The conversation is the queue. A record beside it says how far it is delivered,
 * and each inbox keeps a mark for each conversation. Both split, merge and restore with their
 * timelines.
 *
 * <p><b>Alternatives.</b>
 *
 * <ul>
 *   <li><em>Consuming the change stream:</em> a note for each send, and a backlog that can expire.
 *   <li><em>Message keys instead of marks:</em> exact only within the dedup window, and blind to
 *       what a restore has lost.
 *   <li><em>References instead of copies:</em> a pull would read every conversation.
 * </ul>
 *
 * <p><b>Consequences.</b> Marks never expire. An edit searches each member's inbox for its copy.
 */
@NullMarked
package io.tideline.server.courier;

import org.jspecify.annotations.NullMarked;
