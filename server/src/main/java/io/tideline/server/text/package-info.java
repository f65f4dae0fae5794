/**
 * Text on its way from and to people: {@link io.tideline.server.text.TextInput} reads files in the
 * encodings that editors and shells save, {@link io.tideline.server.text.Quantities} reads
 * durations and sizes, {@link io.tideline.server.text.Controls} escapes what a terminal would obey,
 * and {@link io.tideline.server.text.Graphemes} cuts between characters. {@link
 * io.tideline.server.text.ImportedReaction} spells the reactions of imports.
 *
 * <p>The node and the command line share it. It knows nothing else of the server.
 */
@NullMarked
package io.tideline.server.text;

import org.jspecify.annotations.NullMarked;
