/**
 * Holds the search indexes of real nodes against their rows, while nodes are killed and partitions
 * split, merge and move. What a search should find is worked out here from the words of the
 * contract; this package must know nothing of Lucene, nor of the server's classes.
 *
 * <p>Start reading at {@link io.tideline.it.search.SearchClusterIT}.
 */
@NullMarked
package io.tideline.it.search;

import org.jspecify.annotations.NullMarked;
