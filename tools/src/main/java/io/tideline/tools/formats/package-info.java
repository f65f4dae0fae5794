/**
 * Reads the exports of other programs as chat messages.
 *
 * <p>Talks to no node and sorts nothing. Each format has one {@link
 * io.tideline.tools.formats.ExportReader}. Start reading at {@link
 * io.tideline.tools.formats.Exports}.
 */
@NullMarked
package io.tideline.tools.formats;

import org.jspecify.annotations.NullMarked;
