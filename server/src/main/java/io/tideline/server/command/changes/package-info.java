/**
 * The records of the change stream, as both apply and readers see them. It knows no command. Start
 * at {@code ConsumerRecords}; {@code service.changes} describes the whole design.
 */
@NullMarked
package io.tideline.server.command.changes;

import org.jspecify.annotations.NullMarked;
