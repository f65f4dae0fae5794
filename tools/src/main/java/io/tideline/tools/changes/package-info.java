/** The commands for change streams and their consumers. Start at {@code ChangesCommand}. */
@NullMarked
package io.tideline.tools.changes;

import org.jspecify.annotations.NullMarked;
