/**
 * The records of members and of delivery, and the rows of inboxes, as both apply and readers see
 * them. It knows no command. Start at {@code ConversationRecords}.
 *
 * <h2>Steps and reactions</h2>
 *
 * <p><b>A guarded step</b> is checked during apply. So is a reaction, which writes its record and
 * the count in the message's row. The records of a removed message mean nothing, and the courier
 * has them swept in parts.
 */
@NullMarked
package io.tideline.server.command.delivery;

import org.jspecify.annotations.NullMarked;
