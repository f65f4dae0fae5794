/**
 * {@code tideline bench messenger}: a whole messenger on Tideline and on PostgreSQL. {@code
 * Contest} gives each {@code Side} its turns, {@code Application} makes the operations, and {@code
 * Ledger} knows what the answers must be. Only a {@code Backend} and its {@code Server} know a
 * system.
 *
 * <p>For {@code --costs}, which compares small and large accounts on Tideline, start at {@code
 * Cost}.
 */
@NullMarked
package io.tideline.lab.bench.messenger;

import org.jspecify.annotations.NullMarked;
