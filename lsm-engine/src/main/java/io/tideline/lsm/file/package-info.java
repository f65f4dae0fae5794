/**
 * Header, footer, names and little-endian encoding of the engine's files. Other modules use only
 * {@code Syncs} and {@code DurabilityException}. Does not interpret file contents.
 *
 * <h2>Layout</h2>
 *
 * <pre>
 * header (48 bytes)  [magic 8][type 4][version 4][engine id 16][file id 8][reserved 4][crc32c 4]
 * footer             [body ...][crc32c of body 4][body length 4][magic 8]
 * </pre>
 *
 * <h2>Fields</h2>
 *
 * All integers are little-endian. The manifest has no footer. <b>magic</b>: the ASCII bytes {@code
 * TIDELINE}. <b>type</b>: four ASCII letters, {@code TABL}, {@code MNFS} or {@code SCRB}.
 * <b>version</b>: 1. <b>engine id</b>: the engine the file was made for; two longs. <b>file id</b>:
 * a table's number there, otherwise 0. <b>crc32c</b> of a header: of the 44 bytes before it.
 *
 * <h2>Compatibility</h2>
 *
 * Readers check the checksum, magic and type, the version, and for tables both ids, in this order.
 *
 * <p>The engine refuses a table that has the wrong name, belongs to another engine, or is an older
 * file of the same name. Tables without a manifest are an error, not an empty engine.
 *
 * <h2>Directory</h2>
 *
 * <p>An engine's directory has its {@code MANIFEST}, its tables ({@code .sst}), a {@code LOCK}, the
 * progress of scrubbing ({@code SCRUB}) and {@code quarantine/}.
 */
@NullMarked
package io.tideline.lsm.file;

import org.jspecify.annotations.NullMarked;
