/**
 * Search indexes and searches. All search indexes of a table share one index of its store: that of
 * messages for a queue, else that of meta. Start reading at {@link
 * io.tideline.server.tablestore.search.SearchActions}.
 */
@NullMarked
package io.tideline.server.tablestore.search;

import org.jspecify.annotations.NullMarked;
