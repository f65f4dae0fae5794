/**
 * What apply answers to each command, and how that travels between nodes. It knows no state. Start
 * at {@code CommandResult}.
 */
@NullMarked
package io.tideline.server.command.result;

import org.jspecify.annotations.NullMarked;
