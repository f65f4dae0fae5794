/**
 * Copies the partitions' logs to a backup repository.
 *
 * <p>Start at {@code LogFollower}, which copies every partition of a {@code Frontier} up to a time.
 * {@link io.tideline.server.backup.archive.LogCopier} uses it for one backup, and {@link
 * io.tideline.server.backup.archive.Archive} for as long as the node is on duty. {@code LogHold}
 * keeps the entries on the nodes meanwhile. Nothing here can hold up a writer.
 */
@NullMarked
package io.tideline.server.backup.archive;

import org.jspecify.annotations.NullMarked;
