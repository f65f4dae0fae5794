/**
 * What the formats of commands, results and records are made of: varints and protos as bytes, the
 * numbers of the record tables, and the keys and values of records. It knows no command. Start at
 * {@code BinaryWriter}.
 */
@NullMarked
package io.tideline.server.command.format;

import org.jspecify.annotations.NullMarked;
