/**
 * The commands {@code store}, {@code timeline}, {@code meta}, {@code cursor} and {@code search}.
 * Also parses and prints identifiers, values and entries.
 *
 * <p>Calls nodes only through the client. Start reading at {@link
 * io.tideline.tools.data.TimelineCommands}; the formats are in {@link
 * io.tideline.tools.data.IdentifierText} and {@link io.tideline.tools.data.ValueJson}.
 */
@NullMarked
package io.tideline.tools.data;

import org.jspecify.annotations.NullMarked;
