/** Writes stores as chat logs that {@code import} reads. Start at {@code ExportJob}. */
@NullMarked
package io.tideline.tools.export;

import org.jspecify.annotations.NullMarked;
