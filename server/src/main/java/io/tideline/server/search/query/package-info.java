/**
 * Checks a search, runs it on the index of one partition, and joins what partitions answer.
 *
 * <p>Start reading at {@link io.tideline.server.search.query.CompiledSearch}. Hits are found by
 * {@code HitSearch} and joined by {@link io.tideline.server.search.query.HitPage}; groups by {@code
 * GroupCollector} and {@link io.tideline.server.search.query.Groups}.
 */
@NullMarked
package io.tideline.server.search.query;

import org.jspecify.annotations.NullMarked;
