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
 */
@NullMarked
package io.tideline.lsm.version;

import org.jspecify.annotations.NullMarked;
