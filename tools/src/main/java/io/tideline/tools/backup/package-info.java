/**
 * The commands for backups. Start reading at {@link io.tideline.tools.backup.BackupCommands}, whose
 * commands work on a target directly and need no cluster.
 */
@NullMarked
package io.tideline.tools.backup;

import org.jspecify.annotations.NullMarked;
