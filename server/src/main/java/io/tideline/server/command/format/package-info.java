/**
 * What the formats of commands, results and records are made of: varints and protos as bytes, and
 * the numbers of the record tables. It knows no command. Start at {@code BinaryWriter}.
 */
@NullMarked
package io.tideline.server.command.format;

import org.jspecify.annotations.NullMarked;
