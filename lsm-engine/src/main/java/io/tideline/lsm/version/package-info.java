/**
 * A version: the memtables and runs a reader sees, with a reference count. Internal to the engine.
 * Start at {@link io.tideline.lsm.version.Version}.
 *
 * <h2>The record filter</h2>
 *
 * <p>An absent key costs one probe of the {@code RecordFilter}, and one of each memtable. The
 * filter lets up to 3 % of absent keys pass, and only those are looked up in the runs' own filters.
 *
 * <p>The filter is built again when the keys have tripled. It takes 3 bytes for each key. With less
 * room it lets more keys pass, and below 6 bits a key there is none.
 *
 * <h2>Why one filter</h2>
 *
 * <p>Nearly every look-up of an idempotency key finds nothing. So the record filter, a Bloom filter
 * in memory, covers that record table in all runs ({@code EngineOptions.filteredTable}).
 *
 * <p>The filters of all engines take at most a quarter of {@code memory.block_cache_bytes}.
 */
@NullMarked
package io.tideline.lsm.version;

import org.jspecify.annotations.NullMarked;
