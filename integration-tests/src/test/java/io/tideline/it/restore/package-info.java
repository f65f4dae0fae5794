/** Backups are restored through the public API, and compared with what was written. */
@NullMarked
package io.tideline.it.restore;

import org.jspecify.annotations.NullMarked;
