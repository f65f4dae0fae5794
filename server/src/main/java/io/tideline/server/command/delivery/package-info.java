/**
 * The records of members and of delivery, and the rows of inboxes, as both apply and readers see
 * them. It knows no command. Start at {@code ConversationRecords}.
 */
@NullMarked
package io.tideline.server.command.delivery;

import org.jspecify.annotations.NullMarked;
