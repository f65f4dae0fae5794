/**
 * Backups, the archive of the log, and restores. {@code storage} stores objects, and {@code
 * repository} gives them a layout and formats; start reading there. The packages above these fill a
 * repository from a cluster, and a cluster from a repository.
 */
@NullMarked
package io.tideline.server.backup;

import org.jspecify.annotations.NullMarked;
