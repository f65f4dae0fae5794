/**
 * Tells a device what is new for its user: from the inbox, from large groups, and from the
 * conversations where the inbox does not suffice. Hints add what is not yet delivered. It writes
 * nothing, and keeps nothing between calls.
 *
 * <p>Start reading at {@link io.tideline.server.service.messenger.device.Pull}. {@link
 * io.tideline.server.service.messenger.device.MemberView} finds what a device lacks of a
 * conversation. {@link io.tideline.server.service.messenger.device.RemovalPull} finds the
 * conversations that have lost messages without an entry that tells of it.
 *
 * <h2>Why a position names its conversations</h2>
 *
 * <p><b>Context.</b> A device without state must drop an erased conversation, whose name the
 * cluster no longer has.
 *
 * <p><b>Choice.</b> Its position keeps the names, so an ordinary REWOUND can tell it.
 *
 * <p><b>Alternative.</b> <em>A listing, as with state:</em> every device would have to handle three
 * more kinds of event, and one that ignored them would keep the text.
 *
 * <p><b>Consequences.</b> Positions are about three times as large. Where one lacks a name, an
 * erasure rewinds all its conversations.
 *
 * <h2>Why state travels through an index</h2>
 *
 * <p><b>Context.</b> Devices must hear of reads, renames and removals. A list or a badge must not
 * open every conversation.
 *
 * <p><b>Choice.</b> Records beside each inbox order the user's conversations by time, by unread
 * messages, and by their last change. They hold bounds and names, so readers take all content from
 * the conversation. {@code UserIndex} has the layout.
 *
 * <p>One list is an exception, if its caller asks for that: it takes its rows from the inbox,
 * because it would otherwise ask up to one node for each row. For that, a notice carries the
 * member's cursor, their unread count and the meta, and each delivered message adds to the count.
 * The last message is the inbox's copy. Whenever these may be wrong or incomplete, the row is read
 * from the conversation. So data of earlier releases needs no migration.
 *
 * <p><b>Alternative.</b> <em>Inbox rows for state:</em> programs that read inboxes would meet them,
 * and they would expire.
 *
 * <p><b>Consequences.</b> A read costs a delivery to one inbox, and a device without state passes
 * it over. A rename or a trim, also by a cap, costs one to each member. Large groups get none:
 * their readers compare a hash. Each present member's index has a copy of meta up to 2 KiB. The
 * notice of a removal or an erasure deletes it.
 */
@NullMarked
package io.tideline.server.service.messenger.device;

import org.jspecify.annotations.NullMarked;
