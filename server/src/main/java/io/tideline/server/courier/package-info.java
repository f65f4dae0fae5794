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
 * entries. {@code Urgency} tells which work may wait for other work, here and at the target's
 * leader.
 *
 * <p>Threading: confined to the courier's thread, where a class says nothing else.
 */
@NullMarked
package io.tideline.server.courier;

import org.jspecify.annotations.NullMarked;
