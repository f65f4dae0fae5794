/**
 * Cuts text into words, for indexing, searching and highlighting. Knows no index.
 *
 * <p>Start reading at {@code ChatTokenizer}.
 */
@NullMarked
package io.tideline.server.search.text;

import org.jspecify.annotations.NullMarked;
