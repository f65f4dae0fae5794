/**
 * Tablestore's column filters, which reads and the conditions of writes share. Start reading at
 * {@link io.tideline.server.tablestore.filter.RowFilter}.
 */
@NullMarked
package io.tideline.server.tablestore.filter;

import org.jspecify.annotations.NullMarked;
