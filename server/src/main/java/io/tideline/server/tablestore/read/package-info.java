/**
 * Tablestore's reads of rows. Start reading at {@link
 * io.tideline.server.tablestore.read.ReadActions}.
 */
@NullMarked
package io.tideline.server.tablestore.read;

import org.jspecify.annotations.NullMarked;
