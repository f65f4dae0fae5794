/**
 * Moves whole stores without loss: {@code store dump} and {@code store load}.
 *
 * <p>A {@link io.tideline.tools.dump.StoreSource} gives a store as a stream of {@link
 * io.tideline.tools.dump.StoreItem}s, and a {@link io.tideline.tools.dump.StoreSink} takes one.
 * Each is either a cluster or a dump file, whose format {@code docs/reference/dump-format.md}
 * describes. Start reading at {@code StoreItem}.
 */
@NullMarked
package io.tideline.tools.dump;

import org.jspecify.annotations.NullMarked;
