/**
 * Lets serial code keep a slow disk busy. {@link io.tideline.lsm.prefetch.SlowReads} tells it when
 * it meets such a disk, and {@link io.tideline.lsm.prefetch.Prefetch} then brings what it will read
 * next into the caches, in parallel. Neither knows of tables or files.
 *
 * <h2>Slow disks</h2>
 *
 * <p>The engine times its reads to tell whether a disk is <em>slow</em>; cold storage always is. A
 * read blocks a virtual thread's carrier, so platform threads read from such a disk for them.
 *
 * <ul>
 *   <li><b>Apply</b> stops before a slow read. It rehearses this entry and the next ones in
 *       parallel, per timeline, and starts again.
 *   <li><b>A leader</b> then rehearses writes before it proposes them. Writes to other timelines
 *       pass meanwhile. An edit whose cold row is unreadable, or takes 2 s, is refused as
 *       retryable. Followers must wait for such a row.
 *   <li><b>Lists, syncs, searches and the courier</b> prefetch timelines in parallel after their
 *       first slow read. The courier has one thread, so that read delays all its deliveries.
 * </ul>
 */
@NullMarked
package io.tideline.lsm.prefetch;

import org.jspecify.annotations.NullMarked;
