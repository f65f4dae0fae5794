/**
 * Which store a table is, and how its keys and values map to identifiers and fields. Start reading
 * at {@link io.tideline.server.tablestore.table.Table}.
 */
@NullMarked
package io.tideline.server.tablestore.table;

import org.jspecify.annotations.NullMarked;
